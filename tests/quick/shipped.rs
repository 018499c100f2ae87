//! The program on its own: in an empty folder it finds the included files and copies them for editing. Starts
//! no cluster.

use std::fs;
use std::path::Path;
use std::process::Command;
use vaultquake_core::load_scenarios::load_scenarios_with;

struct Ended {
    code: i32,
    stdout: String,
    stderr: String,
}

fn vaultquake(folder: &Path, arguments: &[&str]) -> Ended {
    let mut command = Command::new(env!("CARGO_BIN_EXE_vaultquake"));
    command.args(arguments).current_dir(folder).env("VAULTQUAKE_CACHE", folder.join("cache"));
    let output = command.output().unwrap();
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    let code = output.status.code().unwrap_or(-1);
    Ended { code, stdout: text(&output.stdout), stderr: text(&output.stderr) }
}

#[track_caller]
fn stdout(folder: &Path, words: &[&str]) -> String {
    let ended = vaultquake(folder, words);
    assert_eq!(ended.code, 0, "{words:?}\n{}", ended.stderr);
    ended.stdout
}

#[track_caller]
fn refused(folder: &Path, words: &[&str], code: i32, with: &[&str]) {
    let ended = vaultquake(folder, words);
    assert_eq!(ended.code, code, "{words:?}\n{}", ended.stderr);
    for word in with {
        assert!(ended.stderr.contains(word), "{words:?}: no `{word}` in\n{}", ended.stderr);
    }
}

#[test]
fn every_name_of_a_scenario_finds_the_same_file() {
    let empty = tempfile::tempdir().unwrap();
    let plan = |word: &str| stdout(empty.path(), &["validate", word]);
    let by_name = plan("leader-kill");
    assert!(by_name.starts_with("leader-kill: ") && by_name.contains("blueprint alphapulse"), "{by_name}");
    assert_eq!(plan("failover/leader-kill"), by_name);
    assert_eq!(plan("scenarios/failover/leader-kill.yaml"), by_name);
    let nightly = plan("nightly");
    for (name, short) in [("leader-kill", &by_name), ("nightly", &nightly)] {
        let whole = stdout(empty.path(), &["validate", "-v", name]);
        assert!(short.lines().count() <= 30 && whole.lines().count() > 60, "{short}");
    }
    assert!(plan("failover").contains(by_name.trim()));
    assert!(nightly.contains("leader-kill on process"), "{nightly}");
    assert_eq!(fs::read_dir(empty.path()).unwrap().count(), 0, "looking leaves nothing");
}

#[test]
fn validate_plans_a_night_on_a_twin_as_run_does() {
    let folder = tempfile::tempdir().unwrap();
    fs::write(
        folder.path().join("vaultquake.yaml"),
        "kind: deployment\nserver: vault@9.0.0\nstorage: raft\n",
    )
    .unwrap();
    let night = ["nightly", "--like", "vaultquake.yaml", "--date", "2027-02-11"];
    let plan = stdout(folder.path(), &[&["validate"], &night[..]].concat());
    assert_eq!(plan, stdout(folder.path(), &[&["run", "--plan"], &night[..]].concat()));
    assert!(plan.contains("Yours: Vault 9.0.0") && plan.contains("no newer release"), "{plan}");
}

#[test]
fn a_night_names_a_server_that_cannot_be_downloaded_before_its_first_run() {
    let folder = tempfile::tempdir().unwrap();
    let closed = std::net::TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    let output = Command::new(env!("CARGO_BIN_EXE_vaultquake"))
        .args(["run", "nightly", "--server", "vault@1.21.1", "--date", "2027-02-11"])
        .current_dir(folder.path())
        .env("VAULTQUAKE_CACHE", folder.path().join("cache"))
        .env("VAULTQUAKE_MACHINE_LOCK", folder.path().join("lock"))
        .env("VAULTQUAKE_VAULT_MIRROR", format!("http://{closed}"))
        .output()
        .unwrap();
    let progress = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(2), "{progress}");
    assert!(
        progress.matches("VAULTQUAKE_VAULT_MIRROR").count() == 1 && !progress.contains(" 1 of "),
        "{progress}"
    );
}

#[test]
fn a_misspelt_name_gets_a_suggestion() {
    let empty = tempfile::tempdir().unwrap();
    for word in ["leader-kil", "failover/leader-kil", "scenarios/failover/leader-kil.yaml"] {
        refused(empty.path(), &["validate", word], 64, &["no such file", "leader-kill`?"]);
        refused(empty.path(), &["run", word], 64, &["no such file", "leader-kill`?"]);
    }
}

#[test]
fn a_copy_runs_on_the_blueprint_of_a_cluster() {
    let empty = tempfile::tempdir().unwrap();
    let mut inventory = vaultquake_model::rehearsal::testing::moved_copy().before.unwrap();
    inventory.things.clear();
    fs::write(empty.path().join("my #1.yaml"), vaultquake_scenario::write_blueprint(&inventory)).unwrap();
    let elsewhere = empty.path().join("c").display().to_string();
    for folder in [".", "a/b", &elsewhere] {
        let copy =
            stdout(empty.path(), &["scenarios", "copy", "leader-kill", folder, "--blueprint", "my #1.yaml"]);
        assert!(stdout(empty.path(), &["validate", copy.trim()]).contains("blueprint my-cluster"));
    }
    refused(
        empty.path(),
        &["scenarios", "copy", "leader-kill", "d", "--blueprint", "none.yaml"],
        64,
        &["none.yaml"],
    );
}

