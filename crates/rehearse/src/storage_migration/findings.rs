//! Judges the steps of a storage migration. Touches nothing live.

use crate::backups::folder_of;
use crate::old_store::Entries;
use crate::restore_drill::refusal::{classify, gives_up, machine_error};
use crate::restore_drill::verdict_of_checks;
use crate::restore_drill::wording::{check, entries, first_sentence, time};
use std::collections::BTreeSet;
use vaultquake_cluster::backend::{ClusterError, UnexpectedExit};
use vaultquake_cluster::bootstrap::BootstrapError;
use vaultquake_model::error::Error;
use vaultquake_model::rehearsal::{MigrationReport, RestoreCheck};
use vaultquake_model::{Verdict, exit_reason, thousands};

const NAMED_MAX: usize = 3;

/// A server has exited by its own decision, and not by a signal.
#[derive(Debug, thiserror::Error)]
#[error("the server ended with `{reason}`")]
struct ServerExited {
    reason: String,
}

/// Blames the server for an error that reports its end, unless `exit` shows that something killed it.
pub(super) fn blame_exit(error: Error, exit: &UnexpectedExit) -> Error {
    match (error.find(), error.find()) {
        (Some(ClusterError::Ended { how, said, .. }), _)
        | (_, Some(BootstrapError::Cluster(ClusterError::Ended { how, said, .. })))
            if !exit.killed =>
        {
            ServerExited { reason: exit_reason(said).unwrap_or(how).to_owned() }.into()
        }
        _ => error,
    }
}

/// Why a step did not work. It is a failure only if the server has said so itself.
pub(super) struct Setback {
    pub verdict: Verdict,
    pub reason: String,
}

impl Setback {
    fn new(is_the_servers: bool, reason: &str) -> Self {
        let fails = is_the_servers && machine_error(reason).is_none();
        let reason = classify(reason.trim_end_matches('.')).reason;
        Self { verdict: if fails { Verdict::Fail } else { Verdict::Inconclusive }, reason }
    }

    pub fn of(error: &Error) -> Self {
        match (error.find(), error.find()) {
            (Some(exited @ ServerExited { .. }), _) => Self::new(true, &exited.to_string()),
            // The same keys have opened the control.
            (_, Some(BootstrapError::WrongKeys(reason))) => Self::new(true, reason),
            _ => Self::new(gives_up(&error.to_string()), &error.to_string()),
        }
    }

    /// From the last output of `operator migrate`.
    pub fn of_command(output: &str) -> Self {
        if let Some(trouble) = machine_error(output) {
            return Self::new(false, trouble);
        }
        let line = output.lines().rfind(|line| line.starts_with("Error ") || line.starts_with("panic: "));
        let line = line.unwrap_or("it gave no reason");
        // A key can name a secret.
        let words = line.split(' ').take_while(|word| !word.contains('/')).collect::<Vec<_>>().join(" ");
        let reason = if words == line {
            words
        } else {
            format!("{words} … (see migration.log in the run's state folder)")
        };
        // The old storage and the clock are those of this machine.
        let may_be_ours =
            ["timeout", "timed out", "deadline", "connection"].iter().any(|word| line.contains(word));
        Self::new(!may_be_ours, &reason)
    }
}

pub(super) fn some_of(names: impl IntoIterator<Item = String>) -> String {
    let names: Vec<_> = names.into_iter().collect::<BTreeSet<_>>().into_iter().collect();
    match names.split_at_checked(NAMED_MAX) {
        Some((first, rest @ [_, ..])) => format!("{} and {} more", first.join(", "), rest.len()),
        _ => names.join(", "),
    }
}

pub(super) fn arrival(mut old: Entries, new: Entries) -> RestoreCheck {
    let all = entries(old.len() as u64);
    old.retain(|key, value| new.get(key) != Some(value));
    if old.is_empty() {
        return check("entries-arrive", Verdict::Pass, format!("All {all} are in Raft, byte for byte."));
    }
    let count = thousands(old.len() as u64);
    let folders = some_of(old.keys().map(|key| folder_of(key).to_owned()));
    let text = format!(
        "{count} of {all} did not arrive unchanged, although `operator migrate` reported success. Look in \
         {folders} of the old storage."
    );
    check("entries-arrive", Verdict::Fail, text)
}

/// Sets the verdict and the headline.
pub(super) fn conclude(report: MigrationReport) -> MigrationReport {
    let verdict = verdict_of_checks(&report.checks);
    let headline = match report.downtime_ms {
        Some(ms) if verdict == Verdict::Pass => format!(
            "The service is down for {} on this machine. No data is lost, and the second start works too.",
            time(ms)
        ),
        _ => {
            let worst = report.checks.iter().find(|check| check.verdict == verdict);
            worst.map(|check| first_sentence(&check.text)).unwrap_or_default()
        }
    };
    MigrationReport { verdict, headline, ..report }
}
