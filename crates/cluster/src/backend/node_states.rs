//! The last known state of each node. Observers write it; the routing of the load and the choice of fault
//! targets read it.

use std::sync::atomic::{AtomicBool, AtomicI64, AtomicU8, AtomicU64, AtomicUsize, Ordering};
use std::time::{Duration, Instant};
use tokio::sync::Notify;
use tokio::sync::futures::Notified;
use vaultquake_model::{LinkMap, NodeId, Role};

/// Lock-free, because the load reads it for every request.
pub struct ClusterView {
    ids: Vec<NodeId>,
    /// The ids by which Raft knows these nodes.
    raft_ids: Vec<NodeId>,
    non_voters: Vec<NodeId>,
    unseal_takes_ms: AtomicU64,
    distances: std::sync::OnceLock<LinkMap>,
    roles: Vec<AtomicU8>,
    ready: Vec<AtomicBool>,
    presences: Vec<AtomicU8>,
    has_other_members: AtomicBool,
    looks: Vec<AtomicU64>,
    led: Vec<AtomicBool>,
    last_leader: AtomicUsize,
    made: Instant,
    /// Until then something may be happening to the nodes, in milliseconds after `made`.
    stirred_until_ms: AtomicU64,
    stirred: Notify,
    is_patient: AtomicBool,
    has_quota: AtomicBool,
    is_long_run: AtomicBool,
    is_crowded: AtomicBool,
    is_of_twin: AtomicBool,
    /// The lowest and the highest offset that a clock has had.
    clock_offsets_s: [AtomicI64; 2],
}

/// Whatever happens to a node is over or noticed again within this time.
const STIRRED_FOR_MS: u64 = 10_000;

const ROLES: [Role; 5] = [Role::Active, Role::Standby, Role::Sealed, Role::Confused, Role::Unreachable];

/// Whether a node belongs to the cluster. A node that is down until its fault is healed is `Running`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Presence {
    Running,
    /// Prepared for a `join`, and not started yet.
    Spare,
    /// Started, and no voter yet.
    Joining,
    /// Down for good, and still a member.
    Dead,
    /// Down for good, and no longer a member.
    Removed,
}

const PRESENCES: [Presence; 5] =
    [Presence::Running, Presence::Spare, Presence::Joining, Presence::Dead, Presence::Removed];

impl ClusterView {
    pub fn new(ids: Vec<NodeId>) -> Self {
        let unreachable = || AtomicU8::new(ROLES.len() as u8 - 1);
        Self {
            roles: ids.iter().map(|_| unreachable()).collect(),
            ready: ids.iter().map(|_| AtomicBool::new(true)).collect(),
            presences: ids.iter().map(|_| AtomicU8::new(Presence::Running as u8)).collect(),
            has_other_members: AtomicBool::new(false),
            looks: ids.iter().map(|_| AtomicU64::new(0)).collect(),
            led: ids.iter().map(|_| AtomicBool::new(false)).collect(),
            last_leader: AtomicUsize::new(0),
            made: Instant::now(),
            stirred_until_ms: AtomicU64::new(0),
            stirred: Notify::new(),
            is_patient: AtomicBool::new(false),
            has_quota: AtomicBool::new(false),
            is_long_run: AtomicBool::new(false),
            is_crowded: AtomicBool::new(false),
            is_of_twin: AtomicBool::new(false),
            clock_offsets_s: Default::default(),
            unseal_takes_ms: AtomicU64::new(0),
            distances: Default::default(),
            non_voters: Vec::new(),
            raft_ids: ids.clone(),
            ids,
        }
    }

    pub fn with_raft_ids(self, raft_ids: Vec<NodeId>) -> Self {
        Self { raft_ids, ..self }
    }

    pub fn raft_ids(&self) -> &[NodeId] {
        &self.raft_ids
    }

    pub fn with_non_voters(self, non_voters: Vec<NodeId>) -> Self {
        Self { non_voters, ..self }
    }

    /// The nodes that count for no quorum, and never lead.
    pub fn non_voters(&self) -> &[NodeId] {
        &self.non_voters
    }

    /// The nodes of [`Self::running`] that vote.
    pub fn running_voters(&self) -> Vec<NodeId> {
        self.those(Presence::Running, &self.ids).filter(|id| !self.non_voters.contains(id)).cloned().collect()
    }

    /// The id of the node that Raft knows by this one. An unknown member keeps its own.
    pub fn id_of_member(&self, member: &str) -> NodeId {
        let index = self.raft_ids.iter().position(|id| id.as_str() == member);
        index.map_or_else(|| NodeId::new(member), |index| self.ids[index].clone())
    }

