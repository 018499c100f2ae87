//! Writes what a line of the load says about its request and the size of its values.

use serde_json::{Value, json};
use vaultquake_model::LoadOptions;

/// `, key: value` for each. JSON is YAML, if a space follows each colon.
pub(super) fn keys(options: &LoadOptions) -> Result<String, String> {
    let mut keys = vec![
        ("name", json!(options.name)),
        ("size", json!(options.size)),
        ("token_ttl", json!(options.token_ttl.map(|ttl| ttl.to_string()))),
    ];
    if let Some(request) = &options.request {
        if request.is_redacted {
            return Err("run folders do not keep the bodies of its requests".into());
        }
        let setup = request.setup.iter().map(|setup| match &setup.data {
            Value::Null => json!({ "write": setup.write }),
            _ => json!(setup),
        });
        keys.extend([
            ("method", json!(request.method)),
            ("path", json!(request.path)),
            ("body", request.body.clone()),
            ("as", json!(request.bearer)),
            ("status", json!(request.statuses)),
            ("returns", json!(request.returns)),
            ("setup", setup.collect()),
        ]);
    }
    keys.retain(|(_, value)| !value.is_null() && *value != json!([]));
    let in_one_line =
        |value: &Value| format!("{value:#}").lines().map(str::trim).collect::<Vec<_>>().join(" ");
    Ok(keys.iter().map(|(key, value)| format!(", {key}: {}", in_one_line(value))).collect())
}
