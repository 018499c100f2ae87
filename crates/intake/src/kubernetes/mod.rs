//! Reads a deployment in Kubernetes from the values of the official Helm charts, or from manifests.

use crate::{Kubernetes, Operations, Placed, Source, Weakness};
use vaultquake_model::error::Result;
use vaultquake_model::{Product, bail};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum KubernetesFile {
    Values,
    Manifests,
}

pub(crate) struct Chart {
    /// The server's configuration. A last source that cannot be edited has what the pod's environment adds.
    pub sources: Vec<Source>,
    pub nodes: Placed<u8>,
    pub product: Option<Product>,
    pub version: Option<String>,
    pub kubernetes: Kubernetes,
    /// Go on reading other files into it.
    pub operations: Operations,
    pub weaknesses: Vec<Weakness>,
    pub assumptions: Vec<String>,
    /// Alert rules, each as a text with `groups:`.
    pub rules: Vec<Source>,
}

pub(crate) fn kind(_: &Source) -> Option<KubernetesFile> {
    None
}

pub(crate) fn read(_: &[Source]) -> Result<Chart> {
    bail!("these files deploy no server")
}
