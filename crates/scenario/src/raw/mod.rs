//! The raw form of a scenario file, before it is checked. The doc comments become the descriptions in the
//! JSON Schema, so they are written for authors of scenarios.

pub(crate) mod action;
pub(crate) mod attach;
pub(crate) mod autopilot;
pub(crate) mod blueprint;
pub(crate) mod client_path;
pub(crate) mod expectation;
pub(crate) mod fill;
mod hosts;
mod paths;
pub(crate) mod rules;
pub(crate) mod shared_keys;
pub(crate) mod step;
pub(crate) mod suite;
mod supervisor;

pub(crate) use hosts::RawHost;
pub(crate) use paths::RawPaths;
pub(crate) use supervisor::{RawPodProbe, RawRestart, RawSupervisor};

use crate::schema_values::*;
use crate::spanned::Spanned;
use crate::yaml::Text;
use action::{RawEntry, RawTimeline};
use autopilot::RawAutopilot;
use blueprint::{RawAudit, RawObjective};
use expectation::{RawExpect, RawExpected};
use schemars::JsonSchema;
use serde::Deserialize;
use serde::de::{Deserializer, MapAccess, Visitor, value::MapAccessDeserializer};
use shared_keys::visit_as_text;
use std::collections::BTreeMap;
use std::fmt;

