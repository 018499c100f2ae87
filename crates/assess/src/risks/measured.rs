//! The risks that drills have shown.

use super::client_risk;
use crate::assessment::{EventCost, Forecast, Metric, Paged, Risk, Spread};
use crate::events::describe;
use crate::forecast::{Blocker, blockers, person_s};
use crate::reading::ClientFailure;
use crate::variant::Variant;
use crate::words::{about, capitalised, duration, listed};
use vaultquake_inspect::intake::{
    Client, Code, Deployment, Event, Finding, FixKind, Harm, Monitoring, Route, SourceLocation,
};

/// An outage that ends by itself is a risk if it takes this share of the budget.
const BUDGET_SHARE_MIN: f64 = 0.1;
/// A client that comes back this much later than the cluster is slow.
const CLIENT_DELAY_MIN_S: f64 = 30.0;
/// A standby that follows its leader is not this far behind.
const STALE_MIN_S: f64 = 5.0;

pub fn risks(variant: &Variant, forecast: &Forecast) -> Vec<Risk> {
    let mut risks: Vec<_> = lost_writes(variant, forecast).into_iter().collect();
    risks.extend(needing_a_person(variant, forecast));
    risks.extend(slow_failover(variant, forecast));
    for client in &variant.deployment.clients {
        if !risks.iter().any(|risk| risk.id == client_risk(&client.id)) {
            risks.extend(returning_client(client, variant, forecast));
        }
        risks.extend(repeating_client(client, variant));
    }
    risks.extend(stale_reads(variant, forecast));
    risks.extend(dropped_slow_leader(variant, forecast));
    risks.extend(costly(forecast).filter(|risk| !risk.events.iter().any(|event| variant.foresees(*event))));
    risks.extend(unpaged(&variant.deployment, forecast));
    risks
}

impl Risk {
    fn seen_in(self, costs: &[&EventCost]) -> Self {
        let evidence = costs.iter().filter_map(|cost| Some(cost.runs.first()?.join("report.html"))).collect();
        Self { events: costs.iter().map(|cost| cost.event).collect(), evidence, ..self }
    }
}

/// The first two events, as the subject of a sentence.
fn subjects(costs: &[&EventCost]) -> String {
    let more = costs.len().checked_sub(2).filter(|more| *more > 0);
    let more = more
        .map(|more| if more == 1 { "one other event".to_owned() } else { format!("{more} other events") });
    listed(costs.iter().take(2).map(|cost| describe(cost.event).subject.to_owned()).chain(more), "or")
}

fn lost_writes(variant: &Variant, forecast: &Forecast) -> Option<Risk> {
    let losses =
        |cost: &EventCost| variant.readings(cost.event).into_iter().filter(|run| run.lost_writes > 0);
    let costs: Vec<_> = forecast.events.iter().filter(|cost| losses(cost).next().is_some()).collect();
    let most = costs.iter().flat_map(|cost| losses(cost)).map(|run| run.lost_writes).max()?;
    let loss = if costs.iter().all(|cost| losses(cost).any(|run| run.has_lost_store)) {
        "every secret, because all nodes come back with an empty store".to_owned()
    } else {
        format!("acknowledged writes: up to {most} in a drill")
    };
    let what = format!("{} loses {loss}.", capitalised(&subjects(&costs)));
    let deployment = &variant.deployment;
    let setting = deployment.operations.synchronous_commit.as_ref().filter(|commit| !commit.value);
    let location = setting.map_or(&deployment.server.storage_location, |commit| &commit.location).clone();
    let evidence =
        costs.iter().filter_map(|cost| Some(losses(cost).next()?.run.join("report.html"))).collect();
    Some(Risk {
        evidence,
        ..Risk::new(Code::LostWrites, Harm::LosesData, what).at([location]).seen_in(&costs)
    })
}

