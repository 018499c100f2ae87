//! The way of the clients' requests in a drill: the user's balancer and clients, and stand-ins for what
//! cannot run here.

use super::given::{GivenFile, Owner};
use super::{BALANCER, stand_in};
use crate::equipment::Equipment;
use serde_json::json;
use vaultquake_configcheck::{replace_haproxy_secrets, replace_nginx_secrets};
use vaultquake_input::client_path::{BalancerAddresses, ConfigError, balancer_config};
use vaultquake_intake::{Balancer, BalancerProgram, Client, Code, Deployment, HealthCheck, Route};
use vaultquake_model::{self as model, BalancerKind, ConfigFile};
use vaultquake_scenario::{Node, map};

/// Each client is a process in every drill.
const CLIENTS_MAX: usize = 3;

#[derive(Default)]
pub struct ClientRoute<'d> {
    pub words: String,
    /// The entry of `balancers`.
    pub balancer: Option<Node>,
    /// Whether the load goes through that balancer. A stand-in that only gives the clients an address carries
    /// none.
    pub has_entrance: bool,
    /// Each with its entry of `clients`.
    pub clients: Vec<(&'d Client, Node)>,
    pub files: Vec<(String, String)>,
    pub given: Vec<GivenFile>,
    pub gaps: Vec<String>,
    pub assumptions: Vec<String>,
}

