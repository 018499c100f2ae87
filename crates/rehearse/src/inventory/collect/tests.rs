//! The inventory of a scripted server. Any request that could act fails the test.

use super::*;
use serde_json::{Value, json};
use vaultquake_client::testing::Scripted;
use vaultquake_model::SecretDigest;

fn list(keys: &[&str]) -> Value {
    json!({ "data": { "keys": keys } })
}

/// A cluster with secrets in folders, a mount without its plugin, and an external plugin. `value` is that of
/// one secret.
async fn server(value: &'static str) -> Scripted {
    Scripted::start(move |what, _| {
        let named = |name: &str| json!({ "name": name, "in": "path" });
        let get = |parameters: Value| json!({ "get": { "parameters": parameters } });
        let listed = json!([{ "name": "list", "in": "query", "required": true }]);
        Some(match what {
            "GET sys/health" => (200, json!({ "version": "1.21.1", "enterprise": false })),
            "GET sys/seal-status" => (200, json!({ "type": "shamir", "n": 5, "t": 3 })),
            "GET sys/plugins/catalog" => (
                200,
                json!({ "data": { "detailed": [
                    { "type": "secret", "name": "kv", "builtin": true },
                    { "type": "auth", "name": "approle", "builtin": true },
                    { "type": "secret", "name": "acme", "builtin": false, "version": "v1.2.0" },
                ]}}),
            ),
            "GET sys/mounts" => (
                200,
                json!({ "data": {
                    "secret/": { "type": "kv", "options": { "version": "2" } },
                    "cloud/": { "type": "aws", "options": null },
                    "own/": { "type": "acme", "options": null },
                    "sys/": { "type": "system" },
                }}),
            ),
            "GET sys/auth" => (200, json!({ "data": { "approle/": { "type": "approle" } } })),
            "GET sys/audit" => {
                (200, json!({ "data": { "file/": { "type": "file" }, "old/": { "type": "file" } } }))
            }
            "POST sys/audit-hash/file" => (200, json!({ "data": { "hash": "x" } })),
            "POST sys/audit-hash/old" => (400, json!({ "errors": ["unknown audit backend \"old/\""] })),
            "GET secret?help=1" | "GET auth/approle?help=1" | "GET own?help=1" => {
                (200, json!({ "help": "" }))
            }
            "GET cloud?help=1" => (404, json!({ "errors": ["no handler for route"] })),
            "GET sys/internal/specs/openapi" => (
                200,
                json!({ "paths": {
                    "/auth/approle/role/{role_name}": get(json!([named("role_name")])),
                    "/auth/approle/role": get(listed),
                    "/secret/data/{path}": get(json!([named("path")])),
                    "/own/config": get(json!([])),
                    "/own/launch": get(json!([])),
                    "/sys/policies/acl/{name}": get(json!([named("name")])),
                }}),
            ),
            "GET auth/approle/role?list=true" => (200, list(&["app"])),
            "GET auth/approle/role/app" => {
                (200, json!({ "data": { "token_ttl": 3600, "secret": "hunter2" } }))
            }
            "GET own/config" => (200, json!({ "data": { "address": "x" } })),
            "GET sys/policies/acl?list=true" => (200, list(&["app"])),
            "GET sys/policies/acl/app" => {
                (200, json!({ "data": { "name": "app", "policy": "path \"a\" {}" } }))
            }
            "GET secret/metadata?list=true" => (200, list(&["b", "a/", "gone"])),
            "GET secret/metadata/a?list=true" => (200, list(&["x%20y"])),
            "GET secret/data/b" => {
                (200, json!({ "data": { "data": { "k": value }, "metadata": { "version": 3 } } }))
            }
            "GET secret/data/a/x%2520y" => {
                (200, json!({ "data": { "data": { "k": "hunter2" }, "metadata": { "version": 1 } } }))
            }
            "GET secret/data/gone" => (404, json!({ "data": { "data": null } })),
            "GET identity/entity/id?list=true" => (200, list(&["1", "2"])),
            "GET sys/leases/lookup?list=true" => (200, list(&["database/"])),
            "GET sys/leases/lookup/database?list=true" => (200, list(&["1", "2", "3"])),
            _ if what.contains("launch") || !what.starts_with("GET ") => panic!("{what} could act"),
            _ => (404, json!({ "errors": [] })),
        })
    })
    .await
}

