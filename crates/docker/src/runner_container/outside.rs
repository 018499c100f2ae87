//! Decides whether a run needs a runner container, and follows it there.

use super::messages::{Job, Update, receive, send};
use super::needs;
use crate::backend::licence_variable;
use crate::engine::{Engine, MadeList, Owner, RunnerContainer, RunnerContext, made_file};
use std::io::BufReader;
use std::time::Duration;
use tokio::time::timeout;
use vaultquake_cluster::machine::folder_archive::unpack;
use vaultquake_cluster::machine::{FileLock, own_program, random_run_id};
use vaultquake_core::run_end::End;
use vaultquake_core::runtime::{PendingRun, runtime, until_stopped};
use vaultquake_model::bail;
use vaultquake_model::error::{Context, Error, Result};
use vaultquake_model::record::RunFolder;
use vaultquake_run::runner::{BackendChoice, Progress, RunError, RunRequest, Stop};
use vaultquake_run::watchdog;

const ARGUMENTS: [&str; 2] = ["sandbox", "--container"];
const LAST_WORDS_WITHIN: Duration = Duration::from_secs(2);

/// Runs a scenario whose nodes are containers, in a runner container if the nodes need one.
pub fn run_beside_nodes(pending: PendingRun<'_>) -> Result<(), RunError> {
    // Containers do not end with this process, so a watchdog removes them if it is killed.
    let watch = || -> Result<_> { Ok(watchdog::spawn(&own_program()?, pending.folder)?) };
    let watchdog = watch().map_err(|reason| RunError::SetUp(reason.into()))?;
    let ended = run_watched(pending);
    watchdog.release();
    ended
}

fn run_watched(pending: PendingRun<'_>) -> Result<(), RunError> {
    let stop = pending.stop;
    let failed = |reason: Error| RunError::SetUp(reason.into());
    let runtime = runtime().map_err(|error| failed(error.into()))?;
    let (engine, reason) = runtime
        .block_on(unless_stopped(stop, prepare(&pending.request, &*pending.progress)))
        .map_err(failed)?;
    let reason = match (reason, needs::refusal(&engine, &pending.request.scenario)) {
        (Some(reason), None) => reason,
        (Some(reason), Some(what)) if engine.check().is_err() => {
            return Err(RunError::Unsupported { backend: "docker", what: format!("{what} ({reason})") });
        }
        _ => return pending.run_here(),
    };
    let PendingRun { mut request, folder, progress, .. } = pending;
    let unused = if request.saved_states.is_some() { "; it has no store for --reuse" } else { "" };
    let remark = format!("the load runs in a container beside the nodes, because {reason}{unused}");
    progress.note(&remark);
    request.overrides.push(remark);
    let run = Run { engine, folder, progress: &*progress, stop };
    runtime.block_on(run.start_and_remove(request)).map_err(failed)?.into_result("docker", stop)
}

async fn unless_stopped<T>(stop: &Stop, work: impl Future<Output = Result<T>>) -> Result<T> {
    until_stopped(stop, work).await.ok_or("it was stopped before it began")?
}

/// Pulls the images of applications. Returns the reason for a runner container, if there is one.
async fn prepare(request: &RunRequest, progress: &dyn Progress) -> Result<(Engine, Option<String>)> {
    let engine = Engine::connect().await?;
    for image in
        request.scenario.deployment.client_path.applications.iter().filter_map(|it| it.program.image())
    {
        engine.named_image(image, &mut |text| progress.note(text)).await?;
    }
    let mut reason = engine.info().unsuitable.clone();
    if let BackendChoice::Docker { image, program, upgrade_to, .. } = &request.backend
        && !rustix::process::geteuid().is_root()
    {
        for (image, program) in upgrade_to.iter().chain([&(image.clone(), program.clone())]) {
            if !engine.image_config(image).await?.is_plain(program) {
                reason.get_or_insert("the image's files belong to its own user".into());
            }
        }
    }
    Ok((engine, reason))
}

struct Run<'r> {
    engine: Engine,
    folder: &'r RunFolder,
    progress: &'r dyn Progress,
    stop: &'r Stop,
}

impl Run<'_> {
    async fn start_and_remove(&self, mut request: RunRequest) -> Result<End> {
        let Self { engine, folder, progress, stop } = self;
        let _lock =
            FileLock::try_acquire(&folder.lock())?.ok_or("the folder belongs to a run that is alive")?;
        if let Some(file) = request.scenario.blueprint_file.take() {
            folder.keep_blueprint(&file)?;
        }
        let files = needs::files(&mut request).await?;
        let say = |text: &str| progress.note(text);
        let image = unless_stopped(stop, engine.runner_image(files, &say)).await?;
        let job = Job::of(request).ok_or("the nodes are no containers")?;
        let env: Vec<_> = licence_variable()?.into_iter().collect();
        let owner = Owner { run_id: random_run_id(), lock: std::path::absolute(folder.lock())? };
        let made = MadeList::open(&made_file(&folder.private()))?;
        let run = async {
            self.follow(engine.start_runner(&owner, &image, &ARGUMENTS, env, &made).await?, &job).await
        };
        let end = run.await.context("the runner container");
        let errors = if engine.responds().await {
            engine.remove_run(&owner.run_id).await.1
        } else {
            vec!["the engine does not respond, so the nodes may be left".into()]
        };
        if !errors.is_empty() {
            let all: Vec<_> = end.err().map(String::from).into_iter().chain(errors).collect();
            bail!("{}; `vaultquake clean` tries again", all.join("; "));
        }
        made.all_removed()?;
        end
    }

    /// Blocks this thread. The workers of the runtime carry the connection.
    async fn follow(&self, RunnerContainer { control, errors }: RunnerContainer, job: &Job) -> Result<End> {
        // If the runner is gone, its last words say why.
        let _ = send(&control, job);
        let stop = self.stop.clone();
        let output = control.try_clone()?;
        tokio::spawn(async move {
            stop.asked().await;
            send(output, &stop.reason())
        });
        let mut input = BufReader::new(control);
        let lost = loop {
            match receive(&mut input) {
                Some(Update::Step(step, took)) => self.progress.step(&step, took),
                Some(Update::Phase(phase, about)) => self.progress.phase(phase, about),
                Some(Update::Note(text)) => self.progress.note(&text),
                Some(Update::Status(status)) => self.progress.status(&status),
                Some(Update::End(end)) => match (unpack(input, self.folder.root()), end) {
                    (Ok(()), End::Failed(reason)) => {
                        return Ok(End::Failed(
                            reason.replace(RunnerContext::VOLUME, &self.folder.root().to_string_lossy()),
                        ));
                    }
                    (Ok(()), end) => return Ok(end),
                    (Err(error), _) => {
                        // A part of the evidence must not be judged.
                        let _ = std::fs::remove_file(self.folder.run_json());
                        break format!("its run folder did not arrive: {error}");
                    }
                },
                None => break "the connection to it was lost, and the run with it".to_owned(),
            }
        };
        let errors = timeout(LAST_WORDS_WITHIN, errors).await.ok().and_then(|it| it.ok()).unwrap_or_default();
        bail!("{}", [&*lost].into_iter().chain(errors.trim().lines().take(3)).collect::<Vec<_>>().join(": "))
    }
}
