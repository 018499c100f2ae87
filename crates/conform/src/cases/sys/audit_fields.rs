//! The fields of an audit entry that the documents show.

use super::audit_log::is_hash;
use crate::predicates::is_time;
use crate::{CaseContext, Cases, Checked, Response, Source};
use serde_json::{Value, json};

/// The length of an id, which is a UUID.
const UUID_CHARS: usize = 36;

pub fn register(cases: &mut Cases) {
    request(cases);
    auth(cases);
    response(cases);
}

fn request(cases: &mut Cases) {
    let source = Source::Workflow;
    cases.add("sys/audit/time", source, "an entry contains the time of its event", |ctx| async move {
        let before = jiff::Timestamp::now();
        let read = read(&ctx).await?;
        // The server uses the same clock. One second allows for rounding.
        read.that("/time", "is the time of the request", |time| {
            let time = time.as_str().and_then(|time| time.parse::<jiff::Timestamp>().ok());
            time.is_some_and(|time| {
                (before.as_second() - 1..=jiff::Timestamp::now().as_second() + 1).contains(&time.as_second())
            })
        })?;
        Ok(())
    });
    let meaning = "the path and the operation of a request are readable";
    cases.add("sys/audit/path-and-operation-readable", source, meaning, |ctx| async move {
        let read = read(&ctx).await?;
        let path = |path: &Value| path.as_str().is_some_and(|path| path.ends_with("kv/data/openai"));
        read.has("/request/operation", "read")?.that("/request/path", "ends with kv/data/openai", path)?;
        Ok(())
    });
    let meaning = "the client's address is readable";
    cases.add("sys/audit/remote-address-readable", source, meaning, |ctx| async move {
        read(&ctx).await?.has("/request/remote_address", "127.0.0.1")?;
        Ok(())
    });
    cases.add("sys/audit/request-id-unique", source, "each request has a unique id", |ctx| async move {
        let (audited, kv) = ctx.audited_kv2().await?;
        for secret in ["a", "b"] {
            audited.root.quietly().get(&kv.data(secret)).await?.is(404)?;
        }
        let one = audited.pair("read", &kv.data("a")).await?.1.text("/request/id")?;
        let other = audited.pair("read", &kv.data("b")).await?.1;
        other.that("/request/id", "is a different id", |id| {
            id.as_str().is_some_and(|id| id != one && id.len() == UUID_CHARS)
        })?;
        Ok(())
    });
    let meaning = "the token and the accessor in the request are hashed";
    cases.add("sys/audit/request-token-hashed", source, meaning, |ctx| async move {
        let read = read(&ctx).await?;
        read.that("/request/client_token", "is hashed", is_hash)?;
        read.that("/request/client_token_accessor", "is hashed", is_hash)?;
        Ok(())
    });
    let meaning = "the request entry of a read contains no data";
    cases.add("sys/audit/read-has-no-data", source, meaning, |ctx| async move {
        read(&ctx).await?.has("/request/operation", "read")?.lacks("/request/data")?;
        Ok(())
    });
    let meaning = "the request entry of a write contains hashed values and readable field names";
    cases.add("sys/audit/written-values-hashed", source, meaning, |ctx| async move {
        let (audited, kv) = ctx.audited_kv2().await?;
        kv.quiet_put("openai", json!({ "api_key": "sk-proj-1", "organization": "org-1" })).await?;
        let (request, _) = audited.pair("create", &kv.data("openai")).await?;
        request.that("/request/data/data/api_key", "is hashed", is_hash)?;
        request.that("/request/data/data/organization", "is hashed", is_hash)?;
        Ok(())
    });
}