    pub fn note_distances(&self, distances: LinkMap) {
        self.distances.get_or_init(|| distances);
    }

    /// The delays that the links have without any fault, because the cluster has sites.
    pub fn distances(&self) -> LinkMap {
        self.distances.get().cloned().unwrap_or_default()
    }

    pub fn note_twin(&self) {
        self.is_of_twin.store(true, Ordering::Relaxed);
    }

    /// A twin has the nodes and the data of production on one machine, so observers must cost it little.
    pub fn is_of_twin(&self) -> bool {
        self.is_of_twin.load(Ordering::Relaxed)
    }

    /// How long a node that has started stays sealed, until its key holders are there.
    pub fn unseal_takes(&self) -> Duration {
        Duration::from_millis(self.unseal_takes_ms.load(Ordering::Relaxed))
    }

    pub fn set_unseal_takes(&self, time: Duration) {
        self.unseal_takes_ms.store(time.as_millis() as u64, Ordering::Relaxed);
    }

    pub fn note_clock_offset(&self, by_s: i64) {
        self.clock_offsets_s[0].fetch_min(by_s, Ordering::Relaxed);
        self.clock_offsets_s[1].fetch_max(by_s, Ordering::Relaxed);
    }

    /// How far the clocks of the run so far can delay the end of a credential.
    pub fn clock_spread(&self) -> Duration {
        let [lowest_s, highest_s] = self.clock_offsets_s.each_ref().map(|by_s| by_s.load(Ordering::Relaxed));
        Duration::from_secs(highest_s.abs_diff(lowest_s))
    }

    #[inline]
    pub fn ids(&self) -> &[NodeId] {
        &self.ids
    }

    #[inline]
    pub fn id(&self, index: usize) -> &NodeId {
        &self.ids[index]
    }

    pub fn index_of(&self, id: &NodeId) -> Option<usize> {
        self.ids.iter().position(|other| other == id)
    }

    #[inline]
    pub fn presence(&self, index: usize) -> Presence {
        PRESENCES[usize::from(self.presences[index].load(Ordering::Relaxed))]
    }

    pub fn set_presence(&self, index: usize, presence: Presence) {
        self.has_other_members.store(true, Ordering::Relaxed);
        self.presences[index].store(presence as u8, Ordering::Relaxed);
    }

    /// Whether any node was ever something else than `Running`.
    pub fn has_other_members(&self) -> bool {
        self.has_other_members.load(Ordering::Relaxed)
    }

