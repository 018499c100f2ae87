//! The commands of the core as users type them. The whole binary adds those of the tools.

pub mod help;
mod scenarios;

pub use scenarios::{ExportArgs, ScenariosArgs, ScenariosCommand};

use crate::options::{RunOptions, ShrinkOptions, path_parser};
use clap::{ArgAction, Parser, Subcommand};
use std::path::PathBuf;

/// Tests whether a HashiCorp Vault or OpenBao cluster survives failures, and reports what held.
#[derive(Parser)]
#[command(name = "vaultquake", version, propagate_version = true, max_term_width = 100)]
pub struct Cli<C: Subcommand> {
    #[command(subcommand)]
    pub command: C,
    /// Show each step when it begins, on standard error; -vv also shows requests, without secrets
    #[arg(short, long, global = true, action = ArgAction::Count, display_order = 900)]
    pub verbose: u8,
}

#[derive(Subcommand)]
pub enum CoreCommand {
    /// Run scenarios on a real cluster under load, and judge them
    Run(Box<RunOptions>),
    /// List the built-in scenarios and their requirements; `copy` writes one to edit
    Scenarios(ScenariosArgs),
    /// Judge a saved run again, without a cluster (writes recheck.json)
    Recheck {
        /// A run folder
        #[arg(value_parser = path_parser())]
        run: PathBuf,
    },
    /// Show the result of a saved run, also an unfinished one, and write its reports again
    Report {
        /// A run folder
        #[arg(value_parser = path_parser())]
        run: PathBuf,
    },
    /// Find the smallest schedule with which a failed random run still fails
    Shrink(ShrinkOptions),
    /// Sends a share of the reads for the run that has started it
    #[command(hide = true)]
    RemoteRunner {
        /// Attach file with the addresses as this machine reaches them; its token is not read
        #[arg(long, value_name = "FILE")]
        cluster: PathBuf,
    },
    /// Heals the cluster if the harness dies; started by the attach backend
    #[command(hide = true)]
    Watchdog { run: PathBuf },
    /// Disturbs the network namespace that it runs in, as its standard input says; started by backends that
    /// need it
    #[command(hide = true)]
    LinkAgent,
}
