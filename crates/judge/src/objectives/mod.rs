//! Objectives: compares what was promised with what was measured, and decides whether that is enough for a
//! verdict. Verdicts are pass, fail or inconclusive, with 95 % intervals. If the promised value lies within
//! the interval, the row says what would decide it. This module uses no clock, files or network.
//!
//! * **Some promises cannot be measured by a run**, such as how often backups are made or how long files are
//!   kept. That is up to people. The row says so, and names the test of the part that can be tested.
//! * **An alert can have two expressions:** the documented one, and a working one where the documented one
//!   does not work. Prometheus loads both, and the working one is judged. If the documented one fires after
//!   all, the row fails, so that the blueprint stays true.
//! * **Runs that share the machine** keep their latency and throughput metrics and lose those verdicts.

mod alerts;
mod audit;
mod availability;
mod clients;
mod cluster;
mod credential_lifetimes;
mod early_heal;
mod error_budget;
mod failover;
mod incident_alerts;
mod latency;
mod latency_by_step;
mod measurement;
mod pod_startup;
mod quorum;
mod service_level;
mod staleness;
mod takeover;
#[cfg(test)]
mod tests;
mod throughput;
mod unended_failures;
mod unseal;
mod write_recovery;

pub(crate) use alerts::are_alerts_missed_without;
pub(crate) use cluster::has_bad_health_status;
pub use error_budget::budget;
pub(crate) use error_budget::error_budget_row;
pub use failover::LostWrites;
pub(crate) use incident_alerts::incidents_row;
pub(crate) use latency::{OPERATIONS_MIN, cpu, pooled_percentile, slow_control_probe};
pub(crate) use latency_by_step::{StepSpan, step_spans};
pub use measurement::Measurement;
pub(crate) use measurement::ms_in;
pub(crate) use write_recovery::had_no_failover;

pub use takeover::{TakeoverTimes, takeover_times};

use crate::facts::Facts;
use measurement::Judged;
use vaultquake_model::{
    Bound, Comparison, InvariantId, Objective, ObjectiveId, ObjectiveRow, RoutedObjective, ServiceLevel,
    Unit, Verdict, Workload, is_exercised, needs_the_whole_machine, only_with_raft,
};

/// The knee of a ramp has no limit. It only has to be found.
pub(crate) const KNEE_TARGET: &str = "found";

/// What one row judges: an objective of the blueprint, or a metric that only the scenario expects.
#[derive(Clone, Debug, PartialEq)]
pub struct Promise {
    pub id: String,
    pub gating: bool,
    pub source: String,
    /// `None` if no document promises this value.
    pub target: Option<Bound>,
    /// The target as reports show it.
    pub shown: String,
}

/// All objectives of the blueprint, then the metrics that only the scenario expects.
pub fn promises(facts: &Facts) -> Vec<Promise> {
    let scenario = &facts.run.info.scenario;
    let expected = |id: &str| scenario.expects(id);
    let mut promises: Vec<Promise> = scenario
        .blueprint
        .objectives
        .iter()
        .map(|objective @ Objective { id, target, .. }| Promise {
            id: id.clone(),
            gating: expected(id),
            source: scenario.source_of_limit(objective).to_owned(),
            target: Some(*target),
            shown: target.to_string(),
        })
        .collect();
    let mut add = |id: &str, target: Option<Bound>, shown: String| {
        if !promises.iter().any(|promise| promise.id == id) {
            let source = "scenario".into();
            promises.push(Promise { id: id.into(), gating: expected(id), source, target, shown });
        }
    };
    if expected(ObjectiveId::RecoveryRedundancy.name()) || facts.disturbing_faults().next().is_some() {
        let bound = recovery_bound(facts);
        add(ObjectiveId::RecoveryRedundancy.name(), Some(bound), bound.to_string());
    }
    for id in [ObjectiveId::FailoverTakeover, ObjectiveId::ClientStartup].map(ObjectiveId::name) {
        if expected(id) || is_exercised(scenario, facts.run.info.backend_kind(), id) {
            let bound = recovery_bound(facts);
            add(id, Some(bound), bound.to_string());
        }
    }
    if expected(ObjectiveId::ThroughputKnee.name()) || !facts.stages.is_empty() {
        let bound = Bound { comparison: Comparison::More, value: 0.0, unit: Unit::PerSecond };
        add(ObjectiveId::ThroughputKnee.name(), Some(bound), KNEE_TARGET.into());
    }
    for id in &scenario.expect {
        if InvariantId::from_name(id).is_none() {
            add(id, None, "nothing promised".into());
        }
    }
    promises
}

