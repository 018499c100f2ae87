//! The login of the backup, which can work on the first day and fail later.

use crate::intake::operation_notes::{OperationNotes, Parent};
use crate::intake::shell::file_name;
use crate::intake::{Located, Operations, Role, Tree};
use crate::rules::details::TokenEnd;
use vaultquake_model::SealToken;

const RENEWALS: [&str; 4] = ["token renew", "token/renew", "renew_self", "\"token_file\""];

/// Only if a file creates every login with the right to a snapshot, and all of them end.
pub(super) fn backup_login(operations: &Operations, tree: &Tree) -> Option<Located<TokenEnd>> {
    let OperationNotes { access, created_tokens, backups, .. } = &operations.notes;
    if operations.notes.replaces_credentials {
        return None;
    }
    backups.first()?;
    let takes_snapshots = |policy: &str| {
        let rules = access.policies.get(policy.trim()).and_then(Option::as_ref);
        rules.is_some_and(|rules| rules.value.contains("sys/storage/raft/snapshot\""))
    };
    let needs_a_token = backups.iter().all(|job| !job.logs_in);
    let tokens = created_tokens
        .iter()
        .filter(|token| needs_a_token && token.policies.iter().any(|name| takes_snapshots(name)));
    let of_tokens = tokens.map(|token| {
        let value = match token.kind? {
            _ if token.parent == Parent::Revoked => TokenEnd::WithParent,
            SealToken::Limited => TokenEnd::MaximumTtl,
            SealToken::Periodic if tree.mentions_any(&RENEWALS) => return None,
            SealToken::Periodic => TokenEnd::NotRenewed,
        };
        Some(Located { value, location: token.location.clone() })
    });
    let roles = access.objects.iter().filter(|(path, options)| {
        let policies = options.get("token_policies").or(options.get("policies")).and_then(Option::as_ref);
        path.starts_with("auth/") && policies.is_some_and(|names| names.split(',').any(takes_snapshots))
    });
    let of_roles = roles.map(|(path, _)| {
        let role = operations.roles.iter().find(|role| role.name == file_name(path))?;
        let value = match role {
            Role { secret_id_ttl: Some(ttl), .. } => TokenEnd::SecretIdTtl(*ttl),
            _ => TokenEnd::SecretIdUses(role.secret_id_num_uses.filter(|uses| *uses > 1)?),
        };
        Some(Located { value, location: role.location.clone() })
    });
    of_tokens.chain(of_roles).collect::<Option<Vec<_>>>()?.pop()
}
