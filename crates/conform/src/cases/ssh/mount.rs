//! An SSH mount that belongs to one case.

use crate::context::merged;
use crate::{CaseContext, Checked, Response};
use serde_json::{Value, json};

/// The user for whom the role signs keys.
pub const USER: &str = "deploy";
pub const ROLE: &str = "deployment";

pub struct Ssh {
    pub ctx: CaseContext,
    pub path: String,
}

impl CaseContext {
    /// Creates an SSH mount for this case, without a CA.
    pub async fn ssh(&self) -> Checked<Ssh> {
        Ok(Ssh { ctx: self.clone(), path: self.mount("ssh", "ssh", json!({})).await? })
    }

    /// Like `ssh`, with a CA and a role that signs keys for one user. Also returns the CA's public key.
    pub async fn ssh_with_role(&self) -> Checked<(Ssh, String)> {
        let ssh = self.ssh().await?;
        let quiet = Ssh { ctx: self.quietly(), path: ssh.path.clone() };
        let authority = quiet.make_authority().await?.text("/data/public_key")?;
        quiet.role().await?.succeeds()?;
        Ok((ssh, authority))
    }
}

impl Ssh {
    pub fn at(&self, below: &str) -> String {
        format!("{}/{below}", self.path)
    }

    pub async fn make_authority(&self) -> Checked<Response> {
        let body = json!({ "generate_signing_key": true, "key_type": "ed25519" });
        self.ctx.post(&self.at("config/ca"), body).await
    }

    pub async fn role(&self) -> Checked<Response> {
        let body = json!({
            "key_type": "ca", "allow_user_certificates": true, "allowed_users": USER, "default_user": USER,
            "ttl": "30m", "max_ttl": "1h", "allowed_extensions": "permit-pty",
            "default_extensions": { "permit-pty": "" },
        });
        self.ctx.post(&self.at(&format!("roles/{ROLE}")), body).await
    }

    /// Requests a signature for a public key, with the settings in `more`.
    pub async fn sign(&self, public_key: &str, more: Value) -> Checked<Response> {
        let body = merged(json!({ "public_key": public_key }), more);
        self.ctx.post(&self.at(&format!("sign/{ROLE}")), body).await
    }
}
