//! The way of the clients' requests in a drill: the user's balancer and clients, and stand-ins for what
//! cannot run here.

use super::BALANCER;
use super::given::GivenFile;
use crate::equipment::Equipment;
use serde_json::json;
use vaultquake_inspect::intake::{Client, Deployment};
use vaultquake_inspect::twin::{Ingress, following_the_leader};
use vaultquake_model as model;
use vaultquake_scenario::{Node, map};

/// Each client is a process in every drill.
const CLIENTS_MAX: usize = 3;

#[derive(Default)]
pub struct ClientRoute<'d> {
    pub description: String,
    /// The entry of `balancers`.
    pub balancer: Option<Node>,
    /// Whether the load goes through that balancer. A stand-in that only gives the clients an address carries
    /// none.
    pub has_ingress: bool,
    /// Each client with its entry of `clients`.
    pub clients: Vec<(&'d Client, Node)>,
    pub files: Vec<(String, String)>,
    pub given: Vec<GivenFile>,
    pub gaps: Vec<String>,
    pub assumptions: Vec<String>,
}

impl<'d> ClientRoute<'d> {
    pub fn new(deployment: &'d Deployment, equipment: &Equipment) -> Self {
        let mut route = Self { description: "to the leader".to_owned(), ..Self::default() };
        route.add_ingress(deployment, equipment);
        let nodes = deployment.facts.node_count();
        let needs_address = |client: &Client| nodes > 1 && !client.is_pinned_to_node;
        if route.balancer.is_none() && equipment.has_haproxy && deployment.clients.iter().any(needs_address) {
            route.add_stand_in(following_the_leader(nodes));
            route.assumptions.push("Agents and Proxies reach a new leader within a second.".to_owned());
        }
        for client in &deployment.clients {
            let file = client.source.file.display();
            if route.clients.len() == CLIENTS_MAX {
                route.gaps.push(format!(
                    "{file} was not tested, because a drill has at most {CLIENTS_MAX} clients. \
                     Assess it apart from the others."
                ));
            } else if needs_address(client) && route.balancer.is_none() {
                route.gaps.push(format!("{file} was not tested, because `haproxy` is not installed."));
            } else {
                route.add_client(client, needs_address(client));
            }
        }
        route
    }

    fn add_ingress(&mut self, deployment: &Deployment, equipment: &Equipment) {
        match Ingress::of(deployment, equipment) {
            Ingress::Direct => {}
            Ingress::AssumedService => {
                self.assumptions.push("The service of the leader follows a new one at once.".to_owned())
            }
            Ingress::Untested(gap) => self.gaps.push(gap),
            Ingress::UserSupplied { name, file, kind } => {
                self.add_balancer(
                    &name.to_lowercase(),
                    &file.name,
                    kind.file().and_then(|(_, section)| section),
                );
                self.given.push(*file);
                self.enter_through(name);
            }
            Ingress::StandIn { name, rule, text } => {
                self.add_stand_in(text);
                self.enter_through(&name);
                self.assumptions.push(format!("An HAProxy that {rule} stands in for {name}."));
            }
        }
    }

    fn enter_through(&mut self, name: &str) {
        self.description = format!("through {name}");
        self.has_ingress = true;
    }

    fn add_stand_in(&mut self, text: String) {
        self.add_balancer("haproxy", "files/stand-in.cfg", None);
        self.files.push(("files/stand-in.cfg".to_owned(), text));
    }

    fn add_balancer(&mut self, program: &str, file: &str, section: Option<&str>) {
        let entry = map! { "id" => BALANCER, "program" => program, "config" => file };
        self.balancer = Some(entry.with("section", Node::quoted(&json!(section))));
    }

    fn add_client(&mut self, client: &'d Client, uses_balancer: bool) {
        let route =
            if uses_balancer { model::Route::Service(BALANCER.to_owned()) } else { model::Route::Leader };
        let (entry, given) = super::client::entry(client, &route);
        self.clients.push((client, entry));
        self.given.extend(given);
        self.gaps.extend(client.files.uncertainties.iter().map(|uncertainty| {
            let file = client.source.file.display();
            format!(
                "{file} {uncertainty}. The drills assume that it exists: correct the name, or add what writes it."
            )
        }));
    }
}

