//! The members of an attached cluster, including those that the attach file does not name.

use serde_json::Value;
use vaultquake_model::Scenario;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Members {
    pub voters: usize,
    /// Voters and non-voters.
    all: usize,
}

impl Members {
    /// Reads the members from autopilot's state; `None` if it has none.
    pub fn of(state: &Value) -> Option<Self> {
        let voters = state["voters"].as_array()?.len();
        let all = state["servers"].as_object().map_or(voters, serde_json::Map::len);
        Some(Self { voters, all: all.max(voters) })
    }

    /// Whether a member may still become a voter. Nobody can tell it from one that never will.
    pub fn may_grow(self) -> bool {
        self.voters < self.all
    }

    /// A scenario that disturbs nodes must know every voter. Otherwise a target such as `minority` would mean
    /// other nodes.
    pub fn check(self, named: usize) -> Result<(), String> {
        let of = |count: usize, what: &str| format!("{count} {what}{}", if count == 1 { "" } else { "s" });
        if named < self.voters {
            return Err(format!(
                "the cluster has {} and the file names {}: a scenario that disturbs nodes needs every voter in the file",
                of(self.voters, "voter"),
                of(named, "node")
            ));
        }
        if named > self.all {
            let (all, named) = (of(self.all, "member"), of(named, "node"));
            return Err(format!(
                "the cluster has {all} and the file names {named}: is one of them named twice?"
            ));
        }
        Ok(())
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

    #[test]
    fn every_voter_must_be_named_and_non_voters_may_be() {
        let state = json!({ "voters": ["a", "b", "c"], "servers": { "a": {}, "b": {}, "c": {}, "d": {} } });
        let members = Members::of(&state).unwrap();
        assert!(members.may_grow() && !Members { voters: 4, ..members }.may_grow());
        assert!(members.check(3).is_ok() && members.check(4).is_ok());
        let why = members.check(1).unwrap_err();
        assert!(why.starts_with("the cluster has 3 voters and the file names 1 node:"), "{why}");
        let why = members.check(5).unwrap_err();
        assert!(why.starts_with("the cluster has 4 members and the file names 5 nodes:"), "{why}");
        assert_eq!(Members::of(&json!({})), None);
    }
}
