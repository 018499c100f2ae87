//! The arguments for audit logs as load.

use super::path_parser;
use clap::Args;
use std::path::PathBuf;
use vaultquake_core::options::parse_speed;

#[derive(Args)]
pub struct MixArgs {
    /// Audit logs of your cluster, or folders of them
    #[arg(value_parser = path_parser(), required = true, value_name = "LOG")]
    pub logs: Vec<PathBuf>,
    /// Factor for the rates of the log
    #[arg(long, default_value = "1", value_name = "FACTOR", value_parser = parse_speed)]
    pub speed: f64,
}
