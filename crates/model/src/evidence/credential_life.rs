//! What is done with a credential, and what ends it.

use serde::{Deserialize, Serialize};

/// What ends a credential apart from its time to live.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum EndRule {
    #[default]
    LeftAlone,
    /// It is renewed as long as possible, but cannot live longer than this.
    RenewedUntil { max_ttl_ms: f64 },
    /// It is renewed for a while and then no longer.
    Renewed,
    /// It ends after this number of uses.
    Uses(u32),
    /// It ends when this subject is revoked, which may be the credential itself.
    RevokedWith(String),
    /// It must survive the revocation of this subject.
    Survives(String),
}

impl EndRule {
    pub(super) fn is_left_alone(&self) -> bool {
        *self == EndRule::LeftAlone
    }
}

/// An action on a credential.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CredentialAction {
    Renew,
    Use,
    Revoke,
}

/// What a database says about a user that has logged in.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DatabaseUser {
    /// The statements of a blueprint's role put the role's name here.
    pub comment: String,
    /// Whether it is a superuser, or may create roles or databases, replicate, or bypass row security.
    pub is_administrator: bool,
}
