//! Creates credentials that end by themselves. Each gets a role of its own, which differs from the documented
//! role only in what is tested.

use super::Expire;
use super::operations::CredentialClient;
use super::poll_until_expired::Watch;
use super::probe::ProbeRequest;
use crate::fault::{Applied, FaultContext, FaultError};
use reqwest::Method;
use serde_json::{Value, json};
use std::sync::Arc;
use std::time::Duration;
use vaultquake_client::Client;
use vaultquake_cluster::bootstrap::{Identities, login};
use vaultquake_model::{Credential, EndRule, Event};

/// How often each node is asked whether the credential is still valid.
const POLL_EVERY: Duration = Duration::from_millis(100);
/// The same for logins, because each one creates a token.
const LOG_IN_EVERY: Duration = Duration::from_millis(500);
/// The watch goes on for this long after the expected end, so that it covers a failover at that moment.
const WATCH_AFTER: Duration = Duration::from_secs(20);
/// Some servers end a secret id only when they tidy up, once a minute. The watch must outlast that and a
/// failover, or it could not tell such a secret id from one that never ends.
const SECRET_ID_OVERTIME: Duration = Duration::from_secs(75);
/// The maximum life of a renewed token, as a multiple of its time to live. A periodic token is renewed
/// for the same time.
const RENEWED_TIMES: u32 = 3;
/// The `token_max_ttl` in the role of a periodic token, as a multiple of its period. It does not apply to
/// periodic tokens.
const PERIODIC_MAX_TIMES: u32 = 2;
/// The number of uses of a limited credential.
const USES: u32 = 6;
/// The time to live of tokens from logins that only test a secret id.
const TRIED_TTL: &str = "60s";

/// Creates credentials through the leader, with an operator's token or without one.
pub(super) struct Issuer<'a> {
    pub context: &'a FaultContext,
    pub fault: &'a str,
    /// A client of the leader, without a token.
    pub client: Client,
    pub operator: Client,
}

/// The ids with which a role logs in.
struct RoleAccess {
    role_id: String,
    secret_id: String,
}

impl<'a> Issuer<'a> {
    pub fn new(context: &'a FaultContext, fault: &'a str) -> Result<Self, FaultError> {
        let leader =
            context.leader_id().ok_or_else(|| FaultError::NotApplicable("no node is the leader".into()))?;
        let client = context.client(leader)?;
        let operator = client.with_token(&context.access.root_token);
        Ok(Self { context, fault, client, operator })
    }

    async fn role(&self, name: &str, settings: Value) -> Result<RoleAccess, FaultError> {
        let Self { context, operator, .. } = self;
        let path = format!("auth/{}/role/{}vq-expire-{name}", context.approle_mount, context.prefix);
        operator.post(&path, settings).await?;
        let role_id = operator.get(&format!("{path}/role-id")).await?.body["data"]["role_id"].clone();
        let secret_id =
            operator.post(&format!("{path}/secret-id"), json!({})).await?.body["data"]["secret_id"].clone();
        let text = |value: Value, what: &str| {
            let missing = || FaultError::Failed(format!("{path}: no {what} in the answer"));
            value.as_str().map(str::to_owned).ok_or_else(missing)
        };
        let role =
            RoleAccess { role_id: text(role_id, "role_id")?, secret_id: text(secret_id, "secret_id")? };
        // Only on somebody else's cluster do names have a prefix.
        if !context.prefix.is_empty() {
            Identities::of_mount(operator, &context.approle_mount).await?.assign_next(&role.role_id).await?;
        }
        Ok(role)
    }

    async fn log_in(&self, role: &RoleAccess) -> Result<String, FaultError> {
        let mount = &self.context.approle_mount;
        Ok(login(&self.client, mount, &role.role_id, &role.secret_id).await?.0)
    }

    /// The names of the leases of AppRole logins.
    async fn leases(&self) -> Result<Vec<String>, FaultError> {
        let list = Method::from_bytes(b"LIST").expect("LIST is a token");
        let path = format!("sys/leases/lookup/auth/{}/login", self.context.approle_mount);
        let response = self.operator.call(list, &path, None).await?;
        let keys = response.body["data"]["keys"].as_array().cloned().unwrap_or_default();
        Ok(keys.iter().filter_map(|key| key.as_str().map(str::to_owned)).collect())
    }
}

