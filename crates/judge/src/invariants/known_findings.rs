//! Known findings: documented differences of a server, each with a command that shows it. A violation that matches an
//! entry, in the same circumstances, does not fail the run. An entry marked `always` that is not seen fails it,
//! because the file is then out of date. If the server only inherits the entry, it is reported as fixed instead.

use super::{Checked, finding_conditions};
use crate::facts::Facts;
use std::collections::BTreeMap;
use vaultquake_model::{
    FindingConditions, InheritedFinding, InvariantMetrics, InvariantRow, KnownFinding, ReleaseMatch,
    ReleaseMatcher, RunInfo, Server, Verdict, Violation,
};

/// A longer list is cut, and the note says by how much. This keeps reports readable and results small.
const LISTED_VIOLATIONS_MAX: usize = 100;

/// The known findings for the server of this run.
pub struct KnownFindings<'a> {
    findings: Vec<&'a KnownFinding>,
    /// By id, those that are listed only for another version, with that version.
    inherited: BTreeMap<&'a str, String>,
    /// Those that were first seen in a later release. This one need not have them.
    optional: Vec<&'a str>,
    scenario: &'a str,
    /// Whether the run is valid. Only then must every `always` finding occur.
    valid: bool,
    fits: Box<Fits<'a>>,
}

/// Whether a violation happened in these circumstances.
type Fits<'a> = dyn Fn(&FindingConditions, &Violation) -> bool + 'a;

impl<'a> KnownFindings<'a> {
    pub fn in_run(facts: &'a Facts, valid: bool) -> Self {
        Self::new(&facts.run.info, valid, move |when, violation| {
            finding_conditions::fit(facts, when, violation)
        })
    }

    pub fn new(
        info: &'a RunInfo,
        valid: bool,
        fits: impl Fn(&FindingConditions, &Violation) -> bool + 'a,
    ) -> Self {
        let servers = info.servers();
        let (mut findings, mut inherited, mut optional) = (Vec::new(), BTreeMap::new(), Vec::new());
        for finding in &info.known_findings {
            let find = |server: &Server| {
                ReleaseMatcher::new(server, info.known_findings.iter().flat_map(KnownFinding::releases))
                    .find(finding.releases())
                    .filter(|(how, _)| *how != ReleaseMatch::Earlier || *server == info.server)
            };
            let Some((how, version)) = servers.all().iter().filter_map(find).min_by_key(|(how, _)| *how)
            else {
                continue;
            };
            findings.push(finding);
            inherited.extend((how >= ReleaseMatch::Inherited).then_some((finding.id.as_str(), version)));
            optional.extend((how == ReleaseMatch::Earlier).then_some(finding.id.as_str()));
        }
        Self { findings, inherited, optional, scenario: &info.scenario.name, valid, fits: Box::new(fits) }
    }

    fn excuses(&self, finding: &KnownFinding, violation: &Violation) -> bool {
        finding.describes(violation) && (self.fits)(&finding.when, violation)
    }
}

