//! How old the responses of standbys were.

use super::measurement::{Judged, Measurement, ms_in, not_a_time};
use crate::facts::Facts;
use vaultquake_model::Bound;

/// The oldest response, counted from the acknowledgement of the first newer version. The real age can only be
/// higher, so a broken promise is certainly broken.
pub fn judge(facts: &Facts, bound: Bound) -> Judged {
    let Some(unit) = ms_in(bound.unit, 1.0) else { return not_a_time(&bound) };
    let sessions = &facts.survey().staleness;
    if sessions.reads == 0 {
        return Measurement::unknown("nothing was read through a follower").into();
    }
    if sessions.oldest.is_none()
        && !facts.history().writes().has(|write| write.is_ok() && write.load.is_some())
    {
        return Measurement::unknown("the load changed no secret, so no read could be stale").into();
    }
    let oldest = sessions.oldest;
    let description = sessions.in_words(!facts.forwarding().is_empty());
    let oldest_us = oldest.map_or(0, |stale| stale.by_us());
    let has_several_routes = facts.parts.iter().filter(|part| part.op.reads_a_secret()).count() > 1;
    let route = if has_several_routes {
        oldest.map(|stale| format!("; the oldest via {}", facts.history().shape(&stale.read).route))
    } else {
        None
    };
    let figure = Measurement::exact(&bound, oldest_us as f64 / 1e3 * unit);
    Measurement { samples: sessions.reads, note: description + &route.unwrap_or_default(), ..figure }.into()
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::testing::*;
    use vaultquake_model::{Operation, Verdict};

    #[test]
    fn the_oldest_answer_is_held_to_the_promise() {
        let mut run = steady_run().build();
        let bound: Bound = "<= 100 ms".parse().unwrap();
        let write = run.history.iter().find(|op| op.version == Some(2)).unwrap().clone();
        let read = run.history.iter().find(|op| op.route == vaultquake_model::Route::Any).unwrap().clone();
        let judged = |run: &_| judge(&Facts::of(run), bound).figure;
        let fresh = judged(&run);
        assert_eq!((fresh.verdict, fresh.samples), (Verdict::Inconclusive, 0), "reads that tell no version");
        for (late_us, verdict) in [(99_000, Verdict::Pass), (101_000, Verdict::Fail)] {
            let sent_us = write.done_us + late_us;
            let node = Some(node("n2"));
            let done_us = sent_us + 1_000;
            let old = Operation { node, key: write.key, version: Some(1), sent_us, done_us, ..read.clone() };
            run.history.push(old);
            let figure = judged(&run);
            assert_eq!(
                (figure.verdict, figure.measured),
                (verdict, Some(late_us as f64 / 1e3)),
                "{}",
                figure.note
            );
        }
    }

    #[test]
    fn reads_of_a_secret_that_never_changes_cannot_be_stale() {
        let mut run = steady_run().build();
        let read = run.history.iter().find(|op| op.route == vaultquake_model::Route::Any).unwrap().clone();
        run.history = vec![Operation { node: Some(node("n2")), key: Some(0), version: Some(1), ..read }];
        let figure = judge(&Facts::of(&run), "<= 100 ms".parse().unwrap()).figure;
        assert_eq!(figure.verdict, Verdict::Inconclusive);
        assert!(figure.note.starts_with("the load changed no secret"), "{}", figure.note);
    }
}
