//! Polls the role, seal state and raft index of one node. They all come from `sys/leader`, which needs no
//! token. Polls take processor time from the servers, so they are rare while nothing happens. Every change is
//! recorded with the poll before it, so its real resolution is known.
//!
//! `sys/leader` counts against rate limit quotas. After the first refusal the role comes from `sys/health`,
//! which is exempt by default, and `sys/leader` is only polled now and then for the indices. A refused poll
//! changes no role.
//!
//! A poll that misses its deadline is left to finish. Otherwise each one would cost a slow node a TLS
//! handshake, which makes the next poll late too, until the node seems to be gone for good.

use super::is_due;
use serde::Deserialize;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::task::JoinHandle;
use tokio::time::{MissedTickBehavior, interval_at, timeout};
use vaultquake_client::{LoadClient, RawResponse, is_quota_refusal};
use vaultquake_cluster::backend::ClusterView;
use vaultquake_model::record::Journal;
use vaultquake_model::{Event, NodeId, Party, Role};

const EVERY: Duration = Duration::from_millis(20);
/// The interval while exactly one node leads. A failed request or a changed role ends it at once.
const LED_EVERY: Duration = Duration::from_millis(100);
/// The interval while the cluster is calm.
const CALM_EVERY: Duration = Duration::from_millis(200);
/// The pauses on a crowded machine, while some node leads and while none does.
const CROWDED_PAUSES: [Duration; 2] = [Duration::from_millis(500), Duration::from_millis(200)];
/// A node without a response for this long counts as unreachable. This limits how late a hang is noticed. The
/// judge takes that back if the node was only slow.
const DEADLINE: Duration = Duration::from_millis(250);
/// The same for a patient view. On a busy machine even healthy nodes respond late.
const PATIENT_DEADLINE: Duration = Duration::from_secs(5);
/// A node that has lately been slow gets this multiple of its slowest response, up to the limit.
const STRETCH: (u32, Duration) = (4, Duration::from_secs(2));
/// What is left of the slowest response after each faster one.
const DECAY: f64 = 0.9;
/// The interval and the deadline on a twin and beside other runs.
const SPARING: (Duration, Duration) = (Duration::from_millis(100), Duration::from_secs(1));
const BATCH_EVERY: Duration = Duration::from_secs(1);
/// The interval of the polls that count against a quota. It shares no beat with the refills of the quota.
const QUOTA_EVERY: Duration = Duration::from_millis(1_130);
const REFUSED_EVERY: Duration = Duration::from_millis(130);
const LEADER: &str = "sys/leader";
const HEALTH: &str = "sys/health";

/// A role, and the applied and committed index of a node that serves. They are 0 if it reports none.
type Seen = (Role, Option<(u64, u64)>);

#[derive(Deserialize)]
struct Health {
    initialized: bool,
    sealed: bool,
    standby: bool,
}

struct Poller {
    client: Arc<LoadClient>,
    deadline: Duration,
    slowest: Duration,
    /// How long the last request was awaited in vain beyond `deadline`.
    overtime: Duration,
    /// A request that missed its deadline. Its response is too old to use, but shows how slow the node is.
    late: Option<JoinHandle<Option<(RawResponse, Duration)>>>,
    leader_due: Instant,
    is_health_limited: bool,
}

impl Poller {
    fn new(client: LoadClient, deadline: Duration) -> Self {
        Self {
            client: Arc::new(client),
            deadline,
            slowest: Duration::ZERO,
            overtime: Duration::ZERO,
            late: None,
            leader_due: Instant::now(),
            is_health_limited: false,
        }
    }

    async fn get(&mut self, path: &'static str) -> Option<RawResponse> {
        if let Some(late) = self.late.take_if(|late| late.is_finished())
            && let Ok(Some((_, took))) = late.await
        {
            self.slowest = self.slowest.max(took);
        }
        let deadline = self.deadline.max((STRETCH.0 * self.slowest).min(STRETCH.1));
        let within = if self.late.is_some() { deadline } else { deadline.max(PATIENT_DEADLINE) };
        let client = self.client.clone();
        let mut request = tokio::spawn(async move {
            let sent = Instant::now();
            Some((client.get(path, None, within).await.ok()?, sent.elapsed()))
        });
        self.overtime = Duration::ZERO;
        let Ok(done) = timeout(deadline, &mut request).await else {
            self.overtime = deadline - self.deadline;
            self.late.get_or_insert(request);
            return None;
        };
        let (response, took) = done.ok()??;
        self.slowest = self.slowest.mul_f64(DECAY).max(took);
        Some(response)
    }

