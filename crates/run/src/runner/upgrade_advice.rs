//! HashiCorp's advice for upgrades of Vault by hand: no step-down, and in Enterprise no automated upgrade
//! migration.

use super::RunError;
use super::attached_survey::AUTOPILOT_CONFIGURATION;
use super::run_context::Run;
use crate::watchdog::active_node;
use serde_json::json;
use std::time::Duration;
use vaultquake_client::Client;
use vaultquake_model::{FaultKind, HandOver, Scenario, Server, Step, enterprise_edition};

const LEADER_WITHIN: Duration = Duration::from_secs(60);

/// What the terminal and the report say about an upgrade that begins with `from`.
pub(super) fn remarks(scenario: &Scenario, from: &Server, is_attached: bool) -> Vec<String> {
    let steps_down = scenario
        .possible_steps()
        .any(|step| step.fault == FaultKind::StepDown || step.hand_over == Some(HandOver::StepDown));
    let against_advice = if scenario.replaces_versions() && from.is_vault() && steps_down {
        Some(
            "this scenario makes the leader step down during an upgrade; HashiCorp advises against that, and to \
         stop the leader instead, as `upgrade/rolling` does",
        )
    } else {
        None
    };
    let disabled = if disables_migration(scenario, from, is_attached) {
        Some("automated upgrade migration is turned off, because the nodes are replaced one by one")
    } else {
        None
    };
    let is_plain = |step: &Step| step.fault.installs().is_some() && step.balancer.is_none();
    let meets_sealed_node = scenario.timeline.iter().any(is_plain)
        && scenario.deployment.client_path.balancers.iter().any(|balancer| !balancer.kind.is_nginx())
        && !scenario.blueprint.seal.kind.opens_itself()
        && !scenario.unseal_takes().0.is_zero();
    let sealed = if meets_sealed_node {
        Some(format!(
            "a node that needs key shares stays sealed for {} (`unseal_takes`), and the balancer may send \
             clients to it meanwhile; `balancer: wait` in the step starts it only once the balancer has \
             dropped it",
            scenario.unseal_takes()
        ))
    } else {
        None
    };
    against_advice.into_iter().chain(disabled).map(str::to_owned).chain(sealed).collect()
}

/// The owner of an attached cluster has to do it.
fn disables_migration(scenario: &Scenario, from: &Server, is_attached: bool) -> bool {
    scenario.replaces_versions() && !is_attached && enterprise_edition(&from.version).is_some()
}

pub(super) async fn disable_migration(run: &Run<'_>, from: &Server, token: &str) -> Result<(), RunError> {
    if disables_migration(&run.request.scenario, from, run.testbed.is_attached()) {
        let leader = active_node(run.testbed.cluster.nodes(), LEADER_WITHIN).await?;
        let operator = Client::new(&leader.endpoint)?.with_token(token);
        operator.post(AUTOPILOT_CONFIGURATION, json!({ "disable_upgrade_migration": true })).await?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::testing::RunBuilder;
    use vaultquake_model::{Span, Step, Target};

    #[test]
    fn only_a_step_down_during_an_upgrade_of_vault_is_against_the_advice() {
        let step = |kind| Step::plain(Span::default(), kind, Target::Leader, None);
        let handing_over = Step { hand_over: Some(HandOver::StepDown), ..step(FaultKind::Upgrade) };
        for (timeline, product, count) in [
            (vec![handing_over.clone()], "vault", 1),
            (vec![step(FaultKind::Upgrade), step(FaultKind::StepDown)], "vault", 1),
            (vec![handing_over], "openbao", 0),
            (vec![step(FaultKind::Upgrade)], "vault", 0),
            (vec![step(FaultKind::StepDown)], "vault", 0),
        ] {
            let scenario = Scenario { timeline, ..RunBuilder::new().build().info.scenario };
            let from = Server { product: product.into(), version: "2.0.1".into() };
            assert_eq!(remarks(&scenario, &from, false).len(), count, "{:?}", scenario.timeline);
        }
    }
}
