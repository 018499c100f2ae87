//! Runs one mutant live: proxies with its bug in front of the real nodes.

use crate::catalogue::Mutant;
use crate::fixture::{Testbed, runtime};
use crate::front::front;
use crate::state::State;
use crate::{audit, proxy};
use jiff::Timestamp;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Instant;
use vaultquake_cluster::backend::attach::nodes_of;
use vaultquake_cluster::backend::capabilities::{Capability, of_attach};
use vaultquake_cluster::bootstrap::Quiet;
use vaultquake_cluster::server::ServerBinary;
use vaultquake_cluster::services::Installation;
use vaultquake_model::error::Result;
use vaultquake_model::record::{RunFolder, SavedRun, read_run};
use vaultquake_model::{ActionKind, AttachFile, KnownFinding, Scenario, Server, ServerTuning};
use vaultquake_run::fault::of_step;
use vaultquake_run::runner::{self, BackendChoice, ParallelRuns, RunRequest, Stop};
use vaultquake_scenario::{load_known_findings, load_scenario};

pub fn here() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/mutants")
}

pub fn scenario(name: &str) -> Result<Scenario> {
    let path = here().join("scenarios").join(format!("{name}.yaml"));
    let mut scenario = load_scenario(&path)?;
    // The promise for standbys applies to an undisturbed cluster. A node that was sealed comes back with old
    // data.
    if !scenario.timeline.is_empty() || scenario.random.is_some() {
        scenario.blueprint.objectives.clear();
    }
    // The command line looks programs up before a run. These scenarios name them by their full paths.
    for program in scenario.load.iter_mut().filter_map(|load| load.program.as_mut()) {
        program.found = program.command.first().map(PathBuf::from);
    }
    Ok(scenario)
}

/// The known findings of the server. Those about a flipped bit are left out, so that it serves as a planted
/// bug.
fn known_findings() -> Result<Vec<KnownFinding>> {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("scenarios/known-findings.yaml");
    Ok(load_known_findings(&path)?
        .into_iter()
        .filter(|finding| !finding.id.starts_with("flipped-bit"))
        .collect())
}

/// Whether the run needs its own cluster, because it does something that attached clusters do not support.
pub fn takes_its_own(mutant: &Mutant) -> Result<bool> {
    let scenario = scenario(mutant.scenario)?;
    let is_beyond = |ability| matches!(of_attach(ability), Capability::No(_));
    let needs = scenario.timeline.iter().flat_map(|step| of_step(step).needs());
    let changes_settings =
        scenario.actions.iter().any(|action| matches!(action.deed, ActionKind::Settings(_)));
    // The shared cluster must not be upgraded, and has the default settings.
    let is_alone = ["snapshot-equal", "storm-over", "server-sound", "no-leak", "static-password"]
        .iter()
        .any(|id| scenario.expects(id))
        || scenario.replaces_versions()
        || scenario.server != ServerTuning::default()
        || changes_settings;
    Ok(is_alone || needs.into_iter().any(is_beyond))
}

/// Runs the mutant on the shared cluster and reads the run folder back.
pub fn run(testbed: &Testbed, mutant: &Mutant) -> Result<(RunFolder, SavedRun)> {
    let server = Server { product: "openbao".into(), version: "unknown".into() };
    run_with(mutant, &testbed.runs(), server, None, None, async |folder| {
        let exe = std::env::current_exe()?;
        let file = behind_proxies(&testbed.file, mutant, &folder.private()).await?;
        Ok(BackendChoice::Attach { file: Box::new(file), exe, upgrade_to: None })
    })
}

/// Like [`run`], with a separate cluster. The run folder is created below `out`.
pub fn run_alone(
    server: &ServerBinary,
    before: &ServerBinary,
    postgres: &Installation,
    mutant: &'static Mutant,
    out: &Path,
) -> Result<(RunFolder, SavedRun)> {
    let is_upgraded = scenario(mutant.scenario)?.replaces_versions();
    let (binary, upgrade_to) = if is_upgraded {
        (before.path.clone(), Some(server.path.clone()))
    } else {
        (server.path.clone(), None)
    };
    let backend = Box::new(BackendChoice::Process { binary, upgrade_to });
    // Known findings apply only if the run names the version.
    let first = about(if is_upgraded { before } else { server });
    run_with(mutant, out, first, is_upgraded.then(|| about(server)), Some(postgres.clone()), async |_| {
        Ok(BackendChoice::Behind { backend, front: front(mutant) })
    })
}

fn about(server: &ServerBinary) -> Server {
    Server { product: server.product.to_string(), version: server.version.clone() }
}

fn run_with(
    mutant: &Mutant,
    out: &Path,
    server: Server,
    upgraded_to: Option<Server>,
    postgres: Option<Installation>,
    backend: impl AsyncFnOnce(&RunFolder) -> Result<BackendChoice>,
) -> Result<(RunFolder, SavedRun)> {
    let scenario = scenario(mutant.scenario)?;
    let folder = RunFolder::create(out, Timestamp::now(), mutant.name, 1)?;
    let runtime = runtime()?;
    let ended: Result<_> = runtime.block_on(async {
        let request = RunRequest {
            scenario,
            overrides: vec![],
            seed: 1,
            backend: backend(&folder).await?,
            server,
            upgraded_to,
            out: out.to_owned(),
            command: "VQ_MUTANTS=live cargo test --test mutants".into(),
            known_findings: known_findings()?,
            saved_states: None,
            siblings: ParallelRuns::none(),
            prometheus: None,
            postgres,
        };
        let now = Timestamp::now();
        let zero = Instant::now();
        let run = runner::run(request, folder.clone(), now, zero, Arc::new(Quiet), Stop::default());
        Ok(run.await?)
    });
    ended?;
    let saved = read_run(&folder)?;
    Ok((folder, saved))
}

/// The attach file with the addresses of the proxies.
async fn behind_proxies(file: &AttachFile, mutant: &Mutant, private: &Path) -> Result<AttachFile> {
    let nodes = nodes_of(file)?;
    let token = std::fs::read_to_string(&file.token_file)?;
    let ctx = Arc::new(State::new(&nodes)?.of_operator(token.trim()));
    let mut behind = AttachFile { ca_cert: None, ..file.clone() };
    for (index, node) in behind.nodes.iter_mut().enumerate() {
        node.api_addr = proxy::start(index, ctx.clone(), mutant.play).await?;
        if let (Some(line), Some(original)) = (mutant.audit, &node.audit_file) {
            let copy = private.join(format!("audit-{}.log", node.id));
            audit::copy(original, &copy, line, ctx.clone())?;
            node.audit_file = Some(copy);
        }
    }
    Ok(behind)
}
