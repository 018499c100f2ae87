//! The members of an attached cluster, including those that the attach file does not name.

use reqwest::Method;
use serde_json::Value;
use vaultquake_client::{Client, ClientError};
use vaultquake_cluster::backend::HealthSource;
use vaultquake_model::error::Result;
use vaultquake_model::{AttachSource, Scenario, Target, bail};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Members {
    /// Without Raft, all nodes.
    pub voters: usize,
    /// Voters and non-voters.
    all: usize,
    /// Non-voters that take the place of a voter of their redundancy zone, and may then lead.
    spare: usize,
    /// Whether a member may still become a voter by itself. In the community edition nobody can tell it from
    /// one that never will.
    pub may_grow: bool,
    /// `voter`, or `node` without Raft.
    kind: &'static str,
}

impl Members {
    /// Where the cluster lists no members, they are the `named` nodes of the attach file.
    pub async fn read(operator: &Client, source: HealthSource, named: usize) -> Result<Self, ClientError> {
        let HealthSource::Nodes { lists_standbys, needs_majority } = source else {
            return Ok(Self::from_autopilot(
                &operator.get("sys/storage/raft/autopilot/state").await?.body["data"],
            ));
        };
        let mut nodes = named;
        if lists_standbys {
            // A standby that is not listed yet is a matter of health.
            let status = operator.get("sys/ha-status").await?.body;
            nodes = status["data"]["nodes"].as_array().map_or(0, Vec::len).max(named);
        }
        if needs_majority {
            // Only Raft also lists voters that are down.
            let raft = operator.call(Method::GET, "sys/storage/raft/configuration", None).await?.body;
            let servers = raft["data"]["config"]["servers"].as_array().into_iter().flatten();
            nodes = servers.filter(|server| server["voter"] == true).count().max(nodes);
        }
        Ok(Self { voters: nodes, all: nodes, spare: 0, may_grow: false, kind: "node" })
    }

    /// The members in autopilot's state.
    fn from_autopilot(state: &Value) -> Self {
        let voters = state["voters"].as_array().map_or(0, Vec::len);
        let servers = || state["servers"].as_object().into_iter().flat_map(serde_json::Map::values);
        let non_voters = || servers().filter(|server| server["status"] == "non-voter");
        let is_replica = |server: &&Value| server["node_type"] == "read-replica";
        let has_zone =
            |server: &&Value| server["redundancy_zone"].as_str().is_some_and(|zone| !zone.is_empty());
        let spare = non_voters().filter(|server| has_zone(server) && !is_replica(server)).count();
        let all = servers().count().max(voters);
        let may_grow = voters + spare + non_voters().filter(is_replica).count() < all;
        Self { voters, all, spare, may_grow, kind: "voter" }
    }

    /// A scenario that disturbs nodes must know every node that may lead, and `minority` and `majority` must
    /// count voters only.
    pub fn check(self, named: usize, scenario: &Scenario, source: AttachSource) -> Result<()> {
        let (list, names) = source.pick(("the file", "names"), ("the StatefulSet", "has"));
        let counted =
            |count: usize, what: &str| format!("{count} {what}{}", if count == 1 { "" } else { "s" });
        let kind = self.kind;
        let nodes = counted(named, "node");
        if named < self.voters {
            bail!(
                "the cluster has {} and {list} {names} {nodes}: a scenario that disturbs nodes needs every \
                 {kind} in {list}",
                counted(self.voters, kind),
            );
        }
        if named < self.voters + self.spare {
            bail!(
                "the cluster has {} and, in redundancy zones, {} that may be promoted and lead, but {list} \
                 {names} {nodes}: a scenario that disturbs nodes needs all of them in {list}",
                counted(self.voters, kind),
                counted(self.spare, "non-voter"),
            );
        }
        if named > self.all {
            let all = counted(self.all, "member");
            bail!(
                "the cluster has {all} and {list} {names} {nodes}: {}",
                source.pick("is one of them named twice?", "has every pod joined?")
            );
        }
        let counts =
            scenario.timeline.iter().find(|step| matches!(step.target, Target::Minority | Target::Majority));
        match counts {
            Some(step) if named > self.voters => bail!(
                "`{}` would count the non-voters in {list} as voters: name the nodes in the scenario instead",
                step.target
            ),
            _ => Ok(()),
        }
    }
}

/// Whether the scenario disturbs nodes. Faults that only create tokens and leases do not.
pub(super) fn disturbs_nodes(scenario: &Scenario) -> bool {
    scenario.possible_steps().any(|step| !step.fault.is_of_credentials())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;
    use vaultquake_model::testing::RunBuilder;
    use vaultquake_model::{FaultKind, Span, Step};

    fn with_a_non_voter(server: &Value) -> Members {
        Members::from_autopilot(
            &json!({ "voters": ["a", "b", "c"], "servers": { "a": {}, "b": {}, "c": {}, "d": server } }),
        )
    }

    #[test]
    fn every_voter_must_be_named_and_non_voters_may_be() {
        let mut scenario = RunBuilder::new().build().info.scenario;
        let members = with_a_non_voter(&json!({ "status": "non-voter" }));
        assert!(members.may_grow);
        assert!(
            members.check(3, &scenario, AttachSource::File).is_ok()
                && members.check(4, &scenario, AttachSource::File).is_ok()
        );
        let reason = members.check(1, &scenario, AttachSource::File).unwrap_err().to_string();
        assert!(reason.starts_with("the cluster has 3 voters and the file names 1 node:"), "{reason}");
        let reason = members.check(5, &scenario, AttachSource::File).unwrap_err().to_string();
        assert!(reason.starts_with("the cluster has 4 members and the file names 5 nodes:"), "{reason}");
        scenario.timeline = vec![Step::plain(Span::default(), FaultKind::Kill, Target::Minority, None)];
        assert!(members.check(3, &scenario, AttachSource::File).is_ok());
        assert!(
            members
                .check(4, &scenario, AttachSource::File)
                .unwrap_err()
                .to_string()
                .contains("would count the non-voters")
        );
    }

    #[test]
    fn a_non_voter_must_be_named_if_its_zone_may_promote_it() {
        let scenario = RunBuilder::new().build().info.scenario;
        let of_type = |kind| {
            with_a_non_voter(&json!({ "status": "non-voter", "redundancy_zone": "z", "node_type": kind }))
        };
        let spare = of_type("zone-standby");
        let replica = of_type("read-replica");
        assert!(!spare.may_grow && !replica.may_grow);
        assert!(
            spare
                .check(3, &scenario, AttachSource::File)
                .unwrap_err()
                .to_string()
                .contains("1 non-voter that may be promoted")
        );
        assert!(
            spare.check(4, &scenario, AttachSource::File).is_ok()
                && replica.check(3, &scenario, AttachSource::File).is_ok()
        );
    }
}
