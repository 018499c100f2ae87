//! The parsed files of one server, and what they say of its storage, its seal and its peers.

use super::files::{NodeFiles, Stanza};
use super::text::ServerText;
use crate::intake::{AuditDevice, Fact, Located, SHAMIR, SourceLocation};
use std::collections::BTreeSet;
use std::path::Path;
use vaultquake_input::client_path::is_in;
use vaultquake_input::configcheck::Address;
use vaultquake_input::{ConfigFile, Hcl, InputError};
use vaultquake_model::ServerConfig;
use vaultquake_scenario::{StanzaError, adapt_config};

#[derive(Clone)]
pub struct Node {
    /// The texts, in the order in which the server reads them.
    pub texts: Vec<ServerText>,
    files: NodeFiles,
    pub config: ServerConfig,
    /// The type of its storage.
    pub storage: Located<String>,
}

/// The `retry_join` stanzas of a node.
pub struct Joins {
    /// Each `leader_api_addr` once, as `host:port`.
    pub addresses: Vec<String>,
    /// Whether no entry is a template or finds nodes through a cloud.
    pub is_complete: bool,
    pub location: SourceLocation,
}

impl Node {
    /// `texts` must not be empty.
    pub fn read(texts: Vec<ServerText>) -> Result<Self, InputError> {
        let parse = |ServerText { source, assumptions, .. }: &ServerText| {
            let hcl = Hcl::parse(&source.text).map_err(|error| {
                let way_out = if assumptions.is_empty() {
                    "correct it, because no server starts with it"
                } else {
                    "this is a template, so name the file that a server gets from it"
                };
                let reason = format!("{}; {way_out}", error.why);
                InputError::at(&source.file, source.location(error.line).line, reason)
            })?;
            Ok(ConfigFile { path: source.file.clone(), hcl })
        };
        let parsed = texts.iter().map(parse).collect::<Result<Vec<_>, InputError>>()?;
        let config = adapt_config(&parsed);
        let sources = texts.iter().map(|text| text.source.clone());
        let files = NodeFiles(sources.zip(parsed.into_iter().map(|file| file.hcl)).collect());
        let storage = files
            .stanzas("storage")
            .pop()
            .map(|stanza| Located { value: stanza.kind, location: stanza.location });
        let storage = storage
            .unwrap_or_else(|| Located { value: String::new(), location: texts[0].source.location(1) });
        let config = config.map_err(|error| {
            let stanza =
                error.find::<StanzaError>().and_then(|it| files.stanzas(it.stanza).into_iter().next());
            let location = stanza.map_or_else(|| storage.location.clone(), |stanza| stanza.location);
            InputError::at(&location.file, location.line, error.to_string())
        })?;
        Ok(Self { texts, files, config, storage })
    }

    /// `None` without texts, or if no server starts with them.
    pub fn usable(texts: &[ServerText]) -> Option<Self> {
        texts.first()?;
        Self::read(texts.to_vec()).ok()
    }

