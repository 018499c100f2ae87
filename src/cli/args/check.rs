//! The options of `check`.

use super::path_parser;
use clap::Args;
use clap::builder::{PossibleValuesParser, TypedValueParser};
use std::path::PathBuf;
use vaultquake_driver::check_config::Code;
use vaultquake_driver::options::{CheckFormat, CheckOptions};

#[derive(Args)]
#[command(after_help = "Exit codes: 0 no error or warning · 1 an error or a warning · 64 invalid arguments")]
pub struct CheckArgs {
    /// The HCL or JSON files and the folders of one server, as it is given them with `-config`
    #[arg(value_parser = path_parser(), required = true)]
    paths: Vec<PathBuf>,
    /// Server to check for: PRODUCT@VERSION, which is never downloaded, PRODUCT for the program on PATH, or
    /// PRODUCT=/path/to/binary [default: the newest known version of the product that the files mention]
    #[arg(long)]
    server: Option<String>,
    /// Show findings with this code, but do not fail because of them
    #[arg(long, value_name = "CODE", value_delimiter = ',', hide_possible_values = true)]
    #[arg(value_parser = PossibleValuesParser::new(Code::CONFIGURATION.iter().map(|code| code.name())))]
    allow: Vec<String>,
    /// A YAML file of findings that do not count, each with a reason
    #[arg(long, value_name = "FILE", value_parser = path_parser())]
    accept: Option<PathBuf>,
    /// Output format
    #[arg(long, value_parser = format_parser(), default_value = "text")]
    format: CheckFormat,
    /// Judge only the text, and do not start the server in a sandbox
    #[arg(long)]
    text_only: bool,
}

impl From<CheckArgs> for CheckOptions {
    fn from(CheckArgs { paths, server, allow, accept, format, text_only }: CheckArgs) -> Self {
        Self { paths, server, allow, accept, format, text_only }
    }
}

pub(super) fn format_parser() -> impl TypedValueParser<Value = CheckFormat> {
    PossibleValuesParser::new(["text", "json", "sarif"]).map(|name| match name.as_str() {
        "json" => CheckFormat::Json,
        "sarif" => CheckFormat::Sarif,
        _ => CheckFormat::Text,
    })
}
