//! What keeps a deployment from being on track even without a grave risk, each with a way out.

use crate::assessment::{NotRun, Risk};
use crate::events::describe;
use crate::forecast::blockers;
use crate::questions;
use crate::reading::DrillResult;
use crate::variant::Variant;
use crate::words::listed;
use vaultquake_inspect::intake::{Code, Deployment, Event, Harm};
use vaultquake_model::Span;

pub const NO_DRILL_SHOWS: &str = "No drill shows";

/// What teams usually promise.
const FAILOVER_DEFAULT: Span = Span::from_secs(60);

pub fn undecided(variant: &Variant, not_run: &[NotRun]) -> Vec<String> {
    let mut by_reason: Vec<(&str, Vec<&str>)> = Vec::new();
    for NotRun { event, reason, .. } in not_run.iter().filter(|drill| drill.is_needed) {
        match by_reason.iter_mut().find(|(other, _)| other == reason) {
            Some((_, events)) => events.push(describe(*event).subject),
            None => by_reason.push((reason, vec![describe(*event).subject])),
        }
    }
    let sentence = |(reason, events): (&str, Vec<&str>)| {
        format!("{NO_DRILL_SHOWS} {}: {}.", listed(events, "or"), reason.trim_end_matches('.'))
    };
    let mut undecided = questions::sentences(&variant.deployment);
    undecided.extend(by_reason.into_iter().map(sentence));
    undecided.extend(variant.events().filter_map(|event| seen_rarely(variant, event)));
    undecided.extend(variant.plan.of_cluster.iter().filter_map(|drill| harm_beside(variant, drill.event)));
    undecided.extend(lost_audit(variant));
    undecided.extend(slow_switch(&variant.deployment));
    undecided.extend(variant.plan.gaps.iter().cloned());
    let unread = variant.deployment.unread.iter();
    undecided.extend(unread.map(|file| format!("{} was not used: {}", file.path.display(), file.reason)));
    let has_stand_in = variant.all_readings().any(|run| run.has_stand_in);
    if has_stand_in && let Some(storage) = &variant.deployment.server.config.untested_storage {
        undecided
            .push(format!("The drills ran on a stand-in for {storage}, so their times may not be yours."));
    }
    undecided
}

/// These drills run once and for another purpose, but what goes wrong in them must not pass in silence.
fn harm_beside(variant: &Variant, event: Event) -> Option<String> {
    let is_harmed = |run: &DrillResult| {
        run.lost_writes > 0 || run.breakdown.is_some() || run.lasting_share() > 0.0 && !variant.loses_quorum()
    };
    let page = variant.readings(event).into_iter().find(is_harmed)?.run.join("report.html");
    Some(format!(
        "After {}, writes were lost or the cluster did not recover. See {}.",
        describe(event).subject,
        page.display()
    ))
}

/// A few drills seldom meet rare checks at their worst moment.
fn slow_switch(deployment: &Deployment) -> Option<String> {
    let limit = deployment.promises.failover.unwrap_or_default().max(FAILOVER_DEFAULT);
    let balancer = deployment.balancer.as_ref().filter(|balancer| balancer.switch_time >= limit)?;
    Some(format!(
        "The checks at {} can take {} to follow a new leader, which a drill may not meet. Check more often, \
         or allow more than that with `failover` in vaultquake.yaml.",
        balancer.location, balancer.switch_time
    ))
}

/// The files have given no reason to expect it.
fn lost_audit(variant: &Variant) -> Option<String> {
    let run = variant.readings(Event::LogRotated).into_iter().find(|run| run.has_lost_audit)?.run;
    let page = run.join("report.html");
    if variant.foresees(Event::LogRotated) {
        None
    } else {
        Some(format!("A log rotation lost audit entries. See {}.", page.display()))
    }
}

/// What only a minority of the runs shows is no risk yet, and must not pass in silence.
fn seen_rarely(variant: &Variant, event: Event) -> Option<String> {
    let readings = variant.readings(event);
    let deployment = &variant.deployment;
    let count = |readings: &[DrillResult]| blockers(event, readings, deployment).len();
    let agreed = count(&readings);
    let rare: Vec<_> = readings.chunks(1).filter(|one| count(one) > agreed).collect();
    Some(format!(
        "After {}, the service or a client did not come back in {} of {} runs. See {}.",
        describe(event).subject,
        rare.len(),
        readings.len(),
        rare.first()?[0].run.join("report.html").display()
    ))
}

/// A risk that would count if its guess held. The sheet's own guesses are open questions already.
fn unconfirmed(variant: &Variant, risks: &[Risk]) -> Vec<String> {
    let of_sheet: Vec<_> =
        variant.deployment.facts.sheet().iter().filter_map(|row| row.as_clause()).collect();
    let is_open = |risk: &&Risk| {
        risk.harm <= Harm::Outage
            && risk.accepted.is_none()
            && risk.guesses.iter().any(|guess| !of_sheet.contains(guess))
    };
    let sentence = |risk: &Risk| {
        let code = risk.code.name();
        let guesses = listed(risk.guesses.iter().cloned(), "and");
        format!("The risk `{code}` holds if {guesses}. Remove it, or accept it with --accept.")
    };
    risks.iter().filter(is_open).map(sentence).collect()
}

/// An outage that the files show and no drill has measured is missing from the forecast.
pub fn unmeasured<'r>(variant: &'r Variant, risks: &'r [Risk]) -> impl Iterator<Item = String> + 'r {
    let is_unmeasured = |risk: &&Risk| {
        let has_run = risk.shown_by.is_some_and(|event| !variant.readings(event).is_empty());
        (risk.harm == Harm::Outage || risk.code == Code::ClusterDiffers)
            && risk.is_established()
            && (risk.events.is_empty() && !has_run || risk.code == Code::ZoneHoldsMajority)
    };
    let unmeasured = risks.iter().filter(is_unmeasured).map(|risk| {
        if risk.code == Code::ClusterDiffers {
            return format!("{} Correct one of them, or accept `cluster-differs` with --accept.", risk.what);
        }
        if risk.code == Code::ZoneHoldsMajority {
            return "No drill can tell how long a zone stays down. Remove the risk `zone-holds-majority`, \
                    or accept it with --accept."
                .to_owned();
        }
        format!(
            "No drill measures the risk `{}`, so the forecast lacks its outage. Remove the risk, or accept \
             it with --accept.",
            risk.code.name()
        )
    });
    unmeasured.chain(unconfirmed(variant, risks))
}
