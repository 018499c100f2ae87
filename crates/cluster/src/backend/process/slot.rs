//! The process of one node, across its restarts.

use super::child::as_server;
use super::on_host::HostedNode;
use crate::backend::log_file::PipedLog;
use crate::backend::node_config::set_plugin_directory;
use crate::backend::node_folders::NodeFolder;
use crate::backend::{ClusterError, UnexpectedExit};
use crate::machine::{ChildProcess, poll_until, process_clock};
use std::net::SocketAddr;
use std::os::unix::process::ExitStatusExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::atomic::{AtomicBool, AtomicI64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use vaultquake_model::error::Result;
use vaultquake_model::{NodeId, UpgradeSide};

pub(super) const KILL_WITHIN: Duration = Duration::from_secs(5);

pub(super) struct Slot {
    /// Declared before `folder`, so that the process ends before its disks are unmounted.
    pub process: Mutex<Option<ChildProcess>>,
    /// Whether the process was asked to end. Only changed together with `process`.
    pub exit_expected: AtomicBool,
    pub folder: NodeFolder,
    /// The program that the next start runs.
    pub binary: Mutex<PathBuf>,
    pub piped_log: Mutex<Option<PipedLog>>,
    /// Only changed while `process` is locked.
    pub clock_offset_s: AtomicI64,
    pub hosted: Option<Arc<HostedNode>>,
}

impl Slot {
    /// `port` is the node's address on this machine.
    pub fn spawn(&self, binary: &Path, port: SocketAddr, pipes_log: bool) -> Result<ChildProcess> {
        let log = &self.folder.log;
        let mut command = match &self.hosted {
            Some(hosted) => hosted.open_port(port).and_then(|()| hosted.command(binary, log))?,
            None => as_server(Command::new(binary), &self.folder.config(), log)?,
        };
        // A piped log can be replaced while the server runs.
        let (piped, out) = pipes_log.then(|| PipedLog::start(log)).transpose()?.unzip();
        if let Some(out) = out {
            command.stdout(out.try_clone()?).stderr(out);
        }
        let process = process_clock::spawn_shifted(command, self.clock_offset_s.load(Ordering::Relaxed))?;
        *self.piped_log.lock().unwrap() = piped;
        Ok(process)
    }

    /// Gives the next start the files of this version. `plugins` are the old folder and the new one.
    pub fn install_files(&self, side: UpgradeSide, plugins: Option<&[PathBuf; 2]>) -> std::io::Result<()> {
        let version_index = usize::from(side == UpgradeSide::To);
        let plugins = plugins.map(|folders| (&folders[1 - version_index], &folders[version_index]));
        let Some(hosted) = &self.hosted else {
            return plugins.map_or(Ok(()), |(_, folder)| set_plugin_directory(&self.folder.config(), folder));
        };
        if let Some(launches) = hosted.by_version.get() {
            hosted.launch.lock().unwrap().clone_from(&launches[version_index]);
        }
        if let Some((other, folder)) = plugins {
            hosted.host.files.rebind(other, folder);
        }
        Ok(())
    }

    /// Runs `f` on the process of a node. If there is none, or it has ended, the error is `NotApplicable`.
    pub fn with_running<T>(
        &self,
        id: &NodeId,
        f: impl FnOnce(&mut ChildProcess) -> Result<T, ClusterError>,
    ) -> Result<T, ClusterError> {
        let mut guard = self.process.lock().unwrap();
        let process =
            guard.as_mut().ok_or_else(|| ClusterError::NotApplicable(format!("{id} has no process")))?;
        match process.how_ended() {
            Some(how) => Err(ClusterError::NotApplicable(format!("{id} is already down: its {how}"))),
            None => f(process),
        }
    }

    /// The process id, while the process runs.
    pub fn pid(&self) -> Option<u32> {
        self.process.lock().unwrap().as_mut()?.running_pid()
    }

    pub fn ended(&self) -> Option<String> {
        self.process.lock().unwrap().as_mut()?.how_ended()
    }

    /// How the process ended, if it was not asked to.
    pub fn ended_by_itself(&self) -> Option<UnexpectedExit> {
        let mut guard = self.process.lock().unwrap();
        if self.exit_expected.load(Ordering::Relaxed) {
            return None;
        }
        let process = guard.as_mut()?;
        let status = process.ended()?;
        if let Some(hosted) = &self.hosted {
            hosted.close_port();
        }
        let code = status.code().or_else(|| Some(128 + status.signal()?)).unwrap_or_default();
        Some(UnexpectedExit::of_code(process.how_ended()?, code))
    }

    /// Waits until the last words of a process that has ended are in its log.
    pub async fn complete_log(&self) {
        poll_until(KILL_WITHIN, || self.piped_log.lock().unwrap().as_ref().is_none_or(PipedLog::is_complete))
            .await;
    }

    pub fn state(&self) -> Option<char> {
        self.process.lock().unwrap().as_ref().and_then(ChildProcess::state)
    }
}
