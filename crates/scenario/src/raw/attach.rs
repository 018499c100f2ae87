//! The raw form of an attach file, before it is checked. The doc comments become the descriptions in the JSON
//! Schema, so they are written for authors of attach files.

use crate::schema_values::ReadyHooksText;
use crate::spanned::Spanned;
use crate::yaml::Text;
use schemars::JsonSchema;
use serde::Deserialize;
use serde::de::{Deserializer, MapAccess, Visitor, value::MapAccessDeserializer};
use std::collections::BTreeMap;
use std::fmt;
use vaultquake_model::HookName;

/// A running cluster to attach to: where it is, how to log in, and what may be done to it.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, expecting = "a mapping with `nodes`, `token_file` and so on")]
#[schemars(rename = "attach")]
pub(crate) struct RawAttach {
    /// The nodes of the cluster.
    #[schemars(length(min = 1))]
    pub nodes: Spanned<Vec<RawNode>>,
    /// Hooks for all nodes: the name of ready-made hooks, or commands. Hooks of a single node take precedence.
    pub hooks: Option<Spanned<RawSharedHooks>>,
    /// Load balancers in front of the nodes, or services of Kubernetes. A load with `route: service:active` goes through the one
    /// with the id `active`.
    #[serde(default)]
    pub services: Vec<RawService>,
    /// Shell commands that each start `vaultquake remote-runner --cluster FILE` on another machine, 31 at most. Those
    /// machines share the reads with this one.
    #[serde(default)]
    pub runners: Vec<Text>,
    /// A file in the format of `/etc/hosts` with the current addresses of nodes that move. It is read for each new
    /// connection.
    pub addresses: Option<Text>,
    /// The CA certificate (PEM or DER) that signed the nodes' certificates, or a folder of them; needed for https
    /// addresses. Paths are relative to this file; `~/` is the home folder.
    pub ca_cert: Option<Text>,
    /// A client certificate (PEM or DER), if the cluster requires one.
    pub client_cert: Option<Text>,
    /// The key of the client certificate.
    pub client_key: Option<Text>,
    /// Host name in the nodes' certificates, if it is not the host in their addresses.
    pub tls_server_name: Option<Text>,
    /// Accept every certificate, as VAULT_SKIP_VERIFY does. Any server could then get the token. Reports say so.
    #[serde(default)]
    pub tls_skip_verify: bool,
    /// Connect through the proxy that HTTPS_PROXY, VAULT_PROXY_ADDR or a similar variable names, as `vault` does.
    #[serde(default)]
    pub use_proxy: bool,
    /// The namespace in which everything is created and used.
    pub namespace: Option<Text>,
    /// HTTP headers for every request, such as those that a proxy in front of the nodes needs.
    #[serde(default)]
    pub headers: Option<BTreeMap<String, Text>>,
    /// A file with a token: the token alone, `VAULT_TOKEN=…`, or the JSON output of a login or of `operator init`.
    pub token_file: Text,
    /// A file with one unseal key per line, or with the output of `operator init`. Without it no node is sealed, and
    /// only nodes that unseal themselves are restarted.
    pub unseal_keys_file: Option<Text>,
    /// A PostgreSQL database in which the server may create roles.
    pub postgres: Option<RawPostgres>,
    /// A folder that every node can write to and this machine can read. During a run, an additional audit device writes
    /// a file there. Needs `disposable`, and a server that creates audit devices through its API (Vault).
    pub audit_dir: Option<Text>,
    /// The `cluster_id` from `sys/health`. Without it, or with the id of another cluster, Vaultquake does nothing
    /// destructive.
    #[schemars(extend("format" = "uuid"))]
    pub disposable: Option<Text>,
    /// Whether an upgrade may turn Vault into OpenBao. Once OpenBao has led, only a snapshot leads back.
    #[serde(default)]
    pub allow_move: bool,
}