/// One scenario is one file and one test. It names a cluster, a load, faults and what must stay true.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, expecting = "a mapping with `name`, `blueprint`, `load` and so on")]
#[schemars(rename = "scenario")]
pub(super) struct RawScenario {
    /// `scenario`; may be omitted.
    #[schemars(extend("enum" = ["scenario"]))]
    #[expect(dead_code, reason = "looked at before the rest of the file is read")]
    pub kind: Option<Text>,
    /// Name of the scenario in reports, run folders and tests.
    #[schemars(with = "NameText")]
    pub name: Text,
    /// One sentence that says what must hold.
    pub summary: Text,
    /// The documented deployment under test: the name of a built-in blueprint, or the path of a file. A path contains a
    /// slash and is relative to this file.
    pub blueprint: Text,
    /// Number of nodes, if it differs from the blueprint. Reports show both. An attached cluster keeps its nodes.
    #[schemars(with = "Option<u8>", extend("enum" = [1, 3, 5, 7]))]
    pub nodes: Option<Text>,
    /// The nodes of each site, the `round_trip` between sites, and the site of the `clients`, such as
    /// `{ east: [n1, n2], west: [n3], round_trip: 18ms }`. The delays hold for the whole run. A site is a target of faults.
    #[serde(default)]
    #[schemars(with = "Option<SitesText>")]
    pub sites: Option<Spanned<serde_json::Value>>,
    /// Those of the nodes that join without a vote, such as `[n4, n5]`. They count for no quorum and never
    /// lead, so `follower`, `minority` and `majority` mean voters. Needs OpenBao 2.2 or newer, or Vault
    /// Enterprise.
    #[serde(default)]
    pub non_voters: Vec<Text>,
    /// Your own objectives. They replace those of the blueprint with the same id; reports show both.
    #[schemars(length(min = 1))]
    pub objectives: Option<Spanned<Vec<RawObjective>>>,
    /// Seed for all random choices, so that the file can repeat one particular run. `--seed` overrides it.
    #[schemars(with = "Option<u64>")]
    pub seed: Option<Text>,
    /// Type of the seal, if it differs from the blueprint. With `transit`, another server next to the cluster keeps the
    /// key. With `awskms`, a program with the API of AWS KMS keeps it; this does not work from OpenBao 2.7 on. With
    /// `static`, a file next to each node contains it. With these three types the nodes unseal themselves. In the
    /// timeline, `kms` is the service that keeps the key.
    #[schemars(extend("enum" = ["shamir", "transit", "awskms", "static"]))]
    pub seal: Option<Text>,
    /// Where the nodes keep their data. For `postgresql` and `consul`, one such server is started beside the cluster; the
    /// timeline calls it `storage`. Defaults to `raft`. `--storage` overrides it.
    #[schemars(extend("enum" = ["raft", "postgresql", "consul"]))]
    pub storage: Option<Text>,
    /// Settings of PostgreSQL as the storage.
    pub postgresql: Option<RawPostgresql>,
    /// Audit devices that replace those of the blueprint. For a device of kind `socket`, a collector is started beside the
    /// cluster; the timeline calls it `collector`.
    #[schemars(length(min = 1))]
    pub audit: Option<Spanned<Vec<RawAudit>>>,
    /// Server settings that differ from the server's defaults. Reports show them beside the promises.
    pub server: Option<RawServer>,
    /// Secrets and leases that are in the store before the load begins. The filled store is saved for later runs.
    pub fill: Option<Spanned<fill::RawFill>>,
    /// How long a node that has started waits for its key shares, at most 10m. An upgrade of your own files assumes 15s behind a
    /// balancer, or with fewer than three nodes.
    #[schemars(with = "Option<DurationText>")]
    pub unseal_takes: Option<Text>,
    /// Real load balancers that are started in front of the nodes. Each is a route: `service:ID`.
    #[serde(default)]
    pub balancers: Vec<client_path::RawBalancer>,
    /// Clients that run for the whole scenario: an Agent, a Proxy, or a program of your own. `clients-recover` then
    /// decides the verdict too.
    #[serde(default)]
    pub clients: Vec<client_path::RawClient>,
    /// Your applications. The invariants `app-…` judge them.
    #[serde(default)]
    pub applications: Vec<client_path::RawApplication>,
    /// What clients do during all phases.
    #[schemars(length(min = 1))]
    pub load: Spanned<Vec<Spanned<RawLoad>>>,
    /// Number of secrets that all loads share. With few secrets, requests compete for the same ones. The default is so
    /// high that the server still keeps every version when it is read back, and that no two check-and-sets compete.
    #[schemars(with = "Option<u32>", range(min = 1, max = 20000))]
    pub keys: Option<Text>,
    /// TTL of database credentials unless they are renewed, in whole seconds, at most 5m. Defaults to the
    /// documented time; reports show both.
    #[schemars(with = "Option<DurationText>")]
    pub lease_ttl: Option<Text>,
    /// With `lease_ttl` and applications: how long database credentials can be renewed. Defaults to the documented time.
    #[schemars(with = "Option<DurationText>")]
    pub lease_max_ttl: Option<Text>,
    /// How long the load runs before anything is judged. Defaults to 3s.
    #[schemars(with = "Option<DurationText>")]
    pub warm_up: Option<Text>,
    /// How long the load runs undisturbed; latency is judged in this phase. Defaults to 10s, or to the length of the ramp if
    /// there is one.
    #[schemars(with = "Option<DurationText>")]
    pub steady: Option<Text>,
    /// Options of Raft's autopilot, such as its cleanup of dead servers.
    pub autopilot: Option<Spanned<RawAutopilot>>,
    /// Faults and actions, and when they happen.
    #[schemars(with = "Option<Vec<RawEntry>>")]
    pub timeline: Option<RawTimeline>,
    /// Random faults, chosen with the run's seed, instead of a timeline. The run folder lists the chosen faults in
    /// `schedule.yaml`, which can be run as a scenario.
    pub random: Option<Spanned<RawRandom>>,
    /// What happens after the last fault.
    pub recovery: Option<RawRecovery>,
    /// Starts a Prometheus that scrapes every node and evaluates the blueprint's alerts, or those of `rule_files`.
    pub alerts: Option<Spanned<RawAlerts>>,
    /// When to stop the run early. All faults are then healed, and the verdict is at best inconclusive.
    pub abort_when: Option<Spanned<RawAbortWhen>>,
    /// The objectives and invariants that the run must measure and keep, and expectations of your own. A violation of any
    /// other invariant fails the run too. Reports show the other objectives for information.
    #[schemars(with = "Vec<RawExpected>", length(min = 1))]
    pub expect: Spanned<RawExpect>,
    /// The codes of violations that the scenario provokes on purpose. They do not fail the run, which is inconclusive
    /// unless each occurs.
    #[serde(default)]
    #[schemars(with = "Option<Vec<crate::schema_values::ViolationCodeText>>")]
    pub shows: Option<Vec<Text>>,
    /// Tags by which `run --tag` and the test runner select scenarios.
    #[serde(default)]
    #[schemars(with = "Option<Vec<NameText>>")]
    pub tags: Option<Vec<Text>>,
    /// The folder in which programs run, and at which the paths of configurations and rules start. Default: that of this file.
    pub folder: Option<Text>,
}

