//! The programs between applications and the cluster: load balancers, and clients that run for the whole
//! scenario.

mod application;

pub use application::*;

use crate::{Program, Route, Span};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::path::PathBuf;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ClientPath {
    pub balancers: Vec<Balancer>,
    /// In the order in which they start.
    pub clients: Vec<RunningClient>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub applications: Vec<Application>,
    /// How long the database credentials of recorded applications can be renewed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lease_max_ttl: Option<Span>,
    /// Whether clients run their files on hosts of their own, even if the nodes do not.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_hosts: bool,
}

impl ClientPath {
    /// The services that `--backend kubernetes` knows.
    pub const KUBERNETES_SERVICES: [&str; 3] = ["all", "active", "standby"];

    pub fn has_pods(&self) -> bool {
        self.clients.iter().any(|client| client.in_pod)
    }

    pub fn is_empty(&self) -> bool {
        self.balancers.is_empty() && self.clients.is_empty() && self.applications.is_empty()
    }

    /// The ids that `service:ID` can name.
    pub fn services(&self) -> impl Iterator<Item = &str> {
        let listening = self.clients.iter().filter(|client| client.kind.listens() && !client.in_pod);
        self.balancers.iter().map(|it| it.id.as_str()).chain(listening.map(|it| it.id.as_str()))
    }

    /// Whether the route leads through one of these programs.
    pub fn provides(&self, route: &Route) -> bool {
        matches!(route, Route::Service(id) if self.services().any(|service| service == id))
    }

    /// The programs that run on this machine.
    pub fn programs(&self) -> impl Iterator<Item = &Program> {
        let of_clients = self.clients.iter().filter(|it| !it.in_pod).map(|it| &it.program);
        self.balancers
            .iter()
            .map(|it| &it.program)
            .chain(of_clients)
            .chain(self.applications.iter().map(|it| &it.program))
    }

    pub fn programs_mut(&mut self) -> impl Iterator<Item = &mut Program> {
        let of_clients = self.clients.iter_mut().filter(|it| !it.in_pod).map(|it| &mut it.program);
        self.balancers
            .iter_mut()
            .map(|it| &mut it.program)
            .chain(of_clients)
            .chain(self.applications.iter_mut().map(|it| &mut it.program).filter(|it| it.image().is_none()))
    }
}

/// A configuration file of the user.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ConfigFile {
    pub path: PathBuf,
    /// Not stored, because it may contain secrets.
    #[serde(default, skip_serializing_if = "crate::is_unstored")]
    pub text: String,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Balancer {
    pub id: String,
    pub kind: BalancerKind,
    pub program: Program,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum BalancerKind {
    /// HAProxy in TCP mode.
    Haproxy(HealthCheck),
    /// HAProxy with the user's file. `section` names a `frontend`, `listen` or `backend` in it.
    HaproxyConfig { config: ConfigFile, section: Option<String> },
    /// nginx as an HTTP proxy. It has no active health check: it avoids a node after requests have failed.
    Nginx { max_fails: u8, fail_timeout: Span },
    /// nginx with the user's file. `section` names the target of a `proxy_pass` in it.
    NginxConfig { config: ConfigFile, section: Option<String> },
}

impl BalancerKind {
    /// The address of the `stats socket` through which the user can drain a server.
    pub fn admin_socket(&self) -> Option<&str> {
        self.file()?.0.text.lines().find_map(|line| {
            match line.split('#').next()?.split_whitespace().collect::<Vec<_>>()[..] {
                ["stats", "socket", address, ref options @ ..] => {
                    if options.windows(2).any(|pair| pair == ["level", "admin"]) {
                        Some(address)
                    } else {
                        None
                    }
                }
                _ => None,
            }
        })
    }

    pub fn is_nginx(&self) -> bool {
        matches!(self, Self::Nginx { .. } | Self::NginxConfig { .. })
    }

    /// With its `section`.
    pub fn file(&self) -> Option<(&ConfigFile, Option<&str>)> {
        match self {
            Self::HaproxyConfig { config, section } | Self::NginxConfig { config, section } => {
                Some((config, section.as_deref()))
            }
            Self::Haproxy(_) | Self::Nginx { .. } => None,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct HealthCheck {
    pub path: String,
    pub status: u16,
    pub interval: Span,
    /// How many failed checks take a node out.
    pub fall: u8,
    /// How many passed checks bring it back.
    pub rise: u8,
}

/// A client that logs in by itself and keeps delivering one secret, which Vaultquake keeps changing.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RunningClient {
    pub id: String,
    pub kind: ClientKind,
    pub program: Program,
    /// Decides the one address that the client gets when it starts.
    pub route: Route,
    pub config: Option<ConfigFile>,
    /// Replaces the Agent's `static_secret_render_interval`.
    pub render_interval: Option<Span>,
    pub approle: ClientRole,
    /// It is an Agent in a pod of Kubernetes, which logs in with its service account.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub in_pod: bool,
    #[serde(default, skip_serializing_if = "ClientSetup::is_empty")]
    pub setup: ClientSetup,
}

/// What a client's file meets in production, as far as the user's other files show it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ClientSetup {
    /// By their `source`.
    pub templates: BTreeMap<String, ConfigFile>,
    pub policies: Vec<ConfigFile>,
    /// The type of each by its path. That of an auth method begins with `auth/`.
    pub mounts: BTreeMap<String, String>,
    /// The options of each by its path.
    pub pki_roles: BTreeMap<String, BTreeMap<String, String>>,
    /// Whether a supervisor starts it again.
    pub restart: bool,
}

impl ClientSetup {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

impl RunningClient {}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ClientKind {
    /// The server's `agent`, which renders a template.
    Agent,
    /// The server's `proxy`, through which the secret is read.
    Proxy,
    /// A program of the user, which writes the secret into a file.
    Command,
}

impl ClientKind {
    pub fn name(self) -> &'static str {
        match self {
            Self::Agent => "agent",
            Self::Proxy => "proxy",
            Self::Command => "command",
        }
    }

    pub fn listens(self) -> bool {
        self != Self::Command
    }
}

/// Options of a client's AppRole role. Without a TTL, that of the blueprint applies.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ClientRole {
    pub token_ttl: Option<Span>,
    pub token_max_ttl: Option<Span>,
    pub secret_id_ttl: Option<Span>,
    pub secret_id_num_uses: Option<u32>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub token_num_uses: Option<u32>,
}

impl ClientRole {
    /// The options that are set, by the server's names.
    pub fn options(&self) -> Vec<(&'static str, String)> {
        let seconds = |span: Option<Span>| span.map(|span| format!("{}s", span.0.as_secs()));
        let options = [
            ("token_ttl", seconds(self.token_ttl)),
            ("token_max_ttl", seconds(self.token_max_ttl)),
            ("secret_id_ttl", seconds(self.secret_id_ttl)),
            ("secret_id_num_uses", self.secret_id_num_uses.map(|uses| uses.to_string())),
            ("token_num_uses", self.token_num_uses.map(|uses| uses.to_string())),
        ];
        options.into_iter().filter_map(|(name, value)| Some((name, value?))).collect()
    }
}
