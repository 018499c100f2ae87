//! Promises about the audit log: its coverage, its fields, and that it contains no secret in plaintext.

use super::measurement::{Judged, Measurement};
use crate::facts::{Facts, audit_doubts};
use vaultquake_model::{Bound, PlaceKind, Unit};

const NOT_READ: &str = "the files were not searched, because the run ended early or used a copy of a cluster";

/// The share of acknowledged requests that are in an audit file, of those that could be searched for. A
/// missing one is proof. If some could not be searched for, finding all others says little.
pub fn coverage(facts: &Facts, bound: Bound) -> Judged {
    let Some(read) = facts.audit_read() else { return Measurement::unknown(NOT_READ).into() };
    let mut uncertainties = audit_doubts(facts, read);
    let joinable = read.acknowledged.saturating_sub(read.unjoinable);
    if read.unjoinable > 0 && read.audited >= joinable {
        let of = read.acknowledged;
        uncertainties
            .push(format!("{} of {of} acknowledged requests could not be searched for", read.unjoinable));
    }
    share(bound, read.audited, joinable, uncertainties)
}

/// The share of audit entries of tenants' requests that have all promised fields.
pub fn fields(facts: &Facts, bound: Bound) -> Judged {
    let Some(read) = facts.audit_read() else { return Measurement::unknown(NOT_READ).into() };
    share(bound, read.complete_entries, read.entries_of_tenants, audit_doubts(facts, read))
}

fn share(bound: Bound, whole: u64, of: u64, uncertainties: Vec<String>) -> Judged {
    if bound.unit != Unit::Percent {
        return Measurement::unknown(format!("the promise `{bound}` is not a percentage")).into();
    }
    if of == 0 {
        return Measurement::unknown("no entry could be searched for").into();
    }
    let figure = Measurement { samples: of, ..Measurement::exact(&bound, whole as f64 * 100.0 / of as f64) };
    if uncertainties.is_empty() { figure.into() } else { figure.doubted(uncertainties.join("; ")).into() }
}

/// The secrets that were found in plaintext.
pub fn secrecy(facts: &Facts, bound: Bound) -> Judged {
    let Some(search) = facts.plaintext_search() else { return Measurement::unknown(NOT_READ).into() };
    let files: u64 = search.places.iter().map(|searched| searched.files).sum();
    let figure = Measurement { samples: files, ..Measurement::exact(&bound, search.hits_total as f64) };
    let uncertainties = facts.doubts_of(search);
    // A secret that was found is proof, even if other files could not be searched.
    if search.hits_total > 0 || uncertainties.is_empty() {
        return figure.into();
    }
    figure.doubted(uncertainties.join("; ")).into()
}

