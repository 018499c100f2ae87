//! On which nodes and in which zones the pods and their volumes are.

use crate::kubecheck::check::finding::{Checked, Code, Fix, Severity};
use crate::kubecheck::check::server::{Election, Server};
use crate::kubecheck::check::zones::Zones;
use crate::kubecheck::resources::{fulfils, items, labels, name, named, node_of};
use k8s_openapi::api::core::v1::{
    Node, NodeSelectorTerm, PersistentVolume, PersistentVolumeClaim, PodAffinityTerm,
};
use serde_json::json;

const HOSTNAME: &str = "kubernetes.io/hostname";

pub fn anti_affinity(server: &Server, checked: &mut Checked) {
    if server.replicas() < 2 {
        return;
    }
    let spec = server.pod_spec();
    let mut affinity = spec.affinity.clone().unwrap_or_default();
    let required = affinity
        .pod_anti_affinity
        .get_or_insert_default()
        .required_during_scheduling_ignored_during_execution
        .get_or_insert_default();
    let is_of_namespace = |rule: &PodAffinityTerm| {
        let named = items(&rule.namespaces);
        named.is_empty()
            || rule.namespace_selector.is_some()
            || server.set.metadata.namespace.as_ref().is_none_or(|namespace| named.contains(namespace))
    };
    let by_rule =
        required.iter().any(|rule| server.is_selected_by(&rule.label_selector) && is_of_namespace(rule));
    let mut spread = items(&spec.topology_spread_constraints).iter();
    let most_on_a_node = match server.election() {
        Election::Raft => ((server.replicas() - 1) / 2).max(1),
        _ => server.replicas() - 1,
    };
    let by_spread = spread.any(|rule| {
        rule.when_unsatisfiable != "ScheduleAnyway"
            && server.is_selected_by(&rule.label_selector)
            && u64::try_from(rule.max_skew).is_ok_and(|skew| skew <= most_on_a_node)
    });
    let nodes: Vec<&str> = server.pods().into_iter().filter_map(node_of).collect();
    let shared =
        nodes.iter().find(|node| nodes.iter().filter(|other| other == node).count() as u64 > most_on_a_node);
    if !by_rule && (!by_spread || shared.is_some()) {
        let label_selector = Some(server.spec.selector.clone());
        required.push(PodAffinityTerm {
            topology_key: HOSTNAME.to_owned(),
            label_selector,
            ..PodAffinityTerm::default()
        });
        let (severity, seen) = match shared {
            Some(node) => (Severity::Error, format!("several pods are on the node {node}")),
            None => {
                (Severity::Warning, format!("the pods of {} have no required anti-affinity", server.name()))
            }
        };
        let lost = if server.election() == Election::Raft { "the majority" } else { "every server" };
        // The value may be a string, which Helm replaces whole, so the fix repeats the user's own rules.
        return checked
            .add(
                severity,
                Code::NoAntiAffinity,
                server.set,
                format!("The loss of one node can take {lost} away"),
            )
            .reason("nothing keeps two servers off the same node")
            .seen(seen)
            .fix(
                Fix::set("server.affinity", json!(affinity))
                    .advise(format!("this needs {} nodes that can mount the volumes", server.replicas())),
            );
    }
    let is_usable = |node: &&Node| node.spec.as_ref().is_none_or(|spec| spec.unschedulable != Some(true));
    let nodes = server.resources.nodes.iter().filter(is_usable).count() as u64;
    if by_rule && nodes > 0 && nodes <= server.replicas() {
        checked
            .add(
                Severity::Note,
                Code::NoSpareNode,
                server.set,
                "The pod of a drained node waits until the node is back",
            )
            .reason(
                "every node already has a server, and two may not share one, so the cluster has no reserve \
                 in the meantime",
            )
            .seen(format!("{nodes} usable nodes for {} servers", server.replicas()))
            .fix(Fix::by_hand("add a node before you drain one"));
    }
}