#[test]
fn a_copy_is_never_overwritten_and_takes_precedence() {
    let empty = tempfile::tempdir().unwrap();
    let copy = ["scenarios", "copy", "failover/leader-kill", "--with-blueprint"];
    assert_eq!(stdout(empty.path(), &copy), "./leader-kill.yaml\n./alphapulse.yaml\n");
    let path = empty.path().join("leader-kill.yaml");
    let text = fs::read_to_string(&path).unwrap();
    assert!(text.contains("\nblueprint: ./alphapulse.yaml\n"), "{text}");
    let edited = text.replace("The leader is killed", "The cat sits on the leader");
    fs::write(&path, &edited).unwrap();
    assert!(stdout(empty.path(), &["validate", "leader-kill"]).contains("The cat sits"));
    refused(empty.path(), &copy, 64, &["leader-kill.yaml already exists"]);
    assert_eq!(fs::read_to_string(&path).unwrap(), edited);
    stdout(empty.path(), &["scenarios", "copy", "nightly", "mine"]);
    assert!(stdout(empty.path(), &["validate", "mine/nightly.yaml"]).contains("leader-kill on process"));
}

#[test]
fn the_list_can_be_filtered_and_shows_requirements() {
    let empty = tempfile::tempdir().unwrap();
    let all = stdout(empty.path(), &["scenarios"]);
    assert!(all.starts_with("alerts\n") && all.contains("\nsuites\n  nightly"), "{all}");
    let some = stdout(empty.path(), &["scenarios", "postgres", "--tag", "leases"]);
    assert!(some.lines().count() < all.lines().count() / 2 && some.contains("[needs PostgreSQL"), "{some}");
    refused(empty.path(), &["scenarios", "--tag", "zookeeper"], 64, &["possible tags: ", " ci,"]);
}

#[test]
fn the_program_alone_shows_the_first_steps() {
    let empty = tempfile::tempdir().unwrap();
    let ended = vaultquake(empty.path(), &[]);
    assert_eq!((ended.code, ended.stderr.lines().count(), ended.stdout.as_str()), (64, 6, ""));
    assert!(ended.stderr.contains("vaultquake run leader-kill"), "{}", ended.stderr);
}

#[test]
fn the_completion_scripts_are_valid() {
    let empty = tempfile::tempdir().unwrap();
    for shell in ["bash", "zsh", "fish"] {
        let script = stdout(empty.path(), &["completions", shell]);
        assert!(script.contains("scenarios") && !script.contains("link-agent"), "{shell}");
        let path = empty.path().join(shell);
        fs::write(&path, script).unwrap();
        // Only installed shells can check their script.
        if let Ok(checked) = Command::new(shell).arg("-n").arg(&path).output() {
            assert!(checked.status.success(), "{shell}: {}", String::from_utf8_lossy(&checked.stderr));
        }
    }
}

#[test]
fn unwritable_folders_are_reported_with_a_way_out() {
    let empty = tempfile::tempdir().unwrap();
    let taken = empty.path().join("reports");
    fs::write(&taken, "a file").unwrap();
    refused(empty.path(), &["run", "leader-kill"], 3, &["cannot write in reports", "--out DIR"]);
    fs::write(empty.path().join("cache"), "a file").unwrap();
    let mut doctor = Command::new(env!("CARGO_BIN_EXE_vaultquake"));
    doctor.arg("doctor").current_dir(empty.path()).env("PATH", "");
    let seen = doctor.env("VAULTQUAKE_CACHE", empty.path().join("cache")).output().unwrap();
    let seen = String::from_utf8_lossy(&seen.stdout).into_owned();
    for (disk, way) in [("disk for servers", "VAULTQUAKE_CACHE=DIR"), ("disk for reports", "--out DIR")] {
        let mut lines = seen.lines().skip_while(|line| !line.starts_with(disk));
        let state = lines.next().unwrap_or_default();
        let way_out = lines.next().unwrap_or_default();
        assert!(state.contains("missing") && way_out.contains(way), "{seen}");
    }
}

#[test]
fn the_leader_stays_down_for_the_whole_time_if_alerts_are_watched() {
    let folder = tempfile::tempdir().unwrap();
    let rules = "groups: [{ name: a, rules: [{ alert: Down, expr: up == 0, for: 10s }] }]";
    let file = folder.path().join("rules.yml");
    fs::write(&file, rules).unwrap();
    let heals_early = |rules: &[_]| {
        let loaded = load_scenarios_with(&["scenarios/failover/leader-kill.yaml".into()], None, rules);
        loaded.unwrap()[0].scenario.timeline[0].heal_on_failover
    };
    assert!(heals_early(&[]) && !heals_early(&[file]));
}
