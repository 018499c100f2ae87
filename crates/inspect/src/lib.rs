//! Reads a team's files and its running cluster, and says what they describe and what will go wrong.
//!
//! * [`intake`] recognises the files, and [`collect`] reads a running cluster.
//! * [`rules`] judges the facts that they found, and [`kubecheck`] judges the objects of Kubernetes.
//! * [`twin`] describes a cluster like the team's, on which any scenario can run.
//! * [`check`] and [`traffic`] are the commands of those names.
//!
//! Internal: the library is the crate `vaultquake`.

pub mod check;
pub mod collect;
pub mod intake;
pub mod kubecheck;
pub mod rules;
pub mod traffic;
pub mod twin;
