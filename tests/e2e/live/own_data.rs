//! Scenarios on a store that is not empty: the copy of a snapshot, and a filled one.

use super::copied::{FROM, connections, original, walk};
use super::reused::cache;
use crate::harness::{FAST_STEADY, Finished, RUN_WITHIN, Running, events, finish, place, result, vaultquake};
use crate::sharing::take_machine;
use std::fs;
use std::path::Path;
use std::process::Command;
use vaultquake_model::{Event, Verdict};

/// The user exists only in the snapshot.
const ON_THE_COPY: &str = "name: on-the-copy
summary: The leader of a copy is killed.
blueprint: alphapulse
server: { performance_multiplier: 1 }
load: [{ workload: kv2.write, route: leader, rate: 20/s }]
warm_up: 1s
steady: 2s
timeline: [{ at: 0s, kill: leader, heal_after: 4s }]
recovery: { hold: 2s }
expect: [failover.takeover, no-lost-writes, { read: auth/userpass/users/ann, status: 200, as: operator }]
";

fn run_of(directory: &Path, scenario: &str) -> Command {
    fs::write(directory.join("scenario.yaml"), scenario).unwrap();
    let mut command = vaultquake();
    command.arg("run").arg(directory.join("scenario.yaml")).arg("--out").arg(directory.join("out"));
    command
}

pub fn a_copy_has_the_data_and_reaches_nothing() {
    let directory = place("own-data-copy");
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let original = {
        let _machine = take_machine();
        runtime.block_on(original(&directory, None))
    };
    let before = connections(&original);
    let mut command = run_of(&directory, ON_THE_COPY);
    command.args(["--server", FROM, "--snapshot"]).arg(&original.snapshot).arg("--keys").arg(&original.keys);
    let run = finish(Running::start(&directory, &mut command));
    run.ended.expect_code(0);
    assert_eq!(connections(&original), before, "the copy reached the database");
    let log = fs::read_to_string(run.folder.logs().join("n1.log")).unwrap();
    assert!(log.contains("failed to revoke lease"), "the copy never tried to reach the database");
    let judged = result(&run.folder);
    let takeover = judged.objectives.iter().find(|row| row.id == "failover.takeover").unwrap();
    assert!(takeover.verdict == Verdict::Pass && takeover.measured.is_some(), "{takeover:?}");
    assert_eq!(walk(&run.folder.private()), [run.folder.lock()], "parts of the copy are left");
}

pub fn a_filled_store_is_counted_used_again_and_removed() {
    let cache = cache("own-data-cache");
    let steps = |name: &str| {
        let directory = place(name);
        let mut command =
            run_of(&directory, &format!("{FAST_STEADY}fill: {{ secrets: 1100, leases: 300 }}\n"));
        let Finished { ended, folder, .. } =
            finish(Running::start(&directory, command.env("VAULTQUAKE_CACHE", &cache)));
        ended.expect_code(0);
        let steps = events(&folder).into_iter().filter_map(|event| match event {
            Event::SetUp { step, .. } => Some(step + "\n"),
            _ => None,
        });
        steps.collect::<String>()
    };
    let first = steps("own-data-first");
    let second = steps("own-data-second");
    assert!(first.contains("fill the store") && !second.contains("fill the"), "{first}{second}");
    assert!(second.contains("count 1,100 secrets and 300 leases"), "{second}");
    let mut clean = vaultquake();
    clean.args(["clean", "--stores"]).env("VAULTQUAKE_CACHE", &cache);
    Running::start(&place("own-data-clean"), &mut clean).end(RUN_WITHIN).expect_code(0);
    assert_eq!(fs::read_dir(cache.join("states")).unwrap().count(), 0);
}
