//! Shares the machine with other runs: all mutants together take most of an hour.

use std::time::{Duration, Instant};
use vaultquake_cluster::machine::LockError;
use vaultquake_cluster::machine::lock::{self, MachineLock};

/// Long enough for several runs. Then other processes get the machine first.
const AT_MOST: Duration = Duration::from_secs(120);
/// Waiting processes check every 50 ms whether the machine is free.
const FREE_FOR: Duration = Duration::from_millis(200);

pub struct Turn {
    since: Instant,
    _machine: MachineLock,
}

impl Turn {
    /// Continues the current turn, or ends it and waits for the next one.
    pub fn again(last: Option<Self>) -> Result<Self, LockError> {
        match last {
            Some(turn) if turn.since.elapsed() < AT_MOST => return Ok(turn),
            Some(turn) => {
                drop(turn);
                std::thread::sleep(FREE_FOR);
            }
            None => {}
        }
        let machine = lock::exclusive(&mut |who| eprintln!("{who}"))?;
        Ok(Self { since: Instant::now(), _machine: machine })
    }
}
