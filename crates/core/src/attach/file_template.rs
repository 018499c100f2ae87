//! The text of the attach file that `attach init` writes, for users to read and edit.
//!
//! Parts of it come from a server. Inside a comment such text must not contain a line break: the next line
//! would be read as keys, and hooks are shell commands. Values are quoted.

use super::balancer::balancer;
use super::connection::{Connection, TlsSettings};
use super::discover::{DiscoveredNode, Discovery};
use crate::options::AttachInitOptions;
use serde_json::Value;
use std::path::{Path, absolute};
use vaultquake_model::Route;

/// Longer remarks are cut.
const REMARK_CHARS_MAX: usize = 300;

pub(super) fn attach_file(
    options: &AttachInitOptions,
    connection: &Connection,
    discovery: &Discovery,
) -> String {
    let mut lines = vec![
        "# A cluster to attach to: `vaultquake run SCENARIO --backend attach --cluster FILE`.".to_owned(),
        "nodes:".to_owned(),
    ];
    lines.extend(discovery.nodes.iter().map(node));
    if let Some(reason) = &discovery.incomplete {
        lines.push(format!("# Nodes may be missing: {}.", plain(reason)));
        lines.push("# To measure, the leader is enough. For faults, add a line for every voter.".to_owned());
    }
    lines.extend(balancer(connection, &discovery.nodes).as_deref().map(service));
    let mut addresses = discovery.nodes.iter().map(|node| &node.api_addr).chain([&connection.endpoint.url]);
    if addresses.any(|address| address.starts_with("https:")) {
        lines.extend(tls(&connection.tls));
    }
    if !connection.proxies.variables().is_empty() {
        lines.push(
            "use_proxy: true # HTTPS_PROXY, NO_PROXY and the like apply, as they do for `vault`.".to_owned(),
        );
    }
    if let Some(namespace) = &connection.namespace {
        lines.push(format!("namespace: {}", quoted(namespace)));
    }
    lines.push("# `vaultquake attach policy` prints the policy that the token needs.".to_owned());
    match &options.token_file {
        Some(file) => lines.push(format!("token_file: {}", path(file))),
        None => lines.extend(
            [
                "# This file contains no token. `vault login` and `bao login` store theirs in the file \
                 below, and so does",
                "# `(umask 077; printenv VAULT_TOKEN > ~/.vault-token)`.",
                "token_file: ~/.vault-token",
            ]
            .map(str::to_owned),
        ),
    }
    lines.push(String::new());
    lines.push("# For faults:".to_owned());
    lines.extend(hooks(options, discovery.product));
    match &options.unseal_keys_file {
        Some(file) => lines.push(format!("unseal_keys_file: {}", path(file))),
        None if discovery.needs_keys => lines.extend(
            [
                "# A restarted node is sealed. The keys in this file unseal it: one key per line, or the",
                "# output of `operator init`. Nobody else may be able to read the file.",
                "# unseal_keys_file: init.json",
            ]
            .map(str::to_owned),
        ),
        None => {}
    }
    lines.push(
        "# Without this line, Vaultquake disturbs no node. Remove its `# ` only if this cluster may be \
         harmed:"
            .to_owned(),
    );
    let id = discovery.cluster_id.as_deref().filter(|id| is_cluster_id(id));
    lines.push(format!("# disposable: {}", id.unwrap_or("the cluster_id from sys/health")));
    lines.join("\n") + "\n"
}

fn tls(settings: &TlsSettings) -> Vec<String> {
    let mut lines = Vec::new();
    if let Some(ca) = &settings.ca_cert {
        lines.push(format!("ca_cert: {}", path(ca)));
    }
    if settings.skip_verify {
        lines.push("tls_skip_verify: true # Any server could get the token. `ca_cert` is safer.".to_owned());
    }
    if let Some((cert, key)) = &settings.identity {
        lines.push(format!("client_cert: {}", path(cert)));
        lines.push(format!("client_key: {}", path(key)));
    }
    if let Some(name) = &settings.server_name {
        lines.push(format!("tls_server_name: {}", quoted(name)));
    }
    lines
}

fn node(node: &DiscoveredNode) -> String {
    let remarks: Vec<String> = node.remarks.iter().map(|remark| plain(remark)).collect();
    let id = quoted(&node.id);
    let api_addr = quoted(&node.api_addr);
    format!("  - {{ id: {id}, api_addr: {api_addr} }} # {}", remarks.join(", "))
}

fn service(api_addr: &str) -> String {
    format!(
        "# This is no node's own address, so it is taken for a load balancer. Runs also read and write \
         through it, and\n# the worst route decides. Remove these lines if it is only another address of \
         one node.\nservices:\n  - {{ id: {}, api_addr: {} }}",
        Route::BALANCER,
        quoted(api_addr)
    )
}

fn hooks(options: &AttachInitOptions, product: &str) -> Vec<String> {
    match (&options.ssh_user, options.docker) {
        (Some(user), _) => {
            let user = quoted(user);
            let key = options.ssh_key.as_ref().map(|key| format!(", key: {}", path(key))).unwrap_or_default();
            vec![
                "# The unit is a guess: `systemctl list-units` on a node shows its name.".to_owned(),
                format!("hooks: {{ use: systemd-over-ssh, unit: {product}, user: {user}{key} }}"),
            ]
        }
        (None, true) => vec![
            "# Each container must have the name of its node. For other names, write for example".to_owned(),
            "# `hooks: { use: docker, container: \"openbao-{id}\" }`.".to_owned(),
            "hooks: docker".to_owned(),
        ],
        (None, false) => vec![
            "# Hooks kill, stop and start nodes. `hooks: docker` is for containers on this machine. For \
             other machines:"
                .to_owned(),
            format!("# hooks: {{ use: systemd-over-ssh, unit: {product}, user: admin }}"),
        ],
    }
}

/// Text from others, as part of one line.
fn plain(text: &str) -> String {
    let printable = |c: char| if c.is_ascii_graphic() { c } else { ' ' };
    text.chars().take(REMARK_CHARS_MAX).map(printable).collect()
}

/// A JSON string, which is also valid YAML.
fn quoted(text: &str) -> String {
    Value::from(text).to_string()
}

/// An absolute path: a relative one would start at the folder of the file.
fn path(path: &Path) -> String {
    let whole = absolute(path).unwrap_or_else(|_| path.to_owned());
    quoted(&whole.to_string_lossy())
}

fn is_cluster_id(text: &str) -> bool {
    text.len() == 36 && text.chars().all(|c| c == '-' || c.is_ascii_hexdigit())
}
