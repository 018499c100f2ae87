//! Whether other processes used the machine. If they did, the run says little about how fast the servers recover.

use super::{excuse, excuse_the_server};
use crate::facts::Facts;
use vaultquake_model::{
    Assertion, Criterion, InvariantRow, ObjectiveRow, ServiceLevel, needs_the_whole_machine,
};

/// Shares of requests depend on it too, because a slow server misses deadlines. Latencies are excused where they are
/// judged.
fn depends_on_host_speed(id: &str) -> bool {
    Criterion::find(id).is_some_and(|criterion| criterion.depends_on_host_speed)
        || ServiceLevel::of(id).is_some_and(|level| !level.is_latency())
}

/// A missed promise about time or service proves nothing if other processes used most of the machine.
pub(super) fn excuse_for_busy_machine(
    facts: &Facts,
    objectives: &mut [ObjectiveRow],
    invariants: &mut [InvariantRow],
) {
    let Some(why) = facts.host_overload().map(|why| format!("missed, but {why}")) else { return };
    for row in objectives.iter_mut().filter(|row| depends_on_host_speed(&row.id)) {
        excuse_the_server(row, &why);
    }
    // Expectations of the scenario's own have a time limit.
    let own: Vec<String> = facts.run.info.scenario.own_expectations.iter().map(Assertion::words).collect();
    let of_service = |id: &String| depends_on_host_speed(id) || own.contains(id);
    for row in invariants.iter_mut().filter(|row| of_service(&row.id)) {
        excuse(&mut row.verdict, &mut row.note, &why);
    }
}

/// If the machine has no more cores than the cluster has nodes, they and the load share too few cores. A latency that
/// is kept is still kept. One that is missed may be the machine's fault, if it is missed by no more than the shortage
/// of cores.
pub(super) fn excuse_for_small_machine(facts: &Facts, rows: &mut [ObjectiveRow]) {
    let nodes = facts.nodes();
    let Some(cores) = facts.too_few_cores() else { return };
    // The load needs a core as well.
    let lacking = (nodes + 1) as f64 / f64::from(cores);
    let why = format!("missed, but {nodes} nodes and the load shared {cores} cores, which may be the reason");
    let promises = facts.run.info.scenario.blueprint.objectives.iter();
    for promise in promises.filter(|promise| needs_the_whole_machine(&promise.id)) {
        let is_near = |measured: f64| {
            let off = measured / promise.target.value;
            off.max(off.recip()) <= lacking
        };
        for row in rows.iter_mut().filter(|row| row.id == promise.id && row.measured.is_some_and(is_near)) {
            excuse_the_server(row, &why);
        }
    }
}
