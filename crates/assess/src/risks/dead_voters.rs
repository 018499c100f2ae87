//! Adds to the risk of dead voters what its drills have shown.

use crate::assessment::{Comparison, Forecast, Metric, Outcome, Risk, TriedFix};
use crate::events::describe;
use crate::variant::Variant;
use crate::words::duration;
use vaultquake_inspect::intake::{Code, Event};

pub fn add_evidence(risks: &mut [Risk], variant: &Variant, forecast: &Forecast) {
    let Some(risk) = risks.iter_mut().find(|risk| risk.code == Code::DeadVoters) else { return };
    let Some(reading) = variant.readings(Event::DeadVoters).pop() else { return };
    let end = if reading.lasting_share() > 0.0 { "it was back" } else { "another took over" };
    risk.causes.push(format!(
        "In a drill with these voters, a lost leader stopped writes for {}, until {end}.",
        duration(reading.outage_s())
    ));
    risk.events.push(Event::DeadVoters);
    risk.evidence.push(reading.run.join("report.html"));
    if variant.loses_quorum() {
        let costs = forecast.events.iter().filter(|cost| describe(cost.event).loses_voter);
        risk.month_s = costs.map(|cost| cost.month_s.typical).sum();
    }
}

/// A quorum is no matter of chance, so one run on each side decides.
pub fn removal_of_voters(variant: &Variant) -> Option<TriedFix> {
    let finding = variant.deployment.findings_of(Code::DeadVoters).next()?;
    let event = Event::DeadVoters;
    let metric = Metric::NeedsPerson;
    let (runs_before, before) = variant.values(event, &metric);
    let (runs_after, after) = variant.values(Event::DeadVotersRemoved, &metric);
    let outcome = if after.first()? < before.first()? { Outcome::Better } else { Outcome::Same };
    Some(TriedFix {
        risk: finding.code.name().to_owned(),
        change: "operator raft remove-peer ID".to_owned(),
        warning: None,
        location: finding.locations().pop()?,
        trial: Comparison { event, metric, before, after, outcome, runs_before, runs_after },
        is_in_patch: false,
        withheld: None,
    })
}
