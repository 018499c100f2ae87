//! Addresses on which a server cannot listen, or at which the others cannot reach it.

use crate::configcheck::checked::{Checked, Code, Severity};
use crate::configcheck::stanza::{Config, Setting, Stanza};
use crate::configcheck::syntax;
use core::net::IpAddr;

pub struct Address {
    pub scheme: Option<String>,
    pub host: String,
    pub port: Option<u16>,
}

impl Address {
    /// `None` for a template.
    pub fn from_setting(setting: Setting) -> Option<Self> {
        Self::parse(&setting.text()?)
    }

    /// A URL, or a host with a port.
    pub fn parse(text: &str) -> Option<Self> {
        let text = text.to_lowercase();
        let (scheme, rest) =
            text.split_once("://").map_or((None, &*text), |(it, rest)| (Some(it.into()), rest));
        let rest = rest.split('/').next()?;
        let (host, port) = match rest.rsplit_once(':') {
            Some(parts) if !rest.ends_with(']') => parts,
            _ => (rest, ""),
        };
        Some(Self { scheme, host: host.trim_matches(['[', ']']).to_owned(), port: port.parse().ok() })
    }

    pub fn of_listener(listener: &Stanza) -> Option<Self> {
        let default = Self { scheme: None, host: "127.0.0.1".to_owned(), port: Some(8200) };
        if !listener.is("tcp") {
            return None;
        }
        listener.get("address").map_or(Some(default), Self::from_setting)
    }

    pub fn is_loopback(&self) -> bool {
        self.host == "localhost" || self.host.parse().is_ok_and(|ip: IpAddr| ip.is_loopback())
    }

    /// Without a port, that of its scheme.
    pub fn port_or_default(&self) -> u16 {
        self.port.unwrap_or(if self.scheme.as_deref() == Some("https") { 443 } else { 80 })
    }

    pub fn is_unspecified(&self) -> bool {
        self.host.is_empty() || self.host.parse().is_ok_and(|ip: IpAddr| ip.is_unspecified())
    }

    /// Whether every listener on its port has the other scheme.
    fn has_wrong_scheme(&self, config: &Config) -> bool {
        let is_on_port =
            |listener: &&Stanza| Self::of_listener(listener).is_some_and(|it| it.port == self.port);
        let mut listeners = config.all("listener").filter(is_on_port).peekable();
        let is_https = self.scheme.as_deref() == Some("https");
        listeners.peek().is_some()
            && listeners.all(|listener| listener.is_on("tls_disable") == Some(is_https))
    }
}

pub fn listeners(config: &Config, checked: &mut Checked) {
    let mut bound: Vec<(&Stanza, Address)> = Vec::new();
    for listener in config.all("listener") {
        let Some(address) = Address::of_listener(listener) else { continue };
        let written = listener.get("address");
        let at = written.map_or(listener.at, |setting| setting.at);
        let is_bad = written.and_then(Setting::text).is_some_and(|text| syntax::is_bad_socket_address(&text));
        let overlaps = |other: &Address| {
            let is_same_host =
                other.host == address.host || other.host == "0.0.0.0" && address.host.starts_with("127.");
            other.port == address.port && address.port.is_some_and(|port| port > 0) && is_same_host
        };
        if address.scheme.is_some() || is_bad {
            let what = "the server cannot listen on this `address`, and does not start";
            checked.error(
                Code::BadAddress,
                at,
                what,
                "write HOST:PORT, with a port up to 65535 and without a scheme or a space",
            );
        } else if let Some((first, _)) = bound.iter().find(|(_, other)| overlaps(other)) {
            let first = config.surroundings.name(first.at);
            let what = format!("the listener in {first} has this address too, so the server does not start");
            checked.error(Code::Conflict, at, what, "remove one, or give it another port");
        }
        bound.push((listener, address));
    }
}

