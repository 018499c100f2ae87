//! What `rehearse` observes on a copy of a cluster, and its report, as plain data.

mod calendar;
mod change_account;
mod client_name;
mod client_observations;
mod client_report;
mod fingerprints;
mod kms_tunnel;
mod observations;
mod plan;
pub mod platform;
mod report;
mod restore;
mod storage_migration;
pub mod testing;

pub use calendar::*;
pub use change_account::*;
pub use client_name::*;
pub use client_observations::*;
pub use client_report::*;
pub use fingerprints::*;
pub use kms_tunnel::*;
pub use observations::*;
pub use plan::*;
pub use report::*;
pub use restore::*;
pub use storage_migration::*;
