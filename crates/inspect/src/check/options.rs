//! The options of `check` and `kube check`.

use clap::builder::PossibleValuesParser;
use clap::{Args, ValueEnum};
use std::path::PathBuf;
use vaultquake_core::options::{KubeLocation, path_parser};
use vaultquake_input::configcheck::Code;

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum CheckFormat {
    Text,
    Json,
    Sarif,
}

#[derive(Args)]
#[command(after_help = "Exit codes: 0 no error or warning · 1 an error or a warning · 64 invalid arguments")]
pub struct CheckOptions {
    /// The HCL or JSON files and the folders of one server, as it is given them with `-config`
    #[arg(value_parser = path_parser(), required = true)]
    pub paths: Vec<PathBuf>,
    /// Server to check for: PRODUCT@VERSION, which is never downloaded, PRODUCT for the program on PATH, or
    /// PRODUCT=/path/to/binary [default: the newest known version of the product that the files mention]
    #[arg(long)]
    pub server: Option<String>,
    /// Show findings with this code, but do not fail because of them
    #[arg(long, value_name = "CODE", value_delimiter = ',', hide_possible_values = true)]
    #[arg(value_parser = PossibleValuesParser::new(Code::CONFIGURATION.iter().map(|code| code.name())))]
    pub allow: Vec<String>,
    /// A YAML file of findings that do not count, each with a reason
    #[arg(long, value_name = "FILE", value_parser = path_parser())]
    pub accept: Option<PathBuf>,
    /// Output format
    #[arg(long, value_enum, default_value = "text")]
    pub format: CheckFormat,
    /// Judge only the text, and do not start the server in a sandbox
    #[arg(long)]
    pub text_only: bool,
}

#[derive(Args)]
#[command(after_help = "Exit codes: 0 no problem · 1 an outage or a risk · 2 not everything could be read \
                        · 3 no access to the cluster · 64 invalid arguments")]
pub struct KubeCheckOptions {
    #[command(flatten)]
    pub location: KubeLocation,
    /// Read the objects from this file instead: `kubectl get -o yaml` or `helm template`; `-` is standard
    /// input
    #[arg(value_parser = path_parser(), long, value_name = "FILE", conflicts_with = "context")]
    pub file: Option<PathBuf>,
    /// The chart's values that the objects were made from; findings in JSON and SARIF then name its lines
    #[arg(value_parser = path_parser(), long, value_name = "FILE")]
    pub values: Option<PathBuf>,
    /// File with the findings that you accept
    #[arg(value_parser = path_parser(), long, value_name = "FILE")]
    pub accept: Option<PathBuf>,
    /// Output format
    #[arg(long, value_enum, default_value = "text")]
    pub format: CheckFormat,
}
