//! What clients felt in one run of a drill, taken from the judge's result.

use crate::assessment::{Metric, Paged};
use crate::events::describe;
use crate::plan::{BALANCER, Drill, Plan, SCRAPE_FILE};
use std::path::PathBuf;
use vaultquake_core::laboratory::LaboratoryRun;
use vaultquake_inspect::intake::{Deployment, Event};
pub use vaultquake_judge::disruption::Disruption;
use vaultquake_judge::disruption::{Meter, PAUSE_MIN_MS};
pub use vaultquake_judge::invariants::ClientFailure;
use vaultquake_judge::verdict::Cause;
use vaultquake_model::{FaultKind, InvariantId, ObjectiveId, RunResult, Verdict, Workload};

#[derive(Clone, Debug, Default)]
pub struct DrillResult {
    /// The folder of the run, below that of the assessment.
    pub run: PathBuf,
    /// For a client that always finds the leader.
    pub direct: Disruption,
    /// Through the balancer. Without one, the same as `direct`.
    pub ingress: Disruption,
    pub clients: Vec<ClientResult>,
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

#[derive(Clone, Debug, Default)]
pub struct ClientResult {
    pub id: String,
    /// The disruption of requests through its listener.
    pub disruption: Disruption,
    pub staleness_s: Option<f64>,
    pub failure: Option<ClientFailure>,
    /// What it did again and again while one template failed, as a clause that follows its name.
    pub repeats: Option<String>,
}

/// A run that says nothing about the deployment.
#[derive(Debug)]
pub struct Unusable {
    pub reason: String,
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

impl DrillResult {
    /// What a run on an overloaded machine still shows, if all went well in it: that the outage is no longer
    /// than this.
    pub fn upper_bound(
        run: LaboratoryRun,
        drill: &Drill,
        plan: &Plan,
        deployment: &Deployment,
    ) -> Option<Self> {
        let has_passed = run.overload.is_some() && run.result.verdict == Verdict::Pass;
        let reading = Self::new(&LaboratoryRun { overload: None, ..run }, drill, plan, deployment).ok()?;
        let is_harmless = reading.lasting_share() == 0.0
            && reading.clients.iter().all(|client| client.failure.is_none())
            && !reading.has_probe_restarted
            && deployment.promises.failover.is_none_or(|limit| reading.outage_s() <= limit.0.as_secs_f64());
        // A takeover is extrapolated, which would multiply the excess.
        if has_passed && is_harmless && drill.event != Event::Takeover { Some(reading) } else { None }
    }

