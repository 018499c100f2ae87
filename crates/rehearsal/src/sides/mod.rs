//! Two single nodes on copies of the restored store, one as the cluster is and one as it will be.
//!
//! They are started twice. The operator's checks and the inventories see the store as the snapshot has it. The requests of
//! the clients need tokens and credentials, which are made on the old side before its store is copied to the new one.

use super::copy_inspection::one_node;
use super::{Progress, Testbed};
use crate::snapshot_copy::{
    CopiedCluster, OPENS_WITHIN, SIDES, Script, StoreDigests, first_end, lift_quotas, touched_entries,
};
use serde_json::Value;
use std::collections::BTreeMap;
use std::fmt::Display;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};
use vaultquake_client::Client;
use vaultquake_cluster::backend::node_config::{self, for_comparison};
use vaultquake_cluster::backend::{ClusterError, DataDir, Signal};
use vaultquake_cluster::bootstrap::BootstrapError;
use vaultquake_cluster::machine::{blocking, copy_below};
use vaultquake_model::record::RunFolder;
use vaultquake_model::{Aborted, Cause, CheckRun, CopyStage, RehearsalFacts, Rehearsed, Scenario, Server};
use vaultquake_replay::{Change, Clients, TouchedStore};

/// What is compared, and how.
pub struct SidesPlan<'p> {
    /// The program of each side, and what it is.
    pub old: (&'p Path, &'p Server),
    pub new: (&'p Path, &'p Server),
    /// Only its settings of the servers are used.
    pub scenario: &'p Scenario,
    /// Runs on the new side before anything else.
    pub change: Option<&'p str>,
    pub checks: &'p [String],
    pub audit_logs: &'p [PathBuf],
}

impl SidesPlan<'_> {
    pub fn rehearsed(&self) -> Rehearsed {
        match self.change {
            Some(_) => Rehearsed::Change,
            None if self.old.1 == self.new.1 => Rehearsed::Nothing,
            None => Rehearsed::Upgrade,
        }
    }
}

/// Restores the snapshot, and compares the sides. The restored store stays for the first node of an upgrade. If the
/// restore fails, the facts of `copied` say why.
pub async fn compare_sides(
    copied: &Arc<CopiedCluster>,
    plan: &SidesPlan<'_>,
    folder: &RunFolder,
    progress: &dyn Progress,
) -> RehearsalFacts {
    let mut seen = RehearsalFacts::default();
    seen.rehearsed = plan.rehearsed();
    let sides = match Sides::restore(copied, plan, folder, &mut seen, progress).await {
        Ok(sides) => sides,
        Err(failed) => {
            copied.broke_off(CopyStage::Restore, failed.by, failed.why);
            return seen;
        }
    };
    let is_untouched_needed = seen.rehearsed != Rehearsed::Upgrade || !plan.checks.is_empty();
    let compared = async {
        let change = if is_untouched_needed { sides.look_untouched(&mut seen).await? } else { None };
        sides.compare_clients(change, &mut seen).await
    };
    let compared = tokio::select! {
        biased;
        ended = first_end(sides.old.ground.cluster.as_ref()) => Err(ours(format!("the unchanged server ended: {ended}"))),
        ended = first_end(sides.new.ground.cluster.as_ref()) => Err(of_the_server(ended)),
        compared = compared => compared,
    };
    // The kernel kills a server when memory runs out.
    let new_end = sides.new.ground.cluster.ended_by_itself(&sides.new.store.node).await;
    let is_ours = seen.rehearsed == Rehearsed::Nothing || new_end.is_some_and(|end| end.killed);
    seen.not_compared = compared.err().map(|failed| attribute(failed, is_ours, copied.kms_failure()));
    for side in [&sides.old, &sides.new] {
        side.ground.cluster.shut_down().await;
        // The upgrade needs the room. What cannot be removed now is tried again with the rest of the copy.
        let _ = side.store.wipe().await;
    }
    seen
}

/// A server exits if the KMS fails while it starts, which says nothing about its version.
fn attribute(failed: Aborted, is_ours: bool, kms_failure: Option<String>) -> Aborted {
    match kms_failure {
        Some(failure) if failed.by == Cause::Server => ours(failure),
        _ if is_ours => ours(failed.why),
        _ => failed,
    }
}

fn ours(why: impl Display) -> Aborted {
    Aborted { stage: CopyStage::Upgrade, by: Cause::Other, why: why.to_string() }
}

fn of_the_server(why: impl Display) -> Aborted {
    Aborted { by: Cause::Server, ..ours(why) }
}