fn ms(span: Duration) -> String {
    format!("{}ms", span.as_millis())
}

impl Expire {
    /// Creates the credential and starts to watch it.
    pub(super) async fn mint(&self, context: &FaultContext, id: &str) -> Result<Applied, FaultError> {
        let mint = Issuer::new(context, id)?;
        let subject = format!("{id}-{}", self.credential);
        let asked_ms = context.journal.now_ms();
        let (request, made_ms) = match self.credential {
            Credential::Lease => {
                let (lease_id, made_ms) = self.lease(&mint, &subject).await?;
                (ProbeRequest::lease(&lease_id, &context.access.root_token), made_ms)
            }
            Credential::SecretId | Credential::LimitedSecretId => {
                let role = mint.role(&subject, self.settings()).await?;
                let made_ms = context.journal.now_ms();
                (ProbeRequest::login(&context.approle_mount, &role.role_id, &role.secret_id), made_ms)
            }
            _ => {
                let role = mint.role(&subject, self.settings()).await?;
                let token = mint.log_in(&role).await?;
                let made_ms = context.journal.now_ms();
                if matches!(self.credential, Credential::RenewedToken | Credential::PeriodicToken) {
                    self.renew(context, id, &subject, &token)?;
                }
                (ProbeRequest::token(&token), made_ms)
            }
        };
        context.journal.write_at(
            made_ms,
            Event::Minted {
                fault: id.to_owned(),
                subject: subject.clone(),
                credential: self.credential,
                ttl_ms: self.ttl.as_ms(),
                documented_ttl_ms: if self.credential.is_documented() {
                    Some(context.token_ttl.as_ms())
                } else {
                    None
                },
                end: self.end(),
            },
        );
        match self.end() {
            EndRule::Uses(uses) => {
                let acts = CredentialClient::new(context, id, &subject, request)?;
                context.in_background(acts.use_up(uses, self.ttl.0));
            }
            _ => self.watch(&mint, &subject, request)?,
        }
        let evidence = format!(
            "{} made in {:.0} ms by AppRole with a TTL of {}",
            self.credential,
            made_ms - asked_ms,
            self.ttl
        );
        Ok(Applied { at_ms: made_ms, evidence })
    }

    /// The settings in which the role differs from the documented one.
    fn settings(&self) -> Value {
        let ttl = self.ttl.0;
        match self.credential {
            Credential::RenewedToken => {
                json!({ "token_ttl": ms(ttl), "token_max_ttl": ms(ttl * RENEWED_TIMES) })
            }
            Credential::PeriodicToken => {
                json!({ "token_period": ms(ttl), "token_max_ttl": ms(ttl * PERIODIC_MAX_TIMES) })
            }
            // The token must not expire before its last use.
            Credential::LimitedToken => {
                json!({ "token_ttl": ms(ttl + 3 * WATCH_AFTER), "token_num_uses": USES })
            }
            Credential::SecretId => json!({ "token_ttl": TRIED_TTL, "secret_id_ttl": ms(ttl) }),
            Credential::LimitedSecretId => json!({ "token_ttl": TRIED_TTL, "secret_id_num_uses": USES }),
            Credential::Token | Credential::Lease | Credential::Accessor => json!({ "token_ttl": ms(ttl) }),
        }
    }

    fn end(&self) -> EndRule {
        match self.credential {
            Credential::RenewedToken => {
                EndRule::RenewedUntil { max_ttl_ms: self.ttl.as_ms() * f64::from(RENEWED_TIMES) }
            }
            Credential::PeriodicToken => EndRule::Renewed,
            Credential::LimitedToken | Credential::LimitedSecretId => EndRule::Uses(USES),
            Credential::Token | Credential::Lease | Credential::SecretId | Credential::Accessor => {
                EndRule::LeftAlone
            }
        }
    }

    fn renew(&self, context: &FaultContext, id: &str, subject: &str, token: &str) -> Result<(), FaultError> {
        let acts = CredentialClient::new(context, id, subject, ProbeRequest::renewal(token))?;
        let until = match self.credential {
            // The renewals go on beyond the end, where they must be rejected.
            Credential::RenewedToken => self.ttl.0 * (RENEWED_TIMES + 1),
            _ => self.ttl.0 * RENEWED_TIMES,
        };
        context.in_background(acts.renew(self.ttl.0, until));
        Ok(())
    }

