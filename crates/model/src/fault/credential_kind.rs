//! The kinds of credentials that expire or are revoked.

use serde::{Deserialize, Serialize};
use std::fmt;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Credential {
    /// The token of an AppRole login. It ends with its time to live.
    #[default]
    Token,
    /// The lease of such a token.
    Lease,
    /// A token that is renewed until the limit of its role.
    RenewedToken,
    /// A token without such a limit: it lives as long as it is renewed.
    PeriodicToken,
    /// A token with a limited number of uses.
    LimitedToken,
    /// The secret id with which a role logs in. It ends with its time to live.
    SecretId,
    /// A secret id with a limited number of logins.
    LimitedSecretId,
    /// A token that is revoked by its accessor.
    Accessor,
}

impl Credential {
    pub const ALL: [Credential; 8] = [
        Credential::Token,
        Credential::Lease,
        Credential::RenewedToken,
        Credential::PeriodicToken,
        Credential::LimitedToken,
        Credential::SecretId,
        Credential::LimitedSecretId,
        Credential::Accessor,
    ];
    /// Credentials that end by themselves.
    pub const EXPIRING: [Credential; 7] = [
        Credential::Token,
        Credential::Lease,
        Credential::RenewedToken,
        Credential::PeriodicToken,
        Credential::LimitedToken,
        Credential::SecretId,
        Credential::LimitedSecretId,
    ];
    /// Credentials that can be revoked.
    pub const REVOCABLE: [Credential; 3] = [Credential::Token, Credential::Accessor, Credential::Lease];

    pub const fn name(self) -> &'static str {
        match self {
            Credential::Token => "token",
            Credential::Lease => "lease",
            Credential::RenewedToken => "renewed-token",
            Credential::PeriodicToken => "periodic-token",
            Credential::LimitedToken => "limited-token",
            Credential::SecretId => "secret-id",
            Credential::LimitedSecretId => "limited-secret-id",
            Credential::Accessor => "accessor",
        }
    }

    /// Whether the documentation of a deployment says how long it lives.
    pub fn is_documented(self) -> bool {
        matches!(self, Credential::Token | Credential::Lease | Credential::RenewedToken)
    }
}

impl fmt::Display for Credential {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}
