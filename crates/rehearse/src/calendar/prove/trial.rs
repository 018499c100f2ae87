//! One request that shows whether something has ended, and how its response is read.

use crate::calendar::certificate::Certificate;
use crate::calendar::raw_store;
use crate::json::string;
use crate::replay::Server;
use crate::replay::request::{Operation, Request};
use crate::replay::response::Response;
use jiff::Timestamp;
use serde_json::json;
use std::cell::Cell;
use std::collections::BTreeSet;
use std::time::{Duration, Instant};
use vaultquake_model::rehearsal::ResponseSeen;

/// Servers revoke children and tidy secret ids in the background.
const ENDS_WITHIN: Duration = Duration::from_secs(20);
/// They look for keys that are due a minute after the unseal.
const ROTATES_WITHIN: Duration = Duration::from_secs(130);
const AGAIN_AFTER: Duration = Duration::from_millis(500);

/// Has no `Debug`, because it contains credentials.
pub struct Trial {
    pub request: Request,
    pub sender: Sender,
    /// An error with one of these texts is a failure for the right reason.
    pub refusals: &'static [&'static str],
    /// Sent with the root token after the date. It starts what the server would have done by then.
    pub cleanup: Option<Request>,
    /// The key of a lease that has to be extended again, because the request renews it.
    pub renews: Option<String>,
}

pub enum Sender {
    Root,
    /// The client's own token, and the request by which the root token sees whether that is gone.
    Token(String, Box<Request>),
    /// A new token with these policies, or the root token if they do not suffice without the client's entity.
    Policies {
        namespace: String,
        policies: BTreeSet<String>,
        suffice: Cell<bool>,
    },
    /// A login with a new identity token. The request makes a token with an entity, which then reads the
    /// path.
    IdentityToken(Box<Request>, String),
    /// A login, with its credential in words.
    Login(&'static str),
}

#[derive(Debug, PartialEq)]
pub enum Outcome {
    Works,
    Ended(ResponseSeen),
    Other(String),
}

impl Trial {
    pub fn new(request: Request, sender: Sender, refusals: &'static [&'static str]) -> Self {
        Self { request, sender, refusals, cleanup: None, renews: None }
    }

    pub fn description(&self) -> String {
        let credential = match &self.sender {
            Sender::Token(..) => "the client's own token",
            Sender::Policies { suffice, .. } if suffice.get() => "the client's policies",
            Sender::Root | Sender::Policies { .. } => "a root token",
            Sender::IdentityToken(..) => "a new identity token",
            Sender::Login(credential) => credential,
        };
        format!("{} with {credential}", self.request.path)
    }

    pub async fn try_before(&self, server: &Server) -> Outcome {
        let outcome = self.attempt(server).await;
        if let Some(key) = &self.renews {
            extend_lease(server, key, None).await;
        }
        outcome
    }

    pub async fn try_after(&self, server: &Server) -> Outcome {
        let within = match self.sender {
            Sender::IdentityToken(..) => ROTATES_WITHIN,
            _ if self.cleanup.is_some() => ENDS_WITHIN,
            _ => Duration::ZERO,
        };
        let began = Instant::now();
        loop {
            if let Some(cleanup) = &self.cleanup {
                server.as_root(cleanup).await;
            }
            match self.attempt(server).await {
                ended @ Outcome::Ended(_) => return ended,
                outcome if began.elapsed() >= within => return outcome,
                _ => tokio::time::sleep(AGAIN_AFTER).await,
            }
        }
    }

    async fn attempt(&self, server: &Server) -> Outcome {
        let Some(response) = self.send(server).await else { return Outcome::Other("no response".to_owned()) };
        match &self.sender {
            // OpenBao says only "permission denied", as it does for a policy or a disabled entity.
            Sender::Token(_, lookup) if response.status == 403 => {
                match server.as_root(lookup).await.map(|response| self.read(&response)) {
                    Some(Outcome::Ended(_)) => Outcome::Ended(response.seen()),
                    _ => Outcome::Other(response.error()),
                }
            }
            _ => self.read(&response),
        }
    }

    async fn send(&self, server: &Server) -> Option<Response> {
        match &self.sender {
            Sender::Token(token, _) => return server.send(&self.request, Some(token)).await,
            Sender::IdentityToken(create, path) => {
                let token = string(&server.as_root(create).await?.body["auth"]["client_token"]);
                let signed = server.send(&Request::bare(Operation::Read, path), Some(&token)).await?;
                return server
                    .send(&self.request.varied("", json!({ "jwt": signed.body["data"]["token"] })), None)
                    .await;
            }
            Sender::Login(_) => return server.send(&self.request, None).await,
            Sender::Policies { namespace, policies, suffice } if suffice.get() => {
                let body = json!({ "policies": policies, "ttl": "10m" });
                let create = Request::update(format!("{namespace}auth/token/create"), body);
                let token = string(&server.as_root(&create).await?.body["auth"]["client_token"]);
                match server.send(&self.request, Some(&token)).await? {
                    Response { status: 403, .. } => suffice.set(false),
                    response => return Some(response),
                }
            }
            Sender::Root | Sender::Policies { .. } => {}
        }
        server.as_root(&self.request).await
    }

    fn read(&self, response: &Response) -> Outcome {
        let error = response.error();
        let data = &response.body["data"];
        let ended =
            |how: &str| Outcome::Ended(ResponseSeen { status: response.status, error: how.to_owned() });
        let is_lease = self.request.body["lease_id"].is_string();
        let issued = data["certificate"].as_str().and_then(Certificate::from_pem).unwrap_or_default();
        match response.succeeded() {
            // The copy cannot reach the service behind a lease, so it keeps trying to revoke it.
            true if is_lease && data["ttl"].as_i64().is_some_and(|ttl| ttl <= 0) => ended("no TTL is left"),
            true if issued.iter().any(|it| it.not_after < it.not_before) => ended("an expired certificate"),
            true => Outcome::Works,
            false if self.refusals.iter().any(|text| error.contains(text)) => Outcome::Ended(response.seen()),
            false => Outcome::Other(format!("{} {error}", response.status)),
        }
    }
}

/// Stands in for the renewals of a client, which would need one move of the clock each. Takes effect at the
/// next unseal.
pub async fn extend_lease(server: &Server, store_key: &str, until: Option<Timestamp>) -> Option<()> {
    let mut entry = raw_store::read(server, store_key).await?;
    *entry.get_mut("expire_time")? = until.map_or(json!("2200-01-01T00:00:00Z"), |until| json!(until));
    raw_store::write(server, store_key, &entry).await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_expected_refusal_proves_an_end() {
        let trial = Trial::new(
            Request::bare(Operation::Update, "pki/issue/a"),
            Sender::Root,
            &["beyond the expiration"],
        );
        let read = |error| trial.read(&Response { status: 400, body: json!({ "errors": [error] }) });
        assert!(matches!(read("notAfter is beyond the expiration of the CA"), Outcome::Ended(_)));
        assert_eq!(read("unknown role"), Outcome::Other("400 unknown role".to_owned()));
    }
}
