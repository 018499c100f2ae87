//! Runs on the attached cluster: some end normally, others are killed.

use super::fixture::{Testbed, check, events, run, runtime, scenario, step};
use libtest_mimic::Failed;
use rustix::process::{Pid, Signal, kill_process};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};
use vaultquake_cluster::machine::FileLock;
use vaultquake_machine::cleanup::clean_run;
use vaultquake_model::record::RunFolder;
use vaultquake_model::{Event, FaultKind, HookName, Step, When};

pub fn disturbed_leader(testbed: &Testbed) -> Result<(), Failed> {
    let before = testbed.snapshot()?;
    let mut scenario = scenario(FaultKind::Kill, 4);
    // Each fault waits until the cluster has recovered from the one before.
    let next = [FaultKind::Pause, FaultKind::Seal].map(|fault| Step { when: When::Whole, ..step(fault, 4) });
    scenario.timeline.extend(next);
    let folder = testbed.run_folder();
    run(&testbed.file, scenario, folder.clone())?;
    let seen = events(&folder);
    let count = |fits: fn(&Event) -> bool| seen.iter().filter(|event| fits(event)).count();
    let applied = count(|event| matches!(event, Event::FaultApplied { .. }));
    let healed = count(|event| matches!(event, Event::Healed { .. }));
    let lost = count(|event| matches!(event, Event::HarnessError { .. }));
    check((applied, healed, lost) == (3, 3, 0), || format!("{:?}", notable(&seen)))?;
    // The harness did not start this cluster.
    let made = |event: &Event| matches!(event, Event::ClusterReady { .. } | Event::NodeJoined { .. });
    check(!seen.iter().any(made), || "the run says that it made the cluster".into())?;
    testbed.is_whole()?;
    let after = testbed.snapshot()?;
    check(before == after, || format!("left: {:?}", after.symmetric_difference(&before)))?;
    let log = std::fs::read_to_string(folder.private().join("watchdog.log"))?;
    check(log.is_empty(), || format!("the watchdog did something after an orderly end: {log}"))
}

pub fn idle_hook(testbed: &Testbed) -> Result<(), Failed> {
    let mut file = testbed.file.clone();
    for node in &mut file.nodes {
        node.hooks.insert(HookName::Kill, "true".into());
    }
    let before = testbed.snapshot()?;
    let folder = testbed.run_folder();
    // A follower shows it before the load.
    let reason = match run(&file, scenario(FaultKind::Kill, 1), folder.clone()) {
        Ok(_) => return Err("the run went on".into()),
        Err(error) => error.to_string(),
    };
    check(reason.contains("hook `kill` exited 0 but") && reason.contains("still answers"), || {
        reason.clone()
    })?;
    let requested = |event: &Event| matches!(event, Event::FaultRequested { .. });
    check(!events(&folder).iter().any(requested), || "a fault was started".into())?;
    let after = testbed.snapshot()?;
    check(before == after, || format!("left: {:?}", after.symmetric_difference(&before)))
}

/// Starts a harness in its own process and waits until its fault is active.
fn harness_in_fault(testbed: &Testbed, target: &str, folder: &RunFolder) -> Result<Child, Failed> {
    let file = testbed.private_file("attach.json");
    std::fs::write(&file, serde_json::to_string(&testbed.file).unwrap())?;
    let mut harness = Command::new(std::env::current_exe()?)
        .arg("harness")
        .arg(&file)
        .arg(target)
        .arg(folder.root())
        .stdout(Stdio::null())
        .spawn()?;
    let until = Instant::now() + Duration::from_secs(60);
    loop {
        let seen = events(folder);
        if seen.iter().any(|event| matches!(event, Event::FaultApplied { .. })) {
            check(FileLock::try_acquire(&folder.lock())?.is_none(), || "a living run's lock is free".into())?;
            return Ok(harness);
        }
        let ended = harness.try_wait()?;
        check(ended.is_none() && Instant::now() < until, || format!("{ended:?}: {:?}", notable(&seen)))?;
        std::thread::sleep(Duration::from_millis(20));
    }
}

