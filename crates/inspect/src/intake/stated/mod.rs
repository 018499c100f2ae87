//! Reads `vaultquake.yaml`: what a team promises, and the facts that it states.

mod entry;
mod facts;
mod schema;
mod slo_files;
mod sources;
#[cfg(test)]
mod tests;

pub use schema::promises_schema;
pub(crate) use slo_files::add_objectives;
pub use slo_files::describe_objectives;

use crate::intake::tree::{has_extension, normalised};
use crate::intake::{Event, Facts, Promises, TwinSources};
use entry::{SheetEntry, unknown_word};
use serde_json::{Map, Value};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use vaultquake_input::configcheck::nearest;
use vaultquake_input::{InputError, line_and_message, read_text};
use vaultquake_model::{Span, fits_glob};

/// A file with more keys is no sheet, and its first errors show that.
const KEYS_CHECKED_MAX: usize = 2 * KEYS.len();
const KEYS: [&str; 36] = [
    "kind",
    "slo",
    "failover",
    "read_latency",
    "rto",
    "rpo",
    "time_to_respond",
    "events_per_month",
    "server",
    "nodes",
    "non_voters",
    "zones",
    "sites",
    "storage",
    "seal",
    "config",
    "unseal",
    "restarts",
    "route",
    "audit",
    "backup_every",
    "monitoring",
    "safeguards",
    "reviewed",
    "cluster_name",
    "unseal_takes",
    "upgrade_by",
    "rewrite",
    "files",
    "record",
    "blueprint",
    "snapshot",
    "keys",
    "seal_file",
    "plugins",
    "audit_log",
];

/// The promises of a team, and the facts that override its other files.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct PromisesFile {
    pub promises: Promises,
    pub facts: Facts,
    pub twin: TwinSources,
    /// The files of one server, in the order in which it reads them.
    pub configuration_files: Vec<PathBuf>,
    /// Absolute paths of files and folders, in which `*` stands for any characters.
    reviewed: Vec<PathBuf>,
}

impl PromisesFile {
    /// Takes from `shared` what this file does not say.
    pub(crate) fn or(self, shared: Self) -> Self {
        let promises = self.promises;
        let mut other = shared.promises;
        other.events_per_month.extend(promises.events_per_month);
        Self {
            promises: Promises {
                slo_percent: promises.slo_percent.or(other.slo_percent),
                slo_file: None,
                read_latency: if promises.read_latency.is_empty() {
                    other.read_latency
                } else {
                    promises.read_latency
                },
                failover: promises.failover.or(other.failover),
                rto: promises.rto.or(other.rto),
                rpo: promises.rpo.or(other.rpo),
                time_to_respond: promises.time_to_respond.or(other.time_to_respond),
                events_per_month: other.events_per_month,
            },
            facts: self.facts.or(shared.facts),
            twin: self.twin.or(shared.twin),
            configuration_files: if self.configuration_files.is_empty() {
                shared.configuration_files
            } else {
                self.configuration_files
            },
            reviewed: [self.reviewed, shared.reviewed].concat(),
        }
    }

    /// Whether it can be assessed without any other file.
    pub(crate) fn describes_cluster(&self) -> bool {
        self.facts.storage.is_known()
            || !self.configuration_files.is_empty()
            || self.twin.snapshot.is_some()
            || self.twin.blueprint.is_some()
            || !self.twin.files.is_empty()
    }

    /// Whether `reviewed` has the path of this file. A folder or a pattern also covers files that break
    /// later.
    pub(crate) fn names_as_reviewed(&self, path: &Path) -> bool {
        self.reviewed.contains(&normalised(path))
    }

    /// Whether the user says that this file changes no fact.
    pub(crate) fn has_reviewed(&self, path: &Path) -> bool {
        let path = normalised(path);
        self.reviewed.iter().any(|pattern| {
            path.starts_with(pattern) || fits_glob(&pattern.to_string_lossy(), &path.to_string_lossy())
        })
    }
}