async fn taken(server: &Scripted, options: &Options) -> Inventory {
    take(&Client::new(&server.endpoint).unwrap(), options).await.unwrap()
}

#[tokio::test]
async fn everything_is_found_and_nothing_is_touched() {
    let inventory = taken(&server("hunter2").await, &Options::default()).await;
    assert_eq!((inventory.product.as_str(), inventory.server_version.as_str()), ("Vault", "1.21.1"));
    let state = |path: &str| &inventory.things.iter().find(|resource| resource.path == path).unwrap().state;
    assert_eq!(state("secret"), &ThingState::Works);
    assert_eq!(state("cloud"), &ThingState::WithoutPlugin);
    assert_eq!(state("secret/acme"), &ThingState::Works);
    assert_eq!(state("file"), &ThingState::Works);
    assert!(matches!(state("old"), ThingState::Stuck { .. }));
    let role = inventory.of_kind(ResourceKind::Role).next().unwrap();
    assert_eq!(
        (role.path.as_str(), role.settings["token_ttl"].as_u64()),
        ("auth/approle/role/app", Some(3600))
    );
    assert_eq!(inventory.of_kind(ResourceKind::Policy).count(), 1);
    let count = |what: &str| inventory.counts.iter().find(|count| count.what == what).unwrap().number;
    assert_eq!((count("entities"), count("groups"), count("leases")), (Some(2), Some(0), Some(3)));
    // The effect of this request in a third-party plugin is unknown.
    assert!(inventory.not_asked.iter().any(|left| left.what == "own/launch"), "{:?}", inventory.not_asked);
    assert!(!serde_json::to_string(&inventory).unwrap().contains("hunter2"));
}

#[tokio::test]
async fn secrets_are_compared_by_digests_with_the_key_of_the_rehearsal() {
    let options = Options::default();
    let secrets = |inventory: Inventory| inventory.secrets.into_iter().next().unwrap().digests;
    let first = secrets(taken(&server("hunter2").await, &options).await);
    let paths: Vec<&str> = first.iter().map(|secret| secret.path.as_str()).collect();
    assert_eq!(paths, ["a/x%20y", "b", "gone"]);
    // Equal values have equal digests, and a deleted one has none.
    assert_eq!(first[0].digest, first[1].digest);
    assert_eq!(first[2], SecretDigest { path: "gone".into(), digest: None });
    assert_eq!(secrets(taken(&server("hunter2").await, &options).await), first);
    assert_ne!(secrets(taken(&server("other").await, &options).await)[1], first[1]);
    assert_ne!(secrets(taken(&server("hunter2").await, &Options::default()).await), first);
}

#[tokio::test]
async fn limits_are_kept_and_reported() {
    let options = Options { secrets_max: 1, ..Options::default() };
    let inventory = taken(&server("x").await, &options).await;
    assert_eq!((inventory.secrets[0].digests.len(), inventory.secrets[0].is_cut), (1, true));
    assert!(taken(&server("x").await, &Options { secrets_max: 0, ..options }).await.secrets.is_empty());
}

#[tokio::test]
async fn in_a_large_response_only_a_setting_that_is_gone_is_reported() {
    let options = Options::default();
    let with = async |config: Value, last_ttl: u32| {
        let mut mounts: Value =
            (0..200).map(|n| (format!("m{n:03}/"), json!({ "type": "pki", "config": config }))).collect();
        mounts["m199/"]["config"]["max_ttl"] = last_ttl.into();
        let server = Scripted::start(move |what, _| {
            Some(match what {
                "GET sys/mounts" => (200, json!({ "data": mounts })),
                "GET sys/internal/specs/openapi" => {
                    (200, json!({ "paths": { "/sys/mounts": { "get": {} } } }))
                }
                _ => (200, json!({ "data": {} })),
            })
        });
        Some(taken(&server.await, &options).await)
    };
    let mut facts = vaultquake_model::rehearsal::testing::copy_facts();
    facts.before = with(json!({ "max_ttl": 60 }), 60).await;
    facts.control = None;
    facts.after = with(json!({ "added": true, "max_ttl": 60 }), 0).await;
    let findings = crate::verdict::judge(&facts, false).findings;
    let gone: Vec<_> = findings.iter().map(|it| &it.what).filter(|what| what.contains("is gone")).collect();
    assert_eq!(gone, ["A restriction that was set is gone: `m199//config/max_ttl` of sys/mounts."]);
}
