//! What clients of the services will notice.

use crate::kubecheck::check::finding::{Checked, Code, Fix, Severity};
use crate::kubecheck::check::server::{Election, Server};
use crate::kubecheck::installation::{active_selector, is_headless, selector_of};
use crate::kubecheck::resources::{items, name};
use k8s_openapi::api::batch::v1::CronJob;
use k8s_openapi::api::core::v1::Service;
use serde_json::json;
use vaultquake_input::configcheck::Address;
use vaultquake_model::Product;

/// The servers label their own pods, so the pod of a lost node keeps the label of the leader.
pub fn not_ready_addresses(server: &Server, checked: &mut Checked) {
    let mut published = server.services();
    if server.has_read::<Service>("what clients of the services get", checked) && published.is_empty() {
        checked.cannot_see("how clients reach the servers, because no service selects them");
    }
    // Servers find each other through the headless service, before they are ready. A client of one pod has no
    // other.
    published.retain(|service| {
        service.spec.as_ref().is_some_and(|spec| spec.publish_not_ready_addresses == Some(true))
            && !is_headless(service)
            && !selector_of(service).contains_key("statefulset.kubernetes.io/pod-name")
            && server.replicas() > 1
    });
    let key_of = |service: &Service| match name(service).strip_prefix(server.name()) {
        Some("" | "-active" | "-standby") => Some("server.service.publishNotReadyAddresses"),
        Some("-ui") => Some("ui.publishNotReadyAddresses"),
        _ => None,
    };
    let is_registered = server.config.last("service_registration").is_some_and(|it| it.is("kubernetes"));
    let may_label = is_registered || !server.is_config_complete();
    published.sort_by_key(|service| (key_of(service), name(*service)));
    for group in published.chunk_by(|a, b| key_of(a).is_some() && key_of(a) == key_of(b)) {
        let names = group.iter().map(|service| name(*service)).collect::<Vec<_>>().join(", ");
        let fix = match key_of(group[0]) {
            Some(key) => Fix::set(key, false),
            None => Fix::by_hand(format!("set publishNotReadyAddresses: false in the service {names}")),
        };
        let of_leader =
            group.iter().find(|service| active_selector(service).is_some_and(|(_, value)| value == "true"));
        let finding = match of_leader {
            Some(service) if may_label => checked
                .error(
                    Code::NotReadyAddresses,
                    *service,
                    "After the loss of the leader's node, clients are still sent to its dead pod",
                )
                .reason(
                    "the server itself labels its pod as active, and nobody removes the label of a dead \
                     one; about half of the writes then fail, for as long as the node is away",
                ),
            _ => checked
                .warn(
                    Code::NotReadyAddresses,
                    group[0],
                    format!("Clients of {names} are sent to sealed and dead pods"),
                )
                .reason("the service keeps pods that are not ready"),
        };
        let fix = match server.unseals_itself() {
            Some(true) => fix,
            _ => fix.advise(
                "whoever unseals a server must then reach it through its pod, not through this service",
            ),
        };
        finding.seen(format!("publishNotReadyAddresses: true in {names}")).fix(fix);
    }
}

/// Whether the API port of each service leads to a listener.
pub fn listeners(server: &Server, checked: &mut Checked) {
    // Without any listener, the configuration has a finding of its own.
    if !server.is_config_complete() {
        return;
    }
    let Some(any) = server.config.last("listener") else { return };
    let is_open = |port: u16| {
        server
            .listeners_on(port)
            .into_iter()
            .any(|it| Address::of_listener(it).is_none_or(|it| !it.is_loopback()))
    };
    let closed = server.services().into_iter().find_map(|service| {
        let ports = items(&service.spec.as_ref()?.ports);
        let api = ports.iter().find(|port| matches!(port.name.as_deref(), Some("http" | "https" | "api")))?;
        let port =
            api.target_port.as_ref().map_or(api.port.try_into().ok(), |port| server.port_number(port))?;
        if is_open(port) { None } else { Some((service, port)) }
    });
    let Some((service, port)) = closed else { return };
    if server.pod_spec().containers.len() > 1 {
        return checked
            .cannot_see(format!("whether a sidecar listens on port {port}, as the server does not"));
    }
    let text =
        format!("let a listener have `address = \"[::]:{port}\"`, or correct the targetPort of the service");
    checked
        .error(Code::NoListener, service, format!("Every client of the service {} is refused", name(service)))
        .reason("no listener is on its port, or only on loopback, which is the default of `address`")
        .seen(format!("{} leads to port {port} of the pods", name(service)))
        .fix(server.edit_at(any.at, text));
}

pub fn snapshot_jobs(server: &Server, checked: &mut Checked) {
    if server.election() != Election::Raft
        || !server.has_standbys()
        || !server.has_read::<CronJob>("whether snapshot jobs reach the leader", checked)
    {
        return;
    }
    for client in server.clients().into_iter().filter(|client| client.object.kind == "CronJob") {
        let container = client.container;
        let command = json!([container.command, container.args]).to_string();
        let is_snapshot_job = command.contains("snapshot save")
            || container.image.as_ref().is_some_and(|it| it.contains("snapshot-agent"));
        // A script of one's own may look for the leader.
        let finds_leader = command.contains("leader") || command.contains("-active");
        let leads_to_leader = active_selector(client.service)
            .is_some_and(|(label, value)| value == "true" && !server.pod_labels().contains_key(label));
        if !is_snapshot_job || finds_leader || leads_to_leader {
            continue;
        }
        let active = server.named_services().active.unwrap_or_else(|| "of the leader".to_owned());
        let advice = format!(
            "point {} of the job at the service {active}; OpenBao's chart does so itself since 0.23.5",
            client.variable
        );
        // With TLS, a redirect leads to the address of a pod, which certificates seldom have.
        let is_served = server.parsed.release.is_since(Product::OpenBao, [2, 7, 2])
            && !server.parsed.is_release_guessed
            && !server.is_tls();
        let (severity, effect, reason) = if is_served {
            (
                Severity::Note,
                "may fail",
                "the standbys of older releases give no snapshot; with 2.7.2 as server and client it works",
            )
        } else {
            (Severity::Warning, "fails", "only the leader gives a snapshot")
        };
        let what = format!("The job {} {effect} whenever it reaches a standby", client.object.name);
        checked
            .add(severity, Code::SnapshotFromStandby, client.object.clone(), what)
            .reason(reason)
            .seen(format!(
                "its {} is the service {}, which leads to standbys too",
                client.variable,
                name(client.service)
            ))
            .fix(Fix::by_hand(advice));
    }
}
