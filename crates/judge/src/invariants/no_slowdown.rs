//! `no-slowdown`: compares the steady phase before an upgrade with the time after its last step. The same
//! load runs in both.

use super::{Checked, violation};
use crate::facts::{Facts, QuietPeriod};
use vaultquake_model::{
    Event, InvariantRow, RequestCost, UpgradeSide, Verdict, VersionCost, ViolationCode as Code, median,
};

/// Fewer seconds or reads have no reliable median.
const SECONDS_MIN: usize = 4;
const READS_MIN: usize = 20;
/// The machine is busy if other programs use this fraction of its cores.
const BUSY: f64 = 0.15;

pub fn has_data(facts: &Facts) -> bool {
    cost(facts).is_some()
}

pub fn check(facts: &Facts) -> Checked {
    let Some(cost) = cost(facts) else {
        let note = "not all nodes ran each version under load for long enough".to_owned();
        return Checked { checked: 0, coverage: Verdict::Inconclusive, note, violations: Vec::new() };
    };
    let note = cost.in_words();
    let mut violations = Vec::new();
    if cost.is_slower() {
        violations.push(violation(
            Code::SlowerVersion,
            format!("the new version is slower: {note}"),
            Vec::new(),
        ));
    }
    let coverage =
        if cost.may_be_slower() && violations.is_empty() { Verdict::Inconclusive } else { Verdict::Pass };
    Checked { checked: cost.compared(), coverage, note, violations }
}

pub fn complete(facts: &Facts, row: &mut InvariantRow) {
    row.metrics.get_or_insert_default().version_cost = cost(facts);
}

fn cost(facts: &Facts) -> Option<VersionCost> {
    facts.run.info.upgraded_to.as_ref()?;
    let rests = facts.rests();
    let before = rests.iter().find(|rest| rest.after.is_none())?;
    let after = rests
        .iter()
        .rfind(|rest| rest.after.is_some() && facts.nodes_with(UpgradeSide::From, rest.start_ms) == 0)?;
    let of_others: f64 = seconds(facts, after).map(|second| second.others_s).sum();
    let available_s = f64::from(facts.run.info.machine.cores) * (after.end_ms - after.start_ms) / 1e3;
    let cost = VersionCost {
        old: request_cost(facts, before),
        new: request_cost(facts, after),
        was_machine_busy: available_s > 0.0 && of_others > BUSY * available_s,
    };
    Some(cost).filter(|cost| cost.compared() > 0)
}

struct Second {
    /// The CPU time of the servers for each second of the clock.
    servers: f64,
    /// The same for Vaultquake.
    harness: f64,
    others_s: f64,
}

fn seconds<'f>(facts: &'f Facts, period: &'f QuietPeriod) -> impl Iterator<Item = Second> + 'f {
    facts.events().filter_map(|(t_ms, event)| match *event {
        Event::Cpu { window_ms, servers, harness, siblings, other, steal }
            if t_ms - window_ms >= period.start_ms && t_ms <= period.end_ms =>
        {
            let [servers, harness] = [servers, harness].map(|seconds| seconds / window_ms * 1e3);
            Some(Second { servers, harness, others_s: siblings + other + steal })
        }
        _ => None,
    })
}

/// Medians, because a server that has just started spends a few seconds on other work.
fn request_cost(facts: &Facts, period: &QuietPeriod) -> RequestCost {
    let requests = || facts.of_loads(|_| true).sent_within(period.start_ms, period.end_ms);
    let per_ms = requests().count() as f64 / (period.end_ms - period.start_ms);
    let per_request_ms = |used: fn(Second) -> f64| {
        let cpu = median_of(seconds(facts, period).map(used).collect(), SECONDS_MIN);
        cpu.filter(|cpu| *cpu > 0.0 && per_ms > 0.0).map(|cpu| cpu / per_ms)
    };
    let reads = requests().filter(|request| request.is_served && request.op.reads_a_secret());
    RequestCost {
        cpu_ms: per_request_ms(|second| second.servers),
        own_cpu_ms: per_request_ms(|second| second.harness),
        read_ms: median_of(reads.map(|read| read.done_ms() - read.sent_ms()).collect(), READS_MIN),
    }
}

fn median_of(values: Vec<f64>, count_min: usize) -> Option<f64> {
    if values.len() < count_min { None } else { median(values) }
}

#[cfg(test)]
mod tests {
    use crate::verdict::judge;
    use vaultquake_model::testing::*;
    use vaultquake_model::{Event, FaultKind, Server, Verdict};

    /// The servers need 0.1 s of CPU time a second and 2 ms for a read before the upgrade.
    fn row_after(servers: f64, read_ms: f64, other: f64) -> (Verdict, bool) {
        row_on_slower_machine(1.0, servers, read_ms, other)
    }

    fn row_on_slower_machine(factor: f64, servers: f64, read_ms: f64, other: f64) -> (Verdict, bool) {
        let mut run = RunBuilder::new()
            .load("kv2.read", "leader", 20.0)
            .phases(2e3, 12e3, 20e3, 40e3)
            .requested(12_000.0, "f1", FaultKind::Upgrade, "each", &["n1", "n2", "n3"])
            .applied(12_100.0, "f1")
            .healed(15_000.0, "f1")
            .redundancy(16_000.0, 3, 3, 1)
            .traffic(0, 0.0, 40e3, |t_ms| Response::ok(if t_ms < 12e3 { 2.0 } else { read_ms }))
            .build();
        for entry in &mut run.journal {
            if matches!(entry.event, Event::Cpu { .. }) {
                let (servers, harness) =
                    if entry.t_ms <= 12e3 { (0.1, 0.08) } else { (servers, 0.08 * factor) };
                entry.event =
                    Event::Cpu { window_ms: 1e3, servers, harness, siblings: 0.0, other, steal: 0.0 };
            }
        }
        run.info.machine.cores = 2;
        run.info.upgraded_to = Some(Server { version: "9.9.9".into(), ..run.info.server.clone() });
        let row = judge(&run).invariants.into_iter().find(|row| row.id == "no-slowdown").unwrap();
        (row.verdict, row.gating)
    }

    #[test]
    fn a_slower_version_fails_the_upgrade_and_a_busy_machine_does_not() {
        assert_eq!(row_after(0.13, 3.0, 0.0), (Verdict::Pass, false));
        assert_eq!(row_after(0.3, 2.0, 0.0), (Verdict::Fail, true));
        assert_eq!(row_after(0.1, 30.0, 0.0), (Verdict::Fail, true));
        assert_eq!(row_after(0.1, 30.0, 1.5), (Verdict::Inconclusive, true));
        assert_eq!(row_after(0.1, 3.0, 1.5), (Verdict::Pass, false));
    }

    #[test]
    fn a_machine_that_became_slower_is_not_blamed_on_the_new_version() {
        assert_eq!(row_on_slower_machine(2.7, 0.25, 30.0, 0.0), (Verdict::Inconclusive, true));
        assert_eq!(row_on_slower_machine(2.7, 0.6, 30.0, 0.0), (Verdict::Fail, true));
        assert_eq!(row_on_slower_machine(1.7, 0.23, 3.0, 0.0), (Verdict::Fail, true));
    }
}