pub fn zones(server: &Server, checked: &mut Checked) {
    const WHAT: &str = "whether the cluster survives the loss of a zone";
    let replicas = server.replicas();
    let needed = match server.election() {
        Election::Raft | Election::Unknown => replicas / 2 + 1,
        Election::Lock | Election::None => 1,
    };
    if replicas <= needed {
        return;
    }
    match server.zones() {
        Zones::Limited { count, field } if replicas - replicas.div_ceil(count.into()) < needed => checked
            .warn(Code::ZoneHoldsMajority, server.set, "The loss of one zone stops the cluster")
            .reason(format!("one zone holds {} of the {replicas} servers", replicas.div_ceil(count.into())))
            .seen(format!("{field} allows only {}", if count == 1 { "one zone" } else { "two zones" }))
            .fix(Fix::by_hand(
                "allow three zones of one region, and spread the pods over them; a volume usually stays in its \
                 zone, so move one server at a time",
            )),
        Zones::OneEach | Zones::Spread { is_required: true } => {}
        Zones::Spread { is_required: false } => {
            checked.cannot_see(format!("{WHAT}, because the pods only prefer different zones"))
        }
        Zones::Limited { .. } | Zones::Open => {
            checked.cannot_see(format!("{WHAT}, because nothing requires the pods to be in different zones"))
        }
    }
}

pub fn volumes(server: &Server, checked: &mut Checked) {
    const WHAT: &str = "whether volumes can follow their pods";
    let resources = server.resources;
    let templates = items(&server.spec.volume_claim_templates);
    if templates.is_empty()
        || !server.has_read::<PersistentVolumeClaim>(WHAT, checked)
        || !server.has_read::<PersistentVolume>(WHAT, checked)
    {
        return;
    }
    let names = templates
        .iter()
        .flat_map(|it| server.pod_names().into_iter().map(move |pod| format!("{}-{pod}", name(it))));
    let bound = names.filter_map(|claim| {
        let claim = named(server.near(&resources.claims), &claim)?;
        Some((name(claim), named(&resources.volumes, claim.spec.as_ref()?.volume_name.as_ref()?)?))
    });
    let mut bound: Vec<_> = bound.collect();
    if bound.is_empty() {
        return checked.cannot_see(format!("{WHAT}, which only a running cluster shows"));
    }
    bound.retain(|(_, volume)| is_stuck(volume, &resources.nodes));
    if !bound.is_empty() {
        checked
            .warn(Code::VolumeCannotFollow, server.set, "A pod whose node is lost cannot start elsewhere")
            .reason(
                "its volume exists on that node only, so the server is away until the node is back or \
                 somebody deletes the claim",
            )
            .seen(format!(
                "{} can be used on one node only",
                bound.iter().map(|(claim, _)| *claim).collect::<Vec<_>>().join(", ")
            ))
            .fix(Fix::by_hand(
                "for new volumes, name a class that any node can mount in server.dataStorage.storageClass; \
                 they begin empty, so make a backup, and replace one at a time only among three or more \
                 Raft voters",
            ));
    }
}

/// Whether a volume can be used on one node only.
fn is_stuck(volume: &PersistentVolume, nodes: &[Node]) -> bool {
    let Some(spec) = &volume.spec else { return false };
    let Some(required) = spec.node_affinity.as_ref().and_then(|it| it.required.as_ref()) else {
        return spec.host_path.is_some();
    };
    let terms = &required.node_selector_terms;
    let by_host = terms
        .iter()
        .flat_map(|term| items(&term.match_expressions))
        .any(|it| it.key == HOSTNAME && items(&it.values).len() == 1);
    let fits = |node: &Node, term: &NodeSelectorTerm| {
        items(&term.match_expressions)
            .iter()
            .all(|it| fulfils(labels(node), &it.key, &it.operator, items(&it.values)))
    };
    by_host
        || nodes.len() > 1
            && nodes.iter().filter(|node| terms.iter().any(|term| fits(node, term))).count() == 1
}
