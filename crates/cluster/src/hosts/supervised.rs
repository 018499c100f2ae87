//! A server under its supervisor: the limits of its process, and the state of its restarts.

use super::confine::deny_mlock;
use super::files::{WORKING_FOLDER, inside};
use super::host::Host;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use std::os::unix::process::CommandExt;
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use vaultquake_model::Supervisor;

pub struct Supervised {
    pub host: Arc<Host>,
    pub supervisor: Supervisor,
    /// Locked while a failed probe restarts the server.
    pub restarting: tokio::sync::Mutex<()>,
    pub failed_probe: AtomicBool,
    pub stays_down: AtomicBool,
    /// The supervisor is lost with it, so no probe restarts the server.
    pub is_machine_lost: AtomicBool,
}

impl Supervised {
    pub fn new(host: Arc<Host>, supervisor: Supervisor) -> Self {
        if !supervisor.read_only.is_empty() {
            let writable = supervisor.writable.iter().map(String::as_str).chain([WORKING_FOLDER, "/dev"]);
            let read_only = supervisor.read_only.iter().map(|path| (inside(path), false));
            host.files.set_access(writable.map(|path| (inside(path), true)).chain(read_only).collect());
        }
        Self {
            host,
            supervisor,
            restarting: Default::default(),
            failed_probe: Default::default(),
            stays_down: Default::default(),
            is_machine_lost: Default::default(),
        }
    }

    /// Adds the flags and the limits to a command of its host.
    pub fn apply_to(&self, command: &mut Command) {
        let Supervisor { open_files, denies_mlock, .. } = self.supervisor;
        let ours = getrlimit(Resource::Nofile).maximum.unwrap_or(u64::MAX);
        let most = open_files.map(|most| u64::from(most).min(ours));
        let limit = move || {
            if most.is_some() {
                setrlimit(Resource::Nofile, Rlimit { current: most, maximum: most })?;
            }
            if denies_mlock { deny_mlock() } else { Ok(()) }
        };
        // SAFETY: it makes only system calls.
        unsafe { command.args(&self.supervisor.flags).pre_exec(limit) };
    }
}