/// Server settings that differ from the server's defaults.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, expecting = "a mapping such as `{ performance_multiplier: 1 }`")]
#[schemars(rename = "server")]
pub(super) struct RawServer {
    /// Your own server configuration, as the server gets it with `-config`: a file, a folder, or a list of them, relative to
    /// this file. It decides timing, limits, TLS, the seal and the storage. `--config` replaces it.
    pub config: Option<Spanned<RawPaths>>,
    /// The host of each node, where nodes have files, names or variables of their own. `--config` replaces it.
    pub hosts: Option<Spanned<Vec<RawHost>>>,
    /// The number of the host that is initialised, counted from 1. Its node is `n1`, and leads first. Defaults to 1.
    #[schemars(with = "Option<u8>", range(min = 1))]
    pub first_host: Option<Text>,
    /// For an upgrade with `--snapshot`: the folder that replaces that of `--plugins` with the new version, relative to this file.
    pub next_plugins: Option<Text>,
    /// `true`: the addresses and paths of `config` are replaced, even where the files could run as they are.
    pub rewrite: Option<bool>,
    /// Multiplier for Raft's timeouts, 1 to 10. With the server's default of 5, writes stop for about 11 s after the leader
    /// is killed.
    #[schemars(with = "Option<u8>", range(min = 1, max = 10))]
    pub performance_multiplier: Option<Text>,
    /// Number of old log entries that a node keeps, 1 to 100000. A follower that missed many more gets a snapshot instead.
    /// Defaults to the server's 10000.
    #[schemars(with = "Option<u32>", range(min = 1, max = 100_000))]
    pub trailing_logs: Option<Text>,
    /// `true`: nodes serve metrics without a token (`unauthenticated_metrics_access`), even while they are sealed. By
    /// default a token is required, and a sealed node cannot check it.
    pub open_metrics: Option<bool>,
}

/// Settings of PostgreSQL as the storage.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, expecting = "a mapping such as `{ synchronous_commit: off }`")]
#[schemars(rename = "postgresql")]
pub(super) struct RawPostgresql {
    /// With `off`, PostgreSQL acknowledges a commit before it has written it. Its default is `on`.
    #[schemars(extend("enum" = ["on", "off"]))]
    pub synchronous_commit: Text,
}

/// The alerts that must fire, and how their waiting times are scaled.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, expecting = "a mapping such as `{ scale: 0.1, fires: [] }`")]
#[schemars(rename = "alerts")]
pub(super) struct RawAlerts {
    /// Factor for the documented waiting times and windows of the alerts, so that a run can be shorter. Defaults to 1;
    /// reports show it. The time for which the server retains metrics is scaled too.
    #[schemars(with = "Option<f64>", range(min = 0.05, max = 1))]
    pub scale: Option<Text>,
    /// The alerts that must fire; no other may. Without this key, any alert may fire after the first fault.
    pub fires: Option<Vec<Spanned<RawExpectedAlert>>>,
    /// Files whose rules replace those of the blueprint: `groups` as Prometheus reads them, or a PrometheusRule object.
    /// Relative to this file.
    #[serde(default)]
    #[schemars(with = "Option<Vec<String>>")]
    pub rule_files: Vec<Text>,
    /// Labels that your Prometheus adds to what it scrapes, such as `job` and `namespace`. Defaults to `{ job: vault }`.
    #[serde(default)]
    #[schemars(with = "Option<BTreeMap<String, String>>")]
    pub labels: Option<rules::RawLabels>,
    /// A file whose `scrape_configs` run in place of a scrape of every node, if the nodes run on hosts.
    /// Relative to this file.
    pub scrape: Option<Text>,
}

/// One alert that must fire.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, expecting = "a mapping such as `{ alert: VaultDown, within: 20s }`")]
#[schemars(rename = "expected-alert")]
pub(super) struct RawExpectedAlert {
    /// Its name in the rules. The second rule of the same name is `NAME#2`.
    pub alert: Text,
    /// Maximum time from the first fault until the alert fires, in real time.
    #[schemars(with = "DurationText")]
    pub within: Text,
}

