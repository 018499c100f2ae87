//! Queries every node about one credential until it has clearly ended. Each node is queried on a connection
//! of its own.

use super::probe::ProbeRequest;
use crate::fault::{FaultContext, FaultError};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::sync::RwLock;
use tokio::time::Instant;
use vaultquake_client::Client;
use vaultquake_model::Event;

/// After a node has clearly rejected the credential, it is queried for this much longer, because the
/// credential must not become valid again.
const DEAD_FOR: Duration = Duration::from_secs(2);
const RESPONSE_WITHIN: Duration = Duration::from_secs(1);
/// Responses may be unclear for this long, although the credential is still valid.
const ELECTION: Duration = Duration::from_secs(20);
/// While a node's responses are unclear, its watch lasts at most this much longer. An election can be slow.
const FOR_A_CLEAR_RESPONSE: Duration = Duration::from_secs(20);
/// While the credential is accepted, a wrong clock prolongs the watch by its offset, up to this time.
const FOR_CLOCKS_MAX: Duration = Duration::from_secs(120);

pub struct Watch<'a> {
    pub fault: &'a str,
    pub subject: &'a str,
    pub request: ProbeRequest,
    /// How often each node is queried.
    pub every: Duration,
    /// The watch lasts at least this long.
    pub at_least: Duration,
    /// The watch lasts at most this long, unless the credential is still accepted or responses are unclear.
    pub at_most: Duration,
    /// While it is accepted, the watch lasts at most this much longer on right clocks.
    pub overtime: Duration,
    pub control: Arc<WatchControl>,
}

#[derive(Default)]
pub struct WatchControl {
    /// While it is set, rejections do not end the watch. A revocation that got an error may have taken
    /// effect, but only rejections after an acknowledged one are evidence.
    pub awaits_revocation: AtomicBool,
    /// Once it is set, the watch of each node ends with the next clear response.
    over: AtomicBool,
    /// Each running watch holds it for reading.
    running: RwLock<()>,
}

impl WatchControl {
    pub fn awaiting_revocation() -> Arc<Self> {
        Arc::new(Self { awaits_revocation: true.into(), ..Self::default() })
    }

    /// Ends the watches, and waits for their last responses.
    pub async fn end(&self) {
        self.over.store(true, Ordering::Relaxed);
        drop(self.running.write().await);
    }
}

impl Watch<'_> {
    pub fn start(self, context: &FaultContext) -> Result<(), FaultError> {
        for node in context.running_nodes() {
            let client = Client::new(&node.endpoint)?;
            let journal = context.journal.clone();
            let request = self.request.clone();
            let node = node.id.clone();
            let fault = self.fault.to_owned();
            let subject = self.subject.to_owned();
            let control = self.control.clone();
            let view = context.view.clone();
            let every = self.every;
            let at_least = self.at_least;
            let at_most = self.at_most;
            let overtime = self.overtime;
            context.in_background(async move {
                let _running = control.running.read().await;
                let mut ticks = tokio::time::interval(every);
                ticks.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Skip);
                let began = Instant::now();
                let mut dead_since = None;
                let mut until = at_most;
                while began.elapsed() < until {
                    ticks.tick().await;
                    let is_over = control.over.load(Ordering::Relaxed);
                    let sent_ms = journal.now_ms();
                    let alive = request.send(&client, RESPONSE_WITHIN).await.granted;
                    let fault = fault.clone();
                    let subject = subject.clone();
                    let node = node.clone();
                    journal.write(Event::Sighting { fault, subject, node, sent_ms, alive });
                    if is_over && alive.is_some() {
                        return;
                    }
                    if alive.is_none() {
                        until = until.max((began.elapsed() + DEAD_FOR).min(at_most + FOR_A_CLEAR_RESPONSE));
                    }
                    if alive == Some(true) {
                        let prolonged = at_most + overtime + view.clock_spread().min(FOR_CLOCKS_MAX);
                        until = (began.elapsed() + ELECTION).clamp(at_most, prolonged);
                    }
                    match alive {
                        Some(false) if !control.awaits_revocation.load(Ordering::Relaxed) => {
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fault::testing::{context, journal};
    use serde_json::json;
    use vaultquake_client::testing::Scripted;

    #[tokio::test]
    async fn a_watch_outlasts_unclear_responses_and_ends_with_a_clear_one() {
        let has_leader = Arc::new(AtomicBool::new(false));
        let seen_by_server = has_leader.clone();
        let server = Scripted::start(move |_, _| {
            let status = if seen_by_server.load(Ordering::Relaxed) { 403 } else { 503 };
            Some((status, json!({})))
        })
        .await;
        let (context, folder) = context(&[&server], None);
        let control = WatchControl::awaiting_revocation();
        let watch = Watch {
            fault: "f1",
            subject: "f1-token",
            request: ProbeRequest::token("t"),
            every: Duration::from_millis(50),
            at_least: Duration::ZERO,
            at_most: Duration::from_millis(100),
            overtime: Duration::ZERO,
            control: control.clone(),
        };
        watch.start(&context).unwrap();
        tokio::time::sleep(Duration::from_millis(300)).await;
        let elect = async {
            tokio::time::sleep(Duration::from_millis(300)).await;
            has_leader.store(true, Ordering::Relaxed);
        };
        tokio::join!(control.end(), elect);
        let last = journal(&folder).pop().unwrap().event;
        assert!(matches!(last, Event::Sighting { alive: Some(false), .. }), "{last:?}");
    }

    #[tokio::test]
    async fn a_rejected_credential_is_watched_until_its_revocation_is_acknowledged() {
        let server = Scripted::start(|_, _| Some((403, json!({})))).await;
        let (context, folder) = context(&[&server], None);
        let watch = Watch {
            fault: "f1",
            subject: "f1-child",
            request: ProbeRequest::token("t"),
            every: Duration::from_millis(50),
            at_least: Duration::ZERO,
            at_most: Duration::from_secs(60),
            overtime: Duration::ZERO,
            control: WatchControl::awaiting_revocation(),
        };
        watch.start(&context).unwrap();
        tokio::time::sleep(DEAD_FOR + Duration::from_millis(500)).await;
        let observations = journal(&folder).len();
        let is_watched =
            || async { if journal(&folder).len() > observations { Ok(()) } else { Err(String::new()) } };
        let within = Duration::from_secs(10);
        let every = Duration::from_millis(50);
        vaultquake_client::wait_until("another sighting", within, every, is_watched).await.unwrap();
    }
}
