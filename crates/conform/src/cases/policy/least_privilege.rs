//! Least privilege: the policies of the documents' other services.

use super::documented_policies::{AUDIT, CONSCIOUSNESS_ENGINE, LLM_AGENT, NOTIFICATION, WORKFLOW_CI};
use crate::{CaseContext, Cases, Checked, Source};
use serde_json::json;

const SOURCE: Source = Source::Workflow;

/// Expects that the policy allows reading `allowed` and refuses `refused`.
async fn reads_only(ctx: &CaseContext, rules: &str, allowed: &[&str], refused: &[&str]) -> Checked {
    let kv = ctx.kv2_at("secret").await?;
    for secret in allowed.iter().chain(refused) {
        kv.quiet_put(secret, json!({ "name": secret })).await?;
    }
    let service = kv.by(&ctx.under(rules).await?);
    for secret in allowed {
        service.get(secret).await?.is(200)?.has("/data/data/name", *secret)?;
        service.put(secret, json!({ "name": "other" })).await?.is(403)?;
    }
    for secret in refused {
        service.get(secret).await?.is(403)?.error_has("permission denied")?.lacks("/data")?;
    }
    Ok(())
}

/// Expects that the policy allows requesting credentials of the roles `allowed` and not of `refused`.
async fn allows_only_roles(ctx: &CaseContext, rules: &str, allowed: &[&str], refused: &[&str]) -> Checked {
    let path = ctx.mount("database", "database", json!({})).await?;
    let service = ctx.under(rules).await?;
    for role in allowed {
        // The engine has no roles, so a request that the policy allows gets this error.
        let allowed = service.get(&format!("{path}/creds/{role}")).await?;
        allowed.is_one_of(&[400, 404, 500])?.error_has("unknown role")?;
    }
    for role in refused {
        service.get(&format!("{path}/creds/{role}")).await?.is(403)?.error_has("permission denied")?;
    }
    Ok(())
}

pub fn register(cases: &mut Cases) {
    of_the_workflow(cases);
    of_others(cases);
}

fn of_the_workflow(cases: &mut Cases) {
    let meaning =
        "the agent service can read the keys of both language models, and no notification or CI secrets";
    cases.add("policy/llm-agent/secrets", SOURCE, meaning, |ctx| async move {
        reads_only(&ctx, LLM_AGENT, &["openai", "anthropic"], &["smtp", "twilio", "ci/openai"]).await
    });
    let meaning = "the agent service can request credentials only for its own database role";
    cases.add("policy/llm-agent/database-role", SOURCE, meaning, |ctx| async move {
        let others = ["notification-readwrite", "audit-readonly", "workflow-readwrite"];
        allows_only_roles(&ctx, LLM_AGENT, &["llm-agent-readwrite"], &others).await
    });
    let meaning = "the notification service can read `smtp` and `twilio`, and no language model's key";
    cases.add("policy/notification/secrets", SOURCE, meaning, |ctx| async move {
        reads_only(&ctx, NOTIFICATION, &["smtp", "twilio"], &["openai", "anthropic"]).await
    });
    let meaning = "the notification service can request credentials only for its own database role";
    cases.add("policy/notification/database-role", SOURCE, meaning, |ctx| async move {
        let others = ["llm-agent-readwrite", "audit-readwrite", "notification-readonly"];
        allows_only_roles(&ctx, NOTIFICATION, &["notification-readwrite"], &others).await
    });
    let meaning = "the audit service can request credentials only for its own two database roles";
    cases.add("policy/audit/database-roles", SOURCE, meaning, |ctx| async move {
        let others = ["llm-agent-readwrite", "notification-readwrite"];
        allows_only_roles(&ctx, AUDIT, &["audit-readonly", "audit-readwrite"], &others).await
    });
    cases.add(
        "policy/audit/no-secrets",
        SOURCE,
        "the audit service cannot read any secret",
        |ctx| async move { reads_only(&ctx, AUDIT, &[], &["openai", "smtp", "audit"]).await },
    );
    let meaning = "CI can read the secrets below `ci/` and no others";
    cases.add("policy/ci/secrets", SOURCE, meaning, |ctx| async move {
        reads_only(&ctx, WORKFLOW_CI, &["ci/openai", "ci/deep/er"], &["openai", "cii/openai", "ci"]).await
    });
    let meaning = "CI can request credentials for the read-only database role, not for the read-write one";
    cases.add("policy/ci/database-role", SOURCE, meaning, |ctx| async move {
        allows_only_roles(&ctx, WORKFLOW_CI, &["workflow-readonly"], &["workflow-readwrite"]).await
    });
}

