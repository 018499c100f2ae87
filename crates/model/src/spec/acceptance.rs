//! What an operator accepts in a rehearsal, by `--accept` and `--fail-on`.

use crate::fits_glob;
use serde::{Deserialize, Serialize};

/// One entry of the file that `--accept` names. In its texts, `*` stands for any characters.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Acceptance {
    pub what: Accepted,
    pub reason: String,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Accepted {
    /// All that is given must match.
    Access { access: Effect, client: Option<String>, request: Option<String>, policy: Option<String> },
    /// A mount, policy, role or secret that is gone or different, or only one setting of it.
    Gone { path: String, setting: Option<String> },
    /// An edit of a change with all that follows from it.
    Change { path: String },
    /// A difference between two versions that the rehearsal cannot decide.
    Difference { name: String },
}

impl Accepted {
    /// Whether it accepts a defect of the cluster. `*` was written for differences in responses, so the entry
    /// must begin with the name.
    pub fn names_obstacle(&self, name: &str) -> bool {
        matches!(self, Self::Difference { name: pattern } if !pattern.starts_with('*') && fits_glob(pattern, name))
    }
}

/// What a difference means for the client's access.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Effect {
    Lost,
    Gained,
    /// The response has another status, error or shape.
    Same,
}

/// An entry of `--accept`. In its patterns, `*` stands for any characters.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct AcceptedEnding {
    /// `None` accepts a gap.
    pub kind: Option<EndingKind>,
    pub path: Option<String>,
    pub client: Option<String>,
    pub reason: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum EndingKind {
    Token,
    Lease,
    SecretId,
    PkiRole,
    Issuer,
    Crl,
    LoginCertificate,
    Key,
    StaticRole,
    /// A certificate or a JWT in the configuration of a mount.
    Setting,
    Listener,
    Secret,
}

impl EndingKind {
    pub const ALL: [Self; 12] = [
        Self::Token,
        Self::Lease,
        Self::SecretId,
        Self::PkiRole,
        Self::Issuer,
        Self::Crl,
        Self::LoginCertificate,
        Self::Key,
        Self::StaticRole,
        Self::Setting,
        Self::Listener,
        Self::Secret,
    ];

    /// As JSON and the file of `--accept` have it.
    pub fn name(self) -> &'static str {
        self.labels().0
    }

    pub fn noun(self) -> &'static str {
        self.labels().1
    }

    fn labels(self) -> (&'static str, &'static str) {
        match self {
            Self::Token => ("token", "token"),
            Self::Lease => ("lease", "lease"),
            Self::SecretId => ("secret-id", "secret id"),
            Self::PkiRole => ("pki-role", "PKI role"),
            Self::Issuer => ("issuer", "issuer"),
            Self::Crl => ("crl", "CRL"),
            Self::LoginCertificate => ("login-certificate", "login certificate"),
            Self::Key => ("key", "key"),
            Self::StaticRole => ("static-role", "static role"),
            Self::Setting => ("setting", "setting"),
            Self::Listener => ("listener", "listener certificate"),
            Self::Secret => ("secret", "secret"),
        }
    }
}

/// The lists that fail the job.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct Gate {
    pub breaks: bool,
    pub gains: bool,
    pub undecided: bool,
}

impl Default for Gate {
    fn default() -> Self {
        Self { breaks: true, gains: true, undecided: true }
    }
}