#[cfg(test)]
mod tests {
    use crate::plan::Plan;
    use crate::testing::{HAPROXY, RAFT, equipped, variant, variant_on};
    use vaultquake_input::client_path::KubernetesService;
    use vaultquake_inspect::intake::Event;

    fn plan(route: &str) -> Plan {
        variant(&[RAFT, ("vaultquake.yaml", &format!("route: {route}"))]).plan
    }

    fn stand_in(check: &str) -> String {
        let plan = plan(&format!("{{ path: /v1/sys/health, interval: 9s, unhealthy_after: 4, {check} }}"));
        plan.files.into_iter().find(|(name, _)| name.ends_with("stand-in.cfg")).unwrap().1
    }

    #[test]
    fn the_stand_in_has_the_stated_check() {
        for (key, line) in [
            ("statuses: [200, 429]", "expect status 200-200,429-429"),
            ("timeout: 2s", "timeout check 2000ms"),
            ("healthy_after: 5", "inter 9000ms fall 4 rise 5"),
            ("fails_open: true", "use_backend all"),
            ("closes_connections: true", "shutdown-sessions"),
        ] {
            assert!(stand_in(&format!("check: http, {key}")).contains(line), "{key}");
            assert!(!stand_in("check: http").contains(line), "{key}");
        }
        assert!(!stand_in("check: tcp").contains("httpchk"));
        assert!(plan("{ check: none }").has_ingress && !plan("leader").has_ingress);
    }

    #[test]
    fn no_drill_runs_behind_a_better_balancer_than_the_real_one() {
        let wrong_tls = HAPROXY.1.replace(" check ", " check check-ssl ");
        let files = [RAFT, (HAPROXY.0, &wrong_tls)];
        let locked = super::Equipment { lacks_namespaces: Some(String::new()), ..equipped() };
        for plan in [plan("haproxy"), variant_on(locked, &files).plan] {
            assert!(!plan.has_ingress && plan.gaps.len() == 1, "{:?}", plan.gaps);
        }
        assert!(variant(&files).plan.given.iter().any(|file| file.edited.text == wrong_tls));
        assert!(stand_in("check: https").contains("check-ssl"));
    }

    fn events_of_pods(plan: &Plan) -> usize {
        plan.drills
            .iter()
            .filter(|drill| matches!(drill.event, Event::PodDeleted | Event::MachineLost))
            .count()
    }

    #[test]
    fn only_a_service_of_kubernetes_has_the_events_of_pods() {
        assert_eq!(events_of_pods(&plan("{ check: none }")), 0);
    }

    #[test]
    fn a_service_of_a_chart_drops_a_dead_pod_only_if_it_waits_for_readiness() {
        for (is_of_leader, publishes) in [(true, true), (true, false), (false, true), (false, false)] {
            let values = format!(
                "server:\n  image: {{ repository: hashicorp/vault }}\n  \
                 ha: {{ enabled: true, raft: {{ enabled: true }} }}\n  \
                 ingress: {{ enabled: true, activeService: {is_of_leader} }}\n  \
                 service: {{ publishNotReadyAddresses: {publishes} }}\n"
            );
            let plan = variant(&[("values.yaml", &values)]).plan;
            let (_, text) = plan.files.iter().find(|(name, _)| name.ends_with("stand-in.cfg")).unwrap();
            let service = KubernetesService::of_stand_in(text).unwrap();
            let probe = service.readiness.map(|probe| (probe.failures, probe.initial_delay.0.as_secs()));
            assert_eq!(service.selects_active, is_of_leader);
            assert_eq!(probe, (!publishes).then_some((2, 5)));
            assert_eq!(service.pre_stop.0.as_secs(), 5);
            assert_eq!(events_of_pods(&plan), 2);
        }
    }
}
