//! Clients that keep writing while an operator follows a page, and that remember what was acknowledged.

use crate::harness::wait_for;
use reqwest::Method;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use tokio::runtime::Runtime;
use vaultquake_client::{Client, Endpoint, Response, TlsMaterial};

const EVERY: Duration = Duration::from_millis(100);
const RESPONSE_WITHIN: Duration = Duration::from_secs(2);
const STANDBY_LAG_MAX: Duration = Duration::from_secs(2);
const NODES: usize = 3;
const SERVES_WITHIN: Duration = Duration::from_secs(120);

#[derive(Default)]
struct History {
    /// The number of each write, and the time of its response.
    acknowledged: Vec<(usize, Instant)>,
    /// The responses 403, which only a cluster without the clients' token gives.
    refusals: usize,
}

pub struct Clients {
    runtime: Runtime,
    routes: Routes,
    history: Arc<Mutex<History>>,
}

#[derive(Clone)]
struct Routes {
    endpoints: Vec<Endpoint>,
    token: String,
}

impl Routes {
    /// Tries each address on a new connection, until one serves or refuses the request.
    async fn send(&self, method: Method, path: &str, body: Option<&Value>) -> Option<Response> {
        for endpoint in &self.endpoints {
            let client =
                Client::new(endpoint).unwrap().with_token(&self.token).with_timeout(Some(RESPONSE_WITHIN));
            match client.call(method.clone(), path, body).await {
                Ok(response) if response.is_success() || response.status == 403 => return Some(response),
                _ => {}
            }
        }
        None
    }
}

impl Clients {
    pub fn new(addresses: &str, token: &str) -> Self {
        let endpoint = |url: &str| {
            let tls =
                if url.starts_with("https") { Some(TlsMaterial::unverified(None).unwrap()) } else { None };
            Endpoint::new(url, tls.as_ref()).unwrap()
        };
        let routes = Routes { endpoints: addresses.lines().map(endpoint).collect(), token: token.to_owned() };
        Self { runtime: Runtime::new().unwrap(), routes, history: Arc::default() }
    }

    /// Repeats the request until the cluster serves it.
    pub fn request(&self, method: Method, path: &str, body: Option<Value>) -> Value {
        wait_for(path, SERVES_WITHIN, || {
            let response = self.runtime.block_on(self.routes.send(method.clone(), path, body.as_ref()))?;
            if response.is_success() { Some(response.body) } else { None }
        })
    }

    /// Waits until every node votes, because a rehearsal plans only for the voters of a snapshot.
    pub fn save_snapshot(&self, path: &Path) {
        wait_for("a vote for every node", SERVES_WITHIN, || {
            let raft = self.request(Method::GET, "sys/storage/raft/configuration", None);
            let servers = raft["data"]["config"]["servers"].as_array()?;
            let voters = servers.iter().filter(|server| server["voter"] == true).count();
            if voters == NODES { Some(()) } else { None }
        });
        let of_node = |endpoint| {
            let client = Client::new(endpoint).unwrap().with_token(&self.routes.token);
            self.runtime.block_on(client.get_bytes("sys/storage/raft/snapshot")).ok()
        };
        // Only the leader sends one.
        let snapshot =
            wait_for("a snapshot", SERVES_WITHIN, || self.routes.endpoints.iter().find_map(of_node));
        std::fs::write(path, snapshot).unwrap();
    }

    /// Returns the body of a login that may read `secret/shop`.
    pub fn set_up(&self) -> Value {
        let policy = r#"path "secret/shop" { capabilities = ["read"] }"#;
        for (path, body) in [
            ("sys/mounts/secret", json!({ "type": "kv" })),
            ("secret/shop", json!({ "password": "hunter2" })),
            ("sys/policies/acl/shop", json!({ "policy": policy })),
            ("sys/auth/approle", json!({ "type": "approle" })),
            ("auth/approle/role/shop", json!({ "role_id": "shop", "token_policies": "shop" })),
        ] {
            self.request(Method::POST, path, Some(body));
        }
        let created = self.request(Method::POST, "auth/approle/role/shop/secret-id", Some(json!({})));
        json!({ "role_id": "shop", "secret_id": created["data"]["secret_id"] })
    }

    /// Each write is sent on time, however long the one before takes.
    pub fn start_writing(&self) {
        let routes = self.routes.clone();
        let history = self.history.clone();
        self.runtime.spawn(async move {
            let mut ticks = tokio::time::interval(EVERY);
            for number in 0..=usize::MAX {
                ticks.tick().await;
                tokio::spawn(write(routes.clone(), number, history.clone()));
            }
        });
    }

    pub fn refusals(&self) -> usize {
        self.history.lock().unwrap().refusals
    }

    /// The longest time without an acknowledged write since then.
    pub fn longest_outage(&self, since: Instant) -> Duration {
        let history = self.history.lock().unwrap();
        let times = history.acknowledged.iter().map(|(_, at)| *at).filter(|at| *at > since);
        let times: Vec<_> = [since].into_iter().chain(times).chain([Instant::now()]).collect();
        times.windows(2).map(|pair| pair[1].saturating_duration_since(pair[0])).max().unwrap()
    }

    pub fn written_before(&self, before: Instant) -> usize {
        self.history.lock().unwrap().acknowledged.iter().filter(|(_, at)| *at < before).count()
    }

    /// The number of the writes that were acknowledged before then, and of those among them that are gone. A
    /// standby of OpenBao lists from its own store, so it first gets time to catch up.
    pub fn written_and_lost(&self, before: Instant) -> (usize, usize) {
        std::thread::sleep(STANDBY_LAG_MAX);
        let listed = self.request(Method::GET, "secret/writes?list=true", None);
        let stored: BTreeSet<_> =
            listed["data"]["keys"].as_array().unwrap().iter().filter_map(Value::as_str).collect();
        let history = self.history.lock().unwrap();
        let written: Vec<_> = history.acknowledged.iter().filter(|(_, at)| *at < before).collect();
        (written.len(), written.iter().filter(|(number, _)| !stored.contains(&*number.to_string())).count())
    }
}

async fn write(routes: Routes, number: usize, history: Arc<Mutex<History>>) {
    let body = json!({ "number": number });
    match routes.send(Method::POST, &format!("secret/writes/{number}"), Some(&body)).await {
        Some(response) if response.is_success() => {
            history.lock().unwrap().acknowledged.push((number, Instant::now()))
        }
        Some(_) => history.lock().unwrap().refusals += 1,
        None => {}
    }
}