fn stale_reads(variant: &Variant, forecast: &Forecast) -> Option<Risk> {
    let runs = forecast
        .events
        .iter()
        .flat_map(|cost| variant.readings(cost.event).into_iter().map(move |run| (cost, run)));
    let (cost, worst) = runs.max_by(|a, b| a.1.stale_s.total_cmp(&b.1.stale_s))?;
    let what = format!(
        "During {}, reads {} return secrets that were replaced up to {} before.",
        describe(cost.event).subject,
        forecast.route,
        duration(worst.stale_s)
    );
    let risk = Risk::new(Code::StaleReads, Harm::Outage, what).at(variant
        .deployment
        .facts
        .route
        .location()
        .cloned());
    let risk =
        risk.advising("Send requests only to the leader, or set OpenBao's `disable_standby_reads = true`.");
    if worst.stale_s >= STALE_MIN_S {
        Some(Risk { evidence: vec![worst.run.join("report.html")], ..risk.seen_in(&[cost]) })
    } else {
        None
    }
}

fn dropped_slow_leader(variant: &Variant, forecast: &Forecast) -> Option<Risk> {
    let cost = forecast.events.iter().find(|cost| cost.event == Event::LeaderSlow)?;
    let added_s = Spread::median(variant.values(cost.event, &Metric::BalancerDelay).1);
    let what = format!(
        "The health check drops a leader that is only slow. Requests {} failed for {} longer than \
         direct ones.",
        forecast.route,
        duration(added_s)
    );
    let location = route_location(&variant.deployment);
    let risk = Risk::new(Code::BalancerDropsSlowLeader, Harm::Outage, what).at(location).advising(
        "Give each check 5 s. In HAProxy that takes `inter 5s fastinter 1s downinter 1s`, and no \
         shorter `timeout check`.",
    );
    if added_s > FAST_FAILOVER_S {
        Some(Risk { month_s: cost.month_s.typical, ..risk.seen_in(&[cost]) })
    } else {
        None
    }
}

/// The events that have a blocker, each with the share of requests that it stops.
type Seen<'c> = Vec<(&'c EventCost, f64)>;

fn needing_a_person(variant: &Variant, forecast: &Forecast) -> Vec<Risk> {
    let deployment = &variant.deployment;
    let mut causes: Vec<(String, Blocker, Seen)> = Vec::new();
    for cost in &forecast.events {
        for (blocker, share) in blockers(cost.event, &variant.readings(cost.event), deployment) {
            let id = match &blocker {
                Blocker::Client(id, _) => client_risk(id),
                _ if is_foreseen(&blocker, cost.event, variant) => continue,
                _ => code(&blocker, cost.event).name().to_owned(),
            };
            match causes.iter_mut().find(|(other, ..)| *other == id) {
                Some((.., seen)) => seen.push((cost, share)),
                None => causes.push((id, blocker, vec![(cost, share)])),
            }
        }
    }
    let risk = |(id, blocker, seen): (String, Blocker, Seen)| {
        let costs: Vec<_> = seen.iter().map(|(cost, _)| *cost).collect();
        let waiting_s = |(cost, share): &(&EventCost, f64)| {
            cost.per_month * share * person_s(deployment, cost.paged.as_ref())
        };
        let share = seen.iter().map(|(_, share)| *share).fold(0.0, f64::max);
        let (what, locations, advice) = explain(&blocker, &costs, share, variant);
        let risk =
            Risk::new(code(&blocker, costs[0].event), Harm::NeedsPerson, what).at(locations).seen_in(&costs);
        let causes = match &blocker {
            Blocker::Breakdown(breakdown) => vec![format!("In the drill, {breakdown}.")],
            _ => Vec::new(),
        };
        Risk {
            id,
            month_s: seen.iter().map(waiting_s).sum(),
            causes,
            advice: advice.map(str::to_owned),
            ..risk
        }
    };
    causes.into_iter().map(risk).collect()
}

