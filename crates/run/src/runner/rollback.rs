//! Walks the ways back from an upgrade on the upgraded nodes themselves, after the judged part of the run.
//!
//! What the nodes log meanwhile goes to files of its own, because a rollback that fails is no defect of the
//! upgrade.

use super::before_upgrade::{BeforeUpgrade, contents, operator};
use super::pre_upgrade_snapshot;
use super::replicas::Replicas;
use super::run_context::Run;
use crate::fault::FaultContext;
use std::fs::{self, File};
use std::path::PathBuf;
use std::time::{Duration, Instant};
use vaultquake_client::Client;
use vaultquake_cluster::backend::Node;
use vaultquake_cluster::bootstrap::restore::{first_end, restore, serve_again};
use vaultquake_cluster::bootstrap::{Leader, Quiet, Suffrage, join_as, wait_for_redundancy};
use vaultquake_cluster::server_log::{read_part, without_credentials};
use vaultquake_cluster::tasks::{join_all, try_join_all};
use vaultquake_model::error::{Context, Error, Result};
use vaultquake_model::{ProcedureEvent, Rollback, RollbackMethod, RollbackStep, UpgradeSide, bail};

const TAKEOVER_FAILED: &str = "post-unseal setup failed";
const TAKEOVERS_MAX: usize = 3;

/// Compares the stores first, and leaves no node running.
pub(super) async fn walk(run: &Run<'_>, before: &BeforeUpgrade) -> Result<()> {
    let cluster = run.testbed.cluster.as_ref();
    let progress = run.progress.as_ref();
    let _open = run.testbed.origin.snapshot_copy().map(|copied| copied.kms_open());
    let walk = Walk { run, before, faults: &before.faults };
    let logs = walk.log_ends();
    // Vault would open the store of OpenBao, and find none of its mounts.
    let is_a_move =
        run.request.upgraded_to.as_ref().is_some_and(|to| to.product != run.request.server.product);
    let walking = async {
        // Each way begins with this step, and reports its error.
        let _ = walk.stop_and_downgrade().await;
        Replicas::Tested.compare(cluster, run.journal, progress, run.stop).await;
        if !is_a_move {
            walk.take(RollbackMethod::OldProgram, "the old version").await;
        }
        walk.take(RollbackMethod::Snapshot, "the snapshot").await;
    };
    run.stop.race(walking).await;
    cluster.shut_down().await;
    for (log, end) in logs {
        fs::write(log.with_extension("way-back.log"), read_part(&log, end, None)?)?;
        File::options().write(true).open(log)?.set_len(end)?;
    }
    Ok(())
}

struct Walk<'w> {
    run: &'w Run<'w>,
    before: &'w BeforeUpgrade,
    faults: &'w FaultContext,
}

