//! What the recorder saw of an application. Its tokens and leases are numbered, and no body, header or query
//! is kept.

use crate::names::names;
use crate::{FaultKind, Target};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fmt;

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
    /// A run of a job has ended by itself.
    JobEnded {
        how: String,
        has_succeeded: bool,
    },
    /// `count` equal requests, of which the first was sent at `sent_ms`.
    Requests {
        request: RecordedRequest,
        count: u32,
        sent_ms: f64,
    },
    /// Written once for each distinct refusal in a process.
    Refused(Refusal),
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
    /// Its output contains one of its tokens, or its secret id. Written once.
    CredentialInOutput,
    /// All of its output has been searched for them.
    OutputSearched,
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
    /// Whether it was sent while the application answered its health check.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_during_probe: bool,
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

    pub fn is_redirected(&self) -> bool {
        matches!(self.status, Some(300..400))
    }

    pub fn is_login(&self) -> bool {
        self.path.starts_with("auth/") && self.path.split('/').skip(2).any(|part| part == "login")
    }

    /// The first part of its path, if that is a secrets engine. The rest may depend on the application's own
    /// users.
    pub fn mount(&self) -> Option<&str> {
        self.path.split('/').next().filter(|first| !["", "sys", "auth"].contains(first))
    }

    pub fn is_about_node(&self) -> bool {
        ["sys/health", "sys/seal-status", "sys/leader", "sys/init"].contains(&&*self.path)
    }

    /// Names the paths of secrets that were rejected and never served, and says how to provide them.
    pub fn missing<'r>(requests: impl Iterator<Item = &'r Self> + Clone) -> Option<String> {
        const NAMED_MAX: usize = 5;
        let served: BTreeSet<_> = requests.clone().filter(|it| it.is_served()).map(|it| &*it.path).collect();
        let mut paths: BTreeSet<_> =
            requests.clone().filter(|it| it.is_rejected()).map(|it| &*it.path).collect();
        paths
            .retain(|path| !served.contains(path) && !path.starts_with("sys/") && !path.starts_with("auth/"));
        let first = paths.first()?;
        let is_role = ["/creds/", "/issue/", "/sign/", "crypt/"].iter().any(|part| first.contains(part));
        let fields = if is_role { "{}" } else { "{ FIELD: VALUE }" };
        let is_denied = requests.into_iter().any(|it| it.path == *first && it.status == Some(403));
        let help = if is_denied {
            format!("write `{first}: {fields}` into a file, and name it with --app-secrets or `secrets`")
        } else {
            "they were allowed but invalid (status 400), and the application may have logged why".into()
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

/// A login or a renewal of a token that the server refused.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Refusal {
    pub path: String,
    pub status: u16,
    /// The server's words, without any value of the request that could be a secret.
    pub error: String,
    /// With the way out, if the recorder knows it.
    pub cause: Option<String>,
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} returned {} \"{}\"", self.path, self.status, self.error)?;
        match &self.cause {
            Some(cause) => write!(f, ", because {cause}"),
            None => Ok(()),
        }
    }
}

/// A step of the timeline that was not injected, because it could not have affected any application.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct LeftOutFault {
    pub fault: String,
    pub kind: FaultKind,
    pub target: Target,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct IssuedCredential {
    pub number: u32,
    pub kind: HeldKind,
    /// The path that issues it, or [`Self::GIVEN`].
    pub source: String,
    pub ttl_s: u32,
    /// For a lease or a certificate: the token that requested it. Only a lease ends with that token.
    pub token: Option<u32>,
    pub database_user: Option<String>,
}

impl IssuedCredential {
    /// The source of a token for which the application did not log in.
    pub const GIVEN: &str = "VAULT_TOKEN";

    /// Whether it is too young at this age to need a renewal or a replacement.
    pub fn is_fresh(&self, age_ms: f64) -> bool {
        age_ms < f64::from(self.ttl_s) * 1e3 / 10.0
    }

    /// The number of the token whose end is its end too.
    pub fn ends_with(&self) -> Option<u32> {
        if self.kind == HeldKind::Lease { self.token } else { None }
    }

    pub fn is_of_login(&self) -> bool {
        self.kind == HeldKind::Token && self.source != Self::GIVEN
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum HeldKind {
    Token,
    Lease,
    Certificate,
}

impl HeldKind {
    names!(Token = "token", Lease = "lease", Certificate = "certificate");
}

/// The credentials that one application got from one path, for the timeline of a report.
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