    /// The entries of the nodes with this presence, from a list with one entry for each node.
    pub fn those<'t, T>(&self, presence: Presence, all: &'t [T]) -> impl Iterator<Item = &'t T> {
        all.iter().enumerate().filter(move |(index, _)| self.presence(*index) == presence).map(|(_, it)| it)
    }

    /// The nodes that have joined and are not down for good.
    pub fn running(&self) -> Vec<NodeId> {
        self.those(Presence::Running, &self.ids).cloned().collect()
    }

    pub fn saw(&self, index: usize, role: Role) {
        let code = ROLES.iter().position(|r| *r == role).unwrap_or(ROLES.len() - 1);
        let before = self.roles[index].swap(code as u8, Ordering::Relaxed);
        let is_first = self.looks(index) == 0;
        if role == Role::Active {
            self.led[index].store(true, Ordering::Relaxed);
        }
        if before != code as u8 && !is_first {
            self.notify_activity();
        }
        // The newest claim wins: an isolated old leader goes on claiming for a while.
        if role == Role::Active && before != code as u8 {
            self.last_leader.store(index, Ordering::Relaxed);
        }
        self.looks[index].fetch_add(1, Ordering::Release);
    }

    /// The number of completed checks of the node. Checks run one after the other. So if two more have
    /// completed since some moment, the role was read after that moment.
    pub fn looks(&self, index: usize) -> u64 {
        self.looks[index].load(Ordering::Acquire)
    }

    #[inline]
    pub fn role(&self, index: usize) -> Role {
        ROLES[self.roles[index].load(Ordering::Relaxed) as usize]
    }

    /// The node that most recently began to claim leadership, if it still does; otherwise any node that
    /// claims it.
    #[inline]
    pub fn leader(&self) -> Option<usize> {
        let last = self.last_leader();
        if self.role(last) == Role::Active {
            return Some(last);
        }
        (0..self.ids.len()).find(|&index| self.role(index) == Role::Active)
    }

    /// Whether the node has been active since the last call of [`ClusterView::forget_lead`].
    pub fn has_led(&self, index: usize) -> bool {
        self.led[index].load(Ordering::Relaxed)
    }

    /// To be called when the node was replaced, so that what its predecessor did no longer counts.
    pub fn forget_lead(&self, index: usize) {
        self.led[index].store(false, Ordering::Relaxed);
    }

    /// The node to which a client that follows the leader sends requests now, even if no node claims to lead.
    #[inline]
    pub fn followed(&self) -> usize {
        self.leader().unwrap_or_else(|| self.last_leader())
    }

    fn last_leader(&self) -> usize {
        self.last_leader.load(Ordering::Relaxed)
    }

    /// To be called when something may be happening to a node, for example when a request failed.
    pub fn notify_activity(&self) {
        self.stirred_until_ms.fetch_max(self.now_ms() + STIRRED_FOR_MS, Ordering::Relaxed);
        self.stirred.notify_waiters();
    }

    /// To be called before the first fault. From then on the cluster never counts as calm.
    pub fn expect_faults(&self) {
        self.stirred_until_ms.store(u64::MAX, Ordering::Relaxed);
        self.stirred.notify_waiters();
    }

    /// Whether nothing happens to the nodes, so that observers need not look at them as often as they can.
    pub fn is_idle(&self) -> bool {
        self.stirred_until_ms.load(Ordering::Relaxed) <= self.now_ms()
    }

    /// Ends when something begins to happen, also between this call and the first poll of the future.
    pub fn activity_notified(&self) -> Notified<'_> {
        self.stirred.notified()
    }

    /// To be called if a slow response is better than none, because nobody measures how soon a hang is
    /// noticed.
    pub fn use_long_timeouts(&self) {
        self.is_patient.store(true, Ordering::Relaxed);
    }

    /// Whether observers wait longer for each response.
    pub fn is_patient(&self) -> bool {
        self.is_patient.load(Ordering::Relaxed)
    }

    /// To be called when a quota has refused a poll. From then on observers leave the quota to the load.
    pub fn note_quota(&self) {
        self.has_quota.store(true, Ordering::Relaxed);
    }

    pub fn has_quota(&self) -> bool {
        self.has_quota.load(Ordering::Relaxed)
    }

    /// From now on observers record less of what is as usual, to keep the journal small.
    pub fn begin_long_run(&self) {
        self.is_long_run.store(true, Ordering::Relaxed);
    }

    pub fn is_long_run(&self) -> bool {
        self.is_long_run.load(Ordering::Relaxed)
    }

    /// The machine has more runs than cores, so observers trade resolution for processor time.
    pub fn note_crowded(&self) {
        self.is_crowded.store(true, Ordering::Relaxed);
    }

    pub fn is_crowded(&self) -> bool {
        self.is_crowded.load(Ordering::Relaxed)
    }

    fn now_ms(&self) -> u64 {
        self.made.elapsed().as_millis() as u64
    }

    pub fn set_ready(&self, index: usize, ready: bool) {
        self.ready[index].store(ready, Ordering::Relaxed);
    }

    /// Whether a readiness probe would let the node receive requests.
    #[inline]
    pub fn is_ready(&self, index: usize) -> bool {
        self.ready[index].load(Ordering::Relaxed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_newest_claim_leads_and_the_last_leader_is_remembered() {
        let view = ClusterView::new(["n1", "n2", "n3"].map(NodeId::new).to_vec());
        assert_eq!(view.leader(), None);
        view.saw(1, Role::Active);
        view.saw(2, Role::Active);
        view.saw(1, Role::Active);
        assert_eq!(view.leader(), Some(2));
        assert_eq!((view.looks(0), view.looks(1), view.looks(2)), (0, 2, 1));
        view.saw(2, Role::Unreachable);
        assert_eq!(view.leader(), Some(1));
        view.saw(1, Role::Unreachable);
        assert_eq!((view.leader(), view.last_leader()), (None, 2));
    }

    #[tokio::test]
    async fn a_cluster_is_calm_until_something_happens() {
        let view = ClusterView::new(vec![NodeId::new("n1")]);
        assert!(view.is_idle());
        view.saw(0, Role::Standby);
        view.saw(0, Role::Standby);
        assert!(view.is_idle(), "nothing has changed");
        let stirred = view.activity_notified();
        view.saw(0, Role::Active);
        assert!(!view.is_idle());
        stirred.await;
        let expecting = ClusterView::new(vec![NodeId::new("n1")]);
        expecting.expect_faults();
        expecting.notify_activity();
        assert_eq!((expecting.is_idle(), expecting.stirred_until_ms.into_inner()), (false, u64::MAX));
    }
}
