//! A balancer that runs, with what serves it.

use crate::client_path::process::Process;
use crate::pods::Pods;
use std::sync::Arc;
use tokio::task::JoinSet;
use vaultquake_cluster::hosts::Relay;

/// Dropping it ends them all.
pub(in crate::client_path) struct Running {
    pub process: Process,
    /// `None` for nginx.
    pub api: Option<crate::haproxy::RuntimeApi>,
    /// Present if it stands in for a service of Kubernetes.
    pub pods: Option<Arc<Pods>>,
    pub(super) _relays: Vec<Relay>,
    pub(super) _tasks: JoinSet<()>,
}
