//! What clients felt in one run of a drill, taken from the judge's result.

use crate::assessment::{Metric, Paged};
use crate::events::{WITHOUT_FILES, describe};
use crate::plan::{BALANCER, Drill, Plan, SCRAPE_FILE};
use std::path::PathBuf;
use vaultquake_driver::laboratory::LaboratoryRun;
use vaultquake_intake::{Deployment, Event};
pub use vaultquake_judge::invariants::ClientFailure;
use vaultquake_judge::verdict::Cause;
use vaultquake_model::{FaultKind, InvariantId, ObjectiveId, Outage, RunResult, Second, Verdict, Workload};

/// The seconds before the heal, or before the end of the run, in which failures show that the service had not returned.
const LAST_SECONDS: usize = 4;
/// A pause without errors that no fault or heal began is the machine's disk, unless it is this long.
const STALL_MAX_MS: f64 = 8_000.0;
/// A pause begins this soon after what caused it.
const ONSET_MS: f64 = 2_000.0;
const PAUSE_MIN_MS: f64 = 500.0;

#[derive(Clone, Debug, Default)]
pub struct Reading {
    /// The folder of the run, below that of the assessment.
    pub run: PathBuf,
    /// For a client that always finds the leader.
    pub direct: Disruption,
    /// Through the balancer. Without one, the same as `direct`.
    pub entrance: Disruption,
    pub clients: Vec<ClientReading>,
    pub lost_writes: u64,
    /// Whether acknowledged requests are in no audit file.
    pub has_lost_audit: bool,
    pub has_probe_restarted: bool,
    /// Whether no node came back with its data.
    pub has_lost_store: bool,
    /// The longest time for which a read lacked an acknowledged write.
    pub stale_s: f64,
    /// What the judge says of servers that broke down, stores that differ, or a cluster that did not recover.
    pub breakdown: Option<String>,
    pub paged: Option<Paged>,
    /// What is wrong with the scrape jobs and the alerts. `None` if Prometheus was not started.
    pub monitoring: Option<Vec<vaultquake_model::FileFailure>>,
    /// Whether the nodes ran on another storage than the user's.
    pub has_stand_in: bool,
    pub takeovers: Vec<vaultquake_judge::objectives::TakeoverTimes>,
    pub twin: Option<vaultquake_model::Provenance>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Disruption {
    /// A second in which a third of the requests fail counts as a third.
    pub seconds: f64,
    /// The share of requests that still failed when the fault was healed, or when the run ended. It is 0 if the service had
    /// returned, or could not while the fault lasted.
    pub lasting_share: f64,
}

#[derive(Clone, Debug, Default)]
pub struct ClientReading {
    pub id: String,
    /// Through its listener.
    pub disruption: Disruption,
    pub staleness_s: Option<f64>,
    pub failure: Option<ClientFailure>,
    /// What it did again and again while one template failed, as a clause that follows its name.
    pub repeats: Option<String>,
}

/// A run that says nothing about the deployment.
#[derive(Debug)]
pub struct Unusable {
    pub why: String,
    pub remedy: Remedy,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Remedy {
    AnotherRun,
    /// Another run, with fewer beside it.
    FewerRuns,
    /// It was stopped before it could show anything.
    Later,
    None,
}

impl Reading {
    pub fn new(
        run: &LaboratoryRun,
        drill: &Drill,
        plan: &Plan,
        deployment: &Deployment,
    ) -> Result<Self, Unusable> {
        let result = &run.result;
        let texts = |causes: &'static [Cause]| {
            run.doubts.iter().filter(|it| causes.contains(&it.cause)).map(|it| it.text.clone())
        };
        let breakdown = breakdown(result);
        // A server that breaks down also keeps its fault from being healed.
        let doubt =
            texts(&[Cause::Harness]).chain(texts(&[Cause::Course]).filter(|_| breakdown.is_none())).next();
        let overload = run.overload.as_ref().map(|why| format!("the machine was overloaded: {why}"));
        let writes = result.invariants.iter().find(|row| row.id == InvariantId::NoLostWrites.name());
        let breakdown = breakdown.or(texts(&[Cause::Recovery]).next().filter(|_| !has_recovered(result)));
        let unchecked = writes.filter(|row| row.verdict == Verdict::Inconclusive && breakdown.is_none());
        let unchecked = unchecked.map(|row| format!("the writes could not be read back: {}", row.note));
        let audit = result.invariants.iter().find(|row| row.id == InvariantId::AuditComplete.name());
        let unsearched = audit.filter(|row| {
            drill.event == Event::LogRotated && row.verdict == Verdict::Inconclusive && breakdown.is_none()
        });
        let unsearched = unsearched.map(|row| format!("the audit files could not be searched: {}", row.note));
        if let Some(why) = overload.or(doubt).or(unchecked).or(unsearched) {
            let remedy = if run.overload.is_some() { Remedy::FewerRuns } else { Remedy::AnotherRun };
            return Err(Unusable { why, remedy });
        }
        let meter = Meter::new(run, drill);
        let unmeasured = |what: &str| Unusable {
            why: format!("the run did not measure {what}"),
            remedy: Remedy::AnotherRun,
        };
        let direct = meter.route("leader").ok_or_else(|| unmeasured("the leader"))?;
        let has_route = drill.event != Event::Rollout && !WITHOUT_FILES.contains(&drill.event);
        let entrance = if plan.has_entrance && has_route {
            meter.route(&format!("service:{BALANCER}"))
        } else {
            Some(direct)
        };
        if drill.event == Event::DiskFull
            && direct.seconds < PAUSE_MIN_MS / 1e3
            && result.failovers.is_empty()
        {
            let why = "the leader needed no more room while its disk was full".to_owned();
            return Err(Unusable { why, remedy: Remedy::AnotherRun });
        }
        let clients = plan
            .clients
            .iter()
            .filter(|_| has_route)
            .map(|id| client_reading(id, run, &meter).ok_or_else(|| unmeasured(id)));
        let mut clients = clients.collect::<Result<Vec<_>, _>>()?;
        // A client without a listener shows only by its secret that it needs the node that is lost.
        let hold_s = drill.hold.0.as_secs_f64();
        if drill.event == Event::LeaderLost && entrance.is_some_and(|route| route.seconds < hold_s / 4.0) {
            let stale = clients.iter_mut().filter(|client| client.staleness_s >= Some(hold_s));
            stale.for_each(|client| client.disruption.lasting_share = 1.0);
        }
        let lost = result.objectives.iter().find(|row| row.id == ObjectiveId::FailoverRpo.name());
        let has_lost_store = run.files.are_stores_empty && breakdown.is_some() && !has_recovered(result);
        let written = result.load.iter().filter(|row| row.operation == Workload::Kv2Write.name());
        let lost = if has_lost_store {
            written.map(|row| row.ok).sum()
        } else {
            lost.and_then(|row| row.measured).unwrap_or(0.0) as u64
        };
        let is_lossy = writes.is_some_and(|row| row.verdict == Verdict::Fail);
        Ok(Self {
            run: PathBuf::from_iter(["runs".as_ref(), run.folder.file_name().unwrap_or_default()]),
            direct,
            entrance: entrance.ok_or_else(|| unmeasured("the balancer"))?,
            clients,
            lost_writes: lost.max(u64::from(is_lossy)),
            has_lost_store,
            has_lost_audit: audit.is_some_and(|row| row.verdict == Verdict::Fail),
            has_probe_restarted: run.files.has_probe_restarted,
            stale_s: result.stale_reads.iter().map(|reads| reads.behind_max_ms / 1e3).fold(0.0, f64::max),
            breakdown,
            paged: paged(run, deployment),
            monitoring: Some(run.files.monitoring.clone())
                .filter(|failures| !failures.is_empty() || !result.alerts.is_empty()),
            twin: result.twin.clone(),
            takeovers: run.takeovers.clone(),
            has_stand_in: texts(&[Cause::StandIn]).next().is_some(),
        })
    }

