//! Paths that an inventory skips: those with side effects, with secrets, or with data that is read elsewhere.
//!
//! Built-in plugins are known, so all their other paths are read. The effect of a GET in any other plugin is
//! unknown, so only its configuration and its roles are read.

use vaultquake_model::{Resource, ResourceKind};

/// Built-in plugins of which every path is known.
const KNOWN: [&str; 16] = [
    "approle",
    "cert",
    "database",
    "identity",
    "jwt",
    "kerberos",
    "kubernetes",
    "ldap",
    "oidc",
    "pki",
    "radius",
    "ssh",
    "system",
    "totp",
    "transit",
    "userpass",
];

/// Parts of paths that are skipped, each with the reason.
const PARTS: [(&str, &str); 32] = [
    ("cubbyhole/", "belongs to one token"),
    ("auth/token/accessors", "tokens come and go"),
    ("auth/token/lookup", "describes the token that asks"),
    ("identity/entity", "only counted"),
    ("identity/alias", "only counted"),
    ("identity/persona", "only counted"),
    ("identity/lookup", "only counted"),
    ("sys/leases", "only counted"),
    ("sys/raw", "the store itself"),
    ("sys/internal/", "repeats other answers"),
    ("sys/storage/raft/configuration", "shows the leader"),
    ("sys/replication", "changes all the time"),
    ("sys/in-flight-req", "changes all the time"),
    ("sys/wrapping", "needs a wrapped token"),
    ("sys/generate-root", "a procedure of operators"),
    ("sys/rekey", "a procedure of operators"),
    ("sys/rotate/", "a procedure of operators"),
    ("sys/key-status", "counts encryptions"),
    ("sys/plugins/catalog", "listed as plugins"),
    ("/ocsp", "needs a certificate"),
    ("/acme/", "belongs to ACME clients"),
    ("/export/", "contains private keys"),
    ("/backup/", "contains private keys"),
    ("/byok-export/", "contains private keys"),
    ("/.well-known/keys", "changes all the time"),
    ("/tidy-status", "changes all the time"),
    ("/static-creds/", "contains a password"),
    ("/creds/", "creates a credential"),
    ("/code/", "creates a code"),
    ("/oidc/callback", "ends a login"),
    ("/oidc/poll", "ends a login"),
    ("/check-out", "hands out an account"),
];

/// Why the paths of a template are skipped.
pub(super) fn skip_reason(template: &str, mounts: &[Resource]) -> Option<&'static str> {
    let is_there =
        |part: &str| if part.starts_with('/') { template.contains(part) } else { template.starts_with(part) };
    if let Some((_, reason)) = PARTS.iter().find(|(part, _)| is_there(part)) {
        return Some(reason);
    }
    let mount = mounts.iter().filter_map(|mount| Some((mount, below(mount, template)?)));
    let (mount, rest) = mount.max_by_key(|(mount, _)| mount.path.len())?;
    match mount.plugin.as_str() {
        "kv" | "generic" if rest != "config" => Some("secrets are compared by themselves"),
        "kv" | "generic" => None,
        "terraform" if rest == "config" => Some("Vault panics if the engine was never configured"),
        "pki" if rest.starts_with("cert") => Some("only counted"),
        "pki" if rest.contains("crl") && !rest.starts_with("config/") => Some("changes all the time"),
        plugin if KNOWN.contains(&plugin) && !is_other_secrets_engine(mount) => None,
        _ => {
            let named = rest.split('/').rfind(|part| !part.starts_with('{')).unwrap_or_default();
            let is_configuration = rest.split('/').next() == Some("config") && !rest.contains("rotate");
            let is_harmless = is_configuration || matches!(named, "role" | "roles");
            if is_harmless { None } else { Some("nobody knows what this question does in a plugin") }
        }
    }
}

/// Some names belong to a harmless auth method and to a secrets engine that acts on the world.
fn is_other_secrets_engine(mount: &Resource) -> bool {
    mount.kind == ResourceKind::Mount && matches!(mount.plugin.as_str(), "kubernetes" | "ldap")
}

/// Settings of single roles repeat what the role itself says, so a few of them are enough.
pub(super) fn names_max(template: &str) -> usize {
    if template.ends_with('}') { usize::MAX } else { 3 }
}

/// The rest of a path below a mount or an auth method.
pub(super) fn below<'p>(mount: &Resource, path: &'p str) -> Option<&'p str> {
    let path = match mount.kind {
        ResourceKind::Auth => path.strip_prefix("auth/")?,
        ResourceKind::Mount => path,
        _ => return None,
    };
    path.strip_prefix(&mount.path)?.strip_prefix('/')
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeMap;
    use vaultquake_model::ThingState;

    fn mount(kind: ResourceKind, path: &str, plugin: &str) -> Resource {
        Resource {
            kind,
            namespace: String::new(),
            path: path.into(),
            plugin: plugin.into(),
            plugin_version: None,
            settings: BTreeMap::new(),
            state: ThingState::Works,
        }
    }

    #[test]
    fn questions_that_act_or_show_secrets_are_left_out() {
        let mounts = [
            mount(ResourceKind::Mount, "secret", "kv"),
            mount(ResourceKind::Mount, "secret/pki", "pki"),
            mount(ResourceKind::Mount, "cloud", "aws"),
            mount(ResourceKind::Mount, "db", "database"),
            mount(ResourceKind::Mount, "ldap", "ldap"),
            mount(ResourceKind::Auth, "ldap", "ldap"),
            mount(ResourceKind::Auth, "cert", "cert"),
        ];
        for template in [
            "secret/data/{path}",
            "cloud/creds/{name}",
            "cloud/sts/{name}",
            "cloud/roles/{name}/token",
            "db/creds/{name}",
            "db/static-creds/{name}",
            "ldap/library/{name}/check-out",
            "ldap/library/{name}",
            "secret/pki/cert/{serial}",
            "secret/pki/issuer/{issuer_ref}/crl",
        ] {
            assert!(skip_reason(template, &mounts).is_some(), "{template}");
        }
        for template in [
            "secret/config",
            "secret/pki/roles/{name}",
            "cloud/config/root",
            "cloud/roles/{name}",
            "db/roles/{name}",
            "secret/pki/config/crl",
            "auth/ldap/groups/{name}",
            "auth/cert/certs/{name}",
            "sys/policies/acl/{name}",
        ] {
            assert_eq!(skip_reason(template, &mounts), None, "{template}");
        }
    }
}
