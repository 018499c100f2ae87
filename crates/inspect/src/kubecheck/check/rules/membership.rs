//! Whether the servers can form a cluster that survives the loss of one.

use crate::kubecheck::check::finding::{Change, Checked, Code, Fix};
use crate::kubecheck::check::process::Process;
use crate::kubecheck::check::process::environment::is_hidden;
use crate::kubecheck::check::server::{Election, Parsed, Server};
use crate::kubecheck::resources::{items, name, selects};
use k8s_openapi::api::core::v1::Service;
use k8s_openapi::api::networking::v1::{NetworkPolicy, NetworkPolicyPort};
use vaultquake_input::configcheck::{Address, Config, Setting, Stanza};

const NEW_STORE: &str =
    "another storage begins empty: move the data with `operator migrate`, and keep your seal";

pub fn replicas(server: &Server, checked: &mut Checked) {
    let replicas = server.replicas();
    let election = server.election();
    let seen = format!("StatefulSet {}: replicas {replicas}", server.name());
    if let (Election::None, 2.., Some(storage)) = (election, replicas, server.config.last("storage")) {
        let text =
            "set `ha_enabled = \"true\"` if this storage has that option, or add an `ha_storage`".to_owned();
        return checked
            .error(
                Code::NoLeaderElection,
                server.holder_of(storage.at.path),
                "Every server is active, and they disagree about the data",
            )
            .reason("this storage elects no leader, and each server trusts its own cache or store")
            .seen(format!("{seen}, and the storage in {}", storage.at))
            .fix(
                server
                    .edit_at(storage.at, text)
                    .advise("until then, run one replica, after a backup of what each has stored"),
            );
    }
    let (reason, enough) = match election {
        Election::Raft => (
            "Raft needs more than half of its voters, so only three or more servers survive the loss of one",
            3,
        ),
        _ => ("there is no second server that could take over", 2),
    };
    if replicas >= enough {
        if election == Election::Unknown && replicas == 2 {
            checked.cannot_see("whether two servers are enough, which depends on the storage");
        }
        return;
    }
    let fix = match election {
        Election::Raft if server.is_chart_ha() => Fix::set("server.ha.replicas", enough)
            .advise("each new server needs a node of its own, and must join and be unsealed"),
        Election::Lock if server.is_chart_ha() => Fix::set("server.ha.replicas", enough),
        Election::Raft => Fix::by_hand(
            "copy your whole configuration to server.ha.raft.config, and only then enable server.ha and \
             server.ha.raft, which read that key",
        ),
        Election::Lock => Fix::by_hand(
            "copy your whole configuration to server.ha.config, and only then enable server.ha, which reads \
             that key",
        ),
        _ => Fix::by_hand("more servers need a storage that elects a leader, such as Raft").advise(NEW_STORE),
    };
    checked
        .error(Code::TooFewReplicas, server.set, "Every restart of a pod is an outage")
        .reason(reason)
        .seen(seen)
        .fix(fix);
}

/// Raft tells its members apart by their ids, and reaches them at their cluster addresses.
pub fn identity(server: &Server, checked: &mut Checked) {
    if server.replicas() <= 1 {
        return;
    }
    let Some(raft) = server.config.raft() else { return };
    let of = |process: &Process, config: &Config| {
        let value = |variable: &str, setting: Option<Setting>| {
            process
                .variable(variable)
                .map(str::to_owned)
                .or_else(|| setting?.text())
                .filter(|it| !is_hidden(it))
        };
        [
            value("RAFT_NODE_ID", config.raft().and_then(|it| it.get("node_id"))),
            value("CLUSTER_ADDR", config.get("cluster_addr")),
        ]
    };
    let second = Process::new(server, 1);
    let [id, address] = of(server.process, &server.config);
    let [second_id, second_address] = of(&second, &Parsed::new(server, &second).config());
    let mut report = |seen: String, fix: Fix| {
        checked
            .error(Code::SameIdentity, server.set, "The servers cannot form a cluster")
            .reason("Raft takes servers with the same id or address for one")
            .seen(seen)
            .fix(fix);
    };
    if id.is_some() && id == second_id {
        let advice = "save a snapshot first: a server that has data under another id must join anew, \
                      and the only voter must be recovered with peers.json";
        report(
            format!("every pod has the same `node_id` ({})", raft.at),
            Fix::set("server.ha.raft.setNodeId", true).advise(advice),
        );
    }
    if address.is_some() && address == second_address {
        let address = format!("https://$(HOSTNAME).{}:8201", server.headless_service());
        report(
            "every pod has the same cluster address".to_owned(),
            Fix::set("server.ha.clusterAddr", address).advise(
                "Raft keeps the old address of a member, until it joins anew or peers.json replaces it",
            ),
        );
    }
}

/// Whether an address names a pod or a service of the charts that does not exist. `None` for one in another
/// namespace.
fn is_stray(server: &Server, address: &Address) -> Option<bool> {
    let labels: Vec<&str> = address.host.split('.').collect();
    let is_of_chart = |name: &str| name == server.headless_service() || name.ends_with("-internal");
    let (pod, service, rest) = match labels[..] {
        [pod, service, ref rest @ ..] if is_of_chart(service) => (Some(pod), service, rest),
        [service, ref rest @ ..] if is_of_chart(service) || service.ends_with("-active") => {
            (None, service, rest)
        }
        _ => return Some(false),
    };
    let is_own = service == server.headless_service();
    match rest {
        [] => {}
        [namespace, ..] if *namespace == server.namespace() => {}
        // `helm template` writes `default` unless it is given another.
        [_, "svc", ..] => {
            return if is_own && (server.resources.is_live || server.namespace() != "default") {
                Some(true)
            } else {
                None
            };
        }
        _ => return Some(false),
    }
    Some(if is_own {
        pod.is_some_and(|pod| !server.pod_names().iter().any(|it| it == pod))
    } else {
        server.resources.knows::<Service>() && server.service(service).is_none()
    })
}

