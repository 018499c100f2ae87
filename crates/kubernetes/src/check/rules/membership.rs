//! Whether the servers can form a cluster that survives the loss of one.

use crate::check::finding::{Checked, Code, Severity};
use crate::check::mend::{Change, Edit, Mend};
use crate::check::process::Process;
use crate::check::process::environment::is_hidden;
use crate::check::server::{Election, Parsed, Server};
use crate::resources::{items, name, selects};
use k8s_openapi::api::networking::v1::{NetworkPolicy, NetworkPolicyPort};
use vaultquake_configcheck::{Address, Config, Setting};

const NEW_STORE: &str =
    "another storage begins empty: move the data with `operator migrate`, and keep your seal";

pub fn replicas(server: &Server, checked: &mut Checked) {
    let (replicas, election) = (server.replicas(), server.election());
    let seen = format!("StatefulSet {}: replicas {replicas}", server.name());
    if let (Election::None, 2.., Some(storage)) = (election, replicas, server.config.last("storage")) {
        let text =
            "set `ha_enabled = \"true\"` if this storage has that option, or add an `ha_storage`".to_owned();
        return checked
            .add(
                Severity::Outage,
                Code::NoLeaderElection,
                server.holder_of(storage.at.path),
                "Every server is active, and they disagree about the data",
            )
            .why("this storage elects no leader, and each server trusts its own cache or store")
            .seen(format!("{seen}, and the storage in {}", storage.at))
            .mend(
                server
                    .configure(storage.at.path, Edit::Described { line: Some(storage.at.line), text })
                    .advise("until then, run one replica"),
            );
    }
    let (why, enough) = match election {
        Election::Raft => (
            "Raft needs more than half of its voters, so only three or more servers survive the loss of one",
            3,
        ),
        _ => ("there is no second server that could take over", 2),
    };
    if replicas >= enough {
        if election == Election::Unknown && replicas == 2 {
            checked.unknown.push("whether two servers are enough, which depends on the storage".to_owned());
        }
        return;
    }
    let mend = match election {
        Election::Raft | Election::Lock if server.is_chart_ha() => Mend::set("server.ha.replicas", enough),
        Election::Raft => Mend::by_hand(
            "copy your whole configuration to server.ha.raft.config, and only then enable server.ha and server.ha.raft, which read that key",
        ),
        Election::Lock => Mend::by_hand(
            "copy your whole configuration to server.ha.config, and only then enable server.ha, which reads that key",
        ),
        _ => {
            Mend::by_hand("more servers need a storage that elects a leader, such as Raft").advise(NEW_STORE)
        }
    };
    checked
        .add(Severity::Outage, Code::TooFewReplicas, server.set, "Every restart of a pod is an outage")
        .why(why)
        .seen(seen)
        .mend(mend);
}

/// Raft tells its members apart by their ids, and reaches them at their cluster addresses.
pub fn identity(server: &Server, checked: &mut Checked) {
    let Some(raft) = server.config.raft().filter(|_| server.replicas() > 1) else { return };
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
    let second = Process::of(server, 1);
    let ([id, address], [second_id, second_address]) =
        (of(server.process, &server.config), of(&second, &Parsed::of(server, &second).config()));
    let mut report = |seen: String, mend: Mend| {
        checked
            .add(Severity::Outage, Code::SameIdentity, server.set, "The servers cannot form a cluster")
            .why("Raft takes servers with the same id or address for one")
            .seen(seen)
            .mend(mend);
    };
    if id.is_some() && id == second_id {
        let advice = "a server that has data under another id must join anew";
        report(
            format!("every pod has the same `node_id` ({})", raft.at),
            Mend::set("server.ha.raft.setNodeId", true).advise(advice),
        );
    }
    if address.is_some() && address == second_address {
        let own = format!("https://$(HOSTNAME).{}:8201", server.headless_service());
        report("every pod has the same cluster address".to_owned(), Mend::set("server.ha.clusterAddr", own));
    }
}

/// Addresses that were copied from a release of another name.
pub fn joins(server: &Server, checked: &mut Checked) {
    let joins: Vec<_> = server.config.all("retry_join").collect();
    let is_stray = |address: Address| {
        let mut parts = address.host.split('.');
        let (pod, service, namespace) =
            (parts.next().unwrap_or_default(), parts.next().unwrap_or_default(), parts.next());
        let is_here = namespace.is_none_or(|namespace| namespace == server.namespace());
        let is_own = service == server.headless_service();
        is_here
            && if is_own {
                !server.pod_names().iter().any(|it| it == pod)
            } else {
                service.ends_with("-internal") && server.service(service).is_none()
            }
    };
    let all_stray =
        joins.iter().all(|join| join.get("leader_api_addr").and_then(Address::of).is_some_and(is_stray));
    let (Some(first), true, 2..) = (joins.first(), all_stray, server.replicas()) else { return };
    let own = format!("{}.{}", server.pod_names()[0], server.headless_service());
    let text = format!("name the pods of this release in each `leader_api_addr`, such as {own}");
    checked
        .add(
            Severity::Risk,
            Code::JoinNamesNoPod,
            server.holder_of(first.at.path),
            "A new pod, or one that has lost its volume, never joins",
        )
        .why("no `retry_join` names a pod that exists; their names depend on the name of the release")
        .seen(format!("{}, and the first pod is {own}", first.at))
        .mend(server.configure(first.at.path, Edit::Described { line: Some(first.at.line), text }));
}

/// Only the ports of network policies are judged, not their peers.
pub fn cluster_port(server: &Server, checked: &mut Checked) {
    let address = server.process.variable("CLUSTER_ADDR").and_then(Address::parse);
    let Some(port) = address
        .and_then(|it| it.port)
        .filter(|_| server.replicas() > 1 && server.election() == Election::Raft)
    else {
        return;
    };
    if !server.has_read::<NetworkPolicy>("whether the servers may reach each other", checked) {
        return;
    }
    let limiting = server.near(&server.resources.network_policies).filter_map(|policy| {
        let spec = policy.spec.as_ref()?;
        let types = items(&spec.policy_types);
        let selector = spec.pod_selector.clone().unwrap_or_default();
        ((types.is_empty() || types.iter().any(|it| it == "Ingress"))
            && selects(&selector, server.pod_labels()))
        .then_some((policy, spec))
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
    let mend = match name(*policy) == server.name() {
        true => Mend::default().and(Change::Append { key: "server.networkPolicy.ingress".into(), item }),
        false => Mend::by_hand(format!("allow this ingress to the servers: {item}")),
    };
    checked
        .add(
            Severity::Outage,
            Code::ClusterPortDenied,
            *policy,
            "The servers cannot reach each other, if the network plugin enforces policies",
        )
        .why("Raft and forwarded requests use the cluster port")
        .seen(format!(
            "the NetworkPolicy {} limits their ingress, and none that was read allows port {port}",
            name(*policy)
        ))
        .mend(mend);
}