    /// `None` if a quota refused the poll.
    async fn poll(&mut self, view: &ClusterView) -> Option<Seen> {
        if !view.has_quota() || is_due(&mut self.leader_due, QUOTA_EVERY, Instant::now()) {
            match self.get(LEADER).await {
                Some(response) if is_quota_refusal(LEADER, response.status, &response.body) => {
                    view.note_quota()
                }
                response => return Some(read(response)),
            }
        }
        match self.get(HEALTH).await {
            Some(response) if is_quota_refusal(HEALTH, response.status, &response.body) => {
                self.is_health_limited = true;
                None
            }
            response => Some(read_health(response)),
        }
    }
}

#[derive(Deserialize)]
struct Leader {
    #[serde(default)]
    is_self: bool,
    ha_enabled: Option<bool>,
    #[serde(default)]
    raft_applied_index: u64,
    #[serde(default)]
    raft_committed_index: u64,
}

pub async fn watch(
    index: usize,
    node: NodeId,
    client: LoadClient,
    view: Arc<ClusterView>,
    journal: Journal,
    is_parallel: bool,
) {
    let (every, deadline) =
        if view.is_of_twin() || is_parallel && !view.is_crowded() { SPARING } else { (EVERY, DEADLINE) };
    // The nodes are polled at different moments, because simultaneous polls would affect the load.
    let offset = every * index as u32 / view.ids().len().max(1) as u32;
    let mut ticks = interval_at((Instant::now() + offset).into(), every);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Skip);
    let mut last: Option<(Role, f64)> = None;
    let mut samples = Vec::new();
    let mut sampled_ms = 0.0;
    let mut batch_began = Instant::now();
    let deadline = if view.is_patient() { PATIENT_DEADLINE } else { deadline };
    // A new connection takes up to four round trips until its first response.
    let one_way = view.distances().between(&Party::Clients, &Party::Node(view.id(index).clone())).delay;
    let deadline = deadline + one_way.0 * 2 * 4;
    let mut poller = Poller::new(client, deadline);
    loop {
        ticks.tick().await;
        let asked_ms = journal.now_ms();
        let seen = poller.poll(&view).await;
        // A hang counts from the usual deadline on, however long the poll has waited.
        let seen_ms = journal.now_ms() - poller.overtime.as_secs_f64() * 1e3;
        // A node that refuses is no longer down.
        let was_down = matches!(last, Some((Role::Unreachable | Role::Sealed, _)));
        let Some((role, indices)) = seen.or(was_down.then_some((Role::Confused, None))) else {
            tokio::time::sleep(REFUSED_EVERY).await;
            continue;
        };
        view.saw(index, role);
        if last.is_none_or(|(before, _)| before != role) {
            let previous_ms = last.map_or(asked_ms, |(_, at)| at);
            journal.write_at(seen_ms, Event::Role { node: node.clone(), role, previous_ms });
        }
        last = Some((role, asked_ms));
        // A long run records the polls at the pace of a calm cluster. Changes of the role keep their
        // resolution.
        let is_recorded =
            !view.is_long_run() || seen_ms - sampled_ms >= (CALM_EVERY - EVERY).as_secs_f64() * 1e3;
        if is_recorded && let Some((applied, committed)) = indices {
            sampled_ms = seen_ms;
            samples.push((seen_ms, applied, committed));
        }
        if batch_began.elapsed() >= BATCH_EVERY && !samples.is_empty() {
            journal.write(Event::Indices { node: node.clone(), samples: std::mem::take(&mut samples) });
            batch_began = Instant::now();
        }
        let stirred = view.activity_notified();
        if poller.is_health_limited {
            tokio::time::sleep(QUOTA_EVERY).await;
        } else if view.is_crowded() {
            tokio::time::sleep(CROWDED_PAUSES[usize::from(view.leader().is_none())]).await;
        } else if view.is_idle() {
            let _ = timeout(CALM_EVERY - EVERY, stirred).await;
        } else if (0..view.ids().len()).filter(|index| view.role(*index) == Role::Active).count() == 1 {
            let _ = timeout(LED_EVERY - EVERY, stirred).await;
        }
    }
}