/// Makes a row from the result of a checker, and counts the violations that are not known.
pub fn judged(
    id: &str,
    mut gating: bool,
    mut found: Checked,
    knowledge: &KnownFindings,
) -> (InvariantRow, u64) {
    let findings: Vec<_> = knowledge.findings.iter().filter(|finding| finding.invariant == id).collect();
    let counted: usize = found.violations.iter().map(|violation| violation.stands_for).sum();
    found.violations.retain(|violation| violation.stands_for == 0);
    for violation in &mut found.violations {
        let finding = findings.iter().find(|finding| knowledge.excuses(finding, violation));
        violation.known = finding.map(|finding| finding.id.clone());
    }
    let mut unknown = found.violations.iter().filter(|violation| violation.known.is_none()).count();
    let mut verdict = if unknown > 0 { Verdict::Fail } else { found.coverage };
    let mut notes = vec![found.note];
    let known = found.violations.len() - unknown;
    if counted > 0 && !findings.is_empty() {
        verdict = verdict.max(Verdict::Inconclusive);
        notes.push(format!(
            "{counted} violations were only counted, and not compared with the known findings"
        ));
    } else if counted > 0 {
        (verdict, unknown) = (Verdict::Fail, unknown + counted);
    }
    if known > 0 {
        let mut excused: BTreeMap<&str, usize> = BTreeMap::new();
        for id in found.violations.iter().filter_map(|violation| violation.known.as_deref()) {
            *excused.entry(id).or_default() += 1;
        }
        let excused: Vec<_> =
            excused.into_iter().map(|(id, times)| format!("{id} excuses {times}")).collect();
        notes.push(format!("known findings: {}", excused.join(", ")));
        let is_used = |id| found.violations.iter().any(|violation| violation.known.as_ref() == Some(id));
        let used = findings.iter().filter(|it| is_used(&it.id));
        notes.extend(used.filter_map(|it| Some(format!("{}: {}", it.id, it.accepted_for.as_ref()?))));
    }

    let was_judged = knowledge.valid && found.coverage != Verdict::Inconclusive;
    let mut metrics = InvariantMetrics::default();
    for finding in findings {
        let here = finding.scenarios.iter().any(|scenario| scenario == knowledge.scenario);
        // Compares the texts again, because a violation can match several findings but names only the first.
        let seen = found.violations.iter().any(|violation| knowledge.excuses(finding, violation));
        let missing = finding.always
            && was_judged
            && here
            && !seen
            && !knowledge.optional.contains(&finding.id.as_str());
        match knowledge.inherited.get(finding.id.as_str()) {
            // A violation that no entry matches may be the same problem in another form.
            Some(from) if seen || missing && unknown == 0 => {
                metrics.inherited.push(InheritedFinding {
                    id: finding.id.clone(),
                    from: from.clone(),
                    fixed: !seen,
                });
            }
            None if missing => {
                // A wrong file must be corrected, whatever the scenario expects.
                (verdict, gating) = (Verdict::Fail, true);
                notes.push(format!(
                    "known finding `{}` should always occur here but did not: the file of known findings is \
                     out of date for this server",
                    finding.id
                ));
            }
            _ => {}
        }
    }
    notes.extend(metrics.inherited.iter().map(ToString::to_string));

    if found.violations.len() + counted > LISTED_VIOLATIONS_MAX {
        found.violations.sort_by_key(|violation| violation.known.is_some());
        let cut = found.violations.split_off(LISTED_VIOLATIONS_MAX.min(found.violations.len()));
        let known = cut.iter().filter(|violation| violation.known.is_some()).count();
        let others = cut.len() - known + counted;
        (metrics.unlisted_violations, metrics.unlisted_known) = (others as u64, known as u64);
        notes.extend(super::not_listed("violations", others));
        notes.extend(super::not_listed("known findings", known));
    }
    let row = InvariantRow {
        id: id.into(),
        gating,
        verdict,
        checked: found.checked,
        note: super::sentences(notes),
        violations: found.violations,
        metrics: Some(metrics),
    };
    (row, unknown as u64)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::violation;
    use vaultquake_model::testing::steady_run;
    use vaultquake_model::{FaultKind, ViolationCode as Code};

    fn finding(always: bool) -> KnownFinding {
        KnownFinding {
            id: "K1".into(),
            server: "openbao".into(),
            versions: vec!["2.7.2".into()],
            invariant: "single-leader".into(),
            code: None,
            matches: Some("both answer".into()),
            accepted_for: None,
            command: "vaultquake run x.yaml".into(),
            scenarios: vec!["tested".into()],
            always,
            when: FindingConditions::default(),
        }
    }

    fn row(summaries: &[&str], finding: KnownFinding, coverage: Verdict) -> (InvariantRow, u64) {
        row_of(summaries, vec![finding], coverage, true)
    }

    fn row_of(
        summaries: &[&str],
        findings: Vec<KnownFinding>,
        coverage: Verdict,
        valid: bool,
    ) -> (InvariantRow, u64) {
        let mut run = steady_run().build();
        run.info.known_findings = findings;
        let violations = summaries
            .iter()
            .map(|text| violation(Code::TwoLeadersClaimed, text.to_string(), vec![]))
            .collect();
        let found = Checked { checked: 9, coverage, note: String::new(), violations };
        judged("single-leader", false, found, &KnownFindings::in_run(&Facts::of(&run), valid))
    }

    #[test]
    fn a_known_violation_does_not_gate_and_another_one_does() {
        let (known, unknown) = row(&["n1 and n2 both answer"], finding(false), Verdict::Pass);
        assert_eq!((known.verdict, unknown), (Verdict::Pass, 0));
        assert_eq!(known.violations[0].known.as_deref(), Some("K1"));
        let (mixed, unknown) = row(&["both answer", "something else"], finding(false), Verdict::Pass);
        assert_eq!((mixed.verdict, unknown), (Verdict::Fail, 1));
    }

    #[test]
    fn a_code_excuses_its_kind_in_any_wording_and_a_text_narrows_it() {
        for (code, text, verdict) in [
            (Code::TwoLeadersClaimed, "", Verdict::Pass),
            (Code::TwoLeadersClaimed, "n1", Verdict::Pass),
            (Code::TwoLeadersClaimed, "n3", Verdict::Fail),
            (Code::TwoLeadersActive, "", Verdict::Fail),
            (Code::TwoLeadersActive, "n1", Verdict::Fail),
        ] {
            let finding =
                KnownFinding { code: Some(code.name().into()), matches: Some(text.into()), ..finding(false) };
            assert_eq!(row(&["n1, reworded"], finding, Verdict::Pass).0.verdict, verdict, "{code:?} {text}");
        }
    }

    #[test]
    fn the_row_says_how_many_each_entry_excused() {
        let other = KnownFinding { id: "K2".into(), matches: Some("n3".into()), ..finding(false) };
        let summaries = ["both answer", "n3 hangs", "both answer", "something else"];
        let (row, _) = row_of(&summaries, vec![finding(false), other], Verdict::Pass, true);
        assert_eq!(row.note, "known findings: K1 excuses 2, K2 excuses 1");
    }

    #[test]
    fn a_finding_excuses_nothing_that_happened_otherwise() {
        let when = FindingConditions { during: vec![FaultKind::Isolate], ..FindingConditions::default() };
        let (row, unknown) = row(&["both answer"], KnownFinding { when, ..finding(true) }, Verdict::Pass);
        assert_eq!((row.verdict, unknown), (Verdict::Fail, 1));
        assert!(row.note.contains("should always occur here but did not"), "{}", row.note);
    }

    #[test]
    fn a_finding_of_a_newer_version_or_another_invariant_excuses_nothing() {
        let other_version = KnownFinding { versions: vec!["2.8.0".into()], ..finding(false) };
        let other_invariant = KnownFinding { invariant: "no-lost-writes".into(), ..finding(false) };
        let other_server = KnownFinding { server: "vault".into(), ..finding(false) };
        for finding in [other_version, other_invariant, other_server] {
            assert_eq!(row(&["both answer"], finding, Verdict::Pass).0.verdict, Verdict::Fail);
        }
    }

    fn of_versions(versions: &[&str]) -> KnownFinding {
        KnownFinding { versions: versions.iter().map(ToString::to_string).collect(), ..finding(true) }
    }

    #[test]
    fn an_earlier_release_may_show_a_finding_that_says_so_and_need_not() {
        let with = |summaries| {
            row(summaries, of_versions(&["2.8.0", vaultquake_model::AND_EARLIER]), Verdict::Pass).0
        };
        assert_eq!(
            (with(&["both answer"]).verdict, with(&["something else"]).verdict),
            (Verdict::Pass, Verdict::Fail)
        );
        assert_eq!((with(&[]).verdict, with(&[]).note.as_str()), (Verdict::Pass, ""));
    }

    #[test]
    fn a_newer_version_inherits_a_finding_and_the_row_says_so() {
        let (again, _) = row(&["both answer"], of_versions(&["2.5.0", "2.6.1"]), Verdict::Pass);
        assert_eq!(again.verdict, Verdict::Pass);
        assert!(again.note.contains("`K1` is inherited from 2.6.1"), "{}", again.note);
        let (new, unknown) = row(&["something else"], of_versions(&["2.6.1"]), Verdict::Pass);
        assert_eq!((new.verdict, unknown, new.note.as_str()), (Verdict::Fail, 1, ""));
    }

    #[test]
    fn an_inherited_finding_that_is_absent_is_fixed_unless_nothing_was_judged() {
        let (fixed, _) = row(&[], of_versions(&["2.6.1"]), Verdict::Pass);
        assert_eq!((fixed.verdict, fixed.gating), (Verdict::Pass, false));
        assert_eq!(fixed.note, "known finding `K1` of 2.6.1 did not occur: fixed in this version");
        assert_eq!(row(&[], of_versions(&["2.6.1"]), Verdict::Inconclusive).0.note, "");
        assert_eq!(row_of(&[], vec![of_versions(&["2.6.1"])], Verdict::Pass, false).0.note, "");
    }

    #[test]
    fn a_finding_that_a_listed_version_had_fixed_fails_when_it_returns() {
        let other = KnownFinding { id: "K2".into(), invariant: "session".into(), ..of_versions(&["2.7.0"]) };
        for findings in
            [vec![of_versions(&["2.6.1"]), other], vec![of_versions(&["2.6.1", "fixed in 2.7.0"])]]
        {
            assert_eq!(row_of(&["both answer"], findings, Verdict::Pass, true).0.verdict, Verdict::Fail);
        }
    }

    #[test]
    fn a_version_may_be_written_as_it_is_tagged() {
        let tagged = KnownFinding { versions: vec!["v2.7.2".into()], ..finding(false) };
        assert_eq!(row(&["both answer"], tagged, Verdict::Pass).0.verdict, Verdict::Pass);
    }

    #[test]
    fn an_always_finding_that_was_not_seen_fails_unless_nothing_was_judged() {
        let (row_judged, _) = row(&[], finding(true), Verdict::Pass);
        assert_eq!((row_judged.verdict, row_judged.gating), (Verdict::Fail, true));
        let (row_invalid, _) = row_of(&[], vec![finding(true)], Verdict::Pass, false);
        assert_eq!((row_invalid.verdict, row_invalid.gating), (Verdict::Pass, false));
        assert!(row_judged.note.contains("K1"), "{}", row_judged.note);
        assert_eq!(row(&["both answer"], finding(true), Verdict::Pass).0.verdict, Verdict::Pass);
        assert_eq!(row(&[], finding(true), Verdict::Inconclusive).0.verdict, Verdict::Inconclusive);
        let elsewhere = KnownFinding { scenarios: vec!["other".into()], ..finding(true) };
        assert_eq!(row(&[], elsewhere, Verdict::Pass).0.verdict, Verdict::Pass);
    }

    #[test]
    fn one_violation_may_show_several_findings() {
        let other = KnownFinding { id: "K2".into(), matches: Some("n1 and n2".into()), ..finding(true) };
        let (both, unknown) =
            row_of(&["n1 and n2 both answer"], vec![finding(true), other], Verdict::Pass, true);
        assert_eq!((both.verdict, unknown), (Verdict::Pass, 0), "{}", both.note);
    }

    #[test]
    fn a_long_list_is_cut_but_keeps_what_is_not_known() {
        let mut many = vec!["both answer"; 150];
        many.push("something else");
        let (cut, unknown) = row(&many, finding(false), Verdict::Pass);
        assert_eq!((cut.violations.len(), unknown, cut.verdict), (100, 1, Verdict::Fail));
        assert_eq!(cut.note, "known findings: K1 excuses 150; known findings not listed: 51");
        assert_eq!(
            cut.metrics.as_ref().map(|metrics| (metrics.unlisted_violations, metrics.unlisted_known)),
            Some((0, 51))
        );
        assert_eq!(cut.violations[0].known, None);
    }
}
