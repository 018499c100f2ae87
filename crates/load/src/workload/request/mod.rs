//! `request`: any request that a scenario or a preset describes. Its operations have no key, version or
//! digest, so no checker takes them for reads or writes of the load's secrets.

mod content;
mod presets;
mod recorded;
mod shown_certificate;
mod template;

pub use presets::Preset;
pub use recorded::RecordedWork;

use super::driver_trait::WorkloadDriver;
use super::secret_owner::{foreign_name, foreign_secret};
use crate::classify_response::{OperationResult, concluded_with, malformed};
use crate::keyspace::Keyspace;
use crate::login_response::Login;
use async_trait::async_trait;
use content::{Content, not_denied};
use serde_json::Value;
use shown_certificate::ShownCertificate;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};
use template::{Draw, Template};
use vaultquake_client::{Failure, LoadClient, RawResponse};
use vaultquake_model::error::Result;
use vaultquake_model::{Bearer, ByteCount, ErrorKind, ForeignContent, Method, Outcome, RequestSpec};

pub struct RequestWork {
    keys: Arc<Keyspace>,
    method: &'static str,
    target: Template,
    body: Template,
    value_bytes: usize,
    bearer: Bearer,
    statuses: Vec<u16>,
    /// As a JSON pointer.
    returns: Option<String>,
    certificate: Option<ShownCertificate>,
    content: Content,
    sent: AtomicU64,
    then: Vec<RequestWork>,
}

/// What became of a request and of those that follow it.
struct Chain {
    /// The step that failed, or else the first, and its response.
    step: usize,
    sent: Result<RawResponse, Failure>,
    /// The first wrong content of the steps that follow the first.
    foreign: Option<ForeignContent>,
    /// The response to the first step, if a later one failed.
    first: Option<RawResponse>,
}

/// A response that the request does not expect. Each of the server's errors follows a colon.
#[derive(Debug, thiserror::Error)]
#[error("status {status}{errors}")]
pub struct WrongStatus {
    pub status: u16,
    pub errors: String,
}

impl RequestWork {
    /// `{mount}` and `{prefix}` are replaced in `spec`.
    pub fn new(
        keys: Arc<Keyspace>,
        spec: &RequestSpec,
        size: Option<ByteCount>,
        preset: Option<&Preset>,
    ) -> Self {
        Self {
            then: spec.then.iter().map(|next| Self::new(keys.clone(), next, size, None)).collect(),
            content: Content::of(&keys, spec, preset),
            keys,
            // Some proxies refuse the method LIST.
            method: if spec.method == Method::List { Method::Get } else { spec.method }.name(),
            target: Template::of_target(spec),
            body: Template::of_body(spec),
            value_bytes: size.map_or(0, |size| size.0 as usize),
            bearer: spec.bearer,
            statuses: spec.statuses.clone(),
            returns: spec.returns.as_ref().map(|field| format!("/{}", field.replace('.', "/"))),
            certificate: preset.and_then(|preset| preset.certificate.clone()).map(ShownCertificate::new),
            sent: AtomicU64::new(0),
        }
    }

    /// Sends one request that is not in the history, and returns what is wrong with its response. The error
    /// says why it was no success, in words of the server too.
    pub async fn try_once(&self, client: &LoadClient, deadline: Duration) -> Result<Option<ForeignContent>> {
        // Connections belong to the runtime that opened them, so the load must not inherit these.
        let shown = self.certificate.as_ref().map(|certificate| certificate.apart_from(client));
        let Chain { step, sent, .. } = self.send_chain(shown.as_ref().unwrap_or(client), 0, deadline).await;
        let body =
            sent.as_ref().ok().and_then(|response| serde_json::from_slice::<Value>(&response.body).ok());
        let done = self.step(step).conclude(sent);
        let errors = body.iter().filter_map(|body| body["errors"].as_array()).flatten();
        let mut errors: String = errors.filter_map(Value::as_str).map(|error| format!(": {error}")).collect();
        if step > 0 {
            errors += &format!(" (request {step} of `then`)");
        }
        match (done.error, done.status) {
            (None, _) => Ok(done.foreign),
            (Some(ErrorKind::Malformed), _) => Err("the response lacks the field of `returns`".into()),
            (_, Some(status)) => Err(WrongStatus { status, errors }.into()),
            (Some(error), None) => Err(error.name().into()),
        }
    }

    /// Step 0 is this request.
    fn step(&self, step: usize) -> &Self {
        step.checked_sub(1).map_or(self, |index| &self.then[index])
    }

