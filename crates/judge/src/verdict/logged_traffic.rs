//! How much of an audit log a run has sent, and whether that is still the traffic of the log.

use crate::facts::Facts;
use crate::objectives::{Measurement, informative_row};
use std::time::Duration;
use vaultquake_model::{
    Event, ObjectiveRow, Omission, SUCCESSES_MIN, Span, TRAFFIC_ROW, TrafficShare, Unit, Verdict,
};

/// With less, the load is another mix than that of the log.
const PLAYABLE_PERCENT_MIN: f64 = 50.0;

fn share<'f>(facts: &'f Facts) -> Option<&'f TrafficShare> {
    facts.events().find_map(|(_, event)| match event {
        Event::TrafficPrepared(share) => Some(&**share),
        _ => None,
    })
}

fn sent(facts: &Facts) -> u64 {
    let logged = (0..facts.loads.len()).filter(|index| facts.run.info.scenario.is_from_audit_log(*index));
    facts.history().of_loads(logged).count(|_| true)
}

/// Why the run says nothing about the traffic of its log.
pub(super) fn too_little(facts: &Facts) -> Option<String> {
    facts.run.info.scenario.deployment.traffic.as_ref()?;
    let Some(share) = share(facts) else { return Some("no request of the audit log was sent".into()) };
    let succeeded =
        share.considered.saturating_sub(share.left_out.get(&Omission::FailedInLog).map_or(0, |it| *it));
    let playable = share.playable();
    let sent = sent(facts);
    if percent(playable, succeeded) < PLAYABLE_PERCENT_MIN {
        let reason = share.omissions();
        return Some(format!(
            "only {playable} of {} requests of the audit log can be sent: {reason}",
            share.considered
        ));
    }
    if sent < SUCCESSES_MIN as u64 {
        Some(format!("only {sent} requests of the audit log were sent; raise --speed"))
    } else {
        None
    }
}

fn percent(part: u64, whole: u64) -> f64 {
    part as f64 * 100.0 / whole.max(1) as f64
}

/// Measures the share of the whole log that was sent at least once. It does not decide the verdict.
pub(super) fn row(facts: &Facts) -> Option<ObjectiveRow> {
    let share = share(facts)?;
    let source = facts.run.info.scenario.deployment.traffic.as_ref()?;
    let playable = share.playable();
    let sent = sent(facts);
    let time = |seconds: f64| Span(Duration::from_secs(seconds.round() as u64));
    let mut note = format!(
        "the log has {} requests in {}; its busiest part begins after {}, and has {} in {}. Of these, \
         {playable} ({:.0} %) can be sent, by {} clients. The run sent {sent} at speed {}",
        share.requests,
        time(share.span_s),
        time(share.begins_s),
        share.considered,
        time(share.considered_s),
        percent(playable, share.considered),
        share.clients,
        source.speed
    );
    for (applies, more) in [
        (sent > playable, ", and so repeated them".to_owned()),
        (!share.left_out.is_empty(), format!(". Left out: {}", share.omissions())),
        (share.cut_at > 0, format!(". Only the earliest {} requests were looked at", share.cut_at)),
        (share.damaged_lines > 0, format!(". {} lines of the log could not be read", share.damaged_lines)),
    ] {
        note += if applies { &more } else { "" };
    }
    let measured = Some(percent(sent.min(playable), share.requests));
    let verdict = if too_little(facts).is_none() { Verdict::Pass } else { Verdict::Inconclusive };
    let figure = Measurement { measured, interval: None, samples: share.requests, verdict, note };
    Some(informative_row(TRAFFIC_ROW, "--audit-log", Unit::Percent, figure))
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::record::SavedRun;
    use vaultquake_model::testing::kill_run;
    use vaultquake_model::{Entry, TrafficSource};

    fn run(left_out: &[(Omission, u64)]) -> SavedRun {
        let mut run = kill_run().build();
        let deployment = &mut run.info.scenario.deployment;
        deployment.traffic = Some(TrafficSource { files: Vec::new(), speed: 1.0 });
        run.info.scenario.load[0].options.name = Some("audit-log".into());
        let left_out = left_out.iter().copied().collect();
        let share = TrafficShare { requests: 400, considered: 100, left_out, ..TrafficShare::default() };
        run.journal.insert(0, Entry { t_ms: 0.0, event: Event::TrafficPrepared(Box::new(share)) });
        run
    }

    #[test]
    fn a_log_that_the_copy_mostly_denies_gives_no_verdict() {
        let denied = run(&[(Omission::Denied, 60)]);
        assert!(too_little(&Facts::of(&denied)).unwrap().contains("60 are denied on the copy"));
        assert!(
            crate::verdict::judge(&denied).reasons.iter().any(|reason| reason.contains("only 40 of 100"))
        );
        let noisy = run(&[(Omission::FailedInLog, 60)]);
        let row = row(&Facts::of(&noisy)).unwrap();
        assert_eq!((row.verdict, row.measured), (Verdict::Pass, Some(10.0)), "{}", row.note);
    }

    #[test]
    fn a_log_that_was_never_prepared_gives_no_verdict() {
        let mut run = run(&[]);
        run.journal.remove(0);
        assert!(too_little(&Facts::of(&run)).is_some());
    }
}
