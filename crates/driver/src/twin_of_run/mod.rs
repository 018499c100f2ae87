//! The twin that the options of `run` describe, for scenarios and for suites.

mod logged_traffic;

use crate::error::{CommandError, usage};
use crate::exit::Exit;
use crate::frontend::{outln, print_json, wants_colour};
use crate::interrupts::Interrupts;
use crate::load_scenarios::LoadedScenario;
use crate::options::{Backend, RunOptions};
use crate::progress_output::Console;
use crate::rehearse::CheckedSnapshot;
use crate::twin::{Sources, Twin, TwinFlags};
use serde_json::json;
use std::sync::Arc;
use vaultquake_rehearsal::preflight;
use vaultquake_report as report;

pub(crate) struct TwinOfRun {
    /// With the server and the files that the twin's sources name.
    pub options: RunOptions,
    pub twin: Arc<Twin>,
    /// `None` also for a plan, which opens nothing.
    pub snapshot: Option<CheckedSnapshot>,
}

impl TwinOfRun {
    pub fn read(
        options: &RunOptions,
        terminal: &Arc<Console>,
        interrupts: &Arc<Interrupts>,
    ) -> Result<Self, CommandError> {
        let mut options = options.clone();
        let sources = Sources::read(TwinFlags {
            like: options.like.clone(),
            config: options.config.clone(),
            server: options.server.typed().or(options.from.clone()),
            copy: options.copy.clone(),
            audit_logs: options.traffic.clone(),
        })?;
        let sources = sources.with_named_data()?;
        let named = RunOptions {
            copy: sources.flags.copy.clone(),
            traffic: sources.flags.audit_logs.clone(),
            ..options.clone()
        };
        check_data_options(&named)?;
        let traffic = logged_traffic::source(&named)?;
        let (seen, snapshot) = match named.copy.files() {
            None => (None, None),
            Some(files) if options.plan => {
                (Some(preflight::snapshot(&files.snapshot).map_err(usage)?.0), None)
            }
            Some(files) => {
                let checked = CheckedSnapshot::check_with(
                    &files,
                    None,
                    &options.out,
                    terminal.clone(),
                    interrupts.clone(),
                )?;
                (Some(checked.seen.clone()), Some(checked))
            }
        };
        let twin = sources.describe(seen.as_ref(), traffic)?;
        if let Some(server) = twin.spec.server.clone().filter(|_| twin.is_whole()) {
            options.server.server = server;
        }
        Ok(Self { options, twin: twin.into(), snapshot })
    }
}

/// Refuses options that contradict each other, as far as no file has to be read for it.
pub fn check_options(options: &RunOptions) -> Result<(), CommandError> {
    let is_existing = matches!(options.backend, Backend::Attach | Backend::Kubernetes);
    if options.like.is_given() && is_existing {
        return Err(usage(
            "--like starts new nodes, and this backend tests an existing cluster: remove --like or --backend",
        ));
    }
    if options.like.is_given() { Ok(()) } else { check_data_options(options) }
}

fn check_data_options(options: &RunOptions) -> Result<(), CommandError> {
    options.copy.check().map_err(usage)?;
    logged_traffic::needs_a_copy(options)?;
    if options.copy.snapshot.is_none() {
        return Ok(());
    }
    if options.length.is_some() {
        return Err(usage(
            "--for does not work with --snapshot: the files in its sandbox are not rotated; use `vaultquake \
             blueprint from-snapshot`",
        ));
    }
    let rules = [
        (options.backend != Backend::Process, "the sandbox runs its nodes as processes", "--backend"),
        (options.cluster.is_some(), "a copy never touches a running cluster", "--cluster"),
        (options.reuse, "nothing of a copy is kept for later runs", "--reuse"),
        (options.jobs > Some(1), "a sandbox cannot tell how other runs disturb it", "--jobs"),
    ];
    match rules.into_iter().find(|(holds, ..)| *holds) {
        Some((_, reason, option)) => Err(usage(format!("--snapshot: {reason}; remove {option}"))),
        None => Ok(()),
    }
}

/// For `--plan`. Each scenario comes with whether its nodes are processes. Those with the same twin are
/// listed together.
pub(crate) fn show_plan<'s>(scenarios: impl Iterator<Item = (&'s LoadedScenario, bool)>) -> Exit {
    let mut groups = Vec::<(_, Vec<&str>)>::new();
    for (LoadedScenario { scenario, twin, .. }, has_processes) in scenarios {
        let mut placed = scenario.clone();
        twin.place(&mut placed, has_processes, &twin.named_server());
        let own = placed.deployment.provenance.unwrap_or_default();
        match groups.iter_mut().find(|(other, _)| *other == own) {
            Some((_, names)) if names.last() == Some(&&*scenario.name) => {}
            Some((_, names)) => names.push(&scenario.name),
            None => groups.push((own, vec![&scenario.name])),
        }
    }
    for (twin, names) in &groups {
        outln!("Would run: {}\n{}", names.join(", "), report::twin_terminal(twin, wants_colour()));
    }
    print_json(
        &groups.iter().map(|(twin, names)| json!({ "scenarios": names, "twin": twin })).collect::<Vec<_>>(),
    );
    if groups.is_empty() { Exit::Inconclusive } else { Exit::Pass }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::options::CopyOptions;

    #[test]
    fn options_are_refused_only_beside_a_snapshot() {
        let docker = RunOptions { backend: Backend::Docker, ..RunOptions::default() };
        assert!(check_options(&docker).is_ok());
        let copy = CopyOptions {
            snapshot: Some("a.snap".into()),
            keys: Some("keys".into()),
            ..CopyOptions::default()
        };
        let reason = check_options(&RunOptions { copy, ..docker }).unwrap_err().why;
        assert!(reason.ends_with("remove --backend"), "{reason}");
    }
}
