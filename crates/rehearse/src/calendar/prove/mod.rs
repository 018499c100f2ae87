//! Proves dates: the same request has to work within the day before, and to fail for the right reason within
//! the day after.
//!
//! The clock only moves forward, on one store. So no trial may end what another needs, and all are prepared
//! at the start.

mod prepare;
mod schedule;
mod trial;

use super::moving_copy::MovingCopy;
use super::subject::Found;
use super::time::HOUR;
use crate::replay::Server;
use crate::replay::compared_server::for_each;
use crate::replay::progress::Counter;
use jiff::Timestamp;
use prepare::Preparer;
use schedule::{Side, Stop, has_day_before, stops};
use std::collections::BTreeMap;
use std::time::Duration;
use trial::{Outcome, Trial};
use vaultquake_cluster::bootstrap::Progress;
use vaultquake_cluster::bootstrap::restore::first_end;
use vaultquake_model::bail;
use vaultquake_model::error::{Context, Error, Result};
use vaultquake_model::rehearsal::{EndingProof, utc_date};

const TRIALS_MAX: usize = 1000;
/// For all proofs, with their preparation.
const MINUTES_MAX: u64 = 8;

/// Lists all that was not tried yet as computed.
pub fn give_up(found: &mut [Found], reason: &str) {
    found
        .iter_mut()
        .filter(|found| found.subject.is_some())
        .for_each(|found| found.conclude(computed(reason)));
}

fn computed(reason: impl ToString) -> EndingProof {
    EndingProof::Computed { why: reason.to_string() }
}

/// Returns how often the clock was moved.
pub async fn prove(
    copy: &MovingCopy<'_>,
    server: &Server,
    found: &mut [Found],
    snapshot: Timestamp,
    progress: &dyn Progress,
) -> u64 {
    let mut moves = 0;
    let proving = async {
        let trials = tokio::select! {
            trials = prepare_all(server, found, snapshot, progress) => trials,
            ended = first_end(&copy.node.cluster) => return Err(Error::from(ended)),
        };
        let stops = stops(trials.keys().map(|&index| (index, found[index].ending.at)), snapshot);
        let counter = Counter::new("move the clock of the copy", stops.len(), progress);
        let mut journey = Journey { copy, found, trials, worked_at: BTreeMap::new() };
        for mut stop in stops {
            counter.add(1);
            stop.visits.retain(|(index, _)| journey.found[*index].subject.is_some());
            if !stop.visits.is_empty() {
                journey.visit(&stop).await.context("the clock of the copy could not be moved")?;
                moves += 1;
            }
        }
        Ok(())
    };
    match tokio::time::timeout(Duration::from_secs(60 * MINUTES_MAX), proving).await {
        Ok(Ok(())) => {}
        Ok(Err(error)) => give_up(found, &error.to_string()),
        Err(_) => {
            give_up(found, &format!("the {MINUTES_MAX} minutes for proofs were used up by earlier dates"))
        }
    }
    moves
}

/// By the index of what was found. The days take turns, so that a crowded one does not use up the limit.
async fn prepare_all(
    server: &Server,
    found: &mut [Found],
    snapshot: Timestamp,
    progress: &dyn Progress,
) -> BTreeMap<usize, Trial> {
    let mut open: Vec<_> =
        found.iter_mut().enumerate().filter(|(_, found)| found.subject.is_some()).collect();
    let mut of_day = BTreeMap::new();
    open.sort_by_cached_key(|(_, Found { ending, .. })| {
        (
            *of_day.entry((utc_date(ending.at), ending.kind)).and_modify(|rank| *rank += 1).or_insert(0),
            ending.usage,
        )
    });
    let counter = Counter::new("prepare the proofs", open.len(), progress);
    let mut preparer = Preparer::new(server);
    let mut trials = BTreeMap::new();
    for (index, found) in open {
        let prepared = match &found.subject {
            _ if !has_day_before(found.ending.at, snapshot) => {
                Err("the snapshot is too late to show it working".into())
            }
            Some(subject) if trials.len() < TRIALS_MAX => preparer.trial(subject, found.ending.at).await,
            _ => Err(format!("at most {TRIALS_MAX} dates are proven").into()),
        };
        match prepared {
            Ok(trial) => {
                trials.insert(index, trial);
            }
            Err(error) => found.conclude(computed(error)),
        }
        counter.add(1);
    }
    trials
}

struct Journey<'j> {
    copy: &'j MovingCopy<'j>,
    found: &'j mut [Found],
    trials: BTreeMap<usize, Trial>,
    worked_at: BTreeMap<usize, Timestamp>,
}

impl Journey<'_> {
    async fn visit(&mut self, stop: &Stop) -> Result<()> {
        self.copy.move_to(stop.time).await?;
        let server = &self.copy.server()?;
        let outcomes = for_each(&stop.visits, async |(index, side)| match side {
            Side::Before => self.trials[index].try_before(server).await,
            Side::After => self.trials[index].try_after(server).await,
        });
        let outcomes = outcomes.await;
        let now = self.copy.now().await?;
        if now.duration_since(stop.time).abs() > HOUR {
            bail!("it reports {now} instead of {}", stop.time);
        }
        for (&(index, side), outcome) in stop.visits.iter().zip(outcomes) {
            let request = self.trials[&index].description();
            let time = now.strftime("%Y-%m-%d %H:%M UTC");
            let proof = match (side, outcome) {
                (Side::Before, Outcome::Works) => {
                    self.worked_at.insert(index, now);
                    continue;
                }
                (Side::After, Outcome::Ended(response)) => EndingProof::Proven {
                    request,
                    worked_at: self.worked_at[&index],
                    failed_at: now,
                    response,
                },
                (Side::After, Outcome::Works) => {
                    EndingProof::Contradicted { how: format!("{request} still worked at {time}") }
                }
                (_, Outcome::Ended(_)) if now >= self.found[index].ending.at => {
                    computed("the copy was too slow to try it in time")
                }
                (_, Outcome::Ended(_)) => {
                    EndingProof::Contradicted { how: format!("{request} already failed at {time}") }
                }
                (_, Outcome::Other(error)) => {
                    computed(format!("{request} failed for another reason: {error}"))
                }
            };
            self.found[index].conclude(proof);
        }
        Ok(())
    }
}
