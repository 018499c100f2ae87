//! The raw form of `balancers`, `clients` and `applications`. The doc comments are written for authors of
//! scenarios.

use crate::schema_values::*;
use crate::spanned::Spanned;
use crate::yaml::Text;
use schemars::JsonSchema;
use serde::Deserialize;
use std::collections::BTreeMap;

/// A real load balancer in front of the nodes. A load or a client reaches it with `route: service:ID`.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(
    deny_unknown_fields,
    expecting = "a mapping such as `{ id: lb, program: haproxy, config: haproxy.cfg }`"
)]
#[schemars(rename = "balancer")]
pub(crate) struct RawBalancer {
    /// Its name in routes and reports.
    #[schemars(with = "NameText")]
    pub id: Text,
    /// `haproxy` or `nginx`. If it is not installed, the scenario is skipped.
    #[schemars(extend("enum" = ["haproxy", "nginx"]))]
    pub program: Text,
    /// Your haproxy.cfg or nginx.conf, relative to this file. It runs as it is if the nodes are on hosts.
    pub config: Option<Text>,
    /// With `config`: the `frontend`, `listen`, `backend` or `upstream` of the cluster, if the file has several.
    pub section: Option<Text>,
    /// For `haproxy` without `config`: the health check.
    pub check: Option<Spanned<RawHealthCheck>>,
    /// For `nginx` without `config`: failed requests after which a node is avoided. Defaults to 1.
    #[schemars(with = "Option<u8>")]
    pub max_fails: Option<Text>,
    /// For `nginx` without `config`: how long a node is avoided, in whole seconds. Defaults to 10s.
    #[schemars(with = "Option<DurationText>")]
    pub fail_timeout: Option<Text>,
}

/// How HAProxy decides which nodes get requests.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(
    default,
    deny_unknown_fields,
    expecting = "a mapping such as `{ path: /v1/sys/health, interval: 5s }`"
)]
#[schemars(rename = "health-check")]
pub(crate) struct RawHealthCheck {
    /// Defaults to `/v1/sys/health`, which only the active node passes.
    pub path: Option<Text>,
    /// The status that passes. Defaults to 200.
    #[schemars(with = "Option<u16>")]
    pub status: Option<Text>,
    /// Time between two checks of a node, at most 1m. Defaults to 2s.
    #[schemars(with = "Option<DurationText>")]
    pub interval: Option<Text>,
    /// Failed checks that take a node out. Defaults to 3.
    #[schemars(with = "Option<u8>")]
    pub fall: Option<Text>,
    /// Passed checks that bring a node back. Defaults to 2.
    #[schemars(with = "Option<u8>")]
    pub rise: Option<Text>,
}

/// A client that runs for the whole scenario, logs in by itself, and delivers a secret that keeps changing.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, expecting = "a mapping such as `{ id: app, program: agent, route: leader }`")]
#[schemars(rename = "client")]
pub(crate) struct RawClient {
    /// Its name in reports. The listener of an Agent or Proxy is the route `service:ID`.
    #[schemars(with = "NameText")]
    pub id: Text,
    /// `agent` or `proxy` of the server under test.
    #[schemars(extend("enum" = ["agent", "proxy"]))]
    pub program: Option<Text>,
    /// In place of `program`: your own program and its arguments. It keeps writing the secret at VQ_MOUNT and VQ_PATH
    /// into the file VQ_SECRET_FILE.
    #[serde(default)]
    #[schemars(length(min = 1))]
    pub command: Option<Spanned<Vec<Text>>>,
    /// The one address that it gets at its start: `leader`, `standby`, a node id, or `service:ID` of a balancer or of a
    /// client above it. With `service:all`, `service:active` or `service:standby`, an Agent is a pod of Kubernetes.
    #[schemars(with = "RouteText")]
    pub route: Text,
    /// With `program`: your configuration, relative to this file. It runs as it is, on a host of its own.
    pub config: Option<Text>,
    /// For `agent`: replaces `static_secret_render_interval`. Without `config` it defaults to 1s.
    #[schemars(with = "Option<DurationText>")]
    pub render_interval: Option<Text>,
    /// Options of its AppRole role. The TTLs of the token also apply to the role of a pod.
    pub approle: Option<RawClientRole>,
    /// With `config`: for each `source` of a template, your file, relative to this one.
    #[serde(default)]
    pub templates: BTreeMap<String, Text>,
    /// With `config`: the files of its role's policies. By default it is allowed what its templates ask for.
    #[serde(default)]
    pub policies: Vec<Text>,
    /// With `config`: the type of each mount, such as `{ kv: kv-v2, old: kv-v1, auth/apps: approle }`. By default they
    /// follow from the file.
    #[serde(default)]
    pub mounts: BTreeMap<String, String>,
    /// With `config`: the options of each PKI role, by a path such as `pki/roles/web`. By default a role allows any name.
    #[serde(default)]
    pub pki_roles: BTreeMap<String, BTreeMap<String, String>>,
    /// Whether it is started again after it has ended, with the files that it has left. Defaults to false.
    #[serde(default)]
    pub restart: bool,
}

