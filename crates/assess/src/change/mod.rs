//! The verdict on the user's own change.

mod facts;
mod lines;
mod reach;
#[cfg(test)]
mod reach_tests;

pub use facts::lost_backup;
pub use reach::Reach;

use crate::assessment::{Change, Comparison, Difference, NotRun, Outcome, Risk};
use crate::events::describe;
use crate::rollout::{self, Rollout};
use crate::variant::Variant;
use crate::violations;
use std::collections::BTreeSet;
use vaultquake_inspect::intake::{Code, Harm, MentioningFile};
use vaultquake_model::policy::{Observation, decide};
use vaultquake_model::{CheckOutcome, counted};

pub struct Side<'s> {
    pub variant: &'s Variant,
    pub risks: &'s [Risk],
}

/// `comparisons` is `None` if the change reaches no drill, so that the old files did not run.
pub fn judge_change(
    old: &Side,
    new: &Side,
    comparisons: Option<Vec<Comparison>>,
    untested: Vec<Difference>,
) -> Change {
    let both_ran = comparisons.is_some();
    // An outage that ends by itself varies between runs, so the comparisons decide on it.
    let is_certain = |risk: &&Risk| {
        let needs_no_run = risk.events.is_empty() && risk.code != Code::FileDoesNotWork;
        needs_no_run || both_ran && risk.harm <= Harm::BreaksPromise
    };
    let only_in = |side: &Side, other: &Side| {
        let is_known =
            |risk: &&Risk| other.risks.iter().any(|known| known.id == risk.id && known.harm <= risk.harm);
        let other_saw = |risk: &&Risk| {
            risk.events.iter().any(|event| {
                other.variant.plan.drill(*event).is_none() || !other.variant.readings(*event).is_empty()
            })
        };
        let certain =
            side.risks.iter().filter(is_certain).filter(|risk| risk.events.is_empty() || other_saw(risk));
        certain.filter(|risk| !is_known(risk)).cloned().collect::<Vec<_>>()
    };
    let mut counting = only_in(new, old);
    // That the old files have it too is no excuse for a safety violation.
    for risk in new.risks.iter().filter(|risk| risk.is_safety_violation) {
        if counting.iter().all(|other| other.id != risk.id) {
            counting.push(risk.clone());
        }
    }
    let mut observations: Vec<Observation> = counting.iter().filter_map(Risk::acceptance).collect();
    counting.retain(|risk| risk.accepted.is_none());
    let (new_risks, new_questions): (Vec<_>, Vec<_>) = counting.into_iter().partition(Risk::is_established);
    let mut gone_risks = only_in(old, new);
    gone_risks.retain(|risk| risk.accepted.is_none());
    let comparisons = comparisons.unwrap_or_default();
    let sentence = |comparison: &Comparison| {
        format!("After {}, {}.", describe(comparison.event).subject, comparison.describe())
    };

    let unclear = comparisons.iter().filter(|comparison| comparison.may_be_worse());
    let mut undecided: Vec<_> = unclear
        .map(|comparison| sentence(comparison) + " That may be worse, but the runs do not agree.")
        .collect();
    let too_few =
        comparisons.iter().filter(|comparison| comparison.needs_repeats() && !comparison.may_be_worse());
    undecided.extend(too_few.map(|comparison| {
        sentence(comparison) + " Too few runs gave a result to rule out a longer outage, so raise --within."
    }));
    undecided.extend(untested.iter().filter(|entry| entry.is_open()).map(Difference::with_way_out));
    if both_ran {
        let guards = new.variant.plan.guards.iter();
        let missed =
            guards.filter(|guard| [old, new].iter().any(|side| side.variant.has_failed(guard.event)));
        undecided.extend(missed.map(|guard| {
            format!("The change was not tried with {}; raise --within.", describe(guard.event).subject)
        }));
        for (side, which) in [(old, "old"), (new, "new")] {
            // What neither side can run is named once.
            let is_news = |drill: &NotRun| which == "new" || side.variant.plan.drill(drill.event).is_some();
            let failed = side.variant.not_run().into_iter().filter(|drill| drill.is_needed && is_news(drill));
            undecided.extend(failed.map(|drill| {
                format!(
                    "{} was not compared, because it did not run with the {which} files: {}.",
                    describe(drill.event).title,
                    drill.reason
                )
            }));
        }
    }
    undecided.extend(violations::uncertainties_of(&new.variant.violations, new.risks));
    undecided.extend(new.variant.plan.gaps.iter().cloned());
    let old_files = &old.variant.deployment;
    let new_files = &new.variant.deployment;
    undecided.extend(new_questions.iter().map(Risk::describe));
    let rows = old_files.facts.sheet().into_iter().zip(new_files.facts.sheet());
    undecided.extend(rows.filter(|(old, new)| old.question.is_none() || old.value != new.value).filter_map(
        |(_, new)| {
            Some(format!("The change touches a fact that the new files do not show. {}", new.question?))
        },
    ));
    undecided.extend(changes_not_understood(&old_files.not_understood, &new_files.not_understood));
    if let Rollout::Undecided(reason) = rollout::judge(old.variant, new.variant) {
        undecided.push(reason);
    }
    undecided.extend(
        new_files
            .unread
            .iter()
            .map(|file| format!("{} was not compared: {}", file.path.display(), file.reason)),
    );
    let named: Vec<_> =
        untested.iter().flat_map(|entry| &entry.locations).map(|location| &location.file).collect();
    let unnamed = old_files.files.iter().filter(|file| !named.contains(&&file.path));
    let mut lost_kinds: Vec<_> = unnamed.map(|file| file.taken_for).collect();
    lost_kinds.retain(|kind| !new_files.files.iter().any(|file| file.taken_for == *kind));
    lost_kinds.dedup();
    undecided.extend(
        lost_kinds.into_iter().map(|kind| {
            format!("Only the old files have this kind, so it was not compared: {}.", kind.name())
        }),
    );

    observations.push(Observation::new("the files", CheckOutcome::Held));
    observations.extend(new_risks.iter().map(|risk| Observation::new(&risk.id, risk.outcome())));
    let worse = comparisons.iter().filter(|comparison| comparison.outcome == Outcome::Worse);
    observations.extend(worse.map(|it| Observation::new(it.event.name(), CheckOutcome::Missed)));
    observations
        .extend(undecided.iter().map(|uncertainty| Observation::new(uncertainty, CheckOutcome::Undecided)));
    observations.extend(untested.iter().filter_map(Difference::acceptance));
    observations.extend(new.variant.violations.excused());
    let decision = decide(&observations);

    let first = |outcome| comparisons.iter().find(|comparison| comparison.outcome == outcome).map(sentence);
    let against = new_risks.first().map(|risk| risk.what.clone()).or(first(Outcome::Worse));
    let headline = if let Some(cause) = against.or(undecided.first().cloned()) {
        cause
    } else if both_ran {
        let drills = counted(new.variant.events().count() as u64, "drill");
        let better = first(Outcome::Better).unwrap_or_default();
        format!("In {drills}, nothing got worse. {better}").trim_end().to_owned()
    } else {
        "The files show no new risk, and the drills get the same files as before.".to_owned()
    };
    let with_causes = |risk: &Risk| [std::slice::from_ref(&risk.what), &risk.causes].concat().join(" ");
    let is_explained = |event| new_risks.iter().any(|risk| risk.events.contains(&event));
    let measured = comparisons
        .iter()
        .filter(|comparison| comparison.outcome == Outcome::Worse && !is_explained(comparison.event));
    Change {
        standing: decision.verdict.into(),
        headline,
        worse: new_risks.iter().map(with_causes).chain(measured.map(sentence)).collect(),
        untested,
        comparisons,
        new_risks: new_risks.into_iter().map(|risk| risk.id).collect(),
        gone_risks: gone_risks.into_iter().map(|risk| risk.what).collect(),
        undecided,
        excuses: decision.excuses,
    }
}