/// One node.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, expecting = "a mapping such as `{ id: n1, api_addr: https://127.0.0.1:8200 }`")]
#[schemars(rename = "attach-node")]
pub(crate) struct RawNode {
    /// Id of the node in reports.
    pub id: Text,
    /// Scheme, host and port of its API.
    #[schemars(extend("format" = "uri"))]
    pub api_addr: Text,
    /// Host name in its certificate, if it differs from that of the other nodes.
    pub tls_server_name: Option<Text>,
    /// Shell commands that control the node; any subset. Each is run by `sh -c` with VQ_NODE, VQ_PEERS and VQ_VERSION in its
    /// environment, and must exit with status 0 within 30 s, or three minutes if they heal.
    pub hooks: Option<RawHooks>,
    /// Its audit file. Checkers that need it are inconclusive without it.
    pub audit_file: Option<Text>,
    /// Its log.
    pub log_file: Option<Text>,
    /// Its storage folder.
    pub data_dir: Option<Text>,
}

/// A service in front of the nodes.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(
    deny_unknown_fields,
    expecting = "a mapping such as `{ id: active, api_addr: https://vault-active:8200 }`"
)]
#[schemars(rename = "attach-service")]
pub(crate) struct RawService {
    /// The name of the service in routes and reports.
    pub id: Text,
    /// Scheme, host and port.
    #[schemars(extend("format" = "uri"))]
    pub api_addr: Text,
}

