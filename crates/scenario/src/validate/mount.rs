//! Checks the secret engines of a blueprint: known engines, each with the keys that it needs and no others.

use crate::error_collector::{ErrorCollector, check_all, optional};
use crate::raw::blueprint::RawMount;
use crate::spanned::{Spanned, location};
use crate::yaml::{Text, shorten};
use vaultquake_model::{DatabaseEngine, DatabaseRole, Engine, Kv, Mount, Pki, Span, Writer};

#[derive(Clone, Copy, PartialEq)]
enum MountKind {
    Kv,
    Transit,
    Pki,
    Database,
}

pub(crate) fn check(checker: &mut ErrorCollector, raw: &Spanned<Vec<RawMount>>) -> Option<Vec<Mount>> {
    let help = "the load needs a KV engine: `- { path: secret, engine: kv, version: 2 }`";
    checker.not_empty(raw, "mounts", help)?;
    checker.no_duplicates(raw.value.iter().map(|mount| &mount.path), "mount");
    let mounts = check_all(&raw.value, |mount| one(checker, mount))?;
    if !mounts.iter().any(|mount| matches!(mount.engine, Engine::Kv(_))) {
        return checker.reject(raw, "no KV engine is mounted", help);
    }
    Some(mounts)
}

fn one(checker: &mut ErrorCollector, raw: &RawMount) -> Option<Mount> {
    let path = path(checker, &raw.path);
    let kinds = [
        ("kv", MountKind::Kv),
        ("transit", MountKind::Transit),
        ("pki", MountKind::Pki),
        ("database", MountKind::Database),
    ];
    let kind = checker.one_of(&raw.engine, "engine", kinds)?;
    no_foreign_keys(checker, raw, kind);
    if let Some(empty) = raw.empty.as_ref().filter(|empty| empty.value) {
        let engine = unconfigured(checker, raw, empty, kind)?;
        return Some(Mount { path: path?, empty: true, engine });
    }
    let engine = match kind {
        MountKind::Kv => Engine::Kv(kv(checker, raw)?),
        MountKind::Transit => {
            let key = needed(checker, raw, raw.key.as_ref(), "key: my-key")?;
            Engine::Transit { key: checker.kebab_case(key, "name")? }
        }
        MountKind::Pki => Engine::Pki(pki(checker, raw)?),
        MountKind::Database => Engine::Database(database(checker, raw)?),
    };
    Some(Mount { path: path?, empty: false, engine })
}

/// An engine that is mounted but not configured. No other settings are allowed with it.
fn unconfigured(
    checker: &mut ErrorCollector,
    raw: &RawMount,
    empty: &Spanned<bool>,
    kind: MountKind,
) -> Option<Engine> {
    let engine = match kind {
        MountKind::Transit => Engine::Transit { key: String::new() },
        MountKind::Pki => Engine::Pki(Pki::default()),
        MountKind::Kv | MountKind::Database => {
            let message = format!("an engine `{}` cannot be empty", raw.engine.value);
            return checker.reject(empty, message, "only `transit` and `pki` support it; remove it");
        }
    };
    let set_up = keys_of(raw)
        .into_iter()
        .filter_map(|(key, at, of)| if of == kind { at.map(|at| (key, at)) } else { None });
    let set_up: Vec<_> = set_up.collect();
    for (key, at) in &set_up {
        let help = "remove it, or remove `empty`";
        checker.error(at, format!("`{key}` is not possible with `empty`"), help);
    }
    if set_up.is_empty() { Some(engine) } else { None }
}

fn kv(checker: &mut ErrorCollector, raw: &RawMount) -> Option<Kv> {
    let version = needed(checker, raw, raw.version.as_ref(), "version: 2");
    let version = version.and_then(|text| checker.number(text, 1..=2));
    let folders = raw.folders.as_ref().map_or(Some(Kv::folders_by_default()), |raw| folders(checker, raw));
    let writer = match &raw.writer {
        None => Some(Writer::default()),
        Some(text) => {
            checker.one_of(text, "writer", [("tenant", Writer::Tenant), ("operator", Writer::Operator)])
        }
    };
    Some(Kv { version: version?, folders: folders?, writer: writer? })
}

fn folders(checker: &mut ErrorCollector, raw: &Spanned<Vec<Text>>) -> Option<Vec<String>> {
    checker.not_empty(raw, "folders", "name at least one, such as `tenants/{tenant_id}`, or remove it")?;
    checker.no_duplicates(&raw.value, "folder");
    check_all(&raw.value, |text| folder(checker, text))
}

fn folder(checker: &mut ErrorCollector, text: &Text) -> Option<String> {
    let fine = is_path(&text.value.replace("{tenant_id}", "x"));
    if !fine {
        let help = "use letters, digits, `-` and `_`, with slashes only in between, and `{tenant_id}`, such \
                    as `production/{tenant_id}`";
        checker.error(text, format!("`{}` is not a valid folder for secrets", shorten(&text.value)), help);
    }
    if fine { Some(text.value.clone()) } else { None }
}

