//! A scenario after validation: every default is filled in, and targets are still roles.

use crate::names::names;
use crate::{
    Action, ActionKind, AlertWatch, Assertion, Blueprint, ByteCount, Deployment, FaultKind, Objective,
    Program, RandomFaults, Rate, Replaced, RequestSpec, Route, Span, Step, Target, Workload,
};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de, ser};
use serde_json::Value;
use std::collections::BTreeMap;
use std::path::PathBuf;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(remote = "Self")]
pub struct Scenario {
    pub name: String,
    pub summary: String,
    pub blueprint: Blueprint,
    /// What the blueprint says where the scenario replaced it.
    #[serde(default, skip_serializing_if = "Replaced::is_nothing")]
    pub replaced: Replaced,
    /// The file of the blueprint, unless it is a built-in one.
    #[serde(default, skip_serializing_if = "crate::is_unstored")]
    pub blueprint_file: Option<PathBuf>,
    /// The seed of all random choices, unless the command gives one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seed: Option<u64>,
    /// Overrides of the server's own defaults.
    pub server: ServerTuning,
    #[serde(default, skip_serializing_if = "Deployment::is_empty")]
    pub deployment: Deployment,
    pub load: Vec<Load>,
    /// The number of secrets that all loads share. `None` means as many as are needed to keep every version
    /// for the read-back.
    pub keys: Option<u32>,
    /// How long database credentials live unless they are renewed; `None` for the documented time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lease_ttl: Option<Span>,
    /// The load runs, but nothing is judged.
    pub warm_up: Span,
    /// The load runs undisturbed, and latency objectives are judged.
    pub steady: Span,
    /// Faults, with times counted from the end of the steady phase.
    pub timeline: Vec<Step>,
    /// What an operator does meanwhile, in the order of time.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub actions: Vec<Action>,
    /// The random faults from which the timeline is drawn when a run begins.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub random: Option<RandomFaults>,
    pub recovery: Recovery,
    /// What Prometheus is expected to report; `None` when no alerts are judged.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub alerts: Option<AlertWatch>,
    pub abort_when: Option<AbortWhen>,
    /// The ids of the objectives and invariants that decide the verdict.
    pub expect: Vec<String>,
    /// What some paths must return after the timeline. They decide the verdict too.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub own_expectations: Vec<Assertion>,
    pub tags: Vec<String>,
}

/// Format 1 of the run folder has the key `deployment` below `server`.
impl Serialize for Scenario {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut json = Self::serialize(self, serde_json::value::Serializer).map_err(ser::Error::custom)?;
        if let Some(deployment) = json.as_object_mut().and_then(|keys| keys.remove("deployment")) {
            json["server"]["deployment"] = deployment;
        }
        json.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Scenario {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let mut json = Value::deserialize(deserializer)?;
        if let Some(deployment) = json.pointer_mut("/server/deployment").map(Value::take) {
            json["deployment"] = deployment;
            super::side_tables::convert(&mut json).map_err(de::Error::custom)?;
        }
        Self::deserialize(json).map_err(de::Error::custom)
    }
}

impl Scenario {
    pub const UNSEAL_TAKES_MAX: Span = Span::from_secs(10 * 60);

    /// The length of a long run; `None` for any other.
    pub fn stretched_to(&self) -> Option<Span> {
        self.deployment.stretched_to
    }

    /// The blueprint with its own number of nodes and its own objectives.
    pub fn documented_blueprint(&self) -> Blueprint {
        let documented = |objective: &Objective| match self.replaced.objectives.get(&objective.id) {
            Some(documented) => documented.clone(),
            None => Some(objective.clone()),
        };
        Blueprint {
            nodes: self.replaced.nodes.unwrap_or(self.blueprint.nodes),
            objectives: self.blueprint.objectives.iter().filter_map(documented).collect(),
            ..self.blueprint.clone()
        }
    }

