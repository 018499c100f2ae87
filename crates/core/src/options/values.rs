//! Values that several commands take.

use clap::ValueEnum;
use clap::builder::{PathBufValueParser, PossibleValuesParser, TypedValueParser};
use serde::Serialize;
use std::path::PathBuf;
use vaultquake_input::at_home;

/// The default of `--server`.
pub const DEFAULT_SERVER: &str = "openbao@2.7.2";

/// A path. With `--out=~/x` the program receives the `~`, because most shells expand it only at the start of
/// a word.
pub fn path_parser() -> impl TypedValueParser<Value = PathBuf> {
    PathBufValueParser::new().try_map(at_home)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Backend {
    /// Child processes on this machine
    Process,
    /// Containers on this machine, on a separate network
    Docker,
    /// An existing cluster, described by --cluster FILE
    Attach,
    /// An existing cluster in Kubernetes, found by --context and --namespace
    Kubernetes,
}

/// For a command that works only with these backends.
pub fn backend_parser(backends: &[Backend]) -> impl TypedValueParser<Value = Backend> + use<> {
    PossibleValuesParser::new(backends.iter().filter_map(Backend::to_possible_value))
        .try_map(|name| Backend::from_str(&name, false))
}

/// Parses the value of `--speed`.
pub fn parse_speed(text: &str) -> Result<f64, &'static str> {
    let speed = text.parse().ok().filter(|speed| (0.01..=1_000.0).contains(speed));
    speed.ok_or("write a factor from 0.01 to 1000, such as 2")
}
