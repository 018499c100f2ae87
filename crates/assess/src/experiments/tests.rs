//! What enters the patch, with scripted readings in place of drills.

use super::*;
use crate::forecast::forecast;
use crate::plan::{DrillSetting, Timing};
use crate::testing::{HAPROXY, SOUND, equipped, outage};

/// What a script knows of a run.
struct Run {
    event: Event,
    /// How many of this drill and variant came before it.
    turn: usize,
    has_quick_checks: bool,
    has_quick_election: bool,
}

struct Scripted(fn(&Run) -> Option<DrillResult>);

impl RunsDrills for Scripted {
    fn run(&self, _purpose: &str, drills: Vec<(&Variant, Event)>) {
        for (variant, event) in drills {
            let deployment = &variant.deployment;
            let run = Run {
                event,
                turn: variant.readings(event).len(),
                has_quick_checks: deployment.balancer.as_ref().unwrap().source.text.contains("fastinter"),
                has_quick_election: variant
                    .plan
                    .given
                    .iter()
                    .any(|file| file.edited.text.contains("performance_multiplier")),
            };
            variant.record(event, self.0(&run).ok_or_else(|| "the time limit was reached".into()));
        }
    }
}

/// Each fix shortens its part of a failover, and changes nothing else.
fn helpful(run: &Run) -> Option<DrillResult> {
    let election_s = if run.has_quick_election { 2.0 } else { 11.0 };
    let checks_s = if run.has_quick_checks { 1.0 } else { 20.0 };
    let failover = DrillResult { direct: outage(election_s).direct, ..outage(election_s + checks_s) };
    Some(if run.event == Event::LeaderLost { failover } else { outage(0.0) })
}

/// Whether the quicker election and the quicker checks are in the patch.
fn in_patch(script: fn(&Run) -> Option<DrillResult>) -> Vec<bool> {
    let folder = tempfile::tempdir().unwrap();
    for (name, text) in [SOUND[0], SOUND[1], HAPROXY] {
        std::fs::write(folder.path().join(name), text).unwrap();
    }
    let setting =
        DrillSetting { equipment: equipped(), timing: Timing::default(), traffic: None, takeover: None };
    let edited = |label, edits: &[Edit]| {
        let (deployment, _) = crate::inputs::read(&[folder.path().to_owned()], None, edits).unwrap();
        Ok(Variant::new(Some(label), deployment, &setting, "drills".into()))
    };
    let variant: Result<Variant> = edited("own", &[]);
    let variant = variant.unwrap();
    let bench = Scripted(script);
    bench.run("drills", variant.events().map(|event| (&variant, event)).collect());
    let before = forecast(&variant, None);
    let trials =
        try_fixes(&bench, &variant, &crate::risks::risks(&variant, &before, Vec::new()), edited).unwrap();
    assert_eq!(
        forecast(&variant, None).events.len(),
        before.events.len(),
        "a guard has no part in the forecast"
    );
    for fix in &trials.fixes {
        assert_eq!(trials.edits.iter().any(|edit| edit.file == fix.location.file), fix.is_in_patch);
        assert_eq!(fix.withheld.is_some(), fix.trial.outcome == Outcome::Better && !fix.is_in_patch);
    }
    trials.fixes.iter().map(|fix| fix.is_in_patch).collect()
}

#[test]
fn only_a_fix_that_helps_enters_the_patch() {
    assert_eq!(in_patch(helpful), [true, true]);
    assert_eq!(in_patch(|run| helpful(&Run { has_quick_election: false, ..*run })), [false, true]);
}

#[test]
fn checks_that_drop_a_slow_leader_stay_out_although_a_quick_election_hides_that() {
    let kept = in_patch(|run| match run.event {
        Event::LeaderSlow if run.has_quick_election => Some(outage(3.0)),
        Event::LeaderSlow if run.has_quick_checks => Some(outage(18.0)),
        _ => helpful(run),
    });
    assert_eq!(kept, [true, false]);
}

#[test]
fn a_guard_that_is_worse_in_only_some_runs_keeps_the_fix_out() {
    let kept = in_patch(|run| match run.event {
        Event::LeaderSlow if run.has_quick_election && run.turn != 1 && run.turn != 3 => Some(outage(18.0)),
        _ => helpful(run),
    });
    assert_eq!(kept, [false, true]);
}

#[test]
fn a_guard_that_did_not_run_keeps_the_fixes_out() {
    let without_slow_leader =
        in_patch(|run| if run.event == Event::LeaderSlow { None } else { helpful(run) });
    assert_eq!(without_slow_leader, [false, false]);
    let without_slow_link = in_patch(|run| if run.event == Event::SlowLink { None } else { helpful(run) });
    assert_eq!(without_slow_link, [false, false]);
}

#[test]
fn another_drill_that_gets_worse_keeps_out_every_fix_that_can_cause_it() {
    let kept = in_patch(|run| match run.event {
        Event::RollingRestart if run.has_quick_checks => Some(outage(9.0)),
        _ => helpful(run),
    });
    assert_eq!(kept, [false, false]);
}

#[test]
fn a_regression_is_found_although_its_first_run_looks_like_the_old_files() {
    let side = |haproxy: &str| crate::testing::variant(&[SOUND[0], SOUND[1], (HAPROXY.0, haproxy)]);
    let old = side(HAPROXY.1);
    let new = side(&HAPROXY.1.replace("inter 10s", "inter 10s fastinter 1s"));
    let bench = Scripted(|run| {
        let added_s = if run.has_quick_checks { [2.0, 9.0, 10.0, 11.0, 12.0][run.turn] } else { 0.0 };
        Some(outage(if run.event == Event::Partition {
            10.0 + run.turn as f64 / 10.0 + added_s
        } else {
            0.0
        }))
    });
    let compared = compare_change(&bench, [&old, &new], [Event::Partition, Event::FollowerLost]);
    let outages = compared.iter().filter(|comparison| comparison.metric == Metric::Outage);
    assert_eq!(
        outages.map(|comparison| (comparison.outcome, comparison.pairs())).collect::<Vec<_>>(),
        [(Outcome::Worse, PAIRS_MIN), (Outcome::Same, 1)]
    );
}
