//! Follows ingresses and load balancers to a service, and its selector to the servers.

use super::objects::{is_unevaluated, kind, may_be_in, name, namespace, referred};
use crate::intake::deployed::Deployed;
use crate::intake::yaml_tree::Node;
use crate::intake::{
    CheckProtocol, Code, Fact, FileRole, Finding, Harm, HealthCheck, LeaderService, Pods, Route,
};
use crate::kubecheck::check::{Server, equivalent_request};
use crate::kubecheck::installation::{active_selector, is_headless, selector_of};
use crate::kubecheck::resources;
use k8s_openapi::api::core::v1::{Probe, Service};
use serde_json::json;
use vaultquake_model::Span;

/// These balance each request, unless they pass TLS through.
const OF_HTTP: [&str; 6] = ["Ingress", "Route", "HTTPRoute", "IngressRoute", "VirtualService", "HTTPProxy"];
const OF_TCP: [&str; 3] = ["TLSRoute", "TCPRoute", "IngressRouteTCP"];
/// Parts of the annotations with which a cloud's balancer gets a check of its own.
const OWN_CHECKS: [&str; 4] = ["healthcheck", "health-check", "health-probe", "backend-config"];
const PUBLISHES: &str = "spec.publishNotReadyAddresses";

/// A service, and the object through which clients come to it. That may be the service itself.
#[derive(Clone, Copy)]
struct Way<'w> {
    service: &'w Service,
    written: &'w Node,
    ingress: &'w Node,
}

/// Returns the ingresses and routes that lead to the servers.
pub fn add<'o>(
    server: &Server<'o>,
    workload: &Node,
    objects: &[&'o Node],
    deployed: &mut Deployed,
) -> Vec<&'o Node> {
    let direct: Vec<_> = server
        .services()
        .into_iter()
        .filter_map(|service| {
            let written = referred(objects, workload, "Service", resources::name(service))?;
            Some(Way { service, written, ingress: written })
        })
        .collect();
    let mut routed = Vec::new();
    for ingress in
        objects.iter().filter(|object| OF_HTTP.iter().chain(&OF_TCP).any(|known| *known == kind(object)))
    {
        deployed.findings.extend(dead_end(server, workload, ingress));
        let reached = direct.iter().filter(|way| leads_to("", ingress, namespace(ingress), way.written));
        routed.extend(reached.map(|way| Way { ingress, ..*way }));
    }
    for way in direct.iter().chain(&routed) {
        deployed.take(&way.ingress.location.file, FileRole::KubernetesObjects);
    }
    let usable: Vec<_> = direct.into_iter().filter(|way| way.is_for_any_client()).collect();
    let is_exposed = |way: &&Way| matches!(way.written.text("spec.type"), Some("LoadBalancer" | "NodePort"));
    let from_outside: Vec<_> = if routed.is_empty() {
        usable.iter().filter(is_exposed).collect()
    } else {
        routed.iter().filter(|way| way.is_for_any_client()).collect()
    };
    let clients = server.clients();
    let is_used = |way: &&Way| {
        clients.iter().any(|client| client.object.kind == "Deployment" && client.service == way.service)
    };
    let inside = usable.iter().filter(|way| !is_headless(way.service));
    let of_all = choose(server, inside.collect()).unwrap_or_default();
    let of_clients = choose(server, usable.iter().filter(is_used).collect());
    deployed.facts.leader_service =
        from_outside.iter().copied().chain(&usable).find_map(|way| way.leader_service(server));
    deployed.facts.route = match choose(server, from_outside) {
        Some(route) => {
            if route.value() == Some(&Route::Leader)
                && of_clients.is_some_and(|inside| inside.value() != route.value())
            {
                let sentence = "The drills use the leader's service, as clients from outside do. \
                                The injector or another client inside uses the service of all servers.";
                deployed.assumptions.push(sentence.into());
            }
            route
        }
        None if of_all.is_known() => of_all,
        None => of_clients.unwrap_or(of_all).value().map_or(Fact::Unknown, |route| {
            Fact::guessed(route.clone(), "no ingress or load balancer shows which service clients use")
        }),
    };
    deployed.facts.pods = Some(pods(server, deployed.facts.route.value().cloned()));
    routed.iter().map(|way| way.ingress).collect()
}

fn pods(server: &Server, route: Option<Route>) -> Pods {
    let span = |seconds: i64| Span::from_secs(seconds.clamp(0, 86_400).unsigned_abs());
    let delay_s = server.container.readiness_probe.as_ref().and_then(|probe| probe.initial_delay_seconds);
    let sleep_s = server.pre_stop_sleep_s().unwrap_or(0);
    Pods {
        route,
        initial_delay: span(delay_s.unwrap_or(0).into()),
        pre_stop: span(sleep_s.min(server.grace_s())),
    }
}

/// The charts point their routes at the leader's service even if that is turned off.
fn dead_end(server: &Server, workload: &Node, ingress: &Node) -> Option<Finding> {
    let named = |suffix: &str| format!("{}{suffix}", server.name());
    let has = |suffix| server.service(&named(suffix)).is_some();
    let service = json!({ "metadata": { "name": named("-active"), "namespace": namespace(workload) } });
    let is_used = leads_to("", ingress, namespace(ingress), &Node::from_json(&service, &workload.location));
    if !is_used || !has("") || !has("-internal") || has("-active") {
        return None;
    }

    let what = "Clients are sent to the leader's service, which does not exist.";
    Some(
        Finding::of_harm(Code::NoListener, Harm::DoesNotStart, what)
            .at([ingress.location.clone()])
            .advising("Lead them to the service of all servers, or turn `server.service.active` on."),
    )
}

