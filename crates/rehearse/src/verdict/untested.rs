//! What a sandbox without a network cannot test, for everything that this cluster uses.

use super::redact::Names;
use vaultquake_model::rehearsal::{CopyFacts, NotTested, Rehearsed};
use vaultquake_model::{ConfigChange, Inventory, ResourceKind, fits_glob};

struct ExternalDependency {
    /// The plugins that need it. A name that ends with `*` is a beginning.
    plugins: &'static [&'static str],
    kinds: &'static [ResourceKind],
    what: &'static str,
    advice: &'static str,
}

use ResourceKind::{Audit, Auth, Connection, Mount};

const WORLDS: [ExternalDependency; 9] = [
    ExternalDependency {
        plugins: &["ldap", "openldap", "ad", "radius", "kerberos"],
        kinds: &[Auth, Mount],
        what: "Directory services (LDAP, Active Directory, RADIUS, Kerberos)",
        advice: "Log in through the new version on a test cluster that can reach your directory.",
    },
    ExternalDependency {
        plugins: &["oidc", "jwt", "saml"],
        kinds: &[Auth],
        what: "Your identity providers (OIDC, JWT, SAML)",
        advice: "Log in once with each role on a test cluster that can reach your identity provider.",
    },
    ExternalDependency {
        plugins: &["kubernetes"],
        kinds: &[Auth, Mount],
        what: "The API of your Kubernetes",
        advice: "Log in with a service account on a test cluster, because the new version asks the \
                 Kubernetes API.",
    },
    ExternalDependency {
        plugins: &["aws", "azure", "gcp", "gcpkms", "alicloud", "oci", "cf"],
        kinds: &[Auth, Mount],
        what: "Cloud accounts",
        advice: "Issue one credential and log in once with a test account of the cloud.",
    },
    ExternalDependency {
        plugins: &["github", "okta"],
        kinds: &[Auth],
        what: "Logins with GitHub and Okta",
        advice: "Log in once on a test cluster that can reach the service.",
    },
    ExternalDependency {
        plugins: &["*"],
        kinds: &[Connection],
        what: "Databases",
        advice: "Issue one credential of each role against a test database. `upgrade/rolling-engines` tests \
                 PostgreSQL.",
    },
    ExternalDependency {
        plugins: &["consul", "nomad", "rabbitmq", "terraform", "mongodbatlas", "venafi*"],
        kinds: &[Mount],
        what: "Other services that credentials are issued for",
        advice: "Issue one credential on a test cluster that can reach the service.",
    },
    ExternalDependency {
        plugins: &["socket", "syslog", "http"],
        kinds: &[Audit],
        what: "Collectors of audit entries",
        advice: "Check after the first upgraded node that entries still arrive.",
    },
    ExternalDependency {
        plugins: &["*"],
        kinds: &[ResourceKind::Plugin],
        what: "External plugins and the services behind them",
        advice: "Start each plugin with the new version on a test cluster.",
    },
];

const NO_NETWORK: &str = "The sandbox has no network, so that the copy cannot touch production.";

const OWN_CONFIG: &str = "Your configuration files and certificates";

/// For a copy that started with the user's configuration: only what was changed in it is untested.
pub(super) fn of_config(untested: &mut Vec<NotTested>, changes: &[ConfigChange]) {
    untested.retain(|part| part.what != OWN_CONFIG);
    untested.extend(changes.iter().map(|ConfigChange { kind, option, why: reason }| {
        not_tested(
            &format!("Of your configuration: {option}"),
            &format!("This was {kind}, because {reason}."),
            "",
        )
    }));
}

pub(super) fn of_data() -> NotTested {
    not_tested(
        "Your mounts, plugins, policies and clients",
        "The cluster had made-up data, so its times are those of a small store.",
        "Add --snapshot FILE --keys FILE.",
    )
}

pub(super) fn of_seal(seal: &str) -> NotTested {
    not_tested(
        &format!("Your seal `{seal}`"),
        "The command of --unwrap opened the snapshot, and the copy had a transit seal of the sandbox.",
        "Before an upgrade, see on one standby that the new version unseals itself.",
    )
}

pub(super) fn untested(
    facts: &CopyFacts,
    rehearsed: Rehearsed,
    old: Option<&Inventory>,
    names: &Names,
) -> Vec<NotTested> {
    let resources = old.map(|old| old.things.as_slice()).unwrap_or_default();
    let of_world = |world: &ExternalDependency| {
        let used_by: Vec<String> = resources
            .iter()
            .filter(|resource| world.kinds.contains(&resource.kind))
            .filter(|resource| world.plugins.iter().any(|pattern| fits_glob(pattern, &resource.plugin)))
            .map(|resource| {
                let path = names.path(&resource.full_path());
                if resource.kind == Auth && !names.are_hidden() { format!("auth/{path}") } else { path }
            })
            .collect();
        if used_by.is_empty() {
            None
        } else {
            Some(NotTested { used_by, ..not_tested(world.what, NO_NETWORK, world.advice) })
        }
    };
    let mut untested: Vec<NotTested> = WORLDS.iter().filter_map(of_world).collect();
    if rehearsed != Rehearsed::Upgrade {
        return untested;
    }
    let reason = "The sandbox starts the servers with a configuration of its own.";
    untested.push(not_tested(OWN_CONFIG, reason, "Pass your configuration with --config."));
    if facts.load.is_none() {
        untested.push(not_tested(
            "Requests during the upgrade",
            "No load ran, so nobody knows how long requests fail while a node is replaced.",
            "Rehearse `upgrade/rolling` with the same versions.",
        ));
    }
    let unasked: u64 = old.iter().flat_map(|old| &old.not_asked).map(|left| left.count).sum();
    if unasked > 0 {
        let reason = "They would change something, contain secrets, or their answers always differ.";
        untested.push(not_tested(&format!("{unasked} questions to the server"), reason, ""));
    }
    untested
}

pub(super) fn not_tested(what: &str, reason: &str, advice: &str) -> NotTested {
    NotTested { what: what.into(), used_by: Vec::new(), why: reason.into(), advice: advice.into() }
}