    /// Gives the blueprint its own number of nodes back. A scenario cannot change a cluster that already
    /// exists.
    pub fn keep_documented_nodes(&mut self) {
        if let Some(nodes) = self.replaced.nodes.take() {
            self.blueprint.nodes = nodes;
        }
    }

    /// Whether the scenario needs a database.
    pub fn uses_a_database(&self) -> bool {
        self.load.iter().any(|load| load.workload.is_of_the_database())
            || self.timeline.iter().any(|step| step.target == Target::Database)
            || self.lease_ttl.is_some()
                && self.blueprint.database().is_some()
                && self.recorded_ids().next().is_some()
    }

    /// The recorder costs time, so an Agent or a Proxy gets one only if a law is expected of it.
    pub fn records(&self, client: &crate::RunningClient) -> bool {
        let is_judged = || self.expect.iter().any(|id| id.starts_with("app-"));
        !client.in_pod && (client.kind == crate::ClientKind::Command || is_judged())
    }

    /// The ids of the applications and clients whose requests are recorded.
    pub fn recorded_ids(&self) -> impl Iterator<Item = &str> {
        let path = &self.deployment.client_path;
        let clients = path.clients.iter().filter(|client| self.records(client)).map(|client| &*client.id);
        path.applications.iter().map(|application| &*application.id).chain(clients)
    }

    pub fn has_fault(&self, kind: FaultKind) -> bool {
        self.timeline.iter().any(|step| step.fault == kind)
    }

    pub fn has_workload(&self, workload: crate::Workload) -> bool {
        self.load.iter().any(|load| load.workload == workload)
    }

    /// The TTL of the tokens with which database credentials are requested, if those are not the tenants'
    /// own.
    pub fn database_token_ttl(&self) -> Option<Span> {
        self.token_ttl_of(crate::Workload::DatabaseCreds)
    }

    /// The `token_ttl` of the lines of this workload, which all have the same.
    pub fn token_ttl_of(&self, workload: crate::Workload) -> Option<Span> {
        self.load.iter().filter(|load| load.workload == workload).find_map(|load| load.options.token_ttl)
    }

    /// Whether the scenario revokes the token from the cluster's initialisation.
    pub fn revokes_root(&self) -> bool {
        self.timeline.iter().any(|step| step.fault == FaultKind::RevokeRoot)
    }

    /// Turns `heal_on_failover` off if there are alerts or services, which notice a failover later than the
    /// nodes do.
    pub fn hold_faults_for_slow_observers(&mut self) {
        if self.alerts.is_some() || self.load.iter().any(|load| load.route.is_service()) {
            self.timeline.iter_mut().for_each(|step| step.heal_on_failover = false);
        }
    }

    /// Whether the scenario upgrades or downgrades nodes.
    pub fn replaces_versions(&self) -> bool {
        self.timeline.iter().any(|step| step.installs().is_some())
    }

    /// How long a node that has started waits for its key shares. Nobody enters them at once, so an upgrade
    /// of the user's files assumes a time where clients can notice it.
    pub fn unseal_takes(&self) -> Span {
        const ASSUMED: Span = Span::from_secs(15);
        let Deployment { unseal_takes, twin, config, client_path, .. } = &self.deployment;
        let of_twin = twin.as_ref().and_then(|twin| twin.unseal_takes).filter(|time| !time.0.is_zero());
        let is_noticed = !client_path.balancers.is_empty() || self.blueprint.nodes < 3;
        let assumed =
            if self.replaces_versions() && config.is_some() && is_noticed { Some(ASSUMED) } else { None };
        unseal_takes.or(of_twin).or(assumed).unwrap_or_default()
    }

    /// The steps of the timeline and all random faults that may be drawn, because the seed must not decide
    /// whether a backend can run the scenario.
    pub fn possible_steps(&self) -> impl Iterator<Item = Step> {
        let drawable = self.random.iter().flat_map(|random| &random.faults).map(|(kind, _)| {
            let heal_after = (!kind.is_one_shot()).then(Span::default);
            Step::plain(Span::default(), *kind, Target::Leader, heal_after)
        });
        self.timeline.iter().cloned().chain(drawable)
    }

