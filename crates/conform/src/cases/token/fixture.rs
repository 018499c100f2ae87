//! A token that belongs to a case, and its holder.

use crate::cases::policy::NOTHING;
use crate::{CaseContext, Checked, Response};
use serde_json::{Value, json};

/// The holder of a token that the operator created.
pub struct Holder {
    /// Access with the token.
    pub ctx: CaseContext,
    pub token: String,
    pub accessor: String,
    operator: CaseContext,
}

impl CaseContext {
    /// Creates a token, and returns the response.
    pub async fn create_token(&self, settings: Value) -> Checked<Response> {
        self.post("auth/token/create", settings).await
    }

    /// Creates a token with these settings, as a preparation, and returns its holder.
    pub async fn holder(&self, settings: Value) -> Checked<Holder> {
        let made = self.quietly().create_token(settings).await?;
        let token = made.text("/auth/client_token")?;
        let accessor = made.text("/auth/accessor")?;
        Ok(Holder { ctx: self.as_token(&token), token, accessor, operator: self.clone() })
    }

    /// Writes a policy without useful rights, for cases that test only the lifetime of a token, and returns
    /// its name.
    pub async fn minimal_policy(&self) -> Checked<String> {
        self.policy("poor", NOTHING).await
    }
}

impl Holder {
    /// Looks up the token with the token itself.
    pub async fn look_at_itself(&self) -> Checked<Response> {
        self.ctx.get("auth/token/lookup-self").await
    }

    /// Expects that the token is valid.
    pub async fn lives(&self) -> Checked {
        self.look_at_itself().await?.is(200)?.has("/data/type", "service").map(drop)
    }

    /// Expects that the token is refused.
    pub async fn is_dead(&self) -> Checked {
        let refused = self.look_at_itself().await?;
        refused.is(403)?.error_has("permission denied")?.lacks("/data").map(drop)
    }

    /// Looks up, renews or revokes the token as the operator. `verb` is `lookup`, `renew`, `revoke` or
    /// `revoke-orphan`.
    pub async fn operator(&self, verb: &str) -> Checked<Response> {
        self.operator.post(&format!("auth/token/{verb}"), json!({ "token": self.token })).await
    }

    /// Like `operator`, but by the accessor, which gives no access itself.
    pub async fn operator_by_accessor(&self, verb: &str) -> Checked<Response> {
        let body = json!({ "accessor": self.accessor });
        self.operator.post(&format!("auth/token/{verb}-accessor"), body).await
    }

    /// Renews the token as the operator, for this many seconds.
    pub async fn renew_by(&self, seconds: u32) -> Checked<Response> {
        let body = json!({ "token": self.token, "increment": seconds });
        self.operator.post("auth/token/renew", body).await
    }
}

/// Whether a value is this many seconds, or up to a minute less.
pub fn is_about(seconds: i64) -> impl Fn(&Value) -> bool {
    move |value| value.as_i64().is_some_and(|found| (seconds - 60..=seconds).contains(&found))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn is_about_allows_up_to_a_minute_less() {
        assert!(is_about(3600)(&json!(3600)) && is_about(3600)(&json!(3540)));
        assert!(!is_about(3600)(&json!(3601)) && !is_about(3600)(&json!(3539)));
        assert!(!is_about(3600)(&json!("3600")));
    }
}
