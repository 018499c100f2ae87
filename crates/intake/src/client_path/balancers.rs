//! The findings of a balancer. The same rules judge a file of HAProxy or nginx, and the health check of any
//! other.

use super::server_files::ServerFiles;
use super::wording::Wording;
use crate::balancer::{Behaviour, Check, HealthRequest, PLAIN_TO_TLS, Probe};
use crate::{
    Balancer, BalancerProgram, CheckProtocol, Code, Deployment, Event, Finding, Harm, HealthCheck, Route,
};
use vaultquake_model::Span;

/// Twice the time that an election takes with the server's defaults.
const SLOW: Span = Span::from_secs(20);
/// The quickest check of AWS that waits for a slow leader needs 25 s.
const SLOW_WITH_TIMEOUT: Span = Span::from_secs(30);
const AVOIDS_LONG: Span = Span::from_secs(60);

pub(super) fn of_file(
    balancer: &Balancer,
    behaviour: &Behaviour,
    server: &ServerFiles,
    nodes: u8,
) -> Vec<Finding> {
    let Behaviour { drops_after, returns_after, .. } = *behaviour;
    let wording = Wording::of_program(balancer.program);
    let (name, check) = (&wording.name, [balancer.source.place(behaviour.line)]);
    let servers = [balancer.source.place(behaviour.first_server_line)];
    if let Some(finding) =
        behaviour.probe.as_ref().and_then(|probe| never_passes(&wording, probe, server, false))
    {
        return vec![finding.at(check)];
    }
    let mut found = Vec::from_iter(
        forwards_wrongly(balancer.program, behaviour, server).map(|finding| finding.at(servers.clone())),
    );
    if let Some(count) = behaviour.count().filter(|count| *count < usize::from(nodes)) {
        let what = format!(
            "{name} lists {count} of the {nodes} nodes, so it has no way to a leader among the others."
        );
        let finding = Finding::of_harm(Code::BalancerLacksNodes, Harm::Outage, what).at(servers.clone());
        found.push(finding.advising("List every node.").shown_by(Event::LeaderLost));
    }
    if nodes == 1 || behaviour.count() == Some(1) {
        return found;
    }
    found.extend(keeps_sealed(&wording, behaviour.check).map(|finding| finding.at(check.clone())));
    match balancer.program {
        BalancerProgram::Haproxy if drops_after.max(returns_after) >= SLOW => {
            found.push(checks_slowly(&wording, drops_after, returns_after).at(servers));
        }
        BalancerProgram::Nginx if returns_after >= AVOIDS_LONG => {
            let what = format!(
                "{name} avoids a node for {returns_after} after it failed, also when it is the last one."
            );
            let finding = Finding::of_harm(Code::BalancerAvoidsNodesLong, Harm::Outage, what).at(check);
            found.push(finding.advising(wording.quicker).shown_by(Event::AllRestart));
        }
        _ => {}
    }
    found
}

/// Empty unless the route is one through a balancer that cannot run here.
pub(super) fn of_route(deployment: &Deployment, server: &ServerFiles) -> Vec<Finding> {
    let route = &deployment.facts.route;
    let Some(Route::Balanced { name, check }) = route.value() else { return Vec::new() };
    let wording = Wording::of_other(name);
    // A guessed check may go to another port, where something else responds.
    let known = check.as_ref().filter(|_| route.is_known());
    let mut found = Vec::from_iter(
        known.and_then(|check| never_passes(&wording, &probe(check)?, server, check.fails_open)),
    );
    if found.is_empty() && deployment.facts.node_count() > 1 {
        found.extend(keeps_sealed(&wording, check.as_ref().map_or(Check::None, kind)));
        let slow =
            check.iter().filter(|check| check.drops_after().max(check.returns_after()) > SLOW_WITH_TIMEOUT);
        found.extend(slow.map(|check| checks_slowly(&wording, check.drops_after(), check.returns_after())));
    }
    found
        .retain(|own| deployment.findings.iter().all(|other| !on_kubernetes(own.code).contains(&other.code)));
    found.into_iter().map(|finding| finding.at(route.place().cloned())).collect()
}

/// The codes by which the rules for Kubernetes say the same.
fn on_kubernetes(code: Code) -> &'static [Code] {
    match code {
        Code::BalancerCheckNeverPasses => &[Code::ProbeNeverPasses],
        Code::BalancerWithoutCheck => &[Code::NoReadiness, Code::NotReadyAddresses],
        Code::BalancerChecksOnlyTcp | Code::BalancerPassesSealed => &[Code::ReadyWhenSealed],
        _ => &[],
    }
}

