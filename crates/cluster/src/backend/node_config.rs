//! Renders the server configuration of one node. Settings that are not written here have the server's
//! default, or the value of the user's own configuration.

use std::fmt::Write;
use std::net::SocketAddr;
use std::path::Path;
use vaultquake_client::certificates::NodeCertificate;
use vaultquake_model::{AuditDevice, AuditKind, Blueprint, Deployment, Disk, ServerTuning, Span};

/// The addresses of a node's API and of its Raft traffic.
#[derive(Clone, Debug)]
pub struct NodeAddresses {
    /// The address on which the node listens.
    pub api: SocketAddr,
    pub cluster: SocketAddr,
    /// The address at which clients and other nodes reach the node, as `host:port`: the same address, a proxy
    /// in front of it, or a name.
    pub known_api: String,
    pub known_cluster: String,
}

pub struct NodePlan<'a> {
    pub id: &'a str,
    pub folder: &'a Path,
    pub addresses: &'a NodeAddresses,
    pub certificate: Option<&'a NodeCertificate>,
    /// The seal stanza with which the node unseals itself; `None` if it is unsealed with keys.
    pub seal: Option<&'a str>,
    /// The address of the collector of audit entries; `None` if there is none.
    pub collector: Option<SocketAddr>,
}

/// The documented value.
const METRICS_RETENTION: Span = Span::from_secs(30);

/// The audit file of a device, relative to the node's folder. A standby refuses to serve if its path differs
/// from the leader's.
pub fn audit_file(device: &AuditDevice) -> String {
    format!("{}/{}.log", Disk::Audit.folder(), device.name)
}

/// The server's option for the destination of a device, and its value; `None` for a socket device without a
/// collector.
pub fn audit_option(device: &AuditDevice, collector: Option<SocketAddr>) -> Option<(&'static str, String)> {
    match device.kind {
        AuditKind::File => Some(("file_path", audit_file(device))),
        // The address must be the same on every node. The time that a write may take is the server's default.
        AuditKind::Socket => Some(("address", collector?.to_string())),
    }
}

pub fn audit_stanza(device: &AuditDevice, collector: Option<SocketAddr>) -> Option<String> {
    let (option, value) = audit_option(device, collector)?;
    let kind = device.kind.name();
    let name = &device.name;
    Some(format!("audit \"{kind}\" \"{name}\" {{\n  options {{\n    {option} = \"{value}\"\n  }}\n}}\n"))
}

/// Vault does not start with integrated storage unless this option is set. OpenBao reports that it no longer
/// needs it.
pub const MLOCK: &str = "disable_mlock = true";

/// Long enough to upload a snapshot of many GB.
const UPLOAD_WITHIN: &str = "24h";

/// For a node that takes the copy of another cluster. Servers report options that they do not know, and go
/// on.
///
/// Newer releases make a root token from the unseal keys only if their configuration allows it, OpenBao by
/// the listener and Vault by the last line. An audit device of the copy may have a prefix, which needs a
/// permission too.
const OF_COPIES: &str =
    "allow_audit_log_prefixing = true\nenable_unauthenticated_access = [\"generate-root\"]";
/// A login with a role that is bound to a network says in a header where it comes from.
const OF_COPIES_IN_THE_LISTENER: &str = "  disable_unauthed_generate_root_endpoints = false
  x_forwarded_for_authorized_addrs = \"127.0.0.1\"
  x_forwarded_for_reject_not_present = false";

/// The file of a node's configuration, beside the folder of its data.
pub const FILE: &str = "server.hcl";

/// The configuration of a copy whose responses to clients are compared. It has its root token already, so it
/// refuses to make one as a server does by default. The salts of its audit devices are read through
/// `sys/raw`.
pub fn for_comparison(config: &str) -> String {
    let replaced = ["generate-root", "generate_root", "raw_storage_endpoint"];
    let lines = config.lines().filter(|line| !replaced.iter().any(|name| line.contains(name)));
    lines.chain(["raw_storage_endpoint = true\n"]).collect::<Vec<_>>().join("\n")
}

/// Changes a file that [`render`] has written.
pub fn set_plugin_directory(file: &Path, folder: &Path) -> std::io::Result<()> {
    let config = std::fs::read_to_string(file)?;
    let others =
        config.lines().filter(|line| !line.contains("plugin_directory")).collect::<Vec<_>>().join("\n");
    std::fs::write(file, format!("{others}\nplugin_directory = {:?}\n", folder.display().to_string()))
}

/// What the configurations of all nodes have in common.
#[derive(Clone, Copy)]
pub struct ServerSettings<'a> {
    pub blueprint: &'a Blueprint,
    pub tuning: &'a ServerTuning,
    pub deployment: &'a Deployment,
}

