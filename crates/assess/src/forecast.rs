//! What each kind of event costs, and what a month of them adds up to.
//!
//! The cost of an event is its measured outage. If a person has to act, the time until then is added, times
//! the share of requests that fail meanwhile. The range of a month takes the shortest and the longest run,
//! and the range of each rate.

use crate::assessment::{Assumption, EventCost, Forecast, Paged, RateSource, Spread};
use crate::events::describe;
use crate::plan::{Drill, storage};
use crate::rates::rate;
use crate::reading::{ClientFailure, DrillResult};
use crate::variant::Variant;
use crate::words::{capitalised, duration};
use vaultquake_inspect::intake::{Deployment, Event, Monitoring, RotationEffect, Unsealer};
use vaultquake_model::ErrorBudget;

pub const SLO_DEFAULT: f64 = 99.9;
const TIME_TO_RESPOND_DEFAULT_S: f64 = 1_800.0;
/// Until a user complains of an outage that pages nobody.
const TIME_TO_NOTICE_S: f64 = 1_800.0;

/// Why the service does not return until a person acts.
#[derive(Clone, Debug, PartialEq)]
pub enum Blocker {
    /// Even a client that always finds the leader is not served.
    Cluster,
    /// A server broke down, in the judge's words.
    Breakdown(String),
    Unseal,
    /// The cluster serves, and the balancer does not lead there.
    Balancer,
    /// The client with this id is down, or does not reach the cluster.
    Client(String, Option<ClientFailure>),
}

impl Blocker {
    /// Whether two runs show the same blocker, whatever its details are.
    fn is_like(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Client(id, _), Self::Client(other, _)) => id == other,
            _ => std::mem::discriminant(self) == std::mem::discriminant(other),
        }
    }

    fn describe(&self) -> String {
        match self {
            Self::Cluster => "no node takes over".to_owned(),
            Self::Breakdown(_) => "a server breaks down".to_owned(),
            Self::Unseal => "the nodes must be unsealed".to_owned(),
            Self::Balancer => "requests keep going to a node that does not serve".to_owned(),
            Self::Client(id, _) => format!("{id} does not come back"),
        }
    }
}

/// The blockers of an event, each with the share of requests that it stops. One counts if most runs show it.
pub fn blockers(event: Event, readings: &[DrillResult], deployment: &Deployment) -> Vec<(Blocker, f64)> {
    let seen: Vec<_> = readings.iter().flat_map(|reading| blockers_of_run(reading, deployment)).collect();
    let mut blockers: Vec<(Blocker, f64)> = Vec::new();
    let rotation =
        if event == Event::LogRotated { deployment.operations.upkeep.rotation.as_ref() } else { None };
    let restarts_nodes = rotation.is_some_and(|rotation| rotation.effect == RotationEffect::Restarts)
        || event == Event::AllRestart
        || event == Event::PowerLoss && storage(deployment).is_raft();
    let unseals_by_hand = deployment.facts.unseal.value() == Some(&Unsealer::People);
    if restarts_nodes && unseals_by_hand && !readings.is_empty() {
        blockers.push((Blocker::Unseal, 1.0));
    }
    for (blocker, _) in &seen {
        let is_alike = |other: &Blocker| other.is_like(blocker);
        let shares: Vec<_> =
            seen.iter().filter(|(other, _)| is_alike(other)).map(|(_, share)| *share).collect();
        if 2 * shares.len() > readings.len() && !blockers.iter().any(|(other, _)| is_alike(other)) {
            // A few requests only show roughly which share fails. It is that of one or more nodes.
            let nodes = f64::from(deployment.facts.node_count());
            let typical = Spread::from_samples(&shares).typical;
            let share = if typical > 0.0 { (typical * nodes).round().max(1.0) / nodes } else { 0.0 };
            blockers.push((blocker.clone(), share));
        }
    }
    blockers
}

fn blockers_of_run(reading: &DrillResult, deployment: &Deployment) -> Vec<(Blocker, f64)> {
    let mut blockers = Vec::new();
    if let Some(breakdown) = &reading.breakdown {
        blockers.push((Blocker::Breakdown(breakdown.clone()), reading.lasting_share()));
    } else if reading.direct.lasting_share > 0.0 {
        blockers.push((Blocker::Cluster, reading.direct.lasting_share));
    } else if reading.ingress.lasting_share > 0.0 {
        blockers.push((Blocker::Balancer, reading.ingress.lasting_share));
    }
    let is_served = blockers.is_empty();
    for client in &reading.clients {
        let blocker = Blocker::Client(client.id.clone(), client.failure);
        match client.failure {
            Some(ClientFailure::Exited) if deployment.restarts_clients() => {}
            Some(_) => blockers.push((blocker, 1.0)),
            None if is_served && client.disruption.lasting_share > 0.0 => {
                blockers.push((blocker, client.disruption.lasting_share))
            }
            None => {}
        }
    }
    blockers
}

