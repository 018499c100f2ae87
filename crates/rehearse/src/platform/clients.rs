//! Clients that keep reading and writing through every entrance of a copy, and remember what was
//! acknowledged.

use crate::platform::Entrance;
use reqwest::Method;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use tokio::task::JoinSet;
use vaultquake_client::{TlsMaterial, TlsVersions};
use vaultquake_model::error::Result;
use vaultquake_model::rehearsal::RouteOutage;

/// The name of the secrets engine, the auth method, the role and the policy that the clients use.
pub const OURS: &str = "vaultquake-rehearsal";
const ATTEMPTS: usize = 10;
const EVERY: Duration = Duration::from_millis(200);
const RESPONSE_WITHIN: Duration = Duration::from_secs(2);
/// A shorter gap between two responses can come from the machine.
const OUTAGE_MIN: Duration = Duration::from_millis(500);

/// Sends requests through one entrance.
#[derive(Clone)]
pub struct Route {
    pub entrance: Entrance,
    token: String,
    /// The first keeps its connections, and the second opens a new one for each request.
    http: [reqwest::Client; 2],
    /// The URL that responded last.
    last: Arc<AtomicUsize>,
}

pub struct Response {
    pub status: u16,
    pub body: Value,
}

impl Response {
    pub fn is_success(&self) -> bool {
        (200..300).contains(&self.status)
    }
}

impl Route {
    /// It trusts every certificate, because the copy's are not for the address of the gateway.
    pub fn new(entrance: Entrance, token: &str) -> Result<Self> {
        let http = |idle_max| -> Result<_> {
            let builder = reqwest::Client::builder().redirect(reqwest::redirect::Policy::none()).no_proxy();
            let tls = TlsMaterial::unverified(None)?.client_config(TlsVersions::All)?;
            Ok(builder.tls_backend_preconfigured(tls).pool_max_idle_per_host(idle_max).build()?)
        };
        Ok(Self { entrance, token: token.to_owned(), http: [http(4)?, http(0)?], last: Arc::default() })
    }

    /// For requests that are not part of the load, which may take longer.
    pub async fn send(&self, method: Method, path: &str, body: Option<&Value>) -> Option<Response> {
        self.send_on(&self.http[1], method, path, body, 5 * RESPONSE_WITHIN).await
    }

    /// Repeats a GET while no server can answer it, because a balancer may pick a node that is not ready.
    pub async fn read(&self, path: &str) -> Option<Response> {
        for _ in 0..ATTEMPTS {
            match self.send(Method::GET, path, None).await {
                Some(response) if response.status < 502 => return Some(response),
                _ => tokio::time::sleep(OUTAGE_MIN).await,
            }
        }
        None
    }

    /// Tries each URL until a server has served or refused the request. Otherwise it returns the last
    /// response.
    async fn send_on(
        &self,
        http: &reqwest::Client,
        method: Method,
        path: &str,
        body: Option<&Value>,
        within: Duration,
    ) -> Option<Response> {
        let urls = &self.entrance.urls;
        let first = self.last.load(Ordering::Relaxed);
        let mut last = None;
        for index in (first..first + urls.len()).map(|index| index % urls.len()) {
            let request = http.request(method.clone(), format!("{}/v1/{path}", urls[index]));
            let request = request.header("X-Vault-Token", &self.token).timeout(within);
            let request = if let Some(body) = body { request.json(body) } else { request };
            if let Ok(response) = request.send().await {
                let status = response.status().as_u16();
                let response = Response { status, body: response.json().await.unwrap_or_default() };
                if response.is_success() || [403, 404].contains(&status) {
                    return Some(response);
                }
                last = Some(response);
            }
            self.last.store(index + 1, Ordering::Relaxed);
        }
        last
    }

    /// Whether a write gets through.
    pub async fn serves(&self) -> bool {
        let body = json!({ "password": "not a secret" });
        let path = format!("{OURS}/secret");
        self.send(Method::POST, &path, Some(&body)).await.is_some_and(|response| response.is_success())
    }
}

/// A request that succeeded.
struct Served {
    route: usize,
    /// The number of a write. `None` for a read.
    write: Option<usize>,
    sent: Instant,
    done: Instant,
}

