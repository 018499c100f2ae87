//! Makes sure that only one measuring run uses this machine at a time, because runs disturb each other's
//! measurements.

use super::{FileLock, LockError};
use std::path::PathBuf;
use std::time::Duration;

/// Not in `TMPDIR`, which differs between users and sessions: the lock is for the whole machine.
const PATH: &str = "/tmp/vaultquake.lock";

/// Names another lock file. A program that holds the machine sets it for the commands that it runs side by
/// side.
pub const PATH_VARIABLE: &str = "VAULTQUAKE_MACHINE_LOCK";

/// Waiting for a queue of long scenarios is normal. A holder that takes longer than this hangs.
const WAIT_MAX: Duration = Duration::from_secs(2 * 60 * 60);

/// The lock is held until this is dropped.
#[derive(Debug)]
pub struct MachineLock {
    _lock: FileLock,
}

/// Waits until no other run uses the machine, for two hours at most. `waiting` receives the holder's name at
/// once and then every five seconds. Blocks the calling thread.
pub fn exclusive(waiting: &mut dyn FnMut(&str)) -> Result<MachineLock, LockError> {
    let path = path();
    tracing::info!("taking the machine-wide lock {}", path.display());
    Ok(MachineLock { _lock: FileLock::acquire(&path, WAIT_MAX, waiting)? })
}

/// The name of the run that uses the machine; `None` if there is none. The check takes the lock for a moment.
pub fn holder() -> Result<Option<String>, LockError> {
    FileLock::holder(&path())
}

fn path() -> PathBuf {
    std::env::var_os(PATH_VARIABLE).filter(|path| !path.is_empty()).unwrap_or_else(|| PATH.into()).into()
}
