//! `request`: any request that a scenario or a preset describes. Its operations have no key, version or
//! digest, so no checker takes them for reads or writes of the load's secrets.

mod presets;
mod recorded;
mod shown_certificate;
mod template;

pub use presets::Preset;
pub use recorded::RecordedWork;

use super::approle_login::token_of;
use super::driver_trait::WorkloadDriver;
use super::secret_owner::foreign_secret;
use crate::classify_response::{OperationResult, concluded_with, malformed};
use crate::keyspace::Keyspace;
use async_trait::async_trait;
use serde_json::Value;
use shown_certificate::ShownCertificate;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};
use template::{Draw, Template};
use vaultquake_client::{ClientCertificate, Failure, LoadClient, RawResponse};
use vaultquake_model::error::Result;
use vaultquake_model::{Bearer, ByteCount, ErrorKind, Method, Outcome, RequestSpec};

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
    reads_a_secret: bool,
    sent: AtomicU64,
    then: Vec<RequestWork>,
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
        certificate: Option<ClientCertificate>,
    ) -> Self {
        Self {
            then: spec.then.iter().map(|next| Self::new(keys.clone(), next, size, None)).collect(),
            reads_a_secret: Self::reads_a_secret(&keys, spec),
            keys,
            // Some proxies refuse the method LIST.
            method: if spec.method == Method::List { Method::Get } else { spec.method }.name(),
            target: Template::of_target(spec),
            body: Template::of_body(spec),
            value_bytes: size.map_or(0, |size| size.0 as usize),
            bearer: spec.bearer,
            statuses: spec.statuses.clone(),
            returns: spec.returns.as_ref().map(|field| format!("/{}", field.replace('.', "/"))),
            certificate: certificate.map(ShownCertificate::new),
            sent: AtomicU64::new(0),
        }
    }

    /// Sends one request that is not recorded. The error says why it was no success, in words of the server
    /// too.
    pub async fn try_once(&self, client: &LoadClient, deadline: Duration) -> Result<()> {
        // Connections belong to the runtime that opened them, so the load must not inherit these.
        let shown = self.certificate.as_ref().map(|certificate| certificate.apart_from(client));
        let (step, sent) = self.send_chain(shown.as_ref().unwrap_or(client), 0, deadline).await;
        let body =
            sent.as_ref().ok().and_then(|response| serde_json::from_slice::<Value>(&response.body).ok());
        let done = self.step(step).conclude(sent);
        let errors = body.iter().filter_map(|body| body["errors"].as_array()).flatten();
        let mut errors: String = errors.filter_map(Value::as_str).map(|error| format!(": {error}")).collect();
        if step > 0 {
            errors += &format!(" (request {step} of `then`)");
        }
        match (done.error, done.status) {
            (None, _) => Ok(()),
            (Some(ErrorKind::Malformed), _) => Err("the response lacks the field of `returns`".into()),
            (_, Some(status)) => Err(WrongStatus { status, errors }.into()),
            (Some(error), None) => Err(error.name().into()),
        }
    }

    /// Step 0 is this request.
    fn step(&self, step: usize) -> &Self {
        step.checked_sub(1).map_or(self, |index| &self.then[index])
    }

    /// Returns the step that failed with its response, or else the first.
    async fn send_chain(
        &self,
        client: &LoadClient,
        draw: u64,
        deadline: Duration,
    ) -> (usize, Result<RawResponse, Failure>) {
        let began = Instant::now();
        let first = self.send(client, draw, None, deadline).await;
        if self.then.is_empty() {
            return (0, first);
        }
        let Some(login) = first.as_ref().ok() else { return (0, first) };
        let login: Value = serde_json::from_slice(&login.body).unwrap_or_default();
        let Some(token) = login["auth"]["client_token"].as_str() else { return (0, first) };
        for (step, next) in (1..).zip(&self.then) {
            let sent = next.send(client, draw, Some(token), deadline.saturating_sub(began.elapsed())).await;
            if !sent.as_ref().is_ok_and(|response| (200..300).contains(&response.status)) {
                return (step, sent);
            }
        }
        (0, first)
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

    /// Whether the request reads the load's secret with the number of its draw.
    fn reads_a_secret(keys: &Keyspace, spec: &RequestSpec) -> bool {
        let part = if keys.keeps_versions() { "/data" } else { "" };
        spec.method == Method::Get && spec.path == format!("{}{part}/{{path}}", keys.mount())
    }

    fn conclude(&self, sent: Result<RawResponse, Failure>) -> OperationResult {
        concluded_with(sent, |response, done| {
            let is_2xx = done.outcome == Outcome::Ok;
            let is_expected =
                if self.statuses.is_empty() { is_2xx } else { self.statuses.contains(&response.status) };
            match (is_expected, is_2xx) {
                (true, _) if !self.has_field(response) => malformed(done),
                // Without a token of its own, a request can only get a new one.
                (true, true) if self.bearer == Bearer::Anonymous => {
                    OperationResult { token: token_of(response), ..done }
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
        let (step, sent) = self.send_chain(shown.as_deref().unwrap_or(client), draw, deadline).await;
        let foreign = match &sent {
            Ok(response) if self.step(step).reads_a_secret => foreign_secret(response, self.key(draw)),
            _ => None,
        };
        Some(OperationResult { foreign, ..self.step(step).conclude(sent) })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::keyspace::KeyspacePlan;

    fn outcome(statuses: &[u16], returns: Option<&str>, status: u16, body: &'static str) -> Outcome {
        let keys = Keyspace::new(KeyspacePlan { shared: 1, cas: 0 }, "kv".into(), Vec::new(), String::new());
        let statuses = statuses.to_vec();
        let returns = returns.map(str::to_owned);
        let spec = RequestSpec { statuses, returns, ..RequestSpec::default() };
        let response = RawResponse { status, headers: Default::default(), body: body.into() };
        RequestWork::new(Arc::new(keys), &spec, None, None).conclude(Ok(response)).outcome
    }

    #[test]
    fn only_what_the_line_names_is_a_success() {
        assert_eq!(outcome(&[], None, 204, ""), Outcome::Ok);
        assert_eq!(outcome(&[], None, 404, ""), Outcome::Failed);
        assert_eq!(outcome(&[200, 429], None, 429, ""), Outcome::Ok);
        // A request that must be denied got through.
        assert_eq!(outcome(&[403], None, 200, ""), Outcome::Unknown);
        let token = Some("auth.client_token");
        assert_eq!(outcome(&[], token, 200, r#"{"auth":{"client_token":"t"}}"#), Outcome::Ok);
        for without in [r#"{"auth":{"client_token":""}}"#, r#"{"auth":null}"#, "<html>"] {
            assert_eq!(outcome(&[], token, 200, without), Outcome::Unknown, "{without}");
        }
    }
}
