//! Finds out whether a response belongs to the requested secret, for requests whose values are not in the
//! history. Each secret of the load names its key in the field `api_key`, and in a few digits of its value.

use crate::keyspace::Keyspace;
use serde_json::Value;
use vaultquake_client::RawResponse;
use vaultquake_model::ForeignContent;

/// The content of the field `api_key`.
pub fn api_key(key: u32) -> String {
    format!("key-{key}")
}

/// The field `data` of a response; null if it has none.
pub fn data_of(response: &RawResponse) -> Value {
    let mut body: Value = serde_json::from_slice(&response.body).unwrap_or_default();
    body.get_mut("data").map(Value::take).unwrap_or_default()
}

/// `response` answers a read of the secret `key`, in either version of KV.
pub fn foreign_secret(keys: &Keyspace, response: &RawResponse, key: u32) -> Option<ForeignContent> {
    let data = data_of(response);
    let secret = if keys.keeps_versions() { &data["data"] } else { &data };
    let is_own = secret["api_key"] == api_key(key)
        && secret["api_secret"].as_str().is_some_and(|value| keys.is_value_of(key, value));
    match secret {
        Value::Null if response.status == 200 => Some(ForeignContent::NoSecret),
        Value::Null => None,
        _ if is_own => None,
        _ => Some(ForeignContent::Secret),
    }
}

/// `response` lists the folder of the secret `key`. `other` judges the names that are no key of the load.
pub fn foreign_name(
    keys: &Keyspace,
    response: &RawResponse,
    key: u32,
    other: impl Fn(&str) -> Option<ForeignContent>,
) -> Option<ForeignContent> {
    let data = data_of(response);
    let folder = keys.below_mount(key, "");
    let names = data["keys"].as_array()?.iter().filter_map(Value::as_str);
    let found =
        names.filter_map(|name| match name.strip_prefix("vq-").and_then(|number| number.parse().ok()) {
            Some(listed) if keys.below_mount(listed, "") == folder => None,
            Some(_) => Some(ForeignContent::NameOfOtherFolder),
            None => other(name),
        });
    // The scenario may have written an unknown name itself, so that must not hide the others.
    found.min_by_key(|content| *content == ForeignContent::UnknownName)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::KeyspacePlan;
    use ForeignContent::*;
    use serde_json::json;
    use vaultquake_cluster::backend::TenantAccess;

    fn keys() -> Keyspace {
        let tenants = ["a", "b"].map(|id| TenantAccess { tenant_id: id.into(), ..TenantAccess::default() });
        Keyspace::new(KeyspacePlan { shared: 20, cas: 0 }, "kv".into(), tenants.into(), "canary".into())
    }

    fn response(status: u16, data: Value) -> RawResponse {
        RawResponse { status, headers: Default::default(), body: json!({ "data": data }).to_string().into() }
    }

    #[test]
    fn a_secret_has_the_name_and_a_whole_value_of_its_key() {
        for keys in [keys(), keys().with_value_size(100)] {
            let own = keys.fresh_value_for(1);
            for (name, value, expected) in [
                ("key-1", own.clone(), None),
                ("key-10", own.clone(), Some(Secret)),
                ("key-1", keys.fresh_value_for(3), Some(Secret)),
                ("key-1", own[..own.len() - 1].to_owned(), Some(Secret)),
                ("key-1", own[..own.len() - 2].to_owned() + "ü", Some(Secret)),
                ("key-1", own.replace("canary", "canarz"), Some(Secret)),
            ] {
                let response = response(200, json!({ "data": { "api_key": name, "api_secret": value } }));
                assert_eq!(foreign_secret(&keys, &response, 1), expected, "{name} {value}");
            }
        }
        let without = |status| foreign_secret(&keys(), &response(status, json!({ "data": null })), 1);
        assert_eq!((without(404), without(200)), (None, Some(NoSecret)));
    }

    #[test]
    fn a_list_has_only_the_keys_of_its_folder() {
        for (names, expected) in [
            (json!(["vq-1", "vq-3", "vq-101"]), None),
            (json!(["vq-1", "mine"]), Some(UnknownName)),
            (json!(["mine", "vq-2"]), Some(NameOfOtherFolder)),
        ] {
            let response = response(200, json!({ "keys": names }));
            assert_eq!(foreign_name(&keys(), &response, 1, |_| Some(UnknownName)), expected, "{names}");
        }
    }
}