/// Whether an alert paged. A silence counts only if no run paged.
pub fn paged(readings: &[DrillResult]) -> Option<Paged> {
    let rank = |paged: &&Paged| match paged {
        Paged::Alert { .. } => 0,
        Paged::Nobody => 1,
        Paged::Undecided => 2,
    };
    readings.iter().filter_map(|reading| reading.paged.as_ref()).min_by_key(rank).cloned()
}

fn time_to_respond_s(deployment: &Deployment) -> f64 {
    deployment.promises.time_to_respond.map_or(TIME_TO_RESPOND_DEFAULT_S, |span| span.0.as_secs_f64())
}

/// From the start of an outage until a person has ended it.
pub fn person_s(deployment: &Deployment, paged: Option<&Paged>) -> f64 {
    let waits = deployment.rules.iter().flat_map(|rules| &rules.alerts).map(|alert| alert.value.1);
    time_to_respond_s(deployment)
        + match paged {
            Some(Paged::Alert { waits_s, .. }) => *waits_s,
            Some(Paged::Nobody) => TIME_TO_NOTICE_S,
            Some(Paged::Undecided) | None => match deployment.facts.monitoring.value() {
                Some(Monitoring::None) => TIME_TO_NOTICE_S,
                Some(Monitoring::PagesAfter(wait)) => wait.0.as_secs_f64(),
                Some(Monitoring::Rules) | None => waits.min().map_or(0.0, |wait| wait.0.as_secs_f64()),
            },
        }
}

pub fn forecast(variant: &Variant, slo_percent: Option<f64>) -> Forecast {
    let deployment = &variant.deployment;
    let slo_percent = slo_percent.or(deployment.promises.slo_percent);
    let slo = slo_percent.unwrap_or(SLO_DEFAULT);
    let budget = ErrorBudget { target_percent: slo };
    let cost = |drill: &Drill| event_cost(drill, variant, budget);
    let events: Vec<EventCost> = variant.plan.drills.iter().filter_map(cost).collect();
    let sum = |part: fn(&Spread) -> f64| events.iter().map(|cost| part(&cost.month_s)).sum::<f64>() + 0.0;
    let month_s = Spread {
        low: sum(|spread| spread.low),
        typical: sum(|spread| spread.typical),
        high: sum(|spread| spread.high),
    };
    let percent = ErrorBudget::availability_percent;
    Forecast {
        slo_percent: slo,
        budget_s: budget.month_s(),
        month_s,
        availability_percent: Spread {
            low: percent(month_s.high),
            typical: percent(month_s.typical),
            high: percent(month_s.low),
        },
        route: variant.plan.route.to_owned(),
        assumptions: assumptions(variant, slo_percent, &events),
        events,
    }
}

fn event_cost(drill: &Drill, variant: &Variant, budget: ErrorBudget) -> Option<EventCost> {
    let readings = &variant.readings(drill.event);
    let deployment = &variant.deployment;
    readings.first()?;
    let event = drill.event;
    let described = describe(drill.event);
    let fault_s = drill.hold.0.as_secs_f64();
    let added_s = match variant.takeover.get() {
        Some(takeover) if !described.keeps_leader => takeover.added_s,
        _ => 0.0,
    };
    let measured_s =
        Spread::from_samples(&readings.iter().map(|run| run.outage_s() + added_s).collect::<Vec<_>>());
    let paged = paged(readings);
    let mut blockers = blockers(event, readings, deployment);
    if variant.loses_quorum() && described.loses_voter {
        blockers = vec![(Blocker::Cluster, 1.0)];
    }
    let share = blockers.iter().map(|(_, share)| *share).fold(0.0, f64::max);
    let waiting_s = share * person_s(deployment, paged.as_ref());
    let in_production = |measured_s: f64| match described.lasts_s {
        Some(lasts_s) => lasts_s + (measured_s - fault_s).max(0.0) + waiting_s,
        None => measured_s + waiting_s,
    };
    let (per_month, rate_source) = rate(event, deployment);
    let outage_s = in_production(measured_s.typical);
    Some(EventCost {
        event,
        runs: readings.iter().map(|reading| reading.run.clone()).collect(),
        fault_s,
        measured_s,
        is_upper_bound: variant.upper_bound(event).is_some(),
        needs_person: if blockers.is_empty() {
            None
        } else {
            Some(crate::words::listed(blockers.iter().map(|(blocker, _)| blocker.describe()), "and"))
        },
        outage_s,
        budget_bears: budget.allows(outage_s),
        per_month: per_month.typical,
        rate_is_yours: rate_source != RateSource::Guessed,
        rate_source,
        month_s: Spread {
            low: in_production(measured_s.low) * per_month.low,
            typical: outage_s * per_month.typical,
            high: in_production(measured_s.high) * per_month.high,
        },
        paged,
    })
}

