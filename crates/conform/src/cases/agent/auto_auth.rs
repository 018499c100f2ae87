//! How an agent logs in.

use super::process::{Agent, Method, RENDERS_WITHIN};
use crate::{CaseContext, Cases, Checked, Source};
use serde_json::json;

pub fn register(cases: &mut Cases) {
    let source = Source::Consciousness;
    let meaning =
        "an agent logs in with AppRole, writes a token with the role's policy and deletes the secret id file";
    cases.add("agent/auto-auth/approle", source, meaning, |ctx| async move {
        // Only the agent's policy gives this right.
        let policy = ctx.read_policy("engine", "sys/mounts").await?;
        let method = ctx.approle_for_agent(&policy, None).await?;
        let agent = ctx.agent(&method, "")?;
        let service = logged_in(&ctx, &agent).await?;
        let about = service.get("auth/token/lookup-self").await?;
        about.is(200)?.lists_drawn("/data/policies", &policy)?.has("/data/creation_ttl", 3600)?;
        service.get("sys/mounts").await?.is(200)?;
        service.get("sys/auth").await?.is(403)?;
        ctx.seen("the file of the secret id", json!({ "there": agent.file("secret-id").is_some() }))
            .has("/there", false)?;
        Ok(())
    });
    let meaning = "with a wrong secret id, an agent logs the error and writes no token";
    cases.add("agent/auto-auth/wrong-secret-id", source, meaning, |ctx| async move {
        let policy = ctx.read_policy("engine", "sys/mounts").await?;
        let wrong = "00000000-0000-0000-0000-000000000000";
        let method = ctx.approle_for_agent(&policy, Some(wrong)).await?;
        let agent = ctx.agent(&method, "")?;
        ctx.eventually(RENDERS_WITHIN, || async {
            agent.says("invalid role or secret id").has("/logged", "yes").map(drop)
        })
        .await?;
        ctx.seen("the agent's token", json!({ "there": agent.file("token").is_some() }))
            .has("/there", false)?;
        Ok(())
    });
    let meaning = "an agent in a pod logs in with the pod's service account";
    cases.add("agent/auto-auth/kubernetes", source, meaning, |ctx| async move {
        let auth = ctx.quietly().kubernetes_auth().await?;
        let jwt = ctx.write("service-account-token", &auth.service_token()?)?;
        let jwt = jwt.display().to_string();
        let settings = format!("role = \"workflow-service\"\ntoken_path = {jwt:?}");
        let method = Method { kind: "kubernetes", mount: auth.path.clone(), settings };
        let agent = ctx.agent(&method, "")?;
        let service = logged_in(&ctx, &agent).await?;
        let about = service.get("auth/token/lookup-self").await?;
        about.is(200)?.lists_drawn("/data/policies", &auth.policy)?;
        about.has("/data/meta/service_account_namespace", "production")?;
        Ok(())
    });
}

/// Sends requests with the token that the agent wrote.
async fn logged_in(ctx: &CaseContext, agent: &Agent) -> Checked<CaseContext> {
    ctx.eventually(RENDERS_WITHIN, || async {
        let token = agent.file("token").unwrap_or_default();
        ctx.seen("the agent's token", json!({ "there": !token.is_empty() })).has("/there", true)?;
        Ok(ctx.as_token(token.trim()))
    })
    .await
}
