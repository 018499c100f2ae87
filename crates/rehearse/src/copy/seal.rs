//! A copied cluster that unseals itself: when its nodes may reach the KMS, and what follows if the KMS fails.
//!
//! A node needs the KMS when it starts, joins or becomes active, and for a root token or a snapshot. It
//! serves without.

use crate::kms::{CopySeal, KmsOpen};
use std::time::Duration;
use vaultquake_cluster::backend::ClusterError;
use vaultquake_cluster::bootstrap::BootstrapError;
use vaultquake_model::Verdict;
use vaultquake_model::rehearsal::{Aborted, Cause, CopyFacts, CopyStage, KmsOutcome, StageLogs};

/// Longer than servers take to repeat a request that failed.
const FAILS_FOR: Duration = Duration::from_secs(20);
const LOOK_EVERY: Duration = Duration::from_secs(1);
/// Active nodes test their seal every ten minutes, also while the opening is closed.
const OF_THE_SEALS_TEST: [&str; 3] = ["seal health", "seal wrapper health", "seal backend is"];

/// Opens the opening for `work`. If the KMS is why it fails or waits, the error is the KMS's.
pub async fn with_kms<T>(
    seal: Option<&CopySeal>,
    work: impl Future<Output = Result<T, BootstrapError>>,
) -> Result<T, BootstrapError> {
    let Some(seal) = seal else { return work.await };
    let _open: KmsOpen = seal.open();
    let done = tokio::select! {
        biased;
        done = work => done,
        why = keeps_failing(seal) => return Err(ClusterError::Failed(why).into()),
    };
    done.map_err(|error| match (seal.failure(), error) {
        (Some(failure), BootstrapError::WrongKeys(_)) if failure.is_refusal() => {
            BootstrapError::WrongKeys(failure.to_string())
        }
        (Some(failure), _) => ClusterError::Failed(failure.to_string()).into(),
        (None, error) => error,
    })
}

/// Resolves with the cause when the KMS has failed for some time. What failed before this call does not
/// count.
pub async fn keeps_failing(seal: &CopySeal) -> String {
    let failed = || {
        let rows = seal.opening().into_iter().flat_map(|opening| opening.requests);
        rows.filter(|row| row.outcome == KmsOutcome::Failed).map(|row| row.count).sum::<u64>()
    };
    let before = failed();
    let mut since = Duration::ZERO;
    loop {
        tokio::time::sleep(LOOK_EVERY).await;
        let new_failure = match seal.failure() {
            Some(failure) if failed() > before => Some(failure),
            _ => None,
        };
        match new_failure {
            Some(failure) if since >= FAILS_FOR => return failure.to_string(),
            Some(_) => since += LOOK_EVERY,
            None => since = Duration::ZERO,
        }
    }
}

/// A node that did not get its key says nothing about its version. Nor does the load that it did not serve.
pub fn blame_kms(seal: &CopySeal, facts: &mut CopyFacts) {
    let Some(failure) = seal.failure() else { return };
    let load_failed = facts.load.take_if(|load| load.verdict != Verdict::Pass).is_some();
    let is_explained = facts.broken_off.as_ref().is_some_and(|end| end.by == Cause::Keys);
    if !is_explained && (load_failed || facts.broken_off.is_some()) {
        let stage = facts.broken_off.as_ref().map_or(CopyStage::Upgrade, |end| end.stage);
        facts.broken_off = Some(Aborted { stage, by: Cause::Other, why: failure.to_string() });
    }
}

/// Removes what servers logged only because the opening was closed.
pub fn without_closed_opening(seal: &CopySeal, logs: &mut [StageLogs]) {
    let mut rows = seal.opening().into_iter().flat_map(|opening| opening.requests);
    if rows.any(|row| row.outcome == KmsOutcome::Closed) {
        for logs in logs {
            logs.groups
                .retain(|group| !OF_THE_SEALS_TEST.iter().any(|phrase| group.message.contains(phrase)));
        }
    }
}