    /// The external programs of its loads, actions, balancers and clients.
    pub fn programs_mut(&mut self) -> impl Iterator<Item = &mut Program> {
        programs_in(&mut self.load, &mut self.actions, &mut self.deployment)
    }

    /// Whether it runs a program of another author.
    pub fn runs_programs(&self) -> bool {
        self.load.iter().any(|load| load.program.is_some())
            || self.actions.iter().any(|action| action.program().is_some())
            || !self.deployment.client_path.applications.is_empty()
            || self
                .deployment
                .client_path
                .clients
                .iter()
                .any(|client| client.kind == crate::ClientKind::Command)
    }

    /// The time of the last action, from the start of the timeline.
    pub fn actions_over(&self) -> Span {
        self.actions.iter().map(Action::over).max().unwrap_or_default()
    }

    /// Whether this objective or invariant decides the verdict.
    pub fn expects(&self, id: &str) -> bool {
        self.expect.iter().any(|expected| expected == id)
    }

    /// The type of the user's seal, where a stand-in runs for it, and otherwise that of the seal that runs.
    pub fn seal_name(&self) -> &str {
        let kind = self.blueprint.seal.kind;
        self.deployment.config.as_ref().map_or(kind.name(), |config| config.name_of_seal(kind))
    }

    pub fn changes_members(&self) -> bool {
        self.timeline.iter().any(Step::changes_members)
    }

    /// The number of nodes that join during the timeline.
    pub fn joining_nodes(&self) -> usize {
        self.timeline.iter().filter(|step| step.fault == FaultKind::Join).count()
    }

    /// The lines that describe a request of their own.
    pub fn requests(&self) -> impl Iterator<Item = (&Load, &RequestSpec)> {
        self.load.iter().filter_map(|load| Some((load, load.options.request.as_ref()?)))
    }

    /// The name of a load in reports: its operation and its route.
    pub fn load_name(&self, index: usize) -> String {
        format!("{} via {}", self.operation_name(index), self.load[index].route)
    }

    /// The workload of a load, with its own name and its own site if it has them.
    pub fn operation_name(&self, index: usize) -> String {
        let Load { workload, options, .. } = &self.load[index];
        let mut text = workload.to_string();
        text.extend(options.name.as_ref().map(|name| format!(" {name}")));
        text.extend(options.from.as_ref().map(|site| format!(" from {site}")));
        text
    }

    /// Whether a run added the load for the requests of an audit log. Its rate is only an average then.
    pub fn is_from_audit_log(&self, index: usize) -> bool {
        self.load.get(index).is_some_and(|load| load.options.name.is_some() && load.options.request.is_none())
    }

    /// The size of the load's own secrets, if a line sets one.
    pub fn secret_size(&self) -> Option<ByteCount> {
        self.load.iter().filter(|load| load.options.request.is_none()).find_map(|load| load.options.size)
    }
}