/// A finding already names its cause. Any other blocker in the same drill is a risk of its own.
fn is_foreseen(blocker: &Blocker, event: Event, variant: &Variant) -> bool {
    let explains = |&Finding { code, harm, .. }: &Finding| match blocker {
        Blocker::Cluster => {
            matches!(code, Code::ZoneHoldsMajority | Code::ReplacedNodesVote | Code::CertificateNotReloaded)
        }
        Blocker::Breakdown(_) => code == Code::AutopilotRemovesNode || harm == Harm::NeedsPerson,
        Blocker::Unseal => code == Code::RotationStopsServer,
        Blocker::Balancer | Blocker::Client(..) => false,
    };
    let mut findings = variant.deployment.findings.iter();
    variant.foresees(event) && findings.any(|finding| finding.shown_by == Some(event) && explains(finding))
}

fn code(blocker: &Blocker, event: Event) -> Code {
    match (blocker, event) {
        (Blocker::Cluster, Event::AuditBlocked) => Code::AuditBlocked,
        (Blocker::Cluster, Event::DiskFull) => Code::DiskFull,
        (Blocker::Cluster, _) => Code::NoFailover,
        (Blocker::Breakdown(_), _) => Code::ServerBreaksDown,
        (Blocker::Unseal, _) => Code::UnsealedByHand,
        (Blocker::Balancer, _) => Code::BalancerKeepsNode,
        (Blocker::Client(..), _) => Code::ClientFails,
    }
}

/// The sentence, the places and the advice for a blocker.
fn explain(
    blocker: &Blocker,
    costs: &[&EventCost],
    share: f64,
    variant: &Variant,
) -> (String, Vec<SourceLocation>, Option<&'static str>) {
    let deployment = &variant.deployment;
    let events = subjects(costs);
    let server = &deployment.server;
    let first = costs[0];
    let watched = format!("Nothing took over in the {} of the drill.", duration(first.fault_s));
    let part =
        if share < 1.0 { format!("{:.0} % of the requests", share * 100.0) } else { "requests".to_owned() };
    match (blocker, first.event) {
        (Blocker::Cluster, Event::AuditBlocked) => (
            format!("A blocked audit device stops requests until a person repairs it. {watched}"),
            deployment
                .facts
                .audit
                .value()
                .into_iter()
                .flatten()
                .map(|device| device.location.clone())
                .collect(),
            Some(
                "Use two audit devices that cannot fail together, and none that can block. Enable a new \
                 device before you disable an old one.",
            ),
        ),
        (Blocker::Cluster, Event::DiskFull) => (
            format!("A full data disk of the leader stops writes until a person makes room. {watched}"),
            vec![server.storage_location.clone()],
            Some("Give the store a disk of its own, and alert well before it is full."),
        ),
        (Blocker::Cluster, _) => (
            format!("{} stops the service until a person acts. {watched}", capitalised(&events)),
            vec![deployment.facts.nodes.location().unwrap_or(&server.storage_location).clone()],
            (deployment.facts.voter_count() < 3).then_some(
                "Run three nodes on a storage that elects a leader. A move to another storage needs \
                 `operator migrate`, with the servers stopped.",
            ),
        ),
        (Blocker::Breakdown(_), _) => {
            let failing = if share > 0.0 {
                Some(format!(", and {part} {} keep failing", variant.plan.route))
            } else {
                None
            };
            let what = format!("After {events}, a server does not recover{}.", failing.unwrap_or_default());
            (what, vec![server.storage_location.clone()], None)
        }
        (Blocker::Unseal, _) => (
            format!("After {events}, nothing works until people with key shares unseal the nodes."),
            vec![server.seal_location.as_ref().unwrap_or(&server.storage_location).clone()],
            server.config.seal.is_none().then_some(
                "Take a snapshot, and migrate to auto-unseal. Protect its KMS key from deletion, because \
                 recovery keys cannot replace it.",
            ),
        ),
        (Blocker::Balancer, _) => (
            format!(
                "After {events}, {part} {} keep failing, although the cluster serves.",
                variant.plan.route
            ),
            route_location(deployment).into_iter().collect::<Vec<_>>(),
            Some(
                if deployment.facts.leader_service.as_ref().is_some_and(|service| service.readiness.is_none())
                    && deployment.facts.route.value() == Some(&Route::Leader)
                {
                    "Give the leader's service `publishNotReadyAddresses: false`, which the charts have below \
                 `server.service`. An ingress that retries may already do better than the drill."
                } else {
                    "Send requests only to nodes that pass `sys/health`, list every node, and close the \
                 connections of a node that fails. Let nothing restart or replace a node by that check."
                },
            ),
        ),
        (Blocker::Client(id, failure), _) => {
            let client = deployment.clients.iter().find(|client| client.id == *id);
            let does = match failure {
                Some(ClientFailure::Exited) => "exits for good",
                Some(ClientFailure::StoppedDelivering) => "delivers nothing any more",
                None => "does not reach the cluster again",
            };
            let name = client.map_or_else(|| id.clone(), Client::name);
            (
                format!("{name} {does} after {events}."),
                client.map(client_location).into_iter().collect::<Vec<_>>(),
                None,
            )
        }
    }
}