/// Dropping it ends the load.
pub struct Clients {
    pub routes: Vec<Route>,
    served: Arc<Mutex<Vec<Served>>>,
    _tasks: JoinSet<()>,
}

impl Clients {
    /// It must be called inside a runtime. Each request is sent on time, however long the one before takes.
    pub fn start(routes: Vec<Route>) -> Self {
        let served: Arc<Mutex<Vec<Served>>> = Arc::default();
        let mut tasks = JoinSet::new();
        for (index, route) in routes.iter().cloned().enumerate() {
            let served = served.clone();
            let numbers = (index..).step_by(routes.len());
            tasks.spawn(async move {
                let mut ticks = tokio::time::interval(EVERY / 2);
                for write in numbers.flat_map(|number| [Some(number), None]) {
                    ticks.tick().await;
                    tokio::spawn(request(route.clone(), index, write, served.clone()));
                }
            });
        }
        Self { routes, served, _tasks: tasks }
    }

    /// The outages of each route since then.
    pub fn outages(&self, since: Instant) -> Vec<RouteOutage> {
        let served = self.served.lock().unwrap();
        let outage = |index: usize, is_write: bool| {
            let own = served.iter().filter(|it| it.route == index && it.write.is_some() == is_write);
            let times = own.map(|it| it.done).filter(|done| *done > since);
            let times: Vec<_> = [since].into_iter().chain(times).chain([Instant::now()]).collect();
            let gaps = times.windows(2).map(|pair| pair[1].saturating_duration_since(pair[0]));
            let gaps_ms: Vec<_> =
                gaps.filter(|gap| *gap >= OUTAGE_MIN).map(|gap| gap.as_secs_f64() * 1e3).collect();
            let (requests, connections) = if is_write { ("Writes", "open") } else { ("Reads", "new") };
            RouteOutage {
                clients: format!(
                    "{requests} through {}, on {connections} connections",
                    self.routes[index].entrance.name
                ),
                longest_ms: gaps_ms.iter().copied().fold(0.0, f64::max),
                total_ms: gaps_ms.iter().fold(0.0, |total, ms| total + ms),
            }
        };
        (0..self.routes.len()).flat_map(|index| [outage(index, true), outage(index, false)]).collect()
    }

    /// How many requests have succeeded since then, and the median latency of the reads among them.
    pub fn count_and_read_ms(&self, since: Instant) -> (usize, Option<f64>) {
        let served = self.served.lock().unwrap();
        let recent = || served.iter().filter(|it| it.sent > since);
        let mut reads: Vec<_> =
            recent().filter(|it| it.write.is_none()).map(|it| it.done - it.sent).collect();
        reads.sort();
        (recent().count(), reads.get(reads.len() / 2).map(|median| median.as_secs_f64() * 1e3))
    }

    /// How many writes were acknowledged before then, and how many of those are gone. `None` if the cluster
    /// does not list them.
    pub async fn written_and_lost(&self, before: Instant) -> Option<(usize, usize)> {
        let listed = self.routes[0].read(&format!("{OURS}/writes?list=true")).await?;
        if !listed.is_success() && listed.status != 404 {
            return None;
        }
        let keys = listed.body["data"]["keys"].as_array().into_iter().flatten();
        let stored: BTreeSet<usize> = keys.filter_map(|key| key.as_str()?.parse().ok()).collect();
        let served = self.served.lock().unwrap();
        let written = || served.iter().filter(|it| it.done < before).filter_map(|it| it.write);
        Some((written().count(), written().filter(|number| !stored.contains(number)).count()))
    }
}

async fn request(route: Route, index: usize, write: Option<usize>, served: Arc<Mutex<Vec<Served>>>) {
    let sent = Instant::now();
    let body = write.map(|number| json!({ "number": number }));
    let (http, method, path) = match write {
        Some(number) => (&route.http[0], Method::POST, format!("{OURS}/writes/{number}")),
        None => (&route.http[1], Method::GET, format!("{OURS}/secret")),
    };
    let response = route.send_on(http, method, &path, body.as_ref(), RESPONSE_WITHIN).await;
    if response.is_some_and(|response| response.is_success()) {
        served.lock().unwrap().push(Served { route: index, write, sent, done: Instant::now() });
    }
}