pub fn render(settings: ServerSettings, node: &NodePlan) -> String {
    let ours = render_ours(settings, node);
    match &settings.deployment.config {
        Some(config) => super::overlay_config::overlay(config, &ours),
        None => ours,
    }
}

fn render_ours(ServerSettings { blueprint, tuning, deployment }: ServerSettings, node: &NodePlan) -> String {
    let quoted = |path: &Path| format!("{:?}", path.display().to_string());
    let scheme = if node.certificate.is_some() { "https" } else { "http" };
    let mut text = String::new();
    let mut line = |args: std::fmt::Arguments| writeln!(text, "{args}").expect("a string takes all");
    let NodeAddresses { api, cluster, known_api, known_cluster } = node.addresses;
    line(format_args!("api_addr = \"{scheme}://{known_api}\""));
    line(format_args!("cluster_addr = \"https://{known_cluster}\""));
    line(format_args!("{MLOCK}"));
    if tuning.takes_a_copy {
        line(format_args!("{OF_COPIES}"));
    }
    if let Some(plugins) = &tuning.plugins {
        line(format_args!("plugin_directory = {}", quoted(plugins)));
    }
    line(format_args!("{}", super::storage_stanza::render(deployment.storage, tuning, node.id, node.folder)));
    line(format_args!("listener \"tcp\" {{"));
    line(format_args!("  address = \"{api}\""));
    line(format_args!("  cluster_address = \"{cluster}\""));
    match node.certificate {
        Some(certificate) => {
            line(format_args!("  tls_cert_file = {}", quoted(&certificate.cert_file)));
            line(format_args!("  tls_key_file = {}", quoted(&certificate.key_file)));
            line(format_args!("  tls_min_version = \"{}\"", blueprint.tls.min_version));
        }
        None => line(format_args!("  tls_disable = true")),
    }
    if tuning.takes_a_copy {
        line(format_args!("{OF_COPIES_IN_THE_LISTENER}"));
        line(format_args!("  http_read_timeout = \"{UPLOAD_WITHIN}\""));
        line(format_args!("  max_request_duration = \"{UPLOAD_WITHIN}\""));
    }
    if tuning.open_metrics {
        line(format_args!("  telemetry {{\n    unauthenticated_metrics_access = true\n  }}"));
    }
    line(format_args!("}}"));
    if let Some(seal) = node.seal {
        line(format_args!("{seal}"));
    }
    let declared = if tuning.audit_by_api { &[][..] } else { &blueprint.audit };
    for stanza in declared.iter().filter_map(|device| audit_stanza(device, node.collector)) {
        line(format_args!("{}", stanza.trim_end()));
    }
    let retention = tuning.metrics_retention.unwrap_or(METRICS_RETENTION);
    line(format_args!(
        "telemetry {{\n  prometheus_retention_time = \"{retention}\"\n  disable_hostname = true\n}}"
    ));
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::testing::steady_run;

    #[test]
    fn a_socket_device_is_declared_where_entries_are_collected() {
        let mut blueprint = steady_run().build().info.scenario.blueprint;
        let device = |kind, name: &str| AuditDevice { kind, name: name.to_owned() };
        blueprint.audit = vec![device(AuditKind::File, "main"), device(AuditKind::Socket, "stream")];
        let address = "127.0.0.1:7".parse().unwrap();
        let known = "127.0.0.1:7".to_owned();
        let addresses =
            NodeAddresses { api: address, cluster: address, known_api: known.clone(), known_cluster: known };
        let config = |collector, audit_by_api| {
            let folder = Path::new("/node");
            let plan = NodePlan {
                id: "n1",
                folder,
                addresses: &addresses,
                certificate: None,
                seal: None,
                collector,
            };
            let tuning = &ServerTuning { audit_by_api, ..ServerTuning::default() };
            render(
                ServerSettings { blueprint: &blueprint, tuning, deployment: &Deployment::default() },
                &plan,
            )
        };
        let with = config(Some("172.30.0.1:9".parse().unwrap()), false);
        assert!(
            with.contains("audit \"socket\" \"stream\"") && with.contains("address = \"172.30.0.1:9\""),
            "{with}"
        );
        let without = config(None, false);
        assert!(without.contains("audit \"file\" \"main\"") && !without.contains("socket"), "{without}");
        // Vault needs `disable_mlock`. OpenBao must find no `audit` stanza when it opens Vault's storage.
        let of_vault = config(None, true);
        assert!(
            of_vault.contains("\ndisable_mlock = true\n") && !of_vault.contains("audit \""),
            "{of_vault}"
        );
    }
}