fn route_location(deployment: &Deployment) -> Option<SourceLocation> {
    deployment
        .balancer
        .as_ref()
        .map(|balancer| &balancer.location)
        .or(deployment.facts.route.location())
        .cloned()
}

fn client_location(client: &Client) -> SourceLocation {
    client.exits_after.as_ref().map_or_else(|| client.source.location(1), |exit| exit.location.clone())
}

fn repeating_client(client: &Client, variant: &Variant) -> Option<Risk> {
    let (what, run) =
        variant.all_readings().find_map(|run| Some((run.client(&client.id)?.repeats.clone()?, run.run)))?;
    let risk = Risk::new(Code::ClientRepeats, Harm::NeedsPerson, format!("{} {what}.", client.name()));
    let advice = "Fetch the certificate with `pkiCert`, which keeps one that is valid. Or add the files \
                  that write the role and its policies.";
    let id = format!("{}:{}", risk.id, client.id);
    let evidence = vec![run.join("report.html")];
    Some(Risk { id, evidence, advice: Some(advice.to_owned()), ..risk.at([client.source.location(1)]) })
}

/// A client that is down for longer than the cluster, but needs no person.
fn returning_client(client: &Client, variant: &Variant, forecast: &Forecast) -> Option<Risk> {
    let typical = |cost: &EventCost, metric| Spread::median(variant.values(cost.event, &metric).1);
    let those = |holds: &dyn Fn(&EventCost) -> bool| {
        forecast.events.iter().filter(|cost| holds(cost)).collect::<Vec<_>>()
    };
    let staleness_s = |cost: &EventCost| typical(cost, Metric::Staleness(client.id.clone()));
    let exits = those(&|cost| typical(cost, Metric::ClientDown(client.id.clone())) > 0.5);
    let lags = those(&|cost| staleness_s(cost) >= cost.measured_s.typical + CLIENT_DELAY_MIN_S);
    let (what, costs) = if !exits.is_empty() && variant.deployment.restarts_clients() {
        (format!("exits after {}, and depends on its supervisor to come back", subjects(&exits)), exits)
    } else {
        let longest_s = lags.iter().map(|cost| staleness_s(cost)).reduce(f64::max)?;
        (format!("delivers old secrets for {} after {}", duration(longest_s), subjects(&lags)), lags)
    };
    let risk = Risk::new(Code::ClientFails, Harm::Outage, format!("{} {what}.", client.name()));
    Some(Risk { id: client_risk(&client.id), ..risk.at([client_location(client)]).seen_in(&costs) })
}

