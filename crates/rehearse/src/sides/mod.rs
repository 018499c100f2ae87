//! Two single nodes on copies of the restored store, one as the cluster is and one as it will be.
//!
//! They are started twice. The operator's checks and the inventories see the store as the snapshot has it.
//! The requests of the clients need tokens and credentials, which are made on the old side before its store
//! is copied to the new one.

mod touched_entries;
mod user_script;

use crate::copy::{CopiedCluster, SingleNode, cause_of, lift_quotas};
use crate::inventory::fingerprints;
use crate::replay::{Change, Clients, Server, TouchedStore};
use crate::sandbox::{Installed, Rehearsal, Sandbox};
use serde_json::Value;
use std::collections::BTreeMap;
use std::fmt::Display;
use std::fs;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};
use touched_entries::{StoreDigests, touched_entries};
use user_script::Script;
use vaultquake_client::Client;
use vaultquake_cluster::backend::node_config::{self, for_comparison};
use vaultquake_cluster::backend::{Cluster, ClusterError, DataDir, Signal};
use vaultquake_cluster::bootstrap::restore::{OPENS_WITHIN, first_end};
use vaultquake_cluster::bootstrap::{BootstrapError, Progress};
use vaultquake_cluster::machine::{blocking, copy_below};
use vaultquake_model::Inventory;
use vaultquake_model::record::RunFolder;
use vaultquake_model::rehearsal::{Aborted, Cause, CheckRun, CopyStage, RehearsalFacts, Rehearsed};

const AFTER: &str = "after";

/// What the comparison has found, as far as it came.
#[derive(Default)]
pub struct Comparison {
    pub facts: RehearsalFacts,
    /// The inventories after the restore, of the old side and of the new one. An upgrade takes its own
    /// instead.
    pub(crate) before: Option<Inventory>,
    pub(crate) control: Option<Inventory>,
    pub(crate) after: Option<Inventory>,
    /// Why the rehearsal cannot go on.
    pub(crate) aborted: Option<Aborted>,
}

impl Comparison {
    pub fn empty(Sandbox { job, .. }: &Sandbox, plan: &Rehearsal) -> Self {
        let mut empty = Self::default();
        empty.facts.gate = plan.gate;
        empty.facts.rehearsed = match plan.change {
            Some(_) => Rehearsed::Change,
            None if job.run.from.server == job.run.last_server().server => Rehearsed::Nothing,
            None => Rehearsed::Upgrade,
        };
        empty
    }

    pub fn leads_to_upgrade(&self) -> bool {
        self.facts.rehearsed == Rehearsed::Upgrade && self.aborted.is_none()
    }
}

