//! The objects of a cluster in Kubernetes, and the rules by which `kube check` and `assess` judge them.
//!
//! * **Objects have the types of `k8s-openapi`,** whether they come from the API or from a file.
//! * **It has no client of the API,** so it is a part of every build.

pub mod check;
pub mod installation;
pub mod manifests;
pub mod resources;
mod untyped;
