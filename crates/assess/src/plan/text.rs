//! The text of the drills and of their blueprint.

use super::faults::Fault;
use super::route::ClientRoute;
use super::{BALANCER, Setting, storage};
use crate::events::{FAILOVERS, describe};
use crate::words::capitalised;
use serde_json::json;
use vaultquake_intake::{AuditDevice, Deployment, Event, Rules};
use vaultquake_model::Storage;

/// The requests a second with which each route is probed. It resolves an outage to a quarter of a second.
const PROBE_RATE: f64 = 4.0;
/// The most requests a second that stand for the user's traffic, so that many drills fit on the machine.
const TRAFFIC_RATE_MAX: f64 = 6.0;
/// The rules are sped up until the slowest waits this long.
const ALERT_WAIT_S: f64 = 8.0;
const ALERT_SCALE_MIN: f64 = 0.05;

pub struct Writer<'w> {
    pub deployment: &'w Deployment,
    pub setting: &'w Setting,
    pub route: &'w ClientRoute<'w>,
    pub rules: Option<&'w Rules>,
}

impl Writer<'_> {
    pub fn shared_files(&self) -> Vec<(String, String)> {
        let mut files = vec![("blueprint.yaml".to_owned(), self.blueprint())];
        files.extend(self.server_files());
        files.extend(self.route.files.iter().cloned());
        files.extend(self.rules.map(|rules| ("files/rules.yml".to_owned(), rules.for_drills.clone())));
        files
    }

    fn server_files(&self) -> Vec<(String, String)> {
        let texts = (1..).zip(&self.deployment.server.for_drills);
        let mut files =
            Vec::from_iter(texts.map(|(number, text)| (format!("files/server-{number}.hcl"), text.clone())));
        if self.setting.is_vault {
            let text =
                "# Many nodes share this machine, so none may lock its memory.\ndisable_mlock = true\n";
            files.push(("files/no-mlock.hcl".to_owned(), text.to_owned()));
        }
        files
    }

    fn blueprint(&self) -> String {
        let devices = self.deployment.operations.audit_devices.as_deref().unwrap_or_default();
        let has = |is_socket| devices.iter().any(|it| (it.value == AuditDevice::Socket) == is_socket);
        let audit =
            [(has(false), "{ kind: file, name: audit }"), (has(true), "{ kind: socket, name: collector }")];
        let audit =
            Vec::from_iter(audit.into_iter().filter_map(|(has_it, text)| has_it.then_some(text))).join(", ");
        let nodes = self.deployment.server.nodes;
        format!(
            r#"# The cluster of all drills. The server's configuration decides its storage, its seal and its TLS.
kind: blueprint
name: assessed
summary: The deployment as its files describe it.
source: your files
nodes: {nodes}
seal: {{ kind: shamir, shares: 1, threshold: 1 }}
tls: {{ enabled: true, min_version: tls12 }}
audit: [{audit}]
tenants: 1
mounts:
  - {{ path: secret, engine: kv, version: 2 }}
policies:
  - name: tenant-{{tenant_id}}
    rules: |
      path "secret/+/tenants/{{tenant_id}}/*" {{
        capabilities = ["create", "read", "update", "list"]
      }}
approle:
  mount: approle
  role: tenant-{{tenant_id}}
  policies: ["tenant-{{tenant_id}}"]
  token_ttl: 1h
objectives:
  - {{ id: failover.rpo, target: "= 0" }}
assumed_failures_per_month: 1
"#
        )
    }

    pub fn scenario(&self, event: Event, fault: &Fault) -> String {
        let summary = format!(
            "{} loses no acknowledged write, and the cluster recovers.",
            capitalised(describe(event).subject)
        );
        let configs = Vec::from_iter(self.server_files().into_iter().map(|(name, _)| name)).join(", ");
        let mut text = format!(
            "name: {}\nsummary: {summary}\nblueprint: ./blueprint.yaml\nserver: {{ config: [{configs}] }}\n",
            event.name()
        );
        let synchronous = self.deployment.operations.synchronous_commit.as_ref();
        if storage(self.deployment) == Storage::Postgresql && synchronous.is_some_and(|it| !it.value) {
            text += "storage: postgresql\npostgresql: { synchronous_commit: off }\n";
        }
        let (mut objectives, mut expected) = (Vec::new(), vec!["no-lost-writes", "recovery.redundancy"]);
        if let Some(limit) = self.deployment.promises.failover.filter(|_| FAILOVERS.contains(&event)) {
            objectives.push(format!(
                "{{ id: failover.rto, target: \"<= {} s\", source: your files }}",
                limit.0.as_secs_f64()
            ));
            expected.push("failover.rto");
        }
        if !self.route.clients.is_empty() {
            objectives.push(
                "{ id: client.staleness, target: \"< 5 min\", source: the Agent's default interval }"
                    .to_owned(),
            );
        }
        text += &entries("objectives", objectives);
        text += &entries("balancers", self.route.balancer.clone());
        text += &entries("clients", self.route.clients.iter().map(|(_, entry)| entry.clone()));
        let load = self.load().into_iter().chain(fault.load.map(str::to_owned));
        text += &entries("load", load.map(|line| format!("{{ workload: {line} }}")));
        text += "warm_up: 2s\nsteady: 5s\n";
        text += &entries("timeline", fault.steps.clone());
        if let Some(rules) = self.rules.filter(|_| !matches!(event, Event::RollingRestart | Event::SlowLink))
        {
            text += &alerts(rules);
        }
        let (within, expected) = (self.setting.timing.recovery(), expected.join(", "));
        text + &format!("recovery: {{ within: {within}, hold: 4s }}\nexpect: [{expected}]\n")
    }

    /// Writes keep their connections, and each read opens a new one, because a balancer treats the two differently.
    fn load(&self) -> Vec<String> {
        let [reads, writes, logins] = self.setting.traffic.as_ref().map_or([0.0; 3], |log| {
            let scale = (TRAFFIC_RATE_MAX / (log.reads + log.writes + log.logins)).min(1.0);
            [log.reads, log.writes, log.logins].map(|rate| (rate * scale * 10.0).round() / 10.0)
        });
        let line = |workload: &str, route: &str, rate: f64| {
            format!("{workload}, route: \"{route}\", rate: {rate:.1}/s")
        };
        let entrance =
            if self.route.has_entrance { format!("service:{BALANCER}") } else { "leader".to_owned() };
        let mut load = vec![
            line("kv2.write", &entrance, PROBE_RATE + writes),
            line("kv2.read", &entrance, PROBE_RATE + reads) + ", connections: fresh",
        ];
        load.extend((logins > 0.0).then(|| line("approle.login", &entrance, logins)));
        load.extend(self.route.has_entrance.then(|| line("kv2.write", "leader", PROBE_RATE)));
        let listening = self.route.clients.iter().filter(|(client, _)| client.has_listener);
        load.extend(
            listening
                .map(|(client, _)| line("kv2.write", &format!("service:{}", client.id), PROBE_RATE / 2.0)),
        );
        load
    }
}

fn alerts(rules: &Rules) -> String {
    let longest_s = rules.alerts.iter().map(|alert| alert.value.1.0.as_secs_f64()).fold(0.0, f64::max);
    let scale = (ALERT_WAIT_S / longest_s).clamp(ALERT_SCALE_MIN, 1.0);
    let labels =
        if rules.labels.is_empty() { String::new() } else { format!(", labels: {}", json!(rules.labels)) };
    format!("alerts: {{ rule_files: [files/rules.yml], scale: {scale:.2}{labels} }}\n")
}

fn entries(key: &str, entries: impl IntoIterator<Item = String>) -> String {
    let lines: String = entries.into_iter().map(|entry| format!("  - {entry}\n")).collect();
    if lines.is_empty() { lines } else { format!("{key}:\n{lines}") }
}