/// Addresses that were copied from a release with another name or namespace.
pub fn joins(server: &Server, checked: &mut Checked) {
    let joins: Vec<_> = server.config.all("retry_join").collect();
    let addresses = joins.iter().map(|join| join.get("leader_api_addr").and_then(Address::from_setting));
    let stray: Vec<_> = addresses.map(|it| it.map_or(Some(false), |it| is_stray(server, &it))).collect();
    let (Some(first), false, 2..) = (joins.first(), stray.contains(&Some(false)), server.replicas()) else {
        return;
    };
    if stray.contains(&None) {
        let namespace = server.namespace();
        return checked.cannot_see(format!(
            "whether a new pod joins: no `retry_join` names a server in the namespace {namespace}"
        ));
    }
    let address = format!("{}.{}", server.pod_names()[0], server.headless_service());
    let text = format!("name the pods of this release in each `leader_api_addr`, such as {address}");
    checked
        .warn(
            Code::JoinNamesNoPod,
            server.holder_of(first.at.path),
            "A new pod, or one that has lost its volume, never joins",
        )
        .reason(
            "no `retry_join` names one of these pods; their names depend on the name and the namespace of \
             the release",
        )
        .seen(format!("{}, and the first pod is {address} in the namespace {}", first.at, server.namespace()))
        .fix(server.edit_at(first.at, text));
}

/// Whether a listener is at the address that each server tells the others. Any other host than its pod may
/// map ports.
pub fn cluster_listener(server: &Server, checked: &mut Checked) {
    let is_own_pod = |it: &Address| {
        server.process.environment.get("POD_IP") == Some(&it.host)
            || it.host.split('.').nth(1) == Some(server.headless_service())
    };
    let advertised = server.process.variable("CLUSTER_ADDR").and_then(Address::parse).filter(is_own_pod);
    // A server that no client reaches has a finding of its own.
    let serves = server
        .listeners_on(server.port())
        .into_iter()
        .filter_map(Address::of_listener)
        .any(|it| !it.is_loopback());
    let is_decided = serves && server.is_config_complete() && server.pod_spec().containers.len() == 1;
    let (Some(port), true, 2.., Election::Raft) =
        (advertised.and_then(|it| it.port), is_decided, server.replicas(), server.election())
    else {
        return;
    };
    // Without `cluster_address`, it is the port after that of the API.
    let may_be_open = |listener: &Stanza| {
        let (address, wanted) = match listener.get("cluster_address") {
            Some(setting) => (Address::from_setting(setting), port),
            None => (Address::of_listener(listener), port.saturating_sub(1)),
        };
        address.is_none_or(|it| it.port == Some(wanted) && !it.is_loopback())
    };
    let listeners: Vec<_> = server.config.all("listener").filter(|it| it.is("tcp")).collect();
    let (Some(last), false) = (listeners.last(), listeners.iter().any(|it| may_be_open(it))) else { return };
    let text = format!("let a listener have `cluster_address = \"[::]:{port}\"`");
    checked
        .error(Code::NoListener, server.holder_of(last.at.path), "The servers cannot form a cluster")
        .reason("no listener is on the port of Raft, or only on loopback")
        .seen(format!("{}, and the servers tell each other port {port}", last.at))
        .fix(server.edit_at(last.at, text));
}

/// Only the ports of network policies are judged, not their peers.
pub fn cluster_port(server: &Server, checked: &mut Checked) {
    let address = server.process.variable("CLUSTER_ADDR").and_then(Address::parse);
    if server.replicas() <= 1 || server.election() != Election::Raft {
        return;
    }
    let Some(port) = address.and_then(|it| it.port) else {
        return;
    };
    if !server.has_read::<NetworkPolicy>("whether the servers may reach each other", checked) {
        return;
    }
    let limiting = server.near(&server.resources.network_policies).filter_map(|policy| {
        let spec = policy.spec.as_ref()?;
        let types = items(&spec.policy_types);
        let selector = spec.pod_selector.clone().unwrap_or_default();
        if (types.is_empty() || types.iter().any(|it| it == "Ingress"))
            && selects(&selector, server.pod_labels())
        {
            Some((policy, spec))
        } else {
            None
        }
    });
    let limiting: Vec<_> = limiting.collect();
    let covers = |allowed: &NetworkPolicyPort| {
        let first = allowed.port.as_ref().map(|it| server.port_number(it));
        first.is_none_or(|first| {
            first.is_some_and(|first| first == port || first < port && allowed.end_port >= Some(port.into()))
        })
    };
    let mut rules = limiting.iter().flat_map(|(_, spec)| items(&spec.ingress));
    let is_open = rules.any(|rule| items(&rule.ports).is_empty() || items(&rule.ports).iter().any(covers));
    let (Some((policy, _)), false) = (limiting.first(), is_open) else { return };
    let item = serde_json::json!({ "from": [{ "podSelector": server.spec.selector }], "ports": [{ "port": port, "protocol": "TCP" }] });
    let fix = if name(*policy) == server.name() {
        Fix::default().and(Change::Append { key: "server.networkPolicy.ingress".into(), item })
    } else {
        Fix::by_hand(format!("allow this ingress to the servers: {item}"))
    };
    checked
        .error(
            Code::ClusterPortDenied,
            *policy,
            "The servers cannot reach each other, if the network plugin enforces policies",
        )
        .reason("Raft and forwarded requests use the cluster port")
        .seen(format!(
            "the NetworkPolicy {} limits their ingress, and none that was read allows port {port}",
            name(*policy)
        ))
        .fix(fix);
}
