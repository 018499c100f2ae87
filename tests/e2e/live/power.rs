//! Power loss, on servers that sync and on servers that do not.

use crate::harness::{Running, fast, finish, no_server_within, place, result, signal, vaultquake};
use std::os::unix::process::CommandExt;
use std::time::Duration;
use std::{fs, io};
use vaultquake_model::{RunResult, Verdict};

pub const TESTS: &[(&str, fn())] = &[
    ("power::takes_what_was_not_synced", || takes_what_was_not_synced(&fast(ALL))),
    ("power::takes_what_postgresql_has_not_synced", || takes_what_was_not_synced(&on_postgresql(STORAGE))),
    ("power::a_kill_hides_missing_syncs", a_kill_hides_missing_syncs),
    ("power::a_killed_run_leaves_no_disk", a_killed_run_leaves_no_disk),
    ("power::a_killed_run_thaws_its_disk", a_killed_run_thaws_its_disk),
    ("power::a_hanging_disk_stops_writes_until_its_heal", a_hanging_disk_stops_writes_until_its_heal),
];
pub const WEEKLY: &[&str] = &[
    "power::a_killed_run_leaves_no_disk",
    "power::takes_what_postgresql_has_not_synced",
    "power::a_kill_hides_missing_syncs",
];

const ALL: &str = "{ at: 0s, power-loss: all, heal_after: 1s }";
const STORAGE: &str = "{ at: 0s, power-loss: storage, heal_after: 1s }";

fn on_postgresql(timeline: &str) -> String {
    fast(timeline).replace("server: { performance_multiplier: 1 }", "storage: postgresql")
}

/// Lets `fsync` and `fdatasync` succeed without doing anything, in this process and all that it starts.
fn ignore_syncs() -> io::Result<()> {
    use libc::*;
    let step = |code: u32, k: u32, jt: u8| sock_filter { code: code as u16, jt, jf: 0, k };
    let mut filter = [
        step(BPF_LD | BPF_W | BPF_ABS, 0, 0),
        step(BPF_JMP | BPF_JEQ, SYS_fsync as u32, 2),
        step(BPF_JMP | BPF_JEQ, SYS_fdatasync as u32, 1),
        step(BPF_RET, SECCOMP_RET_ALLOW, 0),
        step(BPF_RET, SECCOMP_RET_ERRNO, 0),
    ];
    let program = sock_fprog { len: filter.len() as u16, filter: filter.as_mut_ptr() };
    // SAFETY: The program outlives the call, which copies it.
    match unsafe { prctl(PR_SET_SECCOMP, c_ulong::from(SECCOMP_MODE_FILTER), &program) } {
        0 => Ok(()),
        _ => Err(io::Error::last_os_error()),
    }
}

fn run(scenario: &str, syncs: bool) -> RunResult {
    let directory = tempfile::tempdir_in(place("power")).unwrap().keep();
    fs::write(directory.join("scenario.yaml"), scenario).unwrap();
    let mut command = vaultquake();
    command.current_dir(&directory).args(["run", "scenario.yaml", "--out", "out"]);
    if !syncs {
        // SAFETY: The function makes one system call and allocates nothing.
        unsafe { command.pre_exec(ignore_syncs) };
    }
    result(&finish(Running::start(&directory, &mut command)).folder)
}

fn takes_what_was_not_synced(scenario: &str) {
    for (syncs, expected) in [(true, Verdict::Pass), (false, Verdict::Fail)] {
        let result = run(scenario, syncs);
        let writes = result.invariants.iter().find(|row| row.id == "no-lost-writes").unwrap();
        assert_eq!(writes.verdict, expected, "{}; {:?}", writes.note, result.faults);
        assert_eq!(result.verdict == Verdict::Fail, !syncs);
    }
}

fn a_kill_hides_missing_syncs() {
    assert_eq!(run(&fast(&ALL.replace("power-loss", "kill")), false).verdict, Verdict::Pass);
}

fn a_hanging_disk_stops_writes_until_its_heal() {
    let result = run(&fast("{ at: 0s, slow-disk: leader, writes: 0/s, heal_after: 4s }"), true);
    let mttr = result.objectives.iter().find(|row| row.id == "failover.mttr").unwrap();
    assert!(mttr.measured > Some(3.0) && mttr.note.contains("only after the heal"), "{mttr:?}");
    assert!(result.faults[0].heal_evidence.contains("the test write has returned"), "{:?}", result.faults);
}

/// A server that waits for a frozen disk could not end.
fn a_killed_run_thaws_its_disk() {
    let mut run =
        Running::scenario(&place("killed-hang"), &fast("{ at: 0s, hang-disk: leader, heal_after: 60s }"));
    let folder = run.folder();
    run.wait_for_fault(&folder);
    signal(run.pid(), "KILL");
    run.end(Duration::from_secs(20));
    no_server_within(&folder, Duration::from_secs(20));
    let clean = Running::start(&place("clean-hang"), vaultquake().arg("clean").arg(folder.root()));
    clean.end(Duration::from_secs(60)).expect_code(0);
}

fn a_killed_run_leaves_no_disk() {
    let timeline =
        "{ at: 0s, power-loss: follower, heal_after: 60s }, { at: 70s, power-loss: storage, heal_after: 1s }";
    let mut run = Running::scenario(&place("killed-power"), &on_postgresql(timeline));
    let folder = run.folder();
    run.wait_for_fault(&folder);
    let homes = ["nodes", "storage/postgres"].map(|it| fs::canonicalize(folder.private().join(it)).unwrap());
    let ours = |text: String| {
        text.lines().filter(|line| homes.iter().any(|it| line.contains(it.to_str().unwrap()))).count()
    };
    let mounts_and_devices = || {
        let devices = fs::read_dir("/sys/block").unwrap().flatten();
        let images = devices.filter_map(|it| fs::read_to_string(it.path().join("loop/backing_file")).ok());
        (ours(fs::read_to_string("/proc/self/mountinfo").unwrap()), ours(images.collect()))
    };
    signal(run.pid(), "KILL");
    run.end(Duration::from_secs(5));
    no_server_within(&folder, Duration::from_secs(5));
    let (mounts, devices) = mounts_and_devices();
    assert!(
        mounts == 7 && devices >= 7,
        "two disks for each node and one for PostgreSQL: {mounts}, {devices}"
    );
    let clean = Running::start(&place("clean-power"), vaultquake().arg("clean").arg(folder.root()));
    clean.end(Duration::from_secs(60)).expect_code(0);
    // The kernel releases a loop device in the background.
    crate::harness::wait_for("no disk", Duration::from_secs(30), || {
        if mounts_and_devices() == (0, 0) { Some(()) } else { None }
    });
}
