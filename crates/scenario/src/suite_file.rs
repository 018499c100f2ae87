//! Reads and checks suite files, and checks that the paths in them exist. Reads no scenario.

use crate::builtin;
use crate::diagnostic::FileErrors;
use crate::error_collector::{ErrorCollector, check_all, optional};
use crate::find_scenario_files::find_scenarios;
use crate::lookup_by_name::look_for;
use crate::misleading_characters::name_in_errors;
use crate::raw::suite::{RawGroup, RawSuite, RawUpgradePair};
use crate::source_file::Source;
use crate::yaml::{self, Text, shorten};
use std::path::{Path, PathBuf};
use vaultquake_model::{FailOn, Group, Span, Suite, SuiteBackend, SuitePolicy, UpgradePair};

/// A longer time is a typing mistake.
pub const SUITE_TIME_MAX: Span = Span::from_secs(24 * 3600);

/// Whether the path is a file that says `kind: suite`.
pub fn is_suite(path: &Path) -> bool {
    let kind = Source::read(path).ok().and_then(|source| yaml::declared_kind(&source));
    kind.is_some_and(|kind| kind.value == "suite")
}

/// Every included suite.
pub fn shipped_suites() -> Vec<PathBuf> {
    builtin::below(&builtin::path_of("")).into_iter().filter(|path| is_suite(path)).collect()
}

/// Reads a suite file.
///
/// # Errors
/// All errors in the suite file, without those in its scenarios.
pub fn load_suite(path: &Path) -> Result<Suite, FileErrors> {
    Ok(load_suite_and_policy(path)?.0)
}

/// The same, with how the suite is run and judged.
pub fn load_suite_and_policy(path: &Path) -> Result<(Suite, SuitePolicy), FileErrors> {
    resolve(&Source::read(path)?, Paths::LookedUp)
}

