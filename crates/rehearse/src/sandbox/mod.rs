//! The job that a command sends into the sandbox, and what the program there sets up before it starts a
//! server.

mod job;
mod shown_files;

pub use job::{
    Installed, Job, ListenerFile, LookAhead, Rehearsal, RestoreDrill, RunPlan, STOP, StorageMigration, Task,
};
pub use shown_files::{OPERATORS_FOLDER, move_files};

use crate::copy::{CopiedCluster, CopyPlan, MoreKeys};
use crate::kms::CopySeal;
use std::path::PathBuf;
use std::sync::Arc;
use vaultquake_cluster::sandbox::leftovers::{ROOM, SIDES};
use vaultquake_cluster::sandbox::{SandboxSpec, set_up_rootfs_with};
use vaultquake_cluster::services::Installation;
use vaultquake_model::error::{Context, Result};
use vaultquake_model::record::RunFolder;
use vaultquake_model::{Provenance, bail};

/// Where the sandbox shows the store of a migration. At its own path, an audit device of the copy might write
/// into it.
pub(crate) const OLD_STORE: &str = "/old-store";

/// A process that reaches nothing but the files of its job.
pub struct Sandbox {
    pub job: Job,
    pub folder: RunFolder,
    /// Its first node restores the snapshot.
    pub copied: Arc<CopiedCluster>,
}

impl Sandbox {
    /// Replaces the file system of this process, which must have left the namespaces of the machine.
    pub fn set_up(job: Job) -> Result<Self> {
        let folder = RunFolder::at(&job.folder);
        let at = folder.private().join(ROOM);
        std::fs::create_dir_all(&at).explain(|error| format!("cannot create {}: {error}", at.display()))?;
        let room = SandboxSpec { at, writable: vec![job.folder.clone()], readable: readable(&job) };
        let mut shown = job.files.clone();
        match &job.task {
            Task::Rehearse(rehearsal) => shown.extend(rehearsal.shown()),
            Task::Calendar(plan) => {
                shown.extend(plan.audit_logs.iter().cloned().zip(plan.audit_logs_inside()))
            }
            Task::Restore(plan) => {
                shown.extend(plan.previous.iter().map(|file| (file.clone(), file.clone())))
            }
            Task::Migrate(plan) => {
                shown.push((job.snapshot.clone(), OLD_STORE.into()));
                shown.extend(plan.consul.iter().map(|program| (program.clone(), program.clone())));
            }
            Task::Blueprint { .. } | Task::AddToken(_) | Task::Run => {}
        }
        set_up_rootfs_with(&room, &shown)?;
        let seal = job.seal.clone().map(|plan| CopySeal::set_up(plan, &folder.private())).transpose();
        let seal = seal.context("cannot set up the seal in the sandbox")?;
        let plan = CopyPlan {
            snapshot: job.snapshot.clone(),
            plugins: job.plugins.clone(),
            facts: job.facts.clone(),
            unseal_keys: job.unseal_keys.clone(),
            threshold: job.threshold,
            from: job.run.from.in_words(),
            to: job.run.last_server().in_words(),
            began_at: job.started_at,
        };
        let copied = match job.task {
            Task::Run => CopiedCluster::for_scenario(plan, seal),
            _ => CopiedCluster::with_seal(plan, seal),
        };
        let rewrapped = job.rewrapped.clone();
        let namespaces = job.namespace_keys.clone();
        copied.add_keys(MoreKeys { rewrapped, namespaces, private: folder.private() });
        copied.prove_isolation("everything else")?;
        Ok(Self { job, folder, copied })
    }

    /// A folder for further nodes. Their logs stay private, because they name leases.
    pub(crate) fn node_folder(&self, name: &str) -> Result<RunFolder> {
        Ok(RunFolder::make(self.folder.private().join(SIDES).join(name))?)
    }

    pub fn provenance(&self) -> Option<Provenance> {
        self.job.run.scenario.deployment.provenance.clone()
    }

    /// Fails if a key or the token of the copy is in a file that can be shared.
    pub fn check_for_leaks(&self) -> Result<()> {
        match self.copied.find_leak(&self.folder).context("the run folder could not be searched for keys")? {
            Some(leak) => bail!("this is a bug in Vaultquake: {leak}; remove that file"),
            None => Ok(()),
        }
    }
}

fn readable(Job { run, snapshot, plugins, task, .. }: &Job) -> Vec<PathBuf> {
    let programs = [&run.from].into_iter().chain(&run.to).map(|server| &server.binary);
    let postgres = run.postgres.iter().map(|postgres| match postgres {
        // Its programs look for their other files beside their folder.
        Installation::Folder(programs) => programs.parent().unwrap_or(programs).to_owned(),
        Installation::Wheel(wheel) => wheel.clone(),
    });
    let snapshot = if matches!(task, Task::Migrate(_)) { None } else { Some(snapshot) };
    programs
        .chain(snapshot)
        .chain(plugins)
        .chain(&run.scenario.deployment.next_plugins)
        .chain(&run.prometheus)
        .cloned()
        .chain(postgres)
        .collect()
}
