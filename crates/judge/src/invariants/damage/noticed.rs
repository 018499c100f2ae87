//! `damage-noticed`: an operator can see a damaged file before a client meets it.

use super::{Checked, DamageOutcome, check_each, records, with_failed_disks};
use crate::facts::Facts;
use vaultquake_model::{DamageProbe, Symptom, ViolationCode as Code};

pub fn has_data(facts: &Facts) -> bool {
    records(facts).next().is_some()
}

pub fn check(facts: &Facts) -> Checked {
    check_each(with_failed_disks(facts), |file| {
        vec![match file.symptoms() {
            None => file.skipped(DamageProbe::Monitoring, "it is not known what an operator sees"),
            Some((entry, [])) if file.is_store() => {
                let after_s = (entry.t_ms - file.records[0].0.t_ms) / 1e3;
                let text = format!(
                    "{after_s:.0} s later the node runs, passes its health check, is healthy in autopilot \
                     and has logged no damage"
                );
                DamageOutcome::Violated(Code::DamageUnnoticed, text, entry)
            }
            Some((entry, [])) => DamageOutcome::Violated(
                Code::DamagedSnapshotAccepted,
                "its restore was accepted".to_owned(),
                entry,
            ),
            Some((_, symptoms)) => {
                let text = symptoms.iter().map(describe).collect::<Vec<_>>().join(", ");
                let may_be_slow = symptoms
                    .iter()
                    .all(|it| matches!(it, Symptom::HealthCheckFailed(_) | Symptom::UnhealthyInAutopilot));
                match facts.host_overload() {
                    Some(overload) if may_be_slow => {
                        DamageOutcome::Undecided(format!("{text}, but {overload}"))
                    }
                    _ => DamageOutcome::Held(text),
                }
            }
        }]
    })
}

fn describe(symptom: &Symptom) -> String {
    match symptom {
        Symptom::Exited(reason) => format!("the server exits ({reason})"),
        Symptom::HealthCheckFailed(error) => format!("the health check fails ({error})"),
        Symptom::UnhealthyInAutopilot => "autopilot reports the node as unhealthy".to_owned(),
        Symptom::Logged(line) => format!("the server logs it ({line})"),
        Symptom::RestoreRefused(error) => format!("its restore is refused ({error})"),
    }
}
