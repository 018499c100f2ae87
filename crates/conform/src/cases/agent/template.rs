//! Secrets rendered into files.

use super::process::{RENDERS_WITHIN, kv_template, template};
use crate::cases::kv2::Kv2;
use crate::{CaseContext, CaseError, Cases, Checked, Source};
use serde_json::json;

const SECRET: &str = "consciousness-engine/api";

/// A KV mount with one secret, and the document's policy for this secret.
async fn with_secret(ctx: &CaseContext) -> Checked<(Kv2, String)> {
    let kv = ctx.quietly().kv2().await?;
    kv.put(SECRET, json!({ "api_key": "first" })).await?.is(200)?;
    let policy = ctx.read_policy("engine", &kv.data("consciousness-engine/*")).await?;
    Ok((kv, policy))
}

pub fn register(cases: &mut Cases) {
    let source = Source::Consciousness;
    let meaning =
        "an agent logs in automatically and renders a secret into a file that only its owner can read";
    cases.add("agent/template/renders-a-secret", source, meaning, |ctx| async move {
        let (kv, policy) = with_secret(&ctx).await?;
        let method = ctx.approle_for_agent(&policy, None).await?;
        let mut agent = ctx.agent(&method, &kv_template(&kv.data(SECRET), "api_key", "key.txt"))?;
        agent.renders("key.txt", "first").await?;
        agent.runs().has("/running", true)?;
        let mode = std::os::unix::fs::PermissionsExt::mode(
            &std::fs::metadata(ctx.folder()?.join("key.txt")).map_err(CaseError::broken)?.permissions(),
        );
        ctx.seen("the file's permissions", json!({ "mode": format!("{:o}", mode & 0o777) }))
            .has("/mode", "600")?;
        Ok(())
    });
    let meaning = "an agent renders the new version of a rotated secret without a new login";
    cases.add("agent/template/follows-a-rotation", source, meaning, |ctx| async move {
        let (kv, policy) = with_secret(&ctx).await?;
        let method = ctx.approle_for_agent(&policy, None).await?;
        let agent = ctx.agent(&method, &kv_template(&kv.data(SECRET), "api_key", "key.txt"))?;
        agent.renders("key.txt", "first").await?;
        let token = agent.file("token");
        kv.put(SECRET, json!({ "api_key": "second" })).await?.is(200)?;
        agent.renders("key.txt", "second").await?;
        let same = token.is_some() && token == agent.file("token");
        ctx.seen("the agent's token", json!({ "same": same })).has("/same", true)?;
        Ok(())
    });
    let meaning = "an agent cannot render a secret that its policy does not allow";
    cases.add("agent/template/nothing-beyond-its-policy", source, meaning, |ctx| async move {
        let (kv, policy) = with_secret(&ctx).await?;
        kv.put("other-service/api", json!({ "api_key": "not yours" })).await?.is(200)?;
        let method = ctx.approle_for_agent(&policy, None).await?;
        let templates = format!(
            "{}{}",
            kv_template(&kv.data(SECRET), "api_key", "mine.txt"),
            kv_template(&kv.data("other-service/api"), "api_key", "others.txt"),
        );
        let agent = ctx.agent(&method, &templates)?;
        ctx.eventually(RENDERS_WITHIN, || async {
            agent.says("permission denied").has("/logged", "yes").map(drop)
        })
        .await?;
        agent.renders("mine.txt", "first").await?;
        agent.rendered("others.txt").has("/there", false)?;
        Ok(())
    });
    let meaning = "an agent renders dynamic database credentials that work";
    cases.add("agent/template/database-credentials", source, meaning, |ctx| async move {
        let engine = ctx.quietly().workflow_database().await?;
        let path = engine.at("creds/workflow-readonly");
        let policy = ctx.read_policy("engine", &path).await?;
        let method = ctx.approle_for_agent(&policy, None).await?;
        let line = format!(
            "{{{{ with secret {path:?} }}}}{{{{ .Data.username }}}} {{{{ .Data.password }}}}{{{{ end }}}}\n"
        );
        let agent = ctx.agent(&method, &template(&line, "database.txt"))?;
        ctx.eventually(RENDERS_WITHIN, || async {
            ctx.seen("the rendered file", json!({ "there": agent.file("database.txt").is_some() }))
                .has("/there", true)
                .map(drop)
        })
        .await?;
        let text = agent.file("database.txt").unwrap_or_default();
        let (username, password) = text.trim().split_once(' ').unwrap_or_default();
        let engine = engine.through(ctx.clone());
        let tried =
            engine.try_password("the rendered credentials", username, password, "SELECT * FROM orders");
        tried.await?.has("/done", true)?;
        Ok(())
    });
}
