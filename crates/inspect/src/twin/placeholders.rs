//! Gives stand-ins to the placeholders of a template that no file decides, so that each node has its own
//! identity.

use crate::intake::{ServerHost, ServerProcess};
use serde_json::Value;
use std::net::IpAddr;
use vaultquake_input::Hcl;
use vaultquake_input::configcheck::{Address, EditedFile, STAND_IN_SECRET};
use vaultquake_model::FileDifference;

const GAP: &str = "stand-in";
/// The endings of options and variables.
const PATHS: &str = "path _file _directory _dir _cert client_key credentials";
const NAMES: &str = "name namespace _id region project key_ring crypto_key auto_join service tags zone table";
const COSMETIC: &str = "ui log_level log_format auto_join_scheme auto_join_port";

/// The stand-ins of one node.
pub struct StandIns {
    /// The host of each node.
    hosts: Vec<String>,
    index: usize,
    /// The number of `leader_api_addr` that have got one.
    peers: usize,
    scheme: &'static str,
    port: u16,
    /// Whether more than the hosts and ids of nodes was guessed.
    may_break: bool,
}

impl StandIns {
    /// The stand-ins of each host.
    pub fn of_all(hosts: &[ServerHost], nodes: u8) -> Vec<Self> {
        let known = |text: &String| {
            Some(Address::parse(&marked(text))?.host)
                .filter(|host| !host.contains(GAP) && !host.contains('{'))
        };
        let is_address = |name: &String| name.parse::<IpAddr>().is_ok();
        let peers = hosts.iter().flat_map(|host| values(host, "storage", "leader_api_addr"));
        let mut peers: Vec<_> = peers.filter_map(|text| known(&text)).filter(is_address).collect();
        peers.sort();
        peers.dedup();
        let name = |node: usize| {
            let host_name = hosts.get(node).and_then(|host| {
                let advertised = || values(host, "cluster_addr", "cluster_addr").iter().find_map(known);
                host.names.last().cloned().or_else(advertised)
            });
            host_name.or(peers.get(node).cloned()).unwrap_or_else(|| format!("10.231.88.{}", node + 1))
        };
        let names: Vec<_> = (0..hosts.len().max(nodes.into())).map(name).collect();
        hosts
            .iter()
            .enumerate()
            .map(|(index, host)| Self::new(host, index, names.clone()))
            .collect::<Vec<_>>()
    }

    fn new(host: &ServerHost, index: usize, hosts: Vec<String>) -> Self {
        let of_listener = |key| values(host, "listener", key);
        let is_plain = of_listener("tls_cert_file").is_empty()
            || of_listener("tls_disable").first().is_some_and(|off| matches!(&**off, "true" | "True" | "1"));
        let port = of_listener("address").first().and_then(|text| Address::parse(text)?.port);
        Self {
            hosts,
            index,
            peers: 0,
            scheme: if is_plain { "http" } else { "https" },
            port: port.unwrap_or(8200),
            may_break: false,
        }
    }

    pub fn fill_file(&mut self, file: &mut EditedFile) {
        // Each kind of edit has its own reason, and moves the text after it.
        for round in [Edit::Replaced, Edit::Dropped, Edit::LeftToDefault] {
            let (Ok(hcl), mut parts) = (Hcl::parse(&file.text), Vec::new()) else { return };
            for stanza in hcl.entries() {
                for option in stanza.value.descendants().into_iter().chain([stanza]) {
                    let Some(text) = option.value.text().filter(|text| marked(text) != *text) else {
                        continue;
                    };
                    let (edit, value) = self.choose(&stanza.name(), &option.name(), &marked(&text));
                    let span = option.value_span.clone();
                    let rest = &file.text[option.value_span.end..];
                    let comma = usize::from(rest.starts_with(','));
                    match value {
                        _ if edit != round => {}
                        Some(value) => parts.push((span, Value::from(value).to_string())),
                        // JSON allows no comma at the end, so its last option stays, and the run rewrites the
                        // file.
                        None if comma == 0 && file.text.trim_start().starts_with('{') => {}
                        None => parts.push((option.key_span.start..span.end + comma, String::new())),
                    }
                }
            }
            file.replace(parts, round.difference());
        }
    }

    /// Comes after the files.
    pub fn fill_process(mut self, process: &mut ServerProcess) {
        for (name, text) in process.environment.clone().into_iter().filter(|(_, text)| marked(text) != *text)
        {
            let key = name.trim_start_matches("VAULT_").trim_start_matches("BAO_").to_lowercase();
            let (edit, value) = self.choose("seal", &key, &marked(&text));
            process.environment.remove(&name);
            process.environment.extend(value.map(|value| (name, value)));
            process.note(edit.difference());
        }
        process.is_guessed |= self.may_break;
    }

