//! The restore drill: whether a snapshot restores, whether every entry can be read, and how long it takes
//! until it serves.
//!
//! The snapshot is restored twice, because the two questions need different clocks.
//!
//! 1. One node gets a clock that is set back to before the snapshot. Otherwise it would delete expired tokens
//!    and leases before `read_back` has read them. Then each key share has to make a root token there.
//! 2. Three nodes with the real clock are timed, from the start of the first until each serves.
//! 3. `judge` turns these facts and those of [`backups`](crate::backups) into a
//!    [`RestoreReport`](vaultquake_model::rehearsal::RestoreReport). It touches nothing live.

mod compare;
mod facts;
mod judge;
mod loss;
mod mount_names;
mod read_back;
pub(crate) mod refusal;
mod runbook;
#[cfg(test)]
mod tests;
pub(crate) mod wording;

pub use facts::{DrillFacts, NotRestored, UNREAD_KEYS};
pub use judge::judge_restore;
pub(crate) use judge::verdict_of_checks;
pub use runbook::{RUNBOOK, runbook};

use crate::copy::{SingleNode, prepare_nodes, try_each_share};
use crate::replay::{Server, disable_audit};
use crate::sandbox::{RestoreDrill, Sandbox};
use facts::{Served, VOTERS};
use jiff::Timestamp;
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use vaultquake_client::{Client, wait_until};
use vaultquake_cluster::backend::Cluster;
use vaultquake_cluster::bootstrap::restore::first_end;
use vaultquake_cluster::bootstrap::{BootstrapError, Progress};
use vaultquake_model::error::{Error, Result};
use vaultquake_model::rehearsal::RestoreStep;
use vaultquake_run::snapshot_copy::Joining;

const CLOCK_BEFORE_S: i64 = 3600;
const SERVES_WITHIN: Duration = Duration::from_secs(5 * 60);
const POLL_EVERY: Duration = Duration::from_millis(100);

/// Fails only if the keys are wrong. Every other failure is among the facts.
pub async fn restore_drill(
    sandbox: &Sandbox,
    plan: &RestoreDrill,
    progress: &dyn Progress,
) -> Result<DrillFacts> {
    let mut facts = DrillFacts { has_plugins: sandbox.job.plugins.is_some(), ..DrillFacts::default() };
    let drilled = async {
        read_on_one_node(sandbox, plan, &mut facts, progress).await?;
        facts.served = Some(time_voters(sandbox, progress).await?);
        if let Some(previous) = &plan.previous
            && compare::lacks_a_name(&plan.backups, &facts.names)
        {
            // If that fails, as after a rekey, the report names the mount's folder.
            facts.former_names = names_in(sandbox, previous, progress).await.unwrap_or_default();
        }
        Ok::<_, Error>(())
    };
    let drilled = drilled.await;
    sandbox.copied.kms_close_for_good();
    match drilled {
        Err(error) if matches!(error.find(), Some(BootstrapError::WrongKeys(_))) => return Err(error),
        Err(error) => facts.not_restored = Some(refusal::classify(&error.to_string())),
        Ok(()) => {}
    }
    Ok(facts)
}

async fn read_on_one_node(
    sandbox: &Sandbox,
    plan: &RestoreDrill,
    facts: &mut DrillFacts,
    progress: &dyn Progress,
) -> Result<()> {
    let Sandbox { job, folder, copied } = sandbox;
    let place = sandbox.node_folder("read")?;
    let contents = plan.backups.contents().ok_or("the snapshot is not whole")?;
    let node = SingleNode::prepare(copied, job.run.from.program(), &job.run.scenario, &place)?;
    node.allow_raw_access()?;
    if plan.fixed_clock.is_none() {
        let age_s = Timestamp::now().duration_since(plan.backups.newest.taken_at).as_secs();
        node.cluster.set_clock(&node.store.node, -age_s - CLOCK_BEFORE_S)?;
    }
    let read = refusal::unless_refused(&node.cluster, async {
        copied.restore_alone(&node.cluster, progress).await?;
        let server = Server::new(&node.cluster.nodes()[0].endpoint, &copied.access().root_token)?;
        disable_audit(&server).await;
        facts.names = mount_names::read(&server).await;
        let (read, keys) = tokio::select! {
            read = read_back::read_all(&server, &job.snapshot, contents, progress) => read?,
            ended = first_end(&node.cluster) => return Err(ended.into()),
        };
        facts.read = read;
        if !keys.is_empty() {
            folder.write_secret(UNREAD_KEYS, keys.as_bytes())?;
        }
        let client = Client::new(&node.cluster.nodes()[0].endpoint)?;
        facts.shares =
            Some(copied.with_kms(try_each_share(&client, copied.access(), &job.unseal_keys)).await?);
        Ok(())
    });
    let read = read.await;
    node.cluster.shut_down().await;
    read
}