/// If the routes differ, one to all servers is chosen, because it can do more harm.
fn choose(server: &Server, ways: Vec<&Way>) -> Option<Fact<Route>> {
    let mut routes: Vec<_> = ways.into_iter().map(|way| way.route(server)).collect();
    let safety = |route: &Fact<Route>| match route.value() {
        Some(Route::Balanced { check, .. }) => u8::from(check.is_some()),
        _ => 2,
    };
    routes.sort_by_key(safety);
    let first = routes.first()?.clone();
    let is_clear = routes.iter().all(|other| safety(other) == safety(&first)) || server.replicas() == 1;
    Some(if is_clear {
        first
    } else {
        first.made_uncertain("clients may use another of the servers' services")
    })
}

/// Whether a part of a route, under this key, names the service as a backend.
fn leads_to(key: &str, node: &Node, own_namespace: Option<&str>, service: &Node) -> bool {
    let backend = match key {
        "service" | "services" | "backendRefs" | "to" => node.text("name"),
        "backend" => node.text("serviceName"),
        "destination" => node.text("host"),
        _ => None,
    };
    if let Some(backend) = backend {
        let mut labels = backend.split('.');
        return labels.next() == Some(name(service))
            && may_be_in(service, labels.next().or(node.text("namespace")).or(own_namespace));
    }
    node.items().iter().any(|item| leads_to(key, item, own_namespace, service))
        || node.entries().iter().any(|(key, child)| leads_to(key, child, own_namespace, service))
}

/// The server's parameters are switches and statuses. Any other may be a secret.
fn with_known_parameters(request: &str) -> String {
    let Some((path, query)) = request.split_once('?') else { return request.to_owned() };
    let is_known = |pair: &&str| {
        pair.split('=').next().is_some_and(|name| name.ends_with("ok") || name.ends_with("code"))
    };
    let known = query.split('&').filter(is_known).collect::<Vec<_>>().join("&");
    format!("{path}?{known}").trim_end_matches('?').to_owned()
}

impl Way<'_> {
    fn is_for_any_client(&self) -> bool {
        active_selector(self.service).is_none_or(|(_, value)| value == "true")
            && !selector_of(self.service).contains_key("statefulset.kubernetes.io/pod-name")
    }

    fn leader_service(&self, server: &Server) -> Option<LeaderService> {
        active_selector(self.service).filter(|(label, _)| !server.pod_labels().contains_key(*label))?;
        let readiness = self.readiness(server).map(|probe| self.check(server, probe, None));
        Some(LeaderService { readiness, balances_requests: self.balances_requests() })
    }

    fn readiness<'s>(&self, server: &'s Server) -> Option<&'s Probe> {
        if self.written.is_on(PUBLISHES) { None } else { server.container.readiness_probe.as_ref() }
    }

    fn balances_requests(&self) -> bool {
        OF_HTTP.contains(&kind(self.ingress)) && !self.ingress.mentions("passthrough")
    }

    fn route(&self, server: &Server) -> Fact<Route> {
        let location = self.ingress.location_of("spec.type");
        if self.leader_service(server).is_some() {
            return Fact::Read(Route::Leader, location);
        }
        let probe = self.readiness(server);
        let path =
            probe.and_then(|probe| equivalent_request(server, probe)).filter(|path| !is_unevaluated(path));
        let name = match kind(self.ingress) {
            "Service" => "a Kubernetes service",
            "Ingress" => "a Kubernetes ingress",
            "Route" => "an OpenShift route",
            _ => "a Kubernetes gateway",
        };
        let check = probe.map(|probe| self.check(server, probe, path.as_deref()));
        let route = Fact::Read(Route::Balanced { name: name.into(), check }, location);
        let mut annotations =
            [self.ingress, self.written].into_iter().filter_map(|object| object.at("metadata.annotations"));
        if annotations.any(|all| OWN_CHECKS.iter().any(|word| all.mentions(word))) {
            route.made_uncertain("annotations give the cloud's balancer a health check of its own")
        } else if probe.is_some() && path.is_none() {
            route.made_uncertain("the readiness probe is not understood")
        } else if self.written.text(PUBLISHES).is_some_and(is_unevaluated) {
            route.made_uncertain("`publishNotReadyAddresses` could not be evaluated")
        } else {
            route
        }
    }

    fn check(&self, server: &Server, probe: &Probe, path: Option<&str>) -> HealthCheck {
        let or_default =
            |set: Option<i32>, default| set.filter(|number| *number > 0).map_or(default, i32::unsigned_abs);
        let by_probe = probe.http_get.as_ref().map(|request| request.scheme.as_deref() == Some("HTTPS"));
        // A probe may have a listener of its own. Where it does not fit its listener, a rule says so.
        let has_tls = server.has_tls_on(server.port()).or(by_probe).unwrap_or(server.is_tls());
        let (protocol, path) = match path.unwrap_or("/v1/sys/health?standbyok=true") {
            _ if probe.tcp_socket.is_some() => (CheckProtocol::Tcp, ""),
            path if has_tls => (CheckProtocol::Https, path),
            path => (CheckProtocol::Http, path),
        };
        HealthCheck {
            protocol,
            path: with_known_parameters(path),
            statuses: vec![200..=399],
            interval: Span::from_secs(or_default(probe.period_seconds, 10).into()),
            timeout: Span::from_secs(or_default(probe.timeout_seconds, 1).into()),
            unhealthy_after: or_default(probe.failure_threshold, 3),
            healthy_after: or_default(probe.success_threshold, 1),
            fails_open: false,
            closes_connections: self.balances_requests(),
        }
    }
}