    fn watch(&self, mint: &Issuer, subject: &str, request: ProbeRequest) -> Result<(), FaultError> {
        let (every, lives) = match self.credential {
            Credential::SecretId => (LOG_IN_EVERY, self.ttl.0),
            Credential::RenewedToken => (POLL_EVERY, self.ttl.0 * RENEWED_TIMES),
            // After its last renewal the token lives for one more time to live.
            Credential::PeriodicToken => (POLL_EVERY, self.ttl.0 * (RENEWED_TIMES + 1)),
            _ => (POLL_EVERY, self.ttl.0),
        };
        let at_most = lives + WATCH_AFTER;
        let overtime =
            if self.credential == Credential::SecretId { SECRET_ID_OVERTIME } else { Duration::ZERO };
        let fault = mint.fault;
        let control = Arc::default();
        Watch { fault, subject, request, every, at_least: lives, at_most, overtime, control }
            .start(mint.context)
    }

    /// Logs in and finds the lease of the login. Also returns when the login was answered.
    pub(super) async fn lease(&self, mint: &Issuer<'_>, name: &str) -> Result<(String, f64), FaultError> {
        let role = mint.role(name, self.settings()).await?;
        let before = mint.leases().await?;
        mint.log_in(&role).await?;
        let made_ms = mint.context.journal.now_ms();
        let new = mint.leases().await?.into_iter().filter(|lease| !before.contains(lease));
        let new = new.map(|lease| format!("auth/{}/login/{lease}", mint.context.approle_mount)).collect();
        Ok((self.ours(&mint.operator, new).await?, made_ms))
    }

    /// Finds the lease of this login among the `new` ones. The load's logins create leases too, but those
    /// have the documented time to live.
    async fn ours(&self, operator: &Client, new: Vec<String>) -> Result<String, FaultError> {
        let mut ours = Vec::new();
        for id in new {
            let response =
                operator.call(Method::PUT, "sys/leases/lookup", Some(&json!({ "lease_id": id }))).await?;
            let ttl_s = response.body["data"]["ttl"].as_f64();
            if ttl_s.is_some_and(|ttl_s| ttl_s <= self.ttl.0.as_secs_f64().ceil()) {
                ours.push(id);
            }
        }
        match <[String; 1]>::try_from(ours) {
            Ok([id]) => Ok(id),
            Err(others) => Err(FaultError::NotApplicable(format!(
                "{} new leases have a TTL of at most {}, so the lease of this login is not known",
                others.len(),
                self.ttl
            ))),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fault::testing::context;
    use vaultquake_client::testing::Scripted;
    use vaultquake_model::{NodeId, Span};

    /// Logs in at a server on which other logins create leases at the same time.
    async fn lease_among(ttls_s: &'static [(&'static str, u64)]) -> Result<String, FaultError> {
        let server = Scripted::start(move |what, body| {
            let ttl_of = |id: &str| ttls_s.iter().find(|(name, _)| id.ends_with(name)).map(|(_, ttl)| *ttl);
            Some(match (what, body["lease_id"].as_str().and_then(ttl_of)) {
                ("PUT sys/leases/lookup", Some(ttl)) => (200, json!({ "data": { "ttl": ttl } })),
                _ => (400, json!({ "errors": ["invalid lease"] })),
            })
        })
        .await;
        let (context, _folder) = context(&[&server], None);
        let operator = context.client(&NodeId::new("n1"))?;
        let expire = Expire { ttl: Span::from_secs(5), credential: Credential::Lease };
        let new = ttls_s.iter().map(|(name, _)| format!("auth/approle/login/{name}"));
        expire.ours(&operator, new.chain(["auth/approle/login/gone".into()]).collect()).await
    }

    #[tokio::test]
    async fn the_only_short_lease_belongs_to_this_login() {
        let found = lease_among(&[("load", 3600), ("mine", 4), ("other", 3599)]).await;
        assert_eq!(found.unwrap(), "auth/approle/login/mine");
        for unclear in [&[("load", 3600)][..], &[("mine", 4), ("twin", 5)]] {
            assert!(matches!(lease_among(unclear).await, Err(FaultError::NotApplicable(_))));
        }
    }
}
