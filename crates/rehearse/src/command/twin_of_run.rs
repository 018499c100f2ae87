//! Reads the twin that the options of `run` describe, and checks its snapshot and its audit logs.

use super::platform_runs;
use super::sandbox_launcher::CheckedSnapshot;
use crate::preflight;
use std::sync::Arc;
use vaultquake_core::cluster_description::ClusterDescription;
use vaultquake_core::error::{CommandError, usage};
use vaultquake_core::interrupts::Interrupts;
use vaultquake_core::options::RunOptions;
use vaultquake_core::progress_output::{Console, reading};
use vaultquake_core::snapshot_sandbox::SnapshotSandbox;
use vaultquake_core::twin_of_run::{TwinOfRun, check_data_options};
use vaultquake_inspect::twin::{Sources, TwinFlags};
use vaultquake_model::TrafficSource;

pub fn read_twin(
    options: &RunOptions,
    terminal: &Arc<Console>,
    interrupts: &Arc<Interrupts>,
) -> Result<TwinOfRun, CommandError> {
    let flags = TwinFlags {
        like: options.like.clone(),
        config: options.config.clone(),
        server: options.server.typed().or(options.from.clone()),
        copy: options.copy.clone(),
        audit_logs: options.traffic.clone(),
    };
    let paths = [&options.like.like[..], &options.config[..]].concat();
    let sources = terminal.line_if_slow(&reading(&paths), || Sources::read(flags))?;
    let sources = sources.with_named_data()?;
    if platform_runs::is_wanted(options, &sources) {
        return platform_runs::start(options, sources, terminal, interrupts);
    }
    let with_data = RunOptions {
        copy: sources.flags.copy.clone(),
        traffic: sources.flags.audit_logs.clone(),
        ..options.clone()
    };
    check_data_options(&with_data)?;
    let traffic = traffic_source(&with_data)?;

    let mut snapshot: Option<Box<dyn SnapshotSandbox>> = None;
    let contents = match with_data.copy.files() {
        None => None,
        Some(files) if options.plan => Some(preflight::snapshot(&files.snapshot).map_err(usage)?.0),
        Some(files) => {
            let checked = CheckedSnapshot::check_with(
                &files,
                None,
                &options.out,
                terminal.clone(),
                interrupts.clone(),
            )?;
            let contents = checked.seen.clone();
            snapshot = Some(Box::new(checked));
            Some(contents)
        }
    };
    let twin = sources.describe(contents.as_ref(), traffic)?;
    let mut options = options.clone();
    if twin.is_whole()
        && let Some(server) = &twin.spec.server
    {
        options.server.server.clone_from(server);
    }
    Ok(TwinOfRun { options, twin: Arc::new(twin), snapshot })
}

/// Checks the logs, before anything starts.
fn traffic_source(options: &RunOptions) -> Result<Option<TrafficSource>, CommandError> {
    if options.traffic.is_empty() {
        return Ok(None);
    }
    let files = vaultquake_auditlog::check(&options.traffic);
    let files = files.map_err(|error| usage(format!("--audit-log: {error}")))?;
    Ok(Some(TrafficSource { files, speed: options.speed.unwrap_or(1.0) }))
}
