//! The options of `scenarios`.

use clap::{Args, Subcommand};
use std::path::PathBuf;

#[derive(Args)]
#[command(args_conflicts_with_subcommands = true)]
pub struct ScenariosArgs {
    /// Only scenarios with one of these words in their name, summary, tags or requirements
    pub words: Vec<String>,
    /// Only scenarios with this tag
    #[arg(long)]
    pub tag: Option<String>,
    #[command(subcommand)]
    pub command: Option<ScenariosCommand>,
}

#[derive(Subcommand)]
pub enum ScenariosCommand {
    /// Copy one into a folder, so that you can edit it; never overwrites a file
    Copy(ExportArgs),
}

#[derive(Args)]
pub struct ExportArgs {
    /// Name of a built-in scenario or suite, such as `failover/leader-kill`
    pub name: PathBuf,
    /// Folder to copy it to
    #[arg(default_value = ".")]
    pub folder: PathBuf,
    /// Copy the blueprint too; the copied scenario then refers to it by path
    #[arg(long)]
    pub with_blueprint: bool,
    /// Let the copied scenario use this blueprint file of your own
    #[arg(value_parser = super::path_parser(), long, value_name = "FILE", conflicts_with = "with_blueprint")]
    pub blueprint: Option<PathBuf>,
}
