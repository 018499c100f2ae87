//! State that the proxies of one run share: the real nodes, and the requests and answers so far.

use crate::request::{Asked, Kind};
use hyper::HeaderMap;
use hyper::header::{CONNECTION, CONTENT_LENGTH, DATE, TRANSFER_ENCODING};
use serde_json::{Value, json};
use std::collections::HashMap;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::{Duration, Instant};
use vaultquake_client::{LoadClient, RawResponse};
use vaultquake_cluster::backend::{Cluster, Node, Signal};

/// `None` closes the connection without an answer.
pub type Answer = Option<RawResponse>;

/// Longer than any client waits.
const WITHIN: Duration = Duration::from_secs(30);
/// Number of answers kept for each secret, many more than a run needs.
const KEPT_MAX: usize = 2_000;

pub struct State {
    clients: Vec<LoadClient>,
    /// Known from the start for an existing cluster, otherwise after its initialisation.
    operator_token: OnceLock<String>,
    /// Whether this is the cluster into which a snapshot is restored.
    is_restored: bool,
    leader: AtomicUsize,
    /// The first leader.
    first_leader: OnceLock<usize>,
    /// Bugs start with the first read of the load, so that they do not disturb the setup.
    armed: AtomicBool,
    turns: AtomicU64,
    /// Whether a node was paused, and whether a leader was killed after that.
    paused: AtomicBool,
    lost_its_leader: AtomicBool,
    /// For each node: whether the certificate that it shows has expired.
    expired: Vec<AtomicBool>,
    seen: Mutex<Seen>,
    /// Set if the cluster was started for this run alone.
    own_cluster: Option<Arc<dyn Cluster>>,
}

#[derive(Default)]
struct Seen {
    /// By path of the secret: the answers to reads, oldest first.
    reads: HashMap<String, Vec<(Instant, RawResponse)>>,
    /// By path: the newest acknowledged version.
    newest: HashMap<String, u64>,
    /// Moments and answers that a bug needs later.
    moments: HashMap<String, Instant>,
    kept: HashMap<String, RawResponse>,
    /// The last value that was written.
    last_value: Option<String>,
    /// Each keeps a connection to a node open.
    held: Vec<LoadClient>,
    /// By path: the value of a rejected write, and the version that it expected.
    refused: HashMap<String, (Value, u64)>,
}

impl State {
    pub fn new(nodes: &[Node]) -> Result<Self, rustls::Error> {
        let clients = nodes.iter().map(|node| LoadClient::new(&node.endpoint));
        Ok(Self {
            expired: nodes.iter().map(|_| AtomicBool::new(false)).collect(),
            clients: clients.collect::<Result<_, _>>()?,
            operator_token: OnceLock::new(),
            is_restored: false,
            leader: AtomicUsize::new(0),
            first_leader: OnceLock::new(),
            armed: AtomicBool::new(false),
            turns: AtomicU64::new(0),
            paused: AtomicBool::new(false),
            lost_its_leader: AtomicBool::new(false),
            seen: Mutex::default(),
            own_cluster: None,
        })
    }

    pub fn of_operator(self, token: &str) -> Self {
        Self { operator_token: OnceLock::from(token.to_owned()), ..self }
    }

    /// For the cluster into which a snapshot is restored. It has no load.
    pub fn restored(self) -> Self {
        Self { is_restored: true, armed: AtomicBool::new(true), ..self }
    }

    pub fn owning(self, cluster: Arc<dyn Cluster>) -> Self {
        Self { own_cluster: Some(cluster), ..self }
    }

    /// Ends a follower in a way that the run did not ask for.
    pub fn abort_a_server(&self) {
        let pids = self.own_cluster.as_ref().expect("only a run's own servers are aborted").pids();
        let pid = rustix::process::Pid::from_raw(pids[self.culprit()].cast_signed()).expect("a process id");
        rustix::process::kill_process(pid, rustix::process::Signal::ABORT).expect("the server is running");
    }

    pub fn was_paused(&self) -> bool {
        self.paused.load(Ordering::Relaxed)
    }

    pub fn is_restored(&self) -> bool {
        self.is_restored
    }

