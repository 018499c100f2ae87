//! The test of the released command lines. The crate `cli` has the arguments.

use clap::{Args, Parser};
use vaultquake_cli::args::{Cli, Command};

mod tests;