/// The secrets that were found in plaintext in snapshots.
pub fn backups(facts: &Facts, bound: Bound) -> Judged {
    let Some(search) = facts.plaintext_search() else { return Measurement::unknown(NOT_READ).into() };
    let Some(snapshots) = search.places.iter().find(|snapshots| snapshots.kind == PlaceKind::Snapshot) else {
        return Measurement::unknown("no snapshot was taken; `backup/*` and `upgrade/*` take one").into();
    };
    let hits =
        search.hits.iter().filter(|hit| hit.kind == PlaceKind::Snapshot).map(|hit| hit.times).sum::<u64>();
    let figure = Measurement { samples: snapshots.files, ..Measurement::exact(&bound, hits as f64) };
    let unlisted = search.hits_total.saturating_sub(search.hits.iter().map(|hit| hit.times).sum());
    if hits == 0 && unlisted > 0 {
        return figure
            .doubted(format!("{unlisted} secrets in plaintext are not listed, and may be in a snapshot"))
            .into();
    }
    if hits > 0 || snapshots.control_found {
        figure.into()
    } else {
        figure.doubted("the search of the snapshot did not find known text that must be there".into()).into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::testing::*;
    use vaultquake_model::{
        AuditFileRead, AuditRead, Event, PlaintextHit, PlaintextSearch, SearchedPlace, Verdict,
    };

    fn judged(event: Event, judge: fn(&Facts, Bound) -> Judged, target: &str) -> (Verdict, Option<f64>) {
        let mut run = steady_run().event(32_500.0, event).build();
        // The run has nothing but ten acknowledged requests.
        run.history.truncate(10);
        let figure = judge(&Facts::of(&run), target.parse().unwrap()).figure;
        (figure.verdict, figure.measured)
    }

    fn read(audited: u64) -> AuditRead {
        let file =
            AuditFileRead { node: node("n1"), file: "audit.log".into(), bytes: 1, entries: 1, broken: 0 };
        let entries_of_tenants = 20;
        let complete_entries = 2 * audited;
        let missing_total = 10 - audited;
        let files = vec![file];
        let acknowledged = 10;
        AuditRead {
            files,
            acknowledged,
            audited,
            missing_total,
            entries_of_tenants,
            complete_entries,
            ..AuditRead::default()
        }
    }

    #[test]
    fn a_share_is_kept_broken_or_not_known() {
        for judge in [coverage, fields] {
            let of = |read: AuditRead, target| judged(Event::AuditRead(Box::new(read)), judge, target);
            assert_eq!(of(read(10), ">= 100 %"), (Verdict::Pass, Some(100.0)));
            assert_eq!(of(read(9), ">= 100 %"), (Verdict::Fail, Some(90.0)));
            assert_eq!(of(read(10), "= 0").0, Verdict::Inconclusive);
            let unread = AuditRead { files: vec![], ..read(9) };
            assert_eq!(of(unread, ">= 100 %"), (Verdict::Inconclusive, Some(90.0)));
            assert_eq!(of(AuditRead::default(), ">= 100 %"), (Verdict::Inconclusive, None));
        }
        assert_eq!(judged(Event::Ended, coverage, ">= 100 %"), (Verdict::Inconclusive, None));
    }

    #[test]
    fn what_could_not_be_looked_for_is_not_covered() {
        let of = |read: AuditRead| judged(Event::AuditRead(Box::new(read)), coverage, ">= 100 %");
        let unjoinable = |audited| AuditRead { unjoinable: 7, missing_total: 3 - audited, ..read(audited) };
        assert_eq!(of(unjoinable(3)), (Verdict::Inconclusive, Some(100.0)));
        assert_eq!(of(unjoinable(2)).0, Verdict::Fail, "what is missing is missing");
    }

    #[test]
    fn one_secret_in_plaintext_breaks_the_promise_and_no_search_keeps_it() {
        let of = |hits_total| {
            let search = PlaintextSearch { hits_total, ..PlaintextSearch::default() };
            judged(Event::PlaintextSearched(Box::new(search)), secrecy, "= 0")
        };
        assert_eq!(of(1), (Verdict::Fail, Some(1.0)));
        assert_eq!(of(0).0, Verdict::Inconclusive, "nothing was searched");
    }

    #[test]
    fn a_backup_is_encrypted_where_its_snapshot_was_searched_and_holds_no_secret() {
        let of = |control_found, times| {
            let kind = PlaceKind::Snapshot;
            let index = SearchedPlace { kind, node: None, files: 1, bytes: 9, control_found };
            let file = "under-load.snap".into();
            let secret = "canary".into();
            let form = "raw".into();
            let hit = PlaintextHit { kind, node: None, file, offset: 0, times, secret, form };
            let hits = if times > 0 { vec![hit] } else { vec![] };
            let search = PlaintextSearch { places: vec![index], hits, ..PlaintextSearch::default() };
            judged(Event::PlaintextSearched(Box::new(search)), backups, "= 0")
        };
        assert_eq!(of(true, 0), (Verdict::Pass, Some(0.0)));
        assert_eq!(of(true, 2), (Verdict::Fail, Some(2.0)));
        assert_eq!(of(false, 0), (Verdict::Inconclusive, Some(0.0)));
        let index =
            SearchedPlace { kind: PlaceKind::Snapshot, node: None, files: 1, bytes: 9, control_found: true };
        let cut = PlaintextSearch { places: vec![index], hits_total: 7, ..PlaintextSearch::default() };
        assert_eq!(judged(Event::PlaintextSearched(Box::new(cut)), backups, "= 0").0, Verdict::Inconclusive);
        let none = Event::PlaintextSearched(Box::default());
        assert_eq!(judged(none, backups, "= 0"), (Verdict::Inconclusive, None));
    }
}
