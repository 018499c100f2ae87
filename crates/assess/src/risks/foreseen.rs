//! Adds to a risk whose cause was read from the files what its own drill has shown.

use crate::assessment::{Forecast, Risk};
use crate::reading::DrillResult;
use crate::variant::Variant;
use crate::words::duration;
use vaultquake_inspect::intake::Code;

/// Whether it keeps its own words and its harm, and does not become the cause of a measured risk.
pub fn stands_alone(risk: &Risk, variant: &Variant) -> bool {
    risk.code == Code::LivenessTooTight || risk.shown_by.is_some_and(|event| variant.foresees(event))
}

pub fn add_evidence(risks: &mut [Risk], variant: &Variant, forecast: &Forecast) {
    for risk in risks.iter_mut().filter(|risk| stands_alone(risk, variant)) {
        let Some(cost) = forecast.events.iter().find(|cost| Some(cost.event) == risk.shown_by) else {
            continue;
        };
        let mut runs = variant.readings(cost.event).into_iter();
        let Some((seen, run)) = runs.find_map(|run| Some((symptom(risk.code, &run)?, run.run))) else {
            continue;
        };
        risk.causes.push(format!("In the drill, {}.", seen.trim_end_matches('.')));
        risk.events.push(cost.event);
        risk.evidence.push(run.join("report.html"));
        if variant.foresees(cost.event) {
            risk.month_s = cost.month_s.typical;
        }
    }
}

fn symptom(code: Code, run: &DrillResult) -> Option<String> {
    let outage = format!("requests failed for {}", duration(run.outage_s()));
    match code {
        Code::LivenessTooTight => {
            if run.has_probe_restarted {
                Some("the probe ended a leader that had only stalled".to_owned())
            } else {
                None
            }
        }
        _ if run.breakdown.is_some() => run.breakdown.clone(),
        _ if run.has_lost_audit => Some("acknowledged requests were in no audit file".to_owned()),
        _ if run.lasting_share() > 0.0 => Some(format!("{outage}, and the service did not return by itself")),
        Code::RotationStopsServer => Some(outage),
        _ => None,
    }
}
