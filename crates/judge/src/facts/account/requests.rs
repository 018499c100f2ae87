//! The explanation of each failed request of a load.
//!
//! Clients can recover later than the cluster, because their balancer or their Agent needs time too. So
//! failures that go on without a pause after a disturbance still belong to it, if they end in the time that
//! the scenario allows for the recovery.

use super::super::{Facts, LoadOps};
use super::disturbances::{Disturbance, Disturbances, is_rejected};
use crate::history::Request;
use std::collections::BTreeMap;
use vaultquake_model::{
    CutOff, ErrorKind, LevelFigure, NodeId, Objective, ObjectiveId, Phase, RECOVERED_AFTER, RequestAccount,
    RoutedObjective, ServiceLevel, Unit, Workload,
};

/// A load may have so many unexplained failures, or one in [`REQUESTS_PER_TOLERATED`] if that is more. A
/// connection that the server closes just as it is reused fails one request.
const TOLERATED_MIN: u64 = 2;
const REQUESTS_PER_TOLERATED: u64 = 10_000;
/// At a low rate, a pause in the failures is the time of so many requests, up to [`PAUSE_MAX_MS`].
const PAUSE_REQUESTS: f64 = 5.0;
const PAUSE_MAX_MS: f64 = 10_000.0;

pub(crate) struct LoadAccount {
    /// One entry for each node. `exempt` is still 0, because the policy decides that.
    pub nodes: Vec<RequestAccount>,
    /// Empty if the load is within its tolerance.
    pub unexplained: Vec<ErrorGroup>,
    /// The requests that were due while nothing disturbed the cluster.
    pub undisturbed: u64,
    /// The failures after the cluster's recovery, if they still went on when the load ended early.
    pub still_failing: u64,
}

/// Unexplained failures at one node that the same exemption could cover.
pub(crate) struct ErrorGroup {
    pub node: Option<NodeId>,
    pub source: ErrorSource,
    pub count: u64,
    /// The places of the first and the last of them in the history.
    pub first: u32,
    pub last: u32,
}

/// What can cause an error.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ErrorSource {
    /// Only the server, or something on the way to it.
    Server,
    /// A slow machine too.
    Slowness,
    /// Vaultquake's connection limit.
    ConnectionLimit,
    /// Vaultquake had no socket, or could not start the application.
    Harness,
}

impl ErrorSource {
    pub fn of(op: &crate::history::Shape) -> Self {
        match op.error {
            Some(ErrorKind::Exhausted | ErrorKind::Spawn) => Self::Harness,
            _ if op.cut_off == Some(CutOff::AllInUse) => Self::ConnectionLimit,
            // Standbys redirect during an election, which a starved leader causes.
            Some(ErrorKind::Redirect) => Self::Slowness,
            _ if op.needs_no_slowness() => Self::Server,
            _ => Self::Slowness,
        }
    }
}

#[derive(Default)]
struct Groups(BTreeMap<(Option<NodeId>, ErrorSource), ErrorGroup>);

impl Groups {
    fn add(&mut self, group: ErrorGroup) {
        let key = (group.node.clone(), group.source);
        let all = self.0.entry(key).or_insert(ErrorGroup { count: 0, node: group.node.clone(), ..group });
        all.count += group.count;
        all.last = group.last;
    }

    fn add_request(&mut self, op: &Request) {
        let source = ErrorSource::of(op);
        self.add(ErrorGroup { node: op.node.clone(), source, count: 1, first: op.at, last: op.at });
    }

    fn count(&self) -> u64 {
        self.0.values().map(|group| group.count).sum()
    }
}

/// The failures that go on after a disturbance.
struct Tail<'d> {
    of: &'d Disturbance,
    last_ms: f64,
    failures: Groups,
}

impl Tail<'_> {
    fn goes_on_with(&self, op: &Request, pause_ms: f64) -> bool {
        self.of.reaches(op) && op.due_ms() > self.of.end_ms && op.due_ms() - self.last_ms <= pause_ms
    }
}

#[derive(Default)]
struct Ledger {
    nodes: BTreeMap<Option<NodeId>, RequestAccount>,
    unexplained: Groups,
}

impl Ledger {
    fn of(&mut self, node: &Option<NodeId>) -> &mut RequestAccount {
        self.nodes.entry(node.clone()).or_default()
    }

    fn explain(&mut self, node: &Option<NodeId>, count: u64, is_declared: bool) {
        let account = self.of(node);
        *(if is_declared { &mut account.declared } else { &mut account.during_faults }) += count;
    }

    fn close(&mut self, tail: Option<Tail>) {
        let Some(Tail { of, last_ms, failures }) = tail else { return };
        for group in failures.0.into_values() {
            if last_ms <= of.deadline_ms {
                self.explain(&group.node, group.count, of.is_declared);
            } else {
                self.unexplained.add(group);
            }
        }
    }
}

