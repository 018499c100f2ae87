//! The files of the drills and of their blueprint.

use super::choice::Fault;
use super::given::{GivenHost, server_key};
use super::route::ClientRoute;
use super::{BALANCER, DrillSetting, alerts, storage, upkeep};
use crate::events::describe;
use crate::words::capitalised;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use vaultquake_inspect::intake::{AuditDevice, Deployment, Event, Rules};
use vaultquake_model::{InvariantId, ObjectiveId, Rate, Route, Span, Step, Storage, Workload};
use vaultquake_scenario::{Node, Notes, map, step_node};

/// The reads a second, and the writes of all routes together. Writes take most of a drill's processor time.
const PROBE_RATE: f64 = 4.0;
/// The most requests a second that stand for the user's traffic, so that many drills fit on the machine.
const TRAFFIC_RATE_MAX: f64 = 4.0;

pub const BLUEPRINT: &str = "blueprint.yaml";
const ONLY_VOTERS: &str = "only-voters.yaml";
const WARM_UP: Span = Span::from_secs(2);
const STEADY: Span = Span::from_secs(5);

pub struct Writer<'w> {
    pub deployment: &'w Deployment,
    pub setting: &'w DrillSetting,
    pub hosts: &'w [GivenHost],
    pub route: &'w ClientRoute<'w>,
    pub rules: Option<&'w Rules>,
}

