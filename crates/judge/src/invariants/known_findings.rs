//! Known findings: documented differences of a server, each with a command that shows it. A violation that
//! matches an entry, in the same circumstances, does not fail the run. An entry marked `always` that is not
//! seen fails it, because the file is then out of date. If the server only inherits the entry, it is reported
//! as fixed instead.

use super::{Checked, finding_conditions};
use crate::facts::Facts;
use std::collections::BTreeMap;
use vaultquake_model::{
    Excuse, FindingConditions, InheritedFinding, InvariantMetrics, InvariantRow, KnownFinding, ReleaseMatch,
    ReleaseMatcher, RunInfo, Server, Verdict, Violation, counted,
};

/// A longer list is cut, and the note says by how much. This keeps reports readable and results small.
const LISTED_VIOLATIONS_MAX: usize = 100;

/// The known findings for the server of this run.
pub struct KnownFindings<'a> {
    findings: Vec<&'a KnownFinding>,
    /// By id, those that are listed only for another version, with that version.
    inherited: BTreeMap<&'a str, String>,
    /// The findings that were first seen in a later release. This one need not have them.
    optional: Vec<&'a str>,
    scenario: &'a str,
    /// Whether the run is valid. Only then must every `always` finding occur.
    valid: bool,
    /// A long run repeats its faults, so the count that a finding names holds for each of them.
    repetitions: usize,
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
        let mut findings = Vec::new();
        let mut inherited = BTreeMap::new();
        let mut optional = Vec::new();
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
            if how >= ReleaseMatch::Inherited {
                inherited.insert(finding.id.as_str(), version);
            }
            if how == ReleaseMatch::Earlier {
                optional.push(finding.id.as_str());
            }
        }
        let scenario = &info.scenario;
        let repetitions = if scenario.stretched_to().is_some() { scenario.timeline.len().max(1) } else { 1 };
        Self {
            findings,
            inherited,
            optional,
            scenario: &scenario.name,
            valid,
            repetitions,
            fits: Box::new(fits),
        }
    }

    fn excuses(&self, finding: &KnownFinding, violation: &Violation) -> bool {
        finding.describes(violation)
            && finding.bounds.contain(&violation.details)
            && (self.fits)(&finding.when, violation)
    }

    fn count_max(&self, finding: &KnownFinding) -> Option<usize> {
        finding.bounds.at_most.map(|at_most| at_most as usize * self.repetitions)
    }

    /// The excuse that the finding with this id gives, with its evidence.
    pub(crate) fn excuse(&self, id: &str, violations: usize) -> Option<(Excuse, String)> {
        let finding = self.findings.iter().find(|finding| finding.id == id)?;
        let mut evidence = format!("`{id}` matches {}", counted(violations as u64, "violation"));
        if let Some(at_most) = self.count_max(finding) {
            evidence += &format!(" of at most {at_most}");
        }
        if let Some(version) = self.inherited.get(id) {
            evidence += &format!("; it was seen on {version}, and this version is not listed");
        }
        Some(match &finding.accepted_for {
            Some(reason) => (Excuse::Accepted, format!("{evidence}: {reason}")),
            None => (Excuse::KnownFinding, evidence),
        })
    }
}

/// A row with all the violations that its checker has described.
pub(crate) struct UncutRow {
    pub row: InvariantRow,
    /// The verdict without the described violations.
    pub rest: Verdict,
    /// How many violations are no known finding.
    pub unknown: u64,
    /// How many violations the checker has only counted.
    pub counted: usize,
}

impl UncutRow {
    /// Cuts a long list of violations. Those without an excuse stay.
    pub fn cut(self) -> InvariantRow {
        let Self { mut row, counted, .. } = self;
        if row.violations.len() + counted <= LISTED_VIOLATIONS_MAX {
            return row;
        }
        row.violations.sort_by_key(|violation| (violation.known.is_some(), violation.is_excused()));
        let cut = row.violations.split_off(LISTED_VIOLATIONS_MAX.min(row.violations.len()));
        let known = cut.iter().filter(|violation| violation.known.is_some()).count();
        let others = cut.len() - known + counted;
        let metrics = row.metrics.get_or_insert_default();
        metrics.unlisted_violations += others as u64;
        metrics.unlisted_known = known as u64;
        let remarks = [super::not_listed("violations", others), super::not_listed("known findings", known)];
        row.note = super::sentences([row.note].into_iter().chain(remarks.into_iter().flatten()));
        row
    }
}

