//! Edits after a rehearsal that make it stale, beside those that do not.

use super::*;
use std::fs;
use tempfile::TempDir;

const CONFIG: &str = r#"disable_mlock = true
cluster_addr = "http://safe:8201"
api_addr = "http://safe:8200"
listener "tcp" {
  address = "0.0.0.0:8200"
  tls_disable = true
}
storage "raft" { path = "/vault/file" }
"#;
const COMPOSE: &str = "services:
  safe:
    image: hashicorp/vault:${VERSION}
    command: server
    environment: { VAULT_LOG_LEVEL: '${LEVEL}' }
    volumes: ['./safe.hcl:/vault/config/safe.hcl', 'data:/vault/file']
";
const VARIABLES: &str = "VERSION=1.21.4\nLEVEL=info\n";

fn write(folder: &Path, name: &str, text: &str) {
    let path = folder.join(name);
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(path, text).unwrap();
}

fn checkout() -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    write(folder.path(), "infra/compose.yaml", COMPOSE);
    write(folder.path(), "infra/safe.hcl", CONFIG);
    write(folder.path(), "infra/.env", VARIABLES);
    write(folder.path(), "next/safe.hcl", &format!("ui = true\n{CONFIG}"));
    folder
}

fn rehearse(folder: &Path, next: &[&str]) -> FileFingerprints {
    let set = |paths: &[&str]| FileSet {
        deployment: paths.iter().map(PathBuf::from).collect(),
        ..FileSet::default()
    };
    fingerprint(folder, None, vec!["1.21.4".into(), "2.0.1".into()], [set(&["infra"]), set(next)]).unwrap()
}

fn names(rehearsed: &FileFingerprints, here: &Path) -> String {
    compare(rehearsed, here).0.into_iter().map(|(name, _)| name).collect::<Vec<_>>().join(", ")
}

#[test]
fn only_an_edit_of_the_deployment_counts() {
    for (name, text, expected) in [
        ("infra/README.md", "Ask Ann.", ""),
        ("infra/prod.yaml", Record::EXAMPLE, ""),
        ("infra/safe.hcl", &CONFIG.replace('\n', "\r\n"), ""),
        ("infra/.env", &VARIABLES.replace("1.21.4", "2.0.1"), ""),
        ("infra/.env", &VARIABLES.replace("1.21.4", "1.21.5"), "file infra/.env"),
        ("infra/.env", &VARIABLES.replace("info", "trace"), "file infra/.env"),
        ("infra/safe.hcl", &CONFIG.replace("/vault/file", "/tmp/file"), "file infra/safe.hcl"),
        ("infra/compose.yaml", &COMPOSE.replace(", 'data:/vault/file'", ""), "file infra/compose.yaml"),
    ] {
        let folder = checkout();
        let rehearsed = rehearse(folder.path(), &[]);
        write(folder.path(), name, text);
        assert_eq!(names(&rehearsed, folder.path()), expected, "{name}: {text}");
    }
}

#[test]
fn a_variable_counts_although_its_file_is_not_listed() {
    let folder = tempfile::tempdir().unwrap();
    let here = folder.path();
    let play =
        "- hosts: vault\n  tasks:\n    - template: { src: vault.hcl.j2, dest: /etc/vault.d/vault.hcl }\n";
    write(here, "infra/site.yml", play);
    write(here, "infra/inventory.ini", "[vault]\nsafe\n");
    write(here, "infra/templates/vault.hcl.j2", &CONFIG.replace("/vault/file", "{{ store }}"));
    write(here, "infra/group_vars/all.yml", "store: /opt/data\n");
    let rehearsed = rehearse(here, &[]);
    assert_eq!(names(&rehearsed, here), "");
    write(here, "infra/group_vars/all.yml", "store: /tmp/data\n");
    assert_eq!(names(&rehearsed, here), "variables");
}

#[test]
fn the_files_of_the_working_folder_count_before_those_of_the_rehearsal() {
    let [first, second] = [checkout(), checkout()];
    let elsewhere = tempfile::tempdir().unwrap();
    let rehearsed = rehearse(first.path(), &[]);
    assert_eq!(names(&rehearsed, second.path()), "");
    write(second.path(), "infra/safe.hcl", &format!("ui = true\n{CONFIG}"));
    assert_eq!(names(&rehearsed, second.path()), "file infra/safe.hcl");
    assert_eq!(names(&rehearsed, elsewhere.path()), "");
    drop(first);
    assert_eq!(names(&rehearsed, elsewhere.path()), "unread files");
}

#[test]
fn the_new_files_may_replace_the_old_ones_but_must_not_change() {
    let folder = checkout();
    let here = folder.path();
    let rehearsed = rehearse(here, &["next"]);
    let next = fs::read_to_string(here.join("next/safe.hcl")).unwrap();
    write(here, "next/safe.hcl", &next.replace("ui = true", "ui = false"));
    assert_eq!(names(&rehearsed, here), "file next/safe.hcl");
    fs::remove_dir_all(here.join("next")).unwrap();
    assert_eq!(names(&rehearsed, here), "unread files");
    write(here, "infra/safe.hcl", &next);
    assert_eq!(names(&rehearsed, here), "");
}

#[test]
fn the_same_file_has_another_digest_in_each_rehearsal() {
    let folder = checkout();
    let [one, other] = [(); 2].map(|()| rehearse(folder.path(), &[]).present.digests);
    assert_ne!(one["infra/safe.hcl"], other["infra/safe.hcl"]);
}