/// A failover is a risk if it breaks a promise, is costly, or is slower than the files need it to be.
fn slow_failover(variant: &Variant, forecast: &Forecast) -> Option<Risk> {
    let deployment = &variant.deployment;
    let ends_by_itself = |cost: &&EventCost| {
        describe(cost.event).is_failover
            && variant.readings(cost.event).iter().any(|run| run.ingress.lasting_share == 0.0)
    };
    let costs: Vec<_> = forecast.events.iter().filter(ends_by_itself).collect();
    let limit_s = deployment.promises.failover.map(|limit| limit.0.as_secs_f64());
    let too_slow = costs.iter().find(|cost| limit_s.is_some_and(|limit_s| cost.measured_s.typical > limit_s));
    let shown = too_slow.or(costs.first())?;
    let fixes = vaultquake_inspect::intake::fixes(deployment).into_iter();
    let is_about_it = |kind: &FixKind| matches!(kind, FixKind::FasterElection | FixKind::BalancerChecks);
    let locations: Vec<_> = fixes.filter(|fix| is_about_it(&fix.kind)).map(|fix| fix.location).collect();
    let month_s: f64 = costs.iter().map(|cost| cost.per_month * cost.measured_s.typical).sum();
    let has_cause = deployment.findings.iter().any(|finding| finding.code == Code::SlowFailover);
    let can_be_faster = (has_cause || !locations.is_empty()) && shown.measured_s.typical >= FAST_FAILOVER_S;
    if too_slow.is_none() && !can_be_faster && month_s < BUDGET_SHARE_MIN * forecast.budget_s {
        return None;
    }
    let consequence = match limit_s {
        Some(limit_s) if too_slow.is_some() => format!("You promise {}.", duration(limit_s)),
        _ => format!(
            "The budget bears {} of these a month.",
            about(forecast.budget_s / shown.measured_s.typical)
        ),
    };
    let subject = capitalised(describe(shown.event).subject);
    let outage = duration(shown.measured_s.typical);
    let bound = if shown.is_upper_bound { " at most, measured on an overloaded machine" } else { "" };
    let what = format!("{subject} stops requests {} for {outage}{bound}. {consequence}", forecast.route);
    let harm = if too_slow.is_some() { Harm::BreaksPromise } else { Harm::Outage };
    let locations =
        if locations.is_empty() { vec![deployment.server.storage_location.clone()] } else { locations };
    Some(Risk { month_s, ..Risk::new(Code::SlowFailover, harm, what).at(locations).seen_in(&costs) })
}

/// No setting makes a failover much faster than this.
const FAST_FAILOVER_S: f64 = 6.0;

fn costly(forecast: &Forecast) -> impl Iterator<Item = Risk> {
    let is_costly = |cost: &&EventCost| cost.month_s.typical >= BUDGET_SHARE_MIN * forecast.budget_s;
    let others = forecast
        .events
        .iter()
        .filter(|cost| cost.needs_person.is_none() && !describe(cost.event).is_failover);
    others.filter(is_costly).map(|cost| {
        let what = format!(
            "{} stops the service for {}. At {} a month, that is {:.0} % of the budget.",
            capitalised(describe(cost.event).subject),
            duration(cost.outage_s),
            about(cost.per_month),
            cost.month_s.typical * 100.0 / forecast.budget_s
        );
        Risk {
            month_s: cost.month_s.typical,
            id: cost.event.name().to_owned(),
            ..Risk::new(Code::CostlyEvent, Harm::Outage, what).seen_in(&[cost])
        }
    })
}

fn unpaged(deployment: &Deployment, forecast: &Forecast) -> Option<Risk> {
    let monitoring = &deployment.facts.monitoring;
    if monitoring.value() == Some(&Monitoring::None) {
        let what = "Nothing monitors the cluster, so an outage pages nobody.".to_owned();
        return Some(
            Risk::new(Code::OutagePagesNobody, Harm::Unnoticed, what).at(monitoring.location().cloned()),
        );
    }
    let costs: Vec<_> = forecast.events.iter().filter(|cost| cost.paged == Some(Paged::Nobody)).collect();
    if costs.is_empty() {
        return None;
    }
    let file = deployment.rules.as_ref()?.sources.first()?;
    let what = format!(
        "{} pages nobody, even if it lasts longer than your rules wait.",
        capitalised(&subjects(&costs))
    );
    Some(Risk::new(Code::OutagePagesNobody, Harm::Unnoticed, what).at([file.location(1)]).seen_in(&costs))
}
