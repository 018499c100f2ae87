//! The folder, the watchdog and the runtime of one copy. Whatever belongs to the copy is recorded here before
//! it exists, so the same code removes it after every ending.

use std::fs::File;
use std::path::{Path, PathBuf};
use tokio::runtime::Runtime;
use vaultquake_cluster::machine::{FileLock, own_program, random_run_id};
use vaultquake_cluster::sandbox::leftovers::expect_copy;
use vaultquake_docker::engine::Owner;
use vaultquake_machine::cleanup::clean_run;
use vaultquake_model::bail;
use vaultquake_model::error::Result;
use vaultquake_model::record::RunFolder;
use vaultquake_run::runner::Stop;
use vaultquake_run::watchdog::{self, Watchdog};

pub struct Workplace {
    pub folder: RunFolder,
    pub stop: Stop,
    pub(crate) owner: Owner,
    pub(crate) runtime: Runtime,
    /// For files that can contain the team's secrets. It is not below the output folder.
    pub(crate) files: PathBuf,
    say: Box<dyn Fn(&str) + Send + Sync>,
    in_use: (Option<File>, Option<FileLock>),
    watchdog: Watchdog,
}

impl Workplace {
    /// `say` gets the progress.
    pub fn new(folder: RunFolder, stop: Stop, say: impl Fn(&str) + Send + Sync + 'static) -> Result<Self> {
        let in_use = (folder.mark_in_use(), FileLock::try_acquire(&folder.lock())?);
        let watchdog = watchdog::spawn(&own_program()?, &folder)?;
        let state = folder.make_state()?;
        expect_copy(&state)?;
        let files = state.private().join("platform");
        std::fs::create_dir(&files)?;
        let owner = Owner { run_id: random_run_id(), lock: std::path::absolute(folder.lock())? };
        let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build()?;
        let files = files.canonicalize()?;
        Ok(Self { folder, stop, owner, runtime, files, say: Box::new(say), in_use, watchdog })
    }

    pub fn say(&self, text: &str) {
        (self.say)(text);
    }

    /// A folder that only this user can enter, and that is removed with the copy.
    pub fn files(&self) -> &Path {
        &self.files
    }

    /// Removes the copy, and then this folder.
    pub fn remove(self) -> Result<()> {
        let Self { folder, runtime, in_use, watchdog, .. } = self;
        drop(in_use);
        let cleaned = runtime.block_on(clean_run(&folder, &mut |_| {}))?;
        runtime.shutdown_background();
        watchdog.release();
        if !cleaned.trouble.is_empty() {
            let root = folder.root().display();
            bail!(
                "parts of the copy are left: {}; `vaultquake clean {root}` tries again",
                cleaned.trouble.join("; ")
            );
        }
        Ok(folder.remove()?)
    }
}
