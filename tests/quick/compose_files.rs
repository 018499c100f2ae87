//! The Compose files that `vaultquake compose` writes: the committed copies are current, and secrets stay
//! private.

use crate::program::assert_exit;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

fn compose(arguments: &[&str]) -> Output {
    Command::new(env!("CARGO_BIN_EXE_vaultquake")).arg("compose").args(arguments).output().unwrap()
}

/// The standard output of a command that must succeed.
fn printed(arguments: &[&str]) -> String {
    let output = compose(arguments);
    assert!(output.status.success(), "{arguments:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

fn committed(name: &str) -> PathBuf {
    Path::new("compose").join(format!("{name}.yaml"))
}

/// `VAULTQUAKE_UPDATE_COMPOSE=1` writes the copies again.
#[test]
fn committed_copies_are_current() {
    for name in ["alphapulse", "helpers"] {
        let rendered = printed(&[name]);
        let path = committed(name);
        if std::env::var("VAULTQUAKE_UPDATE_COMPOSE").as_deref() == Ok("1") {
            fs::write(&path, &rendered).unwrap();
        }
        let copy = fs::read_to_string(&path).unwrap_or_default();
        assert!(copy == rendered, "{} is not what `vaultquake compose {name}` prints", path.display());
    }
}

#[test]
fn written_files_keep_their_secrets() {
    let folder = tempfile::tempdir().unwrap();
    let mode = |path: &Path| fs::metadata(path).unwrap().permissions().mode() & 0o777;
    for (name, secrets) in [
        ("alphapulse", &["tls/n1.key", "tls/n2.key", "tls/n3.key"][..]),
        ("helpers", &["postgres-password", "redis-password"]),
    ] {
        let out = folder.path().join(name);
        printed(&[name, "--out", out.to_str().unwrap()]);
        assert_eq!(mode(&out), 0o700, "{name}");
        assert_eq!(fs::read(out.join("compose.yaml")).unwrap(), fs::read(committed(name)).unwrap(), "{name}");
        for secret in secrets {
            assert_eq!(mode(&out.join(secret)), 0o600, "{secret}");
        }
    }
    let config = fs::read_to_string(folder.path().join("alphapulse/n2/server.hcl")).unwrap();
    for line in
        ["api_addr = \"https://n2:8200\"", "address = \"0.0.0.0:8200\"", "tls_min_version = \"tls13\""]
    {
        assert!(config.contains(line), "{line} is missing in {config}");
    }
}

#[test]
fn git_stages_no_key_and_still_ignores_what_the_user_has_listed() {
    for (name, expected) in
        [("alphapulse", ".env .gitignore compose.yaml"), ("helpers", ".gitignore compose.yaml")]
    {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join(".gitignore"), "notes").unwrap();
        fs::write(folder.path().join("notes"), "").unwrap();
        printed(&[name, "--out", folder.path().to_str().unwrap()]);
        let git = |arguments: &[&str]| {
            let output = Command::new("git").current_dir(&folder).args(arguments).output().unwrap();
            String::from_utf8(output.stdout).unwrap()
        };
        git(&["init"]);
        let untracked = git(&["ls-files", "--others", "--exclude-per-directory=.gitignore"]);
        assert_eq!(untracked.lines().collect::<Vec<_>>().join(" "), expected);
    }
}

#[test]
fn errors_show_what_to_do() {
    let folder = tempfile::tempdir().unwrap();
    let out = folder.path().to_str().unwrap();
    let refused = |arguments: &[&str], words: &[&str]| assert_exit(&compose(arguments), 64, words);
    refused(&["alphapuls"], &["alphapulse"]);
    refused(&["--bootstrap"], &["--out"]);
    refused(&["helpers", "--out", out, "--bootstrap"], &["docker-compose up -d"]);
    refused(
        &["--out", out, "--bootstrap"],
        &["compose.yaml is missing", "vaultquake compose alphapulse --out"],
    );
    printed(&["--out", out]);
    refused(&["--out", out], &["already exists", "remove the folder"]);
}