fn changes_not_understood(old: &[MentioningFile], new: &[MentioningFile]) -> Vec<String> {
    let only_in = |files: &[MentioningFile], others: &[MentioningFile]| {
        let content = |file: &MentioningFile| std::fs::read(&file.path).ok();
        let unchanged: BTreeSet<_> = others.iter().map(content).collect();
        files
            .iter()
            .filter(|file| !unchanged.contains(&content(file)))
            .map(|file| {
                format!(
                    "The change touches {}, which mentions the server and was not understood.",
                    file.path.display()
                )
            })
            .collect::<Vec<_>>()
    };
    let changed = only_in(new, old);
    if changed.is_empty() { only_in(old, new) } else { changed }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::assessment::{Metric, Standing};
    use crate::comparison::compare;
    use crate::equipment::Equipment;
    use crate::testing::{HAPROXY, RAFT, SOUND, equipped, outage, variant, variant_on};
    use vaultquake_inspect::intake::Event;

    /// Every drill has run once, and a lost leader with these outages.
    fn measured(outages_s: &[f64]) -> Variant {
        let variant = variant(&SOUND);
        variant
            .events()
            .filter(|event| *event != Event::LeaderLost)
            .for_each(|event| variant.record(event, Ok(outage(1.0))));
        outages_s.iter().for_each(|seconds| variant.record(Event::LeaderLost, Ok(outage(*seconds))));
        variant
    }

    fn standing(old: &[f64], new: &[f64], new_risks: &[Risk]) -> Standing {
        let old = measured(old);
        let new = measured(new);
        let comparisons = vec![compare(Event::LeaderLost, Metric::Outage, &old, &new)];
        judge_change(
            &Side { variant: &old, risks: &[] },
            &Side { variant: &new, risks: new_risks },
            Some(comparisons),
            Vec::new(),
        )
        .standing
    }

    #[test]
    fn a_change_passes_only_if_every_drill_shows_that_it_is_not_worse() {
        let fast = [2.0, 2.2, 2.4];
        assert_eq!(standing(&fast, &fast, &[]), Standing::OnTrack);
        assert_eq!(standing(&fast, &[9.0, 11.0, 12.0], &[]), Standing::AtRisk);
        assert_eq!(standing(&fast, &[9.0], &[]), Standing::Undecided, "one slow run");
        assert_eq!(standing(&[9.0], &[9.0], &[]), Standing::Undecided, "one pair with an outage");
        assert_eq!(standing(&[0.0], &[0.5], &[]), Standing::OnTrack, "one pair without an outage");
        assert_eq!(standing(&fast, &[], &[]), Standing::Undecided, "the new files did not start");
        assert_eq!(
            standing(&fast, &fast, &[Risk::new(Code::NoVolume, Harm::LosesData, String::new())]),
            Standing::AtRisk
        );
    }

    #[test]
    fn every_cause_is_listed_and_an_untested_line_does_not_pass() {
        let variant = &measured(&[2.0]);
        let judged = |risks, untested| {
            judge_change(&Side { variant, risks: &[] }, &Side { variant, risks }, None, untested)
        };
        let risks =
            [Code::NoVolume, Code::NoBackup].map(|code| Risk::new(code, Harm::LosesData, code.name().into()));
        assert_eq!(judged(&risks, Vec::new()).worse, ["no-volume", "no-backup"]);
        let line = Difference::new(vaultquake_model::FileDifference::decisive("Left out.", "it"));
        assert_eq!(judged(&[], vec![line]).standing, Standing::Undecided);
    }

    fn without_drills(old: &Variant, new: &Variant) -> Standing {
        assert!(old.plan.has_same_files(&new.plan));
        judge_change(&Side { variant: old, risks: &[] }, &Side { variant: new, risks: &[] }, None, Vec::new())
            .standing
    }

    #[test]
    fn a_change_that_reaches_no_drill_does_not_pass() {
        let bare = |balancer: &str| {
            variant_on(Equipment { has_haproxy: false, ..equipped() }, &[RAFT, (HAPROXY.0, balancer)])
        };
        assert_eq!(
            without_drills(&bare(HAPROXY.1), &bare(&HAPROXY.1.replace("bind :8200", "bind :8300"))),
            Standing::Undecided
        );
    }

    #[test]
    fn a_change_that_hides_a_fact_does_not_pass() {
        let old = variant(&SOUND);
        let new = variant(&[RAFT, SOUND[1], (SOUND[2].0, &SOUND[2].1.replace("backup_every: 1h", ""))]);
        assert_eq!(without_drills(&old, &new), Standing::Undecided);
        assert_eq!(without_drills(&new, &old), Standing::OnTrack);
    }

    #[test]
    fn a_drill_that_this_machine_cannot_run_is_not_compared() {
        let side = || {
            let variant = variant_on(
                Equipment { is_root: false, lacks_namespaces: Some(String::new()), ..equipped() },
                &SOUND,
            );
            variant.events().for_each(|event| variant.record(event, Ok(outage(1.0))));
            variant
        };
        let [old, new] = [side(), side()];
        let change = judge_change(
            &Side { variant: &old, risks: &[] },
            &Side { variant: &new, risks: &[] },
            Some(Vec::new()),
            Vec::new(),
        );
        assert_eq!((change.standing, change.undecided.len()), (Standing::Undecided, 1));
    }
}
