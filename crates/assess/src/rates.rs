//! How often an event happens in a month: as the user states it, as Prometheus has seen it, or as we guess.

use crate::assessment::{RateSource, Spread};
use crate::events::describe;
use vaultquake_inspect::intake::{Deployment, Event};

pub const MONTH_S: f64 = vaultquake_model::ErrorBudget::MONTH_S;
const GUESS_UNCERTAINTY: f64 = 2.0;
/// A shorter history shows only how many events the month has had at least.
const MONTHS_MIN: f64 = 7.0 / 30.0;

pub fn rate(event: Event, deployment: &Deployment) -> (Spread, RateSource) {
    if let Some(&stated) = deployment.promises.events_per_month.get(&event) {
        return (Spread::from_samples(&[stated]), RateSource::Stated);
    }
    let rotation =
        if event == Event::LogRotated { deployment.operations.upkeep.rotation.as_ref() } else { None };
    if let Some(scheduled) = rotation.and_then(|rotation| rotation.per_month) {
        return (Spread::from_samples(&[scheduled]), RateSource::Stated);
    }
    let guess = describe(event).per_month;
    let history = deployment.running.as_ref().and_then(|record| record.history.as_ref());
    let seen = history.and_then(|history| {
        observed(history.count(event)? as f64, history.observed.0.as_secs_f64() / MONTH_S, guess)
    });
    seen.map_or((around(guess), RateSource::Guessed), |rate| (rate, RateSource::Observed))
}

fn around(typical: f64) -> Spread {
    Spread { low: typical / GUESS_UNCERTAINTY, typical, high: typical * GUESS_UNCERTAINTY }
}

/// `None` if the history is too short to correct the guess. The range is about the 95 % interval of a Poisson
/// count.
fn observed(count: f64, months: f64, guess: f64) -> Option<Spread> {
    if months < MONTHS_MIN {
        return if count > guess { Some(Spread { low: count, ..around(count) }) } else { None };
    }
    // An event that was never seen can still happen.
    let typical = count.max(0.5) / months;
    let [low, high] =
        [(count.sqrt() - 1.0).max(0.0), (count + 1.0).sqrt() + 1.0].map(|root| root.powi(2) / months);
    if count > 0.0 || high < guess * GUESS_UNCERTAINTY { Some(Spread { low, typical, high }) } else { None }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_history_corrects_a_guess_only_as_far_as_it_reaches() {
        let typical = |count, months, guess| observed(count, months, guess).map(|rate| rate.typical);
        assert_eq!(
            [typical(12.0, 3.0, 1.0), typical(0.0, 2.5, 1.0), typical(4.0, 0.001, 1.0)],
            [4.0, 0.2, 4.0].map(Some)
        );
        assert_eq!([typical(0.0, 3.0, 0.1), typical(0.0, 0.001, 1.0)], [None; 2]);
    }
}