    async fn send_chain(&self, client: &LoadClient, draw: u64, deadline: Duration) -> Chain {
        let began = Instant::now();
        let sent = self.send(client, draw, None, deadline).await;
        let mut chain = Chain { step: 0, sent, foreign: None, first: None };
        if self.then.is_empty() {
            return chain;
        }
        let Some(Login { token, .. }) = chain.sent.as_ref().ok().and_then(Login::of) else { return chain };
        for (step, next) in (1..).zip(&self.then) {
            let sent = next.send(client, draw, Some(&token), deadline.saturating_sub(began.elapsed())).await;
            chain.foreign = chain.foreign.or_else(|| next.mismatch(sent.as_ref().ok()?, draw));
            if !sent.as_ref().is_ok_and(|response| (200..300).contains(&response.status)) {
                return Chain { step, sent, foreign: chain.foreign, first: chain.sent.ok() };
            }
        }
        chain
    }

    async fn send(
        &self,
        client: &LoadClient,
        draw: u64,
        of_login: Option<&str>,
        deadline: Duration,
    ) -> Result<RawResponse, Failure> {
        let keys = &*self.keys;
        let value_bytes = self.value_bytes;
        let key = self.key(draw);
        let draw = Draw { keys, key, counter: self.sent.fetch_add(1, Ordering::Relaxed), value_bytes };
        let token = match self.bearer {
            Bearer::Tenant => Some(keys.tenant(key).token.as_str()),
            Bearer::Operator => Some(keys.operator_token()),
            Bearer::Anonymous => None,
        };
        client
            .call(self.method, &self.target.fill(&draw), of_login.or(token), &self.body.fill(&draw), deadline)
            .await
    }

    fn key(&self, draw: u64) -> u32 {
        (draw % u64::from(self.keys.shared().end)) as u32
    }

    /// What is wrong with the content of a response.
    fn mismatch(&self, response: &RawResponse, draw: u64) -> Option<ForeignContent> {
        let keys = &*self.keys;
        let key = self.key(draw);
        // The draw replaces the counter, so that two requests with a counter never look the same.
        let draw = Draw { keys, key, counter: draw, value_bytes: 0 };
        match &self.content {
            Content::Unknown => None,
            Content::Secret => foreign_secret(keys, response, key),
            Content::List => {
                let target = self.target.fill(&draw);
                let folder = target.split('?').next()?.trim_end_matches('/');
                let is_of_key = keys.path_beside("metadata", key, "").trim_end_matches('/') == folder;
                if is_of_key { foreign_name(keys, response, key, |_| None) } else { None }
            }
            Content::Renewal(expiries) => {
                let renewed = Login::of(response)?;
                renewed.mismatch(keys.grant(key), keys.operator_token()).or_else(|| {
                    expiries.mismatch(
                        keys.digest(&renewed.token),
                        renewed.grant.ttl_s(),
                        std::time::Instant::now(),
                    )
                })
            }
            Content::LoginTo(grant) => Login::of(response)?.mismatch(Some(grant), keys.operator_token()),
            Content::Login(first) => first.mismatch(
                keys,
                &(self.target.fill(&draw) + &self.body.fill(&draw)),
                &Login::of(response)?,
            ),
        }
    }

    fn conclude(&self, sent: Result<RawResponse, Failure>) -> OperationResult {
        concluded_with(sent, |response, done| {
            let is_2xx = done.outcome == Outcome::Ok;
            // The server has answered, so this is no failed request. The journal has the violation.
            if let foreign @ Some(_) = not_denied(&self.statuses, response.status) {
                let request = if is_2xx { done.request } else { None };
                return OperationResult { outcome: Outcome::Ok, error: None, request, foreign, ..done };
            }
            let is_expected =
                if self.statuses.is_empty() { is_2xx } else { self.statuses.contains(&response.status) };
            match (is_expected, is_2xx) {
                (true, _) if !self.has_field(response) => malformed(done),
                // Without a token of its own, a request can only get a new one.
                (true, true) if self.bearer == Bearer::Anonymous => {
                    OperationResult { login: Login::of(response).map(Box::new), ..done }
                }
                (true, true) => done,
                // Its audit entry is that of an error, so it is not searched for.
                (true, false) => OperationResult { outcome: Outcome::Ok, error: None, request: None, ..done },
                (false, true) => {
                    OperationResult { outcome: Outcome::Unknown, error: Some(ErrorKind::Status), ..done }
                }
                (false, false) => done,
            }
        })
    }

    fn has_field(&self, response: &RawResponse) -> bool {
        self.returns.as_ref().is_none_or(|pointer| {
            let body: Value = serde_json::from_slice(&response.body).unwrap_or_default();
            body.pointer(pointer).is_some_and(|value| !value.is_null() && value != "")
        })
    }
}

