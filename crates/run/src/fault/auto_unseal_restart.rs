//! Restarts a node with auto-unseal. A server that cannot reach its KMS exits, or runs without responding. If
//! it exits it is started again, as its restart policy says. Nobody unseals it.

use super::{FaultContext, FaultError};
use serde_json::Value;
use std::time::{Duration, Instant};
use vaultquake_cluster::backend::ClusterError;
use vaultquake_cluster::services::SealKms;
use vaultquake_model::{BackendKind, Event, NodeId, TargetSeal, exit_reason};

/// A server that exits this often although its key is there will not start.
const EXITS_MAX: u32 = 3;
/// A server tries to unseal itself every 5 s, and to join every 2 s.
const TRIES_FOR: Duration = Duration::from_secs(16);
/// When the KMS and the node have both been up for this long, the node should have unsealed itself.
const OPENS_WITHIN: Duration = Duration::from_secs(60);
/// The limit for the whole wait, whatever happens to the KMS.
const GIVEN_UP_AFTER: Duration = Duration::from_secs(10 * 60);
const LOOK_EVERY: Duration = Duration::from_millis(25);

/// What was observed during the restart.
#[derive(Default)]
struct RestartObservation {
    starts: u32,
    /// How the server exited the first time.
    exit: Option<String>,
    /// The server kept running while its key was unavailable.
    hung: bool,
    /// The process was already running when it should have been started.
    was_running: bool,
}

enum Look {
    Open,
    Ended(String),
    /// The key was available, but the node did not unseal itself.
    StaysClosed,
    /// The same, and the server says why.
    CannotOpen(String),
    /// The key was unavailable for too long to tell.
    GivenUp,
}

impl FaultContext {
    /// Starts a node until it has unsealed itself, and waits until it serves.
    pub(super) async fn come_back(&self, node: &NodeId) -> Result<String, FaultError> {
        let began = Instant::now();
        self.may_start(node)?;
        let mut seen = RestartObservation::default();
        let mut starts = Vec::new();
        let mut exits = 0;
        let started = loop {
            starts.push(began.elapsed());
            let was_away = self.is_key_away();
            let mut log_tail = Vec::new();
            let started = match self.start_process(node).await {
                Ok(started) => started,
                Err(ClusterError::Ended { how, said, .. }) => {
                    log_tail = said;
                    how
                }
                // Another program was faster, or the process has not exited yet.
                Err(ClusterError::NotApplicable(reason)) => {
                    seen.was_running = true;
                    reason
                }
                Err(error) => error.to_string(),
            };
            seen.starts += 1;
            match self.look(node, began).await? {
                Look::Open => {
                    seen.hung = was_away;
                    break started;
                }
                Look::Ended(how) => {
                    seen.was_running = false;
                    let exit =
                        exit_reason(&log_tail).map_or(how.clone(), |reason| format!("{how}: {reason}"));
                    seen.exit.get_or_insert(exit.clone());
                    exits = if was_away || self.is_key_away() { 0 } else { exits + 1 };
                    let waited = if exits >= EXITS_MAX && self.owns_nodes() {
                        Err(self.give_up(node, format!("it keeps exiting: {exit}"), Some(how)))
                    } else {
                        self.wait_for_restart(node, &starts, began).await
                    };
                    waited.inspect_err(|_| self.journal_return(node, &seen, false, began))?;
                }
                Look::CannotOpen(reason) => {
                    self.journal_return(node, &seen, false, began);
                    return Err(self.give_up(node, reason, None));
                }
                // The node was not restarted, so a sealed node says nothing about auto-unseal.
                Look::StaysClosed if seen.was_running => {
                    return Err(FaultError::Failed(format!("{started}, but it does not serve requests")));
                }
                Look::StaysClosed => {
                    self.journal_return(node, &seen, false, began);
                    let reason = format!("{node} did not unseal itself within {} s", OPENS_WITHIN.as_secs());
                    self.not_back(node, reason.clone(), None);
                    return Err(FaultError::Failed(reason));
                }
                Look::GivenUp => {
                    return Err(FaultError::Failed(format!("the key of {node} stayed unavailable")));
                }
            }
        };
        self.journal_return(node, &seen, true, began);
        let again = match (&seen.exit, seen.hung) {
            (Some(exit), _) => {
                format!("started {} times, because it had exited by itself: {exit}; ", seen.starts)
            }
            (None, true) => "it waited for its key; ".to_owned(),
            (None, false) => String::new(),
        };
        let took_ms = began.elapsed().as_millis();
        let serves = self.serves_again(node).await?;
        Ok(format!(
            "{again}{started}; it unsealed itself after {took_ms} ms, without an unseal request; {serves}"
        ))
    }