pub(super) fn account(facts: &Facts, load: &LoadOps, disturbances: &Disturbances) -> LoadAccount {
    let from_ms = facts.judged_from_ms();
    let requests = facts.of_load(load);
    let mut ledger = Ledger::default();
    for (shape, total) in requests.totals() {
        ledger.of(&shape.node).sent += total.count;
    }
    requests.unsorted_within(0.0, from_ms).for_each(|op| ledger.of(&op.node).sent -= 1);
    let sent: u64 = ledger.nodes.values().map(|node| node.sent).sum();
    let spacing_ms = (facts.load_end_ms - from_ms) / sent.max(1) as f64;
    let pause_ms = (PAUSE_REQUESTS * spacing_ms).clamp(RECOVERED_AFTER.as_ms(), PAUSE_MAX_MS);
    let deletes = facts.loads.iter().any(|it| it.load.workload.removes_a_version());

    let mut tail: Option<Tail> = None;
    for op in requests.unserved_within(from_ms, f64::INFINITY) {
        if let Some(disturbance) = disturbances.during(&op) {
            let next = Tail { of: disturbance, last_ms: op.due_ms(), failures: Groups::default() };
            ledger.close(tail.replace(next));
            ledger.explain(&op.node, 1, disturbance.is_declared);
        } else if disturbances.is_aftermath(&op) {
            ledger.explain(&op.node, 1, false);
        } else if deletes && op.error == Some(ErrorKind::NotFound) || may_meet_no_lease(&op) {
            ledger.explain(&op.node, 1, true);
        } else if let Some(tail) = tail.as_mut().filter(|tail| tail.goes_on_with(&op, pause_ms)) {
            tail.last_ms = op.due_ms();
            tail.failures.add_request(&op);
        } else {
            ledger.unexplained.add_request(&op);
        }
    }
    let last_due_ms = requests.last_ms(|_| true, |total| total.last_due_us).unwrap_or(0.0);
    let mut still_failing = 0;
    if let Some(tail) =
        tail.as_mut().filter(|tail| last_due_ms - tail.last_ms < RECOVERED_AFTER.as_ms() / 2.0)
    {
        tail.last_ms = facts.load_end_ms;
        still_failing = if tail.last_ms <= tail.of.deadline_ms { tail.failures.count() } else { 0 };
    }
    ledger.close(tail);

    let disturbed = disturbances.times_ms().into_iter();
    let disturbed =
        disturbed.map(|(start_ms, end_ms)| requests.counts_within(start_ms.max(from_ms), end_ms).all);
    let failed = ledger.unexplained.count();
    let undisturbed = sent.saturating_sub(disturbed.sum()).max(failed);
    let tolerance = TOLERATED_MIN.max(undisturbed / REQUESTS_PER_TOLERATED);
    let is_declared = failed > 0 && allows_errors(facts, load, failed, undisturbed);
    let mut unexplained: Vec<_> = std::mem::take(&mut ledger.unexplained).0.into_values().collect();
    for group in &unexplained {
        let account = ledger.of(&group.node);
        if is_declared {
            account.declared += group.count;
        } else if failed <= tolerance {
            account.tolerated += group.count;
        } else {
            account.unexplained += group.count;
        }
    }
    if is_declared || failed <= tolerance {
        unexplained.clear();
    }
    let named = |(node, account)| RequestAccount { load: load.name.clone(), node, ..account };
    LoadAccount {
        nodes: ledger.nodes.into_iter().filter(|(_, account)| account.sent > 0).map(named).collect(),
        unexplained,
        undisturbed,
        still_failing: if still_failing > tolerance { still_failing } else { 0 },
    }
}

/// A renewal can lose the race against the load's own revocation. `lease-expiry` judges each such refusal,
/// and fails if the lease was still valid.
fn may_meet_no_lease(op: &Request) -> bool {
    matches!(op.op, Workload::DatabaseRenew | Workload::DatabaseRevoke)
        && is_rejected(op)
        && !op.is_refused_by_quota()
}

/// Whether the scenario expects an error rate of this load that allows so many failures. In a run with
/// faults, a limit for the whole run is meant for those faults, so only one for the steady phase counts.
fn allows_errors(facts: &Facts, load: &LoadOps, failed: u64, sent: u64) -> bool {
    let scenario = &facts.run.info.scenario;
    let is_undisturbed = facts.first_fault_ms().is_none();
    let figure = |objective: &Objective| match ServiceLevel::of(&objective.id) {
        Some(level) => {
            let is_without_faults = level.phase == Some(Phase::Steady) || is_undisturbed;
            (is_without_faults && level.includes(load.load.workload, &load.load.route))
                .then_some(level.figure)
        }
        None => {
            let route = RoutedObjective::from_id(&objective.id).map(|routed| routed.route);
            let is_of_load = ObjectiveId::from_id(&objective.id) == Some(ObjectiveId::Availability)
                && route.is_none_or(|route| route == load.load.route);
            (is_of_load && is_undisturbed).then_some(LevelFigure::Availability)
        }
    };
    let mut expected = scenario.blueprint.objectives.iter().filter(|it| scenario.expects(&it.id));
    expected.any(|objective| {
        let count = match figure(objective) {
            Some(LevelFigure::Errors) => failed,
            Some(LevelFigure::Availability) => sent - failed,
            Some(LevelFigure::Percentile(_)) | None => return false,
        };
        let unit = if objective.target.unit == Unit::Percent { 100.0 / sent as f64 } else { 1.0 };
        objective.target.holds(count as f64 * unit)
    })
}
