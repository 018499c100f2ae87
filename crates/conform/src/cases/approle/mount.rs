//! An AppRole mount that belongs to one case, with the document's role.

use crate::context::merged;
use crate::{CaseContext, Checked, Response};
use serde_json::{Value, json};

pub struct AppRole {
    pub ctx: CaseContext,
    /// The mount's path below `auth/`.
    pub path: String,
    /// The document's CI policy, which the role gives to its tokens.
    pub policy: String,
}

/// The document's role.
pub const ROLE: &str = "workflow-ci";

impl CaseContext {
    /// Mounts AppRole with the document's role: its policy, a TTL of one hour, a maximum of four hours, and
    /// the settings in `more`.
    pub async fn approle(&self, more: Value) -> Checked<AppRole> {
        let path = self.auth("approle", "approle", json!({})).await?;
        let policy = self.placed_policy(ROLE, crate::cases::policy::WORKFLOW_CI).await?;
        let approle = AppRole { ctx: self.clone(), path, policy };
        let quiet =
            AppRole { ctx: self.quietly(), path: approle.path.clone(), policy: approle.policy.clone() };
        quiet.write_role(ROLE, more).await?.succeeds()?;
        Ok(approle)
    }

    /// A new secret id of the role at this path, as a preparation. Vault's tidying, once a minute, can
    /// destroy one that is being created (docs/findings.md). A look-up shows that, and the next one is safe.
    pub(crate) async fn usable_secret_id(&self, role: &str) -> Checked<String> {
        let quiet = self.quietly();
        let path = format!("{role}/secret-id");
        let first = quiet.post(&path, json!({})).await?.text("/data/secret_id")?;
        let found = quiet.post(&format!("{path}/lookup"), json!({ "secret_id": first })).await?;
        if found.is(200).is_ok() {
            return Ok(first);
        }
        quiet.post(&path, json!({})).await?.text("/data/secret_id")
    }
}

impl AppRole {
    pub fn role(&self, role: &str) -> String {
        format!("auth/{}/role/{role}", self.path)
    }

    /// Writes a role with the document's settings and those in `more`.
    pub async fn write_role(&self, role: &str, more: Value) -> Checked<Response> {
        let body =
            merged(json!({ "token_policies": self.policy, "token_ttl": "1h", "token_max_ttl": "4h" }), more);
        self.ctx.post(&self.role(role), body).await
    }

    /// The role id, which is not secret.
    pub async fn role_id(&self) -> Checked<String> {
        let path = format!("{}/role-id", self.role(ROLE));
        self.ctx.quietly().get(&path).await?.text("/data/role_id")
    }

    /// A new secret id of the role.
    pub async fn secret_id(&self) -> Checked<String> {
        self.ctx.usable_secret_id(&self.role(ROLE)).await
    }

    /// Both ids, in the form of a login request.
    pub async fn ids(&self) -> Checked<Value> {
        Ok(json!({ "role_id": self.role_id().await?, "secret_id": self.secret_id().await? }))
    }

    /// Logs in without a token, as a pipeline does.
    pub async fn login(&self, ids: &Value) -> Checked<Response> {
        self.ctx.anonymous().post(&format!("auth/{}/login", self.path), ids.clone()).await
    }

    /// A client that has logged in, as a preparation.
    pub async fn logged_in(&self) -> Checked<CaseContext> {
        let ids = self.ids().await?;
        let quiet = self.ctx.quietly().anonymous();
        let response = quiet.post(&format!("auth/{}/login", self.path), ids).await?;
        Ok(self.ctx.as_token(&response.text("/auth/client_token")?))
    }
}
