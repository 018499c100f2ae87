//! Requests whose responses have no body and therefore no id. Maps an operation of the history and an audit
//! entry to the same value.

use vaultquake_load::{key_of_path, key_of_value_path, verb_of_probe};
use vaultquake_model::{AuditMatch, Operation, Probe, Verb, Workload};

/// Requests with the same value cannot be distinguished.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum AuditMatchKey {
    /// A deletion, undeletion or destruction of one secret.
    Removal(Workload, u32),
    /// A write to one secret in a mount of KV version 1.
    Write(u32),
    /// The revocation of a lease. The history does not contain the lease's id.
    Revocation,
    /// The revocation of all leases of one role.
    RevocationOfRole(Box<str>),
    Probe(Verb),
}

impl AuditMatchKey {
    pub fn of_operation(operation: &Operation) -> Option<Self> {
        let subject = || operation.subject.as_deref();
        match operation.op.audit_match() {
            AuditMatch::RequestId => None,
            AuditMatch::Removal => Some(Self::Removal(operation.op, operation.key?)),
            AuditMatch::WrittenKey => Some(Self::Write(operation.key?)),
            AuditMatch::Revocation => Some(Self::Revocation),
            AuditMatch::RevokedRole => Some(Self::RevocationOfRole(subject()?.trim_end_matches('/').into())),
            AuditMatch::ProbeVerb => Some(Self::Probe(subject()?.parse::<Probe>().ok()?.verb)),
        }
    }

    /// `mount` is the mount of the load's secrets. `path` and `operation` are those of the entry.
    pub fn of_entry(mount: &str, path: &str, operation: &str) -> Option<Self> {
        if path == "sys/leases/revoke" {
            return Some(Self::Revocation);
        }
        if let Some(prefix) = path.strip_prefix("sys/leases/revoke-prefix/") {
            return Some(Self::RevocationOfRole(prefix.rsplit('/').next()?.into()));
        }
        if let Some(verb) = verb_of_probe(mount, path, operation) {
            return Some(Self::Probe(verb));
        }
        let (part, key) = key_of_path(mount, path)?;
        let removal = match (part, operation) {
            ("data", "delete") => Workload::Kv2Delete,
            ("undelete", "create" | "update") => Workload::Kv2Undelete,
            ("destroy", "create" | "update") => Workload::Kv2Destroy,
            _ => return None,
        };
        Some(Self::Removal(removal, key))
    }

    /// The same for a mount of KV version 1. The loads of such a run send no other requests without a
    /// response's body to it.
    pub fn of_entry_of_values(mount: &str, path: &str, operation: &str) -> Option<Self> {
        let key =
            if matches!(operation, "create" | "update") { key_of_value_path(mount, path) } else { None };
        key.map_or_else(|| Self::of_entry(mount, path, operation), |key| Some(Self::Write(key)))
    }

    /// Whether only tenants send such requests.
    pub fn is_of_tenants(&self) -> bool {
        matches!(self, Self::Removal(..) | Self::Write(_))
    }
}
