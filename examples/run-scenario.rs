//! Kills the leader of a real cluster, and prints the verdict: `cargo run --example run-scenario`.

use std::{error::Error, path::Path, sync::Arc, time::Instant};
use vaultquake::model::{Server, Verdict};
use vaultquake::runner::{BackendChoice, ParallelRuns, RunRequest, Stop};
use vaultquake::{analyse, bootstrap::Quiet, record, report, runner, scenario, server};

const SCENARIO: &str = "
name: my-leader-kill
summary: No acknowledged write is lost when the leader dies.
blueprint: alphapulse
server: { performance_multiplier: 2 }
load: [{ workload: kv2.write, route: leader, rate: 40/s }]
warm_up: 1s
steady: 3s
timeline: [{ at: 0s, kill: leader, heal_after: 8s }]
recovery: { within: 60s, hold: 2s }
expect: [no-lost-writes, single-leader]";

pub fn main() -> Result<(), Box<dyn Error>> {
    let scenario = scenario::scenario_from_text(Path::new("example.yaml"), SCENARIO)?;
    let options = server::ProvisionOptions::from_env()?;
    let bao = server::provision(&"openbao@2.7.2".parse()?, &options, &mut |step| println!("{step}"))?;
    let out = tempfile::tempdir()?;
    let now = jiff::Timestamp::now();
    let seed = 1;
    let folder = record::RunFolder::create(out.path(), now, &scenario.name, seed)?;
    let request = RunRequest {
        overrides: scenario::overrides(&scenario),
        scenario,
        seed,
        backend: BackendChoice::Process { binary: bao.path, upgrade_to: None },
        server: Server { product: bao.product.name().into(), version: bao.version },
        upgraded_to: None,
        out: out.path().into(),
        command: "cargo run --example run-scenario".into(),
        known_findings: Vec::new(),
        saved_states: None,
        siblings: ParallelRuns::none(),
        postgres: None,
        prometheus: None,
    };
    let run = runner::run(request, folder.clone(), now, Instant::now(), Arc::new(Quiet), Stop::default());
    tokio::runtime::Runtime::new()?.block_on(run)?;

    let result = analyse::judge(&record::read_run(&folder)?);
    println!("{}", report::terminal(&result, false));
    if result.verdict == Verdict::Pass { Ok(()) } else { Err(result.reasons.join("; ").into()) }
}
