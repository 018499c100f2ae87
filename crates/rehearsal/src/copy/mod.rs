//! A cluster that is the copy of another one: restored from its snapshot, opened with its keys, and then
//! given to a scenario, or looked through before and after an upgrade. Runs only in the sandbox
//! (`vaultquake_cluster::sandbox`).
//!
//! * **The snapshot goes into one node,** and two empty ones join. Restoring into a running cluster of three
//!   has failed.
//! * **Operators' ways only.** The copy opens with the operators' unseal keys, and a root token is made from
//!   them as after the loss of all tokens. Keys and tokens stay in memory.
//! * **A control restart.** Every node is restarted on the old version before anything else. What changes by
//!   that alone is not due to the upgrade.
//! * **Facts only.** The upgrade report is made from them elsewhere.

mod background_reader;
mod baseline_restart;
mod cluster;
mod generate_root;
mod hang_detection;
mod key_shares;
mod lift_quotas;
mod logs_by_stage;
mod namespaces;
mod peak_memory;
mod restore;
mod seal;
mod secret_scan;
mod truncate_audit;

pub use background_reader::ReadSoFar;
pub use baseline_restart::serve_again;
pub use cluster::{CopiedCluster, CopyPlan, Joining, Joins, SingleNode, first_end};
pub use generate_root::make_root_token;
pub use logs_by_stage::read_part;
pub use namespaces::NamespaceKeys;
pub use restore::restore;

pub(crate) use cluster::{MoreKeys, cause_of, prepare_nodes, unless_ended};
pub(crate) use key_shares::{KeyShares, try_each_share};
pub(crate) use lift_quotas::lift_quotas;
pub(crate) use restore::OPENS_WITHIN;
pub(crate) use truncate_audit::keep_audit_short;
