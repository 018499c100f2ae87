//! Does the actions of a scenario at their times, one after the other, beside the faults.

use super::restore::verifies_snapshots;
use super::run_context::Run;
use super::{Progress, RunError, Stop, Testbed};
use crate::action::{ActionContext, Names, creations, refusal};
use crate::fault::FaultContext;
use std::sync::Arc;
use vaultquake_cluster::bootstrap::tenant_id;
use vaultquake_load::ProgramPlan;
use vaultquake_model::{Assertion, Scenario};

pub(super) fn names(scenario: &Scenario, testbed: &Testbed, tenant: Option<String>) -> Names {
    Names { mount: testbed.kv_mount(&scenario.blueprint), prefix: testbed.prefix.clone(), tenant }
}

/// Refuses what would harm an attached cluster, and lists what the actions can create on it. Does nothing for
/// other clusters.
pub(super) fn prepare(scenario: &Scenario, testbed: &Testbed) -> Result<(), RunError> {
    if !testbed.is_attached() {
        return Ok(());
    }
    // The tenants do not exist yet, but their names are known.
    let tenant = if scenario.blueprint.tenants > 0 { Some(tenant_id(1)) } else { None };
    let names = names(scenario, testbed, tenant);
    if let Some(what) = refusal(scenario, &names) {
        return Err(RunError::Unsupported { backend: "attach", what });
    }
    for made in creations(&scenario.actions, &names) {
        testbed.about_to_make(&made)?;
    }
    Ok(())
}

pub(super) fn acting(run: &Run, context: Arc<FaultContext>, programs: Option<ProgramPlan>) -> ActionContext {
    let tenant = context.access.tenants.first().map(|tenant| tenant.tenant_id.clone());
    let names = names(&run.request.scenario, run.testbed, tenant);
    let acting = ActionContext::new(context, names, programs, run.folder.clone());
    if verifies_snapshots(run) { acting.keeping_snapshots() } else { acting }
}

/// Returns when the last action is over, or when the run is stopped.
pub(super) async fn run(acting: &ActionContext, scenario: &Scenario, stop: &Stop, progress: &dyn Progress) {
    let began = tokio::time::Instant::now();
    for (number, action) in (1..).zip(&scenario.actions) {
        let until_due = (began + action.at.0).saturating_duration_since(tokio::time::Instant::now());
        if !stop.wait(until_due).await {
            return;
        }
        let id = format!("a{number}");
        progress.note(&format!("{id}: {}", action.words()));
        let timeout = action.timeout.map(|timeout| timeout.0);
        let Some(ended) = stop.race(acting.perform(&id, action, timeout)).await else { return };
        if !action.is_met_by(&ended) {
            progress.note(&format!("{id} did not succeed: {}", ended.words()));
        }
    }
    stop.wait(scenario.hold_after_actions().0).await;
}

/// Asks the nodes what the scenario expects of them, unless the run is stopped.
pub(super) async fn ask(acting: &ActionContext, expectations: &[Assertion], at_end: bool, stop: &Stop) {
    if !stop.is_asked() {
        stop.race(acting.ask(expectations, at_end)).await;
    }
}