/// Restores the snapshot, and compares the sides. The restored store stays for the first node of an upgrade.
/// `note` gets the last lines of a command that fails.
pub async fn compare(
    sandbox: &Sandbox,
    plan: &Rehearsal,
    progress: &dyn Progress,
    note: &dyn Fn(&str),
) -> Comparison {
    let mut seen = Comparison::empty(sandbox, plan);
    let sides = match Sides::restore(sandbox, plan, &mut seen, progress, note).await {
        Ok(sides) => sides,
        Err(failed) => {
            return Comparison { aborted: Some(Aborted { stage: CopyStage::Restore, ..failed }), ..seen };
        }
    };
    let is_untouched_needed = seen.facts.rehearsed != Rehearsed::Upgrade || !plan.checks.is_empty();
    let compared = async {
        let change = if is_untouched_needed { sides.look_untouched(&mut seen).await? } else { None };
        sides.compare_clients(change, &mut seen).await
    };
    let compared = tokio::select! {
        biased;
        ended = first_end(&sides.old.node.cluster) => Err(ours(format!("the unchanged server ended: {ended}"))),
        ended = first_end(&sides.new.node.cluster) => Err(of_the_server(ended)),
        compared = compared => compared,
    };
    // The kernel kills a server when memory runs out.
    let new_end = sides.new.node.cluster.ended_by_itself(&sides.new.node.store.node).await;
    let is_ours = seen.facts.rehearsed == Rehearsed::Nothing || new_end.is_some_and(|end| end.killed);
    seen.facts.not_compared =
        compared.err().map(|failed| attribute(failed, is_ours, sides.copied.kms_failure()));
    // Each node would refuse the user's configuration again, minutes later.
    let has_config = sandbox.job.run.scenario.deployment.config.is_some() && seen.leads_to_upgrade();
    seen.aborted = seen.facts.not_compared.take_if(|end| has_config && end.by == Cause::Server);
    for side in [&sides.old, &sides.new] {
        side.node.cluster.shut_down().await;
        // The upgrade needs the room. What cannot be removed now is tried again with the rest of the copy.
        let _ = side.node.store.wipe().await;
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

fn ours(reason: impl Display) -> Aborted {
    Aborted { stage: CopyStage::Upgrade, by: Cause::Other, why: reason.to_string() }
}

fn of_the_server(reason: impl Display) -> Aborted {
    Aborted { by: Cause::Server, ..ours(reason) }
}

struct Sides<'s> {
    copied: &'s Arc<CopiedCluster>,
    plan: &'s Rehearsal,
    note: &'s dyn Fn(&str),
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
    node: SingleNode,
    program: &'s Path,
    /// `before` or `after`.
    name: &'static str,
}

impl<'s> Side<'s> {
    fn prepare(
        sandbox: &Sandbox,
        server: &'s Installed,
        folder: &RunFolder,
        name: &'static str,
    ) -> Result<Self, Aborted> {
        let mut scenario = sandbox.job.run.scenario.clone();
        let rollout = match scenario.deployment.rehearsal.take() {
            Some(rollout) if name == AFTER => rollout,
            _ => Default::default(),
        };
        scenario.deployment.config = rollout.config.or(scenario.deployment.config);
        let node = SingleNode::prepare(&sandbox.copied, server.program(), &scenario, folder).map_err(ours)?;
        if let Some(plugins) = &scenario.deployment.next_plugins
            && name == AFTER
        {
            node_config::set_plugin_directory(&node.store.data.with_file_name(node_config::FILE), plugins)
                .map_err(ours)?;
        }
        Ok(Self { node, program: &server.binary, name })
    }

    async fn stop(&self) -> Result<(), Aborted> {
        self.node.cluster.signal(&self.node.store.node, Signal::Stop).await.map(drop).map_err(ours)
    }

    async fn fill(&self, from: &DataDir) -> Result<(), Aborted> {
        let from = from.data.clone();
        let to = self.node.store.data.clone();
        let filled = self.node.store.wipe().await.and(blocking(move || copy_below(&from, &to)).await);
        filled.map_err(|error| ours(format!("cannot copy the store: {error}")))
    }

    fn ca_file(&self) -> Result<&Path, Aborted> {
        self.node.cluster.ca_file().ok_or_else(|| ours("the nodes have no TLS"))
    }
}

impl<'s> Sides<'s> {
    async fn restore(
        sandbox: &'s Sandbox,
        plan: &'s Rehearsal,
        seen: &mut Comparison,
        progress: &'s dyn Progress,
        note: &'s dyn Fn(&str),
    ) -> Result<Self, Aborted> {
        let began = Instant::now();
        let Sandbox { job, folder, copied } = sandbox;
        let first = Side::prepare(sandbox, &job.run.from, folder, "restored")?;
        let restored = copied.restore_alone(&first.node.cluster, progress).await;
        let (operator, quotas) = restored.map_err(|error| Aborted { by: cause_of(&error), ..ours(error) })?;
        let within = (Duration::from_secs(60) + 4 * began.elapsed()).min(OPENS_WITHIN);
        seen.facts.quotas_lifted.extend(quotas.keys().cloned());
        if seen.facts.rehearsed == Rehearsed::Upgrade {
            seen.facts.settings = fingerprints::take(&operator).await;
        } else {
            let before =
                copied.inventory("inventory after the restore", &operator, progress).await.map_err(ours)?;
            seen.before = Some(before);
        }
        first.stop().await?;
        // Their logs stay private, because they can quote the requests of an audit log.
        let side = |server, name| {
            let folder = sandbox.node_folder(name).map_err(ours)?;
            let side = Side::prepare(sandbox, server, &folder, name)?;
            let config = side.node.store.data.with_file_name(node_config::FILE);
            let written =
                fs::read_to_string(&config).and_then(|text| fs::write(&config, for_comparison(&text)));
            written
                .map(|()| side)
                .map_err(|error| ours(format!("cannot write {}: {error}", config.display())))
        };
        let old = side(&job.run.from, "before")?;
        let new = side(job.run.last_server(), AFTER)?;
        Ok(Self { copied, plan, progress, note, restored: first.node.store, quotas, within, old, new })
    }

    async fn start_old(&self) -> Result<Client, Aborted> {
        self.copied.start_alone(&self.old.node.cluster, self.within).await.map_err(ours)
    }

    /// Starts both on the store of the old side.
    async fn start_both(&self) -> Result<(Client, Client), Aborted> {
        let began = Instant::now();
        self.new.fill(&self.old.node.store).await?;
        // A Vault node forwards to the leader that its store names until it leads itself, so that one must be
        // down.
        let started = self.copied.start_alone(&self.new.node.cluster, self.within).await;
        let new = started.map_err(|error| match error {
            BootstrapError::Cluster(ClusterError::Ended { .. }) => of_the_server(error),
            error => ours(format!("the new side did not become active: {error}")),
        })?;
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
        let began = Instant::now();
        let access = self.copied.access();
        let url = &side.node.cluster.nodes()[0].endpoint.url;
        let script =
            Script { url, ca_file: side.ca_file()?, access: &access, program: side.program, side: side.name };
        let ended = script.run(command).await.map_err(|error| ours(format!("cannot run {what}: {error}")))?;
        self.progress.step(&format!("run {what}"), began.elapsed());
        if ended.code != Some(0) {
            ended.last_lines.iter().for_each(|line| (self.note)(&format!("  {line}")));
        }
        Ok(ended.code)
    }

    /// Makes the change on the new side, and finds what it wrote.
    async fn touch(&self, change: &str, old: &Client, new: &Client) -> Result<TouchedStore, Aborted> {
        let digests = async || {
            let folder = self.new.node.store.data.parent().unwrap_or(&self.new.node.store.data);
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

    fn server(&self, side: &Side) -> Result<Server, Aborted> {
        let endpoint = &side.node.cluster.nodes()[0].endpoint;
        Server::new(endpoint, &self.copied.access().root_token).map_err(ours)
    }

    async fn look_untouched(&self, seen: &mut Comparison) -> Result<Option<Change>, Aborted> {
        self.old.fill(&self.restored).await?;
        let (old, new) = self.start_both().await?;
        let mut change = None;
        if let Some(command) = &self.plan.change {
            let touched = self.touch(command, &old, &new).await?;
            let began = Instant::now();
            let step = format!("read the entries that the change wrote: {}", touched.entries.len());
            let old = self.server(&self.old)?;
            let new = self.server(&self.new)?;
            change = Some(Change::read(&old, &new, touched).await.map_err(ours)?);
            self.progress.step(&step, began.elapsed());
        }
        if seen.facts.rehearsed != Rehearsed::Upgrade {
            let control =
                self.copied.inventory("inventory before", &old, self.progress).await.map_err(ours)?;
            let after = self.copied.inventory("inventory after", &new, self.progress).await.map_err(ours)?;
            seen.control = Some(control);
            seen.after = Some(after);
        }
        for (number, check) in (1..).zip(&self.plan.checks) {
            let before = self.run(&self.old, &format!("check {number} before"), check).await?;
            let after = self.run(&self.new, &format!("check {number} after"), check).await?;
            seen.facts.checks.push(CheckRun { before, after });
        }
        self.old.stop().await?;
        self.new.stop().await.map(|()| change)
    }

    async fn compare_clients(&self, change: Option<Change>, seen: &mut Comparison) -> Result<(), Aborted> {
        self.old.fill(&self.restored).await?;
        self.start_old().await?;
        let clients =
            Clients::prepare(&self.server(&self.old)?, change, &self.plan.audit_logs_inside(), self.progress)
                .await
                .map_err(ours)?;
        self.old.stop().await?;
        let (_, new) = self.start_both().await?;
        if let Some(command) = &self.plan.change {
            self.make_change(command).await?;
            lift_quotas(&new).await.map_err(ours)?;
        }
        let compared =
            clients.compare(&self.server(&self.old)?, &self.server(&self.new)?, self.progress).await;
        seen.facts.clients = Some(compared.map_err(ours)?);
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
