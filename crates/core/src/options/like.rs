//! The options that name the sources of a twin.

use super::path_parser;
use clap::Args;
use serde::Serialize;
use std::path::PathBuf;

#[derive(Args, Clone, Default, Serialize)]
pub struct LikeOptions {
    /// Start a twin of your cluster, from its folder, its vaultquake.yaml, the file of `assess --collect` or
    /// a blueprint. May be repeated
    #[arg(value_parser = path_parser(), long, value_name = "PATH")]
    pub like: Vec<PathBuf>,
    /// For --like: name of the deployment, if the files have several
    #[arg(long, value_name = "NAME", requires = "like")]
    pub env: Option<String>,
}

impl LikeOptions {
    pub fn is_given(&self) -> bool {
        !self.like.is_empty()
    }
}
