//! The options for clusters in Kubernetes.

use super::check::format_parser;
use super::path_parser;
use clap::{Args, Subcommand, ValueEnum, value_parser};
use std::path::PathBuf;
use vaultquake_driver::options::CheckFormat;
use vaultquake_model::AttachFile;

/// Where the cluster is.
#[derive(Args, Clone, Debug, Default)]
pub struct KubeLocationArgs {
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
#[derive(Args, Clone, Debug, Default)]
pub struct KubeFeatureArgs {
    /// Cut pods off with Chaos Mesh, which must be installed, instead of network policies
    #[arg(long)]
    pub chaos_mesh: bool,
    /// Number of runner pods that share the reads, where one cannot send enough [default: 1]
    #[arg(long, value_name = "N", value_parser = value_parser!(u8).range(1..=i64::from(AttachFile::RUNNERS_MAX)))]
    pub runners: Option<u8>,
}

/// For `run --backend kubernetes`.
#[derive(Args, Clone, Debug, Default)]
#[command(next_help_heading = "Options for --backend kubernetes")]
pub struct KubeRunArgs {
    #[command(flatten)]
    pub place: KubeLocationArgs,
    /// File with a token for the cluster
    #[arg(value_parser = path_parser(), long, value_name = "FILE")]
    pub token_file: Option<PathBuf>,
    /// File with the unseal keys, which restarted pods need unless they unseal themselves
    #[arg(value_parser = path_parser(), long, value_name = "FILE")]
    pub unseal_keys_file: Option<PathBuf>,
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
    /// Shell command on this machine that ends the node {node} of Kubernetes, for `lose-host`; reports show it, so it must
    /// contain no secret
    #[arg(long, value_name = "COMMAND", requires = "restore_node")]
    pub lose_node: Option<String>,
    /// Shell command on this machine that starts that node again
    #[arg(long, value_name = "COMMAND", requires = "lose_node")]
    pub restore_node: Option<String>,
    /// Image that upgrades install [default: the present one with the version of --to as its tag]
    #[arg(long, value_name = "REF")]
    pub to_image: Option<String>,
    /// Let faults delete the volume that holds a pod's Raft data
    #[arg(long)]
    pub delete_volumes: bool,
    #[command(flatten)]
    pub features: KubeFeatureArgs,
    /// Where the load comes from
    #[arg(long, value_enum, default_value_t = LoadFromArg::Pod)]
    pub load_from: LoadFromArg,
    /// Image of the runner pod, which needs a shell [default: that of the servers]
    #[arg(long, value_name = "REF")]
    pub runner_image: Option<String>,
    /// Part of a Pod that is merged into the runner pod, as `kubectl patch` does it; its container is named `runner`
    #[arg(value_parser = path_parser(), long, value_name = "FILE")]
    pub runner_patch: Option<PathBuf>,
    /// A sentence for the report; given to the run in the runner pod
    #[arg(long = "runner-remark", hide = true)]
    pub remarks: Vec<String>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum LoadFromArg {
    /// A pod in the namespace, which is removed afterwards
    #[default]
    Pod,
    /// This machine, which must reach the addresses of pods
    Here,
}

#[derive(Args)]
#[command(
    after_help = "Exit codes: 0 no problem · 1 an outage or a risk · 2 not everything could be read · \
                        3 no access to the cluster · 64 invalid arguments"
)]
pub struct KubeCheckArgs {
    #[command(flatten)]
    pub place: KubeLocationArgs,
    /// Read the objects from this file instead: `kubectl get -o yaml` or `helm template`; `-` is standard input
    #[arg(value_parser = path_parser(), long, value_name = "FILE", conflicts_with = "context")]
    pub file: Option<PathBuf>,
    /// The chart's values that the objects were made from; findings in JSON and SARIF then name its lines
    #[arg(value_parser = path_parser(), long, value_name = "FILE")]
    pub values: Option<PathBuf>,
    /// File with the findings that you accept
    #[arg(value_parser = path_parser(), long, value_name = "FILE")]
    pub accept: Option<PathBuf>,
    /// Output format
    #[arg(long, value_parser = format_parser(), default_value = "text")]
    pub format: CheckFormat,
}

#[derive(Subcommand)]
pub enum KubeCommand {
    /// Show what will go wrong with a cluster, why, and the line that mends it; only reads
    Check(KubeCheckArgs),
    /// Remove the pods, account and network cuts that killed runs left in a namespace
    Clean {
        #[command(flatten)]
        place: KubeLocationArgs,
        /// A node that a killed run has drained, to let pods start there again; can be repeated
        #[arg(long, value_name = "NODE")]
        drain: Vec<String>,
    },
    /// Print the minimal rights that scenarios need, for `kubectl apply -f -`
    Role {
        /// Scenario files, folders, or names of built-in scenarios; without any, the rights to measure
        #[arg(value_parser = path_parser())]
        scenarios: Vec<PathBuf>,
        #[command(flatten)]
        place: KubeLocationArgs,
        /// A node that may be drained; can be repeated
        #[arg(long, value_name = "NAME")]
        node: Vec<String>,
        #[command(flatten)]
        features: KubeFeatureArgs,
    },
}

/// A hook of an attach file, which this program runs itself.
#[derive(Args)]
pub struct KubeHookArgs {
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
