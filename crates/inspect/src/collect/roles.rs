//! The TTLs of the roles with which machines log in.

use crate::collect::reader::{Failure, Reader, Source};
use crate::collect::responses::{entries, items, span};
use crate::intake::running::RoleRecord;
use serde_json::Value;
use vaultquake_client::url_path::percent_encode;
use vaultquake_model::{Fill, Span};

const ROLES_MAX: usize = 100;
/// These keep their roles below `role/`.
const METHODS: [&str; 8] = ["approle", "kubernetes", "jwt", "oidc", "aws", "azure", "gcp", "alicloud"];

/// `methods` and `config` are the responses of `sys/auth` and of the sanitized configuration.
pub async fn read(
    reader: &mut Reader<'_>,
    source: &Source,
    methods: &Value,
    config: &Value,
) -> Vec<RoleRecord> {
    let mut roles = Vec::new();
    for (mount, method) in
        entries(methods).filter(|(_, method)| METHODS.iter().any(|kind| method["type"] == *kind))
    {
        let folder = percent_encode(&format!("auth/{mount}role"));
        let list = format!("{folder}?list=true&limit={}", ROLES_MAX + 1);
        let reading = async {
            for name in items(&reader.try_read(source, &list, Value::is_object).await?["keys"]) {
                if roles.len() == ROLES_MAX {
                    return Err(Failure::LimitReached);
                }
                let path = format!("{folder}/{}", percent_encode(name.as_str().unwrap_or_default()));
                let role = reader.try_read(source, &path, Value::is_object).await?;
                let has_leases = has_leases(&role, &method["config"]);
                roles.push(RoleRecord {
                    path,
                    token_ttl: token_ttl(&role, &method["config"], config),
                    has_leases,
                });
            }
            Ok(())
        };
        match reading.await {
            Ok(()) | Err(Failure::Status(404)) => {}
            Err(Failure::LimitReached) => {
                reader.note("further roles", &format!("the limit was reached after {}", roles.len()), false);
                break;
            }
            Err(failure) => reader.note_failure(&folder, failure),
        }
    }
    roles
}

fn has_leases(role: &Value, mount: &Value) -> bool {
    match mount["token_type"].as_str() {
        Some("service") => true,
        Some("batch") => false,
        Some("default-batch") => role["token_type"] == "service",
        _ => role["token_type"] != "batch",
    }
}

fn token_ttl(role: &Value, mount: &Value, config: &Value) -> Option<Span> {
    let inherited =
        |key: &str| span(&mount[key]).or(span(&config[key])).or(config.is_object().then_some(Fill::TTL_MAX));
    let wanted =
        span(&role["token_period"]).or(span(&role["token_ttl"])).or(inherited("default_lease_ttl"))?;
    let limits =
        [span(&role["token_max_ttl"]), span(&role["token_explicit_max_ttl"]), inherited("max_lease_ttl")];
    Some(limits.into_iter().flatten().fold(wanted, Span::min))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_role_inherits_its_ttl_and_its_limit() {
        let ttl = |role, mount, config| token_ttl(&role, &mount, &config).map(|ttl| ttl.to_string());
        assert_eq!(ttl(json!({ "token_ttl": 0 }), json!({}), json!({})).unwrap(), "32d");
        assert_eq!(ttl(json!({}), json!({ "default_lease_ttl": 60 }), json!({})).unwrap(), "1m");
        assert_eq!(
            ttl(json!({ "token_ttl": 900 }), json!({}), json!({ "max_lease_ttl": 60 })).unwrap(),
            "1m"
        );
        assert_eq!(ttl(json!({}), json!({}), Value::Null), None);
    }
}
