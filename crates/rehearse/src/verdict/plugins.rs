//! Plugins that a server does not contain, and where they are to be had.

use vaultquake_model::rehearsal::CopyServer;
use vaultquake_model::{Resource, ResourceKind};

/// Plugins that the OpenBao project maintains outside the server.
const EXTERNAL: [(ResourceKind, &[&str]); 3] = [
    (ResourceKind::Auth, &["aws", "azure", "gcp", "github", "kerberos", "ldap", "radius"]),
    (ResourceKind::Mount, &["aws", "azure", "gcp", "gcpkms", "nomad", "consul", "ldap", "openldap"]),
    (ResourceKind::Connection, &["mongodb-database-plugin"]),
];

/// Why a thing without its plugin does not work, and what to do.
pub(super) fn missing(resource: &Resource, from: &CopyServer, to: &CopyServer) -> (String, String) {
    let plugin = &resource.plugin;
    let kind = resource.kind.words();
    let reason = format!(
        "{} {} does not contain the plugin `{plugin}` that this {kind} needs.",
        to.product, to.version
    );
    let is_external =
        EXTERNAL.iter().any(|(kind, names)| *kind == resource.kind && names.contains(&plugin.as_str()));
    let advice = match (to.product.as_str(), is_external) {
        ("OpenBao", true) => format!(
            "Install the plugin from github.com/openbao/openbao-plugins and declare it in the configuration \
             before the first start of {} {}. If you no longer need this {kind}, remove it on the old \
             version: afterwards that may be impossible.",
            to.product, to.version
        ),
        _ => format!(
            "Move what it holds elsewhere and remove this {kind} while {} {} still runs, or register the \
             plugin as an external one. Afterwards the {kind} may be impossible to remove.",
            from.product, from.version
        ),
    };
    (reason, advice)
}
