//! Writes wrong responses to the journal, and asks the leader about the tokens of logins.
//!
//! A login can claim anything, so one token a second is looked up. A lookup of every token would double the
//! requests of the load. The operator sends it, so the token is not used, and Vault counts no client for it.

use crate::login_response::{Grant, Login};
use serde_json::{Value, json};
use std::collections::HashMap;
use std::mem::{Discriminant, discriminant};
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use vaultquake_client::LoadClient;
use vaultquake_cluster::backend::ClusterView;
use vaultquake_model::record::Journal;
use vaultquake_model::{Event, ForeignContent, ForeignResponse, NodeId, Span, Workload};

const LOOK_UP_EVERY: Duration = Duration::from_secs(1);
const LOOKUP_WITHIN: Duration = Duration::from_secs(2);
/// A token with a shorter TTL could expire before it is looked up.
const TTL_MIN_S: u64 = 20;
/// The operator's token may lack the permission, or the timeline may revoke it.
const DENIALS_IN_A_ROW_MAX: u32 = 3;

pub struct ResponseChecks {
    journal: Journal,
    /// Each kind has its own limit, so that one which a scenario provokes cannot hide another.
    recorded: Mutex<HashMap<Discriminant<ForeignContent>, usize>>,
}

impl ResponseChecks {
    pub fn new(journal: Journal) -> Self {
        Self { journal, recorded: Mutex::default() }
    }

    pub fn record(&self, op: Workload, load: Option<u16>, node: Option<&NodeId>, content: ForeignContent) {
        let mut recorded = self.recorded.lock().unwrap();
        let count = recorded.entry(discriminant(&content)).or_default();
        *count += 1;
        if *count <= ForeignResponse::RECORDED_MAX {
            let response =
                ForeignResponse { receiver: op.name().to_owned(), load, node: node.cloned(), content };
            self.journal.write(Event::ForeignResponse(Box::new(response)));
        }
    }
}

/// The lookups of one load.
#[derive(Default)]
pub struct TokenLookups {
    last: Mutex<Option<Instant>>,
    denials: AtomicU32,
}

impl TokenLookups {
    /// What is wrong with the token, if it is its turn. `clients` has one for each node.
    pub async fn mismatch(
        &self,
        login: &Login,
        view: &ClusterView,
        clients: &[Arc<LoadClient>],
        operator_token: &str,
    ) -> Option<ForeignContent> {
        if login.grant.ttl_s() < TTL_MIN_S || !self.take_turn() {
            return None;
        }
        let look_up = async || self.look_up(login, &clients[view.leader()?], operator_token).await;
        match look_up().await? {
            // A node that has just stopped leading may not have the token yet.
            ForeignContent::UnknownToken => {
                tokio::time::sleep(LOOK_UP_EVERY).await;
                look_up().await
            }
            other => Some(other),
        }
    }

    fn take_turn(&self) -> bool {
        let mut last = self.last.lock().unwrap();
        let is_due = last.is_none_or(|last| last.elapsed() >= LOOK_UP_EVERY)
            && self.denials.load(Ordering::Relaxed) < DENIALS_IN_A_ROW_MAX;
        if is_due {
            *last = Some(Instant::now());
        }
        is_due
    }

    async fn look_up(
        &self,
        login: &Login,
        leader: &LoadClient,
        operator_token: &str,
    ) -> Option<ForeignContent> {
        let body = json!({ "token": login.token }).to_string();
        let response =
            leader.post("auth/token/lookup", Some(operator_token), &body, LOOKUP_WITHIN).await.ok()?;
        match response.status {
            200 => {
                self.denials.store(0, Ordering::Relaxed);
                let data = &serde_json::from_slice::<Value>(&response.body).ok()?["data"];
                let policies = data["policies"].as_array().into_iter().flatten().filter_map(Value::as_str);
                let stored =
                    Grant::new(policies.map(str::to_owned), Span::from_secs(data["creation_ttl"].as_u64()?));
                if login.grant.covers(&stored) { None } else { Some(ForeignContent::UnderstatedToken) }
            }
            403 if String::from_utf8_lossy(&response.body).contains("bad token") => {
                Some(ForeignContent::UnknownToken)
            }
            status => {
                self.denials.fetch_add(u32::from(status == 403), Ordering::Relaxed);
                None
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_client::RawResponse;
    use vaultquake_client::testing::Scripted;
    use vaultquake_model::Role;

    #[tokio::test]
    async fn the_leader_knows_the_token_as_its_login_described_it() {
        let auth = json!({ "auth": { "client_token": "t", "policies": ["app"], "lease_duration": 60 } });
        let response =
            RawResponse { status: 200, headers: Default::default(), body: auth.to_string().into() };
        let login = Login::of(&response).unwrap();
        let stored = |policy, ttl| (200, json!({ "data": { "policies": [policy], "creation_ttl": ttl } }));
        let refused = |reason| (403, json!({ "errors": [reason] }));
        let view = ClusterView::new(vec![NodeId::new("n1")]);
        view.saw(0, Role::Active);
        for (mut responses, expected) in [
            (vec![stored("app", 60)], None),
            (vec![stored("admin", 60)], Some(ForeignContent::UnderstatedToken)),
            (vec![stored("app", 0)], Some(ForeignContent::UnderstatedToken)),
            (vec![refused("permission denied")], None),
            (vec![refused("bad token"), stored("app", 60)], None),
            (vec![refused("bad token"), refused("bad token")], Some(ForeignContent::UnknownToken)),
        ] {
            let server = Scripted::start(move |_, _| Some(responses.remove(0))).await;
            let clients = [Arc::new(LoadClient::new(&server.endpoint).unwrap())];
            assert_eq!(TokenLookups::default().mismatch(&login, &view, &clients, "operator").await, expected);
        }
    }
}