struct Sides<'s> {
    copied: &'s Arc<CopiedCluster>,
    plan: &'s SidesPlan<'s>,
    progress: &'s dyn Progress,
    restored: DataDir,
    /// The rate limits as the snapshot has them.
    quotas: BTreeMap<String, Value>,
    /// How long a side may take to become active.
    within: Duration,
    old: Side<'s>,
    new: Side<'s>,
}

struct Side<'s> {
    ground: Testbed,
    store: DataDir,
    program: &'s Path,
    /// `before` or `after`.
    name: &'static str,
}

impl<'s> Side<'s> {
    async fn prepare(
        copied: &Arc<CopiedCluster>,
        (program, server): (&'s Path, &Server),
        scenario: &Scenario,
        (folder, name): (&RunFolder, &'static str),
    ) -> Result<Self, Aborted> {
        let ground = one_node(copied, (program, server), scenario, folder).await.map_err(ours)?;
        let store =
            ground.cluster.store(&ground.cluster.nodes()[0].id).ok_or_else(|| ours("a node has no store"))?;
        Ok(Self { ground, store, program, name })
    }

    async fn stop(&self) -> Result<(), Aborted> {
        self.ground.cluster.signal(&self.store.node, Signal::Stop).await.map(drop).map_err(ours)
    }

    async fn fill(&self, from: &DataDir) -> Result<(), Aborted> {
        let (from, to) = (from.data.clone(), self.store.data.clone());
        let filled = self.store.wipe().await.and(blocking(move || copy_below(&from, &to)).await);
        filled.map_err(|error| ours(format!("cannot copy the store: {error}")))
    }

    fn ca_file(&self) -> Result<&Path, Aborted> {
        self.ground.cluster.ca_file().ok_or_else(|| ours("the nodes have no TLS"))
    }
}

impl<'s> Sides<'s> {
    async fn restore(
        copied: &'s Arc<CopiedCluster>,
        plan: &'s SidesPlan<'s>,
        folder: &RunFolder,
        seen: &mut RehearsalFacts,
        progress: &'s dyn Progress,
    ) -> Result<Self, Aborted> {
        let began = Instant::now();
        let first = Side::prepare(copied, plan.old, plan.scenario, (folder, "restored")).await?;
        let (operator, quotas) =
            copied.restore_alone(first.ground.cluster.as_ref(), progress).await.map_err(ours)?;
        let within = (Duration::from_secs(60) + 4 * began.elapsed()).min(OPENS_WITHIN);
        seen.quotas_lifted.extend(quotas.keys().cloned());
        if seen.rehearsed != Rehearsed::Upgrade {
            let before =
                copied.inventory("inventory after the restore", &operator, progress).await.map_err(ours)?;
            copied.with_facts(|facts| facts.before = Some(before));
        }
        first.stop().await?;
        // Their logs stay private, because they can quote the requests of an audit log.
        let side = async |program, name| {
            let place = RunFolder::make(folder.private().join(SIDES).join(name)).map_err(ours)?;
            let side = Side::prepare(copied, program, plan.scenario, (&place, name)).await?;
            let config = side.store.data.with_file_name(node_config::FILE);
            let written =
                fs::read_to_string(&config).and_then(|text| fs::write(&config, for_comparison(&text)));
            written
                .map(|()| side)
                .map_err(|error| ours(format!("cannot write {}: {error}", config.display())))
        };
        let (old, new) = (side(plan.old, "before").await?, side(plan.new, "after").await?);
        Ok(Self { copied, plan, progress, restored: first.store, quotas, within, old, new })
    }

    async fn start_old(&self) -> Result<Client, Aborted> {
        self.copied.start_alone(self.old.ground.cluster.as_ref(), self.within).await.map_err(ours)
    }

    /// Starts both on the store of the old side.
    async fn start_both(&self) -> Result<(Client, Client), Aborted> {
        let began = Instant::now();
        self.new.fill(&self.old.store).await?;
        // A Vault node forwards to the leader that its store names until it leads itself, so that one must be down.
        let new = self.copied.start_alone(self.new.ground.cluster.as_ref(), self.within).await.map_err(
            |error| match error {
                BootstrapError::Cluster(ClusterError::Ended { .. }) => of_the_server(error),
                error => ours(format!("the new side did not become active: {error}")),
            },
        )?;
        let old = self.start_old().await?;
        self.progress.step("start both sides on the same store", began.elapsed());
        Ok((old, new))
    }

    async fn make_change(&self, change: &str) -> Result<(), Aborted> {
        match self.run(&self.new, "the change", change).await? {
            Some(0) => Ok(()),
            Some(code) => Err(ours(format!("the command of --change exited with {code}"))),
            None => Err(ours("the command of --change did not end in time")),
        }
    }

    async fn run(&self, side: &Side<'_>, what: &str, command: &str) -> Result<Option<i32>, Aborted> {
        let (began, access) = (Instant::now(), self.copied.access());
        let url = &side.ground.cluster.nodes()[0].endpoint.url;
        let script =
            Script { url, ca_file: side.ca_file()?, access: &access, program: side.program, side: side.name };
        let ended = script.run(command).await.map_err(|error| ours(format!("cannot run {what}: {error}")))?;
        self.progress.step(&format!("run {what}"), began.elapsed());
        if ended.code != Some(0) {
            ended.last_lines.iter().for_each(|line| self.progress.note(&format!("  {line}")));
        }
        Ok(ended.code)
    }

    /// Makes the change on the new side, and finds what it wrote.
    async fn touch(&self, change: &str, old: &Client, new: &Client) -> Result<TouchedStore, Aborted> {
        let digests = async || {
            let folder = self.new.store.data.parent().unwrap_or(&self.new.store.data);
            let taken = tokio::try_join!(StoreDigests::take(old, folder), StoreDigests::take(new, folder));
            taken.map_err(|error| {
                ours(format!("cannot take a snapshot to see what the change writes: {error}"))
            })
        };
        let before = digests().await?;
        self.make_change(change).await?;
        let after = digests().await?;
        let entries = touched_entries([before.1, after.1], [before.0, after.0]);
        let mut quotas = self.quotas.clone();
        quotas.retain(|path, _| !entries.iter().any(|entry| entry.key == *path && !entry.exists[1]));
        quotas.extend(lift_quotas(new).await.map_err(ours)?);
        Ok(TouchedStore { entries, quotas: [self.quotas.clone(), quotas] })
    }

    fn server(&self, side: &Side) -> Result<vaultquake_replay::Server, Aborted> {
        let endpoint = &side.ground.cluster.nodes()[0].endpoint;
        vaultquake_replay::Server::new(endpoint, &self.copied.access().root_token).map_err(ours)
    }

    async fn look_untouched(&self, seen: &mut RehearsalFacts) -> Result<Option<Change>, Aborted> {
        self.old.fill(&self.restored).await?;
        let (old, new) = self.start_both().await?;
        let mut change = None;
        if let Some(command) = self.plan.change {
            let (touched, began) = (self.touch(command, &old, &new).await?, Instant::now());
            let step = format!("read the entries that the change wrote: {}", touched.entries.len());
            change = Some(
                Change::read(&self.server(&self.old)?, &self.server(&self.new)?, touched)
                    .await
                    .map_err(ours)?,
            );
            self.progress.step(&step, began.elapsed());
        }
        if seen.rehearsed != Rehearsed::Upgrade {
            let control =
                self.copied.inventory("inventory before", &old, self.progress).await.map_err(ours)?;
            let after = self.copied.inventory("inventory after", &new, self.progress).await.map_err(ours)?;
            self.copied.with_facts(|facts| (facts.control, facts.after) = (Some(control), Some(after)));
        }
        for (number, check) in (1..).zip(self.plan.checks) {
            let before = self.run(&self.old, &format!("check {number} before"), check).await?;
            let after = self.run(&self.new, &format!("check {number} after"), check).await?;
            seen.checks.push(CheckRun { before, after });
        }
        self.old.stop().await?;
        self.new.stop().await.map(|()| change)
    }

    async fn compare_clients(
        &self,
        change: Option<Change>,
        seen: &mut RehearsalFacts,
    ) -> Result<(), Aborted> {
        self.old.fill(&self.restored).await?;
        self.start_old().await?;
        let clients = Clients::prepare(&self.server(&self.old)?, change, self.plan.audit_logs, self.progress)
            .await
            .map_err(ours)?;
        self.old.stop().await?;
        let (_, new) = self.start_both().await?;
        if let Some(command) = self.plan.change {
            self.make_change(command).await?;
            lift_quotas(&new).await.map_err(ours)?;
        }
        let compared =
            clients.compare(&self.server(&self.old)?, &self.server(&self.new)?, self.progress).await;
        seen.clients = Some(compared.map_err(ours)?);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_server_that_exits_while_the_kms_fails_is_not_blamed() {
        let exited = || of_the_server("n1 exited with 1");
        assert_eq!(attribute(exited(), false, Some("the KMS is sealed".into())), ours("the KMS is sealed"));
        assert_eq!(attribute(exited(), false, None), exited());
        assert_eq!(attribute(exited(), true, None), ours("n1 exited with 1"));
    }
}
