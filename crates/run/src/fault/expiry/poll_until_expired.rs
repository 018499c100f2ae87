//! Queries every node about one credential until it has clearly ended. Each node is queried on a connection of its
//! own.

use super::probe::ProbeRequest;
use crate::fault::{FaultContext, FaultError};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::time::Instant;
use vaultquake_client::Client;
use vaultquake_model::Event;

/// After a node has clearly rejected the credential, it is queried for this much longer, because the credential
/// must not become valid again.
const DEAD_FOR: Duration = Duration::from_secs(2);
const ANSWER_WITHIN: Duration = Duration::from_secs(1);

pub struct Watch<'a> {
    pub fault: &'a str,
    pub subject: &'a str,
    pub question: ProbeRequest,
    /// How often each node is queried.
    pub every: Duration,
    /// The watch lasts at least this long.
    pub at_least: Duration,
    /// The watch lasts at most this long, whatever the responses are.
    pub at_most: Duration,
    /// Ends the watch when it is set.
    pub over: Arc<AtomicBool>,
}

impl Watch<'_> {
    pub fn start(self, context: &FaultContext) -> Result<(), FaultError> {
        for node in context.running_nodes() {
            let client = Client::new(&node.endpoint)?;
            let (journal, question, node) = (context.journal.clone(), self.question.clone(), node.id.clone());
            let (fault, subject) = (self.fault.to_owned(), self.subject.to_owned());
            let over = self.over.clone();
            let (every, at_least, at_most) = (self.every, self.at_least, self.at_most);
            context.background.lock().unwrap().spawn(async move {
                let mut ticks = tokio::time::interval(every);
                ticks.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Skip);
                let began = Instant::now();
                let mut dead_since = None;
                while began.elapsed() < at_most {
                    ticks.tick().await;
                    if over.load(Ordering::Relaxed) {
                        return;
                    }
                    let sent_ms = journal.now_ms();
                    let alive = question.ask(&client, ANSWER_WITHIN).await.granted;
                    let (fault, subject, node) = (fault.clone(), subject.clone(), node.clone());
                    journal.write(Event::Sighting { fault, subject, node, sent_ms, alive });
                    match alive {
                        Some(false) => {
                            let since = *dead_since.get_or_insert_with(Instant::now);
                            if began.elapsed() > at_least && since.elapsed() >= DEAD_FOR {
                                return;
                            }
                        }
                        _ => dead_since = None,
                    }
                }
            });
        }
        Ok(())
    }
}
