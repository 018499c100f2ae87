//! What the files do to running servers from time to time: log rotation, renewals, and new machines.

use crate::intake::{Located, RotationEffect, SourceLocation};
use vaultquake_model::SealToken;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Upkeep {
    /// If there are several rotations, the one that does most harm.
    pub rotation: Option<Rotation>,
    /// `None` unless the files decide whether it ends.
    pub seal_token: Option<SealToken>,
    pub(crate) audit_files: Vec<String>,
    pub(crate) stanzas: Vec<RotationStanza>,
    pub(crate) units: Vec<UnitControl>,
    /// Each call of certbot, with the orders of its hooks.
    pub(crate) renewals: Vec<Located<Vec<Order>>>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Rotation {
    pub effect: RotationEffect,
    /// `None` if the size of the file or a global option decides.
    pub per_month: Option<f64>,
    pub location: SourceLocation,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct RotationStanza {
    pub patterns: Vec<String>,
    /// The words of each option, after the global ones.
    pub options: Vec<Vec<String>>,
    /// The orders of its scripts before and after the rotation.
    pub before: Vec<Order>,
    pub after: Vec<Order>,
    pub uncertainty: Option<&'static str>,
    /// An option for which logrotate skips the stanza.
    pub refused: Option<SourceLocation>,
    pub location: SourceLocation,
}

/// What the server's unit makes of orders.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct UnitControl {
    pub name: String,
    pub user: String,
    pub reload: Vec<Order>,
    /// The value of `Restart`.
    pub restart: String,
    pub is_uncertain: bool,
}

/// What a command tells a process.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Order {
    Known(Verb, Recipient),
    NotUnderstood,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Verb {
    Reload,
    ReloadOrRestart,
    Restart,
    Stop,
    Hangup,
    /// SIGTERM or SIGINT, after which a server exits with 0.
    Terminate,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Recipient {
    /// Without `.service`.
    Unit(String),
    Program(String),
    PidFile(String),
    MainProcess,
}
