//! Clusters in Kubernetes: what will go wrong there, faults of pods, and a runner pod for the load.
//!
//! * **Objects are plain JSON.** So every version of the API reads the same, and so do saved manifests.
//! * **The context and the namespace are always named.** The current context of a kubeconfig is never used: it may be
//!   production.
//! * **Whatever is created carries a label,** by which it is found and removed.
//!
//! Internal: the library is the crate `vaultquake`.

pub mod addresses;
pub mod api;
pub mod check;
pub mod hook;
pub mod layout;
pub mod objects;
pub mod role;
pub mod runner;
