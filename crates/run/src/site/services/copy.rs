//! Gives a node what the data of a snapshot needs beside the user's files: the seal that opens it, and its
//! plugins.

use super::stand_in_seal::{is_kms_plugin, without};
use crate::site::config::{NodeConfig, address};
use crate::site::surroundings::Site;
use std::net::Ipv4Addr;
use std::path::Path;
use std::sync::Arc;
use vaultquake_cluster::hosts::Host;
use vaultquake_input::Hcl;
use vaultquake_model::FileDifference;
use vaultquake_model::error::Result;

/// `stanza` is that of the copy, which the node gets as a file of its own. `None` if key shares open it.
pub fn replace_seal(
    site: &Site,
    host: &Arc<Host>,
    config: &mut NodeConfig,
    stanza: Option<&str>,
) -> Result<()> {
    let reason = FileDifference::minor(
        "The seal that opens the snapshot ran in place of this one.",
        "the options of this stanza, and how your servers reach their KMS",
    );
    config.edit(|file, hcl| {
        let seals = hcl.entries().into_iter().filter(|entry| entry.name() == "seal" || is_kms_plugin(entry));
        file.replace(seals.map(without).collect(), reason.clone());
    })?;
    config.environment.retain(|name, _| !overrides_a_seal(name));
    let Some(stanza) = stanza else { return Ok(()) };
    for value in Hcl::parse(stanza)?.descendants().iter().filter_map(|option| option.value.text()) {
        if let Some(key) = value.strip_prefix("file://") {
            host.files.bind_read_only(key.as_ref(), key);
        } else if let Some(kms) =
            address(&value).filter(|at| at.is_loopback() && value.starts_with("http://"))
        {
            site.forward(host, &kms, (Ipv4Addr::LOCALHOST, kms.port_or_default()).into())?;
        }
    }
    Ok(())
}

fn overrides_a_seal(variable: &str) -> bool {
    let name = variable.trim_start_matches("VAULT_").trim_start_matches("BAO_");
    name.contains("SEAL")
        || name.starts_with("AWS_")
        || matches!(name, "ADDR" | "TOKEN" | "NAMESPACE" | "CACERT" | "CAPATH" | "CLIENT_CERT" | "CLIENT_KEY")
}

pub fn provide_plugins(site: &Site, host: &Host, config: &NodeConfig, plugins: &Path) -> Result<()> {
    let Some(folder) = config.texts("plugin_directory").pop() else {
        let done = "The node got none of your plugins, because its files have no `plugin_directory`.";
        site.account.note([FileDifference::decisive(done, "their mounts").in_file(config.path())]);
        return Ok(());
    };
    host.files.bind_read_only(plugins, folder);
    for plugin in std::fs::read_dir(plugins)?.flatten() {
        // A plugin that cannot run on this machine fails in the server's words.
        let _ = host.files.install_libraries(&plugin.path());
    }
    Ok(())
}
