//! Fills the disk of the run folder during a run.

use super::runs;
use crate::harness::{Running, events, no_server_within, place, recheck, signal, vaultquake, wait_for};
use std::fs::{self, File};
use std::io::{ErrorKind, Write};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;
use vaultquake_model::record::{RunFolder, find_run_folders, read_run};
use vaultquake_model::{Event, Phase, Verdict};
use vaultquake_test_support::Unmet;

const DISK_MIB: u32 = 32;

/// Whether this machine allows private mounts. They end with the last process in their namespace, and no
/// other process sees them.
pub fn private_mounts() -> Result<(), Unmet> {
    let tried = Command::new("unshare")
        .args(["-m", "sh", "-c", "mount -t tmpfs none /mnt"])
        .stderr(Stdio::null())
        .status();
    match tried {
        Ok(status) if status.success() => Ok(()),
        _ => Err(Unmet::Missing("a small disk needs root, and unshare and mount of util-linux".into())),
    }
}

fn fill(path: &Path) {
    let mut file = File::create(path).unwrap();
    // Ends with small pieces, so that not a single byte is left.
    for size in [1 << 20, 4096, 1] {
        let block = vec![b'x'; size];
        loop {
            match file.write(&block) {
                Ok(0) => break,
                Ok(_) => {}
                Err(error) if error.kind() == ErrorKind::StorageFull => break,
                Err(error) => panic!("{error}"),
            }
        }
    }
}

/// The disk of a node is mounted for the whole machine, so it survives a killed harness.
pub fn killed_while_a_node_has_no_room() {
    let timeline = "{ at: 0s, fill-audit: leader, heal_after: 60s }";
    let mut run = Running::scenario(&place("killed-full"), &runs::fast(timeline));
    let folder = run.folder();
    run.wait_for_fault(&folder);
    let private = folder.private();
    assert_eq!(mounts_below(&private), 3, "an audit disk a node");
    signal(run.pid(), "KILL");
    assert_eq!(run.end(Duration::from_secs(5)).signal, Some(9));
    no_server_within(&folder, Duration::from_secs(5));
    let clean = Running::start(&place("clean-full"), vaultquake().arg("clean").arg(folder.root()));
    let cleaned = clean.end(Duration::from_secs(60));
    cleaned.expect_code(0);
    assert_eq!(cleaned.stdout.matches("unmounted ").count(), 3, "{}", cleaned.stdout);
    assert_eq!(mounts_below(&private), 0);
    assert!(!private.join("nodes").exists());
}

fn mounts_below(folder: &Path) -> usize {
    let folder = fs::canonicalize(folder).unwrap();
    let mounts = fs::read_to_string("/proc/self/mountinfo").unwrap();
    mounts.lines().filter(|line| line.contains(&format!(" {}/", folder.display()))).count()
}

pub fn full_in_the_steady_phase() {
    let directory = place("disk");
    let out = directory.join("out");
    let kept = directory.join("kept");
    fs::create_dir(&out).unwrap();
    let scenario = directory.join("scenario.yaml");
    fs::write(&scenario, runs::FAST_STEADY.replace("steady: 3s", "steady: 60s")).unwrap();
    // The disk disappears with the shell, so the script copies its content first.
    let script = "mount -t tmpfs -o size=$1m none \"$2\" && shift && out=$1 kept=$2 && shift 2 && \"$@\"
        code=$?; cp -r \"$out\" \"$kept\" && exit $code";
    let mut command = Command::new("unshare");
    command.args(["-m", "sh", "-c", script, "sh", &DISK_MIB.to_string()]);
    command
        .arg(&out)
        .arg(&kept)
        .arg(vaultquake().get_program())
        .arg("run")
        .arg(&scenario)
        .arg("--out")
        .arg(&out);
    let run = Running::start(&directory, command.stdin(Stdio::null()));

    let inside = Path::new("/proc").join(run.pid().to_string()).join("root");
    let seen_from_here = inside.join(out.strip_prefix("/").unwrap());
    let is_steady = |event: &Event| matches!(event, Event::Phase { phase: Phase::Steady });
    wait_for("the steady phase", Duration::from_secs(30 * 60), || {
        let folder = find_run_folders(&seen_from_here).into_iter().next();
        folder.filter(|folder| events(folder).iter().any(is_steady))
    });
    fill(&seen_from_here.join("fill"));
    let ended = run.end(Duration::from_secs(90));
    assert!(matches!(ended.code, Some(2 | 3)), "{}", ended.all());
    ended.expect_stderr(&["cannot write", "journal.jsonl", "No space left on device", "files of the run"]);
    assert!(!ended.stderr.contains("panicked"), "{}", ended.stderr);

    let saved = find_run_folders(&kept).into_iter().next().expect("the saved run folder");
    let name = saved.root().file_name().unwrap();
    no_server_within(&RunFolder::at(out.join(name)), Duration::from_secs(5));
    let readable = read_run(&saved).unwrap();
    assert!(!readable.history.is_empty());
    assert!(readable.journal.iter().any(|entry| is_steady(&entry.event)));
    let (rechecked, judged) = recheck(&saved);
    // 3 if the run could still record the failure of the harness.
    assert!(matches!(rechecked.code, Some(2 | 3)), "{}", rechecked.all());
    assert_eq!(judged.verdict, Verdict::Inconclusive);
}
