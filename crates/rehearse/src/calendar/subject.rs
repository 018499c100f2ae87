//! What the search for dates hands to the proofs.

use super::lease::Life;
use jiff::civil::Date;
use jiff::{SignedDuration, Timestamp};
use serde_json::Value;
use std::collections::BTreeSet;
use std::rc::Rc;
use vaultquake_model::EndingKind;
use vaultquake_model::rehearsal::{Ending, EndingCause, EndingProof, EndingUsage, utc_date};

/// Stands for the path of batch tokens, which the log does not have.
pub const BATCH_TOKENS: &str = "batch";

pub struct Found {
    pub ending: Ending,
    /// `None` if the copy cannot show it, or once it was tried.
    pub subject: Option<Subject>,
}

/// Things that agree in this are one entry, with one proof.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub struct Likeness {
    pub kind: EndingKind,
    pub path: String,
    pub usage: EndingUsage,
    /// `None` for what needs no action.
    pub end: Option<(Date, EndingCause)>,
}

impl Likeness {
    pub fn new(ending: &Ending) -> Self {
        let mut cause = ending.cause.clone();
        if let EndingCause::MaxTtl { renewed_every_s, .. } = &mut cause {
            *renewed_every_s = None;
        }
        let end = if ending.usage.is_routine() { None } else { Some((utc_date(ending.at), cause)) };
        Self { kind: ending.kind, path: ending.path.clone(), usage: ending.usage, end }
    }
}

/// What it takes to try something on the copy. Has no `Debug`, because it contains credentials.
pub enum Subject {
    Lease(Rc<Life>),
    SecretId { mount: String, store_key: String, stored_role: Rc<Value> },
    Issuing(Box<Issuing>),
    PinnedKey(PinnedKey),
    LoginCertificate { mount: String, part: LoginPart },
}

/// A request for a certificate.
pub struct Issuing {
    pub namespace: String,
    pub mount: String,
    pub path: String,
    pub role: Value,
    pub needs_csr: bool,
    pub ttl: Option<SignedDuration>,
    /// The policies of the client. Empty if none is known.
    pub policies: BTreeSet<String>,
}

/// A key of identity tokens, of which a JWT auth method has a copy.
pub struct PinnedKey {
    pub namespace: String,
    /// One that signs with it.
    pub role: String,
    pub audience: String,
    /// The mount of the auth method.
    pub mount: String,
}

/// Which certificate of a login expires.
#[derive(Clone, Copy, PartialEq)]
pub enum LoginPart {
    Authority,
    Client,
    /// That of the client, which the role trusts directly.
    Pinned,
}

impl Found {
    pub fn new(
        kind: EndingKind,
        path: &str,
        (at, cause): (Timestamp, EndingCause),
        usage: EndingUsage,
    ) -> Self {
        let proof = EndingProof::Computed { why: "it needs no action".to_owned() };
        let path = path.to_owned();
        let clients = BTreeSet::new();
        Self {
            ending: Ending { kind, path, clients, count: 1, created_at: None, at, cause, usage, proof },
            subject: None,
        }
    }

    pub fn used_by(mut self, clients: impl IntoIterator<Item = String>) -> Self {
        self.ending.clients.extend(clients);
        self
    }

    pub fn created_at(mut self, time: Timestamp) -> Self {
        self.ending.created_at = Some(time);
        self
    }

    pub fn provable(self, subject: Subject) -> Self {
        match self.ending.cause {
            _ if self.ending.usage.is_routine() => self,
            EndingCause::Uses { .. } => self.computed("it is an estimate from the rate in the audit log"),
            EndingCause::Chain { .. } => self.computed("no stand-in for the chain is tried"),
            _ => Self { subject: Some(subject), ..self },
        }
    }

    pub fn computed(mut self, reason: &str) -> Self {
        self.conclude(EndingProof::Computed { why: reason.to_owned() });
        self
    }

    pub fn conclude(&mut self, proof: EndingProof) {
        self.ending.proof = proof;
        self.subject = None;
    }
}
