//! What clients connect to in a twin or a drill: the user's balancer, or a stand-in for one that cannot run
//! here.

use super::equipment::Equipment;
use super::hosts::{GivenFile, Owner};
use super::stand_in;
use crate::intake::{Balancer, BalancerProgram, Code, Deployment, HealthCheck, LeaderService, Route};
use vaultquake_input::client_path::{BalancerAddresses, ConfigError, KubernetesService, balancer_config};
use vaultquake_input::configcheck::{replace_haproxy_secrets, replace_nginx_secrets};
use vaultquake_model::{BalancerKind, ConfigFile};

const FOLLOWS_ENDPOINTS: &str = "follows the endpoints of the pods";

pub enum Ingress {
    /// Clients find the leader themselves.
    Direct,
    /// A service follows the leader, and no file shows how fast.
    AssumedService,
    UserSupplied {
        name: &'static str,
        file: Box<GivenFile>,
        kind: BalancerKind,
    },
    /// An HAProxy with this text. `rule` says what it does as the real one, and can follow "that".
    StandIn {
        name: String,
        rule: &'static str,
        text: String,
    },
    /// Sentences with the cause and a way out.
    Untested(String),
}

impl Ingress {
    pub fn of(deployment: &Deployment, equipment: &Equipment) -> Self {
        let nodes = deployment.facts.node_count();
        let pods = deployment.facts.pods.as_ref();
        let has = |code| deployment.findings.iter().any(|finding| finding.code == code);
        let never_passes = has(Code::BalancerCheckNeverPasses);
        // A rewritten file gets a check that fits, and so does the stand-in of a readiness probe.
        let would_repair =
            never_passes && equipment.lacks_namespaces.is_some() || has(Code::ProbeNeverPasses);
        match deployment.facts.route.value() {
            Some(
                Route::Program(_)
                | Route::Balanced { check: Some(HealthCheck { fails_open: false, .. }), .. },
            ) if would_repair => Self::Untested(
                "The balancer was not tested, because its health check cannot pass. Correct that first."
                    .into(),
            ),
            Some(Route::Program(program)) => Self::of_program(*program, deployment, equipment),
            Some(route @ Route::Balanced { name, check }) if nodes > 1 || check.is_some() => {
                if let Some(pods) = pods.filter(|pods| pods.route.as_ref() == Some(route) && !never_passes) {
                    let balances_requests = check.as_ref().is_some_and(|check| check.closes_connections);
                    let text =
                        stand_in::kubernetes_service(nodes, pods, false, check.as_ref(), balances_requests);
                    return Self::stand_in(name, FOLLOWS_ENDPOINTS, text, equipment);
                }
                let rule = if check.is_some() {
                    "has the same health check"
                } else {
                    "sends requests to every node"
                };
                // Otherwise its protocol fits, is a guess, or is that of another listener.
                Self::stand_in(
                    name,
                    rule,
                    stand_in::balancing(nodes, check.as_ref(), never_passes),
                    equipment,
                )
            }
            Some(Route::Leader) if nodes > 1 => match deployment.facts.leader_service.as_ref().zip(pods) {
                Some((service, pods)) => {
                    let LeaderService { readiness, balances_requests } = service;
                    let text = stand_in::kubernetes_service(
                        nodes,
                        pods,
                        true,
                        readiness.as_ref(),
                        *balances_requests,
                    );
                    Self::stand_in("the leader's service", FOLLOWS_ENDPOINTS, text, equipment)
                }
                None => Self::AssumedService,
            },
            _ => Self::Direct,
        }
    }

    /// `None` unless this is the stand-in for one.
    pub fn kubernetes_service(&self) -> Option<KubernetesService> {
        if let Self::StandIn { text, .. } = self { KubernetesService::of_stand_in(text) } else { None }
    }

    fn of_program(program: BalancerProgram, deployment: &Deployment, equipment: &Equipment) -> Self {
        let (name, file, is_installed) = match program {
            BalancerProgram::Haproxy => ("HAProxy", "haproxy.cfg", equipment.has_haproxy),
            BalancerProgram::Nginx => ("nginx", "nginx.conf", equipment.has_nginx),
        };
        let Some(balancer) = &deployment.balancer else {
            return Self::Untested(format!(
                "{name} was not tested, because no usable {file} is among the files. Add it, or describe its \
                 health check as `route` in vaultquake.yaml."
            ));
        };
        let mut source = balancer.source.clone();
        if !is_installed {
            let file = source.file.display();
            let command = name.to_lowercase();
            return Self::Untested(format!("{file} was not tested, because `{command}` is not installed."));
        }
        let as_given = kind_of(balancer, ConfigFile { path: "".into(), text: source.text.clone() });
        if let Some(lack) = &equipment.lacks_namespaces
            && let Some(ConfigError { line, reason, .. }) = rewriting_error(&as_given)
        {
            let location = source.location(line);
            return Self::Untested(format!(
                "{name} was not tested. {location}: {reason} without hosts, and {lack}."
            ));
        }
        // HAProxy demands a final line end, which a text may lose when we render or unwrap it.
        if !source.text.ends_with('\n')
            && (!source.is_editable || source.file.extension().is_none_or(|ending| ending != "cfg"))
        {
            source.text.push('\n');
        }
        let replace_secrets =
            if program == BalancerProgram::Nginx { replace_nginx_secrets } else { replace_haproxy_secrets };
        let file = GivenFile::new(Owner::ClientPath, format!("files/{file}"), &source, replace_secrets);
        Self::UserSupplied { name, kind: kind_of(balancer, file.config_file()), file: file.into() }
    }

    fn stand_in(name: &str, rule: &'static str, text: String, equipment: &Equipment) -> Self {
        if !equipment.has_haproxy {
            return Self::Untested(format!(
                "The route through {name} was not tested, because `haproxy`, which stands in for it, is not \
                 installed."
            ));
        }
        Self::StandIn { name: name.to_owned(), rule, text }
    }
}

fn kind_of(balancer: &Balancer, config: ConfigFile) -> BalancerKind {
    let section = balancer.section.clone();
    match balancer.program {
        BalancerProgram::Haproxy => BalancerKind::HaproxyConfig { config, section },
        BalancerProgram::Nginx => BalancerKind::NginxConfig { config, section },
    }
}

/// Why the balancer cannot run in front of nodes that have no hosts.
pub(super) fn rewriting_error(kind: &BalancerKind) -> Option<ConfigError> {
    balancer_config(kind, &BalancerAddresses { is_lenient: true, ..Default::default() }).err()
}
