//! Whether the listener, the probes and the clients agree on TLS, and whether its files are there.

use crate::kubecheck::check::finding::{Checked, Code, Fix, Severity};
use crate::kubecheck::check::process::environment::is_hidden;
use crate::kubecheck::check::server::Server;
use crate::kubecheck::resources::items;
use k8s_openapi::api::apps::v1::Deployment;
use vaultquake_input::configcheck::{Address, Harm};

pub fn schemes(server: &Server, checked: &mut Checked) {
    let differs = |port: Option<u16>, scheme: &str| {
        port.and_then(|port| server.has_tls_on(port)) == Some(!scheme.eq_ignore_ascii_case("https"))
    };
    let differs_at =
        |address: &Address| address.scheme.as_ref().is_some_and(|scheme| differs(address.port, scheme));
    let mut wrong = Vec::new();
    let mut severity = Severity::Warning;
    for (name, probe) in server.probes() {
        let by_request = probe.http_get.as_ref().is_some_and(|get| {
            differs(server.port_number(&get.port), get.scheme.as_deref().unwrap_or("http"))
        });
        if by_request || server.status_address(probe).is_some_and(|address| differs_at(&address)) {
            wrong.push(format!("the {name}"));
            severity = Severity::Error;
        }
    }
    // The charts install an injector whether or not anybody uses it.
    let harm = if wrong.is_empty() { Harm::LessReserve } else { Harm::DoesNotStart };
    server.has_read::<Deployment>("whether the injector and other clients agree on TLS", checked);
    for client in server.clients() {
        let ports = client.service.spec.iter().flat_map(|spec| items(&spec.ports));
        let port = ports.into_iter().find(|port| Some(port.port) == client.address.port.map(i32::from));
        let target = port.and_then(|port| {
            port.target_port.as_ref().map_or(client.address.port, |it| server.port_number(it))
        });
        if client.address.scheme.as_ref().is_some_and(|scheme| differs(target, scheme)) {
            wrong.push(format!("the {} {}", client.object.kind, client.object.name));
            severity = Severity::Error;
        }
    }
    // Any other address may be that of a load balancer that ends TLS.
    let advertised = server.process.variable("API_ADDR").and_then(Address::parse).filter(|it| {
        server.process.environment.get("POD_IP") == Some(&it.host)
            || it.host.contains(server.headless_service())
    });
    if advertised.is_some_and(|address| differs_at(&address)) {
        wrong.push("the address in redirects".to_owned());
    }
    let (false, Some(has_tls)) = (wrong.is_empty(), server.has_tls_on(server.port())) else { return };
    let (listener, scheme) = if has_tls { ("TLS", "http") } else { ("no TLS", "https") };
    // The charts name the port by their switch.
    let is_by_switch = items(&server.container.ports).iter().any(|port| port.name.as_deref() == Some(scheme));
    let fix = match (is_by_switch, has_tls) {
        (true, true) => Fix::set("global.tlsDisable", false),
        (true, false) => Fix::set("global.tlsDisable", true)
            .advise("or, if you meant to have TLS, give the listener a certificate and remove `tls_disable`"),
        (false, _) => Fix::by_hand(format!(
            "replace {scheme}:// in the addresses that you have set, such as in server.extraEnvironmentVars \
             and server.ha.apiAddr"
        )),
    };
    let what = format!("Requests fail for {}", wrong.join(", "));
    let finding = checked.add(severity, Code::TlsMismatch, server.set, what);
    finding.harm = harm;
    finding
        .reason(
            "a listener speaks either TLS or plain HTTP; a pod whose probe fails never becomes ready, or is \
             restarted",
        )
        .seen(format!("the listener has {listener}, and they use {scheme}"))
        .fix(fix);
}

pub fn files(server: &Server, checked: &mut Checked) {
    let listeners = server.config.all("listener").filter(|it| it.is_on("tls_disable") == Some(false));
    let of_listeners = listeners.flat_map(|it| ["tls_cert_file", "tls_key_file"].map(|key| it.get(key)));
    let of_joins = server.config.all("retry_join").flat_map(|it| {
        ["leader_ca_cert_file", "leader_client_cert_file", "leader_client_key_file"].map(|key| it.get(key))
    });
    let lacks = |path: &str| !is_hidden(path) && server.process.lacks(path);
    let mut report = |what: &str, missing: Vec<String>| {
        if !missing.is_empty() {
            checked
                .error(Code::FileNotMounted, server.set, what)
                .reason("a file of TLS is on none of the container's volumes")
                .seen(missing.join(", "))
                .fix(Fix::by_hand(
                    "correct the path, or mount the Secret there with server.volumes and server.volumeMounts",
                ));
        }
    };
    for (what, settings) in [
        ("The server does not start", of_listeners.flatten().collect::<Vec<_>>()),
        ("A server that has yet to join does not start", of_joins.flatten().collect()),
    ] {
        let missing = settings.into_iter().filter(|it| it.text().is_some_and(|path| lacks(&path)));
        report(what, missing.map(|it| format!("`{}` in {}", it.key, it.at)).collect());
    }
    let runs_status = server.probes().any(|(_, probe)| server.status_address(probe).is_some());
    let ca = server.process.variable("CACERT").filter(|path| runs_status && lacks(path));
    report(
        "The probe that runs `status` never passes",
        ca.map(|path| format!("the CA file {path} of its variables")).into_iter().collect(),
    );
}
