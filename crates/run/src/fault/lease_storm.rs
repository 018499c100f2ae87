//! `storm`: thousands of leases are created at once, and are then revoked by their prefix or expire at one
//! moment; or all tenants log in at once. The server's own list of leases is counted, and so are other
//! leases, which the storm must not touch.
//!
//! The leases are those of tokens: each token of a role is one lease below `auth/token/create/ROLE`. A server
//! creates these leases fastest, and it counts, stores and ends them like all others.

use super::{Applied, FaultContext, FaultError, Injected, JointFault};
use reqwest::Method;
use serde_json::{Value, json};
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};
use vaultquake_client::{Client, Response};
use vaultquake_cluster::backend::{Ability, ClusterView};
use vaultquake_cluster::tasks::spawn_in;
use vaultquake_model::record::Journal;
use vaultquake_model::{Event, NodeId, Span};

/// The number of concurrent requests.
const AT_ONCE: u32 = 64;
/// The number of leases outside the storm, which must outlive it.
const KEPT: u32 = 100;
const KEPT_TTL: &str = "60m";
/// The time to live of leases that are revoked. It is long, so that they cannot expire before that.
const REVOKED_TTL: Duration = Duration::from_secs(30 * 60);
/// A quiet machine needs some seconds, and a busy one may need minutes.
const MADE_WITHIN: Duration = Duration::from_secs(600);
const RESPONSE_WITHIN: Duration = Duration::from_secs(10);
const AGAIN_AFTER: Duration = Duration::from_millis(100);
const COUNT_EVERY: Duration = Duration::from_millis(500);
/// The time within which the leases must be gone after their revocation or expiry.
const GONE_WITHIN: Duration = Duration::from_secs(180);
/// The counting ends after this time, even if the leases are still decreasing.
const COUNTED_MAX: Duration = Duration::from_secs(900);
const LOGGED_IN_WITHIN: Duration = Duration::from_secs(90);

pub struct LeaseStorm {
    pub count: u32,
    /// The time from the start of the storm until the leases expire; `None` when they are revoked.
    pub ttl: Option<Span>,
}

pub struct LoginStorm {
    pub count: u32,
}

/// Clients of all nodes, and the view that knows the current leader.
#[derive(Clone)]
struct Nodes {
    clients: Arc<Vec<Client>>,
    view: Arc<ClusterView>,
}

impl Nodes {
    fn new(context: &FaultContext, token: Option<&str>) -> Result<Self, FaultError> {
        let client = |node: &vaultquake_cluster::backend::Node| {
            let client = Client::new(&node.endpoint)?;
            Ok(token.map_or(client.clone(), |token| client.with_token(token)))
        };
        let clients = context.cluster.nodes().iter().map(client).collect::<Result<Vec<_>, FaultError>>()?;
        Ok(Self { clients: Arc::new(clients), view: context.view.clone() })
    }

    /// Sends a request to the current leader. `None` without a leader or without a response in time.
    async fn lead(&self, method: Method, path: &str, body: Option<&Value>) -> Option<Response> {
        let client = &self.clients[self.view.leader()?];
        timeout(RESPONSE_WITHIN, client.call(method, path, body)).await.ok()?.ok()
    }

    /// Repeats a request to the current leader until it succeeds. Returns whether it did in time.
    async fn retry(&self, path: &str, body: impl Fn() -> Value, until: Instant) -> bool {
        while Instant::now() < until {
            let response = self.lead(Method::POST, path, Some(&body())).await;
            if response.is_some_and(|response| response.is_success()) {
                return true;
            }
            sleep(AGAIN_AFTER).await;
        }
        false
    }

    /// The number of leases below a prefix; `None` without a clear response.
    async fn leases(&self, prefix: &str) -> Option<u64> {
        let list = Method::from_bytes(b"LIST").expect("LIST is a token");
        let response = self.lead(list, &format!("sys/leases/lookup/{prefix}/"), None).await?;
        match response.status {
            404 => Some(0),
            200 => response.body["data"]["keys"].as_array().map(|keys| keys.len() as u64),
            _ => None,
        }
    }
}