/// By the body, because each kind of standby has a status of its own.
fn read_health(response: Option<RawResponse>) -> Seen {
    let Some(response) = response else { return (Role::Unreachable, None) };
    match serde_json::from_slice(&response.body) {
        Ok(Health { sealed: true, .. } | Health { initialized: false, .. }) => (Role::Sealed, None),
        Ok(Health { standby, .. }) => (if standby { Role::Standby } else { Role::Active }, Some((0, 0))),
        Err(_) => (Role::Confused, None),
    }
}

fn read(response: Option<RawResponse>) -> Seen {
    let Some(response) = response else { return (Role::Unreachable, None) };
    match (response.status, serde_json::from_slice::<Leader>(&response.body)) {
        (200, Ok(leader)) => {
            // A server without high availability is always active.
            let role =
                if leader.is_self || leader.ha_enabled == Some(false) { Role::Active } else { Role::Standby };
            (role, Some((leader.raft_applied_index, leader.raft_committed_index)))
        }
        (503, _) => (Role::Sealed, None),
        _ => (Role::Confused, None),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use vaultquake_client::Endpoint;
    use vaultquake_client::testing::Scripted;

    #[test]
    fn roles_follow_what_the_server_was_seen_to_answer() {
        let response = |status, body: &str| {
            Some(RawResponse { status, headers: Default::default(), body: body.to_owned().into() })
        };
        let active =
            r#"{"ha_enabled":true,"is_self":true,"raft_committed_index":31,"raft_applied_index":30}"#;
        assert_eq!(read(response(200, active)), (Role::Active, Some((30, 31))));
        assert_eq!(read(response(200, r#"{"is_self":false}"#)), (Role::Standby, Some((0, 0))));
        assert_eq!(read(response(503, r#"{"errors":["Vault is sealed"]}"#)), (Role::Sealed, None));
        assert_eq!(read(response(500, "")), (Role::Confused, None));
        assert_eq!(read(None), (Role::Unreachable, None));
    }

    #[tokio::test]
    async fn a_slow_node_is_reachable_after_a_late_response_and_a_hung_one_is_not() {
        const TAKES: Duration = Duration::from_millis(100);
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let endpoint = Endpoint::new(&format!("http://{}", listener.local_addr().unwrap()), None).unwrap();
        // It serves two requests on its first connection, and then hangs.
        let server = tokio::spawn(async move {
            let (mut stream, _) = listener.accept().await.unwrap();
            for _ in 0..2 {
                assert!(stream.read(&mut [0; 1024]).await.unwrap() > 0);
                tokio::time::sleep(TAKES).await;
                stream.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\n{}").await.unwrap();
            }
            (listener, stream)
        });
        let view = ClusterView::new(vec![NodeId::new("n1")]);
        let mut poller = Poller::new(LoadClient::new(&endpoint).unwrap(), TAKES / 10);
        assert_eq!(poller.poll(&view).await, Some((Role::Unreachable, None)));
        while poller.late.as_ref().is_some_and(|late| !late.is_finished()) {
            tokio::time::sleep(EVERY).await;
        }
        assert_eq!(poller.poll(&view).await.unwrap().0, Role::Standby);
        let _hung = server.await.unwrap();
        assert_eq!(poller.poll(&view).await, Some((Role::Unreachable, None)));
        assert!(poller.overtime > TAKES);
    }

    #[tokio::test]
    async fn a_quota_erases_no_role_and_is_left_to_the_load() {
        let refused = || (429, json!({ "errors": ["rate limit quota exceeded"] }));
        let health =
            |status, standby| (status, json!({ "initialized": true, "sealed": false, "standby": standby }));
        let cases = [
            (health(200, false), Some(Role::Active)),
            (health(429, true), Some(Role::Standby)),
            (refused(), None),
        ];
        for (response, role) in cases {
            let script = move |what: &str, _: &_| {
                Some(if what == "GET sys/health" { response.clone() } else { refused() })
            };
            let server = Scripted::start(script).await;
            let view = ClusterView::new(vec![NodeId::new("n1")]);
            let mut poller = Poller {
                leader_due: Instant::now() + Duration::from_secs(600),
                ..Poller::new(LoadClient::new(&server.endpoint).unwrap(), Duration::from_secs(10))
            };
            for _ in 0..5 {
                assert_eq!(poller.poll(&view).await.map(|(role, _)| role), role);
            }
            assert_eq!(server.count("GET sys/leader"), 1);
        }
    }
}
