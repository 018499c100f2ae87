//! Checks the rules of the architecture that Cargo cannot enforce: no cycles between the modules of a crate,
//! no access to live systems in code that judges runs, and a few rules for every file.

mod core_alone;
mod import_cycles;
mod plain_rust;
mod redirects;

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

/// Crates and modules that only work on saved data, and the modules in them that read it.
const PURE: [&str; 7] = [
    "judge",
    "rehearse::verdict",
    "rehearse::report",
    "report",
    "model",
    "input::configcheck",
    "inspect::kubecheck",
];
const READERS: [&str; 2] = ["model::record", "model::secret_scan"];
const LIVE: [&str; 7] =
    ["std::net", "std::process", "std::thread", "std::fs", "Instant", "SystemTime", "Timestamp::now"];

/// Banned calls, each with its replacement.
const BANNED: [(&str, &str); 5] = [
    (concat!("tod", "o!("), "finish it, or leave it out"),
    (concat!("unimplement", "ed!("), "finish it, or leave it out"),
    (concat!("db", "g!("), "write to the journal, or print what a person needs"),
    (concat!("#[ign", "ore"), "skip by name, with the reason"),
    (concat!("serde_", "yaml"), "serde-saphyr"),
];

const LINES_MAX: usize = 600;

/// Libraries that only one module may use. Other modules use that module's own types.
const ONLY_IN: [(&str, &str); 2] =
    [("bollard", "docker::engine"), ("tokio_postgres", "cluster::services::postgres")];

fn sources(folder: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in fs::read_dir(folder).unwrap_or_else(|error| panic!("{}: {error}", folder.display())) {
        let path = entry.unwrap().path();
        if path.is_dir() {
            found.extend(sources(&path));
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            found.push(path);
        }
    }
    found.sort();
    found
}

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// The `src` folder of each crate, by the crate's name.
fn crates() -> BTreeMap<String, PathBuf> {
    let mut found = BTreeMap::from([("vaultquake".to_owned(), root().join("src"))]);
    for entry in fs::read_dir(root().join("crates")).unwrap() {
        let entry = entry.unwrap();
        found.insert(entry.file_name().to_string_lossy().into_owned(), entry.path().join("src"));
    }
    found
}

struct Source {
    /// Such as `run::fault::kill`.
    module: String,
    path: PathBuf,
    /// The code without its unit tests.
    code: String,
}

impl Source {
    fn is_in(&self, module: &str) -> bool {
        format!("{}::", self.module).starts_with(&format!("{module}::"))
    }
}

fn code() -> Vec<Source> {
    let mut all = Vec::new();
    for (of_crate, src) in crates() {
        for path in sources(&src) {
            let relative = path.strip_prefix(&src).unwrap().with_extension("");
            let segments = relative.iter().map(|segment| segment.to_str().unwrap());
            let segments: Vec<_> = segments.filter(|segment| !["lib", "mod"].contains(segment)).collect();
            if segments.iter().any(|segment| segment.ends_with("tests") || *segment == "testing") {
                continue;
            }
            let text = fs::read_to_string(&path).unwrap();
            let code = text.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default().to_owned();
            let module = [vec![of_crate.as_str()], segments].concat().join("::");
            all.push(Source { module, path, code });
        }
    }
    all
}

/// Whether the line contains `word` as a whole word.
fn has_word(line: &str, word: &str) -> bool {
    let part_of_a_name = |c: char| c.is_alphanumeric() || c == '_';
    line.match_indices(word).any(|(at, _)| {
        !line[..at].ends_with(part_of_a_name) && !line[at + word.len()..].starts_with(part_of_a_name)
    })
}

#[test]
fn some_libraries_are_used_in_one_module_only() {
    let mut wrong = Vec::new();
    for source in code() {
        for (name, home) in ONLY_IN {
            if !source.is_in(home) && source.code.lines().any(|line| has_word(line, name)) {
                wrong.push(format!("{}: `{name}` is only for `{home}`", source.path.display()));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn judging_and_reporting_touch_nothing_live() {
    let mut wrong = Vec::new();
    for source in code() {
        let is_in = |module: &&str| source.is_in(module);
        if PURE.iter().any(is_in) && !READERS.iter().any(is_in) {
            let uses: Vec<_> =
                source.code.lines().filter(|line| !line.trim_start().starts_with("//")).collect();
            let live = LIVE.iter().filter(|live| uses.iter().any(|line| has_word(line, live)));
            wrong.extend(live.map(|live| format!("{}: uses {live}", source.path.display())));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// A skipped field would be missing in the sandbox, where the run would then differ without a word.
#[test]
fn no_field_of_a_scenario_is_always_skipped() {
    let spec: Vec<_> = code().into_iter().filter(|source| source.is_in("model::spec")).collect();
    assert!(!spec.is_empty());
    for Source { path, code, .. } in spec {
        let skips = |line: &str| has_word(line, "skip") || has_word(line, "skip_serializing");
        let skipped = code.lines().find(|line| line.contains("#[serde(") && skips(line));
        assert_eq!(skipped, None, "{}: use `is_unstored`", path.display());
    }
}

/// Its crate is live, so Cargo does not keep clients and servers away from it.
#[test]
fn the_verdict_of_a_rehearsal_uses_only_the_model() {
    let verdict: Vec<_> = code().into_iter().filter(|source| source.is_in("rehearse::verdict")).collect();
    assert!(!verdict.is_empty());
    for Source { path, code, .. } in verdict {
        let code = code.replace("vaultquake_model", "");
        let parent = if path.ends_with("mod.rs") { "super::" } else { "super::super" };
        for live in ["vaultquake_", "crate::", parent, "tokio", "reqwest", "rustix", "tempfile"] {
            assert!(!code.contains(live), "{}: uses {live}", path.display());
        }
    }
}

#[test]
fn files_begin_with_their_purpose_stay_small_and_use_no_banned_call() {
    let mut wrong = Vec::new();
    let folders = ["tests", "benches", "examples"].map(|folder| root().join(folder));
    for path in folders.into_iter().chain(crates().into_values()).flat_map(|folder| sources(&folder)) {
        let text = fs::read_to_string(&path).unwrap();
        if !text.starts_with("//!") {
            wrong.push(format!("{}: must begin with `//!` and its purpose", path.display()));
        }
        let lines = text.lines().count();
        if lines > LINES_MAX {
            wrong.push(format!("{}: {lines} lines, at most {LINES_MAX}", path.display()));
        }
        let banned = BANNED.iter().filter(|(call, _)| text.contains(call));
        wrong.extend(banned.map(|(call, instead)| format!("{}: `{call}`: {instead}", path.display())));
        let name = path.file_stem().unwrap_or_default().to_string_lossy();
        if ["utils", "util", "common", "imp", "helpers"].contains(&name.as_ref()) {
            wrong.push(format!("{}: name the file after its purpose", path.display()));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
