//! The options for clusters in Kubernetes.

use super::command_line::secret;
use super::path_parser;
use clap::{Args, ValueEnum, value_parser};
use serde::Serialize;
use std::path::PathBuf;
use vaultquake_model::AttachFile;

/// Where the cluster is.
#[derive(Args, Clone, Debug, Default, Serialize)]
pub struct KubeLocation {
    /// Context of your kubeconfig; the current one is never used
    #[arg(long, value_name = "NAME")]
    pub context: Option<String>,
    /// Namespace of the cluster
    #[arg(long, value_name = "NAME")]
    pub namespace: Option<String>,
    /// StatefulSet of the servers [default: the only one with Vault or OpenBao]
    #[arg(long, value_name = "NAME")]
    pub statefulset: Option<String>,
}

/// The options that change which rights a run needs.
#[derive(Args, Clone, Debug, Default, Serialize)]
pub struct KubeFeatures {
    /// Cut pods off with Chaos Mesh, which must be installed, instead of network policies
    #[arg(long)]
    pub chaos_mesh: bool,
    /// Number of runner pods that share the reads, where one cannot send enough [default: 1]
    #[arg(long, value_name = "N", value_parser = value_parser!(u8).range(1..=i64::from(AttachFile::RUNNERS_MAX)))]
    pub runners: Option<u8>,
}

/// For `run --backend kubernetes`.
#[derive(Args, Clone, Debug, Default, Serialize)]
#[command(next_help_heading = "Options for --backend kubernetes")]
pub struct KubeOptions {
    #[command(flatten)]
    pub place: KubeLocation,
    /// File with a token for the cluster
    #[arg(value_parser = path_parser(), long, value_name = "FILE")]
    pub token_file: Option<PathBuf>,
    /// CA certificate that signed the servers' certificates [default: found in their pods]
    #[arg(value_parser = path_parser(), long, value_name = "FILE")]
    pub ca_cert: Option<PathBuf>,
    /// Certificate of the clients, if the servers demand one
    #[arg(value_parser = path_parser(), long, value_name = "FILE", requires = "client_key")]
    pub client_cert: Option<PathBuf>,
    /// Private key of --client-cert
    #[arg(value_parser = path_parser(), long, value_name = "FILE", requires = "client_cert")]
    pub client_key: Option<PathBuf>,
    /// Name to verify in the servers' certificates [default: one of the pods or their services]
    #[arg(long, value_name = "NAME")]
    pub tls_server_name: Option<String>,
    /// The cluster_id of the cluster that may be harmed; its namespace needs a label with the same id
    #[arg(long, value_name = "ID")]
    pub disposable: Option<String>,
    /// A node of Kubernetes that may be drained, with all pods on it; can be repeated
    #[arg(long, value_name = "NODE")]
    pub drain: Vec<String>,
    /// Let a drain evict pods of others that have emptyDir volumes, whose data is then lost
    #[arg(long, requires = "drain")]
    pub delete_emptydir_data: bool,
    /// Shell command on this machine that ends the node {node} of Kubernetes, for `lose-host`
    #[arg(long, value_name = "COMMAND", requires = "restore_node")]
    #[serde(serialize_with = "secret")]
    pub lose_node: Option<String>,
    /// Shell command on this machine that starts that node again
    #[arg(long, value_name = "COMMAND", requires = "lose_node")]
    #[serde(serialize_with = "secret")]
    pub restore_node: Option<String>,
    /// Image that upgrades install [default: the present one with the version of --to as its tag]
    #[arg(long, value_name = "REF")]
    pub to_image: Option<String>,
    /// Let faults delete the volume that holds a pod's Raft data
    #[arg(long)]
    pub delete_volumes: bool,
    #[command(flatten)]
    pub features: KubeFeatures,
    /// Where the load comes from
    #[arg(long, value_enum, default_value_t = LoadFrom::Pod)]
    pub load_from: LoadFrom,
    /// Image of the runner pod, which needs a shell [default: that of the servers]
    #[arg(long, value_name = "REF")]
    pub runner_image: Option<String>,
    /// Part of a Pod that is merged into the runner pod, as `kubectl patch` does it; its container is named
    /// `runner`
    #[arg(value_parser = path_parser(), long, value_name = "FILE")]
    pub runner_patch: Option<PathBuf>,
    /// A sentence for the report; given to the run in the runner pod
    #[arg(long = "runner-remark", hide = true)]
    pub remarks: Vec<String>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum LoadFrom {
    /// A pod in the namespace, which is removed afterwards
    #[default]
    Pod,
    /// This machine, which must reach the addresses of pods
    Here,
}

/// A hook of an attach file, which this program runs itself.
#[derive(Args)]
pub struct KubeHookOptions {
    pub hook: String,
    #[arg(long)]
    pub context: Option<String>,
    #[arg(long)]
    pub namespace: String,
    #[arg(long)]
    pub pod: String,
    #[arg(long, value_delimiter = ',')]
    pub nodes: Vec<String>,
    #[arg(long)]
    pub delete_emptydir_data: bool,
    #[arg(long)]
    pub image: Option<String>,
    #[arg(long)]
    pub chaos_mesh: bool,
}

impl KubeFeatures {
    pub fn runners(&self) -> u8 {
        self.runners.unwrap_or(1)
    }
}

impl KubeOptions {
    /// The commands that end and start a node of Kubernetes, by the names of their hooks.
    pub fn host_commands(&self) -> impl Iterator<Item = (&'static str, &String)> {
        let commands = [("lose-host", &self.lose_node), ("heal-host", &self.restore_node)];
        commands.into_iter().filter_map(|(hook, command)| Some((hook, command.as_ref()?)))
    }

    /// Whether the run was started with `--backend kubernetes`.
    pub fn is_named(&self) -> bool {
        self.place.context.is_some()
    }
}
