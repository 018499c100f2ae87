//! Runs cases side by side, and then those that disturb the cluster, one at a time.

use crate::case::Concurrency;
use crate::case_error::outcome;
use crate::response_mutation::Recorder;
use crate::{Case, CaseContext, CaseError, Checked, Divergences, ServerUnderTest};
use futures_util::future::join_all;
use std::collections::BTreeMap;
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
    let slots = Semaphore::new(limits.at_once.max(1));
    let one = async |case: &Case| {
        let _place = slots.acquire().await;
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
        let (expected, inherited_from) = divergences.listed_or_inherited(case.id, &subject.server).unzip();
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
            inherited_from: inherited_from.flatten(),
            took_ms: began.elapsed().as_secs_f64() * 1e3,
        };
        finished(&result);
        result
    };
    for_each_case(cases, |index| one(&cases[index])).await
}

/// Calls `one` with the index of each case: side by side, and then one at a time for those that run alone.
/// The results are in the order of the cases.
pub(super) async fn for_each_case<F: Future>(cases: &[Case], one: impl Fn(usize) -> F) -> Vec<F::Output> {
    let (alone, beside): (Vec<_>, Vec<_>) =
        (0..cases.len()).partition(|&index| cases[index].company == Concurrency::Alone);
    let ended = join_all(beside.iter().copied().map(&one)).await;
    let mut results: BTreeMap<_, _> = beside.into_iter().zip(ended).collect();
    for index in alone {
        results.insert(index, one(index).await);
    }
    results.into_values().collect()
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