    /// Empty until it is known.
    pub fn operator_token(&self) -> String {
        self.operator_token.get().cloned().unwrap_or_default()
    }

    /// Whether this node was the leader before the first fault.
    pub fn led_first(&self, node: usize) -> bool {
        self.first_leader.get() == Some(&node)
    }

    pub fn nodes(&self) -> usize {
        self.clients.len()
    }

    pub fn is_armed(&self) -> bool {
        self.armed.load(Ordering::Relaxed)
    }

    pub fn leader(&self) -> usize {
        self.leader.load(Ordering::Relaxed)
    }

    /// Called before the node receives the signal.
    pub fn note_signal(&self, node: Option<usize>, signal: Signal) {
        match signal {
            Signal::Pause => self.paused.store(true, Ordering::Relaxed),
            Signal::Kill if self.paused.load(Ordering::Relaxed) && node == Some(self.leader()) => {
                self.lost_its_leader.store(true, Ordering::Relaxed);
            }
            Signal::Reopen => {
                let key = node.map(|node| format!("{node} was asked to reopen"));
                self.seen.lock().unwrap().moments.extend(key.map(|key| (key, Instant::now())));
            }
            _ => {}
        }
    }

    /// Called before the node's proxy shows the certificate.
    pub fn note_certificate(&self, node: usize, is_good: bool) {
        self.expired[node].store(!is_good, Ordering::Relaxed);
    }

    pub fn has_expired(&self, node: usize) -> bool {
        self.expired[node].load(Ordering::Relaxed)
    }

    /// Time since the node was last asked to open its files again.
    pub fn reopened(&self, node: usize) -> Option<Duration> {
        let seen = self.seen.lock().unwrap();
        seen.moments.get(&format!("{node} was asked to reopen")).map(Instant::elapsed)
    }

    pub fn was_paused_then_lost_its_leader(&self) -> bool {
        self.lost_its_leader.load(Ordering::Relaxed)
    }

    /// The faulty node: a standby that stays the same as long as the leader does.
    pub fn culprit(&self) -> usize {
        (self.leader() + 1) % self.clients.len()
    }

    /// True for one in `n` calls, irregularly, but equally in every run.
    pub fn one_in(&self, n: u64) -> bool {
        (self.turn().wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 33).is_multiple_of(n)
    }

    pub fn turn(&self) -> u64 {
        self.turns.fetch_add(1, Ordering::Relaxed)
    }

    pub async fn forward(&self, asked: &Asked) -> Answer {
        self.forward_to(asked.node, asked).await
    }

    /// Opens one more connection to the node, and keeps it until the run ends.
    pub async fn hold_a_connection(&self, node: usize) {
        let client = self.clients[node].apart();
        if client.get("sys/health", None, WITHIN).await.is_ok() {
            self.seen.lock().unwrap().held.push(client);
        }
    }

    /// Forwards the request to the real node and returns its answer.
    pub async fn forward_to(&self, node: usize, asked: &Asked) -> Answer {
        let mut response = self.clients[node].send(asked.request(), WITHIN).await.ok()?;
        for name in [CONNECTION, CONTENT_LENGTH, DATE, TRANSFER_ENCODING] {
            response.headers.remove(name);
        }
        self.note(node, asked, &response);
        Some(response)
    }

    fn note(&self, node: usize, asked: &Asked, response: &RawResponse) {
        let mut seen = self.seen.lock().unwrap();
        match asked.kind {
            Kind::Leader if body(response)["is_self"] == true => {
                self.leader.store(node, Ordering::Relaxed);
                self.first_leader.get_or_init(|| node);
            }
            Kind::Other if asked.path == "sys/init" => {
                if let Some(token) = body(response)["root_token"].as_str() {
                    self.operator_token.get_or_init(|| token.to_owned());
                }
            }
            Kind::Read => {
                self.armed.store(true, Ordering::Relaxed);
                let reads = seen.reads.entry(asked.path.clone()).or_default();
                if response.status == 200 && reads.len() < KEPT_MAX {
                    reads.push((Instant::now(), response.clone()));
                }
            }
            Kind::Write | Kind::Cas if response.status == 200 => {
                let version = body(response)["data"]["version"].as_u64().unwrap_or(0);
                seen.last_value = asked.json()["data"]["api_secret"].as_str().map(str::to_owned);
                let newest = seen.newest.entry(asked.path.clone()).or_default();
                *newest = version.max(*newest);
            }
            Kind::Cas if response.status == 400 => {
                let asked_for = asked.json();
                let expected = asked_for["options"]["cas"].as_u64().unwrap_or(0);
                seen.refused.insert(asked.path.clone(), (asked_for["data"].clone(), expected));
            }
            _ => {}
        }
    }

