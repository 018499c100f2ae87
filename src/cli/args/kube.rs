//! The commands for clusters in Kubernetes.

use super::check::format_parser;
use super::path_parser;
use clap::{Args, Subcommand};
use std::path::PathBuf;
use vaultquake_driver::options::{CheckFormat, KubeCheckOptions, KubeFeatures, KubeLocation};

#[derive(Args)]
#[command(
    after_help = "Exit codes: 0 no problem · 1 an outage or a risk · 2 not everything could be read · \
                        3 no access to the cluster · 64 invalid arguments"
)]
pub struct KubeCheckArgs {
    #[command(flatten)]
    pub place: KubeLocation,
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
        place: KubeLocation,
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
        place: KubeLocation,
        /// A node that may be drained; can be repeated
        #[arg(long, value_name = "NAME")]
        node: Vec<String>,
        #[command(flatten)]
        features: KubeFeatures,
    },
}

// FORWARDER
impl From<KubeCheckArgs> for KubeCheckOptions {
    fn from(KubeCheckArgs { place, file, values, accept, format }: KubeCheckArgs) -> Self {
        Self { place, file, values, accept, format }
    }
}