    pub fn stanzas(&self, name: &str) -> Vec<Stanza<'_>> {
        self.files.stanzas(name)
    }

    pub fn is_uncertain(&self) -> bool {
        self.texts.iter().any(|text| text.is_uncertain)
    }

    pub fn is_raft(&self) -> bool {
        self.storage.value == "raft"
    }

    /// Whether several servers can share the storage.
    pub fn can_have_peers(&self) -> bool {
        let has_locks =
            "raft consul etcd zookeeper postgresql mysql dynamodb gcs spanner foundationdb cockroachdb oci";
        is_in(has_locks, &self.storage.value) || !self.stanzas("ha_storage").is_empty()
    }

    pub fn seal_location(&self) -> Option<SourceLocation> {
        let is_in_force = |stanza: &Stanza| {
            Some(&stanza.kind) == self.config.seal.as_ref() && !stanza.body.is_on("disabled")
        };
        self.stanzas("seal").into_iter().find(is_in_force).map(|stanza| stanza.location)
    }

    /// The type of the seal. Without a stanza, it has the given place.
    pub fn seal(&self, fallback: SourceLocation) -> Fact<String> {
        let kind = self.config.seal.as_deref().unwrap_or(SHAMIR);
        Fact::Read(kind.to_owned(), self.seal_location().unwrap_or(fallback))
    }

    /// An option at the top level, unless it is a template.
    pub fn option(&self, key: &str) -> Option<String> {
        literal(self.files.get(key)?.value)
    }

    /// An option of the storage, unless it is a template.
    pub fn storage_option(&self, key: &str) -> Option<Located<String>> {
        let Located { value, location } = self.stanzas("storage").pop()?.options(key).pop()?;
        Some(Located { value: literal(value)?, location })
    }

    /// Where an option with this key stands, at the top level or in the storage or a listener.
    pub fn location_of(&self, key: &str) -> Option<SourceLocation> {
        let inner = ["storage", "listener"].into_iter().flat_map(|name| self.stanzas(name));
        Some(self.files.top_levels().chain(inner).flat_map(|stanza| stanza.options(key)).next()?.location)
    }

    /// Whether `host:port` leads to this node, by its `api_addr`, its listener or its id.
    pub fn is_at(&self, address: &str) -> bool {
        let listeners = self.stanzas("listener");
        let listening = listeners.iter().filter_map(|listener| literal(listener.body.get("address")?));
        let (host, port) = address.rsplit_once(':').unwrap_or((address, ""));
        let is_name = |name: &str| !name.starts_with(|c: char| c.is_ascii_digit());
        let is_same = |known: String| {
            let (own_host, own_port) = known.rsplit_once(':').unwrap_or((&known, ""));
            known == address
                || own_port == port && is_name(host) && first_label(own_host) == first_label(host)
        };
        self.option("api_addr")
            .into_iter()
            .chain(listening)
            .filter_map(|url| host_and_port(&url))
            .any(is_same)
            || self.storage_option("node_id").is_some_and(|id| id.value.to_lowercase() == first_label(host))
    }

    pub fn joins(&self) -> Option<Joins> {
        let entries = self.stanzas("storage").pop()?.options("retry_join");
        let location = entries.first()?.location.clone();
        let address = |body: &Hcl| host_and_port(&literal(body.get("leader_api_addr")?)?);
        let all: Vec<_> = entries.iter().flat_map(|entry| entry.value.bodies()).map(address).collect();
        let is_complete = !self.is_uncertain() && !all.is_empty() && all.iter().all(Option::is_some);
        let addresses: Vec<_> = all.into_iter().flatten().collect::<BTreeSet<_>>().into_iter().collect();
        Some(Joins { addresses, is_complete, location })
    }

    /// The devices of the `audit` stanzas, which only OpenBao has.
    pub fn audit_devices(&self) -> Vec<Located<AuditDevice>> {
        let device = |stanza: Stanza| {
            let options = stanza.body.get("options");
            let path = options
                .and_then(|options| options.get("file_path").or(options.get("path")))
                .and_then(Hcl::text);
            let value = match (stanza.kind.as_str(), path.as_deref()) {
                ("file", Some("discard" | "/dev/null")) => return None,
                ("file", Some("stdout" | "/dev/stdout")) => AuditDevice::Stdout,
                ("file", path) => AuditDevice::File(Path::new(path?).parent()?.to_owned()),
                ("syslog", _) => AuditDevice::Syslog,
                _ => AuditDevice::Socket,
            };
            Some(Located { value, location: stanza.location })
        };
        self.stanzas("audit").into_iter().filter_map(device).collect()
    }
}

fn literal(value: &Hcl) -> Option<String> {
    if value.is_template() { None } else { value.text() }
}

fn host_and_port(url: &str) -> Option<String> {
    let Address { host, port, .. } = Address::parse(url)?;
    Some(format!("{host}:{}", port.unwrap_or(8200)))
}

fn first_label(host: &str) -> &str {
    host.split('.').next().unwrap_or(host)
}