/// One line of the load: one kind of request, sent open-loop at a given rate.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(
    deny_unknown_fields,
    expecting = "a mapping such as `{ workload: kv2.read, route: any, rate: 150/s }`"
)]
#[schemars(rename = "load")]
pub(super) struct RawLoad {
    /// What one request does.
    #[schemars(with = "WorkloadText")]
    pub workload: Text,
    /// Node that receives the requests: `leader` follows the leader, `any` takes all nodes in turn, including those that are
    /// down, `standby` takes the standbys, `healthy` takes the nodes that would pass a readiness probe; or a node id;
    /// or `service:ID` of a balancer or a client.
    #[schemars(with = "RouteText")]
    pub route: Text,
    /// The site from which the requests are sent. Defaults to `clients` of `sites`, and else to the site of `n1`.
    pub from: Option<Text>,
    /// A fixed request rate, or a ramp.
    pub rate: Spanned<RawRate>,
    /// `constant` (equal intervals between requests) or `poisson` (random intervals, as from independent clients). Defaults
    /// to `constant`.
    #[schemars(extend("enum" = ["constant", "poisson"]))]
    pub arrivals: Option<Text>,
    /// `kept` reuses open connections. `fresh` opens a new connection for each request, so latency includes the handshake;
    /// clients check the certificate of a node only when they connect. Defaults to `kept`.
    #[schemars(extend("enum" = ["kept", "fresh"]))]
    pub connections: Option<Text>,
    /// For `program`: the program and its arguments, run once for each request, without a shell. A plain name is searched
    /// for beside the clients of `doctor` and on PATH; a path with a slash is relative to this file. `{server}` (the program
    /// of the server), `{mount}` and `{path}` (the location of a secret) are replaced. Address, token and certificates are
    /// in the environment (VAULT_ADDR, VAULT_TOKEN, VAULT_CACERT, and the same with BAO_); a value to write is on standard
    /// input.
    #[serde(default)]
    #[schemars(length(min = 1))]
    pub command: Option<Spanned<Vec<Text>>>,
    /// For `program`: time after which it is stopped, together with everything that it started. At most 1m. Defaults to
    /// 10s.
    #[schemars(with = "Option<DurationText>")]
    pub timeout: Option<Text>,
    /// For `program`: exit codes that mean that the request had no effect. Every other code except 0 counts as `unknown`,
    /// because a program that gives up may not know the outcome of its request.
    #[serde(default)]
    #[schemars(with = "Option<Vec<u8>>")]
    pub failed: Option<Spanned<Vec<Text>>>,
    /// For `program`: a requirement that this machine must meet.
    pub requires: Option<Spanned<RawRequirement>>,
    /// For `request`: the name of this line in reports. Needed for two requests with the same route.
    #[schemars(with = "Option<NameText>")]
    pub name: Option<Text>,
    /// For `request`. Defaults to POST with a body, and to GET without one.
    #[schemars(extend("enum" = ["GET", "LIST", "POST", "PUT", "PATCH", "DELETE"]))]
    pub method: Option<Text>,
    /// For `request`: what follows `/v1/`. `{mount}`, `{prefix}`, `{tenant}`, `{path}` (one of the load's secrets), `{key}`
    /// (a random number below `keys`), `{n}` (a counter) and `{random}` are replaced.
    pub path: Option<Text>,
    /// For `request`: the body, or the query of GET, LIST and DELETE. Beside the placeholders of `path`, a body can have
    /// `{value}` (a new secret of `size`), `{base64}`, `{role_id}` and `{secret_id}`. Run folders do not keep it.
    #[serde(default)]
    #[schemars(with = "Option<BTreeMap<String, serde_json::Value>>")]
    pub body: Option<Spanned<serde_json::Value>>,
    /// For `request`: whose token it carries. Defaults to `tenant`, and for a login to `anonymous`.
    #[serde(rename = "as")]
    #[schemars(rename = "as", with = "Option<String>", extend("enum" = ["tenant", "operator", "anonymous"]))]
    pub bearer: Option<Text>,
    /// For `request`: the statuses that count as success. Defaults to any 2xx.
    #[serde(default)]
    #[schemars(with = "Option<Vec<u16>>", length(min = 1))]
    pub status: Option<Spanned<Vec<Text>>>,
    /// For `request`: a field that a successful response has, such as `data.ciphertext`. For a login it defaults to
    /// `auth.client_token`.
    pub returns: Option<Text>,
    /// For `request`: what the operator writes once before the load, such as a mount and a role.
    pub setup: Option<Spanned<Vec<RawSetup>>>,
    /// For a `request` that logs in: the requests that follow with the new token. The chain counts as one operation.
    pub then: Option<Spanned<Vec<RawNextRequest>>>,
    /// The size of `{value}` and `{base64}`, or for KV reads and writes that of the load's secrets, such as `4KiB`.
    pub size: Option<Text>,
    /// For `approle.login` and the other built-in logins: the TTL of their tokens, at most 768h. Defaults to the blueprint's
    /// `token_ttl`. The tenants log in with AppRole, so on `approle.login` it replaces that. On `database.creds`, each
    /// request uses a new token with this TTL, which nobody renews.
    #[schemars(with = "Option<DurationText>")]
    pub token_ttl: Option<Text>,
}

