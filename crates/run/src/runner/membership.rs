//! Runs whose members change: where they are refused, how they begin, and when their cluster has recovered.

use super::RunError;
use crate::fault::FaultContext;
use serde_json::Value;
use std::time::Duration;
use vaultquake_client::{Client, ClientError, wait_until};
use vaultquake_cluster::backend::{Cluster, ClusterView, Presence};
use vaultquake_cluster::bootstrap::wait_until_healthy;
use vaultquake_model::{FaultKind, NodeId, Scenario};

const EVERY: Duration = Duration::from_millis(100);

/// What the scenario does to the members, as it writes it; `None` if it leaves them alone.
fn first_change(scenario: &Scenario) -> Option<String> {
    let step = scenario.timeline.iter().find(|step| step.changes_members());
    let of_step = step.map(|step| {
        if step.stays_down() {
            format!("`{}: {}` without `heal_after`", step.fault, step.target)
        } else {
            format!("`{}`", step.fault)
        }
    });
    of_step.or(scenario.deployment.membership.autopilot.words().map(|_| "`autopilot`".to_owned()))
}

/// Why the scenario cannot run on a cluster that Vaultquake did not start.
pub fn refusal_if_attached(scenario: &Scenario) -> Option<String> {
    if scenario.possible_steps().any(|step| step.fault == FaultKind::Corrupt) {
        return Some(
            "`corrupt` would damage the data of your cluster; use the backend `process` or `docker`"
                .to_owned(),
        );
    }
    if scenario.possible_steps().any(|step| step.to.is_some()) {
        return Some("`step-down` with `to` would pause other nodes of your cluster; remove `to`".to_owned());
    }
    first_change(scenario).map(|what| {
        format!(
            "{what} would change your cluster for good, and Vaultquake does nothing there that it cannot \
             heal; use the backend `process` or `docker`"
        )
    })
}

pub(super) fn check_storage(scenario: &Scenario) -> Result<(), RunError> {
    if scenario.storage().is_raft() {
        return Ok(());
    }
    let Some(what) = first_change(scenario) else { return Ok(()) };
    Err(RunError::Unsupported { backend: "process", what: format!("{what} needs Raft storage") })
}

/// The view in which the nodes that join later are not there yet.
pub(super) fn first_view(scenario: &Scenario, cluster: &dyn Cluster) -> ClusterView {
    let view = ClusterView::new(cluster.nodes().iter().map(|node| node.id.clone()).collect());
    if !scenario.changes_members() {
        return view;
    }
    let raft_id = |id: &NodeId| cluster.raft_peer(id).map_or_else(|| id.clone(), |peer| peer.node);
    let raft_ids = view.ids().iter().map(raft_id).collect();
    let view = view.with_raft_ids(raft_ids);
    for index in 0..view.ids().len() {
        let is_founder = index < cluster.founders().len();
        view.set_presence(index, if is_founder { Presence::Running } else { Presence::Spare });
    }
    view
}

pub(super) async fn configure_autopilot(scenario: &Scenario, operator: &Client) -> Result<(), RunError> {
    let options = scenario.deployment.membership.autopilot.options();
    if !options.is_empty() {
        let set =
            operator.post("sys/storage/raft/autopilot/configuration", options.into_iter().collect()).await;
        set.map_err(|error| {
            RunError::SetUp(format!("the server refuses the options of `autopilot`: {error}"))
        })?;
    }
    Ok(())
}

/// What becomes of voters that are down for good.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum DeadVoters {
    MayStay,
    MustGo,
}

/// Waits until every node that should run is a healthy voter. `leader` is the active node.
pub(super) async fn wait_until_whole(
    faults: &FaultContext,
    leader: &Client,
    dead: DeadVoters,
    within: Duration,
) -> Result<(), ClientError> {
    let token = &faults.access.root_token;
    if !faults.view.has_other_members() {
        return wait_until_healthy(faults.cluster.as_ref(), leader, token, within).await;
    }
    let operator = leader.with_token(token);
    wait_until("every running node is a healthy voter", within, EVERY, || async {
        let state =
            operator.get("sys/storage/raft/autopilot/state").await.map_err(|error| error.to_string())?;
        let running: Vec<_> = faults.view.those(Presence::Running, faults.view.raft_ids()).cloned().collect();
        lacking(&state.body["data"], &running, dead).map_or(Ok(()), Err)
    })
    .await
}

fn lacking(state: &Value, running: &[NodeId], dead: DeadVoters) -> Option<String> {
    let voters = state["voters"].as_array().map_or(&[][..], Vec::as_slice);
    let is_well = |id: &str| voters.contains(&id.into()) && state["servers"][id]["healthy"] == true;
    match running.iter().find(|id| !is_well(id.as_str())) {
        Some(id) => Some(format!("{id} is not")),
        None => {
            if dead == DeadVoters::MustGo && voters.len() > running.len() {
                Some("a voter is dead".into())
            } else {
                None
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;
    use vaultquake_model::testing::kill_run;

    #[test]
    fn only_a_dead_voter_may_be_unhealthy() {
        let servers =
            json!({ "n1": { "healthy": true }, "n2": { "healthy": false }, "n3": { "healthy": true } });
        let state = json!({ "voters": ["n1", "n2"], "servers": servers });
        let of = |running: &[&str], dead| {
            lacking(&state, &running.iter().copied().map(NodeId::new).collect::<Vec<_>>(), dead)
        };
        assert_eq!(of(&["n1"], DeadVoters::MayStay), None);
        assert_eq!(of(&["n1"], DeadVoters::MustGo).unwrap(), "a voter is dead");
        assert_eq!(of(&["n1", "n2"], DeadVoters::MayStay).unwrap(), "n2 is not");
        assert_eq!(of(&["n1", "n3"], DeadVoters::MayStay).unwrap(), "n3 is not");
    }

    #[test]
    fn an_attached_cluster_keeps_its_members_and_its_autopilot() {
        let mut scenario = kill_run().build().info.scenario;
        assert_eq!(refusal_if_attached(&scenario), None);
        scenario.deployment.membership.autopilot.min_quorum = Some(3);
        assert!(refusal_if_attached(&scenario).unwrap().starts_with("`autopilot`"));
        scenario.timeline[0].heal_after = None;
        assert!(refusal_if_attached(&scenario).unwrap().starts_with("`kill: leader` without `heal_after`"));
        scenario.timeline[0].fault = FaultKind::Corrupt;
        assert!(refusal_if_attached(&scenario).unwrap().starts_with("`corrupt` would damage"));
        scenario.timeline[0].fault = FaultKind::StepDown;
        scenario.timeline[0].to = Some(NodeId::new("n2"));
        assert!(refusal_if_attached(&scenario).unwrap().ends_with("remove `to`"));
    }
}
