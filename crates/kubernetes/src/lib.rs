//! Clusters in Kubernetes: their API, faults of pods, and a runner pod for the load.
//!
//! * **Objects have the types of `k8s-openapi`,** whether they come from the API or from a file.
//! * **The context and the namespace are always named.** The current context of a kubeconfig is never used:
//!   it may be production.
//! * **Whatever is created carries a label,** by which it is found and removed.
//!
//! Internal: the library is the crate `vaultquake`.

pub mod api;
mod api_proxy;
pub mod application;
pub mod command;
pub mod hook;
pub mod image;
pub mod image_trial;
pub mod live_resources;
pub mod pod_hosts_file;
pub mod rbac_role;
pub mod role_manifest;
pub mod runner;
pub mod server_tls;
