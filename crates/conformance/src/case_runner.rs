//! Runs cases side by side, and then those that disturb the cluster, one at a time.

use crate::case::Concurrency;
use crate::case_error::outcome;
use crate::response_mutation::Recorder;
use crate::{Case, CaseContext, CaseError, Checked, Divergences, ServerUnderTest};
use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::Semaphore;
use tokio::task::JoinSet;
use vaultquake_model::{CaseOutcome, CaseResult};

const LEADER_CHANGED: &str = "the cluster changed its leader, as it does on an overloaded machine, and the \
                              case needs the first node to lead. Run it again";

#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// The number of cases that run at the same time.
    pub at_once: usize,
    /// The time limit for a case.
    pub case_within: Duration,
}

impl Default for Limits {
    fn default() -> Self {
        Self { at_once: 8, case_within: Duration::from_secs(60) }
    }
}

/// Runs all cases and returns the results in the order of the catalogue. Calls `finished` for each case when
/// it ends.
pub async fn run(
    subject: &Arc<ServerUnderTest>,
    cases: &[Case],
    divergences: &Divergences,
    limits: Limits,
    finished: &(dyn Fn(&CaseResult) + Sync),
) -> Vec<CaseResult> {
    let places = Semaphore::new(limits.at_once.max(1));
    let one = async |case: &Case| {
        // A case that runs alone may change the leader on purpose.
        let leadership = match case.company {
            Concurrency::Alone => None,
            _ => Some(subject.leadership().await),
        };
        let began = Instant::now();
        let mut outcome = match case.company {
            Concurrency::Alone if !subject.may_disturb => {
                CaseOutcome::NotJudged { missing: "the permission to disturb the server".into() }
            }
            _ => outcome(follow(subject, case, Arc::default(), limits.case_within).await),
        };
        let expected = divergences.listed_or_inherited(case.id, &subject.server);
        // A known difference that is gone fails the suite too.
        let can_fail = expected.is_some() || matches!(outcome, CaseOutcome::Differs { .. });
        if can_fail
            && let Some(leadership) = leadership
            && subject.leadership().await.was_interrupted_since(&leadership)
        {
            outcome = CaseOutcome::Broken { why: LEADER_CHANGED.into() };
        }
        let result = CaseResult {
            id: case.id.into(),
            meaning: case.meaning.into(),
            source: case.source.document().into(),
            outcome,
            expected,
            took_ms: began.elapsed().as_secs_f64() * 1e3,
        };
        finished(&result);
        result
    };
    let (alone, beside): (Vec<_>, Vec<_>) =
        cases.iter().enumerate().partition(|(_, case)| case.company == Concurrency::Alone);
    let mut running: FuturesUnordered<_> = beside
        .into_iter()
        .map(|(index, case)| {
            let (places, one) = (&places, &one);
            async move {
                let _place = places.acquire().await;
                (index, one(case).await)
            }
        })
        .collect();
    let mut results = Vec::new();
    while let Some(result) = running.next().await {
        results.push(result);
    }
    for (index, case) in alone {
        results.push((index, one(case).await));
    }
    results.sort_by_key(|(index, _)| *index);
    results.into_iter().map(|(_, result)| result).collect()
}

/// Runs one case and removes what it created. A panic or a timeout is an error of the harness, not of the
/// server.
pub(super) async fn follow(
    subject: &Arc<ServerUnderTest>,
    case: &Case,
    recorder: Arc<Recorder>,
    within: Duration,
) -> Checked {
    let ctx = CaseContext::new(subject.clone(), recorder);
    // A `JoinSet` ends its task when it is dropped, so an interrupted suite sends no more requests.
    let mut running = JoinSet::new();
    running.spawn(tokio::time::timeout(within, (case.run)(ctx.clone())));
    let checked = match running.join_next().await {
        Some(Ok(Ok(checked))) => checked,
        Some(Ok(Err(_))) => {
            Err(CaseError::Broken(format!("the case took longer than {} s", within.as_secs())))
        }
        Some(Err(_)) | None => {
            Err(CaseError::Broken("the case panicked, which is a bug in Vaultquake".into()))
        }
    };
    ctx.clean_up().await;
    checked
}
