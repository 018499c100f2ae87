//! Rehearses `operator migrate` from files, Consul or PostgreSQL to Raft.
//!
//! 1. As a control, the server starts on a storage with the user's entries. What fails here is not due to the
//!    migration.
//! 2. A second such storage, which no server has changed, is migrated. `vault.db` must then have the same
//!    bytes.
//! 3. Each version starts twice on Raft, because a first start rewrites tables that only the second one
//!    reads. Each start must serve what the control served.

mod findings;
mod node;
mod old_storage;
mod served;
#[cfg(test)]
mod tests;

use crate::old_store::OldStore;
use crate::restore_drill::wording::{check, time};
use crate::sandbox::{OLD_STORE, Sandbox, StorageMigration};
use findings::{Setback, arrival, conclude};
use node::MigratedNode;
use old_storage::OldStorage;
use std::path::Path;
use std::time::Duration;
use vaultquake_cluster::bootstrap::{BootstrapError, Progress};
use vaultquake_cluster::sandbox::leftovers::SIDES;
use vaultquake_model::error::{Context, Result};
use vaultquake_model::rehearsal::{MIGRATION_VERSION, MigrationReport, RestoreCheck, RestoreStep};
use vaultquake_model::{Inventory, UpgradeSide, Verdict};

/// Fails if the keys are wrong, the control does not serve, or this machine cannot set a step up.
pub async fn rehearse_migration(
    sandbox: &Sandbox,
    plan: &StorageMigration,
    progress: &dyn Progress,
) -> Result<MigrationReport> {
    let job = &sandbox.job;
    let folder = sandbox.folder.private().join(SIDES);
    let mut store = OldStore::read(Path::new(OLD_STORE)).context("cannot read the store in the sandbox")?;
    if let Some(rewrapped) = &job.rewrapped {
        rewrapped.apply(&mut store.entries)?;
    }
    let node = MigratedNode::prepare(sandbox, &folder.join("node"), progress)?;
    let storage = OldStorage::fill(&store, job, plan, &folder.join("control"), progress).await?;
    let (control, stop_took) = node.control(&storage).await.map_err(|error| match error.find() {
        Some(BootstrapError::WrongKeys(_)) => error,
        _ => format!(
            "nothing was migrated, because {} does not serve the old storage: {}. --from must name the \
             server that runs on it now",
            node.server(UpgradeSide::From),
            Setback::of(&error).reason
        )
        .into(),
    })?;
    drop(storage);

    let mut report = MigrationReport {
        twin: sandbox.provenance(),
        version: MIGRATION_VERSION,
        verdict: Verdict::Inconclusive,
        headline: String::new(),
        checks: Vec::new(),
        way_out: None,
        storage: store.kind.name().to_owned(),
        from: job.run.from.in_words(),
        to: job.run.to.as_ref().map(|to| to.in_words()),
        began_at: job.started_at,
        entries: store.entries.len() as u64,
        downtime_ms: None,
        steps: vec![step("stop the server", stop_took)],
    };
    let storage = OldStorage::fill(&store, job, plan, &folder.join("source"), progress).await?;
    match node.migrate(&storage).await {
        Ok(took) => report.steps.push(step("operator migrate", took)),
        Err(Setback { verdict, reason }) => {
            let text = format!("`operator migrate` did not finish. The cause: {reason}.");
            report.checks.push(check("entries-arrive", verdict, text));
            return Ok(conclude(report));
        }
    }
    report.checks.push(arrival(store.entries, node.stored().context("cannot read the migrated store")?));

    let first = start_twice(&node, UpgradeSide::From, &control).await;
    if let Some(took) = first.first_took {
        report.steps.push(step("start on Raft, unseal, and become active", took));
        report.downtime_ms = Some(report.steps.iter().map(|step| step.took_ms).sum());
    }
    let has_failed = first.checks.iter().any(|check| check.verdict == Verdict::Fail);
    report.checks.extend(first.checks);
    if report.to.is_some() && has_failed {
        report.way_out = Some(without_the_old_version(&node, &storage, &control).await);
    } else if report.to.is_some() {
        report.checks.extend(start_twice(&node, UpgradeSide::To, &control).await.checks);
    }
    Ok(conclude(report))
}

fn step(what: &str, took: Duration) -> RestoreStep {
    RestoreStep { what: what.to_owned(), took_ms: took.as_secs_f64() * 1e3 }
}

#[derive(Default)]
struct Starts {
    checks: Vec<RestoreCheck>,
    first_took: Option<Duration>,
}

async fn start_twice(node: &MigratedNode<'_>, side: UpgradeSide, control: &Inventory) -> Starts {
    let mut starts = Starts::default();
    for ordinal in ["first", "second"] {
        let name = format!("{ordinal}-start{}", if side == UpgradeSide::To { "-upgraded" } else { "" });
        let start = format!("{ordinal} start of {} on Raft", node.server(side));
        match node.serve(side, &start).await {
            Ok(served) => {
                starts.first_took.get_or_insert(served.start_took);
                let (verdict, content) = served::compare(control, &served.inventory);
                let took = time(served.start_took.as_secs_f64() * 1e3);
                starts.checks.push(check(&name, verdict, format!("The {start} takes {took}, {content}")));
            }
            Err(error) => {
                let Setback { verdict, reason } = Setback::of(&error);
                let outcome = if verdict == Verdict::Fail { "fails" } else { "could not be judged" };
                starts.checks.push(check(
                    &name,
                    verdict,
                    format!("The {start} {outcome}. The cause: {reason}."),
                ));
                break;
            }
        }
    }
    starts
}

/// Migrates again, and lets the new version be the first that starts on Raft.
async fn without_the_old_version(
    node: &MigratedNode<'_>,
    storage: &OldStorage,
    control: &Inventory,
) -> String {
    let from = node.server(UpgradeSide::From);
    let to = node.server(UpgradeSide::To);
    if let Err(Setback { reason, .. }) = node.migrate(storage).await {
        return format!("{to} was not tried, because a second migration did not finish: {reason}.");
    }
    let checks = start_twice(node, UpgradeSide::To, control).await.checks;
    match checks.iter().find(|check| check.verdict != Verdict::Pass) {
        Some(check) => format!("Starting {to} directly after the migration was tried too. {}", check.text),
        None => format!(
            "Migrate with {from}, never start it on Raft, and start {to} directly. That was tried: both of \
             its starts served the same as the old storage."
        ),
    }
}
