//! `settings-kept`: every node learns of every changed setting, and keeps it until it is changed again.
//!
//! An action changes many settings and queries every node for each. A node may need a moment to learn of a
//! change, so only responses that were still wrong when the time was over count. The worst differences come
//! first:
//!
//! * A setting **was lost** if the node had it, and no longer has it although nobody changed it.
//! * It **is still there** if the node that removed it still has it, or if it came back.
//! * It **was not kept** if the node that wrote it returns something else, for example because it dropped a
//!   field.
//! * It **was never written** if another node returns a value that the setting has never had.
//! * It **did not reach** a node if only nodes that did not receive the request return an earlier value, or
//!   none.

use super::{Checked, line, violation};
use crate::facts::Facts;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use vaultquake_model::{
    Event, NodeId, SettingsRead, Violation, ViolationCode as Code, WrongSetting, has_written_value,
};

/// The note names this many paths of each kind.
const NAMED_MAX: usize = 10;

/// The worst first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Defect {
    Lost,
    StillThere,
    NotKept,
    NeverWritten,
    NotReached,
}

impl Defect {
    fn code(self) -> Code {
        match self {
            Defect::Lost => Code::SettingLost,
            Defect::StillThere => Code::SettingNotRemoved,
            Defect::NotKept => Code::SettingNotKept,
            Defect::NeverWritten => Code::SettingNeverWritten,
            Defect::NotReached => Code::SettingNotReplicated,
        }
    }
}

pub fn has_data(facts: &Facts) -> bool {
    !reads(facts).is_empty()
}

fn reads<'f>(facts: &Facts<'f>) -> Vec<&'f SettingsRead> {
    let reads = facts.run.journal.iter().filter_map(|entry| match &entry.event {
        Event::SettingsRead(read) => Some(&**read),
        _ => None,
    });
    reads.collect()
}

pub fn check(facts: &Facts) -> Checked {
    let reads = reads(facts);
    let mut uncertainties = Vec::new();
    let mut found: BTreeMap<(&str, &NodeId), Vec<(Defect, &WrongSetting)>> = BTreeMap::new();
    for (number, read) in reads.iter().enumerate() {
        uncertainties.extend(read.refused.iter().map(|refused| format!("the server refused {refused}")));
        for wrong in &read.wrong {
            let key = (wrong.path.as_str(), &wrong.node);
            let from_ms = wrong.t_ms - wrong.asked_for_ms;
            let defect = match defect(&reads[..=number], wrong) {
                Defect::NotReached if was_never_written(facts, wrong) => Defect::NeverWritten,
                defect => defect,
            };
            // A fault explains neither what was wrong before it, nor a value out of nowhere.
            let fault = if found.contains_key(&key) || defect == Defect::NeverWritten {
                None
            } else {
                facts.faults.iter().find(|fault| fault.is_felt_in(from_ms, wrong.t_ms))
            };
            if let Some(reason) = &wrong.unanswered {
                uncertainties.push(format!(
                    "{} did not answer at {:.1} s: {reason}",
                    wrong.node,
                    wrong.t_ms / 1e3
                ));
            } else if let Some(fault) = fault {
                uncertainties.push(format!(
                    "{}; the fault {} was active",
                    describe_change(defect, wrong),
                    fault.id
                ));
            } else {
                found.entry(key).or_default().push((defect, wrong));
            }
        }
    }
    let settings = reads.iter().map(|read| read.settings).max().unwrap_or_default();
    if settings == 0 {
        uncertainties.push("no setting was changed".to_owned());
    }
    let checked = reads.iter().map(|read| u64::from(read.settings) * read.nodes.len() as u64).sum();
    Checked::new(checked, uncertainties, violations(found.into_values())).noted(extent(&reads, settings))
}

/// `reads` ends with the one in which the difference was seen.
fn defect(reads: &[&SettingsRead], wrong: &WrongSetting) -> Defect {
    let is_wrong = |read: &SettingsRead, node: &NodeId| {
        read.wrong.iter().any(|other| other.path == wrong.path && other.node == *node)
    };
    let was_removed = wrong.written.is_none();
    let change = reads.iter().rposition(|read| read.written_through.is_some()).unwrap_or_default();
    if reads[change..].iter().any(|read| !is_wrong(read, &wrong.node)) {
        return if was_removed { Defect::StillThere } else { Defect::Lost };
    }
    let writer = reads[change].written_through.as_ref();
    match writer.is_some_and(|writer| is_wrong(reads[change], writer)) {
        false => Defect::NotReached,
        true if was_removed => Defect::StillThere,
        true => Defect::NotKept,
    }
}