pub fn programs_in<'a>(
    load: &'a mut [Load],
    actions: &'a mut [Action],
    deployment: &'a mut Deployment,
) -> impl Iterator<Item = &'a mut Program> {
    let of_actions = actions.iter_mut().filter_map(|action| match &mut action.deed {
        ActionKind::Run(program) => Some(program),
        _ => None,
    });
    let of_loads = load.iter_mut().filter_map(|load| load.program.as_mut());
    of_loads.chain(of_actions).chain(deployment.client_path.programs_mut())
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ServerTuning {
    /// Raft's time scale; `None` for the server's default of 5.
    pub performance_multiplier: Option<u8>,
    /// How many old entries of Raft's log a node keeps; `None` for the server's default. Older ones are
    /// removed every second.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub trailing_logs: Option<u32>,
    /// Nodes serve their metrics without a token, also while they are sealed. By default a token is needed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub open_metrics: bool,
    /// How long nodes keep metrics. It is scaled together with the alerts that use them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub metrics_retention: Option<Span>,
    /// Audit devices are created through the server's API, not in its configuration. OpenBao does not start
    /// serving when its configuration contains a device that Vault's API had created before.
    #[serde(default, skip_serializing_if = "crate::is_unstored")]
    pub audit_by_api: bool,
    /// A snapshot of another cluster is restored into the node, and an operator makes a token with its keys.
    #[serde(default, skip_serializing_if = "crate::is_unstored")]
    pub takes_a_copy: bool,
    /// The folder of external plugins.
    #[serde(default, skip_serializing_if = "crate::is_unstored")]
    pub plugins: Option<PathBuf>,
    /// By node id, where the node reaches a storage other than Raft. It may contain a password.
    #[serde(default, skip_serializing_if = "crate::is_unstored")]
    pub storage_addresses: BTreeMap<String, String>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Load {
    pub workload: Workload,
    pub route: Route,
    pub rate: RatePlan,
    pub arrivals: Arrivals,
    #[serde(default, skip_serializing_if = "Connections::are_kept")]
    pub connections: Connections,
    /// The program that the workload `program` runs for each operation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub program: Option<Program>,
    /// Its request is redacted before it is stored.
    #[serde(default, skip_serializing_if = "crate::LoadOptions::is_empty")]
    pub options: crate::LoadOptions,
}

impl Load {
    /// The name in reports. Only the index in the list identifies a load.
    pub fn name(&self) -> String {
        format!("{} via {}", self.workload, self.route)
    }
}

/// Whether requests share connections. Only a new connection shows a node's certificate.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Connections {
    /// Open connections are used again.
    #[default]
    Kept,
    /// Each request opens a new connection, and its latency includes the handshake.
    Fresh,
}

impl Connections {
    names!(Kept = "kept", Fresh = "fresh");

    fn are_kept(&self) -> bool {
        *self == Connections::Kept
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RatePlan {
    Constant(Rate),
    /// Growing rates, each held for `every`. The ramp replaces the steady phase, and ends early once a stage
    /// has clearly missed an objective. Never empty.
    Ramp {
        stages: Vec<Rate>,
        every: Span,
    },
}

impl RatePlan {
    /// The highest rate of the plan, per second.
    pub fn highest(&self) -> f64 {
        match self {
            RatePlan::Constant(rate) => rate.0,
            RatePlan::Ramp { stages, .. } => stages.iter().map(|rate| rate.0).fold(0.0, f64::max),
        }
    }

    /// The length of a ramp that does not end early; `None` for a fixed rate.
    pub fn ramp_length(&self) -> Option<Span> {
        match self {
            RatePlan::Constant(_) => None,
            RatePlan::Ramp { stages, every } => Some(Span(every.0 * stages.len() as u32)),
        }
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Arrivals {
    #[default]
    Constant,
    Poisson,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Recovery {
    /// Full redundancy must be back this long after the last heal.
    pub within: Span,
    /// The load goes on for this long after the recovery, so that there are operations to judge.
    pub hold: Span,
    /// For `snapshot-equal`: where the snapshot is restored.
    #[serde(default)]
    pub restore_into: RestoreInto,
}

/// On how many nodes a snapshot is restored.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RestoreInto {
    /// One node, which is enough to read the snapshot.
    #[default]
    One,
    /// As many nodes as the cluster had, as after its total loss.
    All,
}

impl RestoreInto {
    names!(One = "one", All = "all");
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct AbortWhen {
    /// Stop and heal when no write was acknowledged for this long.
    pub outage: Span,
}

/// Clients have recovered from a fault when no request has failed for this long.
pub const RECOVERED_AFTER: Span = Span::from_secs(2);

/// How many reads and how many writes must succeed before the first fault and after the last one.
pub const SUCCESSES_MIN: usize = 20;