/// A request with the token of the login before it. The chain ends at the first one that does not return 2xx.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(
    deny_unknown_fields,
    expecting = "a mapping such as `{ method: POST, path: auth/token/revoke-self }`"
)]
#[schemars(rename = "next-request")]
pub(super) struct RawNextRequest {
    /// Defaults to POST with a body, and to GET without one.
    #[schemars(extend("enum" = ["GET", "LIST", "POST", "PUT", "PATCH", "DELETE"]))]
    pub method: Option<Text>,
    /// What follows `/v1/`. Its placeholders mean the same tenant and key as those of the login.
    pub path: Text,
    /// The body, or the query of GET, LIST and DELETE. Run folders do not keep it.
    #[serde(default)]
    #[schemars(with = "Option<BTreeMap<String, serde_json::Value>>")]
    pub body: Option<Spanned<serde_json::Value>>,
}

/// One write of the operator before the load. `{mount}` and `{prefix}` are replaced.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(
    deny_unknown_fields,
    expecting = "a mapping such as `{ write: sys/mounts/totp, data: { type: totp } }`"
)]
#[schemars(rename = "setup")]
pub(super) struct RawSetup {
    /// What follows `/v1/`.
    pub write: Text,
    /// The body. Run folders do not keep it.
    #[serde(default)]
    #[schemars(with = "Option<BTreeMap<String, serde_json::Value>>")]
    pub data: Option<Spanned<serde_json::Value>>,
}

/// A command that must exit with code 0 before the run. Otherwise the scenario is skipped.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(
    deny_unknown_fields,
    expecting = "a mapping such as `{ command: [python3, -c, import hvac], get: pip install hvac }`"
)]
#[schemars(rename = "requirement")]
pub(super) struct RawRequirement {
    /// A program and its arguments; it is searched for in the same places as the client program.
    #[schemars(length(min = 1))]
    pub command: Spanned<Vec<Text>>,
    /// How to install what is missing; shown when the scenario is skipped.
    pub get: Text,
}

/// A fixed rate, or a ramp.
#[derive(Debug, JsonSchema)]
#[schemars(untagged)]
#[schemars(rename = "rate-plan")]
pub(super) enum RawRate {
    Fixed(#[schemars(with = "RateText")] String),
    Ramp(Box<RawRamp>),
}

/// The rate grows in stages until a stage clearly misses an objective. The ramp replaces the steady phase.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(
    deny_unknown_fields,
    expecting = "a mapping such as `{ from: 200/s, to: 4000/s, step: 200/s, every: 5s }`"
)]
#[schemars(rename = "ramp")]
pub(super) struct RawRamp {
    /// Rate of the first stage.
    #[schemars(with = "RateText")]
    pub from: Text,
    /// Rate of the last stage.
    #[schemars(with = "RateText")]
    pub to: Text,
    /// Increase from one stage to the next: a rate such as `200/s`, or a factor such as `x1.5`.
    pub step: Text,
    /// How long each stage lasts.
    #[schemars(with = "DurationText")]
    pub every: Text,
}