    /// The newest response to a read of this secret that is at least `age` old. It gets the request id of the
    /// `current` one, as on a server with stale data. A repeated id would be a second bug.
    pub fn read_before(&self, path: &str, age: Duration, current: &RawResponse) -> Answer {
        let seen = self.seen.lock().unwrap();
        let (_, old) = seen.reads.get(path)?.iter().rev().find(|(at, _)| at.elapsed() >= age)?;
        Some(changed(old, |old| old["request_id"] = body(current)["request_id"].take()))
    }

    pub fn newest(&self, path: &str) -> u64 {
        self.seen.lock().unwrap().newest.get(path).copied().unwrap_or(0)
    }

    /// The next version number, as a server would count that stores by itself.
    pub fn next_version(&self, path: &str) -> u64 {
        let mut seen = self.seen.lock().unwrap();
        let newest = seen.newest.entry(path.to_owned()).or_default();
        *newest += 1;
        *newest
    }

    pub fn last_value(&self) -> Option<String> {
        self.seen.lock().unwrap().last_value.clone()
    }

    pub fn refused(&self, path: &str) -> Option<(Value, u64)> {
        self.seen.lock().unwrap().refused.get(path).cloned()
    }

    /// Time since the first call with this text; zero for that call.
    pub fn since(&self, what: &str) -> Duration {
        self.seen.lock().unwrap().moments.entry(what.to_owned()).or_insert_with(Instant::now).elapsed()
    }

    /// Whether this is the first call with this text. Do not use the same text with `since`.
    pub fn is_first(&self, what: &str) -> bool {
        self.seen.lock().unwrap().moments.insert(what.to_owned(), Instant::now()).is_none()
    }

    pub fn keep(&self, what: &str, response: &RawResponse) {
        self.seen.lock().unwrap().kept.insert(what.to_owned(), response.clone());
    }

    pub fn kept(&self, what: &str) -> Answer {
        self.seen.lock().unwrap().kept.get(what).cloned()
    }
}

pub fn body(response: &RawResponse) -> Value {
    serde_json::from_slice(&response.body).unwrap_or_default()
}

pub fn reply(status: u16, body: Value) -> RawResponse {
    let mut headers = HeaderMap::new();
    headers.insert("content-type", "application/json".parse().expect("it is a word"));
    RawResponse { status, headers, body: body.to_string().into() }
}

/// The answer with a changed body.
pub fn changed(response: &RawResponse, change: impl FnOnce(&mut Value)) -> RawResponse {
    let mut text = body(response);
    change(&mut text);
    RawResponse { body: text.to_string().into(), ..response.clone() }
}

/// The server's answer to a successful write.
pub fn stored(version: u64) -> RawResponse {
    let data = json!({ "version": version, "created_time": "2026-01-01T00:00:00Z", "deletion_time": "",
        "destroyed": false, "custom_metadata": null });
    static REQUESTS: AtomicU64 = AtomicU64::new(0);
    let request = REQUESTS.fetch_add(1, Ordering::Relaxed);
    // The fields have the same order as in the server's answers.
    let body = format!(r#"{{"request_id":"00000000-0000-4000-8000-{request:012}","data":{data}}}"#);
    RawResponse { body: body.into(), ..reply(200, json!({})) }
}

pub fn no_content() -> RawResponse {
    RawResponse { status: 204, headers: HeaderMap::new(), body: Default::default() }
}

pub fn refused(status: u16, reason: &str) -> RawResponse {
    reply(status, json!({ "errors": [reason] }))
}