/// Your application. It runs unchanged, and is judged by its recorded requests.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, expecting = "a mapping such as `{ id: shop, command: [java, -jar, shop.jar] }`")]
#[schemars(rename = "application")]
pub(crate) struct RawApplication {
    /// Its name in reports.
    #[schemars(with = "NameText")]
    pub id: Text,
    /// The program and its arguments. It runs in the folder of this file, with your environment and the cluster's VAULT_ADDR,
    /// VAULT_CACERT, VAULT_TOKEN, VAULT_ROLE_ID and VAULT_SECRET_ID. With `--backend docker`, the program may be `image:REF`.
    #[schemars(length(min = 1))]
    pub command: Spanned<Vec<Text>>,
    /// Its address: `leader`, `standby`, a node id, or `service:ID`. Defaults to the first balancer, or else `leader`.
    #[schemars(with = "Option<RouteText>")]
    pub route: Option<Text>,
    /// Its health check: a URL that must return 2xx, or a line for the shell. `{port}` is the free port in its PORT.
    pub probe: Option<Text>,
    /// A YAML file, relative to this one, with the paths that it uses beside the blueprint's, each with its fields.
    pub secrets: Option<Text>,
    /// Options of its AppRole role.
    pub approle: Option<RawClientRole>,
    /// Whether a supervisor starts it again, so that an exit is no failure. Defaults to false.
    #[serde(default)]
    pub restart: bool,
    /// How long it may take to work again once the cluster serves. Defaults to 20s.
    #[schemars(with = "Option<DurationText>")]
    pub recovers_within: Option<Text>,
    /// How it logs in, if not with AppRole or VAULT_TOKEN.
    pub login: Option<Spanned<RawLogin>>,
    /// The period of its VAULT_TOKEN. An outage that outlasts this token leaves the run inconclusive. Defaults to its
    /// `token_ttl`.
    #[schemars(with = "Option<DurationText>")]
    pub token_period: Option<Text>,
    /// `job` if it ends when its work is done, or `service`, which meets every fault. By default it is a job if its first run
    /// ends with exit code 0 before anything has gone wrong.
    #[schemars(with = "Option<NameText>")]
    pub kind: Option<Text>,
    /// If it holds no lease and sends no request for this long after its start, the run waits no longer and injects only the
    /// faults with `aim: start`. Without a `probe` it must also have outlasted its `token_max_ttl`. The run does not wait for a
    /// job that has ended either. At least 30s.
    #[schemars(with = "Option<DurationText>")]
    pub idle_after: Option<Text>,
    /// The TTLs in production, to which the result projects what it saw.
    pub real_ttls: Option<RawRealTtls>,
    /// Whether its purpose is to print a token, so that only a secret id in its output is a failure. Defaults to false.
    #[serde(default)]
    pub prints_token: bool,
}

/// The login of an application. It needs one of `kubernetes`, `jwt` and `cert`.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields, expecting = "a mapping such as `{ kubernetes: ROLE }`")]
#[schemars(rename = "login")]
pub(crate) struct RawLogin {
    /// Its role. It logs in as a pod, with a service account token that is replaced as the kubelet does.
    pub kubernetes: Option<Text>,
    /// Its role. It logs in with the JWT in VQ_JWT_FILE, which is replaced before it expires.
    pub jwt: Option<Text>,
    /// A PEM file with its certificate or its CA, or `new` for one in VAULT_CLIENT_CERT and VAULT_CLIENT_KEY.
    pub cert: Option<Text>,
    /// For `cert`: the name of its role. Defaults to `app`.
    pub role: Option<Text>,
    /// The path of the auth method. Defaults to the name of the method.
    pub mount: Option<Text>,
    /// A further variable that names the file with the JWT.
    pub token_file_in: Option<Text>,
    /// How long each JWT is valid. Defaults to 30s.
    #[schemars(with = "Option<DurationText>")]
    pub account_ttl: Option<Text>,
    /// Replaces that of `approle`.
    #[schemars(with = "Option<DurationText>")]
    pub token_ttl: Option<Text>,
    /// Replaces that of `approle`.
    #[schemars(with = "Option<DurationText>")]
    pub token_max_ttl: Option<Text>,
}

/// The TTLs that an application has in production.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields, expecting = "a mapping such as `{ token: 1h, lease: 24h }`")]
#[schemars(rename = "real-ttls")]
pub(crate) struct RawRealTtls {
    /// Defaults to that of the blueprint.
    #[schemars(with = "Option<DurationText>")]
    pub token: Option<Text>,
    /// Defaults to that of the blueprint's database.
    #[schemars(with = "Option<DurationText>")]
    pub lease: Option<Text>,
    /// Defaults to 24h.
    #[schemars(with = "Option<DurationText>")]
    pub certificate: Option<Text>,
}

/// Options of a client's AppRole role. Times are whole seconds.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(
    default,
    deny_unknown_fields,
    expecting = "a mapping such as `{ token_ttl: 10s, secret_id_num_uses: 1 }`"
)]
#[schemars(rename = "client-role")]
pub(crate) struct RawClientRole {
    /// Defaults to that of the blueprint.
    #[schemars(with = "Option<DurationText>")]
    pub token_ttl: Option<Text>,
    /// Defaults to that of the blueprint.
    #[schemars(with = "Option<DurationText>")]
    pub token_max_ttl: Option<Text>,
    /// By default the secret id does not expire.
    #[schemars(with = "Option<DurationText>")]
    pub secret_id_ttl: Option<Text>,
    /// How many logins the secret id allows. Defaults to 0, which is no limit.
    #[schemars(with = "Option<u32>")]
    pub secret_id_num_uses: Option<Text>,
    /// How many requests a token allows. Defaults to 0, which is no limit.
    #[schemars(with = "Option<u32>")]
    pub token_num_uses: Option<Text>,
}
