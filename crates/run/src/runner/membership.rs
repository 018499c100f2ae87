//! Runs whose members change: where they are refused, how they begin, and when their cluster has recovered.

use super::RunError;
use crate::fault::FaultContext;
use serde_json::Value;
use std::time::Duration;
use vaultquake_client::{Client, ClientError, wait_until};
use vaultquake_cluster::backend::{Cluster, ClusterView, Presence};
use vaultquake_cluster::bootstrap::wait_until_healthy;
use vaultquake_model::{FaultKind, NodeId, Scenario, Server};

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
    if !scenario.non_voters().is_empty() {
        return Some("an attached cluster keeps its own voters; remove `non_voters`".to_owned());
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

pub(super) fn check_non_voters(scenario: &Scenario, server: &Server) -> Result<(), RunError> {
    let what = if scenario.non_voters().is_empty() {
        return Ok(());
    } else if !scenario.storage().is_raft() {
        "`non_voters` needs Raft storage".to_owned()
    } else if server.lacks_non_voters() {
        format!(
            "{} {} lets no node join without a vote; use OpenBao 2.2 or newer, or Vault Enterprise",
            server.product, server.version
        )
    } else {
        return Ok(());
    };
    Err(RunError::Unsupported { backend: "process", what })
}

/// The view in which the nodes that join later are not there yet.
pub(super) fn first_view(scenario: &Scenario, cluster: &dyn Cluster) -> ClusterView {
    let view = ClusterView::new(cluster.nodes().iter().map(|node| node.id.clone()).collect());
    let view = view.with_non_voters(cluster.non_voters().to_vec());
    if !scenario.changes_members() && cluster.non_voters().is_empty() {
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

/// Waits until every node that should run is healthy, and votes if it should. `leader` is the active node.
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
        let view = &faults.view;
        let is_non_voter = |id: &NodeId| view.non_voters().contains(&view.id_of_member(id.as_str()));
        let (non_voters, voters): (Vec<_>, Vec<_>) =
            view.those(Presence::Running, view.raft_ids()).cloned().partition(is_non_voter);
        let state = &state.body["data"];
        lacking(state, &voters, dead).or_else(|| lacking_non_voter(state, &non_voters)).map_or(Ok(()), Err)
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

fn lacking_non_voter(state: &Value, non_voters: &[NodeId]) -> Option<String> {
    let is_well = |id: &NodeId| {
        let server = &state["servers"][id.as_str()];
        server["healthy"] == true && server["status"] == "non-voter"
    };
    non_voters.iter().find(|id| !is_well(id)).map(|id| format!("{id} is no healthy non-voter"))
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
    fn a_non_voter_must_be_healthy_and_stay_without_a_vote() {
        let of = |healthy, status| {
            let state = json!({ "servers": { "n4": { "healthy": healthy, "status": status } } });
            lacking_non_voter(&state, &[NodeId::new("n4")]).is_some()
        };
        assert_eq!([of(true, "non-voter"), of(false, "non-voter"), of(true, "voter")], [false, true, true]);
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
