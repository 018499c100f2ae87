//! What a trial needs from the machine, which the rules themselves never touch.

use serde::{Deserialize, Serialize};
use std::path::{Path, PathBuf};

/// Where the stand-ins expect the files of a start in the sandbox.
pub const FOLDER: &str = "/trial";
pub const CERTIFICATE: &str = "/trial/stand-in.pem";
pub const KEY: &str = "/trial/stand-in.key";
/// A listener without TLS that every start has in addition, so that the server can be initialised.
pub const CONTROL_ADDRESS: &str = "127.0.0.1:61200";

pub trait Host {
    /// Starts the server in an empty sandbox, and ends it again.
    fn start(&self, start: &Start) -> Outcome;
    fn has_folder(&self, path: &Path) -> bool;
    /// Whether a server could read this certificate or key, without a passphrase.
    fn has_file(&self, path: &Path) -> bool;
}

/// Has no `Debug`, because the texts may hold secrets.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Start {
    /// The configuration files, each with its path in the sandbox.
    pub files: Vec<(String, String)>,
    pub variables: Vec<(String, String)>,
    /// Files of this machine, each with its path in the sandbox.
    pub shown: Vec<(PathBuf, PathBuf)>,
    /// Whether a server that has started is also initialised and unsealed.
    pub unseals: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Outcome {
    Accepted,
    /// The server ended by itself, or responded with an error. The message may quote values.
    Refused {
        has_started: bool,
        message: String,
    },
    /// The sandbox or the machine failed, which shows nothing about the configuration.
    Undecided(String),
}
