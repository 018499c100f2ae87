//! Whether the machine has room for one more parallel run.
//!
//! A server that falls behind its load gets ever more connections, and does not catch up. So each run
//! reserves the cores that it needs while all its nodes serve, although it takes less during setup and
//! outages. What a request costs on this machine and server is learnt from the runs that have passed.

use crate::schedule::{BusyShare, Slots};
use vaultquake_cluster::machine;
use vaultquake_judge::night::Measured;
use vaultquake_model::{CpuSeconds, InvariantId, ObjectiveId, Scenario, Verdict, Workload};

/// A scenario has more load than a drill, and weighs as much as this many of a drill's servers.
const WEIGHT: u32 = 6;
const USABLE_SHARE: f64 = 0.95;
/// In a moving average.
const SHARE_OF_LATEST: f64 = 0.3;
/// How long Vault takes for a read, with an audit device on a virtual core. Assumed until a run has passed.
const ASSUMED_READ_S: f64 = 0.005;
/// What an idle node and its observers cost each second, in reads.
const READS_PER_NODE: f64 = 8.0;
/// The same for the polls of a credential that expires or is revoked.
const READS_PER_WATCH: f64 = 20.0;
/// For what a run sends as fast as it can: many secrets or leases, the revocations that a new leader
/// catches up on, or the walks through the API of an upgrade.
const BULK_CORES: f64 = 0.4;
const HEADROOM_CORES: f64 = 0.3;

/// What one request costs, in reads.
fn reads_per_request(workload: Workload) -> f64 {
    match workload {
        Workload::Program => 100.0,
        // The server creates an RSA key, or hashes a password with bcrypt.
        Workload::PkiIssue | Workload::UserpassLogin => 40.0,
        _ if workload.reads_a_secret() => 1.0,
        _ => 3.0,
    }
}

/// What a run needs of the machine.
#[derive(Clone, Copy)]
pub struct Reservation {
    cores: f64,
    /// Free cores serve all runs that need them, so they are reserved only once.
    needs_headroom: bool,
}

pub struct Admission {
    pub runs_max: u16,
    cores: f64,
    busy_share: BusyShare,
    busy_cores: f64,
    /// What other programs and the hypervisor took during the last runs. Work at idle priority gives way.
    foreign_cores: f64,
    /// The CPU time of the runs that have passed, and their work in reads. Older runs weigh less, because the
    /// speed of a virtual core can halve within a night.
    spent_s: f64,
    reads: f64,
}

impl Admission {
    /// `jobs` is that of `--jobs`.
    pub fn new(jobs: Option<u16>) -> Self {
        Self {
            runs_max: jobs.unwrap_or_else(|| Slots::of_this_machine(WEIGHT).now),
            cores: machine::facts().cores.into(),
            busy_share: BusyShare::watch(),
            busy_cores: 0.0,
            foreign_cores: 0.0,
            spent_s: ASSUMED_READ_S,
            reads: 1.0,
        }
    }

    /// To be called after each window.
    pub fn measure(&mut self) {
        self.busy_cores += SHARE_OF_LATEST * (self.busy_share.take() * self.cores - self.busy_cores);
    }

    pub fn learn(&mut self, scenario: &Scenario, Measured { result, idle_work_s, .. }: &Measured) {
        let foreign_s = result.control.cpu_s.other - idle_work_s + result.control.cpu_s.steal;
        self.foreign_cores +=
            SHARE_OF_LATEST * (foreign_s / result.control.windows.max(1) as f64 - self.foreign_cores);
        if result.verdict != Verdict::Pass || has_bulk(scenario) {
            return;
        }
        let whole = || result.load.iter().filter(|row| row.phase == "all");
        let served_share = whole().map(|row| row.ok).sum::<u64>() as f64
            / whole().map(|row| row.planned).sum::<u64>().max(1) as f64;
        self.spent_s = (1.0 - SHARE_OF_LATEST) * self.spent_s + own_cpu_s(&result.control.cpu_s);
        self.reads = (1.0 - SHARE_OF_LATEST) * self.reads
            + reads_per_second(scenario, served_share) * result.control.windows as f64;
    }

    pub fn reserve(&self, scenario: &Scenario) -> Reservation {
        let watches = scenario.timeline.iter().filter(|step| step.fault.is_of_credentials()).count();
        let cores = (reads_per_second(scenario, 1.0) + READS_PER_WATCH * watches as f64) * self.spent_s
            / self.reads
            + if has_bulk(scenario) { BULK_CORES } else { 0.0 };
        Reservation { cores, needs_headroom: needs_headroom(scenario) }
    }

