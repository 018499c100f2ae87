//! What `rehearse` observes on a copy of a cluster, and its report.

pub(crate) mod calendar;
pub(crate) mod change_account;
pub(crate) mod client_name;
pub(crate) mod client_observations;
pub(crate) mod client_report;
pub(crate) mod inventory;
pub(crate) mod kms_tunnel;
pub(crate) mod observations;
pub(crate) mod plan;
pub mod platform;
pub(crate) mod report;
pub(crate) mod restore;
pub(crate) mod storage_migration;