    pub fn client(&self, id: &str) -> Option<&ClientReading> {
        self.clients.iter().find(|client| client.id == id)
    }

    /// The routes of clients. One that has failed for good is left out, because it counts with a person's time.
    fn routes(&self) -> impl Iterator<Item = Disruption> {
        let working = self.clients.iter().filter(|client| client.failure.is_none());
        working.map(|client| client.disruption).chain([self.entrance])
    }

    pub fn outage_s(&self) -> f64 {
        self.routes().map(|route| route.seconds).fold(0.0, f64::max)
    }

    pub fn lasting_share(&self) -> f64 {
        self.routes().map(|route| route.lasting_share).fold(0.0, f64::max)
    }

    /// `None` if the run does not show it.
    pub fn value(&self, metric: &Metric) -> Option<f64> {
        let counted = |holds: bool| f64::from(u8::from(holds));
        Some(match metric {
            Metric::Outage => self.outage_s(),
            Metric::Failover => self.direct.seconds,
            Metric::BalancerDelay => (self.entrance.seconds - self.direct.seconds).max(0.0),
            Metric::NeedsPerson => counted(self.lasting_share() > 0.0 || self.breakdown.is_some()),
            Metric::ClientDown(id) => counted(self.client(id)?.failure.is_some()),
            Metric::Staleness(id) => self.client(id)?.staleness_s?,
            Metric::Unpaged => {
                counted(*self.paged.as_ref().filter(|it| **it != Paged::Undecided)? == Paged::Nobody)
            }
            Metric::LostWrites => self.lost_writes as f64,
        })
    }
}

fn has_recovered(result: &RunResult) -> bool {
    let is_it = |id: &str| id == ObjectiveId::RecoveryRedundancy.name();
    result.objectives.iter().any(|row| is_it(&row.id) && row.verdict == Verdict::Pass)
}

fn breakdown(result: &RunResult) -> Option<String> {
    let ids = [InvariantId::ServerSound, InvariantId::ReplicasEqual].map(InvariantId::name);
    let failed =
        result.invariants.iter().filter(|row| ids.contains(&row.id.as_str()) && row.verdict == Verdict::Fail);
    failed.flat_map(|row| &row.violations).find(|it| it.known.is_none()).map(|it| it.summary.clone())
}

fn client_reading(id: &str, run: &LaboratoryRun, meter: &Meter) -> Option<ClientReading> {
    let staleness = run.result.objectives.iter().find(|row| row.id == ObjectiveId::ClientStaleness.name())?;
    // A row has no parts if there is only one client.
    let part = staleness.breakdown.iter().find(|part| part.part == id);
    let minutes = if staleness.breakdown.is_empty() { staleness.measured } else { part?.measured };
    let found = run.clients.iter().find(|client| client.id == id)?;
    let disruption = meter.route(&format!("service:{id}")).unwrap_or_default();
    Some(ClientReading {
        id: id.to_owned(),
        disruption,
        staleness_s: minutes.map(|it| it * 60.0),
        failure: found.failure,
        repeats: found.repeats.clone(),
    })
}

fn paged(run: &LaboratoryRun, deployment: &Deployment) -> Option<Paged> {
    let incidents = &run.result.alert_coverage()?.incidents;
    // A rule that lacks data because of the user's own jobs lacks it in production too.
    let is_blind = run.files.monitoring.iter().any(|failure| failure.file.ends_with(SCRAPE_FILE));
    let is_missed = |verdict| verdict == Verdict::Fail || is_blind && verdict == Verdict::Inconclusive;
    let rules = &deployment.rules.as_ref()?.alerts;
    // The judge also fails an alert that ends too early. It has paged somebody, unlike one that fires at the end.
    let firings = incidents.iter().flat_map(|row| {
        let middle_ms = row.incident.start_ms.midpoint(row.incident.end_ms);
        row.reported_by.iter().filter(move |firing| match row.verdict {
            Verdict::Pass => true,
            Verdict::Fail => firing.firing_ms < middle_ms,
            Verdict::Inconclusive => false,
        })
    });
    // One that fires all the time also does so anew after a fault has interrupted it.
    let firings = firings.filter(|firing| {
        run.files.monitoring.iter().all(|failure| !failure.what.contains(&format!("alert {} ", firing.alert)))
    });
    // The second rule of a name is called `NAME#2`.
    let fired = firings.filter_map(|firing| {
        let (name, number) = firing.alert.split_once('#').unwrap_or((&firing.alert, "1"));
        rules
            .iter()
            .map(|rule| &rule.value)
            .filter(|(own, _)| own == name)
            .nth(number.parse::<usize>().ok()?.checked_sub(1)?)
    });
    match fired.min_by_key(|(_, wait)| *wait) {
        Some((name, wait)) => Some(Paged::Alert { name: name.clone(), waits_s: wait.0.as_secs_f64() }),
        None if incidents.iter().any(|row| is_missed(row.verdict)) => Some(Paged::Nobody),
        None => (!incidents.is_empty()).then_some(Paged::Undecided),
    }
}

/// Measures the routes of one run from its requests.
struct Meter<'r> {
    run: &'r LaboratoryRun,
    fault_ms: f64,
    /// When the heal began; `None` where requests must fail until then, or where several faults follow each other.
    heal_ms: Option<f64>,
    /// Whether only errors count, because the fault itself makes requests wait, or cannot cause a pause.
    expects_pauses: bool,
}

