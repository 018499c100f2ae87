//! Checks the rules of the architecture that Cargo cannot enforce: no cycles between the modules of a crate, no access
//! to live systems in code that judges runs, and a few rules for every file.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

/// Crates that only work on saved data, and the one module of another crate that does too.
const PURE: [(&str, &str); 3] = [("judge", ""), ("report", ""), ("model", "model")];
const LIVE: [&str; 7] =
    ["std::net", "std::process", "std::thread", "std::fs", "Instant", "SystemTime", "Timestamp::now"];

/// Banned calls, each with its replacement.
const BANNED: [(&str, &str); 6] = [
    (concat!("tod", "o!("), "finish it, or leave it out"),
    (concat!("unimplement", "ed!("), "finish it, or leave it out"),
    (concat!("db", "g!("), "write to the journal, or print what a person needs"),
    (concat!("#[ign", "ore"), "skip by name, with the reason"),
    (concat!("serde_", "yaml"), "serde-saphyr"),
    (concat!("Redirect", "Policy"), "redirects are answers here and are never followed"),
];

const LINES_MAX: usize = 600;

/// Libraries that only one module may use. Other modules use that module's own types.
const ONLY_IN: [(&str, &str); 2] = [("bollard", "docker"), ("tokio_postgres", "helper")];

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

/// The `src` folder of each crate, by the crate's name. The program's own crate has an empty name.
fn crates() -> BTreeMap<String, PathBuf> {
    let mut found = BTreeMap::from([(String::new(), root().join("src"))]);
    for entry in fs::read_dir(root().join("crates")).unwrap() {
        let entry = entry.unwrap();
        found.insert(entry.file_name().to_string_lossy().into_owned(), entry.path().join("src"));
    }
    found
}

struct Source {
    of_crate: String,
    module: String,
    path: PathBuf,
    /// The code without its unit tests.
    code: String,
}

fn code() -> Vec<Source> {
    let mut all = Vec::new();
    for (of_crate, src) in crates() {
        for path in sources(&src) {
            let first = path.strip_prefix(&src).unwrap().components().next().unwrap();
            let module = first.as_os_str().to_string_lossy().trim_end_matches(".rs").to_owned();
            let is_test = path.file_stem().is_some_and(|stem| stem == "tests" || stem == "testing");
            if is_test || matches!(module.as_str(), "lib" | "main") {
                continue;
            }
            let text = fs::read_to_string(&path).unwrap();
            let code = text.split("#[cfg(test)]\nmod tests").next().unwrap_or_default().to_owned();
            all.push(Source { of_crate: of_crate.clone(), module, path, code });
        }
    }
    all
}

const HIDDEN: &str = "several modules at once";

/// The first word after every `crate::` in code, but not in comments.
fn imports(code: &str) -> BTreeSet<String> {
    let lines = code.lines().filter(|line| !line.trim_start().starts_with("//"));
    let mut found = BTreeSet::new();
    for line in lines {
        for part in line.split("crate::").skip(1) {
            let word: String = part.chars().take_while(|c| c.is_alphanumeric() || *c == '_').collect();
            // `crate::{a, b}` and `crate::*` would hide the names of the modules.
            found.insert(if word.is_empty() { HIDDEN.to_owned() } else { word });
        }
    }
    found
}

/// Repeatedly removes modules that import none of the remaining ones. What is left are the cycles.
fn cycles(mut left: BTreeMap<String, BTreeSet<String>>) -> Vec<String> {
    loop {
        let names: BTreeSet<_> = left.keys().cloned().collect();
        let before = left.len();
        left.retain(|name, imports| imports.iter().any(|import| import != name && names.contains(import)));
        if left.len() == before {
            return left.into_keys().collect();
        }
    }
}

#[test]
fn modules_of_a_crate_import_each_other_in_one_direction() {
    let mut of_crates: BTreeMap<String, BTreeMap<String, BTreeSet<String>>> = BTreeMap::new();
    for source in code() {
        let imports = imports(&source.code);
        assert!(
            !imports.contains(HIDDEN),
            "{}: import one module per `use crate::` line",
            source.path.display()
        );
        of_crates.entry(source.of_crate).or_default().entry(source.module).or_default().extend(imports);
    }
    for (of_crate, modules) in of_crates {
        let left = cycles(modules);
        assert!(left.is_empty(), "crate `{of_crate}`: these modules contain a cycle of imports: {left:?}");
    }
}

#[test]
fn cycles_and_hidden_imports_are_found() {
    let bad = "//! crate::prose\nuse crate::{cli, vault::Client};\n    let now = crate::runner::now();\n";
    assert_eq!(imports(bad), BTreeSet::from([HIDDEN.to_owned(), "runner".to_owned()]));
    let of = |pairs: &[(&str, &str)]| {
        let entry = |(name, import): &(&str, &str)| ((*name).into(), BTreeSet::from([(*import).into()]));
        cycles(pairs.iter().map(entry).collect())
    };
    assert!(of(&[("a", "b"), ("b", "elsewhere")]).is_empty());
    assert_eq!(of(&[("a", "b"), ("b", "a"), ("c", "c")]), ["a", "b"]);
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
            if source.module != home && source.code.lines().any(|line| has_word(line, name)) {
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
        let is_pure = |(of_crate, module): &(&str, &str)| {
            source.of_crate == *of_crate && (module.is_empty() || source.module == *module)
        };
        if PURE.iter().any(is_pure) {
            let uses: Vec<_> =
                source.code.lines().filter(|line| !line.trim_start().starts_with("//")).collect();
            let live = LIVE.iter().filter(|live| uses.iter().any(|line| has_word(line, live)));
            wrong.extend(live.map(|live| format!("{}: uses {live}", source.path.display())));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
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
