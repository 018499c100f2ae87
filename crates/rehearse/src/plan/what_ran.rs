//! Reads the procedure and its cost from the run.

use vaultquake_model::record::SavedRun;
use vaultquake_model::rehearsal::{NodeTurn, RouteOutage, TurnKind, UpgradePlan};
use vaultquake_model::{
    BalancerHandling, Connections, Event, FaultKind, FaultRow, Load, ProcedureEvent, Role, Route, RunResult,
    Workload,
};

/// A share of all cores.
const BUSY_SHARE: f64 = 0.25;

/// The faults that upgraded the first node and took it back, and those of the upgrade itself.
pub(crate) fn split_at_undo(faults: &[FaultRow]) -> (&[FaultRow], &[FaultRow]) {
    let undoes = |fault: &FaultRow| matches!(fault.kind, FaultKind::Downgrade | FaultKind::RemovePeer);
    faults.split_at(faults.iter().position(undoes).map_or(0, |at| at + 1))
}

pub(crate) fn add_what_ran(plan: &mut UpgradePlan, result: &RunResult, run: &SavedRun) {
    let UpgradePlan { cluster, procedure, .. } = plan;
    for event in events(run) {
        match event.clone() {
            ProcedureEvent::Began { cluster_id, key_threshold, balancer_servers } => {
                procedure.cluster_id = cluster_id;
                procedure.key_threshold = key_threshold;
                for (node, server) in cluster.nodes.iter_mut().zip(balancer_servers) {
                    if let Some(server) = server {
                        node.balancer_server = server;
                    }
                }
            }
            ProcedureEvent::Tried(trial) => procedure.trials.push(trial),
            ProcedureEvent::RolledBack(rollback) => procedure.rollbacks.push(rollback),
            ProcedureEvent::Handled { .. } => {}
        }
    }
    if procedure.key_threshold > 0 {
        procedure.unseal_takes = run.info.scenario.unseal_takes();
    }
    let cpu_s = &result.control.cpu_s;
    let seconds = result.control.windows as f64;
    procedure.was_machine_busy =
        cpu_s.other + cpu_s.steal > BUSY_SHARE * f64::from(run.info.machine.cores) * seconds;
    procedure.snapshot_ms = result.rehearsal.as_ref().and_then(|it| Some(it.snapshot.as_ref()?.took_ms));
    // The rollback begins only where the upgrade has reached its end.
    if procedure.rollbacks.is_empty() {
        return;
    }
    let (undone, lasting) = split_at_undo(&result.faults);
    procedure.undo = undone.iter().rev().find_map(|fault| turn(fault, result, run));
    procedure.turns = lasting.iter().filter_map(|fault| turn(fault, result, run)).collect();
    let mut loads: Vec<_> = run.info.scenario.load.iter().collect();
    loads.sort_by_key(|load| !load.route.is_service());
    plan.outages = loads.into_iter().filter_map(|load| outage(load, lasting, result)).collect();
}

fn events(run: &SavedRun) -> impl Iterator<Item = &ProcedureEvent> {
    run.journal.iter().filter_map(|entry| match &entry.event {
        Event::Procedure(event) => Some(&**event),
        _ => None,
    })
}

fn turn(fault: &FaultRow, result: &RunResult, run: &SavedRun) -> Option<NodeTurn> {
    let (kind, end_ms) = match fault.kind {
        FaultKind::Upgrade | FaultKind::Downgrade => (TurnKind::Restart, fault.healed_ms),
        FaultKind::Join => (TurnKind::Join, fault.applied_ms),
        FaultKind::Stop => {
            let removal = result.faults.iter().find(|next| next.requested_ms > fault.requested_ms)?;
            (TurnKind::Retire, removal.applied_ms)
        }
        _ => return None,
    };
    let handled = events(run).find_map(|event| match event {
        ProcedureEvent::Handled { fault: id, handling, has_substitute } if *id == fault.id => {
            Some((*handling, *has_substitute))
        }
        _ => None,
    });
    let (handling, has_substitute) = handled.unwrap_or((BalancerHandling::Ignore, false));
    let mut before = run.journal.iter().rev().filter(|entry| entry.t_ms < fault.requested_ms);
    let leader = before.find_map(|entry| match &entry.event {
        Event::Role { node, role: Role::Active, .. } => Some(node),
        _ => None,
    });
    let steps = result.rehearsal.iter().flat_map(|it| &it.steps);
    let whole_ms = steps.filter(|step| step.fault == fault.id).find_map(|step| step.whole_ms);
    let took_ms = whole_ms.unwrap_or(end_ms? - fault.requested_ms);
    Some(NodeTurn { kind, led: leader == fault.nodes.first(), handling, has_substitute, took_ms })
}

/// `None` for a load whose requests are too rare to time an outage.
fn outage(load: &Load, faults: &[FaultRow], result: &RunResult) -> Option<RouteOutage> {
    let requests = match load.workload {
        Workload::Kv2Read => "Reads",
        Workload::Kv2Write | Workload::Kv2Cas => "Writes",
        _ => return None,
    };
    let route = match (&load.route, load.connections) {
        (Route::Service(_), Connections::Kept) => "through the balancer, on open connections",
        (Route::Service(_), Connections::Fresh) => "through the balancer, on new connections",
        (Route::Leader, _) => "of clients that find the leader",
        _ => "of clients that try any node",
    };
    let began_ms = faults.first()?.requested_ms;
    let outages = result.outages.iter().filter(|outage| {
        outage.operation == load.workload.to_string()
            && outage.route == load.route.to_string()
            && outage.end_ms > began_ms
    });
    let lengths_ms: Vec<_> = outages.map(|outage| outage.end_ms - outage.start_ms).collect();
    Some(RouteOutage {
        clients: format!("{requests} {route}"),
        longest_ms: lengths_ms.iter().copied().fold(0.0, f64::max),
        total_ms: lengths_ms.iter().fold(0.0, |total, ms| total + ms),
    })
}
