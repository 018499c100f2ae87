//! The raw form of a blueprint file, before it is checked. The doc comments become the descriptions in the
//! JSON Schema, so they are written for authors of blueprints.

use super::rules::RawRule;
use crate::schema_values::*;
use crate::spanned::Spanned;
use crate::yaml::Text;
use schemars::JsonSchema;
use serde::Deserialize;

/// A documented deployment: topology, seal, TLS, secret engines, policies, authentication, audit and objectives as in
/// its document. Every deviation is listed.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, expecting = "a mapping with `kind: blueprint`, `name`, `nodes` and so on")]
#[schemars(rename = "blueprint")]
pub(crate) struct RawBlueprint {
    /// `blueprint`.
    #[schemars(extend("enum" = ["blueprint"]))]
    #[expect(dead_code, reason = "looked at before the rest of the file is read")]
    pub kind: Text,
    /// Name by which scenarios refer to it.
    #[schemars(with = "NameText")]
    pub name: Text,
    /// One sentence that describes it.
    pub summary: Text,
    /// The document that it follows.
    pub source: Text,
    /// Number of nodes; their ids are n1 to nN.
    #[schemars(with = "u8", range(min = 1, max = 9))]
    pub nodes: Text,
    /// How the cluster is sealed.
    pub seal: RawSeal,
    /// TLS between clients and nodes.
    pub tls: RawTls,
    /// Audit devices, declared in the configuration of every node.
    #[serde(default)]
    pub audit: Vec<RawAudit>,
    /// Number of tenants. Each has its own paths, policy and AppRole role.
    #[schemars(with = "u16", range(min = 1, max = 1000))]
    pub tenants: Text,
    /// Secret engines.
    #[schemars(length(min = 1))]
    pub mounts: Spanned<Vec<RawMount>>,
    /// Policies.
    pub policies: Vec<RawPolicy>,
    /// How applications log in.
    pub approle: RawAppRole,
    /// What the document promises.
    #[schemars(length(min = 1))]
    pub objectives: Spanned<Vec<RawObjective>>,
    /// The documented alerts, as rules for Prometheus.
    #[serde(default)]
    #[schemars(with = "Option<Vec<RawRule>>")]
    pub alerts: Vec<Spanned<RawRule>>,
    /// Files with further rules: `groups` as Prometheus reads them, or a PrometheusRule object. Relative to this file.
    #[serde(default)]
    #[schemars(with = "Option<Vec<String>>")]
    pub rule_files: Vec<Text>,
    /// Assumed number of failures like the tested one in a month. With it, one measured outage is compared with the
    /// error budget of a month.
    #[schemars(with = "f64", range(min = 0))]
    pub assumed_failures_per_month: Text,
    /// Differences from the document; every report lists them.
    #[serde(default)]
    pub deviations: Vec<RawDeviation>,
}

/// How the cluster is sealed.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, expecting = "a mapping such as `{ kind: shamir, shares: 5, threshold: 3 }`")]
#[schemars(rename = "seal")]
pub(crate) struct RawSeal {
    /// `shamir`: unsealed by hand with key shares.
    #[schemars(extend("enum" = ["shamir"]))]
    pub kind: Text,
    /// Number of key shares.
    #[schemars(with = "u8", range(min = 1, max = 10))]
    pub shares: Text,
    /// Number of key shares that unseal a node.
    #[schemars(with = "u8", range(min = 1, max = 10))]
    pub threshold: Text,
}

/// TLS between clients and nodes.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, expecting = "a mapping such as `{ enabled: true, min_version: tls13 }`")]
#[schemars(rename = "tls")]
pub(crate) struct RawTls {
    /// `false` for plain HTTP.
    pub enabled: bool,
    /// Oldest TLS version that nodes accept. Defaults to `tls13`.
    #[schemars(extend("enum" = ["tls12", "tls13"]))]
    pub min_version: Option<Text>,
}

/// One audit device.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, expecting = "a mapping such as `{ kind: file, name: main }`")]
#[schemars(rename = "audit")]
pub(crate) struct RawAudit {
    /// `file` or `socket`. A `socket` device sends its entries over TCP to a collector that is started with the run;
    /// the timeline calls it `collector`. Where no collector is started, as with a Compose file, `socket` devices are
    /// left out.
    #[schemars(extend("enum" = ["file", "socket"]))]
    pub kind: Text,
    /// Its name.
    #[schemars(with = "NameText")]
    pub name: Text,
}