/// Kills the harness with SIGKILL while the leader is down. The watchdog starts the leader again and removes
/// what the run created.
pub fn killed_harness(testbed: &Testbed) -> Result<(), Failed> {
    let before = testbed.snapshot()?;
    let folder = testbed.run_folder();
    let mut harness = harness_in_fault(testbed, "leader", &folder)?;
    let during = testbed.snapshot()?;
    check(during.iter().any(|name| name.contains(" vq-")), || "nothing was made under our names".into())?;
    harness.kill()?;
    harness.wait()?;
    testbed.is_whole()?;
    let log = folder.private().join("watchdog.log");
    let logged = || std::fs::read_to_string(&log).unwrap_or_default();
    let until = Instant::now() + Duration::from_secs(120);
    while !logged().contains("nothing is left to undo") {
        check(Instant::now() < until && !logged().contains("something is left"), logged)?;
        std::thread::sleep(Duration::from_millis(100));
    }
    check(logged().contains("healed kill of") && logged().contains("removed vq-"), logged)?;
    let after = testbed.snapshot()?;
    check(before == after, || format!("left: {:?}", after.symmetric_difference(&before)))
}

/// Kills the harness and the watchdog while every node is down. No node can tell which cluster it belongs to,
/// so `clean` uses the id that the run recorded.
pub fn killed_watchdog(testbed: &Testbed) -> Result<(), Failed> {
    let before = testbed.snapshot()?;
    let folder = testbed.run_folder();
    let mut harness = harness_in_fault(testbed, "all", &folder)?;
    let alive = runtime().block_on(clean_run(&folder, &mut |_| {}))?;
    check(alive.alive && alive.did.is_empty(), || format!("a living run was cleaned: {alive:?}"))?;
    let watchdog = watchdog_of(harness.id()).ok_or("the harness has no watchdog")?;
    kill_process(watchdog, Signal::KILL)?;
    harness.kill()?;
    harness.wait()?;
    let mut lines = Vec::new();
    let cleaned = runtime().block_on(clean_run(&folder, &mut |text| lines.push(text.to_owned())))?;
    check(cleaned.trouble.is_empty(), || format!("{cleaned:?}"))?;
    let healed = cleaned.did.iter().filter(|did| did.contains("healed kill of")).count();
    check(healed == 3, || format!("{cleaned:?}"))?;
    check(lines.iter().any(|text| text.contains("using the id that the run recorded")), || lines.join("; "))?;
    testbed.is_whole()?;
    let after = testbed.snapshot()?;
    check(before == after, || format!("left: {:?}", after.symmetric_difference(&before)))?;
    let again = runtime().block_on(clean_run(&folder, &mut |_| {}))?;
    check(again.did.is_empty() && again.trouble.is_empty(), || format!("not done at once: {again:?}"))
}

/// The child process that was started as the watchdog.
fn watchdog_of(harness: u32) -> Option<Pid> {
    let tasks = std::fs::read_dir(format!("/proc/{harness}/task")).ok()?.flatten();
    let children = tasks.filter_map(|task| std::fs::read_to_string(task.path().join("children")).ok());
    let children = children.collect::<Vec<_>>().join(" ");
    let mut children = children.split_whitespace().filter_map(|pid| pid.parse().ok());
    let is_one = |pid: &i32| {
        let line = std::fs::read(format!("/proc/{pid}/cmdline")).unwrap_or_default();
        line.split(|byte| *byte == 0).nth(1) == Some(b"watchdog")
    };
    Pid::from_raw(children.find(is_one)?)
}

pub fn clean_cluster(testbed: &Testbed) -> Result<(), Failed> {
    let before = testbed.snapshot()?;
    testbed.make_policies(&["vq-0a1b2c-left", "vq-notes", "team-vq-0a1b2c-x"])?;
    let cleaned = runtime().block_on(vaultquake_run::cleanup::clean_cluster(&testbed.file))?;
    check(cleaned.did == ["removed vq-0a1b2c-left"] && cleaned.trouble.is_empty(), || {
        format!("{cleaned:?}")
    })?;
    let after = testbed.snapshot()?;
    let kept: Vec<_> =
        after.difference(&before).map(|name| name.rsplit(' ').next().unwrap_or_default()).collect();
    check(kept == ["team-vq-0a1b2c-x", "vq-notes"], || format!("{kept:?}"))
}

/// The events that help to understand a failed test.
fn notable(seen: &[Event]) -> Vec<&Event> {
    let quiet = |event: &&Event| {
        !matches!(
            event,
            Event::Control { .. }
                | Event::Cpu { .. }
                | Event::IdleCpu { .. }
                | Event::Indices { .. }
                | Event::Health { .. }
                | Event::ReadBack { .. }
                | Event::Term { .. }
        )
    };
    seen.iter().filter(quiet).collect()
}