/// Runs `count` jobs, `at_once` at a time. Returns when each successful job ended, counted from the start.
async fn all<F>(count: u32, at_once: u32, job: impl Fn(u32) -> F + Send + Sync + 'static) -> Vec<Duration>
where
    F: Future<Output = bool> + Send,
{
    let began = Instant::now();
    let job = Arc::new(job);
    let next = Arc::new(AtomicU32::new(0));
    let mut workers = JoinSet::new();
    for _ in 0..at_once.min(count) {
        let job = job.clone();
        let next = next.clone();
        spawn_in(&mut workers, async move {
            let mut done = Vec::new();
            loop {
                let number = next.fetch_add(1, Ordering::Relaxed);
                if number >= count {
                    return done;
                }
                if job(number).await {
                    done.push(began.elapsed());
                }
            }
        });
    }
    let mut done = workers.join_all().await.concat();
    done.sort();
    done
}

impl LeaseStorm {
    async fn start_storm(&self, context: &FaultContext, id: &str) -> Result<Applied, FaultError> {
        let nodes = Nodes::new(context, Some(&context.access.root_token))?;
        let [storm, kept] = ["storm", "kept"].map(|what| format!("{}vq-{what}-{id}", context.prefix));
        for role in [&storm, &kept] {
            let settings = || json!({ "orphan": true, "renewable": false, "token_type": "service" });
            let until = Instant::now() + RESPONSE_WITHIN;
            if !nodes.retry(&format!("auth/token/roles/{role}"), settings, until).await {
                return Err(FaultError::NotApplicable(format!("the role {role} could not be created")));
            }
        }
        let [storm, kept] = [storm, kept].map(|role| format!("auth/token/create/{role}"));
        let untouched = make(&nodes, &kept, KEPT, || KEPT_TTL.to_owned()).await.len() as u32;
        let began = Instant::now();
        let began_ms = context.journal.now_ms();
        let end = began + self.ttl.map_or(REVOKED_TTL, |ttl| ttl.0);
        // All leases end at the same moment, however long it takes to create them.
        let left = move || format!("{}ms", end.saturating_duration_since(Instant::now()).as_millis().max(1));
        let made = make(&nodes, &storm, self.count, left).await;
        let took = began.elapsed();
        let count = made.len() as u32;
        let due_ms = self.ttl.map(|ttl| began_ms + ttl.as_ms());
        context.journal.write(Event::StormMade {
            fault: id.to_owned(),
            leases: true,
            asked: self.count,
            made: count,
            kept: untouched,
            began_ms,
            due_ms,
            took_ms: took.as_secs_f64() * 1e3,
            median_ms: None,
            p99_ms: None,
        });
        if count < self.count {
            let reason = format!("only {count} of {} leases could be created in {took:.0?}", self.count);
            return Err(FaultError::Failed(reason));
        }
        if Instant::now() >= end {
            let reason = format!(
                "the leases expire after {}, but it took {took:.0?} to create them",
                Span(end - began)
            );
            return Err(FaultError::Failed(reason));
        }
        let journal = context.journal.clone();
        let fault = id.to_owned();
        let revoke = self.ttl.is_none();
        let evidence = format!(
            "{count} leases created in {:.1} s below one prefix, and {untouched} others",
            took.as_secs_f64()
        );
        let at_ms = journal.now_ms();
        context.in_background(async move {
            if revoke {
                revoke_prefix(&nodes, &storm, &journal, &fault).await;
            } else {
                count_until(&nodes, [&storm, &kept], end, &journal, &fault).await;
            }
            count_while_fewer(&nodes, [&storm, &kept], &journal, &fault).await;
            // Removes the leases outside the storm.
            for prefix in [&storm, &kept] {
                let path = format!("sys/leases/revoke-prefix/{prefix}");
                nodes.lead(Method::PUT, &path, Some(&queued())).await;
                nodes.lead(Method::DELETE, &prefix.replace("/create/", "/roles/"), None).await;
            }
        });
        Ok(Applied { at_ms, evidence })
    }
}

/// Creates leases below a prefix and repeats each request until it succeeds. A request whose response was
/// lost may have created a lease too.
async fn make(
    nodes: &Nodes,
    path: &str,
    count: u32,
    ttl: impl Fn() -> String + Send + Sync + 'static,
) -> Vec<Duration> {
    let nodes = nodes.clone();
    let path = path.to_owned();
    let until = Instant::now() + MADE_WITHIN;
    let ttl = Arc::new(ttl);
    all(count, AT_ONCE, move |_| {
        let nodes = nodes.clone();
        let path = path.clone();
        let ttl = ttl.clone();
        async move { nodes.retry(&path, || json!({ "ttl": ttl(), "policies": ["default"] }), until).await }
    })
    .await
}

/// The body that the server's own command line sends: the response does not wait until the last lease is
/// revoked. With thousands of leases it still takes minutes, so the caller has to repeat the request.
fn queued() -> Value {
    json!({ "sync": false })
}

async fn revoke_prefix(nodes: &Nodes, prefix: &str, journal: &Journal, fault: &str) {
    let began = Instant::now();
    let path = format!("sys/leases/revoke-prefix/{prefix}");
    while began.elapsed() < GONE_WITHIN {
        let sent_ms = journal.now_ms();
        let was_led = nodes.view.leader().is_some();
        let response = nodes.lead(Method::PUT, &path, Some(&queued())).await;
        let status = response.as_ref().map(|response| response.status);
        // Without a leader no request was sent. A new leader may have been elected in between.
        if was_led || nodes.view.leader().is_some() {
            journal.write(Event::StormRevoked { fault: fault.to_owned(), sent_ms, status });
        }
        if response.is_some_and(|response| response.is_success()) {
            return;
        }
        sleep(AGAIN_AFTER).await;
    }
}

/// Counts until the storm's leases are gone, or no longer decrease. There is no promise about the speed.
async fn count_while_fewer(nodes: &Nodes, prefixes: [&str; 2], journal: &Journal, fault: &str) {
    let began = Instant::now();
    let mut before = u64::MAX;
    while began.elapsed() < COUNTED_MAX {
        let until = Instant::now() + GONE_WITHIN;
        match count_until(nodes, prefixes, until, journal, fault).await {
            Some(left) if left > 0 && left < before => before = left,
            _ => return,
        }
    }
}

/// Counts the leases inside and outside the storm until none is left inside, or until `until`. Returns the
/// last number inside.
async fn count_until(
    nodes: &Nodes,
    prefixes: [&str; 2],
    until: Instant,
    journal: &Journal,
    fault: &str,
) -> Option<u64> {
    let mut left = None;
    loop {
        let sent_ms = journal.now_ms();
        let [inside, outside] = [nodes.leases(prefixes[0]).await, nodes.leases(prefixes[1]).await];
        if let (Some(inside), Some(outside)) = (inside, outside) {
            journal.write(Event::StormCounted { fault: fault.to_owned(), sent_ms, inside, outside });
            left = Some(inside);
        }
        if left == Some(0) || Instant::now() >= until {
            return left;
        }
        sleep(COUNT_EVERY.min(until.saturating_duration_since(Instant::now()))).await;
    }
}

impl LoginStorm {
    async fn start_storm(&self, context: &FaultContext, id: &str) -> Result<Applied, FaultError> {
        let nodes = Nodes::new(context, None)?;
        let tenants = context.access.tenants.clone();
        if tenants.is_empty() {
            return Err(FaultError::NotApplicable("there are no tenants to log in".into()));
        }
        let path = format!("auth/{}/login", context.approle_mount);
        let began_ms = context.journal.now_ms();
        let until = Instant::now() + LOGGED_IN_WITHIN;
        // Each login is a client of its own. All start at once, and each tries one node after another until
        // it succeeds.
        let served = all(self.count, self.count, move |number| {
            let tenant = &tenants[number as usize % tenants.len()];
            let body = json!({ "role_id": tenant.role_id, "secret_id": tenant.secret_id });
            let nodes = nodes.clone();
            let path = path.clone();
            async move {
                for turn in number as usize.. {
                    let client = &nodes.clients[turn % nodes.clients.len()];
                    let request = client.call(Method::POST, &path, Some(&body));
                    if let Ok(Ok(response)) = timeout(RESPONSE_WITHIN, request).await
                        && response.is_success()
                    {
                        return true;
                    }
                    if Instant::now() >= until {
                        return false;
                    }
                    sleep(AGAIN_AFTER).await;
                }
                false
            }
        })
        .await;
        let at = |share: f64| {
            let rank = ((served.len() as f64 * share).ceil() as usize).clamp(1, served.len().max(1)) - 1;
            served.get(rank).map(|took| took.as_secs_f64() * 1e3)
        };
        let made = served.len() as u32;
        let took_ms = at(1.0).unwrap_or_default();
        context.journal.write(Event::StormMade {
            fault: id.to_owned(),
            leases: false,
            asked: self.count,
            made,
            kept: 0,
            began_ms,
            due_ms: None,
            took_ms,
            median_ms: at(0.5),
            p99_ms: at(0.99),
        });
        let evidence =
            format!("{made} of {} concurrent logins succeeded, the last after {took_ms:.0} ms", self.count);
        Ok(Applied { at_ms: began_ms, evidence })
    }
}

impl JointFault for LeaseStorm {
    fn needs(&self) -> Vec<Ability> {
        vec![Ability::Operate]
    }

    async fn inject(&self, context: &FaultContext, id: &str, _nodes: &[NodeId]) -> Injected {
        Injected::beside_nodes(self.start_storm(context, id).await)
    }
}

impl JointFault for LoginStorm {
    fn needs(&self) -> Vec<Ability> {
        Vec::new()
    }

    async fn inject(&self, context: &FaultContext, id: &str, _nodes: &[NodeId]) -> Injected {
        Injected::beside_nodes(self.start_storm(context, id).await)
    }
}