fn request(check: &HealthCheck) -> HealthRequest<'_> {
    HealthRequest { method: "GET", uri: &check.path }
}

fn passes(check: &HealthCheck, statuses: &[u16]) -> bool {
    statuses.iter().any(|status| check.statuses.iter().any(|range| range.contains(status)))
}

fn kind(check: &HealthCheck) -> Check {
    match check.protocol {
        CheckProtocol::Tcp => Check::Tcp,
        _ if request(check).of_sealed().is_some_and(|sealed| passes(check, &sealed)) => Check::PassesSealed,
        _ => Check::DropsSealed,
    }
}

fn probe(check: &HealthCheck) -> Option<Probe> {
    (check.protocol != CheckProtocol::Tcp).then(|| Probe {
        has_tls: check.protocol == CheckProtocol::Https,
        port: None,
        refused: request(check).of_active().filter(|active| !passes(check, active)),
        passes_plain_to_tls: passes(check, &[PLAIN_TO_TLS]),
    })
}

fn never_passes(wording: &Wording, probe: &Probe, server: &ServerFiles, fails_open: bool) -> Option<Finding> {
    let mut keeps_all = fails_open;
    let (why, advice) = match server.has_tls_on(probe.port) {
        Some(true) if !probe.has_tls => {
            keeps_all |= probe.passes_plain_to_tls;
            ("sends its health check in plain text to a listener with TLS".to_owned(), wording.with_tls)
        }
        Some(false) if probe.has_tls => {
            ("sends its health check with TLS to a listener without TLS".to_owned(), wording.without_tls)
        }
        _ if probe.port.is_some_and(|port| !server.may_listen_on(port)) => return None,
        _ => {
            let statuses = Vec::from_iter(probe.refused.as_ref()?.iter().map(u16::to_string)).join(" or ");
            (
                format!("does not accept the status {statuses} that its health check gets from the leader"),
                wording.check,
            )
        }
    };
    let (harm, then) = if keeps_all {
        (Harm::NeedsPerson, "it cannot tell which nodes serve, and a sealed one keeps getting requests")
    } else {
        (Harm::DoesNotStart, "it never sends a request to the leader")
    };
    let what = format!("{} {why}, so {then}.", wording.name);
    Some(Finding::of_harm(Code::BalancerCheckNeverPasses, harm, what).advising(advice))
}

fn forwards_wrongly(
    program: BalancerProgram,
    behaviour: &Behaviour,
    server: &ServerFiles,
) -> Option<Finding> {
    let listens_with_tls = server.has_tls_on(Some(behaviour.servers.first()?.port?))?;
    if behaviour.forwards_with_tls? == listens_with_tls {
        return None;
    }
    let how =
        if listens_with_tls { "in plain text to a listener with" } else { "with TLS to a listener without" };
    let what = format!("{} sends requests {how} TLS, so every one fails.", Wording::of_program(program).name);
    let advice = match program {
        _ if !listens_with_tls => "Turn off its TLS to the nodes, or give the listener TLS.",
        BalancerProgram::Haproxy => "Add `ssl` and `ca-file` to each server.",
        BalancerProgram::Nginx => "Write `https://` in `proxy_pass`.",
    };
    Some(Finding::of_harm(Code::TlsMismatch, Harm::DoesNotStart, what).advising(advice))
}

fn keeps_sealed(wording: &Wording, check: Check) -> Option<Finding> {
    let (code, why) = match check {
        Check::None => (Code::BalancerWithoutCheck, wording.unchecked),
        Check::Tcp => (Code::BalancerChecksOnlyTcp, "only checks that a node accepts connections"),
        Check::PassesSealed => (Code::BalancerPassesSealed, "has a health check that a sealed node passes"),
        Check::DropsSealed => return None,
    };
    let what = format!("{} {why}, so a sealed node keeps getting requests, which fail.", wording.name);
    let advice = format!("{} Then initialise and unseal each node at its own address.", wording.check);
    Some(Finding::of_harm(code, Harm::Outage, what).advising(advice).shown_by(Event::NodeSealed))
}

fn checks_slowly(wording: &Wording, drops_after: Span, returns_after: Span) -> Finding {
    let name = &wording.name;
    let what = format!(
        "{name} needs up to {drops_after} to drop a dead node, and {returns_after} to take a new one."
    );
    Finding::of_harm(Code::BalancerChecksSlowly, Harm::Outage, what)
        .advising(wording.quicker)
        .shown_by(Event::LeaderLost)
}
