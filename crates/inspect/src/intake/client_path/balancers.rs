//! Describes a file of HAProxy or nginx, and the health check of any other balancer, in the same terms.

use super::server_files::{ServerFiles, has_tls};
use crate::intake::address::Address;
use crate::intake::balancer::{Behaviour, HealthRequest, PLAIN_TO_TLS, Probe};
use crate::intake::{CheckProtocol, Fact, HealthCheck, Located, Route};
use crate::rules::Uncertain;
use crate::rules::details::{Balancer, BalancerKind, CheckFailure, CheckKind};
use vaultquake_input::Hcl;

pub(super) fn of_file(
    file: &crate::intake::Balancer,
    behaviour: &Behaviour,
    server: &ServerFiles,
) -> Balancer {
    let (failure, fails_open) = behaviour.probe.as_ref().and_then(|probe| failure(probe, server)).unzip();
    let listens_with_tls = behaviour.servers.first().and_then(|node| server.has_tls_on(Some(node.port?)));
    let unreachable = unreachable_listener(behaviour, server);
    // A server that announces another address than its listener's may be behind a proxy on its machine.
    let api_addr = server.get("api_addr").and_then(|option| option.value.text());
    let may_have_proxy = api_addr.is_none_or(|url| !Address::of(&url).is_loopback());
    let guess = may_have_proxy.then_some("no proxy on the servers' machines passes that port on to loopback");
    let of_unreachable =
        if may_have_proxy { None } else { unreachable.as_ref().and_then(|it| has_tls(it.value)) };
    Balancer {
        kind: BalancerKind::Program(file.program),
        check: behaviour.check,
        failure,
        fails_open: fails_open == Some(true),
        tls: behaviour.forwards_with_tls.zip(listens_with_tls.or(of_unreachable)),
        loopback_listener: unreachable.map(|listener| Uncertain::new(listener.location, guess)),
        listed_nodes: behaviour.count(),
        drops_after: behaviour.drops_after,
        returns_after: behaviour.returns_after,
        check_location: Some(file.source.location(behaviour.line)),
        servers_location: Some(file.source.location(behaviour.first_server_line)),
    }
}

/// The listener for which the balancer's servers are meant, if it is only on loopback and they are not.
fn unreachable_listener<'s>(behaviour: &Behaviour, server: &'s ServerFiles) -> Option<Located<&'s Hcl>> {
    // Docker Desktop and Podman lead these names to the loopback of their host.
    let may_be_loopback = |node: &Address| {
        node.is_local()
            || ["host.docker.internal", "host.containers.internal"].contains(&node.host.as_str())
            || node.host.contains(['$', '{'])
    };
    if behaviour.servers.iter().any(may_be_loopback) {
        return None;
    }
    server.only_on_loopback(behaviour.servers.first()?.port?)
}

/// `None` unless the route is one through a balancer that cannot run here.
pub(super) fn of_route(route: &Fact<Route>, server: &ServerFiles) -> Option<Balancer> {
    let Route::Balanced { name, check } = route.value()? else { return None };
    let check = check.as_ref();
    // A guessed check may go to another port, where something else responds.
    let known_check = if route.is_known() { check } else { None };
    let (failure, all_pass) = known_check.and_then(|check| failure(&probe(check)?, server)).unzip();
    Some(Balancer {
        kind: BalancerKind::Other(name.clone()),
        check: check.map_or(CheckKind::None, kind),
        failure,
        fails_open: all_pass == Some(true) || check.is_some_and(|check| check.fails_open),
        tls: None,
        loopback_listener: None,
        listed_nodes: None,
        drops_after: check.map(HealthCheck::drops_after).unwrap_or_default(),
        returns_after: check.map(HealthCheck::returns_after).unwrap_or_default(),
        check_location: route.location().cloned(),
        servers_location: route.location().cloned(),
    })
}

fn request(check: &HealthCheck) -> HealthRequest<'_> {
    HealthRequest { method: "GET", uri: &check.path }
}

fn passes(check: &HealthCheck, statuses: &[u16]) -> bool {
    statuses.iter().any(|status| check.statuses.iter().any(|range| range.contains(status)))
}

fn kind(check: &HealthCheck) -> CheckKind {
    match check.protocol {
        CheckProtocol::Tcp => CheckKind::Tcp,
        _ if request(check).of_sealed().is_some_and(|sealed| passes(check, &sealed)) => {
            CheckKind::PassesSealed
        }
        _ => CheckKind::DropsSealed,
    }
}

fn probe(check: &HealthCheck) -> Option<Probe> {
    if check.protocol == CheckProtocol::Tcp {
        return None;
    }
    Some(Probe {
        has_tls: check.protocol == CheckProtocol::Https,
        port: None,
        refused: request(check).of_active().filter(|active| !passes(check, active)),
        passes_plain_to_tls: passes(check, &[PLAIN_TO_TLS]),
    })
}

/// Why the check fails, and whether every node passes the check by that mistake.
fn failure(probe: &Probe, server: &ServerFiles) -> Option<(CheckFailure, bool)> {
    Some(match server.has_tls_on(probe.port) {
        Some(true) if !probe.has_tls => (CheckFailure::PlainToTls, probe.passes_plain_to_tls),
        Some(false) if probe.has_tls => (CheckFailure::TlsToPlain, false),
        _ if probe.port.is_some_and(|port| !server.may_listen_on(port)) => return None,
        _ => (CheckFailure::RefusedStatuses(probe.refused.clone()?), false),
    })
}
