//! A run with the user's files has the user's promises or none.

use super::*;
use crate::verdict::{judge, picture};
use vaultquake_model::Deviation;

fn with_rules(has_own_blueprint: bool) -> SavedRun {
    let run = kill_run().probe(22_990.0, "n2", Response::refused(1.0));
    let run = run.promise("availability", ">= 99.99 %").promise("failover.rto", "< 1 s");
    let mut run = run.promise("failover.mttr", "< 5 s").promise("write.p99", "< 1 ms").build();
    let scenario = &mut run.info.scenario;
    let documented = "awskms".into();
    let tested = "Shamir's seal".into();
    let reason = "no account".into();
    scenario.blueprint.deviations = vec![Deviation { documented, tested, why: reason }];
    scenario.replaced.objectives.insert("failover.rto".into(), None);
    scenario.deployment.rules.files.push("rules.yml".into());
    scenario.blueprint_file = if has_own_blueprint { Some("own.yaml".into()) } else { None };
    scenario.note_own_files();
    run
}

#[test]
fn a_built_in_blueprint_keeps_only_the_limits_that_decide() {
    let run = with_rules(false);
    let availability = row(&run, "availability");
    assert!(!availability.has_limit() && availability.source.is_empty(), "{availability:?}");
    assert!(availability.verdict != Fail && availability.measured.is_some(), "{availability:?}");
    let deciding = row(&run, "failover.mttr");
    assert_eq!((deciding.verdict, deciding.source.as_str()), (Fail, "the scenario's default"));
    assert_eq!(row(&run, "failover.rto").verdict, Fail, "the scenario's own");
    assert_eq!((judge(&run).budget, picture(&run).deviations), (None, vec![]));
    let what_ran = &judge(&run).overrides[0];
    assert!(what_ran.starts_with("what ran: 3 nodes"), "{what_ran}");
}

#[test]
fn a_blueprint_of_the_user_keeps_its_promises() {
    let mut run = with_rules(true);
    assert_eq!(row(&run, "availability").verdict, Fail);
    assert!(judge(&run).budget.is_some());
    assert_eq!(picture(&run).deviations.len(), 1);
    run.info.scenario.deployment.from_snapshot = true;
    assert_eq!(picture(&run).deviations, [], "a snapshot brings its own seal");
}