fn assumptions(variant: &Variant, slo_percent: Option<f64>, events: &[EventCost]) -> Vec<Assumption> {
    let deployment = &variant.deployment;
    let mut ours = Vec::new();
    if events.iter().any(|cost| !cost.rate_is_yours) {
        ours.push(
            "Each rate that is not yours is a guess. The range takes half of it and twice as much."
                .to_owned(),
        );
    }
    if events.iter().any(|cost| cost.rate_source == RateSource::Observed) {
        let text = "Events stay as frequent as Prometheus has seen them. A history of less than a week \
                    counts as a month.";
        ours.push(text.to_owned());
    }
    if variant.loses_quorum() {
        ours.push(
            "The drills of the table had only the living voters. With the dead ones, each lost node stops \
             the cluster."
                .to_owned(),
        );
    }
    let monitoring = deployment.facts.monitoring.value();
    let is_unpaged =
        |cost: &EventCost| cost.paged == Some(Paged::Nobody) || monitoring == Some(&Monitoring::None);
    if events.iter().any(|cost| cost.needs_person.is_some() && is_unpaged(cost)) {
        ours.push(format!("An outage that pages nobody is noticed after {}.", duration(TIME_TO_NOTICE_S)));
    } else if monitoring.is_none() {
        ours.push("The time until somebody is paged is not known, and is not in the sum.".to_owned());
    }
    for described in events.iter().map(|cost| describe(cost.event)) {
        let Some(time) = described.lasts_s.map(duration) else { continue };
        let subject = capitalised(described.subject);
        ours.push(format!("{subject} keeps the nodes away for {time}. The drill adds the recovery."));
    }
    if deployment.facts.unseal.value() == Some(&Unsealer::Program) {
        ours.push("Your program unseals every node at once. The drills do not run it.".to_owned());
    }
    ours.extend_from_slice(&deployment.assumptions);
    let slo = format!("The SLO is {} %.", slo_percent.unwrap_or(SLO_DEFAULT));
    let person =
        format!("A person needs {} from a page to the repair.", duration(time_to_respond_s(deployment)));
    let statable = [(slo, slo_percent.is_some()), (person, deployment.promises.time_to_respond.is_some())];
    let all = statable.into_iter().chain(ours.into_iter().map(|text| (text, false)));
    all.map(|(text, is_yours)| Assumption { text, is_yours }).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{RAFT, outage, variant};

    #[test]
    fn an_overloaded_run_gives_a_bound_that_is_never_compared_and_yields_to_a_calm_one() {
        let variant = variant(&[RAFT]);
        let event = Event::LeaderLost;
        let cost = || forecast(&variant, None).events.pop().map(|cost| (cost.outage_s, cost.is_upper_bound));
        variant.record_upper_bound(event, outage(14.0));
        assert_eq!(cost(), Some((14.0, true)));
        assert!(variant.values(event, &crate::assessment::Metric::Outage).1.is_empty());
        variant.record(event, Ok(outage(11.0)));
        assert_eq!(cost(), Some((11.0, false)));
    }

    #[test]
    fn the_budget_is_shared_by_rate_and_measured_outage() {
        let variant =
            variant(&[RAFT, ("vaultquake.yaml", "kind: deployment\nevents_per_month: { leader-lost: 3 }\n")]);
        [20.0, 21.0, 30.0]
            .into_iter()
            .for_each(|seconds| variant.record(Event::LeaderLost, Ok(outage(seconds))));
        let forecast = forecast(&variant, Some(99.95));
        assert_eq!(forecast.budget_s.round(), 1_296.0);
        assert_eq!(forecast.month_s, Spread { low: 60.0, typical: 63.0, high: 90.0 });
        assert_eq!(forecast.events[0].budget_bears.map(f64::round), Some(62.0));
    }

    #[test]
    fn an_unseal_by_hand_counts_with_a_persons_time() {
        let variant = variant(&[RAFT]);
        variant.record(Event::AllRestart, Ok(outage(25.0)));
        let cost = &forecast(&variant, None).events[0];
        assert_eq!(cost.outage_s, 60.0 + (25.0 - cost.fault_s) + TIME_TO_RESPOND_DEFAULT_S);
        assert_eq!(cost.month_s.high, 4.0 * cost.month_s.low, "the rate is a guess");
    }

    #[test]
    fn what_only_one_of_two_runs_shows_needs_no_person() {
        let variant = variant(&[RAFT]);
        let mut stuck = outage(40.0);
        stuck.direct.lasting_share = 1.0;
        let blockers = |readings: &[DrillResult]| blockers(Event::LeaderLost, readings, &variant.deployment);
        assert_eq!(blockers(&[stuck.clone(), stuck.clone(), outage(9.0)]), [(Blocker::Cluster, 1.0)]);
        assert_eq!(blockers(&[stuck, outage(9.0)]), []);
    }
}