    pub(super) fn owns_nodes(&self) -> bool {
        BackendKind::from_name(self.cluster.backend()).owns_nodes()
    }

    /// Without a host, a fault may have damaged the node's store, which the judge takes into account.
    fn give_up(&self, node: &NodeId, reason: String, ended: Option<String>) -> FaultError {
        if self.cluster.supervised(node).is_some() {
            return self.stays_down(node, reason);
        }
        self.not_back(node, reason.clone(), ended);
        FaultError::Failed(reason)
    }

    /// Why a sealed server that has had its key for a while will stay sealed.
    fn obstacle(&self, node: &NodeId, status: &Value) -> Option<String> {
        if status["initialized"] == false {
            let reason = "it reports that it is not initialised, so its store is empty";
            return self.cluster.supervised(node).map(|_| reason.to_owned());
        }
        let log = std::fs::read_to_string(self.cluster.files(node).log?).ok()?;
        // An entry goes on in lines that are indented.
        let entries = log.replace("\n  |", "").replace("\n  ", " ");
        let (_, error) = entries.lines().next_back()?.split_once("failed to unseal core: ")?;
        Some(format!("it keeps failing to unseal itself: {error}"))
    }

    /// The KMS that faults can disturb, unless the cluster has migrated away from it.
    fn needed_kms(&self) -> Option<&SealKms> {
        if self.cluster.seals().is_none_or(|seals| seals.current() == TargetSeal::Original) {
            self.kms.as_deref()
        } else {
            None
        }
    }

    fn is_key_away(&self) -> bool {
        self.needed_kms().is_some_and(|kms| kms.available_for().is_none())
    }

    /// Waits until a started node is unsealed or has exited, or until the time is up.
    async fn look(&self, node: &NodeId, began: Instant) -> Result<Look, FaultError> {
        let client = self.client(node)?;
        let started = Instant::now();
        loop {
            let outcome = tokio::time::timeout(OPENS_WITHIN, client.get("sys/seal-status")).await;
            let status = outcome.ok().and_then(Result::ok).map(|response| response.body).unwrap_or_default();
            if status["sealed"] == false {
                return Ok(Look::Open);
            }
            if let Some(ended) = self.cluster.ended(node).await {
                return Ok(Look::Ended(ended));
            }
            let there_for = self.needed_kms().map_or(Some(Duration::MAX), |kms| kms.available_for());
            let tried_for = there_for.unwrap_or_default().min(started.elapsed());
            if tried_for >= TRIES_FOR
                && self.owns_nodes()
                && let Some(reason) = self.obstacle(node, &status)
            {
                return Ok(Look::CannotOpen(reason));
            }
            if tried_for >= OPENS_WITHIN {
                return Ok(Look::StaysClosed);
            }
            if began.elapsed() >= GIVEN_UP_AFTER {
                return Ok(Look::GivenUp);
            }
            tokio::time::sleep(LOOK_EVERY).await;
        }
    }

    fn journal_return(&self, node: &NodeId, seen: &RestartObservation, opened: bool, began: Instant) {
        self.journal.write(Event::CameBack {
            node: node.clone(),
            opened,
            starts: seen.starts,
            said: seen.exit.clone(),
            hung: seen.hung,
            took_ms: began.elapsed().as_secs_f64() * 1e3,
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fault::testing::{context, journal, keep_seeing};
    use serde_json::json;
    use std::sync::Arc;
    use vaultquake_client::testing::Scripted;
    use vaultquake_cluster::backend::Credentials;
    use vaultquake_model::Role;

    #[tokio::test]
    async fn a_node_with_auto_unseal_gets_no_unseal_request() {
        let mut requests = 0;
        let node = Scripted::start(move |_, _| {
            requests += 1;
            Some((200, json!({ "sealed": requests < 3 })))
        })
        .await;
        let (mut context, folder) = context(&[&node], Some(Ok("process 7 answers".into())));
        Arc::get_mut(&mut context).unwrap().access = Arc::new(Credentials::default());
        keep_seeing(&context, 0, Role::Standby);
        let healed = context.start_and_unseal(&NodeId::new("n1")).await.unwrap();
        assert!(healed.starts_with("process 7 answers; it unsealed itself after"), "{healed}");
        assert_eq!(node.count("PUT sys/unseal"), 0);
        let events: Vec<_> = journal(&folder).into_iter().map(|entry| entry.event).collect();
        let came_back =
            |event: &Event| matches!(event, Event::CameBack { opened: true, starts: 1, hung: false, .. });
        assert!(events.iter().any(came_back), "{events:?}");
    }
}
