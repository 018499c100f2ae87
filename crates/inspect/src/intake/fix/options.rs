//! The fixes that set an option of the servers, of a client or of PostgreSQL.

use super::original::read_original;
use super::set_option::{Body, OptionToSet, set_options};
use super::{Edit, Fix, FixKind};
use crate::intake::server::NodeFiles;
use crate::intake::{Source, SourceLocation};
use vaultquake_input::Hcl;

/// The highest `performance_multiplier` that `check` does not call slow.
const MULTIPLIER_MAX: f64 = 2.0;
/// Consul refuses shorter sessions, unless its own configuration is changed.
const SESSION_SECONDS_MIN: f64 = 10.0;
/// Clients wait from 1 s to 5 min by default.
const MIN_BACKOFF_SECONDS_MAX: f64 = 5.0;
const MAX_BACKOFF_SECONDS_MAX: f64 = 300.0;

/// Changes every node or none, because the slowest may be the one that has to take over.
pub(super) fn faster_election(configurations: &[Vec<Source>]) -> Option<Fix> {
    let mut fix: Option<Fix> = None;
    for sources in configurations {
        let NodeFiles(files) = NodeFiles::parse(sources)?;
        let last = |name: &str| {
            files.iter().rev().find_map(|(source, hcl)| Some((source, blocks(hcl, name).pop()?)))
        };
        let (source, body) = last("ha_storage").or_else(|| last("storage"))?;
        let (key, value, limit) = match body.owner.key.to_ascii_lowercase().as_str() {
            "raft" => ("performance_multiplier", "1", MULTIPLIER_MAX),
            "consul" => ("session_ttl", "\"10s\"", SESSION_SECONDS_MIN),
            _ => return None,
        };
        if number(body, key).is_some_and(|current| current > 0.0 && current <= limit) {
            continue;
        }
        let of_node = fix_with(FixKind::FasterElection, source, &[OptionToSet { body, key, value }])?;
        match &mut fix {
            // Nodes may share the file.
            Some(fix) if of_node.edits.iter().all(|edit| fix.edits.contains(edit)) => {}
            Some(fix) => fix.edits.extend(of_node.edits),
            None => fix = Some(of_node),
        }
    }
    fix
}

pub(super) fn client_keeps_running(id: &str, source: &Source) -> Option<Fix> {
    let hcl = Hcl::parse(&source.text).ok()?;
    let of_templates =
        blocks(&hcl, "template_config").into_iter().map(|body| (body, "exit_on_retry_failure"));
    let of_login = login_methods(&hcl).into_iter().map(|body| (body, "exit_on_err"));
    let exits = of_templates.chain(of_login).filter(|(body, key)| body.hcl.is_on(key));
    let settings: Vec<_> = exits.map(|(body, key)| OptionToSet { body, key, value: "false" }).collect();
    fix_with(FixKind::ClientKeepsRunning(id.to_owned()), source, &settings)
}

pub(super) fn client_retries_sooner(id: &str, source: &Source) -> Option<Fix> {
    let hcl = Hcl::parse(&source.text).ok()?;
    let mut settings = Vec::new();
    for body in login_methods(&hcl) {
        for (key, value, limit) in [
            ("min_backoff", "\"1s\"", MIN_BACKOFF_SECONDS_MAX),
            ("max_backoff", "\"30s\"", MAX_BACKOFF_SECONDS_MAX),
        ] {
            if number(body, key).is_some_and(|current| current > limit) {
                settings.push(OptionToSet { body, key, value });
            }
        }
    }
    fix_with(FixKind::ClientRetriesSooner(id.to_owned()), source, &settings)
}

/// The line may be one of `postgresql.conf`, of SQL, of YAML or of a command.
pub(super) fn synchronous_commit(location: &SourceLocation) -> Option<Fix> {
    const KEY: &str = "synchronous_commit";
    let text = read_original(&location.file).ok()?;
    let line = text.lines().nth(location.line.checked_sub(1)?)?;
    let lower = line.to_ascii_lowercase();
    let separators = [' ', '\t', '=', ':', '"', '\''];
    let rest = lower.split_once(KEY)?.1.trim_start_matches(separators);
    let rest = rest.strip_prefix("to ").unwrap_or(rest).trim_start_matches(separators);
    let old = rest.split(|c: char| !c.is_ascii_alphanumeric()).next()?;
    if !matches!(old, "off" | "false" | "no" | "0") {
        return None;
    }
    // With a synchronous standby, `on` would stop every write while that standby is away.
    let has_standby = text
        .lines()
        .any(|line| line.split('#').next().is_some_and(|code| code.contains("synchronous_standby_names")));
    let new = if has_standby { "local" } else { "on" };
    let start = line.len() - rest.len();
    let inserted = vec![format!("{}{new}{}", &line[..start], &line[start + old.len()..])];
    Some(Fix {
        kind: FixKind::SynchronousCommit,
        change: format!("{KEY} = {new}"),
        location: location.clone(),
        edits: vec![Edit { file: location.file.clone(), line: location.line, removed: 1, inserted }],
    })
}

/// `None` without settings.
fn fix_with(kind: FixKind, source: &Source, settings: &[OptionToSet]) -> Option<Fix> {
    let location = settings.first()?.location(source);
    let change = settings.iter().map(OptionToSet::describe).collect::<Vec<_>>().join(", ");
    Some(Fix { kind, change, location, edits: set_options(source, settings)? })
}

fn blocks<'h>(parent: &'h Hcl, name: &str) -> Vec<Body<'h>> {
    parent.entries().into_iter().filter(|entry| entry.name() == name).flat_map(Body::all_of).collect()
}

fn login_methods(file: &Hcl) -> Vec<Body<'_>> {
    file.all("auto_auth").into_iter().flat_map(|auto_auth| blocks(auto_auth, "method")).collect()
}

/// A number, or a duration in seconds.
fn number(body: Body, key: &str) -> Option<f64> {
    body.hcl.get(key)?.seconds()
}
