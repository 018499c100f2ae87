//! The order of the requests, so that what one of them writes does not decide the response to another.

use super::engine_requests::Objects;
use super::read_access_config::Survey;
use super::request::{Operation, Request};

/// Reads that never end, take long, or work only in the copy.
const NEVER_READ: [&str; 5] =
    ["sys/raw", "sys/monitor", "sys/pprof", "sys/storage/raft/snapshot", "sys/events/subscribe"];
/// Writes that could stop the copy, or end the tokens of all clients.
const NEVER_WRITTEN: [&str; 15] = [
    "sys/seal",
    "sys/step-down",
    "sys/storage/",
    "sys/rekey",
    "sys/rotate",
    "sys/generate-re",
    "sys/generate-root",
    "sys/replication",
    "sys/raw",
    "sys/audit/",
    "sys/quotas",
    "sys/namespaces",
    "sys/leases/revoke-",
    "sys/revoke-",
    "sys/plugins/reload",
];

/// Writes below `sys/` and `auth/token/` that change nothing for other clients.
const HARMLESS: [&str; 7] =
    ["renew", "lookup", "leases/renew", "leases/lookup", "capabilities", "tools/", "wrapping/"];

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Phase {
    Reads,
    /// Writes of secrets, and the use of keys and roles.
    Writes,
    /// Deletions of secrets.
    Deletes,
    Logins,
    /// Writes of policies, roles and mounts, which can change the response to any other request.
    Administration,
    Removals,
    /// Revocations of the clients' own tokens.
    Revocations,
}

impl Phase {
    pub fn words(self) -> &'static str {
        match self {
            Self::Reads => "reads",
            Self::Writes => "writes",
            Self::Deletes => "deletes",
            Self::Logins => "logins",
            Self::Administration => "changes of settings",
            Self::Removals => "removals",
            Self::Revocations => "revocations",
        }
    }
}

pub fn is_never_sent(request: &Request, survey: &Survey) -> bool {
    let namespace = survey.mount_of(&request.path).map_or("", |(mount, _)| &mount.namespace);
    let path = request.path.strip_prefix(namespace).unwrap_or(&request.path);
    let begins = |list: &[&str]| list.iter().any(|prefix| path.starts_with(prefix));
    match request.operation {
        Operation::Read | Operation::List => begins(&NEVER_READ),
        operation => operation.writes() && begins(&NEVER_WRITTEN),
    }
}

/// The mount and the name of the secret that a path is about, and the part before the name, such as `data`.
pub fn secret_of<'p>(path: &'p str, survey: &Survey) -> Option<(&'p str, &'p str, &'p str)> {
    let (mount, rest) = survey.mount_of(path).filter(|(mount, _)| mount.is_kv())?;
    let (part, name) = if mount.is_versioned { rest.split_once('/')? } else { ("", rest) };
    Some((&path[..mount.path.len()], name, part))
}

/// The phase of a request, and its lane. The requests of one lane are sent one after the other.
pub fn place(request: &Request, survey: &Survey, objects: &Objects) -> (Phase, Option<String>) {
    let Request { operation, path, .. } = request;
    if !operation.writes() {
        return (Phase::Reads, None);
    }
    if let Some(login) = request.before.as_ref().filter(|before| before.operation == Operation::Login) {
        return place(login, survey, objects);
    }
    if let Some((mount, name, part)) = secret_of(path, survey) {
        let deletes = *operation == Operation::Delete || ["delete", "destroy"].contains(&part);
        return (if deletes { Phase::Deletes } else { Phase::Writes }, Some(format!("{mount}{name}")));
    }
    let mount = survey.mount_of(path);
    let of_server = mount.filter(|(mount, _)| ["system", "token"].contains(&&*mount.plugin));
    let is_harmless =
        of_server.is_some_and(|(_, rest)| HARMLESS.iter().any(|prefix| rest.starts_with(prefix)));
    match operation {
        Operation::Login => {
            (Phase::Logins, Some(format!("{path} {} {}", request.body["role"], request.body["role_id"])))
        }
        Operation::Update if is_harmless => (Phase::Writes, None),
        Operation::Update if !objects.uses(path.trim_end_matches('/')).is_empty() => {
            (Phase::Writes, mount.map(|(mount, _)| mount.path.clone()))
        }
        Operation::Delete => (Phase::Removals, Some(String::new())),
        _ if path.ends_with("token/revoke-self") => (Phase::Revocations, Some(String::new())),
        _ => (Phase::Administration, Some(String::new())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::replay::engine_requests::tests::cluster;

    #[test]
    fn what_could_spoil_other_requests_comes_after_them() {
        let (survey, objects) = cluster();
        let of = |operation, path: &str| place(&Request::bare(operation, path), &survey, &objects);
        assert_eq!(of(Operation::Update, "kv/data/a/db"), (Phase::Writes, Some("kv/a/db".into())));
        assert_eq!(of(Operation::Update, "kv/destroy/a/db"), (Phase::Deletes, Some("kv/a/db".into())));
        assert_eq!(of(Operation::Update, "transit/encrypt/a").0, Phase::Writes);
        assert_eq!(of(Operation::Update, "kv/config").0, Phase::Administration);
        assert_eq!(of(Operation::Update, "sys/policies/acl/a").0, Phase::Administration);
        assert_eq!(of(Operation::Delete, "sys/mounts/kv").0, Phase::Removals);
        assert!(is_never_sent(&Request::bare(Operation::Update, "sys/seal"), &survey));
        assert!(!is_never_sent(&Request::bare(Operation::Read, "sys/seal-status"), &survey));
    }
}
