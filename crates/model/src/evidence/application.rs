//! What the recorder saw of an application. Its tokens and leases are numbered, and no body, header or query
//! is kept.

use crate::names::names;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ApplicationEvent {
    Started {
        during_fault: bool,
    },
    /// Vaultquake ended the process, or stopped watching it.
    Stopped,
    Exited {
        how: String,
        is_restarted: bool,
    },
    /// `count` equal requests, of which the first was sent at `sent_ms`.
    Requests {
        request: RecordedRequest,
        count: u32,
        sent_ms: f64,
    },
    Issued(IssuedCredential),
    Renewed {
        credential: u32,
        ttl_s: u32,
    },
    Revoked {
        credential: u32,
        by_fault: bool,
    },
    /// Whether Vaultquake can renew a token of its own at the application's address. Written when that
    /// changes.
    Route {
        serves: bool,
    },
    /// The application's own health check. Written when it changes.
    Health {
        passes: bool,
    },
    /// It was redirected to an address that has no recorder.
    Bypassed,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(default)]
pub struct RecordedRequest {
    /// Both are empty if the connection failed before a request.
    pub method: String,
    pub path: String,
    /// `None` without a response.
    pub status: Option<u16>,
    pub token: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub renews: Option<u32>,
}

impl RecordedRequest {
    /// A sealed node responds to requests about its state too.
    pub fn is_served(&self) -> bool {
        matches!(self.status, Some(200..300)) && !self.is_about_node()
    }

    pub fn has_failed(&self) -> bool {
        !matches!(self.status, Some(..400 | 404)) && !self.is_about_node()
    }

    pub fn is_rejected(&self) -> bool {
        matches!(self.status, Some(400 | 403))
    }

    pub fn is_about_node(&self) -> bool {
        ["sys/health", "sys/seal-status", "sys/leader", "sys/init"].contains(&&*self.path)
    }

    /// Names the paths that were rejected and never served, and says how to provide them.
    pub fn missing<'r>(requests: impl Iterator<Item = &'r Self> + Clone) -> Option<String> {
        const NAMED_MAX: usize = 5;
        let served: BTreeSet<_> = requests.clone().filter(|it| it.is_served()).map(|it| &*it.path).collect();
        let mut paths: BTreeSet<_> = requests.filter(|it| it.is_rejected()).map(|it| &*it.path).collect();
        paths.retain(|path| {
            !served.contains(path) && !path.starts_with("sys/") && !path.starts_with("auth/token/")
        });
        let first = paths.first()?;
        let help = if first.starts_with("auth/") {
            "let it log in at VQ_APPROLE_MOUNT with VAULT_ROLE_ID and VAULT_SECRET_ID, or use VAULT_TOKEN"
                .into()
        } else {
            let fields = if first.contains("/creds/") { "{}" } else { "{ FIELD: VALUE }" };
            format!("write `{first}: {fields}` into a file, and name it with --app-secrets or `secrets`")
        };
        let more = if paths.len() > NAMED_MAX {
            format!(" and {} more", paths.len() - NAMED_MAX)
        } else {
            String::new()
        };
        let named = paths.iter().copied().take(NAMED_MAX).collect::<Vec<_>>().join(", ");
        Some(format!("the server rejected every request to {named}{more}: {help}"))
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct IssuedCredential {
    pub number: u32,
    pub kind: HeldKind,
    /// The path that issues it, or [`Self::GIVEN`].
    pub source: String,
    pub ttl_s: u32,
    /// For a lease: the token with which it ends.
    pub token: Option<u32>,
    pub database_user: Option<String>,
}

impl IssuedCredential {
    /// The source of a token for which the application did not log in.
    pub const GIVEN: &str = "VAULT_TOKEN";

    pub fn is_of_login(&self) -> bool {
        self.kind == HeldKind::Token && self.source != Self::GIVEN
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum HeldKind {
    Token,
    Lease,
}

impl HeldKind {
    names!(Token = "token", Lease = "lease");
}

/// The tokens or leases that one application got from one path, for the timeline of a report.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct CredentialLane {
    pub application: String,
    pub kind: HeldKind,
    pub source: String,
    /// From each issue to its end.
    pub held_ms: Vec<(f64, f64)>,
    /// The times in which the application ran without one, and had not revoked it.
    pub lapses_ms: Vec<(f64, f64)>,
    pub renewed_ms: Vec<f64>,
    pub failed_ms: Vec<f64>,
}