/// One secret engine.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, expecting = "a mapping such as `{ path: secret, engine: kv, version: 2 }`")]
#[schemars(rename = "mount")]
pub(crate) struct RawMount {
    /// Where it is mounted, without slashes at the ends.
    pub path: Text,
    /// `kv`, `transit`, `pki` or `database`.
    #[schemars(extend("enum" = ["kv", "transit", "pki", "database"]))]
    pub engine: Text,
    /// For `kv`: 2 keeps old versions of a secret, 1 only its newest value. With 1, less can be judged.
    #[schemars(with = "Option<u8>", extend("enum" = [1, 2]))]
    pub version: Option<Text>,
    /// For `kv`: folders for the secrets of the load, used in turn; `{tenant_id}` is replaced. Defaults to a folder for
    /// each tenant, `tenants/{tenant_id}/exchanges`.
    #[serde(default)]
    #[schemars(length(min = 1))]
    pub folders: Option<Spanned<Vec<Text>>>,
    /// For `kv`: who writes secrets: `tenant`, or `operator` if the policy lets applications only read. Defaults to
    /// `tenant`.
    #[schemars(extend("enum" = ["tenant", "operator"]))]
    pub writer: Option<Text>,
    /// For `transit` and `pki`: `true` if the document names the engine but configures nothing in it.
    pub empty: Option<Spanned<bool>>,
    /// For `transit`: name of the key that is created; all clients encrypt with it.
    #[schemars(with = "Option<NameText>")]
    pub key: Option<Text>,
    /// For `pki`: the certificate authority that is created.
    pub ca: Option<Spanned<RawAuthority>>,
    /// For `pki`: the role that issues certificates.
    pub role: Option<Spanned<RawPkiRole>>,
    /// For `database`: name of the connection to a PostgreSQL that is started with the run.
    #[schemars(with = "Option<NameText>")]
    pub connection: Option<Text>,
    /// For `database`: TTL of credentials unless they are renewed.
    #[schemars(with = "Option<DurationText>")]
    pub default_ttl: Option<Text>,
    /// For `database`: maximum TTL of credentials.
    #[schemars(with = "Option<DurationText>")]
    pub max_ttl: Option<Text>,
    /// For `database`: the roles for which credentials are issued.
    #[schemars(length(min = 1))]
    pub roles: Option<Spanned<Vec<RawDatabaseRole>>>,
}

/// One role of a database engine.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(
    deny_unknown_fields,
    expecting = "a mapping such as `{ name: app-readonly, grants: SELECT ON ALL TABLES IN SCHEMA public }`"
)]
#[schemars(rename = "database-role")]
pub(crate) struct RawDatabaseRole {
    /// Its name.
    #[schemars(with = "NameText")]
    pub name: Text,
    /// Privileges of the credentials: the text between GRANT and TO. Without it they can only log in.
    pub grants: Option<Text>,
}

/// A certificate authority that the server creates.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, expecting = "a mapping such as `{ common_name: Example Root CA, ttl: 87600h }`")]
#[schemars(rename = "certificate-authority")]
pub(crate) struct RawAuthority {
    /// Its name.
    pub common_name: Text,
    /// How long it is valid.
    #[schemars(with = "DurationText")]
    pub ttl: Text,
}

/// A role that issues certificates.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(
    deny_unknown_fields,
    expecting = "a mapping such as `{ name: service, domain: service.example.com, ttl: 24h, max_ttl: 720h }`"
)]
#[schemars(rename = "pki-role")]
pub(crate) struct RawPkiRole {
    /// Its name.
    #[schemars(with = "NameText")]
    pub name: Text,
    /// The only host name for which it issues certificates.
    pub domain: Text,
    /// Validity of a certificate unless a shorter one is requested.
    #[schemars(with = "DurationText")]
    pub ttl: Text,
    /// Maximum validity of a certificate.
    #[schemars(with = "DurationText")]
    pub max_ttl: Text,
}

/// A policy; one per tenant when its name contains `{tenant_id}`.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, expecting = "a mapping with `name` and `rules`")]
#[schemars(rename = "policy")]
pub(crate) struct RawPolicy {
    /// Its name.
    pub name: Text,
    /// HCL; `{tenant_id}` is replaced.
    pub rules: Text,
}

/// How applications log in.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, expecting = "a mapping with `role`, `policies` and `token_ttl`")]
#[schemars(rename = "approle")]
pub(crate) struct RawAppRole {
    /// Mount path of the auth method. Defaults to `approle`.
    pub mount: Option<Text>,
    /// The role's name; one role per tenant when it contains `{tenant_id}`.
    pub role: Text,
    /// Names of the policies of its tokens.
    pub policies: Vec<Text>,
    /// TTL of a token unless it is renewed.
    #[schemars(with = "DurationText")]
    pub token_ttl: Text,
    /// Maximum TTL of a token. Defaults to the server's default.
    #[schemars(with = "Option<DurationText>")]
    pub token_max_ttl: Option<Text>,
}

/// One promise.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, expecting = "a mapping such as `{ id: read.p99, target: \"< 5 ms\" }`")]
#[schemars(rename = "objective")]
pub(crate) struct RawObjective {
    /// Id of the objective.
    #[schemars(with = "ObjectiveText")]
    pub id: Text,
    /// The promised bound.
    #[schemars(with = "BoundText")]
    pub target: Text,
    /// The document that promises it. Defaults to the blueprint's document, or to `scenario` in a scenario.
    pub source: Option<Text>,
    /// The exact words of the document.
    pub words: Option<Text>,
}

/// A difference from the document.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, expecting = "a mapping with `documented`, `tested` and `why`")]
#[schemars(rename = "deviation")]
pub(crate) struct RawDeviation {
    /// What the document says.
    pub documented: Text,
    /// What is tested.
    pub tested: Text,
    /// Why.
    #[serde(rename = "why")]
    pub reason: Text,
}