fn of_others(cases: &mut Cases) {
    let meaning = "the engine can read the secrets below its own name and no others";
    cases.add("policy/consciousness/secrets", Source::Consciousness, meaning, |ctx| async move {
        let kv = ctx.kv2_at("consciousness").await?;
        let refused = ["api-gateway/keys", "consciousness-engine2/keys", "consciousness-engine"];
        for secret in refused.iter().chain(&["consciousness-engine/keys"]) {
            kv.quiet_put(secret, json!({ "name": secret })).await?;
        }
        let engine = kv.by(&ctx.under(CONSCIOUSNESS_ENGINE).await?);
        let allowed = engine.get("consciousness-engine/keys").await?;
        allowed.is(200)?.has("/data/data/name", "consciousness-engine/keys")?;
        for secret in refused {
            engine.get(secret).await?.is(403)?.error_has("permission denied")?.lacks("/data")?;
        }
        Ok(())
    });
    let meaning = "the engine's policy allows only `read`, so the engine cannot write or list its secrets";
    cases.add(
        "policy/consciousness/may-not-store-sessions",
        Source::Consciousness,
        meaning,
        |ctx| async move {
            let kv = ctx.kv2_at("consciousness").await?;
            kv.quiet_put("consciousness-engine/keys", json!({ "name": "keys" })).await?;
            let engine = kv.by(&ctx.under(CONSCIOUSNESS_ENGINE).await?);
            engine.put("consciousness-engine/session", json!({ "name": "session" })).await?.is(403)?;
            engine.put("consciousness-engine/keys", json!({ "name": "other" })).await?.is(403)?;
            engine.list("consciousness-engine/").await?.is(403)?.lacks("/data")?;
            kv.list("consciousness-engine/").await?.is(200)?.has("/data/keys", json!(["keys"]))?;
            kv.get("consciousness-engine/keys").await?.is(200)?.has("/data/data/name", "keys")?;
            Ok(())
        },
    );
    let meaning = "the engine can request credentials only for its own database role";
    cases.add("policy/consciousness/database-role", Source::Consciousness, meaning, |ctx| async move {
        allows_only_roles(&ctx, CONSCIOUSNESS_ENGINE, &["consciousness-engine"], &["api-gateway"]).await
    });
    let meaning = "the engine can request certificates from `pki-internal` only for its own role";
    cases.add("policy/consciousness/certificates", Source::Consciousness, meaning, |ctx| async move {
        let path = ctx.mount("pki-internal", "pki", json!({})).await?;
        let engine = ctx.under(CONSCIOUSNESS_ENGINE).await?;
        let name = json!({ "common_name": "engine.example.com" });
        let allowed = engine.post(&format!("{path}/issue/consciousness-services"), name.clone()).await?;
        allowed.is(400)?.error_has("unknown role")?;
        engine.post(&format!("{path}/issue/other"), name).await?.is(403)?.lacks("/data")?;
        Ok(())
    });
    let meaning = "a token created with `-policy=default`, as documented, can store a configuration";
    cases.add(
        "policy/config-service/token-with-the-default-policy",
        Source::ConfigService,
        meaning,
        |ctx| async move {
            let kv = ctx.kv2_at("secret").await?;
            let body = json!({ "policies": ["default"], "ttl": "1h" });
            let token = ctx.quietly().post("auth/token/create", body).await?.text("/auth/client_token")?;
            let service = kv.by(&ctx.as_token(&token));
            let value = json!({ "value": "super_secret_password_123" });
            service.put("production/auth-service/database_password", value).await?.is(200)?;
            Ok(())
        },
    );
    let meaning = "the `default` policy does not allow reading, writing or listing `secret/`";
    cases.add(
        "policy/config-service/default-policy-opens-no-secret",
        Source::ConfigService,
        meaning,
        |ctx| async move {
            let kv = ctx.kv2_at("secret").await?;
            kv.quiet_put("production/a/key", json!({ "value": "1" })).await?;
            let body = json!({ "policies": ["default"], "ttl": "1h" });
            let token = ctx.quietly().post("auth/token/create", body).await?.text("/auth/client_token")?;
            let service = kv.by(&ctx.as_token(&token));
            service.get("production/a/key").await?.is(403)?.lacks("/data")?;
            service.put("production/a/key", json!({ "value": "2" })).await?.is(403)?;
            service.list("production/").await?.is(403)?.lacks("/data")?;
            kv.get("production/a/key").await?.is(200)?.has("/data/data/value", "1")?;
            Ok(())
        },
    );
}
