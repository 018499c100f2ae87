//! The way of the clients' requests in a drill: the user's balancer and clients, and stand-ins for what no file shows.

use super::BALANCER;
use crate::equipment::Equipment;
use serde_json::json;
use vaultquake_intake::{BalancerProgram, Client, Deployment, Readiness};

/// Each client is a process in every drill.
const CLIENTS_MAX: usize = 3;

#[derive(Default)]
pub struct ClientRoute<'d> {
    pub words: &'static str,
    /// The entry of `balancers`.
    pub balancer: Option<String>,
    /// Whether the load goes through that balancer. A stand-in that only gives the clients an address carries none.
    pub has_entrance: bool,
    /// Each with its entry of `clients`.
    pub clients: Vec<(&'d Client, String)>,
    pub files: Vec<(String, String)>,
    pub gaps: Vec<String>,
    pub assumptions: Vec<String>,
}

impl<'d> ClientRoute<'d> {
    pub fn new(deployment: &'d Deployment, equipment: &Equipment) -> Self {
        let mut route = Self { words: "to the leader", ..Self::default() };
        route.add_entrance(deployment, equipment);
        let needs_address = |client: &Client| deployment.server.nodes > 1 && !client.is_pinned_to_node;
        if route.balancer.is_none() && equipment.has_haproxy && deployment.clients.iter().any(needs_address) {
            route.add_balancer(
                "haproxy",
                "stand-in.cfg",
                stand_in(deployment, "option httpchk GET /v1/sys/health", QUICK),
                None,
            );
            route.assumptions.push("Agents and Proxies reach a new leader within a second, because no file shows their way to it.".to_owned());
        }
        for client in &deployment.clients {
            let file = client.source.file.display();
            if route.clients.len() == CLIENTS_MAX {
                route.gaps.push(format!("{file} was not tested, because a drill has at most {CLIENTS_MAX} clients. Assess it apart from the others."));
            } else if needs_address(client) && route.balancer.is_none() {
                route.gaps.push(format!("{file} was not tested, because `haproxy` is not installed."));
            } else {
                route.add_client(client, needs_address(client));
            }
        }
        route
    }

    fn add_entrance(&mut self, deployment: &Deployment, equipment: &Equipment) {
        let service = deployment.kubernetes.as_ref().filter(|_| deployment.server.nodes > 1);
        match (&deployment.balancer, service) {
            (Some(balancer), _) => {
                let (program, file, words, is_installed) = match balancer.program {
                    BalancerProgram::Haproxy => {
                        ("haproxy", "haproxy.cfg", "through HAProxy", equipment.has_haproxy)
                    }
                    BalancerProgram::Nginx => ("nginx", "nginx.conf", "through nginx", equipment.has_nginx),
                };
                if !is_installed {
                    let file = balancer.source.file.display();
                    return self
                        .gaps
                        .push(format!("{file} was not tested, because `{program}` is not installed."));
                }
                self.add_balancer(program, file, balancer.for_drills.clone(), balancer.section.as_deref());
                (self.words, self.has_entrance) = (words, true);
            }
            (None, Some(service)) if service.uses_active_service => {
                self.assumptions.push(
                    "Clients use the service that selects the leader, and it follows a new leader at once."
                        .to_owned(),
                );
            }
            (None, Some(_)) if !equipment.has_haproxy => {
                self.gaps.push("The service in front of the pods was not tested, because `haproxy`, which stands in for it, is not installed.".to_owned());
            }
            (None, Some(service)) => {
                let text = match service.readiness.as_ref().map(|probe| &probe.value) {
                    Some(Readiness { path, period, failure_threshold, success_threshold }) => {
                        let path = path
                            .replace(|it: char| !it.is_ascii_alphanumeric() && !"/?&=_-.".contains(it), "");
                        let timing = format!(
                            "inter {}ms fall {failure_threshold} rise {success_threshold}",
                            period.0.as_millis()
                        );
                        stand_in(deployment, &format!("option httpchk GET {path}"), &timing)
                    }
                    None => stand_in(deployment, "", QUICK),
                };
                self.add_balancer("haproxy", "stand-in.cfg", text, None);
                (self.words, self.has_entrance) = ("through the service", true);
                self.assumptions.push("Clients use the service of all pods. An HAProxy that chooses pods by the same rule stands in for it.".to_owned());
            }
            (None, None) if deployment.server.nodes > 1 => {
                self.assumptions.push(
                    "Clients find a new leader at once, because no file shows a load balancer.".to_owned(),
                );
            }
            (None, None) => {}
        }
    }

    fn add_balancer(&mut self, program: &str, file: &str, text: String, section: Option<&str>) {
        let section = section.map(|name| format!(", section: {}", json!(name))).unwrap_or_default();
        self.balancer =
            Some(format!("{{ id: {BALANCER}, program: {program}, config: files/{file}{section} }}"));
        self.files.push((format!("files/{file}"), text));
    }

    fn add_client(&mut self, client: &'d Client, uses_balancer: bool) {
        let file = format!("files/client-{}.hcl", client.id);
        let route = if uses_balancer { format!("service:{BALANCER}") } else { "leader".to_owned() };
        let program = if client.is_proxy { "proxy" } else { "agent, render_interval: 1s" };
        let mut entry =
            format!("{{ id: {}, program: {program}, config: {file}, route: \"{route}\"", json!(client.id));
        if let Some(role) = &client.role {
            let spans = [
                ("token_ttl", role.token_ttl),
                ("token_max_ttl", role.token_max_ttl),
                ("secret_id_ttl", role.secret_id_ttl),
            ];
            let spans = spans
                .into_iter()
                .filter_map(|(key, span)| Some(format!("{key}: {}", span.filter(|it| !it.0.is_zero())?)));
            let uses = role
                .secret_id_num_uses
                .filter(|uses| *uses > 0)
                .map(|uses| format!("secret_id_num_uses: {uses}"));
            entry += &format!(", approle: {{ {} }}", Vec::from_iter(spans.chain(uses)).join(", "));
        }
        self.clients.push((client, entry + " }"));
        self.files.push((file, client.for_drills.clone()));
    }
}

const QUICK: &str = "inter 500ms fall 1 rise 1";

fn stand_in(deployment: &Deployment, check: &str, timing: &str) -> String {
    format!(
        "# This stands in for what leads clients to the nodes.
listen nodes
  mode tcp
  balance roundrobin
  timeout connect 5s
  timeout client 30s
  timeout server 30s
  {check}
  server-template n {} - check {timing}
",
        deployment.server.nodes
    )
}
