//! `balancer: cheapest`: restarts the leader in each way that the balancer allows, and keeps the one that
//! costs clients least.
//!
//! The trials come before the load, so the way that loses counts in no verdict. None of them is a step-down,
//! which HashiCorp forbids during an upgrade.

use super::Progress;
use crate::client_path::RunningPath;
use crate::fault::{DamageChecks, FaultContext, for_run};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use vaultquake_client::{Client, Endpoint, wait_until};
use vaultquake_cluster::backend::active_node;
use vaultquake_cluster::bootstrap::wait_until_healthy;
use vaultquake_cluster::tasks::try_join_all;
use vaultquake_model::BalancerHandling::{self, Cheapest, Drain, Ignore, Wait};
use vaultquake_model::error::Result;
use vaultquake_model::{FaultKind, ProcedureEvent, RestartTrial, Scenario, Span, Step, Target, bail};

/// Each keeps its own connection, and a balancer may send them to different nodes.
const CLIENTS: usize = 3;
const EVERY: Duration = Duration::from_millis(150);
/// Clients must be served for this long before a trial ends.
const STEADY_FOR: Duration = Duration::from_secs(2);
/// Only the leader writes it, and it needs no mount.
const PROBED: &str = "cubbyhole/vaultquake-restart";
/// A plain restart is quick only while people are, so it must win by this much.
const PLAIN_WINS_BY_MS: f64 = 2_000.0;

/// The timeline with `cheapest` decided.
pub(super) async fn decide(
    scenario: &Scenario,
    faults: &FaultContext,
    path: &RunningPath,
    progress: &dyn Progress,
) -> Result<Vec<Step>> {
    let mut steps = scenario.timeline.clone();
    if steps.iter().all(|step| step.balancer != Some(Cheapest)) {
        return Ok(steps);
    }
    let mut balancers = scenario.deployment.client_path.balancers.iter();
    let can_drain =
        balancers.any(|balancer| balancer.kind.file().is_none() || balancer.kind.admin_socket().is_some());
    let plain = restart_leader(Ignore, faults, path, progress).await?;
    let careful = restart_leader(if can_drain { Drain } else { Wait }, faults, path, progress).await?;
    let best = if plain.outage_ms + PLAIN_WINS_BY_MS < careful.outage_ms { plain } else { careful };
    for step in steps.iter_mut().filter(|step| step.balancer == Some(Cheapest)) {
        step.balancer = Some(best.handling);
    }
    Ok(steps)
}

async fn restart_leader(
    handling: BalancerHandling,
    faults: &FaultContext,
    path: &RunningPath,
    progress: &dyn Progress,
) -> Result<RestartTrial> {
    let cluster = faults.cluster.as_ref();
    let token = &faults.access.root_token;
    let within = faults.back_within;
    let api = path.haproxy().ok_or("the run has no HAProxy")?;
    let restart = Step::plain(Span::default(), FaultKind::Restart, Target::Leader, None);
    let restart = Step { balancer: Some(handling), ..restart };
    let fault =
        for_run(&restart, 0, DamageChecks::default(), None, Some(api.clone()), path.recorded.targets());
    let is_over = AtomicBool::new(false);
    let name = handling.name();
    progress.note(&format!("trying a restart of the leader with `balancer: {name}`"));
    let restarting = async {
        let leader = [active_node(cluster.founders(), within).await?.id.clone()];
        tokio::time::sleep(4 * EVERY).await;
        fault.inject(faults, name, &leader).await.applied?;
        fault.heal(faults, name, &leader).await?;
        let leader = active_node(cluster.founders(), within).await?;
        let operator = Client::new(&leader.endpoint)?.with_token(token);
        wait_until_healthy(cluster, &operator, token, within).await?;
        wait_until("the balancer has settled", within, EVERY, || async {
            let is_up = api.server_of(cluster, &leader.id).await?.is_none_or(|server| server.is_up);
            if is_up && api.checks().await?.are_settled() {
                Ok(())
            } else {
                Err("a server changes its state".to_owned())
            }
        })
        .await?;
        is_over.store(true, Ordering::Relaxed);
        Ok(operator)
    };
    let clients = (0..CLIENTS).map(|_| longest_gap(&path.services[0].endpoint, faults, &is_over));
    let (gaps, operator) = tokio::try_join!(try_join_all(clients), restarting)?;
    operator.delete(PROBED).await?;
    let outage_s = gaps.into_iter().max().unwrap_or_default().as_secs_f64();
    progress.note(&format!("with `balancer: {name}`, writes stopped for {outage_s:.1} s"));
    let trial = RestartTrial { handling, outage_ms: outage_s * 1e3 };
    faults.journal.write(ProcedureEvent::Tried(trial).into());
    Ok(trial)
}

async fn longest_gap(balancer: &Endpoint, faults: &FaultContext, is_over: &AtomicBool) -> Result<Duration> {
    let client = Client::new(balancer)?.with_token(&faults.access.root_token);
    let mut served_at = Instant::now();
    let mut longest = Duration::ZERO;
    let mut over_at = None;
    while over_at.is_none_or(|over_at| served_at < over_at + STEADY_FOR) {
        over_at = over_at.or(is_over.load(Ordering::Relaxed).then(Instant::now));
        match client.post(PROBED, serde_json::json!({ "probe": true })).await {
            Ok(_) => {
                longest = longest.max(served_at.elapsed());
                served_at = Instant::now();
            }
            Err(error) if over_at.is_some_and(|at| at.elapsed() > faults.back_within) => {
                bail!("the balancer does not serve after a restart of the leader: {error}")
            }
            Err(_) => {}
        }
        tokio::time::sleep(EVERY).await;
    }
    Ok(longest)
}
