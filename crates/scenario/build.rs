//! Embeds the files of `shipped/` in the program. A new scenario needs no change to the code.

use std::fmt::Write;
use std::path::{Path, PathBuf};
use std::{env, fs};

fn main() {
    let root = PathBuf::from(env::var_os("CARGO_MANIFEST_DIR").expect("Cargo sets it")).join("shipped");
    println!("cargo::rerun-if-changed={}", root.display());
    let mut names = Vec::new();
    list(&root, "", &mut names);
    names.sort();
    let mut table = "&[\n".to_owned();
    for name in names {
        let _ = writeln!(table, "({name:?}, include_str!({:?})),", root.join(&name));
    }
    let out = PathBuf::from(env::var_os("OUT_DIR").expect("Cargo sets it"));
    fs::write(out.join("shipped.rs"), table + "]").expect("Cargo made the folder");
}

fn list(folder: &Path, before: &str, names: &mut Vec<String>) {
    let entries = fs::read_dir(folder).unwrap_or_else(|error| panic!("{}: {error}", folder.display()));
    for entry in entries {
        let path = entry.expect("the folder was opened").path();
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        // Skips temporary files of editors, caches of Python, and the page for visitors of the repository.
        if name.starts_with(['.', '_']) || name.ends_with('~') || name == "README.md" {
            continue;
        }
        let name = format!("{before}{name}");
        if path.is_dir() { list(&path, &format!("{name}/"), names) } else { names.push(name) }
    }
}
