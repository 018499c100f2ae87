//! Which requests an Agent, a Proxy or a balancer may have sent to the servers more than once. The load sees
//! only the response to the last attempt, and an earlier attempt may have taken effect although it failed.

use super::{ELECTION_MS, Facts, KeyOp};
use vaultquake_model::{BalancerKind, ClientKind, ClientPath, Outcome, Route};

/// An Agent waits at least this long before a retry, and no balancer gives an attempt up sooner.
const RETRY_AFTER_MS: f64 = 1_000.0;

impl Facts<'_> {
    /// The program that may have repeated the request, such as ``the Agent `a` ``. It needs a reason: a
    /// fault, or a slow attempt.
    pub(crate) fn repeater(&self, op: &KeyOp) -> Option<String> {
        let shape = self.history().shape(op);
        let Route::Service(id) = &shape.route else { return None };
        let was_sent = op.outcome != Outcome::Failed || shape.status.is_some();
        let has_reason = || {
            op.done_ms() - op.sent_ms() >= RETRY_AFTER_MS
                || self.faults.iter().any(|fault| fault.is_felt_in(op.sent_ms() - ELECTION_MS, op.done_ms()))
        };
        if !was_sent || !has_reason() {
            return None;
        }
        let what = self.retrying_program(id)?;
        Some(format!("the {what} `{id}`"))
    }

    /// `None` for a service that only copies bytes.
    fn retrying_program(&self, id: &str) -> Option<&'static str> {
        let path = &self.run.info.scenario.deployment.client_path;
        if let Some(client) = path.clients.iter().find(|client| client.id == id) {
            return Some(if client.kind == ClientKind::Agent { "Agent" } else { "Proxy" });
        }
        match path.balancers.iter().find(|balancer| balancer.id == id).map(|balancer| &balancer.kind) {
            Some(BalancerKind::Haproxy(_)) => None,
            Some(_) => Some("balancer"),
            None => {
                if ClientPath::KUBERNETES_SERVICES.contains(&id) {
                    None
                } else {
                    Some("service")
                }
            }
        }
    }

    /// Says that a request was repeated. `effect` is what shows it.
    pub(crate) fn describe_retry(&self, key: u32, op: &KeyOp, effect: &str) -> String {
        format!(
            "{} seems to have repeated the {} to key {key} that was sent at {:.1} s and took {:.1} s: \
             {effect}. A retry is no failure of the server; to judge the server alone, write with `route: \
             leader`",
            self.repeater(op).unwrap_or_default(),
            if op.op.stores_a_version() { "write" } else { "deletion" },
            op.sent_ms() / 1e3,
            (op.done_ms() - op.sent_ms()) / 1e3
        )
    }
}
