//! Starts the commands of the remote runners that an attach file names.

use super::{BackendChoice, RunError};
use std::fs::File;
use std::process::Stdio;
use std::sync::Arc;
use tokio::process::{Child, Command};
use vaultquake_cluster::tasks::try_join_all;
use vaultquake_load::{LoadEngine, LoadPlan, RemoteRunner};
use vaultquake_model::record::RunFolder;

/// The runners once all are ready, and their commands, which end when they are dropped.
pub(super) async fn remote_runners(
    backend: &BackendChoice,
    engine: &Arc<LoadEngine>,
    plan: &LoadPlan,
    folder: &RunFolder,
) -> Result<(Vec<RemoteRunner>, Vec<Child>), RunError> {
    let BackendChoice::Attach { file, exe, .. } = backend else { return Ok(Default::default()) };
    let mut joining = Vec::new();
    for (command, number) in file.runners.iter().zip(2..) {
        // The command is the user's, so its output may contain anything.
        let name = format!("runner-{number}.log");
        let log = File::create(folder.private().join(&name));
        let failed = move |reason: String| {
            RunError::SetUp(format!(
                "runner {number} did not start: {reason}; its output is in private/{name}"
            ))
        };
        let mut shell = Command::new("sh");
        shell.args(["-c", command]).env("VQ_PROGRAM", exe).stdin(Stdio::piped()).stdout(Stdio::piped());
        // A Ctrl-C is for the run, which then collects the last requests.
        shell.process_group(0).kill_on_drop(true);
        let mut child =
            log.and_then(|log| shell.stderr(log).spawn()).map_err(|error| failed(error.to_string()))?;
        let (input, output) = child.stdout.take().zip(child.stdin.take()).expect("both are pipes");
        let joined = RemoteRunner::join(number, engine.clone(), plan, Box::pin(input), Box::pin(output));
        joining.push(async move { joined.await.map(|runner| (runner, child)).map_err(failed) });
    }
    Ok(try_join_all(joining).await?.into_iter().unzip())
}
