//! What runs the servers of a team, with the names that the commands of a plan need.
//!
//! `None` stands for a name that the files do not tell. A plan has a variable for it.

use crate::Product;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::BTreeMap;
use std::path::PathBuf;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Platform {
    /// Machines with SSH and systemd. The unit has the name of the product, unless another is given.
    Machines {
        unit: Option<String>,
    },
    Compose(ComposeProject),
    Kubernetes(StatefulSet),
    ScalingGroup(ScalingGroup),
    /// One for which there are no commands, as a noun phrase such as `a Nomad job`.
    Other(String),
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ComposeProject {
    /// The arguments of `-f`.
    pub files: Vec<PathBuf>,
    /// The services that run a server.
    pub services: Vec<String>,
    /// The services that pass the requests of clients on to them.
    pub balancers: Vec<String>,
    /// The services that share the network of another service, each with that service.
    #[serde(default)]
    pub sidecars: BTreeMap<String, String>,
    pub builds_image: bool,
}

impl ComposeProject {
    /// A sidecar loses its network when the container of this service stops.
    pub fn sidecars_of(&self, service: &str) -> impl Iterator<Item = &String> {
        self.sidecars.iter().filter(move |(_, of)| *of == service).map(|(sidecar, _)| sidecar)
    }

    /// The balancers that are no sidecars.
    pub fn separate_balancers(&self) -> impl Iterator<Item = &String> {
        self.balancers.iter().filter(|service| !self.sidecars.contains_key(*service))
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct StatefulSet {
    pub name: Option<String>,
    pub namespace: Option<String>,
    pub context: Option<String>,
    /// The service that gives the pods their host names.
    pub headless_service: Option<String>,
    pub container: Option<String>,
    pub image: Option<String>,
    /// The names of its `volumeClaimTemplates`.
    pub claims: Vec<String>,
    pub applier: Applier,
}

/// What brings a change of the files to Kubernetes.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Applier {
    /// A command that the files do not show.
    #[default]
    Unknown,
    Kubectl,
    Helm(HelmRelease),
    ArgoCd {
        application: Option<String>,
        namespace: Option<String>,
        syncs_itself: bool,
        /// The file of the Application, unless a controller applies it after each commit.
        #[serde(default)]
        unsynced_file: Option<PathBuf>,
    },
    /// `kind` is `helmrelease` or `kustomization`.
    Flux {
        kind: String,
        name: Option<String>,
        namespace: Option<String>,
    },
}

/// A release of an official chart.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct HelmRelease {
    pub name: Option<String>,
    pub namespace: Option<String>,
    /// The name of the chart, and the URL of its repository.
    pub chart: Option<(String, String)>,
}

/// What it takes to install a release of an official chart again. It can contain secrets, so it is never
/// stored or printed.
#[derive(Clone)]
pub struct HelmInstall {
    pub product: Product,
    pub chart_version: Option<String>,
    pub name: String,
    pub values: Value,
    /// The Secrets and ConfigMaps among the files.
    pub objects: Vec<Value>,
}

impl std::fmt::Debug for HelmInstall {
    fn fmt(&self, formatter: &mut std::fmt::Formatter) -> std::fmt::Result {
        formatter.debug_struct("HelmInstall").field("name", &self.name).finish_non_exhaustive()
    }
}

/// An auto scaling group of AWS that Terraform manages.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ScalingGroup {
    pub name: Option<String>,
    pub min_size: Option<u32>,
    pub max_size: Option<u32>,
    /// The folder of the root module.
    pub root: Option<PathBuf>,
    /// The address of the launch template in Terraform.
    pub template: Option<String>,
}

/// Where the files name the version. A new reading has shown that an edit of just these lines changes it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct VersionLines {
    /// The numbers that stand there now.
    pub written: String,
    pub lines: Vec<(PathBuf, usize)>,
}
