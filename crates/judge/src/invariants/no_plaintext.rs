//! `no-plaintext`: audit files, server logs and stored data contain no secret in plaintext.
//!
//! All values of a run start with the same canary. The harness searches for the canary, the tokens and the
//! keys in all usual encodings. It also searches for words that must be there. If it does not find them in a
//! kind of file, that kind was not really searched.

use super::{Checked, line, violation};
use crate::facts::Facts;
use vaultquake_model::{PlaceKind, PlaintextHit, ViolationCode as Code};

/// The check applies to an attached cluster if its attach file names every kind of file. A secret that was
/// found counts in any case.
pub fn has_data(facts: &Facts) -> bool {
    let Some(search) = facts.plaintext_search() else { return facts.had_files_to_check() };
    let has_files = |kind| search.places.iter().any(|place| place.kind == kind && place.files > 0);
    facts.run.info.backend_kind().owns_nodes()
        || search.hits.iter().any(|hit| hit.kind != PlaceKind::RunFolder)
        || PlaceKind::OF_SERVERS.into_iter().all(has_files)
}

pub fn check(facts: &Facts) -> Checked {
    let Some(search) = facts.plaintext_search() else {
        return Checked::undecided("nothing was searched");
    };
    let uncertainties = facts.doubts_of(search);
    // A secret in Vaultquake's own files is not the server's failure. It ends the run with an error of the
    // harness.
    let of_servers = search.hits.iter().filter(|hit| hit.kind != PlaceKind::RunFolder);
    let files: u64 = search.places.iter().map(|searched| searched.files).sum();
    let bytes: u64 = search.places.iter().map(|index| index.bytes).sum();
    let extent = format!(
        "searched {files} files ({:.1} MB) for {} secrets in {} encodings",
        bytes as f64 / 1e6,
        search.secrets,
        search.forms.len()
    );
    let listed: u64 = search.hits.iter().map(|hit| hit.times).sum();
    let more = search.hits_total.saturating_sub(listed);
    let more = if more > 0 { format!("{more} more were found") } else { String::new() };
    let violations = of_servers.map(|hit| violation(Code::PlaintextFound, describe(hit), vec![line(hit)]));
    Checked::new(files, uncertainties, violations.collect()).noted([more, extent])
}

