//! What the pods' template says about their zones. `kube check` and an assessment both judge by it.

use super::server::Server;
use crate::kubecheck::resources::items;
use k8s_openapi::api::core::v1::NodeSelectorTerm;
use std::collections::BTreeSet;

const ZONE_LABELS: [&str; 2] = ["topology.kubernetes.io/zone", "failure-domain.beta.kubernetes.io/zone"];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Zones {
    /// This field of the pod allows only one zone, or two.
    Limited {
        count: u8,
        field: &'static str,
    },
    /// An anti-affinity gives each pod its own.
    OneEach,
    /// A constraint spreads the pods over as many as the cluster has.
    Spread {
        is_required: bool,
    },
    Open,
}

impl Server<'_> {
    pub fn zones(&self) -> Zones {
        let pod = self.pod_spec();
        let is_by_zone =
            |label: &str, selector| ZONE_LABELS.contains(&label) && self.is_selected_by(selector);
        let apart = pod.affinity.iter().filter_map(|affinity| affinity.pod_anti_affinity.as_ref());
        let mut required =
            apart.flat_map(|rules| items(&rules.required_during_scheduling_ignored_during_execution));
        let spread = items(&pod.topology_spread_constraints).iter();
        let spread = spread.filter(|rule| is_by_zone(&rule.topology_key, &rule.label_selector));
        if pod.node_selector.iter().flatten().any(|(label, _)| ZONE_LABELS.contains(&label.as_str())) {
            Zones::Limited { count: 1, field: "nodeSelector" }
        } else if let Some(count @ 1..=2) = self.count_allowed_zones() {
            Zones::Limited { count, field: "affinity.nodeAffinity" }
        } else if required.any(|rule| is_by_zone(&rule.topology_key, &rule.label_selector)) {
            Zones::OneEach
        } else {
            let is_required = spread.map(|rule| rule.when_unsatisfiable != "ScheduleAnyway").max();
            is_required.map_or(Zones::Open, |is_required| Zones::Spread { is_required })
        }
    }

    /// A node needs to fit only one term, so each term must list its zones.
    fn count_allowed_zones(&self) -> Option<u8> {
        let affinity = self.pod_spec().affinity.as_ref()?.node_affinity.as_ref()?;
        let required = affinity.required_during_scheduling_ignored_during_execution.as_ref()?;
        let lists: Vec<_> = required.node_selector_terms.iter().map(listed_zones).collect::<Option<_>>()?;
        lists.into_iter().flatten().collect::<BTreeSet<_>>().len().try_into().ok()
    }
}

/// `None` also if a placeholder may stand for several zones.
fn listed_zones(term: &NodeSelectorTerm) -> Option<&[String]> {
    let mut rules = items(&term.match_expressions).iter();
    let zones = items(&rules.find(|rule| ZONE_LABELS.contains(&&*rule.key) && rule.operator == "In")?.values);
    if zones.iter().any(|zone| zone.contains('{')) { None } else { Some(zones) }
}