/// Like [`load_suite`], from text. `path` is named in errors. Paths are relative to its folder and are not
/// checked.
pub fn suite_from_text(path: &Path, text: &str) -> Result<Suite, FileErrors> {
    Ok(resolve(&Source::from_bytes(path, text.as_bytes().to_vec())?, Paths::AsWritten)?.0)
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Paths {
    LookedUp,
    AsWritten,
}

fn resolve(source: &Source, paths: Paths) -> Result<(Suite, SuitePolicy), FileErrors> {
    name_in_errors(source, |source| {
        let raw: RawSuite = yaml::parse_with_hints(source, crate::examples::SUITE)?;
        let mut checker = ErrorCollector::new(source);
        let suite = check(&mut checker, &raw, paths);
        let fail_on =
            optional(&raw.fail_on, |text| checker.variant(text, "value", &FailOn::ALL, FailOn::name));
        let policy = fail_on.map(|fail_on| SuitePolicy {
            fail_on: fail_on.unwrap_or_default(),
            uses_spare_time: raw.use_spare_time == Some(true),
            is_parallel: raw.parallel == Some(true),
        });
        checker.finish(suite.zip(policy))
    })
}

fn check(checker: &mut ErrorCollector, raw: &RawSuite, paths: Paths) -> Option<Suite> {
    checker.one_of(&raw.kind, "kind", [("suite", ())]);
    let name = checker.kebab_case(&raw.name, "name");
    let summary = checker.not_blank(&raw.summary, "summary");
    let within = checker.positive_span(&raw.within, "the runs of a night need time");
    if within.is_some_and(|within| within > SUITE_TIME_MAX) {
        let help = format!("at most {SUITE_TIME_MAX}");
        checker.error(&raw.within, "this is too long for a night", help);
    }
    checker.not_empty(&raw.groups, "groups", "a group is `{ name: failover, scenarios: [failover] }`");
    checker.no_duplicates(raw.groups.value.iter().map(|group| &group.value.name), "group");
    let groups = check_all(&raw.groups.value, |raw| group(checker, &raw.value, paths));
    Some(Suite { name: name?, summary: summary?, within: within?, groups: groups? })
}

fn group(checker: &mut ErrorCollector, raw: &RawGroup, paths: Paths) -> Option<Group> {
    let name = checker.kebab_case(&raw.name, "name");
    checker.not_empty(&raw.scenarios, "scenarios", "name files or folders, such as `[failover]`");
    checker.no_duplicates(&raw.scenarios.value, "path");
    let scenarios = check_all(&raw.scenarios.value, |text| path(checker, text, paths));
    let backends = match &raw.backends {
        None => Some(vec![SuiteBackend::Process]),
        Some(texts) => {
            checker.not_empty(texts, "backends", "name `process`, `docker` or both, or remove the key");
            checker.no_duplicates(&texts.value, "backend");
            let known = SuiteBackend::ALL.map(|backend| (backend.name(), backend));
            texts.value.iter().map(|text| checker.one_of(text, "backend", known)).collect()
        }
    };
    let upgrades = match &raw.upgrades {
        None => Some(Vec::new()),
        Some(pairs) => {
            let help = "name pairs such as `{ from: openbao@2.7.1, to: openbao@2.7.2 }`, or remove the key";
            checker.not_empty(pairs, "upgrades", help);
            check_all(&pairs.value, |raw| pair(checker, &raw.value))
        }
    };
    let server = match &raw.server {
        None => Some(None),
        Some(text) if raw.upgrades.is_some() => {
            checker.reject(text, "`server` cannot be combined with `upgrades`", "remove one of the two keys")
        }
        Some(text) => edition(checker, text).map(Some),
    };
    let repeat = raw.repeat.as_ref().map_or(Some(1), |text| checker.number(text, 1..=100));
    let per_night = checker.optional_number(raw.per_night.as_ref(), 1..=1000);
    Some(Group {
        name: name?,
        scenarios: scenarios?,
        backends: backends?,
        server: server?,
        upgrades: upgrades?,
        repeat: repeat?,
        a_night: per_night?,
    })
}

/// Must lead to a scenario. A renamed folder would otherwise be left out of every night unnoticed.
fn path(checker: &mut ErrorCollector, text: &Text, paths: Paths) -> Option<PathBuf> {
    let folder = checker.source.folder();
    let word = Path::new(text.value.trim());
    if paths == Paths::AsWritten {
        return Some(folder.join(word));
    }
    let found = look_for(folder, word).map_err(FileErrors::from);
    match found.and_then(|path| find_scenarios(std::slice::from_ref(&path)).map(|_| path)) {
        Ok(path) => Some(path),
        Err(errors) => {
            for error in errors.diagnostics {
                checker.error(text, format!("`{}`: {}", shorten(&text.value), error.message), error.help);
            }
            None
        }
    }
}

fn pair(checker: &mut ErrorCollector, raw: &RawUpgradePair) -> Option<UpgradePair> {
    let from = edition(checker, &raw.from);
    let to = edition(checker, &raw.to);
    if from.is_some() && from == to {
        checker.error(&raw.to, "both versions are the same", "use two different versions");
    }
    Some(UpgradePair { from: from?, to: to? })
}

fn edition(checker: &mut ErrorCollector, text: &Text) -> Option<String> {
    let word = |word: &str| {
        !word.is_empty() && word.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '.' | '-' | '+'))
    };
    let fine = text.value.split_once('@').is_some_and(|(product, version)| word(product) && word(version));
    if !fine {
        let message = format!("`{}` is not a server version", shorten(&text.value));
        checker.error(text, message, "write product and version, such as `openbao@2.7.2`");
    }
    if fine { Some(text.value.clone()) } else { None }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_keys_and_defaults_are_read_and_paths_start_at_the_folder_of_the_file() {
        let text = "kind: suite\nname: nightly\nsummary: All of it.\nwithin: 60m\ngroups:\n\
                    - { name: failover, scenarios: [failover] }\n\
                    - name: upgrades\n  scenarios: [upgrade/rolling.yaml]\n  backends: [process, docker]\n  \
                    upgrades: [{ from: openbao@2.6.1, to: openbao@2.7.2 }]\n  repeat: 2\n  a_night: 1\n";
        let suite =
            suite_from_text(Path::new("scenarios/x.yaml"), text).unwrap_or_else(|error| panic!("{error}"));
        assert_eq!(suite.within, Span::from_secs(3600));
        let [failover, upgrades] = &suite.groups[..] else { panic!("{suite:?}") };
        assert_eq!(failover.scenarios, [Path::new("scenarios/failover")]);
        assert_eq!(
            (failover.backends.as_slice(), failover.repeat, failover.a_night),
            (&[SuiteBackend::Process][..], 1, None)
        );
        assert_eq!((upgrades.backends.len(), upgrades.repeat, upgrades.a_night), (2, 2, Some(1)));
        assert_eq!(upgrades.upgrades[0].to, "openbao@2.7.2");
        assert!(is_suite(&builtin::path_of("nightly.yaml")) && !is_suite(&builtin::path_of("failover")));
    }
}