    pub fn new(
        run: &LaboratoryRun,
        drill: &Drill,
        plan: &Plan,
        deployment: &Deployment,
    ) -> Result<Self, Unusable> {
        let result = &run.result;
        let texts = |causes: &'static [Cause]| {
            run.uncertainties
                .iter()
                .filter(|uncertainty| causes.contains(&uncertainty.cause))
                .map(|uncertainty| uncertainty.text.clone())
        };
        let breakdown = breakdown(result);
        // A server that breaks down also keeps its fault from being healed.
        let uncertainty = match texts(&[Cause::Harness]).next() {
            None if breakdown.is_none() => texts(&[Cause::Course]).next(),
            of_harness => of_harness,
        };
        let overload = run.overload.as_ref().map(|reason| format!("the machine was overloaded: {reason}"));
        let writes = result.invariants.iter().find(|row| row.id == InvariantId::NoLostWrites.name());
        let breakdown =
            if has_recovered(result) { breakdown } else { breakdown.or(texts(&[Cause::Recovery]).next()) };
        let unchecked = writes.filter(|row| row.verdict == Verdict::Inconclusive && breakdown.is_none());
        let unchecked = unchecked.map(|row| format!("the writes could not be read back: {}", row.note));
        let audit = result.invariants.iter().find(|row| row.id == InvariantId::AuditComplete.name());
        let unsearched = audit.filter(|row| {
            drill.event == Event::LogRotated && row.verdict == Verdict::Inconclusive && breakdown.is_none()
        });
        let unsearched = unsearched.map(|row| format!("the audit files could not be searched: {}", row.note));
        if let Some(reason) = overload.or(uncertainty).or(unchecked).or(unsearched) {
            let remedy = if run.overload.is_some() { Remedy::FewerRuns } else { Remedy::AnotherRun };
            return Err(Unusable { reason, remedy });
        }
        let meter = meter(run, drill);
        let unmeasured = |what: &str| Unusable {
            reason: format!("the run did not measure {what}"),
            remedy: Remedy::AnotherRun,
        };
        let direct = meter.route("leader").ok_or_else(|| unmeasured("the leader"))?;
        let has_route = drill.event != Event::Rollout && !describe(drill.event).is_without_files;
        let ingress = if plan.has_ingress && has_route {
            meter.route(&format!("service:{BALANCER}"))
        } else {
            Some(direct)
        };
        if drill.event == Event::DiskFull
            && direct.seconds < PAUSE_MIN_MS / 1e3
            && result.failovers.is_empty()
        {
            let reason = "the leader needed no more room while its disk was full".to_owned();
            return Err(Unusable { reason, remedy: Remedy::AnotherRun });
        }
        let mut clients = Vec::new();
        if has_route {
            for id in &plan.clients {
                clients.push(client_result(id, run, &meter).ok_or_else(|| unmeasured(id))?);
            }
        }
        // A client without a listener shows only by its secret that it needs the node that is lost.
        let hold_s = drill.hold.0.as_secs_f64();
        if drill.event == Event::LeaderLost && ingress.is_some_and(|route| route.seconds < hold_s / 4.0) {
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
            ingress: ingress.ok_or_else(|| unmeasured("the balancer"))?,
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

    pub fn client(&self, id: &str) -> Option<&ClientResult> {
        self.clients.iter().find(|client| client.id == id)
    }

    /// The routes of clients. One that has failed for good is left out, because it counts with a person's
    /// time.
    fn routes(&self) -> impl Iterator<Item = Disruption> {
        let working = self.clients.iter().filter(|client| client.failure.is_none());
        working.map(|client| client.disruption).chain([self.ingress])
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
            Metric::BalancerDelay => (self.ingress.seconds - self.direct.seconds).max(0.0),
            Metric::NeedsPerson => counted(self.lasting_share() > 0.0 || self.breakdown.is_some()),
            Metric::ClientDown(id) => counted(self.client(id)?.failure.is_some()),
            Metric::Staleness(id) => self.client(id)?.staleness_s?,
            Metric::Unpaged => {
                counted(*self.paged.as_ref().filter(|paged| **paged != Paged::Undecided)? == Paged::Nobody)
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
    failed
        .flat_map(|row| &row.violations)
        .find(|violation| violation.known.is_none())
        .map(|violation| violation.summary.clone())
}

fn client_result(id: &str, run: &LaboratoryRun, meter: &Meter) -> Option<ClientResult> {
    let staleness = run.result.objectives.iter().find(|row| row.id == ObjectiveId::ClientStaleness.name())?;
    // A row has no parts if there is only one client.
    let part = staleness.breakdown.iter().find(|part| part.part == id);
    let minutes = if staleness.breakdown.is_empty() { staleness.measured } else { part?.measured };
    let found = run.clients.iter().find(|client| client.id == id)?;
    let disruption = meter.route(&format!("service:{id}")).unwrap_or_default();
    Some(ClientResult {
        id: id.to_owned(),
        disruption,
        staleness_s: minutes.map(|minutes| minutes * 60.0),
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
    // The judge also fails an alert that ends too early. It has paged somebody, unlike one that fires at the
    // end.
    let firings = incidents.iter().flat_map(|row| {
        let middle_ms = row.incident.start_ms.midpoint(row.incident.end_ms);
        row.reported_by.iter().filter(move |firing| match row.verdict {
            Verdict::Pass => true,
            Verdict::Fail => firing.firing_ms < middle_ms,
            Verdict::Inconclusive => false,
        })
    });
    // One that fires all the time also does so anew after a fault has interrupted it.
    let firings = firings.filter(|firing| !run.files.constant_alerts.contains(&firing.alert));
    // The second rule of a name is called `NAME#2`.
    let fired = firings.filter_map(|firing| {
        let (name, number) = firing.alert.split_once('#').unwrap_or((&firing.alert, "1"));
        rules
            .iter()
            .map(|rule| &rule.value)
            .filter(|(alert, _)| alert == name)
            .nth(number.parse::<usize>().ok()?.checked_sub(1)?)
    });
    match fired.min_by_key(|(_, wait)| *wait) {
        Some((name, wait)) => Some(Paged::Alert { name: name.clone(), waits_s: wait.0.as_secs_f64() }),
        None if incidents.iter().any(|row| is_missed(row.verdict)) => Some(Paged::Nobody),
        None => {
            if incidents.is_empty() {
                None
            } else {
                Some(Paged::Undecided)
            }
        }
    }
}

fn meter<'r>(run: &'r LaboratoryRun, drill: &Drill) -> Meter<'r> {
    // The other faults of these drills only prepare the cluster.
    let is_last = matches!(drill.event, Event::DeadVoters | Event::DeadVotersRemoved | Event::NodesReplaced);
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
    Meter {
        result: &run.result,
        charts: &run.charts,
        fault_ms,
        heal_ms: if can_return { Some(fault_ms + drill.hold.as_ms()) } else { None },
        expects_pauses: drill.event == Event::LeaderSlow
            || fault.is_some_and(|fault| fault.kind == FaultKind::RotateAudit),
    }
}