fn recovery_bound(facts: &Facts) -> Bound {
    let value = facts.run.info.scenario.recovery.within.as_ms() / 1e3;
    Bound { comparison: Comparison::AtMost, value, unit: Unit::S }
}

pub fn judge(facts: &Facts, promise: &Promise, lost: &LostWrites) -> ObjectiveRow {
    let Some(bound) = promise.target else {
        return unjudged(promise, "the scenario expects it and its blueprint promises nothing".into());
    };
    let storage = facts.run.info.scenario.storage();
    if !storage.is_raft()
        && let Some(reason) = only_with_raft(&promise.id)
    {
        return row(promise, Measurement::unknown(format!("not judged: with {storage} {reason}")).into());
    }
    let not_on_a_copy = ObjectiveId::from_id(&promise.id).and_then(|id| id.criterion().not_on_a_copy);
    if facts.run.info.scenario.deployment.from_snapshot
        && let Some(reason) = not_on_a_copy
    {
        return unjudged(promise, reason.into());
    }
    let judged = match (ServiceLevel::of(&promise.id), ObjectiveId::from_id(&promise.id)) {
        (Some(level), _) => service_level::judge(facts, bound, &level),
        (None, Some(id)) => measure(facts, id, bound, promise, lost),
        (None, None) => Measurement::unknown("").into(),
    };
    row(promise, unless_disturbed(facts, promise, judged))
}

fn measure(facts: &Facts, id: ObjectiveId, bound: Bound, promise: &Promise, lost: &LostWrites) -> Judged {
    let route = RoutedObjective::from_id(&promise.id).map(|routed| routed.route);
    let route = route.as_ref();
    match id {
        ObjectiveId::ThroughputNode => throughput::node(facts, bound),
        ObjectiveId::ThroughputCluster => throughput::cluster(facts, bound),
        ObjectiveId::ThroughputKnee => throughput::knee(facts, bound),
        ObjectiveId::Availability => availability::judge(facts, bound, None, route),
        ObjectiveId::Staleness => staleness::judge(facts, bound),
        ObjectiveId::AuthSuccess => availability::judge(facts, bound, Some(Workload::ApproleLogin), route),
        ObjectiveId::FailoverRto => failover::rto(facts, bound, route),
        ObjectiveId::FailoverMttr => write_recovery::mttr(facts, bound, route),
        ObjectiveId::FailoverTakeover => takeover::judge(facts, bound),
        ObjectiveId::FailoverRpo => failover::rpo(lost, bound),
        ObjectiveId::RecoveryRedundancy => recovery(facts).into(),
        ObjectiveId::UpgradeRolling => failover::upgrade(facts, bound, route),
        ObjectiveId::ClusterInit => cluster::init(facts, bound),
        ObjectiveId::NodeJoin => cluster::join(facts, bound),
        ObjectiveId::HealthLatency => cluster::health(facts, bound),
        ObjectiveId::TokenTtl => cluster::token_ttl(facts, bound),
        ObjectiveId::DbTtl => credential_lifetimes::credentials_ttl(facts, bound),
        ObjectiveId::PkiTtl => credential_lifetimes::certificate_ttl(facts, bound),
        ObjectiveId::Rotation => credential_lifetimes::rotation(facts, bound),
        ObjectiveId::TlsMin => cluster::tls_min(facts, bound),
        ObjectiveId::UnsealAuto => unseal::auto(facts, bound),
        ObjectiveId::AuditCoverage => audit::coverage(facts, bound),
        ObjectiveId::AuditSecrecy => audit::secrecy(facts, bound),
        ObjectiveId::AuditFields => audit::fields(facts, bound),
        ObjectiveId::Alerts => alerts::judge(facts, bound),
        ObjectiveId::LeaseOverstay => credential_lifetimes::overstay(facts, bound),
        ObjectiveId::ClientStaleness => clients::staleness(facts, bound),
        ObjectiveId::ClientLostTokens => clients::lost_tokens(facts, bound),
        ObjectiveId::ClientStartup => pod_startup::judge(facts, bound),
        ObjectiveId::Elections => Measurement::exact(&bound, facts.account().elections.len() as f64).into(),
        ObjectiveId::Quorum => quorum::judge(facts, bound),
        ObjectiveId::BackupEncrypted => audit::backups(facts, bound),
        // `service_level` judges the first three, and no run can measure the others.
        ObjectiveId::ReadP50
        | ObjectiveId::ReadP99
        | ObjectiveId::WriteP99
        | ObjectiveId::TokenRenewal
        | ObjectiveId::AuditRetention
        | ObjectiveId::BackupInterval
        | ObjectiveId::UnsealKeys
        | ObjectiveId::Resources
        | ObjectiveId::Metrics => Measurement::unknown(id.criterion().tested_by()).into(),
    }
}

