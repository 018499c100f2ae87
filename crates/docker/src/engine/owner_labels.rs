//! Which run a container or network belongs to, according to its labels, and whether that run is still alive.

use super::runner_context::RunnerContext;
use std::collections::HashMap;
use std::path::{Path, PathBuf};
use vaultquake_cluster::machine::{FileLock, started_ticks};

/// The labels of everything that a run creates on the engine, except the images that later runs reuse.
pub(super) const RUN: &str = "vaultquake.run";
/// The run whose runner container created the object.
pub(super) const OUTER_RUN: &str = "vaultquake.outer-run";
pub(super) const OWNS_VOLUMES: &str = "vaultquake.owns-volumes";
const LOCK: &str = "vaultquake.lock";
const PID: &str = "vaultquake.pid";
const STARTED: &str = "vaultquake.pid-started-ticks";
const HOST: &str = "vaultquake.host";

/// The run that creates something on the engine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Owner {
    pub run_id: String,
    /// The absolute path of the file that the run keeps locked as long as it lives.
    pub lock: PathBuf,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum OwnerState {
    Dead,
    Alive,
    /// It cannot be decided from here, so the run counts as alive. The text is the reason.
    Unclear(String),
}

impl Owner {
    /// A name for an object of this run on the engine.
    pub fn name(&self, what: &str) -> String {
        format!("vq-{}-{what}", self.run_id)
    }

    /// The labels for an object whose anonymous volumes must go with it. The engine keeps those that a
    /// container has taken over from an earlier one.
    pub fn labels_with_volumes(&self) -> HashMap<String, String> {
        self.labels().into_iter().chain([(OWNS_VOLUMES.to_owned(), "true".to_owned())]).collect()
    }

    pub(super) fn labels(&self) -> HashMap<String, String> {
        let pid = std::process::id();
        let labels = [
            (RUN, self.run_id.clone()),
            (LOCK, self.lock.display().to_string()),
            (PID, pid.to_string()),
            (STARTED, started_ticks(pid).unwrap_or_default().to_string()),
            (HOST, host()),
        ];
        let outer = RunnerContext::current().map(|runner| runner.labels.clone()).unwrap_or_default();
        labels.into_iter().map(|(name, value)| (name.to_owned(), value)).chain(outer).collect()
    }

    pub(super) fn labels_for_runner(&self) -> HashMap<String, String> {
        let renamed = |(name, value)| (if name == RUN { OUTER_RUN.to_owned() } else { name }, value);
        self.labels().into_iter().map(renamed).collect()
    }
}

/// Whether the run is alive that created something with these labels.
pub(super) fn standing(labels: &HashMap<String, String>) -> OwnerState {
    let label = |name: &str| labels.get(name).map(String::as_str).unwrap_or_default();
    // One engine may serve several machines or containers, each with its own files and process ids.
    if label(HOST) != host() {
        return OwnerState::Unclear(format!("it was made on {}, and this is {}", label(HOST), host()));
    }
    let lock = Path::new(label(LOCK));
    // If the run folder is gone, checking must not create the lock file again.
    if lock.is_file() {
        return match FileLock::holder(lock) {
            Ok(None) => OwnerState::Dead,
            Ok(Some(_)) => OwnerState::Alive,
            Err(error) => OwnerState::Unclear(error.to_string()),
        };
    }
    let ticks = label(PID).parse().ok().and_then(|pid| started_ticks(pid).ok());
    match ticks {
        Some(ticks) if ticks.to_string() == label(STARTED) => OwnerState::Alive,
        _ => OwnerState::Dead,
    }
}

/// Identifies this machine, or this container on it. Within it, file paths and process ids mean the same.
fn host() -> String {
    let name = std::fs::read_to_string("/proc/sys/kernel/hostname").unwrap_or_default();
    let namespace = std::fs::read_link("/proc/self/ns/pid").unwrap_or_default();
    format!("{} {}", name.trim(), namespace.display())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_lock_decides_whether_a_run_is_alive_and_otherwise_the_process() {
        let folder = tempfile::tempdir().unwrap();
        let owner = Owner { run_id: "0a1b2c".into(), lock: folder.path().join("lock") };
        let mut labels = owner.labels();
        assert_eq!(standing(&labels), OwnerState::Alive, "this process lives");
        assert!(!owner.lock.exists(), "looking makes nothing");
        let held = FileLock::try_acquire(&owner.lock).unwrap().unwrap();
        assert_eq!(standing(&labels), OwnerState::Alive);
        drop(held);
        assert_eq!(standing(&labels), OwnerState::Dead);
        std::fs::remove_file(&owner.lock).unwrap();
        labels.insert(STARTED.into(), "1".into());
        assert_eq!(standing(&labels), OwnerState::Dead, "the number was given to another process");
        labels.insert(HOST.into(), "elsewhere".into());
        assert!(matches!(standing(&labels), OwnerState::Unclear(_)));
    }
}