/// Whether a file that the user has named is meant as such a file, even if it has errors or misspelt keys.
pub fn is_promises_file(path: &Path, text: &str) -> bool {
    is_meant(path, text, true)
}

/// A file that merely lies in a folder may be that of another service or tool, so only its name or its `kind`
/// makes it ours.
pub(crate) fn is_meant(path: &Path, text: &str, is_typed: bool) -> bool {
    // A scenario may be called so too. It has a `name`.
    let is_of_other_kind = |line: &str| line.starts_with("name:") || line.starts_with("kind:");
    let has_key = |line: &str| line.split_once(':').is_some_and(|(key, _)| KEYS.contains(&key));
    let is_named =
        path.file_stem().is_some_and(|stem| stem.to_string_lossy().split('-').next() == Some("vaultquake"));
    let is_sheet = is_named && text.lines().any(has_key) || has_only_unknown_keys(path, text);
    has_promises(text, is_named || is_typed) || is_sheet && !text.lines().any(is_of_other_kind)
}

/// A `vaultquake.yaml` is the sheet even if all its keys are wrong, unless it is a pipeline, a playbook or a
/// Compose file that runs this program.
fn has_only_unknown_keys(path: &Path, text: &str) -> bool {
    const OF_OTHER_TOOLS: [&str; 7] =
        ["jobs:", "steps:", "script:", "include:", "extends:", "services:", "accept:"];
    let is_key = |line: &str| line.starts_with(char::is_alphabetic) && line.contains(':');
    let is_of_other_tool = |line: &str| OF_OTHER_TOOLS.iter().any(|key| line.trim_start().starts_with(key));
    path.file_stem().is_some_and(|stem| stem == "vaultquake")
        && has_extension(path, &["yaml", "yml"])
        && text.lines().any(is_key)
        && !text.lines().any(is_of_other_tool)
}

/// `is_expected` tells whether its name or the user suggests that it is ours.
fn has_promises(text: &str, is_expected: bool) -> bool {
    let text = text.trim_start_matches('\u{feff}');
    if !["slo", "rto", "rpo", "deployment"].iter().any(|word| text.contains(word)) {
        return false;
    }
    let word =
        |text: &str| text.split('#').next().unwrap_or_default().trim().trim_matches(['"', '\'']).into();
    let by_line = || {
        let lines = text.lines().filter(|line| !line.starts_with([' ', '\t', '#', '-']));
        lines
            .filter_map(|line| line.split_once(':'))
            .map(|pair| (word(pair.0), Value::String(word(pair.1))))
            .collect()
    };
    let in_braces =
        if text.trim_start().starts_with('{') { Some(serde_saphyr::from_str(text).ok()) } else { None };
    let keys: Map<String, Value> = in_braces.flatten().unwrap_or_else(by_line);
    let foreign = keys.keys().filter(|key| nearest(key, KEYS).is_none()).count();
    // The values of some charts have `kind: deployment` too, and may have a `server` or a `config`.
    let has_target = ["slo", "rto", "rpo"].iter().any(|key| keys.contains_key(*key));
    let has_kind = keys.get("kind").is_some_and(|kind| kind == "deployment");
    has_kind && (is_expected || has_target || 3 * foreign < keys.len())
        || is_expected && has_target && foreign == 0
}

/// # Errors
/// The file cannot be read, or it has an unknown key or a bad value.
pub fn read_promises(path: &Path) -> Result<PromisesFile, InputError> {
    from_text(path, &read_text(path)?)
}

pub(crate) fn from_text(path: &Path, text: &str) -> Result<PromisesFile, InputError> {
    let keys: Map<String, Value> = serde_saphyr::from_str(text).map_err(|error| {
        let (line, reason) = line_and_message(error);
        let reason = if reason.starts_with("duplicate mapping key") {
            "this key is set twice; keep one of the two".to_owned()
        } else {
            format!("this is not valid YAML: {reason}; write `key: value`")
        };
        InputError::at(path, line as usize, reason)
    })?;
    let file = SheetEntry { path, text, key: "", value: &Value::Object(keys) };
    from_keys(file).map_err(|first| errors_of_all_keys(file).unwrap_or(first))
}

