//! The tests of the documented command lines. The crate `cli` has the arguments.

use clap::{Args, Parser};
use vaultquake_core::cli::args::{Cli, Command};

mod tests;
