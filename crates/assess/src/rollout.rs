//! Lets a change meet the old state: a cluster of the old files gets the new ones node by node, under load.

use crate::assessment::Risk;
use crate::experiments::RunsDrills;
use crate::reading::DrillResult;
use crate::variant::Variant;
use crate::words::capitalised;
use vaultquake_inspect::intake::{Code, Event, Harm};

pub enum Rollout {
    /// A rollout is also harmless if the servers' files are the same.
    Harmless,
    Harmful(Box<Risk>),
    Undecided(String),
}

impl Rollout {
    pub fn risk(self) -> Option<Risk> {
        if let Self::Harmful(risk) = self { Some(*risk) } else { None }
    }
}

/// The drill belongs to the old files, because the cluster starts with them. A harmful run is repeated.
pub fn confirm(bench: &impl RunsDrills, old: &Variant) {
    if old.readings(Event::Rollout).iter().any(|reading| harm(reading).is_some()) {
        bench.run("confirming the rollout", vec![(old, Event::Rollout)]);
    }
}

pub fn judge(old: &Variant, new: &Variant) -> Rollout {
    let undecided =
        |reason: &str| Rollout::Undecided(format!("The rollout of the new files is not decided: {reason}."));
    let readings = old.readings(Event::Rollout);
    let harms: Vec<_> = readings.iter().filter_map(harm).collect();
    let fails_anyway = old.readings(Event::RollingRestart).iter().any(|reading| harm(reading).is_some());
    match &harms[..] {
        [] if old.deployment.facts.node_count() != new.deployment.facts.node_count() => {
            undecided("no drill adds or removes nodes")
        }
        [] if readings.is_empty() && old.plan.drill(Event::Rollout).is_some() => {
            undecided(old.reason_not_run(Event::Rollout).trim_end_matches('.'))
        }
        [] => Rollout::Harmless,
        _ if fails_anyway => undecided("a rolling restart fails with the old files too"),
        [once] => undecided(&format!("only one run showed that {once}")),
        [cause, ..] => {
            let what = "The new files cannot be rolled out over a cluster that has run with the old ones.";
            let harm = if readings[0].lost_writes > 0 { Harm::LosesData } else { Harm::DoesNotStart };
            let location = new.deployment.server.configurations[0].first().map(|source| source.location(1));
            Rollout::Harmful(Box::new(Risk {
                causes: vec![format!("{}.", capitalised(cause.trim_end_matches('.')))],
                evidence: readings.iter().map(|reading| reading.run.join("report.html")).collect(),
                ..Risk::new(Code::RolloutFails, harm, what.to_owned()).at(location)
            }))
        }
    }
}

fn harm(reading: &DrillResult) -> Option<String> {
    let lost = if reading.lost_writes > 0 { Some("acknowledged writes were lost".to_owned()) } else { None };
    let lasting =
        if reading.direct.lasting_share > 0.0 { Some("the service did not return".to_owned()) } else { None };
    reading.breakdown.clone().or(lost).or(lasting)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{SOUND, outage, setting, variant};

    fn judged(readings: &[(Event, &DrillResult)]) -> Rollout {
        let new = variant(&[SOUND[0], (SOUND[1].0, &SOUND[1].1.replace("\"k\"", "\"other\"")), SOUND[2]]);
        let mut old = variant(&SOUND);
        old.plan.add_rollout(&old.deployment, &new.deployment, &setting(&old.deployment));
        readings.iter().for_each(|(event, reading)| old.record(*event, Ok((*reading).clone())));
        judge(&old, &new)
    }

    #[test]
    fn harm_must_be_seen_twice_and_only_with_the_new_files() {
        let broken = DrillResult { breakdown: Some("n2 stays sealed".into()), ..outage(1.0) };
        let good = (Event::Rollout, &outage(1.0));
        let bad = (Event::Rollout, &broken);
        assert!(matches!(judged(&[good]), Rollout::Harmless));
        assert!(
            matches!(judged(&[bad, bad]), Rollout::Harmful(risk) if risk.causes[0].contains("stays sealed"))
        );
        for readings in [&[][..], &[bad, good], &[bad, bad, (Event::RollingRestart, &broken)]] {
            assert!(matches!(judged(readings), Rollout::Undecided(_)));
        }
    }
}
