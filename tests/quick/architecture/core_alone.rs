//! The core knows nothing of the tools around it, and does not build their libraries.

use super::root;
use std::collections::BTreeSet;
use std::process::Command;

/// The crates that `cargo quake` builds.
const CORE: [&str; 10] =
    ["client", "cluster", "core", "input", "judge", "load", "model", "report", "run", "scenario"];

/// Libraries that take long to build, and that only the tools need.
const OF_TOOLS: [&str; 7] = ["bollard", "hcl-edit", "k8s-openapi", "kube", "minijinja", "redis", "ssh-key"];

/// The distinct lines of `cargo tree`.
fn tree(arguments: &[&str]) -> BTreeSet<String> {
    let tree = Command::new(env!("CARGO"))
        .args(["tree", "--frozen", "--prefix", "none"])
        .args(arguments)
        .current_dir(root())
        .output()
        .unwrap();
    assert!(tree.status.success(), "{}", String::from_utf8_lossy(&tree.stderr));
    let tree = String::from_utf8(tree.stdout).unwrap();
    tree.lines().map(|line| line.trim_end_matches(" (*)").to_owned()).collect()
}

/// The names of all that the package needs to be built, and its own.
fn built_for(package: &str) -> BTreeSet<String> {
    let lines = tree(&["--edges", "no-dev", "--package", package]);
    lines.iter().filter_map(|line| line.split(' ').next()).map(str::to_owned).collect()
}

fn outside_the_core(built: &BTreeSet<String>) -> Vec<&str> {
    let is_outside = |name: &&str| match name.strip_prefix("vaultquake-") {
        Some(of_this_project) => !CORE.contains(&of_this_project),
        None => OF_TOOLS.contains(name),
    };
    built.iter().map(String::as_str).filter(is_outside).collect()
}

#[test]
fn the_core_builds_no_tool() {
    let built = built_for("vaultquake-core");
    assert!(built.contains("vaultquake-run"), "{built:?}");
    let outside = outside_the_core(&built);
    assert!(outside.is_empty(), "the core needs {outside:?}; reach a tool through `core::tools`");
}

#[test]
fn a_crate_that_uses_tools_is_noticed() {
    let built = built_for("vaultquake-assess");
    let outside = outside_the_core(&built);
    assert!(outside.contains(&"vaultquake-inspect") && outside.contains(&"minijinja"), "{outside:?}");
}

/// Cargo builds a library again if its features change, and with it every crate above it.
#[test]
fn the_tests_reuse_the_libraries_of_the_programs() {
    let of_programs = tree(&["--edges", "no-dev", "--format", "{p} {f}"]);
    let of_tests = tree(&["--edges", "normal,build,dev", "--format", "{p} {f}"]);
    let built_twice: Vec<_> = of_programs.difference(&of_tests).collect();
    assert!(
        built_twice.is_empty(),
        "the tests add features to {built_twice:?}; turn them on in crates/core/Cargo.toml too"
    );
}

/// Macros are built without that setting. A library of theirs would get it as soon as a tool uses the same
/// library at run time, so `cargo test` would build all macros and the core again.
#[test]
fn the_profile_of_the_core_does_not_set_lto() {
    let manifest = std::fs::read_to_string(root().join("Cargo.toml")).unwrap();
    let (_, after_header) = manifest.split_once("[profile.dev]").unwrap();
    let mut settings = after_header.lines().take_while(|line| !line.starts_with('['));
    assert!(!settings.any(|line| line.starts_with("lto")), "remove `lto` from [profile.dev]");
}
