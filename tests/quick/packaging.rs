//! What `cargo package` and a release contain, without building either. `tests/release` tries the real ones.

use serde_json::Value;
use std::collections::BTreeSet;
use std::fs;
use std::path::{Component, Path, PathBuf};
use std::process::Command;

fn stdout_of(command: &mut Command) -> String {
    let output = command.output().unwrap();
    assert!(output.status.success(), "{command:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

fn cargo(arguments: &[&str]) -> String {
    stdout_of(Command::new(env!("CARGO")).args(arguments).arg("--offline"))
}

fn packages() -> Vec<Value> {
    let metadata = cargo(&["metadata", "--no-deps", "--format-version", "1"]);
    serde_json::from_str::<Value>(&metadata).unwrap()["packages"].as_array().unwrap().clone()
}

/// Resolves `..` without following links, as it will be in a package.
fn normalised(path: &Path) -> PathBuf {
    let mut result = PathBuf::new();
    for part in path.components() {
        if part != Component::ParentDir || !result.pop() {
            result.push(part);
        }
    }
    result
}

/// The files below `folder`, relative to `root`.
fn files(root: &Path, folder: &Path) -> Vec<PathBuf> {
    let names = fs::read_dir(root.join(folder)).into_iter().flatten().map(|entry| entry.unwrap().file_name());
    let paths =
        names.filter(|name| !name.to_string_lossy().starts_with(['.', '_'])).map(|name| folder.join(name));
    paths.flat_map(|path| if root.join(&path).is_dir() { files(root, &path) } else { vec![path] }).collect()
}

/// The sources without tests, the files that they include, and those that the build script of the scenarios
/// includes.
fn needed(root: &Path) -> Vec<PathBuf> {
    let mut needed = files(root, Path::new("shipped"));
    for source in files(root, Path::new("src")) {
        let name = source.to_str().unwrap();
        if !name.ends_with(".rs") || name.ends_with("tests.rs") || name.contains("/tests/") {
            continue;
        }
        let text = fs::read_to_string(root.join(&source)).unwrap();
        let code = text.split("#[cfg(test)]\nmod tests {").next().unwrap();
        for rest in ["include_str!(\"", "include_bytes!(\""].iter().flat_map(|call| code.split(call).skip(1))
        {
            needed.push(normalised(&source.with_file_name(rest.split('"').next().unwrap())));
        }
        needed.push(source);
    }
    needed
}

#[test]
fn each_package_holds_the_files_that_it_is_built_from() {
    let mut all = BTreeSet::new();
    for package in packages() {
        let name = package["name"].as_str().unwrap();
        let root = Path::new(package["manifest_path"].as_str().unwrap()).parent().unwrap();
        let listed = cargo(&["package", "--list", "--allow-dirty", "--package", name]);
        for path in needed(root) {
            assert!(listed.lines().any(|line| Path::new(line) == path), "{name} lacks {}", path.display());
            all.insert(path);
        }
    }
    for path in ["shipped/failover/leader-kill.yaml", "helpers.yaml", "src/document/style.css"] {
        assert!(all.contains(Path::new(path)), "{path} was not looked for");
    }
}

#[test]
fn packages_name_the_versions_of_each_other() {
    for package in packages() {
        for dependency in package["dependencies"].as_array().unwrap() {
            let is_packaged = dependency["kind"] != "dev";
            assert!(!is_packaged || dependency["req"] != "*", "{}: {}", package["name"], dependency["name"]);
        }
    }
}

/// Runs the program from `bin/` of a folder with the layout of a release.
#[test]
fn a_damaged_server_of_a_release_is_not_executed() {
    let prefix = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let at = |path: &str| prefix.path().join(path);
    let server = at("libexec/vaultquake/servers/openbao/2.7.2/bao");
    for folder in [&at("bin"), server.parent().unwrap()] {
        fs::create_dir_all(folder).unwrap();
    }
    fs::hard_link(env!("CARGO_BIN_EXE_vaultquake"), at("bin/vaultquake")).unwrap();
    fs::copy("/bin/true", &server).unwrap();
    let mut install = Command::new(at("bin/vaultquake"));
    install.args(["server", "install", "openbao@2.7.2"]).env("PATH", "").env("VAULTQUAKE_CACHE", at("cache"));
    let output = install.output().unwrap();
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(3), "{stderr}");
    assert!(stderr.contains("2.7.2/bao is damaged (SHA-256 expected"), "{stderr}");
}

#[test]
fn each_command_that_users_type_has_a_manual_page() {
    let folder = tempfile::tempdir().unwrap();
    let pages = folder.path().join("man/man1");
    stdout_of(Command::new(env!("CARGO_BIN_EXE_vaultquake")).arg("manual").arg(&pages));
    assert!(fs::read_to_string(pages.join("vaultquake-run.1")).unwrap().contains("\\-\\-backend"));
    assert!(pages.join("vaultquake.1").exists() && pages.join("vaultquake-kube-check.1").exists());
    assert!(!pages.join("vaultquake-link-agent.1").exists());
}

#[test]
fn the_release_workflow_joins_the_files_of_both_processors() {
    let workflow: Value =
        serde_saphyr::from_str(&fs::read_to_string(".github/workflows/release.yml").unwrap()).unwrap();
    let mut steps = workflow["jobs"]["publish"]["steps"].as_array().unwrap().iter();
    let join = steps.find(|step| step["name"] == "Join the files of both processors").unwrap();
    let folder = tempfile::tempdir().unwrap();
    let build = "for processor in x86_64 aarch64; do mkdir -p built/$processor; (cd built/$processor; echo \
                 $processor >vaultquake-$processor; echo >vaultquake.gitlab-ci.yml; sha256sum vaultquake* \
                 >SHA256SUMS); done";
    let bash = |script: &str| stdout_of(Command::new("bash").args(["-ec", script]).current_dir(&folder));
    bash(build);
    assert_eq!(bash(join["run"].as_str().unwrap()).matches(": OK").count(), 3);
}
