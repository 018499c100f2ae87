//! Audit devices and roles, from their options, whichever tool sends them to the server.

use super::calendar::duration;
use crate::intake::{AuditDevice, FileRole, Located, Operations, Role, SourceLocation};
use std::path::Path;

pub(super) fn add_audit_device(
    kind: &str,
    file: Option<&str>,
    location: SourceLocation,
    operations: &mut Operations,
) -> Option<FileRole> {
    let value = match (kind, file) {
        ("socket", _) => AuditDevice::Socket,
        ("syslog", _) => AuditDevice::Syslog,
        ("file", Some("stdout" | "/dev/stdout" | "/dev/stderr")) => AuditDevice::Stdout,
        ("file", Some("discard" | "/dev/null")) => return None,
        ("file", file) => {
            operations.upkeep.audit_files.extend(file.map(str::to_owned));
            AuditDevice::File(file.and_then(|it| Path::new(it).parent()).unwrap_or(Path::new("")).into())
        }
        _ => return None,
    };
    let devices = operations.audit_devices.get_or_insert_default();
    // A file can be read twice: as a part of a chart, and by itself.
    let device = Located { value, location };
    if !devices.contains(&device) {
        devices.push(device);
    }
    Some(FileRole::AuditDevices)
}

/// For a role of any auth method. Batch tokens leave no lease.
pub(super) fn note_token_ttl<'t>(
    option: impl Fn(&str) -> Option<&'t str>,
    location: SourceLocation,
    operations: &mut Operations,
) -> Option<FileRole> {
    let keys =
        ["token_period", "period", "token_ttl", "ttl", "token_max_ttl", "max_ttl", "token_explicit_max_ttl"];
    let given = keys.into_iter().filter_map(&option).map(duration).collect::<Option<Vec<_>>>()?;
    let details = &mut operations.details;
    match given.into_iter().filter(|ttl| !ttl.0.is_zero()).min() {
        _ if option("token_type").is_some_and(|kind| kind.ends_with("batch")) => {}
        Some(value) if details.token_ttls.longest.as_ref().is_none_or(|known| known.value < value) => {
            details.token_ttls.longest = Some(Located { value, location });
        }
        // People, who log in through a browser, are too few to pile leases up.
        None if option("allowed_redirect_uris").is_none() => details.token_ttls.roles_without.push(location),
        _ => {}
    }
    Some(FileRole::Roles)
}

/// A later write to a role changes only the options that it has.
pub(super) fn add_role<'t>(
    name: &str,
    option: impl Fn(&str) -> Option<&'t str>,
    location: SourceLocation,
    operations: &mut Operations,
) -> FileRole {
    note_token_ttl(&option, location.clone(), operations);
    let known =
        operations.roles.iter().position(|role| role.name == name).map(|it| operations.roles.remove(it));
    if let Some(known) = known.as_ref().filter(|known| known.location != location) {
        let without_ttl = &mut operations.details.token_ttls.roles_without;
        let has_none = without_ttl.contains(&known.location);
        without_ttl.retain(|other| *other != known.location && (has_none || *other != location));
    }
    // Zero stands for the server's default, or for no limit.
    let span =
        |key: &str, known| option(key).map_or(known, |text| duration(text).filter(|span| !span.0.is_zero()));
    let known = known.as_ref();
    let uses = option("secret_id_num_uses").map(|uses| uses.parse().ok().filter(|uses| *uses > 0));
    operations.roles.push(Role {
        name: name.to_owned(),
        location,
        token_ttl: span("token_ttl", known.and_then(|role| role.token_ttl)),
        token_max_ttl: span("token_max_ttl", known.and_then(|role| role.token_max_ttl)),
        secret_id_ttl: span("secret_id_ttl", known.and_then(|role| role.secret_id_ttl)),
        secret_id_num_uses: uses.unwrap_or(known.and_then(|role| role.secret_id_num_uses)),
    });
    FileRole::Roles
}
