//! Writes `balancers` and `clients`, for a scenario file and for its plan.

use serde_json::json;
use vaultquake_model::{
    Balancer, BalancerKind, ClientKind, ClientPath, ConfigFile, HealthCheck, RunningClient,
};

pub(crate) fn balancers(path: &ClientPath) -> Vec<String> {
    let line = |Balancer { id, kind, program }: &Balancer| {
        let options = match kind {
            BalancerKind::Haproxy(HealthCheck { path, status, interval, fall, rise }) => format!(
                "check: {{ path: {}, status: {status}, interval: {interval}, fall: {fall}, rise: {rise} }}",
                json!(path)
            ),
            BalancerKind::HaproxyConfig { config, section }
            | BalancerKind::NginxConfig { config, section } => {
                let section = section.as_ref().map(|name| format!(", section: {}", json!(name)));
                file(config) + &section.unwrap_or_default()
            }
            BalancerKind::Nginx { max_fails, fail_timeout } => {
                format!("max_fails: {max_fails}, fail_timeout: {fail_timeout}")
            }
        };
        format!("id: {id}, program: {}, {options}", program.command[0])
    };
    path.balancers.iter().map(line).collect()
}

pub(crate) fn clients(path: &ClientPath) -> Vec<String> {
    let line = |client: &RunningClient| {
        let runs = match client.kind {
            ClientKind::Command => format!("command: {}", json!(client.program.command)),
            kind => format!("program: {}", kind.name()),
        };
        let mut words = vec![format!("id: {}, {runs}, route: {}", client.id, client.route)];
        words.extend(client.config.as_ref().map(file));
        words.extend(client.render_interval.map(|interval| format!("render_interval: {interval}")));
        let role: Vec<_> =
            client.approle.options().iter().map(|(key, value)| format!("{key}: {value}")).collect();
        if !role.is_empty() {
            words.push(format!("approle: {{ {} }}", role.join(", ")));
        }
        let setup = &client.setup;
        let path = |file: &ConfigFile| json!(file.path.to_string_lossy());
        let keys: [(_, serde_json::Value); 5] = [
            ("templates", setup.templates.iter().map(|(source, file)| (source, path(file))).collect()),
            ("policies", setup.policies.iter().map(path).collect()),
            ("mounts", json!(setup.mounts)),
            ("pki_roles", json!(setup.pki_roles)),
            ("restart", json!(setup.restart)),
        ];
        if !setup.is_empty() {
            words.extend(keys.iter().map(|(key, value)| format!("{key}: {value}")));
        }
        words.join(", ")
    };
    path.clients.iter().map(line).collect()
}

fn file(config: &ConfigFile) -> String {
    format!("config: {}", json!(config.path.to_string_lossy()))
}
