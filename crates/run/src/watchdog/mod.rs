//! Heals an attached cluster, and removes what a run created on it, when the harness dies before it could. In
//! the whole program it does all the work of `clean`, so it also removes the containers of a run.
//!
//! The watchdog is a process in a session of its own. It holds the read end of a pipe whose write end only
//! the harness has: however the harness ends, the pipe closes. After an orderly end the watchdog does
//! nothing. It never injects anything.
//!
//! It works from `private/intents.jsonl` and `private/made.jsonl`, and from the [`AttachRecord`] in the run's
//! state folder. If the watchdog dies too, `vaultquake clean` does the same from the same files.

mod process;
mod undo;

pub use process::{Watchdog, WatchdogError, main, spawn, wait_for_death, wait_for_other_cleaners};
pub(crate) use undo::undo_so_far;
pub use undo::{AttachRecord, CleanupReport, note_undone, possible_leftovers, undo};
pub use vaultquake_cluster::backend::active_node;
