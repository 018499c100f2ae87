//! The configurations of load balancers, Agents and Proxies. Plain text in and out; nothing is read or
//! started here.
//!
//! * **A user's file is rewritten from a list of what is known to stay on this machine.** Everything else is
//!   left out and listed, or refused if it could decide where requests go.
//! * **Lists and errors name keywords and lines, never values,** because the files may contain secrets.
//! * **Files have fixed names** in the folder in which the program runs, so no path needs quoting.

mod agent;
mod haproxy;
mod haproxy_sections;
mod kubernetes_service;
mod nginx;
mod nginx_directives;
mod nginx_route;
mod rewritten;
mod secrets_file;
mod yaml_shape;

pub use agent::{
    AgentAddresses, AgentConfig, LOGIN_TOKEN_FILE, ROLE_ID_FILE, SECRET_FILE, SECRET_ID_FILE, TOKEN_FILE,
    agent_config,
};
pub use haproxy_sections::{HaproxyLine, Section, Sections};
pub use kubernetes_service::{KubernetesService, ReadinessProbe};
pub use nginx_directives::Directive;
pub use nginx_route::NginxRoute;
pub use rewritten::{
    BalancerAddresses, BalancerConfig, CA_FILE, CERTIFICATE_FILE, ConfigError, FIXED_CHECK_MARK,
    STAND_IN_MARK, is_in,
};
pub use secrets_file::{ApplicationSecrets, parse_secrets};

use vaultquake_model::{BalancerKind, ConfigFile};

/// `None` if Vaultquake has written the configuration.
pub fn users_file(kind: &BalancerKind) -> Option<&ConfigFile> {
    kind.file().map(|(file, _)| file).filter(|file| !file.text.starts_with(STAND_IN_MARK))
}

pub fn balancer_config(kind: &BalancerKind, at: &BalancerAddresses) -> Result<BalancerConfig, ConfigError> {
    match kind {
        BalancerKind::Haproxy(check) => {
            let config = haproxy::rewrite(&haproxy::with_check(check, at.nodes.len()), None, at)?;
            Ok(BalancerConfig { changes: Vec::new(), ..config })
        }
        BalancerKind::HaproxyConfig { config, section } => {
            haproxy::rewrite(&config.text, section.as_deref(), at)
        }
        BalancerKind::Nginx { max_fails, fail_timeout } => {
            let config = nginx::rewrite(&nginx::with_limits(*max_fails, *fail_timeout), None, at)?;
            Ok(BalancerConfig { changes: Vec::new(), ..config })
        }
        BalancerKind::NginxConfig { config, section } => nginx::rewrite(&config.text, section.as_deref(), at),
    }
}