impl<'d> ClientRoute<'d> {
    pub fn new(deployment: &'d Deployment, equipment: &Equipment) -> Self {
        let mut route = Self { words: "to the leader".to_owned(), ..Self::default() };
        route.add_entrance(deployment, equipment);
        let nodes = deployment.facts.node_count();
        let needs_address = |client: &Client| nodes > 1 && !client.is_pinned_to_node;
        if route.balancer.is_none() && equipment.has_haproxy && deployment.clients.iter().any(needs_address) {
            route.add_stand_in(stand_in::following_the_leader(nodes));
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

    fn add_entrance(&mut self, deployment: &Deployment, equipment: &Equipment) {
        let nodes = deployment.facts.node_count();
        let has = |code| deployment.findings.iter().any(|finding| finding.code == code);
        let never_passes = has(Code::BalancerCheckNeverPasses);
        // A rewritten file gets a check that fits, and so does the stand-in of a readiness probe.
        let would_repair =
            never_passes && equipment.lacks_namespaces.is_some() || has(Code::ProbeNeverPasses);
        match deployment.facts.route.value() {
            Some(
                Route::Program(_)
                | Route::Balanced { check: Some(HealthCheck { fails_open: false, .. }), .. },
            ) if would_repair => {
                let gap =
                    "The balancer was not tested, because its health check cannot pass. Correct that first.";
                self.gaps.push(gap.to_owned());
            }
            Some(Route::Program(program)) => self.add_program(*program, deployment, equipment),
            Some(Route::Balanced { name, check }) if nodes > 1 || check.is_some() => {
                let rule = if check.is_some() {
                    "has the same health check"
                } else {
                    "sends requests to every node"
                };
                // Otherwise its protocol fits, is a guess, or is that of another listener.
                let text = stand_in::balancing(nodes, check.as_ref(), never_passes);
                self.add_balanced(name, rule, text, equipment);
            }
            Some(Route::Leader) if nodes > 1 => match &deployment.facts.leader_service {
                Some(service) => {
                    let rule = "follows what each node last said of its role";
                    self.add_balanced(
                        "the leader's service",
                        rule,
                        stand_in::leader_service(nodes, service),
                        equipment,
                    );
                }
                None => {
                    self.assumptions.push("The service of the leader follows a new one at once.".to_owned())
                }
            },
            _ => {}
        }
    }

    fn add_program(&mut self, program: BalancerProgram, deployment: &Deployment, equipment: &Equipment) {
        let (name, file, is_installed) = match program {
            BalancerProgram::Haproxy => ("HAProxy", "haproxy.cfg", equipment.has_haproxy),
            BalancerProgram::Nginx => ("nginx", "nginx.conf", equipment.has_nginx),
        };
        let command = name.to_lowercase();
        let Some(balancer) = &deployment.balancer else {
            return self.gaps.push(format!(
                "{name} was not tested, because no usable {file} is among the files. Add it, or describe its \
                 health check as `route` in vaultquake.yaml."
            ));
        };
        if !is_installed {
            let file = balancer.source.file.display();
            return self.gaps.push(format!("{file} was not tested, because `{command}` is not installed."));
        }
        if let Some(lack) = &equipment.lacks_namespaces
            && let Some(ConfigError { line, why, .. }) = rewriting_error(balancer)
        {
            let place = balancer.source.place(line);
            return self
                .gaps
                .push(format!("{name} was not tested. {place}: {why} without hosts, and {lack}."));
        }
        let mut source = balancer.source.clone();
        // HAProxy demands a final line end, which a text may lose when we render or unwrap it.
        if !source.text.ends_with('\n')
            && (!source.is_editable || source.file.extension().is_none_or(|ending| ending != "cfg"))
        {
            source.text.push('\n');
        }
        let replace_secrets =
            if program == BalancerProgram::Nginx { replace_nginx_secrets } else { replace_haproxy_secrets };
        self.given.push(GivenFile::new(Owner::ClientPath, format!("files/{file}"), &source, replace_secrets));
        self.add_balancer(&command, file, balancer.section.as_deref());
        self.enter_through(name);
    }

    fn add_balanced(&mut self, name: &str, rule: &str, text: String, equipment: &Equipment) {
        if !equipment.has_haproxy {
            return self.gaps.push(format!(
                "The route through {name} was not tested, because `haproxy`, which stands in for it, is not \
                 installed."
            ));
        }
        self.add_stand_in(text);
        self.enter_through(name);
        self.assumptions.push(format!("An HAProxy that {rule} stands in for {name}."));
    }

    fn enter_through(&mut self, name: &str) {
        self.words = format!("through {name}");
        self.has_entrance = true;
    }

    fn add_stand_in(&mut self, text: String) {
        self.add_balancer("haproxy", "stand-in.cfg", None);
        self.files.push(("files/stand-in.cfg".to_owned(), text));
    }

    fn add_balancer(&mut self, program: &str, file: &str, section: Option<&str>) {
        let entry = map! { "id" => BALANCER, "program" => program, "config" => format!("files/{file}") };
        self.balancer = Some(entry.with("section", Node::quoted(&json!(section))));
    }

    fn add_client(&mut self, client: &'d Client, uses_balancer: bool) {
        let route =
            if uses_balancer { model::Route::Service(BALANCER.to_owned()) } else { model::Route::Leader };
        let (entry, given) = super::client::entry(client, &route);
        self.clients.push((client, entry));
        self.given.extend(given);
        self.gaps.extend(client.files.doubts.iter().map(|doubt| {
            let file = client.source.file.display();
            format!(
                "{file} {doubt}. The drills assume that it exists: correct the name, or add what writes it."
            )
        }));
    }
}

fn rewriting_error(balancer: &Balancer) -> Option<ConfigError> {
    let (config, section) =
        (ConfigFile { path: "".into(), text: balancer.source.text.clone() }, balancer.section.clone());
    let kind = match balancer.program {
        BalancerProgram::Haproxy => BalancerKind::HaproxyConfig { config, section },
        BalancerProgram::Nginx => BalancerKind::NginxConfig { config, section },
    };
    balancer_config(&kind, &BalancerAddresses { is_lenient: true, ..Default::default() }).err()
}

#[cfg(test)]
mod tests {
    use crate::plan::Plan;
    use crate::testing::{HAPROXY, RAFT, equipped, variant, variant_on};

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
        assert!(plan("{ check: none }").has_entrance && !plan("leader").has_entrance);
    }

    #[test]
    fn no_drill_runs_behind_a_better_balancer_than_the_real_one() {
        let wrong_tls = HAPROXY.1.replace(" check ", " check check-ssl ");
        let files = [RAFT, (HAPROXY.0, &wrong_tls)];
        let locked = super::Equipment { lacks_namespaces: Some(String::new()), ..equipped() };
        for plan in [plan("haproxy"), variant_on(locked, &files).plan] {
            assert!(!plan.has_entrance && plan.gaps.len() == 1, "{:?}", plan.gaps);
        }
        assert!(variant(&files).plan.given.iter().any(|file| file.edited.text == wrong_tls));
        assert!(stand_in("check: https").contains("check-ssl"));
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
            let files = variant(&[("values.yaml", &values)]).plan.files;
            let (_, text) = files.iter().find(|(name, _)| name.ends_with("stand-in.cfg")).unwrap();
            assert_eq!(
                (text.contains("disable-on-404"), text.contains("fall 2 ")),
                (is_of_leader, !publishes)
            );
        }
    }
}
