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
        Flaw::DeletionIgnored { deletion } => {
            let removal = facts.operation(deletion);
            let returned =
                format!("version {found} after a {}{} had been acknowledged", removal.op, through(&removal));
            (Code::DeletionIgnored, returned, Some(deletion))
        }
        Flaw::UndeletionIgnored { undeletion } => {
            let through = through(&facts.operation(undeletion));
            let returned =
                format!("version {found} as deleted after a kv2.undelete{through} had been acknowledged");
            (Code::UndeletionIgnored, returned, Some(undeletion))
        }
        Flaw::Deleted { deletion } => {
            let removal = facts.operation(deletion);
            let later_s = (read.sent_ms() - removal.done_ms()) / 1e3;
            let returned =
                format!("version {found}, {later_s:.0} s after a {} had been acknowledged", removal.op);
            (Code::DeletedVersionRead, returned, Some(deletion))
        }
    };
    let key = read.key.unwrap_or_default();
    let summary = format!("a {} of key {key}{} returned {returned}", read.op, through(&read));
    let evidence = proof.map(|proof| line_at(facts, proof)).into_iter().chain([line(&read)]);
    violation(code, summary, evidence.collect())
}

pub fn foreign_response(facts: &Facts, entry: &Entry, response: &ForeignResponse) -> Violation {
    use ForeignContent::*;
    let (code, got) = match response.content {
        Secret => (Code::ForeignValueRead, "a value that was not written to its secret".to_owned()),
        Role => (Code::LoginRoleChanged, "another role than before for the same role id".to_owned()),
        NotDenied { status, expected } => {
            (Code::DeniedRequestServed, format!("{status} instead of {expected}"))
        }
        RootToken => (Code::LoginWrongPolicies, "a root token, or the operator's token".to_owned()),
        Policies { extra, missing } => (
            Code::LoginWrongPolicies,
            format!("a token with other policies than its role has ({extra} added, {missing} missing)"),
        ),
        NoTtl => (Code::LoginWrongTtl, "a token that never expires".to_owned()),
        LongerTtl { ttl_s, allowed_s } => (
            Code::LoginWrongTtl,
            format!("a token with a TTL of {ttl_s} s, but its role allows {allowed_s} s"),
        ),
        ShortenedTtl { ttl_s, left_s } => {
            (Code::LoginWrongTtl, format!("a TTL of {ttl_s} s for a token that had {left_s} s left"))
        }
        UnknownToken => (Code::LoginWrongToken, "a token that the leader does not know".to_owned()),
        UnderstatedToken => (
            Code::LoginWrongToken,
            "a token with more policies or a longer TTL than the login said".to_owned(),
        ),
        PrivateKey => (Code::CertificateWrongKey, "a certificate without its own private key".to_owned()),
        NameOfOtherFolder => {
            (Code::ForeignMetadataRead, "a list with the name of a secret from another folder".to_owned())
        }
        UnknownName => (Code::ForeignMetadataRead, "a list with a name that nobody wrote there".to_owned()),
        Description => {
            (Code::ForeignMetadataRead, "metadata or subkeys of another secret, or with a value".to_owned())
        }
        NoSecret => (Code::EmptyResponse, "a response or a file without its secret".to_owned()),
    };
    let scenario = &facts.run.info.scenario;
    let load = response.load.map(usize::from).filter(|load| *load < scenario.load.len());
    let receiver = load.map_or_else(|| response.receiver.clone(), |load| scenario.operation_name(load));
    let through = response.node.as_ref().map(|node| format!(" through {node}")).unwrap_or_default();
    let opening =
        if code == Code::DeniedRequestServed { "a request that must be denied was served: " } else { "" };
    violation(code, format!("{opening}`{receiver}`{through} got {got}"), vec![line(entry)])
}