impl<'r> Meter<'r> {
    fn new(run: &'r LaboratoryRun, drill: &Drill) -> Self {
        // The other faults of these drills only prepare the cluster.
        let is_last =
            matches!(drill.event, Event::DeadVoters | Event::DeadVotersRemoved | Event::NodesReplaced);
        let fault = if is_last { run.result.faults.last() } else { run.result.faults.first() };
        let fault_ms = fault.map_or(0.0, |fault| fault.requested_ms);
        let can_return = describe(drill.event).lasts_s.is_none()
            && !matches!(
                drill.event,
                Event::RollingRestart
                    | Event::Rollout
                    | Event::LeaderSlow
                    | Event::Takeover
                    | Event::LogRotated
                    | Event::SealTokenEnds
            );
        Self {
            run,
            fault_ms,
            heal_ms: can_return.then(|| fault_ms + drill.hold.as_ms()),
            expects_pauses: drill.event == Event::LeaderSlow
                || fault.is_some_and(|fault| fault.kind == FaultKind::RotateAudit),
        }
    }

    /// The worse of reads and writes. `None` if no load has this route.
    fn route(&self, route: &str) -> Option<Disruption> {
        let probes =
            [Workload::Kv2Read, Workload::Kv2Write].map(|workload| self.load(workload.name(), route));
        probes.into_iter().flatten().reduce(|a, b| Disruption {
            seconds: a.seconds.max(b.seconds),
            lasting_share: a.lasting_share.max(b.lasting_share),
        })
    }

