//! Work on a copy of somebody's own cluster: `rehearse`, `run --snapshot` and `blueprint from-snapshot`.
//!
//! The command checks everything that can be checked without a server. Then it starts itself again in a
//! sandbox without a network, where the copy is restored and used. The keys go there through a pipe. When the
//! pipe closes, the sandbox ends and its copy is removed, so nothing is left after this command was killed.
//!
//! This module has their options, output and exit codes. The steps are in [`crate`].

mod accepted_differences;
mod blueprint;
mod calendar;
mod changed_files;
mod changed_settings;
mod changes;
mod file_obstacles;
mod modes;
mod obstacles;
pub mod options;
mod platform_copy;
mod platform_runs;
mod ready;
mod restore;
mod sandbox_entrypoint;
mod sandbox_launcher;
mod scenario_run;
mod seal;
mod show_plan;
mod storage_migration;
mod twin_of_run;
mod upgrade;
mod upgrade_setup;
mod without_snapshot;

pub use blueprint::blueprint_of_snapshot;
pub use modes::rehearse;
pub use sandbox_entrypoint::sandbox;
pub use twin_of_run::read_twin;
