//! The options of commands that only read an existing cluster.

use super::path_parser;
use clap::Args;
use std::path::PathBuf;

#[derive(Args)]
pub struct AttachInitOptions {
    /// API address of any unsealed node [default: VAULT_ADDR]
    #[arg(long, value_name = "URL")]
    pub addr: Option<String>,
    /// CA certificate that signed the nodes' certificates [default: VAULT_CACERT]
    #[arg(value_parser = path_parser(), long, value_name = "FILE")]
    pub ca_cert: Option<PathBuf>,
    /// File with a token; with a token, the cluster lists its nodes [default: VAULT_TOKEN, which is written
    /// to no file]
    #[arg(value_parser = path_parser(), long, value_name = "FILE")]
    pub token_file: Option<PathBuf>,
    /// File with the unseal keys, such as the saved output of `operator init`; they unseal nodes that a fault
    /// restarts
    #[arg(value_parser = path_parser(), long = "keys", value_name = "FILE")]
    pub unseal_keys_file: Option<PathBuf>,
    /// Add hooks that log in to the nodes' hosts as this user with SSH and use systemd
    #[arg(long, value_name = "NAME", conflicts_with = "docker")]
    pub ssh_user: Option<String>,
    /// File with the SSH key of this user [default: the key that SSH chooses]
    #[arg(value_parser = path_parser(), long, value_name = "FILE", requires = "ssh_user")]
    pub ssh_key: Option<PathBuf>,
    /// Add hooks for nodes that run in containers on this machine
    #[arg(long)]
    pub docker: bool,
    /// Path of the file to write
    #[arg(value_parser = path_parser(), long, default_value = "cluster.yaml", value_name = "FILE")]
    pub out: PathBuf,
}

#[derive(Args)]
pub struct ConnectionOptions {
    /// API address of any unsealed node [default: VAULT_ADDR]
    #[arg(long, value_name = "URL")]
    pub addr: Option<String>,
    /// CA certificate that signed the nodes' certificates [default: VAULT_CACERT]
    #[arg(value_parser = path_parser(), long, value_name = "FILE")]
    pub ca_cert: Option<PathBuf>,
    /// File with a token that may read everything [default: VAULT_TOKEN]
    #[arg(value_parser = path_parser(), long, value_name = "FILE")]
    pub token_file: Option<PathBuf>,
}
