//! Turns running processes into the documented deployment: initialised, unsealed, joined, with three healthy
//! voters and with engines, policies and logins in place. Every step can be repeated, and is reported when it
//! is done.
//!
//! **Saved storage (`--reuse`).** The storage of a newly initialised first node, and its keys, can be kept in
//! the cache (modes 0700 and 0600). A later run with the same server, seal and audit devices starts from a
//! copy. The node is alone in its Raft configuration and leads at once, and the others join as usual. The
//! server's own recovery file gives the node its new address.
//!
//! * Three saved nodes would not be faster: a server that comes back waits three times as long for its first
//!   election.
//! * The journal says whether saved storage was used. `cluster.init` is then inconclusive, so a run that
//!   expects it starts from nothing.
//! * Storage with which a node does not start is removed.
//! * Reuse is not the default: the other nodes then join by a snapshot instead of the log, and no document
//!   promises anything about that.

mod audit;
mod database;
mod deployment;
mod engines;
mod generate_root;
mod hang_detection;
mod identities;
mod node_health;
mod quick_start;
mod raft_init;
mod resource_log;
pub mod restore;
mod store_cache;
mod unseal;

pub use audit::{enable_audit, enable_temporary_audit};
pub use database::{add_database_role, set_up_database, set_up_static_role};
pub use deployment::{
    Logins, apply, apply_with, choose_token_ids, login, make_operator, policy_name, tenant_id,
    tenant_policies,
};
pub use generate_root::make_root_token;
pub use identities::{Identities, remove_identities};
pub use node_health::{HEALTH_CHECK, NodeHealth, wait_for_redundancy, wait_until_healthy};
pub use quick_start::QuickStart;
pub(crate) use raft_init::Formation;
pub use raft_init::{
    Formed, Leader, Suffrage, activate, describe_joins, form, form_running, initialise_quickly, join,
    join_as, join_within, joins_by_itself,
};
pub use resource_log::{CreatedResource, ResourceLog, find_ours, is_ours, made_file, prefix_of, remove};
pub use store_cache::SavedState;
pub use unseal::unseal;

use crate::backend::ClusterError;
use vaultquake_client::ClientError;
use vaultquake_model::record::RecordError;

#[derive(Debug, thiserror::Error)]
pub enum BootstrapError {
    #[error(transparent)]
    Cluster(#[from] ClusterError),
    #[error(transparent)]
    Api(#[from] ClientError),
    #[error(transparent)]
    Record(#[from] RecordError),
    #[error("{0}")]
    WrongKeys(String),
    #[error("{0}")]
    Unexpected(String),
}

/// Receives each finished step and its duration.
pub trait Progress: Send + Sync {
    fn step(&self, step: &str, took: std::time::Duration);

    /// The first election was shorter than the configuration says.
    fn started_quickly(&self) {}

    /// The restore of a snapshot hung, and begins again.
    fn restore_hung(&self) {}
}

/// Reports nothing.
pub struct Quiet;

impl Progress for Quiet {
    fn step(&self, _: &str, _: std::time::Duration) {}
}
