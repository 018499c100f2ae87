//! Creates the secret engines of a blueprint, and the keys, roles and authorities in them, where they are
//! missing.

use super::BootstrapError;
use reqwest::Method;
use serde_json::{Value, json};
use std::time::Duration;
use vaultquake_client::Client;
use vaultquake_model::{Engine, Kv, Mount, Pki, Span};

/// Enables the engine and sets it up. Returns a remark for the progress line if the engine existed before.
pub(super) async fn enable(
    operator: &Client,
    path: &str,
    wanted: &Mount,
) -> Result<&'static str, BootstrapError> {
    let was_there = mount(operator, path, &wanted.engine).await?;
    match &wanted.engine {
        _ if wanted.empty => {}
        Engine::Kv(Kv { version: 2, .. }) if !was_there => wait_for_kv(operator, path).await?,
        // A database engine is connected later, and only if the run has a database.
        Engine::Kv(_) | Engine::Database(_) => {}
        Engine::Transit { key } => make_transit_key(operator, path, key).await?,
        Engine::Pki(pki) => make_authority(operator, path, pki).await?,
    }
    Ok(if was_there { " (existed already)" } else { "" })
}

/// Returns whether the engine existed already.
async fn mount(operator: &Client, path: &str, engine: &Engine) -> Result<bool, BootstrapError> {
    let version = match engine {
        Engine::Kv(kv) => Some(kv.version.to_string()),
        _ => None,
    };
    let mounts = operator.get("sys/mounts").await?;
    let there = &mounts.body["data"][format!("{path}/")];
    if !there.is_null() {
        let same_version =
            version.is_none_or(|version| there["options"]["version"].as_str() == Some(&version));
        if there["type"] == engine.name() && same_version {
            return Ok(true);
        }
        let problem = format!("{path}/ is already mounted with another engine or version: {}", there["type"]);
        return Err(BootstrapError::Unexpected(problem));
    }
    let mut body = json!({ "type": engine.name() });
    if let Some(version) = version {
        body["options"] = json!({ "version": version });
    }
    operator.post(&format!("sys/mounts/{path}"), body).await?;
    Ok(false)
}

/// A new KV v2 mount returns 400 until it has upgraded itself.
async fn wait_for_kv(operator: &Client, path: &str) -> Result<(), BootstrapError> {
    vaultquake_client::wait_until(
        "the KV v2 mount is ready",
        Duration::from_secs(10),
        Duration::from_millis(10),
        async || operator.get(&format!("{path}/config")).await.map_err(String::from),
    )
    .await?;
    Ok(())
}

/// If the key exists, the server leaves it unchanged.
async fn make_transit_key(operator: &Client, path: &str, key: &str) -> Result<(), BootstrapError> {
    operator.post(&format!("{path}/keys/{key}"), json!({})).await?;
    let config = json!({
        "min_decryption_version": 1,
        "min_encryption_version": 0,
        "deletion_allowed": false,
        "exportable": false,
        "allow_plaintext_backup": false,
    });
    operator.post(&format!("{path}/keys/{key}/config"), config).await?;
    Ok(())
}

async fn make_authority(operator: &Client, path: &str, pki: &Pki) -> Result<(), BootstrapError> {
    let tune = json!({ "max_lease_ttl": seconds(pki.ca_ttl) });
    operator.post(&format!("sys/mounts/{path}/tune"), tune).await?;
    // The server returns 404 if there is no issuer.
    let issuers = operator.call(Method::GET, &format!("{path}/issuers?list=true"), None).await?;
    if issuers.status == 404 {
        let ca = json!({ "common_name": pki.ca_name, "ttl": seconds(pki.ca_ttl) });
        operator.post(&format!("{path}/root/generate/internal"), ca).await?;
    }
    let role = json!({
        "allowed_domains": pki.domain,
        "allow_bare_domains": true,
        "allow_subdomains": false,
        "ttl": seconds(pki.ttl),
        "max_ttl": seconds(pki.max_ttl),
    });
    operator.post(&format!("{path}/roles/{}", pki.role), role).await?;
    Ok(())
}

pub(super) fn seconds(span: Span) -> Value {
    format!("{}s", span.0.as_secs()).into()
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_client::testing::Scripted;
    use vaultquake_model::Span;

    #[tokio::test]
    async fn an_authority_that_exists_is_not_created_again() {
        for (issuers, made) in [(404, 1), (200, 0)] {
            let server = Scripted::start(move |what, _| {
                Some(match what {
                    "GET sys/mounts" => (200, json!({ "data": { "pki/": { "type": "pki" } } })),
                    "GET pki/issuers?list=true" => (issuers, json!({})),
                    _ => (200, json!({})),
                })
            })
            .await;
            let pki = Pki { role: "service".into(), ca_ttl: Span::from_secs(60), ..Pki::default() };
            let client = Client::new(&server.endpoint).unwrap();
            let wanted = Mount { path: "pki".into(), empty: false, engine: Engine::Pki(pki) };
            let done = enable(&client, "pki", &wanted).await.unwrap();
            assert_eq!(done, " (existed already)");
            assert_eq!(server.count("POST pki/root/generate/internal"), made);
            assert_eq!(server.count("POST pki/roles/service"), 1);
        }
    }

    #[tokio::test]
    async fn another_engine_at_the_path_is_refused() {
        let mounts = json!({ "data": { "transit/": { "type": "kv" } } });
        let server = Scripted::start(move |_, _| Some((200, mounts.clone()))).await;
        let client = Client::new(&server.endpoint).unwrap();
        let wanted =
            Mount { path: "transit".into(), empty: false, engine: Engine::Transit { key: "k".into() } };
        let error = enable(&client, "transit", &wanted).await.unwrap_err();
        assert!(error.to_string().contains("already mounted with another engine"), "{error}");
    }
}
