//! Each secret of the load names its key in the field `api_key`. That shows whose secret a response contains,
//! also for reads whose values are not in the history.

use serde_json::Value;
use vaultquake_client::RawResponse;
use vaultquake_model::ForeignContent;

/// The content of the field `api_key`.
pub fn api_key(key: u32) -> String {
    format!("key-{key}")
}

/// `response` answers a read of the secret `key`, in either version of KV.
pub fn foreign_secret(response: &RawResponse, key: u32) -> Option<ForeignContent> {
    let body: Value = serde_json::from_slice(&response.body).ok()?;
    let found = body.pointer("/data/data/api_key").or_else(|| body.pointer("/data/api_key"))?;
    if *found != api_key(key) { Some(ForeignContent::Secret) } else { None }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn only_the_name_of_another_key_is_foreign() {
        for (body, is_foreign) in [
            (json!({ "data": { "data": { "api_key": "key-1" } } }), false),
            (json!({ "data": { "data": { "api_key": "key-10" } } }), true),
            (json!({ "data": { "api_key": "key-2" } }), true),
            (json!({ "data": { "data": null } }), false),
            (json!({ "errors": ["permission denied"] }), false),
        ] {
            let response =
                RawResponse { status: 200, headers: Default::default(), body: body.to_string().into() };
            assert_eq!(foreign_secret(&response, 1).is_some(), is_foreign, "{body}");
        }
    }
}