async fn names_in(
    sandbox: &Sandbox,
    snapshot: &Path,
    progress: &dyn Progress,
) -> Result<BTreeMap<String, String>> {
    let Sandbox { job, copied, .. } = sandbox;
    let folder = sandbox.node_folder("previous")?;
    let SingleNode { cluster, .. } =
        &SingleNode::prepare(copied, job.run.from.program(), &job.run.scenario, &folder)?;
    progress.step("restore the snapshot before, to name the mounts that have vanished", Duration::ZERO);
    let names = refusal::unless_refused(cluster, async {
        let node = &cluster.nodes()[0];
        let root_token = tokio::select! {
            restored = copied.restore_file(cluster, node, snapshot, progress) => restored?,
            ended = first_end(cluster) => return Err(ended.into()),
        };
        Ok(mount_names::read(&Server::new(&node.endpoint, &root_token)?).await)
    });
    let names = names.await;
    cluster.shut_down().await;
    names
}

async fn time_voters(sandbox: &Sandbox, progress: &dyn Progress) -> Result<Served> {
    let Sandbox { job, copied, .. } = sandbox;
    let folder = sandbox.node_folder("voters")?;
    let mut scenario = job.run.scenario.clone();
    scenario.blueprint.nodes = VOTERS;
    let (cluster, _ports) = prepare_nodes(copied, job.run.from.program(), None, &scenario, &folder)?;
    let steps = Steps::new(progress);
    progress.step(&format!("restore it again, into {VOTERS} voters, and time that"), Duration::ZERO);
    let took = refusal::unless_refused(&cluster, async {
        let began = Instant::now();
        let formed = copied.form(&cluster, Joining::ByApi { ca_file: cluster.ca_file() }, &steps).await?;
        for node in cluster.nodes() {
            let client = Client::new(&node.endpoint)?.with_token(&formed.access.root_token);
            let what = format!("{} serves a request with a token", node.id);
            let serves = || async { Ok(client.get("auth/token/lookup-self").await?) };
            wait_until(&what, SERVES_WITHIN, POLL_EVERY, serves).await?;
        }
        Ok(began.elapsed())
    });
    let took = took.await;
    cluster.shut_down().await;
    Ok(steps.served_after(took?))
}

/// Shows the steps, and keeps those that have ended.
struct Steps<'p> {
    progress: &'p dyn Progress,
    finished: Mutex<Vec<RestoreStep>>,
    has_hung: AtomicBool,
}

impl<'p> Steps<'p> {
    fn new(progress: &'p dyn Progress) -> Self {
        Self { progress, finished: Mutex::default(), has_hung: AtomicBool::new(false) }
    }

    fn served_after(self, took: Duration) -> Served {
        let took_ms = took.as_secs_f64() * 1e3;
        let mut steps = self.finished.into_inner().unwrap();
        let rest_ms = took_ms - steps.iter().map(|step| step.took_ms).sum::<f64>();
        let what = "start and initialise the empty node, make a root token, and ask each voter".to_owned();
        steps.push(RestoreStep { what, took_ms: rest_ms.max(0.0) });
        Served { took_ms, steps, has_hung: self.has_hung.into_inner() }
    }
}

impl Progress for Steps<'_> {
    fn restore_hung(&self) {
        self.has_hung.store(true, Ordering::Relaxed);
    }

    fn step(&self, step: &str, took: Duration) {
        self.progress.step(step, took);
        if !step.ends_with('…') {
            let step = RestoreStep { what: step.to_owned(), took_ms: took.as_secs_f64() * 1e3 };
            self.finished.lock().unwrap().push(step);
        }
    }
}