#[async_trait]
impl WorkloadDriver for RequestWork {
    fn is_one_request(&self) -> bool {
        self.then.is_empty()
    }

    async fn run(&self, client: &LoadClient, draw: u64, deadline: Duration) -> Option<OperationResult> {
        let shown = self.certificate.as_ref().map(|certificate| certificate.instead_of(client));
        let chain = self.send_chain(shown.as_deref().unwrap_or(client), draw, deadline).await;
        let first = chain.first.as_ref().or(chain.sent.as_ref().ok());
        let wrong = first.and_then(|response| self.mismatch(response, draw)).or(chain.foreign);
        let done = self.step(chain.step).conclude(chain.sent);
        Some(OperationResult { foreign: done.foreign.or(wrong), ..done })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::keyspace::KeyspacePlan;
    use serde_json::json;
    use vaultquake_client::testing::Scripted;
    use vaultquake_cluster::backend::TenantAccess;

    fn outcome(statuses: &[u16], returns: Option<&str>, status: u16, body: &'static str) -> Outcome {
        let keys = Keyspace::new(KeyspacePlan { shared: 1, cas: 0 }, "kv".into(), Vec::new(), String::new());
        let statuses = statuses.to_vec();
        let returns = returns.map(str::to_owned);
        let spec = RequestSpec { statuses, returns, ..RequestSpec::default() };
        let response = RawResponse { status, headers: Default::default(), body: body.into() };
        RequestWork::new(Arc::new(keys), &spec, None, None).conclude(Ok(response)).outcome
    }

    /// The results of a request that gets these responses in turn.
    async fn results(spec: RequestSpec, mut responses: Vec<Value>) -> Vec<OperationResult> {
        let tenants = vec![TenantAccess::default()];
        let keys = Keyspace::new(KeyspacePlan { shared: 1, cas: 0 }, "kv".into(), tenants, "canary".into());
        let work = RequestWork::new(Arc::new(keys), &spec, None, None);
        let count = responses.len() / (1 + spec.then.len());
        let server = Scripted::start(move |_, _| Some((200, responses.remove(0)))).await;
        let client = LoadClient::new(&server.endpoint).unwrap();
        let mut results = Vec::new();
        for draw in 0..count {
            results.extend(work.run(&client, draw as u64, Duration::from_secs(5)).await);
        }
        results
    }

    #[tokio::test]
    async fn a_denied_request_that_is_served_is_a_wrong_response_and_no_failed_request() {
        let spec = RequestSpec { path: "admin".into(), statuses: vec![403], ..RequestSpec::default() };
        let done = &results(spec, vec![json!({})]).await[0];
        let served = ForeignContent::NotDenied { status: 200, expected: 403 };
        assert_eq!((done.outcome, done.error, done.foreign), (Outcome::Ok, None, Some(served)));
    }

    #[tokio::test]
    async fn the_same_credentials_get_the_same_policies_and_each_step_of_a_chain_is_checked() {
        let login =
            |policy| json!({ "auth": { "client_token": "t", "policies": [policy], "lease_duration": 60 } });
        let spec =
            RequestSpec { method: Method::Post, path: "auth/ldap/login/ann".into(), ..Default::default() };
        let found = results(spec.clone(), vec![login("a"), login("a"), login("b")]).await;
        let found: Vec<_> = found.iter().map(|done| done.foreign).collect();
        assert_eq!(found, [None, None, Some(ForeignContent::Policies { extra: 1, missing: 1 })]);
        let then = vec![RequestSpec { path: "kv/data/{path}".into(), ..RequestSpec::default() }];
        let other = json!({ "data": { "data": { "api_key": "key-9" } } });
        let found = results(RequestSpec { then, ..spec }, vec![login("a"), other]).await;
        assert_eq!(found[0].foreign, Some(ForeignContent::Secret));
    }

    #[test]
    fn only_what_the_line_names_is_a_success() {
        assert_eq!(outcome(&[], None, 204, ""), Outcome::Ok);
        assert_eq!(outcome(&[], None, 404, ""), Outcome::Failed);
        assert_eq!(outcome(&[200, 429], None, 429, ""), Outcome::Ok);
        assert_eq!(outcome(&[200], None, 204, ""), Outcome::Unknown);
        let token = Some("auth.client_token");
        assert_eq!(outcome(&[], token, 200, r#"{"auth":{"client_token":"t"}}"#), Outcome::Ok);
        for without in [r#"{"auth":{"client_token":""}}"#, r#"{"auth":null}"#, "<html>"] {
            assert_eq!(outcome(&[], token, 200, without), Outcome::Unknown, "{without}");
        }
    }
}