    fn load(&self, operation: &str, route: &str) -> Option<Disruption> {
        let LaboratoryRun { result, charts, .. } = self.run;
        let row = result.load.iter().find(|row| row.operation == operation && row.route == route)?;
        let series = charts.series.iter().find(|series| series.name == row.name)?;
        let pauses = result.outages.iter().filter(|it| it.operation == operation && it.route == route);
        let pauses = pauses.filter(|_| !self.expects_pauses);
        let causes_ms = result.faults.iter().flat_map(|it| [Some(it.requested_ms), it.healed_ms]).flatten();
        let causes_ms = Vec::from_iter(causes_ms.chain(self.heal_ms));
        let seconds = Vec::from_iter(series.seconds.iter().filter(|it| it.start_ms + 1e3 > self.fault_ms));
        Some(disruption(&seconds, &Vec::from_iter(pauses), &causes_ms, self.heal_ms))
    }
}

/// A request can fail, or wait and then succeed. So each second counts with its errors or its pauses, whichever is more.
fn disruption(
    seconds: &[&Second],
    pauses: &[&Outage],
    causes_ms: &[f64],
    heal_ms: Option<f64>,
) -> Disruption {
    let errors =
        |it: &Second| (it.failed + it.unknown) as f64 / (it.served + it.failed + it.unknown).max(1) as f64;
    let overlap = |it: &Second, pause: &Outage| {
        (pause.end_ms.min(it.start_ms + 1e3) - pause.start_ms.max(it.start_ms)).max(0.0) / 1e3
    };
    let counts = |pause: &&&Outage| {
        let length_ms = pause.end_ms - pause.start_ms;
        let has_cause = causes_ms.iter().any(|t_ms| (pause.start_ms - t_ms).abs() <= ONSET_MS);
        let has_errors = seconds.iter().any(|it| errors(it) > 0.0 && overlap(it, pause) > 0.0);
        length_ms >= PAUSE_MIN_MS && (has_cause || has_errors || length_ms >= STALL_MAX_MS)
    };
    let pauses = Vec::from_iter(pauses.iter().filter(counts));
    let lost =
        |it: &&Second| errors(it).max(pauses.iter().map(|pause| overlap(it, pause)).sum::<f64>().min(1.0));
    let lasting = |until_ms: f64| {
        let before = seconds.iter().rev().filter(|it| it.start_ms + 1e3 <= until_ms).take(LAST_SECONDS);
        // A request that hangs until the heal succeeds in the end.
        let hangs = |it: &Second| it.max_us as f64 / 1e3 >= (until_ms - it.start_ms - 1e3).max(1e3);
        let shares =
            before.map(|it| lost(it).max(if hangs(it) { 1.0 / it.served.max(1) as f64 } else { 0.0 }));
        let shares = Vec::from_iter(shares);
        let is_lasting = shares.iter().filter(|share| **share > 0.0).count() >= LAST_SECONDS - 1
            && shares[0] + shares[1] > 0.0;
        if is_lasting { shares.iter().sum::<f64>() / shares.len() as f64 } else { 0.0 }
    };
    // The load ends within its last second.
    let end_ms =
        seconds.iter().rfind(|it| it.served + it.failed + it.unknown > 0).map_or(0.0, |it| it.start_ms);
    let lasting_share = heal_ms.into_iter().chain([end_ms]).map(lasting).fold(0.0, f64::max);
    Disruption { seconds: seconds.iter().map(lost).sum(), lasting_share }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Forty seconds of four requests each. The fault lasts from 0 to 30 s.
    fn measure(failed: impl Fn(u32) -> u64, pauses: &[(f64, f64)]) -> Disruption {
        let second = |at: u32| {
            let (start_ms, failed) = (f64::from(at) * 1e3, failed(at));
            Second { start_ms, served: 4 - failed, failed, unknown: 0, p50_us: 900, p99_us: 900, max_us: 900 }
        };
        let pause = |&(start_ms, end_ms): &(f64, f64)| Outage {
            operation: String::new(),
            route: String::new(),
            start_ms,
            end_ms,
            fault: None,
        };
        let (seconds, pauses) =
            (Vec::from_iter((0..40).map(second)), Vec::from_iter(pauses.iter().map(pause)));
        disruption(&Vec::from_iter(&seconds), &Vec::from_iter(&pauses), &[0.0, 30e3], Some(30e3))
    }

    #[test]
    fn a_failover_counts_once_and_does_not_last() {
        let measured = measure(|at| if at < 10 { 4 } else { 0 }, &[(0.0, 10_500.0)]);
        assert_eq!(measured, Disruption { seconds: 10.5, lasting_share: 0.0 });
    }

    #[test]
    fn a_share_of_failures_until_the_heal_lasts() {
        let measured = measure(|at| u64::from(at < 30), &[]);
        assert_eq!(measured, Disruption { seconds: 7.5, lasting_share: 0.25 });
    }

    #[test]
    fn a_route_that_does_not_return_after_the_heal_lasts() {
        assert_eq!(measure(|at| if at > 30 { 4 } else { 0 }, &[]).lasting_share, 1.0);
    }

    #[test]
    fn requests_that_hang_count_and_a_stall_of_the_disk_does_not() {
        assert_eq!(measure(|_| 0, &[(100.0, 6_100.0)]).seconds.round(), 6.0);
        assert_eq!(measure(|_| 0, &[(15_000.0, 20_000.0)]), Disruption::default());
        assert_eq!(measure(|_| 0, &[(15_000.0, 30_000.0)]).lasting_share, 1.0);
    }
}