impl Walk<'_> {
    fn log_ends(&self) -> Vec<(PathBuf, u64)> {
        let logs =
            self.faults.cluster.nodes().iter().filter_map(|node| self.faults.cluster.files(&node.id).log);
        logs.filter_map(|log| Some((log.clone(), fs::metadata(log).ok()?.len()))).collect()
    }

    async fn take(&self, by: RollbackMethod, name: &str) {
        self.run.progress.note(&format!("rolling back with {name}"));
        let mut rollback = Rollback { by, steps: Vec::new(), error: None, leftovers: Vec::new() };
        let operator =
            self.take_steps(&mut rollback).await.explain(|error| without_credentials(&error.to_string()));
        rollback.error = operator.as_ref().err().map(Error::to_string);
        if by == RollbackMethod::OldProgram
            && let Some(copied) = self.run.testbed.origin.snapshot_copy()
        {
            copied.record_way_back(operator).await;
        }
        self.run.journal.write(ProcedureEvent::RolledBack(rollback).into());
    }

    async fn take_steps(&self, rollback: &mut Rollback) -> Result<Client> {
        for step in rollback.by.steps() {
            let began = Instant::now();
            self.take_step(*step).await?;
            rollback.steps.push((*step, began.elapsed().as_secs_f64() * 1e3));
        }
        let operator = operator(self.faults).await?;
        let version = operator.get("sys/seal-status").await?.body["version"].take();
        if version != *self.run.request.server.version {
            bail!("the leader still has version {version}");
        }
        if rollback.by == RollbackMethod::Snapshot
            && let Some(copied) = self.run.testbed.origin.snapshot_copy()
        {
            copied.check_restored(&operator).await?;
        }
        let found = contents(&operator, &self.faults.prefix).await?;
        if let Some(path) = self.before.contents.difference(&found).next() {
            bail!("{path} is gone");
        }
        rollback.leftovers.extend(found.difference(&self.before.contents).cloned());
        Ok(operator)
    }

    async fn take_step(&self, step: RollbackStep) -> Result<()> {
        let cluster = self.faults.cluster.as_ref();
        let within = self.faults.back_within;
        match step {
            RollbackStep::StopAndDowngrade => self.stop_and_downgrade().await?,
            RollbackStep::StartAll => {
                let logs = self.log_ends();
                tokio::select! {
                    started = tokio::time::timeout(within, self.start_all()) => started.context("no node leads")??,
                    ended = first_end(cluster) => return Err(ended.into()),
                    error = cannot_lead(&logs) => bail!("no node can lead: {error}"),
                }
            }
            RollbackStep::EmptyStores => {
                for node in cluster.founders() {
                    cluster.store(&node.id).ok_or("a node has no store")?.wipe().await?;
                }
            }
            RollbackStep::RestoreFirst => {
                let first = &cluster.nodes()[0];
                let snapshot = pre_upgrade_snapshot::file(self.run.folder)?;
                cluster.start(&first.id).await?;
                let restored = restore(cluster, first, &snapshot, &self.faults.access, &Quiet);
                tokio::time::timeout(2 * within, restored)
                    .await
                    .context("the restored node does not lead")??;
            }
            RollbackStep::JoinOthers => self.join_others().await?,
        }
        Ok(())
    }

    async fn stop_and_downgrade(&self) -> Result<()> {
        let cluster = &self.faults.cluster;
        let replacing = || cluster.nodes().iter().map(|node| cluster.replace(&node.id, UpgradeSide::From));
        // A node that ignores the stop is killed, and only a second call replaces its program.
        join_all(replacing()).await;
        try_join_all(replacing()).await?;
        Ok(())
    }

    async fn start(&self, node: &Node) -> Result<()> {
        self.faults.cluster.start(&node.id).await?;
        Ok(serve_again(node, &self.faults.access).await?)
    }

    async fn start_all(&self) -> Result<()> {
        let nodes = self.faults.running_nodes();
        try_join_all(nodes.iter().map(|node| self.start(node))).await?;
        let voters = self.faults.view.running_voters().len();
        Ok(wait_for_redundancy(&operator(self.faults).await?, voters, self.faults.back_within).await?)
    }

    async fn join_others(&self) -> Result<()> {
        let FaultContext { cluster, access, back_within, .. } = self.faults;
        if let Some(hosted) = self.run.testbed.origin.hosts() {
            return crate::site::join_others(hosted, cluster.as_ref(), access, *back_within).await.map(drop);
        }
        let operator = operator(self.faults).await?;
        let ca = cluster.ca_file().map(fs::read_to_string).transpose()?;
        let address = &cluster.nodes()[0].endpoint.url;
        let leader = Leader { address, ca_text: ca.as_deref(), access, operator: &operator };
        for node in &cluster.founders()[1..] {
            cluster.start(&node.id).await?;
            let suffrage = Suffrage::of(&node.id, cluster.non_voters());
            join_as(suffrage, node, leader, *back_within).await?;
        }
        Ok(wait_for_redundancy(&operator, cluster.voters(), *back_within).await?)
    }
}

/// Resolves with the error once nodes have won elections, and have given up again and again.
async fn cannot_lead(logs: &[(PathBuf, u64)]) -> String {
    loop {
        tokio::time::sleep(Duration::from_secs(1)).await;
        let text: String = logs.iter().filter_map(|(log, from)| read_part(log, *from, None).ok()).collect();
        let mut errors = text.lines().filter_map(|line| Some(&line[line.find(TAKEOVER_FAILED)?..]));
        if let Some(error) = errors.nth(TAKEOVERS_MAX - 1) {
            return error.to_owned();
        }
    }
}