fn describe(hit: &PlaintextHit) -> String {
    let PlaintextHit { kind, node, file, secret, form, times, .. } = hit;
    let whose = node.as_ref().map_or(String::new(), |node| format!(" of {node}"));
    let times = if *times == 1 { String::new() } else { format!(" {times} times") };
    let contain = if *kind == PlaceKind::Audit { "contain" } else { "contains" };
    format!("the {}{whose} {contain} the {secret}{times} ({form}, in {file})", kind.name())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::testing::verdict;
    use vaultquake_model::record::SavedRun;
    use vaultquake_model::testing::*;
    use vaultquake_model::{Event, LogsRead, PlaintextSearch, SearchedPlace, Unread, Verdict};

    fn searched() -> PlaintextSearch {
        let searched = |kind: PlaceKind| SearchedPlace {
            kind,
            node: if kind != PlaceKind::RunFolder { Some(node("n1")) } else { None },
            files: 2,
            bytes: 1_000_000,
            control_found: true,
        };
        PlaintextSearch {
            places: PlaceKind::OF_SERVERS.into_iter().chain([PlaceKind::RunFolder]).map(searched).collect(),
            secrets: 10,
            forms: vec!["raw".into(), "hex".into()],
            ..PlaintextSearch::default()
        }
    }

    fn run(search: PlaintextSearch) -> SavedRun {
        steady_run().event(32_500.0, Event::PlaintextSearched(Box::new(search))).build()
    }

    fn hit(kind: PlaceKind) -> PlaintextHit {
        PlaintextHit {
            kind,
            node: Some(node("n2")),
            file: "audit.log".into(),
            offset: 4_711,
            times: 2,
            secret: "canary".into(),
            form: "base64".into(),
        }
    }

    #[test]
    fn passes_where_nothing_was_found_but_what_must_be_there() {
        let (passed, found) = verdict(check, &run(searched()));
        assert_eq!((passed, found.checked), (Verdict::Pass, 8));
        assert_eq!(found.note, "searched 8 files (4.0 MB) for 10 secrets in 2 encodings");
    }

    #[test]
    fn fails_with_the_place_also_where_the_rest_was_not_searched() {
        let mut search = PlaintextSearch { hits: vec![hit(PlaceKind::Audit)], hits_total: 2, ..searched() };
        for _ in 0..2 {
            let (failed, found) = verdict(check, &run(search.clone()));
            assert_eq!(failed, Verdict::Fail);
            let summary = &found.violations[0].summary;
            assert_eq!(summary, "the audit files of n2 contain the canary 2 times (base64, in audit.log)");
            search.places.truncate(1);
        }
    }

    #[test]
    fn what_stands_in_our_own_files_is_no_servers_failure() {
        let search = PlaintextSearch { hits: vec![hit(PlaceKind::RunFolder)], hits_total: 2, ..searched() };
        assert_eq!(verdict(check, &run(search)).0, Verdict::Pass);
    }

    #[test]
    fn an_attached_cluster_with_some_files_has_data_only_if_a_secret_was_found() {
        let attached = |search| {
            let mut run = run(search);
            run.info.backend = "attach".into();
            has_data(&Facts::of(&run))
        };
        let mut only_audit = searched();
        only_audit.places.truncate(1);
        assert!(attached(searched()) && !attached(only_audit.clone()));
        assert!(attached(PlaintextSearch { hits: vec![hit(PlaceKind::Audit)], hits_total: 2, ..only_audit }));
    }

    #[test]
    fn files_that_were_never_written_hide_nothing() {
        let unread = |absent| Unread { node: node("n1"), reason: "no file".into(), absent };
        let lost = PlaintextSearch { unread: vec![unread(true)], ..searched() };
        assert_eq!(verdict(check, &run(lost)).0, Verdict::Pass);
        for (entries, expected) in [(1, Verdict::Pass), (2, Verdict::Inconclusive)] {
            let mut search = PlaintextSearch { unread: vec![unread(false); entries], ..searched() };
            search.places[0] = SearchedPlace { files: 0, control_found: false, ..search.places[0].clone() };
            let mut unaudited = run(search);
            unaudited.info.scenario.blueprint.audit.clear();
            assert_eq!(verdict(check, &unaudited).0, expected);
        }
    }

    #[test]
    fn a_search_that_is_missing_from_a_finished_run_is_inconclusive() {
        let nodes = ["n1", "n2", "n3"].map(node).to_vec();
        let mut run = steady_run().event(32e3, Event::LogsRead(LogsRead { nodes, unread: vec![] })).build();
        assert!(has_data(&Facts::of(&run)));
        assert_eq!(verdict(check, &run).0, Verdict::Inconclusive);
        run.info.scenario.deployment.from_snapshot = true;
        assert!(!has_data(&Facts::of(&run)));
    }

    #[test]
    fn inconclusive_where_a_kind_of_file_was_not_really_searched() {
        for kind in 0..4 {
            let mut search = searched();
            search.places[kind].control_found = false;
            let (inconclusive, found) = verdict(check, &run(search));
            assert_eq!(inconclusive, Verdict::Inconclusive);
            assert!(found.note.contains("did not find known text that must be there"), "{}", found.note);
        }
        let unread = Unread {
            node: node("n2"),
            reason: "where its stored data is, is not known".into(),
            absent: false,
        };
        let (inconclusive, _) = verdict(check, &run(PlaintextSearch { unread: vec![unread], ..searched() }));
        assert_eq!(inconclusive, Verdict::Inconclusive);
        assert!(!has_data(&Facts::of(&steady_run().build())));
        assert_eq!(verdict(check, &steady_run().build()).0, Verdict::Inconclusive);
    }
}