/// Declares a mapping with its own keys and then one key for each hook. Only the description of `isolate` differs.
macro_rules! with_hooks {
    ($(#[$meta:meta])* struct $name:ident { $($own:tt)* } #[$isolate:meta] isolate) => {
        #[derive(Debug, Deserialize, JsonSchema)]
        $(#[$meta])*
        pub(crate) struct $name {
            $($own)*
            /// Kills the process (SIGKILL).
            kill: Option<Text>,
            /// Stops the process (SIGTERM).
            stop: Option<Text>,
            /// Starts it; heals `kill` and `stop`.
            start: Option<Text>,
            /// Suspends the process (SIGSTOP).
            pause: Option<Text>,
            /// Resumes the process; heals `pause`.
            resume: Option<Text>,
            #[$isolate]
            isolate: Option<Text>,
            /// Heals `isolate` and changes no other firewall rule.
            #[serde(rename = "heal-isolate")]
            heal_isolate: Option<Text>,
            /// Sets the clock of the node's host ahead by VQ_SHIFT_S seconds, or back if that is negative.
            #[serde(rename = "shift-clock")]
            shift_clock: Option<Text>,
            /// Sets the clock right again; heals `shift-clock`.
            #[serde(rename = "heal-clock")]
            heal_clock: Option<Text>,
            /// Replaces the program with version VQ_VERSION and starts it.
            upgrade: Option<Text>,
            /// Ends the host of the node, as if its power were cut.
            #[serde(rename = "lose-host")]
            lose_host: Option<Text>,
            /// Starts the host again; heals `lose-host`.
            #[serde(rename = "heal-host")]
            heal_host: Option<Text>,
        }

        impl $name {
            pub fn given(&self) -> impl Iterator<Item = (HookName, &Text)> {
                [
                    (HookName::Kill, &self.kill),
                    (HookName::Stop, &self.stop),
                    (HookName::Start, &self.start),
                    (HookName::Pause, &self.pause),
                    (HookName::Resume, &self.resume),
                    (HookName::Isolate, &self.isolate),
                    (HookName::HealIsolate, &self.heal_isolate),
                    (HookName::ShiftClock, &self.shift_clock),
                    (HookName::HealClock, &self.heal_clock),
                    (HookName::Upgrade, &self.upgrade),
                    (HookName::LoseHost, &self.lose_host),
                    (HookName::HealHost, &self.heal_host),
                ]
                .into_iter()
                .filter_map(|(hook, text)| text.as_ref().map(|text| (hook, text)))
            }
        }
    };
}

with_hooks! {
    /// Shell commands that control a node.
    #[serde(deny_unknown_fields, expecting = "a mapping such as `{ kill: \"…\", start: \"…\" }`")]
    #[schemars(rename = "hooks")]
    struct RawHooks {}
    /// Cuts the node off from VQ_PEERS, while clients still reach it.
    isolate
}

/// Hooks for all nodes, written once.
#[derive(Debug, JsonSchema)]
#[schemars(untagged)]
#[schemars(rename = "shared-hooks")]
pub(crate) enum RawSharedHooks {
    Named(#[schemars(with = "ReadyHooksText")] String),
    Written(Box<RawWrittenHooks>),
}

with_hooks! {
    /// Commands in which `{id}` is replaced with the node's id, `{host}` with the host of its `api_addr`, and `{peers}` with the
    /// hosts of the other nodes, separated by spaces. Other braces stay as they are.
    #[serde(
        deny_unknown_fields,
        expecting = "a mapping such as `{ use: systemd-over-ssh, unit: vault }` or `{ kill: \"…\", start: \"…\" }`"
    )]
    #[schemars(rename = "written-hooks")]
    struct RawWrittenHooks {
        /// Ready-made commands that disturb and heal a node. Commands in this mapping take precedence.
        #[serde(rename = "use")]
        #[schemars(with = "Option<ReadyHooksText>")]
        pub ready: Option<Text>,
        /// For `systemd-over-ssh`: the systemd unit of the server. Defaults to `vault`.
        pub unit: Option<Text>,
        /// For `systemd-over-ssh`: the user who logs in. The user needs `sudo` without a password. Defaults to the user that
        /// SSH chooses.
        pub user: Option<Text>,
        /// For `systemd-over-ssh`: the file with the private SSH key, relative to this file; `~/` is the home folder. Defaults
        /// to the key that SSH chooses.
        pub key: Option<Text>,
        /// For `docker`: name of a node's container, such as `openbao-{id}`. Defaults to `{id}`.
        pub container: Option<Text>,
        /// For `kubernetes`: the context of your kubeconfig. Only in a pod it may be missing, which then uses its own service
        /// account.
        pub context: Option<Text>,
        /// For `kubernetes`: the namespace of the pods. The id of each node is the name of its pod.
        pub namespace: Option<Text>,
        /// For `kubernetes`: the nodes of Kubernetes that may be drained, separated by commas. Their other pods are evicted too.
        pub drain: Option<Text>,
        /// For `kubernetes`: whether a drain may evict pods that have emptyDir volumes, whose data is then lost.
        #[serde(default)]
        pub delete_emptydir_data: bool,
        /// For `kubernetes`: the image that an upgrade installs. Defaults to the same image with the new version as its tag.
        pub image: Option<Text>,
        /// For `kubernetes`: whether faults may delete the volumes of pods.
        #[serde(default)]
        pub delete_volumes: bool,
        /// For `kubernetes`: whether Chaos Mesh cuts pods off, instead of network policies.
        #[serde(default)]
        pub chaos_mesh: bool,
    }
    /// Cuts the node off from `{peers}`, while clients still reach it.
    isolate
}

/// A PostgreSQL database.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, expecting = "a mapping with `url`, `server_url` and `password_file`")]
#[schemars(rename = "attach-postgres")]
pub(crate) struct RawPostgres {
    /// URL from this machine, without a password.
    pub url: Text,
    /// URL from the server under test, without a password.
    pub server_url: Text,
    /// A file that contains only the password.
    pub password_file: Text,
}

// Not `#[serde(untagged)]`, because that would lose the places in the file and all error messages.
impl<'de> Deserialize<'de> for RawSharedHooks {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct HooksVisitor;

        impl<'de> Visitor<'de> for HooksVisitor {
            type Value = RawSharedHooks;

            fn expecting(&self, f: &mut fmt::Formatter) -> fmt::Result {
                f.write_str("the name of ready-made hooks, such as `docker`, or a mapping such as ")?;
                f.write_str("`{ kill: \"…\", start: \"…\" }`,")
            }

            fn visit_str<E: serde::de::Error>(self, text: &str) -> Result<RawSharedHooks, E> {
                Ok(RawSharedHooks::Named(text.to_string()))
            }

            fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<RawSharedHooks, A::Error> {
                RawWrittenHooks::deserialize(MapAccessDeserializer::new(map))
                    .map(|hooks| RawSharedHooks::Written(Box::new(hooks)))
            }
        }

        deserializer.deserialize_any(HooksVisitor)
    }
}