/// `false` if the response has no value, or if the run has not recorded which values the field has had.
fn was_never_written(facts: &Facts, wrong: &WrongSetting) -> bool {
    let Ok(answered) = serde_json::from_slice::<Value>(wrong.answered.as_bytes()) else { return false };
    facts.events().any(|(_, event)| {
        let Event::SettingValues(known) = event else { return false };
        known.path == wrong.path
            && known.field == wrong.field
            && !known.values.iter().any(|value| has_written_value(value, &answered))
    })
}

/// One violation for each setting and node, with every wrong response as evidence.
fn violations<'f>(found: impl Iterator<Item = Vec<(Defect, &'f WrongSetting)>>) -> Vec<Violation> {
    let worst = found.filter_map(|responses| {
        let (defect, wrong) = *responses.iter().min_by_key(|(defect, _)| *defect)?;
        let evidence = responses.iter().map(|(_, wrong)| line(wrong)).collect();
        let mut found = violation(defect.code(), describe_change(defect, wrong), evidence);
        found.details.subject = Some(wrong.path.clone());
        let fields: BTreeSet<String> = responses.iter().map(|(_, wrong)| wrong.field.clone()).collect();
        found.details.fields = fields.into_iter().collect();
        Some((defect, found))
    });
    let mut worst: Vec<(Defect, Violation)> = worst.collect();
    worst.sort_by_key(|(defect, _)| *defect);
    worst.into_iter().map(|(_, violation)| violation).collect()
}

fn describe_change(defect: Defect, wrong: &WrongSetting) -> String {
    let WrongSetting { path, node, field, written, answered, asked_for_ms, .. } = wrong;
    let what = match defect {
        Defect::Lost => format!("{path} was lost on {node}"),
        Defect::StillThere => format!("{path} is still there on {node}"),
        Defect::NotKept => format!("{path} was not kept by {node}"),
        Defect::NeverWritten => format!("{path} has a value on {node} that nobody wrote"),
        Defect::NotReached => format!("{path} did not reach {node} within {:.1} s", asked_for_ms / 1e3),
    };
    match written {
        Some(written) => format!("{what}: {field} should be {written}, but is {answered}"),
        None => format!("{what}: it was removed, but {field} is {answered}"),
    }
}

/// What was changed, and what was left out.
fn extent(reads: &[&SettingsRead], settings: u32) -> [String; 3] {
    let nodes = reads.iter().map(|read| read.nodes.len()).max().unwrap_or_default();
    let changed = format!("{settings} settings were changed on {nodes} nodes");
    let unknown = reads.iter().flat_map(|read| &read.unknown);
    let left_out = reads.iter().flat_map(|read| &read.left_out);
    let unknown = listed("settings that this server does not have", unknown.collect());
    [changed, unknown, listed("other settings that the server describes", left_out.collect())]
}

