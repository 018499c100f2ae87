//! Settings whose values are kept, because a blueprint or a warning needs them. None of them can be a secret.

use vaultquake_model::ResourceKind::{self, Connection, Key, Policy, Quota, Role};

const LOGIN: [&str; 10] = [
    "token_policies",
    "token_ttl",
    "token_max_ttl",
    "token_period",
    "token_type",
    "role_type",
    "bound_audiences",
    "bind_secret_id",
    "secret_id_ttl",
    "secret_id_num_uses",
];

/// For the part of a path below its mount: what it shows, and the names of the fields to keep.
pub(super) fn kept(plugin: &str, rest: &str) -> Option<(ResourceKind, &'static [&'static str])> {
    let (folder, name) = rest.rsplit_once('/')?;
    if name.is_empty() {
        return None;
    }
    Some(match (plugin, folder) {
        ("system", "policies/acl") => (Policy, &["policy"]),
        ("system", "quotas/rate-limit" | "quotas/lease-count") => {
            (Quota, &["path", "rate", "interval", "max_leases"])
        }
        ("transit", "keys") => {
            (Key, &["type", "latest_version", "min_decryption_version", "exportable", "derived"])
        }
        ("pki", "roles") => (
            Role,
            &[
                "ttl",
                "max_ttl",
                "allowed_domains",
                "allow_bare_domains",
                "allow_subdomains",
                "allow_any_name",
            ],
        ),
        ("database", "config") => (Connection, &["plugin_name", "plugin_version", "allowed_roles"]),
        ("database", "roles") => (Role, &["db_name", "default_ttl", "max_ttl", "creation_statements"]),
        ("database", "static-roles") => (Role, &["db_name", "rotation_period"]),
        ("ssh", "roles") => (Role, &["key_type", "ttl", "max_ttl"]),
        ("approle" | "jwt" | "oidc" | "kubernetes", "role") => (Role, &LOGIN),
        ("userpass" | "ldap" | "radius", "users") => (Role, &LOGIN),
        ("cert", "certs") => (Role, &LOGIN),
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn roles_and_policies_are_recognised_and_their_parts_are_not() {
        assert_eq!(kept("approle", "role/app").map(|(kind, _)| kind), Some(Role));
        assert_eq!(kept("approle", "role/app/role-id"), None);
        assert_eq!(kept("system", "policies/acl/app").map(|(kind, _)| kind), Some(Policy));
        assert_eq!(kept("database", "config/main").map(|(kind, _)| kind), Some(Connection));
        assert_eq!(kept("kv", "roles/app"), None);
    }
}
