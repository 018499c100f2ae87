//! Carries steps out on a cluster, and keeps their responses.

use crate::explore::cluster::{Cluster, Outgoing};
use crate::explore::request::{Action, Reference, Request, Role, Step, StepId, plain};
use crate::explore::response::{NO_RESPONSE, Response};
use crate::explore::vocabulary::VOCABULARY;
use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};
use serde_json::Value;
use std::collections::BTreeMap;
use std::thread::sleep;
use std::time::{Duration, Instant};

/// A little less than the time after which the client gives up.
const HUNG_AFTER: Duration = Duration::from_secs(25);

/// The pause after a request whose work goes on in the background.
const BACKGROUND_WORK: Duration = Duration::from_millis(150);

/// A step has no response if it needed a value that an earlier one did not give.
#[derive(Default)]
pub struct Responses(pub BTreeMap<StepId, Response>);

impl Responses {
    pub fn get(&self, step: StepId) -> Option<&Response> {
        self.0.get(&step)
    }

    pub fn value(&self, reference: &Reference) -> Option<Value> {
        Some(self.get(reference.step)?.at(&reference.keys).clone())
    }
}

pub struct Player {
    pub cluster: Cluster,
    pub responses: Responses,
    /// Why no further step is carried out.
    pub breakdown: Option<String>,
    pub has_panicked: bool,
    standby_is_current: bool,
}

impl Player {
    pub fn new(cluster: Cluster) -> Self {
        let responses = Responses::default();
        Self { cluster, responses, breakdown: None, has_panicked: false, standby_is_current: false }
    }

    pub fn play(&mut self, step: &Step) {
        if Instant::now() > self.cluster.deadline {
            self.breakdown.get_or_insert("the time was up".into());
        }
        if self.breakdown.is_some() {
            return;
        }
        match step.action {
            Action::Send(_) => self.send_together(&[step]),
            Action::Wait(time) => sleep(time),
            Action::Event(event) => {
                self.standby_is_current = false;
                self.breakdown = self.cluster.cause(event).err().map(|error| error.to_string());
                let response =
                    self.breakdown.as_deref().map_or(Response::new(204, Value::Null), Response::missing);
                self.keep(step.id, response, true);
            }
        }
    }

    pub fn send_together(&mut self, steps: &[&Step]) {
        let requests: Vec<_> = steps.iter().filter_map(|step| step.request()).collect();
        let Some(outgoing) = requests.iter().map(|request| self.resolve(request)).collect() else { return };
        if !self.standby_is_current && requests.iter().any(|request| request.node == Role::Standby) {
            self.breakdown = self.cluster.await_standby().err().map(|error| error.to_string());
            self.standby_is_current = true;
        }
        if self.breakdown.is_some() {
            return;
        }
        let sent = Instant::now();
        for ((step, request), response) in steps.iter().zip(requests).zip(self.cluster.send(outgoing)) {
            tracing::debug!("{} at {:?}: {}", request.operation, request.node, response.outcome());
            self.standby_is_current &= request.operation.method.reads();
            if response.is_success() && VOCABULARY.works_in_background(request) {
                sleep(BACKGROUND_WORK);
            }
            self.keep(step.id, response, sent.elapsed() > HUNG_AFTER);
        }
    }

    fn keep(&mut self, step: StepId, mut response: Response, has_hung: bool) {
        if response.status() == NO_RESPONSE {
            sleep(BACKGROUND_WORK);
            if let Some(panic) = self.cluster.take_panic() {
                self.has_panicked = true;
                response = Response::missing(&format!("panic: {panic}"));
            } else if has_hung && self.cluster.is_computing() {
                self.breakdown = Some(format!("the server was still working: {}", response.error()));
                return;
            }
            if has_hung || !self.cluster.is_serving() {
                self.breakdown = Some(response.error());
            }
        }
        self.responses.0.insert(step, response);
    }

    pub fn resolve(&self, request: &Request) -> Option<Outgoing> {
        let value_of =
            |reference: &Reference| self.responses.value(reference).filter(|value| !value.is_null());
        let (path, body) = request.resolve(&value_of, escape)?;
        let token = match &request.token {
            Some(reference) => plain(&value_of(reference)?),
            None => self.cluster.root_token().to_owned(),
        };
        let mut headers = vec![("X-Vault-Token", token)];
        headers.extend(request.namespace.map(|namespace| ("X-Vault-Namespace", namespace.to_owned())));
        headers.extend(request.wrap_seconds.map(|seconds| ("X-Vault-Wrap-TTL", seconds.to_string())));
        if request.is_form {
            headers.push(("Content-Type", "application/x-www-form-urlencoded".into()));
        }
        let identity = match &request.certificate {
            Some(reference) => Some(value_of(reference)?),
            None => None,
        };
        Some(Outgoing {
            client: self.cluster.client(request.node, identity.as_ref())?,
            method: request.operation.method,
            path,
            body,
            headers,
        })
    }
}

pub fn escape(text: &str) -> String {
    const ESCAPED: &AsciiSet =
        &CONTROLS.add(b' ').add(b'"').add(b'#').add(b'%').add(b'&').add(b'+').add(b'?');
    utf8_percent_encode(text, ESCAPED).to_string()
}
