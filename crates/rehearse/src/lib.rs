//! Rehearses an upgrade or a change on the copy of a cluster, from its snapshot to the sheet that says GO or
//! NO-GO.
//!
//! The modules are in the order of the flow. `run --snapshot` and `blueprint from-snapshot` share the first
//! three steps.
//!
//! 1. [`vaultquake_cluster::snapshot`] reads the file, and [`preflight`] refuses what cannot work.
//! 2. [`sandbox`] takes the job to a process without a network. Only [`kms`] can lead out of it.
//! 3. [`copy`] restores the snapshot there, and [`inventory`] reads what the copy holds.
//! 4. [`sides`] starts one node as the cluster is and one as it will be, and [`replay`] sends the requests of
//!    its clients to both. The result is a [`sides::Comparison`].
//! 5. An ordinary run upgrades the copy under load, by the timeline of [`plan`]. It ends with an
//!    inventory and the rollback. [`in_a_run`] has what the run needs of the copy.
//! 6. [`facts`] puts the results of these steps together.
//! 7. [`verdict`] turns the facts into the sheet, and [`plan`] writes down the steps that ran. They touch
//!    nothing live, and neither does [`report`], which renders both.
//! 8. [`vaultquake_cluster::sandbox::leftovers`] removes the copy.
//!
//! For `--ahead`, [`calendar`] takes the place of steps 4 to 7. For `--restore`, [`backups`] chooses the
//! snapshot, and [`restore_drill`] takes their place. For `--migrate`, [`old_store`] reads another storage,
//! and [`storage_migration`] moves it.
//!
//! [`command`] has the commands, and its module `upgrade` calls steps 4 to 7 in turn. Before that,
//! [`platform`] follows the plan on a copy of the team's Compose project or Helm release.
//!
//! Internal: the library is the crate `vaultquake`.

pub mod command;

pub mod platform;

pub mod old_store;

pub mod preflight;

pub mod kms;

pub mod wrapped_keys;

pub mod backups;

pub mod sandbox;

pub mod copy;

pub mod platform_snapshot;

pub mod inventory;

pub mod sides;

pub mod replay;

pub mod in_a_run;

pub mod facts;

pub mod verdict;

pub mod plan;

pub mod calendar;

pub mod restore_drill;

pub mod storage_migration;

pub mod report;

mod json;
