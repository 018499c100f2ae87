//! Lists what a blueprint lacks of the cluster that it was written from. Everything in the inventory is
//! listed unless it was written, so a new kind of thing cannot be forgotten.

use std::collections::{BTreeMap, BTreeSet};
use vaultquake_model::{Inventory, Resource, ResourceKind, thousands};

const COLUMNS: usize = 120;
const INDENT: &str = "#    ";

/// What no blueprint has, whatever the cluster is like.
const ALWAYS: [(&str, &str); 3] = [
    (
        "data (`run --snapshot` has it, `fill` has as much of it)",
        "secrets, keys, certificate authorities, tokens",
    ),
    ("the servers' configuration (`run --config` has it)", "storage, listeners, TLS, timing, telemetry"),
    (
        "settings",
        "changes to the policy `default`, the tuning of mounts, autopilot, the options of audit devices, \
         every other option of the roles and keys below",
    ),
];

/// Folders of things that an inventory has only as settings.
const FOLDERS: [&str; 7] = [
    "auth/token/roles/",
    "identity/mfa/",
    "identity/oidc/role/",
    "identity/oidc/client/",
    "sys/policies/password/",
    "sys/policies/egp/",
    "sys/policies/rgp/",
];

/// The things of a cluster that are in its blueprint.
#[derive(Default)]
pub(super) struct Written(BTreeSet<(ResourceKind, String)>);

impl Written {
    pub fn add(&mut self, resource: &Resource) {
        self.0.insert((resource.kind, resource.full_path()));
    }

    fn has(&self, resource: &Resource) -> bool {
        let is_in_every_blueprint = match resource.kind {
            ResourceKind::Policy => matches!(resource.path.as_str(), "root" | "default"),
            ResourceKind::Auth => resource.plugin == "approle" && resource.full_path() == "approle",
            _ => false,
        };
        is_in_every_blueprint || self.0.contains(&(resource.kind, resource.full_path()))
    }
}

/// The comment for the top of the file. `nodes` is the number in the blueprint.
pub(super) fn comments(inventory: &Inventory, written: &Written, nodes: u8) -> String {
    let mut left: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    let mut add = |reason, what: String| left.entry(reason).or_default().push(what);
    for resource in inventory.things.iter().filter(|resource| !written.has(resource)) {
        add(omission_reason(resource), name(resource));
    }
    for (path, answer) in &inventory.answers {
        let is_named = !path.contains('?') && FOLDERS.iter().any(|folder| path.contains(folder));
        match answer.status {
            200 if is_named => add("further objects", path.clone()),
            403 => add(
                "what the token may not read, so it is not known what is missing there",
                path.replace("?list=true", ""),
            ),
            _ => {}
        }
    }
    for count in inventory.counts.iter().filter(|count| count.number != Some(0)) {
        let number = count.number.map_or("not counted".to_owned(), thousands);
        add(ALWAYS[0].0, format!("{} ({number})", count.what));
    }
    // The mounts are known from their tables.
    let cuts = inventory
        .unread
        .cuts
        .iter()
        .filter(|cut| !cut.before.ends_with("sys/auth/") && !cut.before.ends_with("sys/mounts/"));
    let cuts = cuts.map(|cut| format!("{}* after {}", cut.before, cut.last));
    let late = if inventory.unread.some_settings { Some("some settings and roles".to_owned()) } else { None };
    for unread in cuts.chain(inventory.unread.namespaces.clone()).chain(late) {
        add("what was not read, so it is not known what is missing there", unread);
    }
    if inventory.key_shares.is_none() {
        add(
            "the seal, which is replaced by unseal keys (a scenario can choose another)",
            "auto-unseal".to_owned(),
        );
    }
    if inventory.nodes != Some(nodes) {
        let voters = inventory.nodes.map_or("not known".to_owned(), |voters| voters.to_string());
        add("the number of nodes, for which an example is written", voters);
    }
    for (reason, what) in ALWAYS {
        what.split(", ").for_each(|what| add(reason, what.to_owned()));
    }
    left.values_mut().for_each(Vec::dedup);
    let listed: String =
        left.iter().map(|(reason, what)| format!("# - {reason}:\n{}", wrapped(what))).collect();
    format!("#\n# Left out:\n{listed}")
}

fn omission_reason(resource: &Resource) -> &'static str {
    match (resource.kind, resource.plugin.as_str()) {
        (ResourceKind::Namespace, _) => "namespaces",
        _ if !resource.namespace.is_empty() => "what is in namespaces",
        (ResourceKind::Mount, "kv" | "generic") => {
            "key-value engines without versions, or with special names"
        }
        (ResourceKind::Mount, "transit" | "pki") => "engines with special names",
        (ResourceKind::Mount, "database") => {
            "database engines but the first with a PostgreSQL connection and roles"
        }
        (ResourceKind::Mount, _) => "engines that no load uses, with all that is in them",
        (ResourceKind::Auth, _) => "auth methods but approle/, with all that is in them",
        (ResourceKind::Role, _) if resource.path.starts_with("auth/") => {
            "roles and users; the load logs in with its own"
        }
        (ResourceKind::Role, _) => "further roles of engines",
        (ResourceKind::Key, _) => "further encryption keys",
        (ResourceKind::Connection, _) => "further databases, or not PostgreSQL",
        (ResourceKind::Policy, _) => "policies without rules, or with special names",
        (ResourceKind::Audit, _) => "audit devices other than files, or with special names",
        (ResourceKind::Plugin, _) => "external plugins",
        (ResourceKind::Quota, _) => "quotas",
    }
}

fn name(resource: &Resource) -> String {
    let Resource { namespace, path, plugin, .. } = resource;
    match resource.kind {
        ResourceKind::Auth => format!("{namespace}auth/{path}/ ({plugin})"),
        ResourceKind::Mount | ResourceKind::Audit => format!("{namespace}{path}/ ({plugin})"),
        ResourceKind::Connection => format!("{namespace}{path} ({plugin})"),
        _ => resource.full_path(),
    }
}

fn wrapped(names: &[String]) -> String {
    let mut lines = vec![INDENT.to_owned()];
    for name in names {
        // A name with a line break would end the comment.
        let name = name.replace(|letter: char| letter.is_control() || letter.is_whitespace(), " ");
        match lines.last_mut() {
            Some(line) if line == INDENT || line.len() + name.len() < COLUMNS => {
                *line += &format!(" {name},")
            }
            _ => lines.push(format!("{INDENT} {name},")),
        }
    }
    format!("{}\n", lines.join("\n").trim_end_matches(','))
}