fn pki(checker: &mut ErrorCollector, raw: &RawMount) -> Option<Pki> {
    let ca = needed(checker, raw, raw.ca.as_ref(), "ca: { common_name: Example Root CA, ttl: 87600h }");
    let example = "role: { name: service, domain: service.example.com, ttl: 24h, max_ttl: 720h }";
    let role = needed(checker, raw, raw.role.as_ref(), example);
    let ca = &ca?.value;
    let role = &role?.value;
    let dead = "the certificate would never be valid";
    let ca_name = checker.not_blank(&ca.common_name, "name");
    let ca_ttl = checker.positive_span(&ca.ttl, dead);
    let name = checker.kebab_case(&role.name, "name");
    let domain = domain(checker, &role.domain);
    let ttl = checker.positive_span(&role.ttl, dead);
    let max_ttl = checker.positive_span(&role.max_ttl, dead);
    let ca_ttl = ca_ttl?;
    let ttl = ttl?;
    let max_ttl = max_ttl?;
    max_ttl_fits(checker, &role.max_ttl, max_ttl, ttl)?;
    Some(Pki { ca_name: ca_name?, ca_ttl, role: name?, domain: domain?, ttl, max_ttl })
}

fn database(checker: &mut ErrorCollector, raw: &RawMount) -> Option<DatabaseEngine> {
    let connection = needed(checker, raw, raw.connection.as_ref(), "connection: app-db");
    let default_ttl = needed(checker, raw, raw.default_ttl.as_ref(), "default_ttl: 1h");
    let max_ttl = needed(checker, raw, raw.max_ttl.as_ref(), "max_ttl: 24h");
    let example = "roles: [{ name: app-readonly, grants: SELECT ON ALL TABLES IN SCHEMA public }]";
    let roles = needed(checker, raw, raw.roles.as_ref(), example);
    let connection = connection?;
    let default_ttl = default_ttl?;
    let max_text = max_ttl?;
    let roles = roles?;
    let dead = "the credentials would expire immediately";
    let connection = checker.kebab_case(connection, "name");
    let default_ttl = checker.positive_span(default_ttl, dead);
    let max_ttl = checker.positive_span(max_text, dead);
    let help = "name at least one: `- { name: app-readonly, grants: SELECT ON ALL TABLES IN SCHEMA public }`";
    checker.not_empty(roles, "roles", help)?;
    checker.no_duplicates(roles.value.iter().map(|role| &role.name), "role");
    let roles = check_all(&roles.value, |role| {
        let name = checker.kebab_case(&role.name, "name");
        let grants = optional(&role.grants, |text| checker.not_blank(text, "grants"));
        Some(DatabaseRole { name: name?, grants: grants? })
    });
    let default_ttl = default_ttl?;
    let max_ttl = max_ttl?;
    max_ttl_fits(checker, max_text, max_ttl, default_ttl)?;
    Some(DatabaseEngine { connection: connection?, default_ttl, max_ttl, roles: roles? })
}

/// A required key of an engine; `example` shows how to write it.
fn needed<'r, T>(
    checker: &mut ErrorCollector,
    raw: &RawMount,
    value: Option<&'r T>,
    example: &str,
) -> Option<&'r T> {
    if value.is_none() {
        let key = example.split(':').next().unwrap_or_default();
        let message = format!("`{key}` is missing for the engine `{}`", raw.engine.value);
        checker.error(&raw.engine, message, format!("add `{example}`"));
    }
    value
}

/// The possible keys of a mount: the name, the place in the file, and the engine that supports it.
fn keys_of(raw: &RawMount) -> [(&'static str, Option<Spanned<()>>, MountKind); 10] {
    [
        ("version", location(&raw.version), MountKind::Kv),
        ("folders", location(&raw.folders), MountKind::Kv),
        ("writer", location(&raw.writer), MountKind::Kv),
        ("key", location(&raw.key), MountKind::Transit),
        ("ca", location(&raw.ca), MountKind::Pki),
        ("role", location(&raw.role), MountKind::Pki),
        ("connection", location(&raw.connection), MountKind::Database),
        ("default_ttl", location(&raw.default_ttl), MountKind::Database),
        ("max_ttl", location(&raw.max_ttl), MountKind::Database),
        ("roles", location(&raw.roles), MountKind::Database),
    ]
}

fn no_foreign_keys(checker: &mut ErrorCollector, raw: &RawMount, kind: MountKind) {
    for (key, at, of) in keys_of(raw) {
        if of != kind
            && let Some(at) = at
        {
            let message = format!("`{key}` is not supported by the engine `{}`", raw.engine.value);
            checker.error(&at, message, "remove it");
        }
    }
}

pub(crate) fn path(checker: &mut ErrorCollector, text: &Text) -> Option<String> {
    let fine = is_path(&text.value);
    if !fine {
        let help = "use letters, digits, `-` and `_`, with slashes only in between, such as `secret`";
        checker.error(text, format!("`{}` is not a valid mount path", shorten(&text.value)), help);
    }
    if fine { Some(text.value.clone()) } else { None }
}

pub(crate) fn is_path(text: &str) -> bool {
    let allowed = |c: char| c.is_ascii_alphanumeric() || "-_".contains(c);
    text.split('/').all(|part| !part.is_empty() && part.chars().all(allowed))
}

fn domain(checker: &mut ErrorCollector, text: &Text) -> Option<String> {
    let fine = is_host_name(&text.value);
    if !fine {
        let help = "use a host name in lower case, such as `service.example.com`";
        checker.error(text, format!("`{}` is not a valid host name", shorten(&text.value)), help);
    }
    if fine { Some(text.value.clone()) } else { None }
}

pub(crate) fn is_host_name(text: &str) -> bool {
    let allowed = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
    text.split('.').all(|part| !part.is_empty() && part.chars().all(allowed))
}

fn max_ttl_fits(checker: &mut ErrorCollector, text: &Text, max_ttl: Span, ttl: Span) -> Option<()> {
    if max_ttl < ttl {
        let message = format!("the maximum of {max_ttl} is shorter than the default of {ttl}");
        return checker.reject(text, message, "make it at least as long");
    }
    Some(())
}
