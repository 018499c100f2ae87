//! The verdict of a running cluster, from scripted readings.

use super::*;
use crate::assessment::{Spread, TakeoverRun};
use crate::testing::{outage, record, running};

/// Every drill has an outage of 5 s. Returns the standing, and the sentences of risks and statements.
fn assessed(variant: &Variant, earlier: &[&Record]) -> (Standing, String) {
    variant.events().for_each(|event| variant.record(event, Ok(outage(5.0))));
    let forecast = crate::forecast::forecast(variant, None);
    let mut statements = Statements::default();
    judge(variant, &forecast, earlier, &mut statements);
    let risks = crate::risks::risks(variant, &forecast, statements.risks);
    let mut uncertainties =
        [crate::uncertainties::undecided(variant, &variant.not_run()), statements.undecided].concat();
    uncertainties.extend(crate::uncertainties::unmeasured(variant, &risks));
    uncertainties.extend(crate::differences::uncertainty_of(&crate::differences::list(variant, &[])));
    let sheet = variant.deployment.facts.sheet();
    let standing = crate::conclusion::conclude(
        &sheet,
        &forecast,
        &risks,
        &crate::testing::no_loss(),
        &uncertainties,
        Vec::new(),
    )
    .standing;
    (
        standing,
        risks
            .into_iter()
            .map(|risk| risk.what)
            .chain(statements.all.into_iter().map(|statement| statement.text))
            .collect(),
    )
}

#[track_caller]
fn check(variant: &Variant, earlier: &[&Record], standing: Standing, expected: &str) {
    let (assessment, text) = assessed(variant, earlier);
    assert!(assessment == standing && text.contains(expected), "{assessment:?}: {text}");
}

#[test]
fn what_was_refused_not_measured_or_read_long_ago_is_undecided() {
    check(&running(record("", "")), &[], Standing::OnTrack, "");
    for uncertain in [
        record("unknown: []", "unknown: [{ path: sys/host-info, why: it was refused, can_be_known: true }]"),
        record("leases: 100", "leases: 9000"),
        record("leases: 100", "leases: null"),
        record("seal: awskms", "seal: gcpckms"),
        Record { collected_at: Timestamp::UNIX_EPOCH, ..record("", "") },
    ] {
        check(&running(uncertain), &[], Standing::Undecided, "");
    }
}

#[test]
fn the_time_that_the_size_adds_can_break_a_promise() {
    for (serves_s, standing) in [(1.0, Standing::OnTrack), (28.0, Standing::AtRisk)] {
        let variant = running(record("leases: 100", "leases: 9000"));
        let [elected_s, serves_s, loaded_s] = [4.0, serves_s, 40.0].map(|time| Spread::from_samples(&[time]));
        let run =
            TakeoverRun { store: String::new(), share: 1.0, elected_s, serves_s, loaded_s, run: "a".into() };
        variant.record(Event::Takeover, Ok(outage(5.0)));
        variant.takeover.get_or_init(|| crate::takeover::estimate(vec![run], &[]));
        check(&variant, &[], standing, "needs 40 s to load your 9,000 leases");
    }
}

#[test]
fn a_disk_that_fills_counts_more_the_longer_that_was_seen() {
    for (hours, standing, expected) in [
        (7 * 24, Standing::AtRisk, "is full in 7 days"),
        (24, Standing::Undecided, "is full in 24 h"),
        (1, Standing::OnTrack, "no trend"),
    ] {
        let mut old = record("used_mib: 900", "used_mib: 0");
        old.collected_at -= SignedDuration::from_hours(hours);
        check(&running(record("9000", "900")), &[&old], standing, expected);
    }
}

#[test]
fn a_past_that_is_worse_than_the_forecast_counts() {
    for (outage, standing, expected) in [
        ("15s", Standing::OnTrack, "the forecast gives 99.999 %"),
        ("43m", Standing::Undecided, "does not explain 43 min"),
        ("2h", Standing::AtRisk, "no leader for 2 h"),
    ] {
        let history = format!(
            "history: {{ from: \"2026-05-01T00:00:00Z\", until: \"2026-06-01T00:00:00Z\", observed: 30d, \
             doubtful: 0s, resolution: 15s, sees_all_nodes: true, leader_changes: 1, restarts: 1, seals: 0, \
             incidents: [{{ at: \"2026-05-02T00:00:00Z\", event: leader-lost, outage: {outage} }}] \
             }}\nunknown:"
        );
        check(&running(record("unknown:", &history)), &[], standing, expected);
        let blind = record("unknown:", &history.replace("doubtful: 0s", "doubtful: 1h"));
        check(&running(blind), &[], standing.max(Standing::Undecided), expected);
        if outage == "2h" {
            let hung = record("unknown:", &history.replace("leader-lost", "leader-hung"));
            check(&running(hung), &[], Standing::Undecided, "For another 2 h");
        }
    }
}

#[test]
fn a_node_without_metrics_is_a_risk() {
    let risk = past::unscraped(&record("unknown:", "unscraped: [a, b]\nunknown:")).unwrap();
    assert_eq!(risk.what, "Prometheus gets no metrics from b and a, which is the leader.");
    assert!(past::unscraped(&record("", "")).is_none());
}

#[test]
fn an_empty_value_is_refused_in_the_users_words() {
    let error = Record::parse("a".as_ref(), &Record::EXAMPLE.replace("name: prod", "name:")).unwrap_err();
    assert!(error.to_string().contains("needs a value"), "{error}");
}