/// Reads each key by itself, so that one error does not hide the others. They are sorted by line.
fn errors_of_all_keys(file: SheetEntry) -> Option<InputError> {
    let mut entries: Vec<_> = file.entries().take(KEYS_CHECKED_MAX).collect();
    entries.sort_by_cached_key(|entry| entry.location().line);
    let error_of = |entry: SheetEntry| {
        let alone = serde_json::json!({ entry.key: entry.value });
        from_keys(SheetEntry { value: &alone, ..file }).err()
    };
    entries.into_iter().filter_map(error_of).reduce(InputError::and)
}

fn from_keys(file: SheetEntry) -> Result<PromisesFile, InputError> {
    file.allow_only(&KEYS)?;
    if let Some(kind) = file.get("kind").filter(|kind| kind.value != "deployment") {
        return Err(kind.error("this is another kind of file; write `kind: deployment`"));
    }
    Ok(PromisesFile {
        promises: Promises {
            slo_percent: file.optional("slo", slo)?,
            slo_file: None,
            read_latency: file.optional("read_latency", read_latency)?.unwrap_or_default(),
            failover: file.optional("failover", SheetEntry::span)?,
            rto: file.optional("rto", SheetEntry::span)?,
            rpo: file.optional("rpo", SheetEntry::span)?,
            time_to_respond: file.optional("time_to_respond", SheetEntry::span)?,
            events_per_month: file.optional("events_per_month", rates)?.unwrap_or_default(),
        },
        facts: facts::facts(file)?,
        twin: TwinSources::read(file)?,
        configuration_files: file.optional("config", facts::configuration_files)?.unwrap_or_default(),
        reviewed: file.optional("reviewed", reviewed)?.unwrap_or_default(),
    })
}

fn slo(entry: SheetEntry) -> Result<f64, InputError> {
    let percent = entry.written().replace(',', ".").trim_end_matches('%').trim().parse().ok();
    // 0.9995 is meant as a ratio, and as a percentage it would be met by any deployment.
    let percent = percent.filter(|percent| *percent > 1.0 && *percent < 100.0);
    percent.ok_or_else(|| entry.must_be("a percentage above 1 and below 100; write for example `slo: 99.95`"))
}

fn read_latency(limits: SheetEntry) -> Result<BTreeMap<String, Span>, InputError> {
    let form = "a time for each percentile; write for example `read_latency: { p99: 5ms }`";
    limits.mapping(form)?.allow_only(&Promises::PERCENTILES)?;
    limits.entries().map(|limit| Ok((limit.key.to_owned(), limit.span()?))).collect()
}

fn rates(rates: SheetEntry) -> Result<BTreeMap<Event, f64>, InputError> {
    let form = "an event and a number on each line; write for example `leader-lost: 2` below it";
    let read = |entry: SheetEntry| {
        let name = entry.key;
        let event = Event::ALL.into_iter().find(|event| event.name() == name);
        let unknown = || entry.error(unknown_word("event", name, &Event::ALL.map(Event::name)));
        let bad = || entry.error(format!("`{name}` needs a number from 0; 0.25 is once in four months"));
        let rate = entry.written().parse::<f64>().ok().filter(|rate| rate.is_finite() && *rate >= 0.0);
        Ok((event.ok_or_else(unknown)?, rate.ok_or_else(bad)?))
    };
    rates.mapping(form)?.entries().map(read).collect()
}

fn reviewed(entry: SheetEntry) -> Result<Vec<PathBuf>, InputError> {
    let folder = entry.path.parent().unwrap_or(Path::new(""));
    let path = |item: SheetEntry| {
        Some(normalised(&folder.join(item.value.as_str().filter(|path| !path.is_empty())?)))
    };
    entry.items().map(|item| path(item).ok_or_else(|| entry.must_be("a list of files and folders"))).collect()
}
