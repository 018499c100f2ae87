//! What a scenario takes from the user's own deployment, beyond its blueprint.
//!
//! Callers of the library build `Scenario`, `Load`, `Step` and `Blueprint` by literal, so those cannot get new fields. They
//! build `ServerTuning` from its default, so it carries this struct. It is stored in `run.json` and must hold no secret.
//! A field that serde skips must be added to `driver::rehearse::whole_scenario`, or it would not reach the sandbox.

use crate::{
    ClientPath, Deviation, Fill, LoadOptions, Membership, Objective, RuleExtras, Scenario, ServerConfig,
    Span, Storage,
};
use serde::{Deserialize, Serialize};
use std::path::PathBuf;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Deployment {
    /// The user's own configuration of the servers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub config: Option<ServerConfig>,
    /// The run is on the copy of a snapshot, in the sandbox.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub from_snapshot: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fill: Option<Fill>,
    #[serde(skip_serializing_if = "Storage::is_raft")]
    pub storage: Storage,
    /// PostgreSQL, as the storage, acknowledges a commit before it has written it (`synchronous_commit = off`).
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub asynchronous_commit: bool,
    #[serde(skip_serializing_if = "ClientPath::is_empty")]
    pub client_path: ClientPath,
    /// For the lines of the load that have any. Requests are redacted before they are stored.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub load: Vec<LoadOptions>,
    /// Audit logs whose requests are sent beside the scenario's load.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub traffic: Option<TrafficSource>,
    #[serde(skip_serializing_if = "Membership::is_empty")]
    pub membership: Membership,
    #[serde(skip_serializing_if = "RuleExtras::is_empty")]
    pub rules: RuleExtras,
    /// The length of a long run (`--for`). The steady phase or the random faults are already stretched to it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stretched_to: Option<Span>,
    /// A built-in blueprint only sets the cluster up for the user's files. Its promises are those of somebody else.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub borrows_blueprint: bool,
}

impl Deployment {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

/// Whose promises a run with the user's files has.
#[doc(hidden)]
impl Scenario {
    /// Call it after the scenario has got a configuration, a snapshot or rules.
    pub fn note_own_files(&mut self) {
        let Deployment { config, from_snapshot, rules, .. } = self.deployment();
        let has_own_files = config.is_some() || *from_snapshot || !rules.files.is_empty();
        self.deployment_mut().borrows_blueprint = has_own_files && self.blueprint_file.is_none();
    }

    /// Whether only a borrowed blueprint has this objective.
    fn is_borrowed(&self, id: &str) -> bool {
        self.deployment().borrows_blueprint
            && !self.replaced.objectives.contains_key(id)
            && self.blueprint.objectives.iter().any(|objective| objective.id == id)
    }

    /// Whether the metric is measured, but its limit is not the user's and decides nothing.
    pub fn is_unpromised(&self, id: &str) -> bool {
        self.is_borrowed(id) && !self.expects(id)
    }

    /// Where the limit of an objective comes from.
    pub fn source_of_limit<'o>(&self, objective: &'o Objective) -> &'o str {
        if self.is_borrowed(&objective.id) { "the scenario's default" } else { &objective.source }
    }

    /// The blueprint's differences from its document, without those about what the user's files decide.
    pub fn deviations_that_apply(&self) -> Vec<Deviation> {
        let deployment = self.deployment();
        let decided: &[&str] = match (deployment.from_snapshot, &deployment.config) {
            _ if deployment.borrows_blueprint => return Vec::new(),
            (true, None) => &["seal", "audit"],
            (true, Some(_)) => &["seal", "audit", "tls"],
            (false, Some(_)) => &["seal", "tls"],
            (false, None) => &[],
        };
        let applies = |it: &&Deviation| !decided.iter().any(|word| it.tested.to_lowercase().contains(word));
        self.blueprint.deviations.iter().filter(applies).cloned().collect()
    }
}

/// The audit logs of `--traffic`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct TrafficSource {
    pub files: Vec<PathBuf>,
    /// 2 sends the requests of a minute in 30 s.
    pub speed: f64,
}

impl TrafficSource {
    /// The name of the loads that a log adds.
    pub const LOAD_NAME: &str = "audit-log";
}