impl Writer<'_> {
    pub fn shared_files(&self) -> Vec<(String, String)> {
        let mut files = vec![(BLUEPRINT.to_owned(), self.blueprint(self.deployment.facts.node_count()))];
        if self.deployment.facts.non_voter_count() > 0 {
            files.push((ONLY_VOTERS.to_owned(), self.blueprint(self.deployment.facts.voter_count())));
        }
        files.extend(self.route.files.iter().cloned());
        files.extend(self.rules.into_iter().flat_map(alerts::files));
        files
    }

    /// For the drills that name nodes, and run without the user's files.
    pub fn blueprint_of_voters(&self) -> &'static str {
        if self.deployment.facts.non_voter_count() > 0 { ONLY_VOTERS } else { BLUEPRINT }
    }

    /// Their indexes among the hosts.
    pub fn non_voter_places(&self) -> Vec<usize> {
        vaultquake_inspect::twin::non_voters::places(
            self.deployment,
            self.hosts,
            self.deployment.facts.node_count().into(),
        )
    }

    /// Their ids, if `first_host` is `n1`.
    fn non_voters(&self, first_host: u8) -> Node {
        let count = usize::from(self.deployment.facts.node_count());
        let number = |index: usize| (index + count + 1 - usize::from(first_host)) % count + 1;
        self.non_voter_places()
            .into_iter()
            .map(|index| Node::from(json!(format!("n{}", number(index)))))
            .collect()
    }

    /// `null` unless some of its options are known.
    pub fn autopilot(&self, event: Event) -> Node {
        let known =
            if storage(self.deployment).is_raft() { upkeep::autopilot(event, self.deployment) } else { None };
        let options = known.map(|known| known.options()).filter(|options| !options.is_empty());
        options.map_or(Value::Null.into(), Node::from_entries)
    }

    /// The keys of the phases before the fault.
    pub fn before(&self, fault: &Fault) -> Node {
        let has_elections = storage(self.deployment).is_raft() && self.deployment.facts.node_count() > 1;
        let waits = has_elections && fault.needs_an_election();
        let steady = if waits { self.setting.timing.before_election().max(STEADY) } else { STEADY };
        map! { "warm_up" => WARM_UP, "steady" => steady }
    }

    pub fn blueprint(&self, nodes: u8) -> String {
        let devices = self.deployment.facts.audit.value().cloned().unwrap_or_default();
        let has = |is_socket| devices.iter().any(|device| (device.value == AuditDevice::Socket) == is_socket);
        let audit = [
            has(false).then(|| map! { "kind" => "file", "name" => "audit" }),
            has(true).then(|| map! { "kind" => "socket", "name" => "collector" }),
        ];
        let mut engines =
            self.deployment.clients.iter().filter_map(|client| client.files.mounts.get("secret"));
        let mount = if engines.all(|engine| engine == "kv-v2") { "secret" } else { "drill" };
        let tenant = "tenant-{tenant_id}";
        let rules = format!(
            r#"path "{mount}/+/tenants/{{tenant_id}}/*" {{ capabilities = ["create", "read", "update", "list"] }}"#
        );
        let file = map! {
            "kind" => "blueprint",
            "name" => "assessed",
            "summary" => "The deployment as its files describe it.",
            "source" => "your files",
            "nodes" => nodes,
            "seal" => json!({ "kind": "shamir", "shares": 1, "threshold": 1 }),
            "tls" => json!({ "enabled": true, "min_version": "tls12" }),
            "tenants" => 1,
            "mounts" => json!([{ "path": mount, "engine": "kv", "version": 2 }]),
            "policies" => json!([{ "name": tenant, "rules": rules }]),
            "approle" => json!({ "mount": "approle", "role": tenant, "policies": [tenant], "token_ttl": "1h" }),
            "objectives" => json!([{ "id": ObjectiveId::FailoverRpo.name(), "target": "= 0" }]),
            "assumed_failures_per_month" => 1,
        };
        let head = "The cluster of all drills. The server's configuration decides its storage, its seal and its TLS.";
        let notes = Notes { head: vec![head.to_owned()], ..Notes::default() };
        file.with("audit", audit.into_iter().flatten().collect()).to_file(&notes)
    }

    /// `next` are the files that a rollout installs.
    pub fn scenario(&self, event: Event, fault: &Fault, first_host: u8, next: &[GivenHost]) -> String {
        let subject = capitalised(describe(event).subject);
        let summary = format!("{subject} loses no acknowledged write, and the cluster recovers.");
        let mut file = head(event, &summary, BLUEPRINT).with("autopilot", self.autopilot(event));
        file.set("non_voters", self.non_voters(first_host));
        let synchronous = self.deployment.operations.synchronous_commit.as_ref();
        if storage(self.deployment) == Storage::Postgresql && synchronous.is_some_and(|commit| !commit.value)
        {
            let options = json!({ "synchronous_commit": "off" });
            file.merge(map! { "storage" => Storage::Postgresql.name(), "postgresql" => options });
        }
        let mut objectives = Vec::new();
        let mut expected = vec![InvariantId::NoLostWrites.name()];
        if fault.disturbs_nodes() {
            expected.push(ObjectiveId::RecoveryRedundancy.name());
        } else if event == Event::LogRotated {
            expected.push(InvariantId::AuditComplete.name());
        }
        if let Some(limit) = self.deployment.promises.failover
            && describe(event).is_failover
        {
            let id = ObjectiveId::FailoverRto.name();
            let target = format!("<= {} s", limit.0.as_secs_f64());
            objectives.push(map! { "id" => id, "target" => target, "source" => "your files" });
            expected.push(id);
        }
        if !self.route.clients.is_empty() {
            let id = ObjectiveId::ClientStaleness.name();
            let source = "the Agent's default interval";
            objectives.push(map! { "id" => id, "target" => "< 5 min", "source" => source });
        }
        file.set("objectives", Node::List(objectives));
        file.set("balancers", self.route.balancer.iter().cloned().collect());
        file.set("clients", self.route.clients.iter().map(|(_, entry)| entry.clone()).collect());
        file.set("load", self.load(fault));
        file.merge(self.before(fault));
        file.set("timeline", timeline(&fault.steps));
        if let Some(rules) = self.rules
            && !matches!(event, Event::RollingRestart | Event::Rollout | Event::SlowLink | Event::LeaderSlow)
            && !describe(event).is_upkeep
        {
            file.set("alerts", alerts::key(rules));
        }
        // Nothing is healed after a rotation, so this is all the time in which its effect shows.
        let hold = Span::from_secs(if event == Event::LogRotated { 8 } else { 4 });
        file.set("recovery", map! { "within" => self.setting.timing.recovery(), "hold" => hold });
        file.with("expect", json!(expected).into()).to_file(&Notes::default())
            + &server_key(self.deployment, event, first_host, self.hosts, next)
    }

    /// Writes keep their connections, and each read opens a new one, because a balancer treats the two
    /// differently.
    fn load(&self, fault: &Fault) -> Node {
        use Workload::{ApproleLogin, Kv2Read, Kv2Write};
        let [reads, writes, logins] = self.setting.traffic.as_ref().map_or([0.0; 3], |log| {
            let scale = (TRAFFIC_RATE_MAX / (log.reads + log.writes + log.logins)).min(1.0);
            [log.reads, log.writes, log.logins].map(|rate| (rate * scale * 10.0).round() / 10.0)
        });
        let service = |id: &str| Route::Service(id.to_owned());
        let ingress = if self.route.has_ingress { service(BALANCER) } else { Route::Leader };
        let listening = self.route.clients.iter().filter(|(client, _)| client.has_listener);
        let parts = [
            (Kv2Write, ingress.clone(), PROBE_RATE / 2.0 + writes),
            (Kv2Read, ingress.clone(), PROBE_RATE + reads),
            (ApproleLogin, ingress, logins),
            (Kv2Write, Route::Leader, PROBE_RATE / 2.0),
        ];
        let of_fault = fault.load.map(|(workload, rate)| (workload, Route::Leader, rate));
        let of_clients = listening.map(|(client, _)| (Kv2Write, service(&client.id), PROBE_RATE / 2.0));
        let mut loads = BTreeMap::new();
        for (workload, route, rate) in parts.into_iter().chain(of_fault).chain(of_clients) {
            loads.entry((workload.name(), route.to_string())).or_insert((workload, route, 0.0)).2 += rate;
        }
        let loads = loads.into_values().filter(|(.., rate)| *rate > 0.0);
        loads.map(|(workload, route, rate)| load(workload, &route, rate, workload == Kv2Read)).collect()
    }
}

/// The first keys of a drill. `blueprint` is a file beside it.
pub fn head(event: Event, summary: &str, blueprint: &str) -> Node {
    map! { "name" => event.name(), "summary" => summary, "blueprint" => format!("./{blueprint}") }
}

pub fn load(workload: Workload, route: &Route, rate: f64, is_fresh: bool) -> Node {
    let rate = Rate((rate * 10.0).round() / 10.0);
    let connections = if is_fresh { Some("fresh") } else { None };
    map! { "workload" => workload, "route" => route, "rate" => rate, "connections" => connections }
}

pub fn timeline(steps: &[Step]) -> Node {
    steps.iter().map(step_node).collect()
}
