//! Renews, uses and revokes a credential through one node after another. Each request is written to the
//! journal with its response.

use super::probe::{ProbeRequest, ProbeResponse};
use crate::fault::{FaultContext, FaultError};
use std::time::Duration;
use tokio::time::{Instant, sleep, sleep_until};
use vaultquake_client::Client;
use vaultquake_model::record::Journal;
use vaultquake_model::{CredentialAction, Event, NodeId};

/// A node that has not responded by then is skipped.
const RESPONSE_WITHIN: Duration = Duration::from_secs(3);
/// The pause before the next node is tried.
const AGAIN_AFTER: Duration = Duration::from_millis(250);
/// Uses begin this long after the credential was created, when every node knows it.
pub const KNOWN_AFTER: Duration = Duration::from_secs(1);
/// For this long after the expected end, nodes that have not rejected the credential yet are still queried.
const REFUSED_WITHIN: Duration = Duration::from_secs(20);
/// A revocation that fails is repeated at this interval, up to this many times.
const REVOKE_EVERY: Duration = Duration::from_secs(1);
const REVOCATIONS_MAX: u32 = 30;

/// One credential, and the nodes that get the requests.
pub struct CredentialClient {
    journal: Journal,
    clients: Vec<(NodeId, Client)>,
    fault: String,
    subject: String,
    request: ProbeRequest,
}

impl CredentialClient {
    pub fn new(
        context: &FaultContext,
        fault: &str,
        subject: &str,
        request: ProbeRequest,
    ) -> Result<Self, FaultError> {
        let nodes = context.running_nodes().into_iter();
        let clients = nodes.map(|node| Ok((node.id.clone(), Client::new(&node.endpoint)?)));
        Ok(Self {
            journal: context.journal.clone(),
            clients: clients.collect::<Result<_, FaultError>>()?,
            fault: fault.to_owned(),
            subject: subject.to_owned(),
            request,
        })
    }

    async fn perform(&self, act: CredentialAction, turn: usize) -> ProbeResponse {
        let (node, client) = &self.clients[turn % self.clients.len()];
        let sent_ms = self.journal.now_ms();
        let response = self.request.send(client, RESPONSE_WITHIN).await;
        self.journal.write(Event::Acted {
            fault: self.fault.clone(),
            subject: self.subject.clone(),
            act,
            node: node.clone(),
            sent_ms,
            granted: response.granted,
            status: response.status,
        });
        response
    }

    /// Renews the credential after each third of its time to live, through the next node, until a renewal is
    /// rejected or `until` has passed. A node without a clear response is skipped at once.
    pub async fn renew(self, ttl: Duration, until: Duration) {
        let began = Instant::now();
        let mut due = began + ttl / 3;
        let mut turn = 0;
        while due < began + until {
            sleep_until(due).await;
            let response = self.perform(CredentialAction::Renew, turn).await;
            turn += 1;
            due = match response.granted {
                Some(true) => due + ttl / 3,
                Some(false) => return,
                None => Instant::now() + AGAIN_AFTER,
            };
            due = due.max(Instant::now());
        }
    }

    /// Uses the credential more often than allowed: `uses` times within the first half of `within`, through
    /// one node after another. Then it goes on until each node has clearly rejected it twice, or until
    /// `REFUSED_WITHIN` after `within`.
    pub async fn use_up(self, uses: u32, within: Duration) {
        let began = Instant::now() + KNOWN_AFTER;
        let every = within / 2 / uses.max(1);
        let mut refused = vec![0; self.clients.len()];
        for turn in 0.. {
            let due = began + every * turn;
            if due > began + within + REFUSED_WITHIN || refused.iter().all(|times| *times >= 2) {
                return;
            }
            sleep_until(due).await;
            let node = turn as usize % self.clients.len();
            let response = self.perform(CredentialAction::Use, node).await;
            refused[node] += u32::from(response.granted == Some(false));
        }
    }

    /// Repeats the revocation through one node until it succeeds.
    pub async fn revoke(&self, through: usize) {
        for _ in 0..REVOCATIONS_MAX {
            if self.perform(CredentialAction::Revoke, through).await.granted == Some(true) {
                return;
            }
            sleep(REVOKE_EVERY).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fault::testing::{context, journal};
    use serde_json::json;
    use std::sync::Arc;
    use std::sync::atomic::{AtomicU32, Ordering};
    use vaultquake_client::testing::Scripted;

    /// A server that shares its request counter with others and chooses its response by the counter. 0 closes
    /// the connection.
    async fn counting(count: &Arc<AtomicU32>, answer: impl Fn(u32) -> u16 + Send + 'static) -> Scripted {
        let count = count.clone();
        Scripted::start(move |_, _| match answer(count.fetch_add(1, Ordering::Relaxed)) {
            0 => None,
            status => Some((status, json!({}))),
        })
        .await
    }

    /// The nodes that were queried, and their responses.
    fn acted(folder: &tempfile::TempDir) -> Vec<(String, Option<bool>)> {
        let events = journal(folder).into_iter().filter_map(|entry| match entry.event {
            Event::Acted { node, granted, .. } => Some((node.as_str().to_owned(), granted)),
            _ => None,
        });
        events.collect()
    }

    #[tokio::test]
    async fn a_limited_token_is_used_until_every_node_has_rejected_it_twice() {
        let count = Arc::default();
        let response = |nth| if nth < 3 { 200 } else { 403 };
        let a = counting(&count, response).await;
        let b = counting(&count, response).await;
        let (context, folder) = context(&[&a, &b], None);
        let acts =
            CredentialClient::new(&context, "f1", "f1-limited-token", ProbeRequest::token("t")).unwrap();
        acts.use_up(3, Duration::from_millis(300)).await;
        let grants: Vec<_> = acted(&folder).into_iter().map(|(_, granted)| granted).collect();
        let yes = Some(true);
        let no = Some(false);
        assert_eq!(grants, [yes, yes, yes, no, no, no, no]);
    }

    #[tokio::test]
    async fn a_silent_node_is_skipped_and_a_rejection_ends_the_renewals() {
        let count = Arc::default();
        let silent = counting(&count, |_| 0).await;
        let other = counting(&count, |nth| if nth < 3 { 200 } else { 403 }).await;
        let (context, folder) = context(&[&silent, &other], None);
        let acts =
            CredentialClient::new(&context, "f1", "f1-renewed-token", ProbeRequest::renewal("t")).unwrap();
        acts.renew(Duration::from_millis(90), Duration::from_secs(20)).await;
        let grants = acted(&folder);
        assert_eq!(grants[0], ("n1".to_owned(), None));
        assert_eq!(grants[1], ("n2".to_owned(), Some(true)));
        assert_eq!(grants.last(), Some(&("n2".to_owned(), Some(false))));
    }

    #[tokio::test]
    async fn a_revocation_is_repeated_through_the_same_node_until_it_succeeds() {
        let count = Arc::default();
        let first = counting(&count, |nth| if nth == 0 { 500 } else { 204 }).await;
        let other = counting(&count, |_| 204).await;
        let (context, folder) = context(&[&first, &other], None);
        let revocation =
            ProbeRequest::revocation("sys/leases/revoke", json!({ "lease_id": "l" }), "operator");
        CredentialClient::new(&context, "f1", "f1-n1-lease", revocation).unwrap().revoke(0).await;
        assert_eq!(acted(&folder), [("n1".to_owned(), None), ("n1".to_owned(), Some(true))]);
        assert_eq!((first.count("PUT sys/leases/revoke"), other.count("PUT sys/leases/revoke")), (2, 0));
    }
}
