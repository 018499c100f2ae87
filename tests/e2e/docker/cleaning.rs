//! What a run leaves on the container engine: nothing, or only what `clean` removes. `clean` removes nothing
//! else.

use super::fixture::{Theirs, block_on, everything, image, of_run};
use crate::harness::{Running, kill_watchdog, long_kill, place, signal, vaultquake, wait_for};
use std::fs;
use std::path::Path;
use std::time::Duration;
use vaultquake_cluster::server::ServerBinary;
use vaultquake_docker::engine::{MadeList, made_file};
use vaultquake_model::record::RunFolder;

const HEALED_WITHIN: Duration = Duration::from_secs(90);

/// Starts a run and waits until its leader is killed. Returns the run and its id.
fn in_the_fault_phase(directory: &Path) -> (Running, RunFolder, String) {
    let file = directory.join("scenario.yaml");
    fs::write(&file, long_kill()).unwrap();
    let mut command = vaultquake();
    command.arg("run").arg(file).args(["--backend", "docker", "--out"]).arg(directory.join("out"));
    let mut run = Running::start(directory, &mut command);
    let folder = run.folder();
    run.wait_for_fault(&folder);
    let made = MadeList::read(&made_file(&folder.private())).unwrap();
    let run_id = made[0].run_id.clone();
    (run, folder, run_id)
}

fn clean(directory: &Path, what: &Path) -> String {
    let ended = Running::start(directory, vaultquake().arg("clean").arg(what)).end(Duration::from_secs(60));
    ended.expect_code(0);
    ended.stdout
}

pub fn sigint_leaves_nothing(_: &ServerBinary) {
    let (run, folder, run_id) = in_the_fault_phase(&place("sigint"));
    signal(run.pid(), "INT");
    run.end(HEALED_WITHIN).expect_code(130);
    assert_eq!(block_on(of_run(&run_id)), [""; 0]);
    let log = fs::read_to_string(folder.logs().join("n1.log")).unwrap();
    assert!(log.contains("server configuration:"), "{log}");
}

pub fn sigkill_leaves_nothing(_: &ServerBinary) {
    let (run, _, run_id) = in_the_fault_phase(&place("watched"));
    signal(run.pid(), "KILL");
    wait_for("the removal of the containers", HEALED_WITHIN, || {
        block_on(of_run(&run_id)).is_empty().then_some(())
    });
}

pub fn sigkill_leaves_what_clean_removes(binary: &ServerBinary) {
    let runtime = tokio::runtime::Runtime::new().unwrap();
    // The name looks like one of Vaultquake's.
    let name = format!("vq-{:06x}-n1", rand::random_range(0..1u32 << 24));
    let theirs = Theirs::start(&runtime.block_on(image(binary)), &["--name", &name]);
    let before = runtime.block_on(everything(""));
    let directory = place("sigkill");
    let (run, folder, run_id) = in_the_fault_phase(&directory);
    let of_run = || runtime.block_on(of_run(&run_id));
    assert_eq!(of_run().len(), 4, "a network and three containers");
    assert!(
        clean(&crate::harness::place("clean-alive"), &directory.join("out"))
            .contains("still active, not touched")
    );
    assert_eq!(of_run().len(), 4, "a living run keeps what it has");

    kill_watchdog(&folder);
    signal(run.pid(), "KILL");
    assert_eq!(run.end(Duration::from_secs(5)).signal, Some(9));
    assert_eq!(of_run().len(), 4, "containers do not end by themselves");
    let output = clean(&crate::harness::place("clean-dead"), folder.root());
    assert!(output.contains(&format!("container vq-{run_id}-n1")), "{output}");
    assert_eq!(of_run(), [""; 0]);
    assert!(!folder.private().join("nodes").exists());
    assert_eq!(runtime.block_on(everything("")), before);
    assert!(theirs.is_running());
    let again = clean(&crate::harness::place("clean-again"), folder.root());
    assert!(again.contains("nothing was left to clean"), "{again}");
}