fn auth(cases: &mut Cases) {
    let source = Source::Workflow;
    let meaning = "the client's token and accessor are hashed";
    cases.add("sys/audit/token-and-accessor-hashed", source, meaning, |ctx| async move {
        let read = read(&ctx).await?;
        read.that("/auth/client_token", "is hashed", is_hash)?.that(
            "/auth/accessor",
            "is hashed",
            is_hash,
        )?;
        Ok(())
    });
    let meaning = "the client's display name and policies are readable";
    cases.add("sys/audit/policies-readable", source, meaning, |ctx| async move {
        let read = read(&ctx).await?;
        read.has("/auth/display_name", "token-workflow")?;
        let has_only_its_policies = |policies: &Value| {
            policies.as_array().is_some_and(|policies| {
                policies.len() == 1 && policies[0].as_str().is_some_and(|name| name.ends_with("-read"))
            })
        };
        read.that("/auth/policies", "is the token's policy", has_only_its_policies)?;
        read.that("/auth/token_policies", "is the token's policy", has_only_its_policies)?;
        Ok(())
    });
    let meaning = "the client's metadata is readable: its role and service account";
    cases.add("sys/audit/metadata-readable", source, meaning, |ctx| async move {
        let read = read(&ctx).await?;
        read.has("/auth/metadata/role", "workflow-service")?;
        read.has("/auth/metadata/service_account_name", "workflow-service")?;
        Ok(())
    });
    let meaning = "the client's tenant and token type are readable";
    cases.add("sys/audit/tenant-readable", Source::AlphaPulse, meaning, |ctx| async move {
        let read = read(&ctx).await?;
        read.has("/auth/metadata/tenant_id", "00000000-0000-0000-0000-000000000001")?;
        read.has("/auth/token_type", "service")?;
        Ok(())
    });
}

fn response(cases: &mut Cases) {
    let source = Source::Workflow;
    let meaning = "the response entry of a read contains hashed values";
    cases.add("sys/audit/read-values-hashed", source, meaning, |ctx| async move {
        read(&ctx).await?.that("/response/data/data/api_key", "is hashed", is_hash)?;
        Ok(())
    });
    let meaning = "the response entry of a read shows the secret's version and whether it is destroyed";
    cases.add("sys/audit/version-readable", source, meaning, |ctx| async move {
        let read = read(&ctx).await?;
        read.has("/response/data/metadata/version", 1)?.has("/response/data/metadata/destroyed", false)?;
        Ok(())
    });
    let meaning = "the response entry of a read shows when the secret was created";
    cases.add("sys/audit/created-time-readable", source, meaning, |ctx| async move {
        read(&ctx).await?.that("/response/data/metadata/created_time", "is a time", is_time)?;
        Ok(())
    });
    let meaning =
        "the response entry of a read shows an empty deletion time for a secret that is not deleted";
    cases.add("sys/audit/deletion-time-readable", source, meaning, |ctx| async move {
        read(&ctx).await?.has("/response/data/metadata/deletion_time", "")?;
        Ok(())
    });
    let meaning = "a response entry contains the status, which is 200 for a successful read";
    cases.add("sys/audit/status-in-response", Source::AlphaPulse, meaning, |ctx| async move {
        read(&ctx).await?.has("/response/status", 200)?;
        Ok(())
    });
}

/// The response entry for a read of `openai`, by a token like those in the documents.
async fn read(ctx: &CaseContext) -> Checked<Response> {
    let (audited, kv) = ctx.audited_kv2().await?;
    kv.quiet_put("openai", json!({ "api_key": "sk-proj-1" })).await?;
    let rules = format!("path \"{}\" {{ capabilities = [\"read\"] }}", kv.data("openai"));
    let policy = audited.root.policy("read", &rules).await?;
    let body = json!({
        "policies": [policy],
        "no_default_policy": true,
        "display_name": "workflow",
        "meta": {
            "role": "workflow-service",
            "service_account_name": "workflow-service",
            "tenant_id": "00000000-0000-0000-0000-000000000001",
        },
    });
    let quiet = audited.root.quietly();
    let token = quiet.post("auth/token/create", body).await?.text("/auth/client_token")?;
    quiet.as_token(&token).get(&kv.data("openai")).await?.is(200)?;
    Ok(audited.pair("read", &kv.data("openai")).await?.1)
}
