//! The commands for clusters in Kubernetes.

use super::path_parser;
use clap::Subcommand;
use std::path::PathBuf;
use vaultquake_core::options::{KubeFeatures, KubeLocation};
use vaultquake_inspect::check::options::KubeCheckOptions;

#[derive(Subcommand)]
pub enum KubeCommand {
    /// Show what will go wrong with a cluster, why, and the line that fixes it; only reads
    Check(KubeCheckOptions),
    /// Remove the pods, account and network cuts that killed runs left in a namespace
    Clean {
        #[command(flatten)]
        location: KubeLocation,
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
        #[arg(long = "drain", value_name = "NODE")]
        node: Vec<String>,
        #[command(flatten)]
        features: KubeFeatures,
    },
}
