//! The violations, in words.

use super::flaw::Flaw;
use crate::facts::Facts;
use crate::invariants::{line, line_at, through, violation};
use vaultquake_model::{Entry, ForeignContent, ForeignResponse, Violation, ViolationCode as Code};

/// `at` is the place of the read.
pub fn flaw(facts: &Facts, at: u32, flaw: Flaw) -> Violation {
    let read = facts.operation(at);
    let found = read.version.unwrap_or_default();
    let (code, returned, proof) = match flaw {
        Flaw::Unwritten => (Code::UnwrittenValueRead, "a value that no request sent".to_owned(), None),
        Flaw::OfAnotherKey { write } => {
            let owner = facts.operation(write).key.unwrap_or_default();
            (Code::ForeignValueRead, format!("the value of another secret, key {owner}"), Some(write))
        }
        Flaw::Rejected { write } => {
            (Code::RejectedValueRead, "the value of a rejected write".to_owned(), Some(write))
        }
        Flaw::FromTheFuture { write } => {
            (Code::UnwrittenValueRead, "a value before its write was sent".to_owned(), Some(write))
        }
        Flaw::OtherVersion { version, proof } => (
            Code::WrongVersionRead,
            format!("the value of version {version} as version {found}"),
            Some(proof),
        ),
        Flaw::VersionTooHigh { highest } => {
            let returned = format!("version {found}, but the writes so far can have made only {highest}");
            (Code::WrongVersionRead, returned, None)
        }
        Flaw::DeletedUnasked => {
            let returned = format!("version {found} as deleted, but nobody had requested a deletion");
            (Code::SecretMissing, returned, None)
        }
        Flaw::Missing { proof } => {
            (Code::SecretMissing, "404, although the node had the secret".to_owned(), Some(proof))
        }
        Flaw::Empty => (Code::EmptyResponse, "a success without the secret".to_owned(), None),
    };
    let key = read.key.unwrap_or_default();
    let summary = format!("a {} of key {key}{} returned {returned}", read.op, through(&read));
    let evidence = proof.map(|proof| line_at(facts, proof)).into_iter().chain([line(&read)]);
    violation(code, summary, evidence.collect())
}

pub fn foreign_response(entry: &Entry, response: &ForeignResponse) -> Violation {
    let (code, got) = match response.content {
        ForeignContent::Secret => (Code::ForeignValueRead, "a value that was not written to its secret"),
        ForeignContent::Role => (Code::LoginRoleChanged, "another role than before for the same role id"),
    };
    let through = response.node.as_ref().map(|node| format!(" through {node}")).unwrap_or_default();
    violation(code, format!("`{}`{through} got {got}", response.receiver), vec![line(entry)])
}