    fn choose(&mut self, stanza: &str, key: &str, text: &str) -> (Edit, Option<String>) {
        let ends_with = |endings: &str| endings.split(' ').any(|ending| key.ends_with(ending));
        let this_host = self.hosts[self.index].clone();
        let scheme = self.scheme;
        let port = self.port;
        let cluster_port = port.saturating_add(1);
        let value = match (stanza, key) {
            _ if ends_with(COSMETIC) => return (Edit::Dropped, None),
            _ if ends_with("node_id") => format!("node-{}", self.index + 1),
            (_, "api_addr" | "redirect_addr") => self.address(text, scheme, &this_host, port),
            (_, "cluster_addr") => self.address(text, "https", &this_host, cluster_port),
            ("listener", "address") => self.address(text, "", "0.0.0.0", port),
            ("listener", "cluster_address") => self.address(text, "", "0.0.0.0", cluster_port),
            (_, "leader_api_addr") => {
                let peer = self.hosts[self.peers % self.hosts.len()].clone();
                self.peers += 1;
                self.address(text, scheme, &peer, port)
            }
            _ => {
                self.may_break = true;
                let service = format!("{GAP}-{}", stanza.replace('_', "-"));
                match stanza {
                    "seal" if ends_with("addr address endpoint") => {
                        self.address(text, "https", &service, 8200)
                    }
                    _ if ends_with("addr address") => self.address(text, "", &service, 8500),
                    _ if ends_with("connection_url") => {
                        format!("postgres://vault:{STAND_IN_SECRET}@{GAP}-storage/vault?sslmode=disable")
                    }
                    _ if ends_with(PATHS) && text.ends_with(GAP) => format!("{text}-{key}"),
                    _ if ends_with(PATHS) || ends_with(NAMES) => text.to_owned(),
                    _ => return (Edit::LeftToDefault, None),
                }
            }
        };
        (Edit::Replaced, Some(value))
    }

    /// Keeps the parts that are known.
    fn address(&mut self, text: &str, scheme: &str, host: &str, port: u16) -> String {
        let (own_scheme, rest) =
            text.split_once("://").unwrap_or((if scheme.is_empty() { "" } else { GAP }, text));
        let unwritten = if rest.ends_with(GAP) { GAP } else { "" };
        let (own_host, own_port) = rest.rsplit_once(':').unwrap_or((rest, unwritten));
        self.may_break |= own_scheme.contains(GAP) || own_port.contains(GAP);
        let port = port.to_string();
        let parts = [(own_scheme, scheme), (own_host, host), (own_port, &*port)];
        let [scheme, host, port] =
            parts.map(|(part, stand_in)| if part.contains(GAP) { stand_in } else { part });
        // Without a port, the address was that of a balancer.
        let port = if port.is_empty() { parts[2].1 } else { port };
        format!("{scheme}://{host}:{port}").trim_start_matches("://").to_owned()
    }
}

#[derive(Clone, Copy, PartialEq)]
enum Edit {
    Replaced,
    Dropped,
    LeftToDefault,
}

impl Edit {
    fn difference(self) -> FileDifference {
        let done = match self {
            Self::Replaced => "Names, addresses and paths that no file decides got stand-ins.",
            Self::Dropped | Self::LeftToDefault => "Settings that no file decides got the server's defaults.",
        };
        let can_change_result = self == Self::LeftToDefault;
        FileDifference { can_change_result, ..FileDifference::minor(done, "their real values") }
    }
}

/// With [`GAP`] for each `${…}`.
fn marked(text: &str) -> String {
    let mut pieces = text.split("${");
    let first = pieces.next().unwrap_or_default().to_owned();
    pieces.fold(first, |all, piece| all + GAP + piece.split_once('}').map_or("", |(_, rest)| rest))
}

fn values(host: &ServerHost, stanza: &str, key: &str) -> Vec<String> {
    let files: Vec<_> =
        host.configuration.iter().filter_map(|source| Hcl::parse(&source.text).ok()).collect();
    let stanzas = files.iter().flat_map(Hcl::entries).filter(|entry| entry.name() == stanza);
    let options = stanzas.flat_map(|entry| entry.value.descendants().into_iter().chain([entry]));
    options.filter(|option| option.name() == key).filter_map(|option| option.value.text()).collect()
}