/// Makes a row from the result of a checker, and counts the violations that are not known.
pub fn judged(id: &str, gating: bool, found: Checked, knowledge: &KnownFindings) -> (InvariantRow, u64) {
    let uncut = uncut_row(id, gating, found, knowledge);
    let unknown = uncut.unknown;
    (uncut.cut(), unknown)
}

/// Names the finding of each violation that has one. Returns a note for each finding that has too many to be
/// the known one.
fn mark_known(
    violations: &mut [Violation],
    findings: &[&KnownFinding],
    knowledge: &KnownFindings,
) -> Vec<String> {
    let mut notes = Vec::new();
    violations.iter_mut().for_each(|violation| violation.known = None);
    for finding in findings {
        let is_match =
            |violation: &Violation| violation.known.is_none() && knowledge.excuses(finding, violation);
        let matching: Vec<&mut Violation> = violations.iter_mut().filter(|it| is_match(it)).collect();
        match knowledge.count_max(finding) {
            Some(at_most) if matching.len() > at_most => notes.push(format!(
                "{} violations resemble the known finding `{}`, which has at most {at_most}",
                matching.len(),
                finding.id
            )),
            _ => matching.into_iter().for_each(|violation| violation.known = Some(finding.id.clone())),
        }
    }
    notes
}

pub(crate) fn uncut_row(
    id: &str,
    mut gating: bool,
    mut found: Checked,
    knowledge: &KnownFindings,
) -> UncutRow {
    let findings: Vec<&KnownFinding> =
        knowledge.findings.iter().copied().filter(|finding| finding.invariant == id).collect();
    let counted: usize = found.violations.iter().map(|violation| violation.stands_for).sum();
    found.violations.retain(|violation| violation.stands_for == 0);
    let too_many = mark_known(&mut found.violations, &findings, knowledge);
    let mut unknown = found.violations.iter().filter(|violation| violation.known.is_none()).count();
    let mut rest = found.coverage;
    let mut notes = vec![found.note];
    notes.extend(too_many);
    let known = found.violations.len() - unknown;
    if counted > 0 {
        rest = Verdict::Inconclusive;
        if findings.is_empty() {
            unknown += counted;
        } else {
            notes.push(format!(
                "{counted} violations were only counted, and not compared with the known findings"
            ));
        }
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
                rest = Verdict::Fail;
                gating = true;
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

    let verdict = if unknown > 0 { Verdict::Fail } else { rest };
    let row = InvariantRow {
        id: id.into(),
        gating,
        verdict,
        checked: found.checked,
        note: super::sentences(notes),
        violations: found.violations,
        metrics: Some(metrics),
    };
    UncutRow { row, rest, unknown: unknown as u64, counted }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::violation;
    use vaultquake_model::testing::steady_run;
    use vaultquake_model::{FaultKind, FindingBounds, Span, ViolationCode as Code, ViolationDetails};

    fn finding(always: bool) -> KnownFinding {
        KnownFinding {
            id: "K1".into(),
            server: "openbao".into(),
            versions: vec!["2.7.2".into()],
            invariant: "single-leader".into(),
            code: None,
            matches: Some("both answer".into()),
            accepted_for: None,
            bounds: Default::default(),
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
    fn a_finding_excuses_no_more_violations_than_it_names() {
        let bounds = FindingBounds { at_most: Some(2), ..FindingBounds::default() };
        let with = |count| {
            let finding = KnownFinding { bounds: bounds.clone(), ..finding(true) };
            row(&vec!["both answer"; count], finding, Verdict::Pass)
        };
        assert_eq!((with(2).0.verdict, with(2).1), (Verdict::Pass, 0));
        assert_eq!((with(3).0.verdict, with(3).1), (Verdict::Fail, 3));
        assert_eq!(with(3).0.note, "3 violations resemble the known finding `K1`, which has at most 2");
    }

    #[test]
    fn a_finding_excuses_no_other_field_and_no_longer_time() {
        let lasts_at_most = Some(Span::from_secs(60));
        let bounds = FindingBounds { fields: vec!["/issuer".into()], lasts_at_most, at_most: None };
        let contains = |fields: &[&str], duration_ms| {
            let fields = fields.iter().map(ToString::to_string).collect();
            bounds.contain(&ViolationDetails { fields, duration_ms, ..ViolationDetails::default() })
        };
        assert!(contains(&["/issuer"], Some(60e3)));
        assert!(!contains(&["/issuer", "/keys"], Some(1e3)) && !contains(&[], Some(1e3)));
        assert!(!contains(&["/issuer"], Some(61e3)) && !contains(&["/issuer"], None));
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
