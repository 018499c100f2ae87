//! Which product and edition a running server is, from what it reports. This is decided here and nowhere else.

use serde_json::Value;

/// Fields of `sys/health` that OpenBao does not have. Vault has had the first since 1.16.
const ONLY_VAULT: [&str; 3] = ["enterprise", "clock_skew_ms", "removed_from_cluster"];

/// `vault` or `openbao`, from the body of `sys/health`; `None` if it does not show which.
///
/// OpenBao began with version 2. Vault has a version 2 as well, but it always has the field `enterprise`.
pub fn identify_product(health: &Value) -> Option<&'static str> {
    let version = health["version"].as_str().unwrap_or_default();
    if ONLY_VAULT.iter().any(|field| health.get(field).is_some()) || enterprise_edition(version).is_some() {
        return Some("vault");
    }
    let (major, _) = version.trim_start_matches('v').split_once('.')?;
    Some(if major.parse::<u32>().ok()? < 2 { "vault" } else { "openbao" })
}

/// The edition in a version of Vault Enterprise, such as `ent.hsm` in `1.21.1+ent.hsm`.
pub fn enterprise_edition(version: &str) -> Option<&str> {
    let (_, edition) = version.split_once('+')?;
    (edition.split('.').next() == Some("ent")).then_some(edition)
}

/// Whether the body of `sys/leader` is that of the active node. A server without high availability is always active.
pub fn is_active(leader: &Value) -> bool {
    leader["is_self"] == true || leader["ha_enabled"] == false
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn the_product_is_named_only_if_the_response_shows_it() {
        for (health, product) in [
            (json!({ "version": "1.15.6" }), Some("vault")),
            (json!({ "version": "0.11.6" }), Some("vault")),
            (json!({ "version": "2.0.1", "enterprise": false }), Some("vault")),
            (json!({ "version": "2.0.1+ent" }), Some("vault")),
            (json!({ "version": "", "enterprise": true }), Some("vault")),
            (json!({ "version": "2.0.1" }), Some("openbao")),
            (json!({ "version": "2.4.1+hsm" }), Some("openbao")),
            (json!({ "version": "" }), None),
            (json!({ "errors": ["permission denied"] }), None),
            (Value::Null, None),
        ] {
            assert_eq!(identify_product(&health), product, "{health}");
        }
    }

    #[test]
    fn what_is_known_of_a_release_concerns_its_enterprise_edition_too() {
        let server = |version: &str| crate::Server { product: "vault".into(), version: version.into() };
        for named in ["1.21", "1.21.1", "1.21.1+ent"] {
            assert!(server("1.21.1+ent").is_release("vault", named), "{named}");
        }
        assert!(!server("1.21.1").is_release("vault", "1.21.1+ent"));
    }

    #[test]
    fn the_edition_follows_the_plus() {
        let editions =
            ["1.21.1+ent", "1.19.3+ent.hsm.fips1403", "1.21.1", "2.4.1+hsm"].map(enterprise_edition);
        assert_eq!(editions, [Some("ent"), Some("ent.hsm.fips1403"), None, None]);
    }
}
