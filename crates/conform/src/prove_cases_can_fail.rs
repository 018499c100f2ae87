//! Proves that cases can fail. Each run edits one part of a response that the case checks, and the case must
//! then fail.

use crate::case::Concurrency;
use crate::case_runner::{follow, for_each_case};
use crate::response_mutation::{Edit, Recorder};
use crate::{Case, CaseError, Limits, ServerUnderTest};
use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use std::sync::Arc;
use tokio::sync::Semaphore;

/// The result for one case.
#[derive(Clone, Debug)]
pub struct Proof {
    pub case: &'static str,
    /// The number of edited runs. It is 0 if the case did not conform without edits.
    pub edits: usize,
    /// Descriptions of the edits that the case did not notice.
    pub missed: Vec<String>,
    /// Why there were no edited runs.
    pub skipped: Option<String>,
}

/// Runs every case once without edits, and then once for each edit of each part that it checked.
pub async fn prove(
    subject: &Arc<ServerUnderTest>,
    cases: &[Case],
    limits: Limits,
    finished: &(dyn Fn(&Proof) + Sync),
) -> Vec<Proof> {
    let slots = Semaphore::new(limits.at_once.max(1));
    // Cases that run alone would disturb each other, and even another run of themselves.
    let only_place = Semaphore::new(1);
    let prove_case = async |case: &Case| {
        let slots = if case.company == Concurrency::Alone { &only_place } else { &slots };
        let proof = one(subject, case, slots, limits).await;
        finished(&proof);
        proof
    };
    for_each_case(cases, |index| prove_case(&cases[index])).await
}

async fn one(subject: &Arc<ServerUnderTest>, case: &Case, slots: &Semaphore, limits: Limits) -> Proof {
    let mut proof = Proof { case: case.id, edits: 0, missed: Vec::new(), skipped: None };
    if case.company == Concurrency::Alone && !subject.may_disturb {
        return Proof { skipped: Some("the permission to disturb the server is missing".into()), ..proof };
    }
    let recorder = Arc::new(Recorder::default());
    {
        let _place = slots.acquire().await;
        if let Err(stop) = follow(subject, case, recorder.clone(), limits.case_within).await {
            proof.skipped = Some(match stop {
                CaseError::Differs { observed, .. } => format!("it already fails: {observed}"),
                CaseError::NotApplicable(reason)
                | CaseError::NotJudged(reason)
                | CaseError::Broken(reason) => reason,
            });
            return proof;
        }
    }
    let looks = recorder.looks();
    if looks.is_empty() {
        proof.missed.push("it checks nothing".into());
    }
    let edits = looks.into_iter().flat_map(|(answer, look)| {
        let changes = look.changes();
        changes.iter().map(move |&change| Edit { answer: answer.clone(), look: look.clone(), change })
    });
    let mut running: FuturesUnordered<_> = edits
        .map(|edit| async move {
            let _place = slots.acquire().await;
            let description = format!(
                "{:?} {:?} in answer {} to {}",
                edit.change, edit.look, edit.answer.number, edit.answer.request
            );
            let recorder = Arc::new(Recorder::editing(edit));
            let checked = follow(subject, case, recorder.clone(), limits.case_within).await;
            match checked {
                Err(CaseError::Differs { .. }) if recorder.applied() => None,
                _ if !recorder.applied() => {
                    Some(format!("{description}: the request was not repeated; {checked:?}"))
                }
                Ok(()) => Some(format!("{description}: not noticed")),
                Err(stop) => Some(format!("{description}: {stop:?}")),
            }
        })
        .collect();
    while let Some(missed) = running.next().await {
        proof.edits += 1;
        proof.missed.extend(missed);
    }
    proof.missed.sort();
    proof
}