fn listed(what: &str, paths: Vec<&String>) -> String {
    let named: Vec<&str> = paths.iter().take(NAMED_MAX).map(|path| path.as_str()).collect();
    let more = match paths.len().saturating_sub(NAMED_MAX) {
        0 => String::new(),
        more => format!(" and {more} more"),
    };
    if named.is_empty() { String::new() } else { format!("left out: {what}: {}{more}", named.join(", ")) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariants::testing::verdict;
    use vaultquake_model::testing::*;
    use vaultquake_model::{FaultKind, SettingValues, Verdict};

    /// What n2 returned in one step: the value that was written, or something else.
    fn wrong(name: &str, written: Option<&str>, answered: &str) -> WrongSetting {
        WrongSetting {
            path: "sys/config/cors".into(),
            node: node(name),
            t_ms: 20e3,
            asked_for_ms: 5e3,
            field: "allowed_origins".into(),
            written: written.map(str::to_owned),
            answered: answered.into(),
            unanswered: None,
        }
    }

    fn read(written_through: Option<&str>, wrong: Vec<WrongSetting>) -> SettingsRead {
        let nodes = ["n1", "n2", "n3"].map(node).into();
        SettingsRead {
            written_through: written_through.map(node),
            nodes,
            settings: 40,
            wrong,
            ..SettingsRead::default()
        }
    }

    /// The verdict, the note and the summaries of the violations.
    fn judged(builder: RunBuilder, reads: Vec<SettingsRead>) -> (Verdict, String, Vec<String>) {
        let with = |run: RunBuilder, read| run.event(21e3, Event::SettingsRead(Box::new(read)));
        let (verdict, found) = verdict(check, &reads.into_iter().fold(builder, with).build());
        let summaries = found.violations.into_iter().map(|violation| violation.summary).collect();
        (verdict, found.note, summaries)
    }

    #[test]
    fn passes_when_every_node_answers_what_was_written_and_names_what_was_left_out() {
        let mut changed = read(Some("n1"), vec![]);
        changed.unknown = vec!["sys/namespaces/settings".into()];
        changed.left_out = (0..12).map(|number| format!("sys/new/{number}")).collect();
        let (passed, note, _) = judged(steady_run(), vec![changed, read(None, vec![])]);
        assert_eq!(passed, Verdict::Pass);
        assert!(note.starts_with("40 settings were changed on 3 nodes; left out: settings that"), "{note}");
        assert!(note.ends_with("sys/new/9 and 2 more"), "{note}");
    }

    #[test]
    fn a_setting_that_a_follower_never_learns_is_one_violation_with_both_values() {
        let unlearnt = || vec![wrong("n2", Some("[\"a\"]"), "missing")];
        let reads = vec![read(Some("n1"), unlearnt()), read(Some("n1"), unlearnt()), read(None, unlearnt())];
        let (failed, _, summaries) = judged(steady_run(), reads);
        assert_eq!(failed, Verdict::Fail);
        let summary = "sys/config/cors did not reach n2 within 5.0 s: \
                       allowed_origins should be [\"a\"], but is missing";
        assert_eq!(summaries, [summary]);
    }

    #[test]
    fn a_follower_may_be_behind_but_not_have_a_value_that_nobody_wrote() {
        let summary = |answered: &str| {
            let values = ["original", "a"].map(Value::from).into();
            let values =
                SettingValues { path: "sys/config/cors".into(), field: "allowed_origins".into(), values };
            let run = steady_run().event(20.5e3, Event::SettingValues(Box::new(values)));
            let (_, _, summaries) =
                judged(run, vec![read(Some("n1"), vec![wrong("n2", Some("\"a\""), answered)])]);
            summaries.concat()
        };
        for earlier in ["\"original\"", "missing", "unknown (status 404)"] {
            assert!(summary(earlier).starts_with("sys/config/cors did not reach n2"), "{earlier}");
        }
        assert!(summary("\"*\"").starts_with("sys/config/cors has a value on n2 that nobody wrote"));
    }

    #[test]
    fn a_fault_does_not_explain_what_was_wrong_before_it() {
        let at = |t_ms| vec![WrongSetting { t_ms, ..wrong("n2", Some("1"), "2") }];
        let faulty =
            steady_run().requested(22e3, "f1", FaultKind::Kill, "leader", &["n1"]).applied(22.1e3, "f1");
        let (failed, note, _) = judged(faulty, vec![read(Some("n1"), at(20e3)), read(None, at(30e3))]);
        assert_eq!(failed, Verdict::Fail);
        assert!(!note.contains("f1"), "{note}");
    }

    #[test]
    fn what_is_lost_comes_before_what_lives_on_and_what_was_never_kept() {
        let other =
            |name, path: &str, written| WrongSetting { path: path.into(), ..wrong(name, written, "2") };
        let reads = vec![
            read(Some("n1"), vec![other("n1", "dropped", Some("1"))]),
            read(None, vec![other("n1", "dropped", Some("1")), other("n3", "lost", Some("1"))]),
            read(Some("n2"), vec![other("n2", "removed", None), other("n3", "stale", None)]),
        ];
        let (failed, _, summaries) = judged(steady_run(), reads);
        assert_eq!(failed, Verdict::Fail);
        let begins = [
            "lost was lost on n3",
            "removed is still there on n2",
            "dropped was not kept by n1",
            "stale did not",
        ];
        assert_eq!(summaries.len(), begins.len(), "{summaries:?}");
        assert!(
            summaries.iter().zip(begins).all(|(summary, begin)| summary.starts_with(begin)),
            "{summaries:?}"
        );
    }

    #[test]
    fn a_silent_node_a_refused_write_and_an_active_fault_prove_nothing() {
        let silent = WrongSetting { unanswered: Some("timed out".into()), ..wrong("n2", None, "") };
        let refused =
            SettingsRead { refused: vec!["sys/x: status 400 (no)".into()], ..read(Some("n1"), vec![]) };
        let faulty =
            steady_run().requested(18e3, "f1", FaultKind::Kill, "leader", &["n1"]).applied(18.1e3, "f1");
        let late = read(Some("n1"), vec![wrong("n3", Some("1"), "missing")]);
        for (builder, read, says) in [
            (steady_run(), read(Some("n1"), vec![silent]), "n2 did not answer at 20.0 s: timed out"),
            (steady_run(), refused, "the server refused sys/x: status 400 (no)"),
            (faulty, late, "the fault f1 was active"),
            (steady_run(), SettingsRead::default(), "no setting was changed"),
        ] {
            let (unsure, note, summaries) = judged(builder, vec![read]);
            assert_eq!((unsure, summaries), (Verdict::Inconclusive, vec![]), "{says}");
            assert!(note.contains(says), "{note}");
        }
        assert!(!has_data(&Facts::of(&steady_run().build())));
    }
}
