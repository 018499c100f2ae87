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

mod key_shares;
mod lift_quotas;
mod logs_by_stage;
mod namespaces;
mod peak_memory;

mod seal;
mod secret_scan;
mod truncate_audit;

pub use background_reader::ReadSoFar;
pub use cluster::{CopiedCluster, CopyPlan, SingleNode};
pub use namespaces::NamespaceKeys;

pub(crate) use cluster::{MoreKeys, cause_of, prepare_nodes, unless_ended};
pub(crate) use key_shares::{KeyShares, try_each_share};
pub(crate) use lift_quotas::lift_quotas;
pub(crate) use truncate_audit::keep_audit_short;
