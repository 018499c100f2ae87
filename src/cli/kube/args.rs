//! The options for clusters in Kubernetes.

use crate::cli::args::place;
use crate::cli::one_run::shell_word;
use crate::model::AttachFile;
use clap::{Args, Subcommand, ValueEnum, value_parser};
use std::path::PathBuf;

/// Where the cluster is.
#[derive(Args, Clone, Debug, Default)]
pub struct KubePlace {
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
pub struct KubeMeans {
    /// Cut pods off with Chaos Mesh, which must be installed, instead of network policies
    #[arg(long)]
    pub chaos_mesh: bool,
    /// Number of runner pods that share the reads, where one cannot send enough [default: 1]
    #[arg(long, value_name = "N", value_parser = value_parser!(u8).range(1..=i64::from(AttachFile::RUNNERS_MAX)))]
    runners: Option<u8>,
}

impl KubeMeans {
    pub fn runners(&self) -> u8 {
        self.runners.unwrap_or(1)
    }
}

/// For `run --backend kubernetes`.
#[derive(Args, Clone, Debug, Default)]
#[command(next_help_heading = "Options for --backend kubernetes")]
pub struct KubeRun {
    #[command(flatten)]
    pub place: KubePlace,
    /// File with a token for the cluster
    #[arg(value_parser = place(), long, value_name = "FILE")]
    pub token_file: Option<PathBuf>,
    /// File with the unseal keys, which restarted pods need unless they unseal themselves
    #[arg(value_parser = place(), long, value_name = "FILE")]
    pub unseal_keys_file: Option<PathBuf>,
    /// CA certificate that signed the servers' certificates
    #[arg(value_parser = place(), long, value_name = "FILE")]
    pub ca_cert: Option<PathBuf>,
    /// Host name in the servers' certificates, if it is not that of the pods
    #[arg(long, value_name = "NAME")]
    pub tls_server_name: Option<String>,
    /// The cluster_id of the cluster that may be harmed; its namespace needs a label with the same id
    #[arg(long, value_name = "ID")]
    pub disposable: Option<String>,
    /// A node of Kubernetes that may be drained, with all pods on it; can be repeated
    #[arg(long, value_name = "NODE")]
    pub drain: Vec<String>,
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
    /// Let faults delete the volumes of pods, with all data on them
    #[arg(long)]
    pub delete_volumes: bool,
    #[command(flatten)]
    pub means: KubeMeans,
    /// Where the load comes from
    #[arg(long, value_enum, default_value_t = LoadFrom::Pod)]
    pub load_from: LoadFrom,
    /// Image of the runner pod, which needs a shell [default: that of the servers]
    #[arg(long, value_name = "REF")]
    pub runner_image: Option<String>,
}

impl KubeRun {
    /// The commands that end and start a node of Kubernetes, by the names of their hooks.
    pub fn host_commands(&self) -> impl Iterator<Item = (&'static str, &String)> {
        let commands = [("lose-host", &self.lose_node), ("heal-host", &self.restore_node)];
        commands.into_iter().filter_map(|(hook, command)| Some((hook, command.as_ref()?)))
    }

    /// Whether the run was started with `--backend kubernetes`.
    pub fn is_named(&self) -> bool {
        self.place.context.is_some()
    }

    /// The options that repeat the run.
    pub fn as_typed(&self) -> String {
        self.words()
            .iter()
            .fold(" --backend kubernetes".to_owned(), |all, word| all + " " + &shell_word(word))
    }

    /// The same as arguments of a command, without the backend.
    pub fn words(&self) -> Vec<String> {
        let path = |path: &Option<PathBuf>| path.as_ref().map(|path| path.to_string_lossy().into_owned());
        let options = [
            ("context", self.place.context.clone()),
            ("namespace", self.place.namespace.clone()),
            ("statefulset", self.place.statefulset.clone()),
            ("token-file", path(&self.token_file)),
            ("unseal-keys-file", path(&self.unseal_keys_file)),
            ("ca-cert", path(&self.ca_cert)),
            ("tls-server-name", self.tls_server_name.clone()),
            ("disposable", self.disposable.clone()),
            ("to-image", self.to_image.clone()),
            ("lose-node", self.lose_node.clone()),
            ("restore-node", self.restore_node.clone()),
            ("load-from", (self.load_from == LoadFrom::Here).then(|| "here".to_owned())),
            ("runners", self.means.runners.map(|runners| runners.to_string())),
            ("runner-image", self.runner_image.clone()),
        ];
        let drain = self.drain.iter().map(|node| ("drain", Some(node.clone())));
        let given =
            options.into_iter().chain(drain).filter_map(|(name, value)| Some([format!("--{name}"), value?]));
        let flags = [("--delete-volumes", self.delete_volumes), ("--chaos-mesh", self.means.chaos_mesh)];
        let flags = flags.into_iter().filter(|(_, is_set)| *is_set).map(|(flag, _)| flag.to_owned());
        flags.chain(given.flatten()).collect()
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum LoadFrom {
    /// A pod in the namespace, which is removed afterwards
    #[default]
    Pod,
    /// This machine, which must reach the addresses of pods
    Here,
}

#[derive(Subcommand)]
pub enum KubeCommand {
    /// Show what will go wrong with a cluster, why, and the line that mends it; only reads
    Check {
        #[command(flatten)]
        place: KubePlace,
        /// Read the objects from this file instead: `kubectl get -o yaml` or `helm template`; `-` is standard input
        #[arg(value_parser = place(), long, value_name = "FILE", conflicts_with = "context")]
        file: Option<PathBuf>,
    },
    /// Remove the pods, account and network cuts that killed runs left in a namespace
    Clean {
        #[command(flatten)]
        place: KubePlace,
        /// A node that a killed run has drained, to let pods start there again; can be repeated
        #[arg(long, value_name = "NODE")]
        drain: Vec<String>,
    },
    /// Print the minimal rights that scenarios need, for `kubectl apply -f -`
    Role {
        /// Scenario files, folders, or names of built-in scenarios; without any, the rights to measure
        #[arg(value_parser = place())]
        scenarios: Vec<PathBuf>,
        #[command(flatten)]
        place: KubePlace,
        /// A node that may be drained; can be repeated
        #[arg(long, value_name = "NAME")]
        node: Vec<String>,
        #[command(flatten)]
        means: KubeMeans,
    },
}

/// A hook of an attach file, which this program runs itself.
#[derive(Args)]
pub struct KubeHook {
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
    pub image: Option<String>,
    #[arg(long)]
    pub chaos_mesh: bool,
}