/// Latency and throughput get no verdict if they measure more than the cluster.
fn unless_disturbed(facts: &Facts, promise: &Promise, judged: Judged) -> Judged {
    match facts.disturbance() {
        Some(reason) if needs_the_whole_machine(&promise.id) => judged.doubted(reason),
        _ => judged,
    }
}

/// How long it took until redundancy was full again. Fails if this took longer than the scenario allows.
pub fn recovery(facts: &Facts) -> Measurement {
    failover::recovery(facts, &facts.redundancy, recovery_bound(facts))
}

/// The same without the voters that the scenario took down for good.
pub(crate) fn recovery_of_running_nodes(facts: &Facts) -> Measurement {
    failover::recovery(facts, &facts.settled, recovery_bound(facts))
}

/// The row of an objective that could not be judged.
pub fn unjudged(promise: &Promise, note: String) -> ObjectiveRow {
    row(promise, Measurement::unknown(note).into())
}

fn row(promise: &Promise, judged: Judged) -> ObjectiveRow {
    let Judged { figure: Measurement { measured, interval, samples, verdict, note }, mut breakdown } = judged;
    // Percentages keep all digits, because the difference from 100 counts.
    let is_time = promise.target.is_some_and(|bound| measurement::ms_in(bound.unit, 1.0).is_some());
    let digits = |value: f64| if is_time { six_digits(value) } else { value };
    let measured = measured.map(digits);
    let interval = interval.map(|ends| ends.map(digits));
    for part in &mut breakdown {
        part.measured = part.measured.map(digits);
        part.interval = part.interval.map(|ends| ends.map(digits));
    }
    ObjectiveRow {
        id: promise.id.clone(),
        gating: promise.gating,
        source: promise.source.clone(),
        target: promise.shown.clone(),
        measured,
        unit: promise.target.map(|bound| bound.unit.name().to_owned()).unwrap_or_default(),
        interval,
        samples,
        verdict,
        note,
        breakdown,
        exercised: true,
    }
}

/// Rounds to six significant digits.
fn six_digits(value: f64) -> f64 {
    format!("{value:.5e}").parse().unwrap_or(value)
}

/// The note if the bound lies within the interval.
fn undecided(samples: u64, needed: Option<u64>, seconds: f64) -> String {
    match needed {
        Some(needed) if needed > samples && samples > 0 => format!(
            "{samples} samples are too few for a verdict; about {needed} are needed if the results stay the \
             same ({} at this rate)",
            measurement::human_duration(needed as f64 * seconds / samples as f64)
        ),
        _ => format!("no verdict after {samples} samples: the measured value is too close to the limit"),
    }
}

/// Pass if both ends of the interval keep the bound, fail if neither does, otherwise inconclusive.
fn verdict_of(bound: &Bound, interval: [f64; 2]) -> Verdict {
    let may_be_equal =
        bound.comparison == Comparison::Equal && (interval[0]..=interval[1]).contains(&bound.value);
    match interval.map(|end| bound.holds(end)) {
        [true, true] => Verdict::Pass,
        [false, false] if !may_be_equal => Verdict::Fail,
        _ => Verdict::Inconclusive,
    }
}

/// A row that only informs: it has no limit and never decides the verdict.
pub(crate) fn informative_row(id: &str, source: &str, unit: Unit, figure: Measurement) -> ObjectiveRow {
    let id = id.into();
    let source = source.into();
    let shown = "nothing".into();
    let promise = Promise { id, gating: false, source, target: None, shown };
    ObjectiveRow { unit: unit.name().into(), ..row(&promise, figure.into()) }
}
