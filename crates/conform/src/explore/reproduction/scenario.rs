//! A case as a scenario. Its events are faults and actions of the timeline. Its requests are steps of the
//! script, because an action cannot take a value from an earlier response.

use crate::explore::case::Case;
use crate::explore::cluster::{SHORT_LOG, Topology};
use crate::explore::request::{Action, Event, Role};
use serde_json::json;

/// A fault begins at its time, whether or not the actions before it are over. So each step gets ample time.
const SECONDS_PER_REQUEST: f64 = 0.7;
const SECONDS_PER_FAULT: f64 = 20.0;

pub fn scenario(case: &Case) -> String {
    let mut timeline = String::new();
    let mut at = 0.0;
    let mut add = |entry: &str, seconds: f64| {
        timeline += &format!("  - {{ at: {at:.0}s, {entry} }}\n");
        at += seconds;
    };
    let run = |first: usize, last: usize, node: &str| {
        format!(
            "run: [bash, reproduce.sh, --steps, \"{first}\", \"{last}\"], node: {node}, as: operator, \
             timeout: 1m"
        )
    };
    if case.race.is_some() {
        add(&run(1, case.steps.len(), "leader"), 0.0);
    }
    // A stop says in advance how long it lasts.
    let absence = SECONDS_PER_FAULT + SECONDS_PER_REQUEST * case.steps.len() as f64;
    if case.race.is_none() {
        for (step, number) in case.steps.iter().zip(1..) {
            match step.action {
                Action::Event(Event::Restart) => add("restart: all", SECONDS_PER_FAULT),
                Action::Event(Event::Failover) => add("step-down: leader", SECONDS_PER_FAULT),
                Action::Event(Event::Snapshot) => add("snapshot: before, as: operator", 1.0),
                Action::Event(Event::Restore) => {
                    add("restore: before, as: operator", SECONDS_PER_FAULT / 2.0)
                }
                Action::Event(Event::StandbyStops) => {
                    add(&format!("kill: follower, heal_after: {absence:.0}s"), 1.0)
                }
                _ => {}
            }
            let seconds = match step.action {
                Action::Wait(time) => time.as_secs_f64(),
                Action::Event(Event::StandbyReturns) => absence + SECONDS_PER_FAULT,
                _ => 0.0,
            };
            let is_standby = step.request().is_some_and(|request| request.node == Role::Standby);
            add(
                &run(number, number, if is_standby { "follower" } else { "leader" }),
                seconds + SECONDS_PER_REQUEST,
            );
        }
    }
    let (log, workload) = match case.topology() {
        Topology::ShortLog => (format!(", trailing_logs: {SHORT_LOG}"), "kv2.write"),
        _ => (String::new(), "kv2.read"),
    };
    format!(
        "name: {}\nsummary: {}\nblueprint: ./blueprint.yaml\nserver: {{ performance_multiplier: 2{log} \
         }}\nload:\n  - {{ workload: {workload}, route: leader, rate: 50/s }}\nsteady: \
         3s\ntimeline:\n{timeline}expect:\n  - {{ read: sys/policies/acl/the-finding-shows, on: leader, \
         status: 404, as: operator }}\n",
        case.invariant.name(),
        json!(format!("The run fails if this finding shows: {}", case.id())),
    )
}
