//! Lets tests that mostly wait share the machine. This program then holds the machine-wide lock for all of
//! them, and the commands of each test lock a file of their own.
//!
//! A test that stops an OpenBao leader with SIGTERM under load must not share: on a busy machine that leader
//! can hang.

use std::process::Command;
use std::sync::{Mutex, OnceLock};
use std::time::Duration;
use tempfile::NamedTempFile;
use vaultquake_cluster::machine::cpu;
use vaultquake_cluster::machine::lock::{self, MachineLock};

/// A cluster under a light load takes half a core, and CI has two.
pub const AT_ONCE: usize = 4;
/// A share of the machine's processor time. It leaves room for the start of a cluster.
const HAS_ROOM_BELOW: f64 = 0.75;
/// The time over which that share is measured, and the least between two starts.
const WINDOW: Duration = Duration::from_secs(2);
/// Other programs may keep the machine busy for ever.
const WINDOWS_MAX: usize = 5;

static SHARED_MACHINE: OnceLock<MachineLock> = OnceLock::new();

thread_local! {
    static OWN_LOCK: NamedTempFile = NamedTempFile::new().expect("a temporary file");
}

fn wait_for_machine() -> MachineLock {
    lock::exclusive(&mut |who| eprintln!("waiting for the machine: {who}")).unwrap()
}

/// `.ci/run` builds the other tests beside the first groups, and holds a lock on this file meanwhile.
pub fn wait_for_build() {
    if let Some(path) = std::env::var_os("VAULTQUAKE_BUILD_LOCK") {
        std::fs::File::open(path).and_then(|file| file.lock_shared()).expect("the lock of the build");
    }
}

/// All tests from here to the end of this program share the machine.
pub fn begin() {
    SHARED_MACHINE.get_or_init(wait_for_machine);
}

fn is_shared() -> bool {
    SHARED_MACHINE.get().is_some()
}

/// For a test that starts servers itself. `None` if this program already holds the machine.
pub fn take_machine() -> Option<MachineLock> {
    (!is_shared()).then(wait_for_machine)
}

/// Keeps a command from waiting for the lock that this program holds on its behalf.
pub fn admit(command: &mut Command) -> &mut Command {
    if is_shared() { OWN_LOCK.with(|file| command.env(lock::PATH_VARIABLE, file.path())) } else { command }
}

/// Starting servers fills the machine for a moment, so tests that share it start one by one.
pub fn wait_for_room() {
    static TURN: Mutex<()> = Mutex::new(());
    if !is_shared() {
        return;
    }
    let _turn = TURN.lock().unwrap();
    for _ in 0..WINDOWS_MAX {
        if busy_share().is_none_or(|share| share < HAS_ROOM_BELOW) {
            break;
        }
    }
}

fn busy_share() -> Option<f64> {
    let before = cpu::machine().ok()?;
    std::thread::sleep(WINDOW);
    let after = cpu::machine().ok()?;
    Some(1.0 - (after.idle_s - before.idle_s) / (after.total_s - before.total_s))
}