pub fn advertised(config: &Config, checked: &mut Checked) {
    let storage = config.last("ha_storage").or(config.last("storage"));
    let clustering = config.get("disable_clustering").or(storage.and_then(|it| it.get("disable_clustering")));
    let has_clustering = clustering.is_none_or(|setting| setting.flag() == Some(false));
    let is_remote = |join: &Stanza| {
        let leader = join.get("leader_api_addr").and_then(Address::from_setting);
        join.get("auto_join").is_some() || leader.is_some_and(|it| !it.is_loopback())
    };
    let has_remote_peers = config.all("retry_join").any(is_remote);
    // A variable overrides the file.
    let in_force =
        |key, variable| if config.surroundings.has(variable) == Some(true) { None } else { config.get(key) };
    let api = in_force("api_addr", "API_ADDR");
    let cluster = in_force("cluster_addr", "CLUSTER_ADDR");
    for (setting, key, is_cluster) in [(api, "api_addr", false), (cluster, "cluster_addr", true)] {
        let Some((setting, address)) = setting.and_then(|it| Some((it, Address::from_setting(it)?))) else {
            continue;
        };
        let advice = "write the address at which the other nodes and clients reach this node";
        let url = "write a URL such as https://HOST:PORT, without a space";
        let is_bad = setting.text().is_some_and(|text| syntax::is_bad_url(&text));
        let (is_fatal, what, fix) = if is_bad && (has_clustering || !is_cluster) {
            (true, "is no URL", url)
        } else if config.raft().is_none() {
            continue;
        } else if address.scheme.is_none() {
            (is_cluster, "is no URL", url)
        } else if is_cluster && address.is_unspecified() {
            (true, "stands for every interface, which Raft refuses when the node is unsealed", advice)
        } else if has_remote_peers && (address.is_loopback() || address.is_unspecified()) {
            (
                false,
                "leads whoever uses it to their own machine, but `retry_join` names other machines",
                advice,
            )
        } else if !is_cluster && address.scheme.as_deref() == Some("http") && address.has_wrong_scheme(config)
        {
            (
                false,
                "begins with http://, but the listener on its port has TLS, so redirects fail",
                "write https://",
            )
        } else if is_cluster && api.is_some_and(|api| api.text() == setting.text()) {
            (
                true,
                "is the same as `api_addr`, so the server does not start",
                "give it the next port, such as 8201",
            )
        } else {
            continue;
        };
        let severity = if is_fatal { Severity::Error } else { Severity::Warning };
        checked.add(severity, Code::BadAddress, setting.at, format!("`{key}` {what}"), fix);
    }
}

pub fn joins(config: &Config, checked: &mut Checked) {
    let ports: Vec<_> = config.all("listener").filter_map(Address::of_listener).map(|it| it.port).collect();
    let cluster_port =
        config.get("cluster_addr").and_then(Address::from_setting).map_or(Some(8201), |it| it.port);
    for join in config.all("retry_join") {
        let leader = join.get("leader_api_addr");
        let auto_join = join.get("auto_join");
        if leader.is_none() && auto_join.is_none() {
            let what = "this `retry_join` names no node, so it never succeeds";
            checked.warn(Code::Missing, join.at, what, "add `leader_api_addr` or `auto_join`");
        } else if [leader, auto_join].iter().all(|setting| setting.and_then(Setting::text).is_some()) {
            let what =
                "this `retry_join` has both `leader_api_addr` and `auto_join`, so the server does not start";
            checked.error(Code::Conflict, join.at, what, "give each its own `retry_join`");
        }
        let Some((setting, address)) = leader.and_then(|it| Some((it, Address::from_setting(it)?))) else {
            continue;
        };
        let is_bad = setting.text().is_some_and(|text| syntax::is_bad_url(&text));
        let (what, fix) = if address.scheme.is_none() || is_bad {
            ("is no URL", "write a URL such as https://HOST:8200")
        } else if address.has_wrong_scheme(config) {
            ("has another scheme than the listener on that port", "write https:// for TLS, otherwise http://")
        } else if address.port.is_some() && address.port == cluster_port && !ports.contains(&address.port) {
            ("has the port of `cluster_addr`", "write the port of the listener, such as 8200")
        } else {
            continue;
        };
        let what = format!("`leader_api_addr` {what}, so a node like this one cannot be joined");
        checked.warn(Code::BadAddress, setting.at, what, fix);
    }
}
