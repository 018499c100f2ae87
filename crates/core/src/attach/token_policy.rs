//! The policy that a token needs for runs on an attached cluster. Its rules follow the requests of
//! `bootstrap`, `runner`, `fault` and `watchdog`. If you add a request there, add its path here.

pub const POLICY: &str = include_str!("policy.hcl");

#[cfg(test)]
mod tests {
    use super::*;

    /// Path pattern and capabilities of every rule, as the server reads them.
    fn rules() -> Vec<(&'static str, &'static str)> {
        let rules = POLICY.lines().filter_map(|line| line.strip_prefix("path \"")?.split_once('"'));
        rules.collect()
    }

    /// Whether the most specific rule grants all of these capabilities.
    fn allows(path: &str, wanted: &[&str]) -> bool {
        let fits = |pattern: &str| match pattern.strip_suffix('*') {
            Some(prefix) => path.starts_with(prefix),
            None => path == pattern,
        };
        let best =
            rules().into_iter().filter(|(pattern, _)| fits(pattern)).max_by_key(|(pattern, _)| pattern.len());
        best.is_some_and(|(_, capabilities)| {
            wanted.iter().all(|capability| capabilities.contains(&format!("\"{capability}\"")))
        })
    }

    const ASKED: &[(&str, &[&str])] = &[
        ("auth/token/lookup-self", &["read"]),
        ("sys/storage/raft/autopilot/state", &["read"]),
        ("sys/storage/raft/autopilot/configuration", &["read"]),
        ("sys/ha-status", &["read"]),
        ("sys/mounts/vq-0a1b2c-secret", &["update", "delete"]),
        ("sys/mounts/vq-0a1b2c-pki/tune", &["update"]),
        ("vq-0a1b2c-secret/data/tenants/a", &["create", "read", "update"]),
        ("sys/auth/vq-0a1b2c-approle", &["update", "delete", "sudo"]),
        ("auth/vq-0a1b2c-approle/role", &["list"]),
        ("sys/policies/acl/vq-0a1b2c-tenant", &["update", "delete"]),
        ("sys/audit/vq-0a1b2c-audit", &["update", "delete", "sudo"]),
        ("sys/leases/lookup/auth/vq-0a1b2c-approle/login", &["list", "sudo"]),
        ("sys/leases/revoke-prefix/vq-0a1b2c-database/creds/app", &["update", "sudo"]),
        ("sys/leases/revoke-prefix/auth/token/create/vq-0a1b2c-vq-storm-f1", &["update", "sudo"]),
        ("identity/entity/name/vq-client-1", &["read", "update", "delete"]),
        ("identity/entity-alias", &["update"]),
        ("identity/entity-alias/id/0a1b2c", &["delete"]),
        ("sys/seal", &["update", "sudo"]),
        ("sys/step-down", &["update", "sudo"]),
    ];

    #[test]
    fn every_request_of_a_run_is_allowed() {
        for (path, wanted) in ASKED {
            assert!(allows(path, wanted), "{path}");
        }
    }

    #[test]
    fn mounts_logins_and_policies_of_others_cannot_be_written() {
        for path in [
            "secret/data/a",
            "sys/mounts/secret",
            "sys/auth/userpass",
            "sys/policies/acl/admin",
            "sys/audit/main",
        ] {
            assert!(!allows(path, &[]), "{path}");
        }
        assert!(!allows("sys/mounts", &["update"]) && !allows("sys/audit", &["update"]));
    }
}