/// Random faults, one after the other; each waits until the previous ones are over.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(
    deny_unknown_fields,
    expecting = "a mapping such as `{ for: 60s, every: 5s to 12s, lasts: 3s to 10s, faults: { kill: 3, \
                 pause: 2 } }`"
)]
#[schemars(rename = "random")]
pub(super) struct RawRandom {
    /// Time after the first fault during which further faults start.
    #[serde(rename = "for")]
    #[schemars(rename = "for", with = "DurationText")]
    pub lasting: Text,
    /// Time from the start of one fault to the start of the next: a fixed time such as `8s`, or a range such as `5s to 12s`,
    /// from which each time is chosen. The next fault starts later if the cluster is not ready; see `quorum`.
    #[schemars(with = "RangeText")]
    pub every: Text,
    /// Time from the injection of a fault until it is healed, such as `3s to 10s`.
    #[schemars(with = "RangeText")]
    pub lasts: Text,
    /// The possible faults and their weights: `{ kill: 3, pause: 1 }` kills three times as often as it pauses.
    #[schemars(with = "BTreeMap<DrawnText, u16>")]
    pub faults: Spanned<BTreeMap<String, Text>>,
    /// The possible targets and their weights. Defaults to `{ leader: 1, follower: 1 }`. `majority` and `all` need
    /// `quorum: may-break`.
    #[serde(default)]
    #[schemars(with = "Option<BTreeMap<AimText, u16>>")]
    pub targets: Option<Spanned<BTreeMap<String, Text>>>,
    /// `keep`: each fault leaves a majority, and the next starts once every voter is healthy again. `may-break`: faults may
    /// break the quorum, and the next starts as soon as the cluster has a leader. Defaults to `keep`.
    #[schemars(extend("enum" = ["keep", "may-break"]))]
    pub quorum: Option<Text>,
}

/// What happens after the last fault.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, expecting = "a mapping such as `{ within: 60s, hold: 5s }`")]
#[schemars(rename = "recovery")]
pub(super) struct RawRecovery {
    /// Every voter must be healthy again this long after the last fault was healed. Defaults to 60s.
    #[schemars(with = "Option<DurationText>")]
    pub within: Option<Text>,
    /// How long the load continues after the recovery, so that there are requests to judge. Defaults to 5s.
    #[schemars(with = "Option<DurationText>")]
    pub hold: Option<Text>,
    /// For `snapshot-equal`: `one` restores the snapshot on one node. `all` restores it on as many nodes as the cluster has,
    /// as after a total loss; `node-agreement` then compares those nodes. Defaults to `one`.
    #[schemars(extend("enum" = ["one", "all"]))]
    pub restore_into: Option<Text>,
}

/// When to stop early.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, expecting = "a mapping such as `{ outage: 90s }`")]
#[schemars(rename = "abort-when")]
pub(super) struct RawAbortWhen {
    /// Stops the run when no write was acknowledged for this long.
    #[schemars(with = "Option<DurationText>")]
    pub outage: Option<Text>,
    /// Stops the run when clearly more reads of secrets than this have failed in the last 10 s, such as `> 5 %`.
    #[serde(rename = "read.errors")]
    #[schemars(with = "Option<BoundText>")]
    pub read_errors: Option<Text>,
    /// The same for writes.
    #[serde(rename = "write.errors")]
    #[schemars(with = "Option<BoundText>")]
    pub write_errors: Option<Text>,
}

// Not `#[serde(untagged)]`, because that would lose the places in the file and all error messages.
impl<'de> Deserialize<'de> for RawRate {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct RateVisitor;

        impl<'de> Visitor<'de> for RateVisitor {
            type Value = RawRate;

            fn expecting(&self, f: &mut fmt::Formatter) -> fmt::Result {
                f.write_str("a rate such as `150/s`, or a ramp such as ")?;
                f.write_str("`{ from: 200/s, to: 4000/s, step: 200/s, every: 5s }`")
            }

            fn visit_str<E: serde::de::Error>(self, text: &str) -> Result<RawRate, E> {
                Ok(RawRate::Fixed(text.to_string()))
            }

            // A number without a unit is read as text, so that the message can say that `/s` is missing.
            visit_as_text!(visit_u64(u64), visit_i64(i64), visit_f64(f64));

            fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<RawRate, A::Error> {
                RawRamp::deserialize(MapAccessDeserializer::new(map))
                    .map(|ramp| RawRate::Ramp(Box::new(ramp)))
            }
        }

        deserializer.deserialize_any(RateVisitor)
    }
}

impl RawScenario {
    pub fn steps(&self) -> &[Spanned<step::RawStep>] {
        self.timeline.as_ref().map_or(&[], |timeline| &timeline.faults)
    }

    pub fn actions(&self) -> &[Spanned<action::RawAction>] {
        self.timeline.as_ref().map_or(&[], |timeline| &timeline.actions)
    }
}
