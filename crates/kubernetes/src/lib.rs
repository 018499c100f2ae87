//! Clusters in Kubernetes: what will go wrong there, faults of pods, and a runner pod for the load.
//!
//! * **Objects are plain JSON.** So every version of the API reads the same, and so do saved manifests.
//! * **The context and the namespace are always named.** The current context of a kubeconfig is never used: it may be
//!   production.
//! * **Whatever is created carries a label,** by which it is found and removed.
//!
//! Internal: the library is the crate `vaultquake`.

pub mod api;
pub mod check;
pub mod discover_cluster;
pub mod hook;
pub mod objects;
pub mod pod_hosts_file;
pub mod rbac_role;
pub mod runner;