    /// `reserved` has each run that is going on.
    pub fn has_room(&self, scenario: &Scenario, reserved: &[Reservation]) -> bool {
        let needed = self.reserve(scenario);
        let taken =
            self.busy_cores.max(self.foreign_cores + reserved.iter().map(|run| run.cores).sum::<f64>());
        let needs_headroom = reserved.iter().chain([&needed]).any(|run| run.needs_headroom);
        let usable = USABLE_SHARE * self.cores - if needs_headroom { HEADROOM_CORES } else { 0.0 };
        reserved.is_empty() || reserved.len() < self.runs_max.into() && taken + needed.cores <= usable
    }
}

/// Parallel runs share one Vaultquake process, so each is charged for it in proportion to its servers.
fn own_cpu_s(cpu: &CpuSeconds) -> f64 {
    cpu.servers + cpu.harness * cpu.servers / (cpu.servers + cpu.siblings).max(f64::EPSILON)
}

fn reads_per_second(scenario: &Scenario, served_share: f64) -> f64 {
    let of_load: f64 =
        scenario.load.iter().map(|load| load.rate.highest() * reads_per_request(load.workload)).sum();
    of_load * served_share + READS_PER_NODE * f64::from(scenario.blueprint.nodes)
}

/// On a machine that is nearly full, scrapes time out, and the polls of expiring credentials fall behind.
fn needs_headroom(scenario: &Scenario) -> bool {
    scenario.expects(ObjectiveId::Alerts.name())
        || scenario.expects(InvariantId::LeaseExpiry.name())
        || scenario.timeline.iter().any(|step| step.fault.is_of_credentials())
}

fn has_bulk(scenario: &Scenario) -> bool {
    scenario.keys.is_some_and(|keys| keys > 1_000)
        || scenario.deployment.fill.is_some()
        || scenario.uses_a_database()
        || scenario.replaces_versions()
        || scenario.timeline.iter().any(|step| step.count.is_some())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::suite::plan::tests::shipped;
    use vaultquake_model::Event;
    use vaultquake_model::testing::kill_run;

    #[test]
    fn a_quiet_moment_gives_no_room_that_is_reserved_and_one_run_always_has_room() {
        let plan = shipped(0);
        let mut admission = Admission { cores: 2.0, ..Admission::new(Some(4)) };
        let [heavy, light] = [0, 3].map(|index| &plan.tonight[index].planned.scenario);
        let reserved = [admission.reserve(heavy)];
        assert!(admission.has_room(light, &reserved) && !admission.has_room(heavy, &reserved));
        admission.foreign_cores = 1.0;
        assert!(!admission.has_room(light, &reserved) && admission.has_room(heavy, &[]));
    }

    #[test]
    fn work_at_idle_priority_takes_no_room() {
        let run = kill_run().build();
        let scenario = &run.info.scenario;
        let (mut result, charts) = vaultquake_judge::verdict::judge_and_picture(&run);
        result.control.cpu_s.other = 60.0;
        result.control.cpu_s.steal = 0.0;
        let foreign_cores = |seconds| {
            let saved = kill_run().event(0.0, Event::IdleCpu { seconds }).build();
            let mut admission = Admission::new(None);
            admission.learn(
                scenario,
                &Measured::new(scenario, &saved, result.clone(), &charts, &Default::default()),
            );
            admission.foreign_cores
        };
        assert!(foreign_cores(0.0) > 0.0 && foreign_cores(60.0) == 0.0);
    }

    #[test]
    fn a_run_reserves_its_share_of_what_vaultquake_takes() {
        let run = kill_run().build();
        let scenario = &run.info.scenario;
        let (mut result, charts) = vaultquake_judge::verdict::judge_and_picture(&run);
        result.verdict = Verdict::Pass;
        let mut cores = |servers, harness, siblings| {
            result.control.cpu_s = CpuSeconds { servers, harness, siblings, other: 0.0, steal: 0.0 };
            let mut admission = Admission::new(None);
            admission.learn(
                scenario,
                &Measured::new(scenario, &run, result.clone(), &charts, &Default::default()),
            );
            admission.reserve(scenario).cores
        };
        assert!(cores(20.0, 15.0, 40.0) > cores(20.0, 0.0, 40.0));
        assert_eq!(cores(20.0, 15.0, 40.0), cores(25.0, 0.0, 0.0));
    }

    #[test]
    fn runs_share_their_headroom() {
        let plan = shipped(0);
        let admission = Admission { cores: 2.0, ..Admission::new(Some(4)) };
        let has_room = |cores, needs_headroom| {
            admission.has_room(&plan.tonight[3].planned.scenario, &[Reservation { cores, needs_headroom }; 3])
        };
        assert!(has_room(0.4, true) && !has_room(0.5, true) && has_room(0.5, false));
    }
}
