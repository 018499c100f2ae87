//! `client.staleness` and `client.lost-tokens`, for clients that run for the whole scenario. The worst client
//! counts.

use super::measurement::{Judged, Measurement, ms_in, not_a_time};
use crate::facts::{Deliveries, Facts, deliveries};
use vaultquake_model::{Bound, Verdict};

pub fn staleness(facts: &Facts, bound: Bound) -> Judged {
    let Some(unit) = ms_in(bound.unit, 1.0) else { return not_a_time(&bound) };
    worst(facts, &bound, |seen| match seen.staleness_ms(facts.judged_from_ms()) {
        Some([least, most]) => Measurement {
            samples: seen.count(),
            ..Measurement::polled(&bound, most * unit, (most - least) * unit)
        },
        None => Measurement::unknown("it was not watched to the end, or delivered nothing"),
    })
}

pub fn lost_tokens(facts: &Facts, bound: Bound) -> Judged {
    worst(facts, &bound, |seen| match (seen.tokens, seen.end.as_ref().and_then(|end| end.token_valid)) {
        (0, _) => Measurement::unknown("its token is not known; a program must write it to VQ_TOKEN_FILE"),
        (_, None) => Measurement::unknown("its last token could not be looked up"),
        (tokens, Some(is_valid)) => Measurement::exact(&bound, f64::from(tokens - u32::from(is_valid))),
    })
}

/// The value of a client that did not come back is only what was seen until the end, so it cannot pass.
fn worst(facts: &Facts, bound: &Bound, measure: impl Fn(&Deliveries) -> Measurement) -> Judged {
    let part = |seen: &Deliveries| {
        let figure = match seen.unwatched.map_or_else(|| measure(seen), Measurement::unknown) {
            figure if figure.verdict == Verdict::Pass && !seen.is_back() => {
                figure.doubted("it did not deliver at the end".to_owned())
            }
            figure => figure,
        };
        (seen.client.to_owned(), figure)
    };
    let parts = deliveries(facts.run).iter().map(part).collect();
    Judged::worst_route(bound, parts, "no client runs for the whole scenario")
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::record::SavedRun;
    use vaultquake_model::testing::{steady_run, with_client};
    use vaultquake_model::{ClientSeen, Entry, Event};

    fn client_run(delivers: fn(u32) -> bool, token_valid: bool) -> SavedRun {
        with_client(steady_run().build(), delivers, token_valid)
    }

    fn judged(judge: fn(&Facts, Bound) -> Judged, run: &SavedRun, bound: &str) -> (Verdict, Option<f64>) {
        let figure = judge(&Facts::of(run), bound.parse().unwrap()).figure;
        (figure.verdict, figure.measured)
    }

    #[test]
    fn staleness_counts_from_the_first_write_that_was_missed() {
        let run = client_run(|second| !(10..20).contains(&second), true);
        assert_eq!(judged(staleness, &run, "< 11000 ms"), (Verdict::Pass, Some(10_200.0)));
        assert_eq!(judged(staleness, &run, "< 10 s").0, Verdict::Fail);
        assert_eq!(judged(staleness, &run, "< 10150 ms").0, Verdict::Inconclusive);
    }

    #[test]
    fn a_client_that_stays_stale_never_passes() {
        let run = client_run(|second| second < 10, true);
        assert_eq!(judged(staleness, &run, "< 10 s").0, Verdict::Fail);
        assert_eq!(judged(staleness, &run, "< 1 h").0, Verdict::Inconclusive);
        assert_eq!(judged(lost_tokens, &run, "= 0").0, Verdict::Inconclusive);
    }

    #[test]
    fn a_replaced_and_an_invalid_token_are_lost() {
        let mut run = client_run(|_| true, true);
        assert_eq!(judged(lost_tokens, &run, "= 0"), (Verdict::Pass, Some(0.0)));
        let event = Event::Client { client: "app".into(), seen: ClientSeen::NewToken };
        run.journal.push(Entry { t_ms: 20e3, event });
        assert_eq!(judged(lost_tokens, &run, "= 0"), (Verdict::Fail, Some(1.0)));
        assert_eq!(judged(lost_tokens, &client_run(|_| true, false), "= 0"), (Verdict::Fail, Some(1.0)));
    }
}
