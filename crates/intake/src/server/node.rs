//! The parsed files of one server, and what they say of its storage, its seal and its peers.

use super::text::ServerText;
use crate::{AuditDevice, Place, Placed, Source};
use std::path::Path;
use vaultquake_configcheck::Address;
use vaultquake_input::{ConfigFile, Hcl, InputError};
use vaultquake_model::ServerConfig;
use vaultquake_scenario::adapt_config;

#[derive(Clone)]
pub struct Node {
    /// In the order in which the server reads them.
    pub texts: Vec<ServerText>,
    files: Vec<ConfigFile>,
    pub config: ServerConfig,
    /// The type of its storage.
    pub storage: Placed<String>,
}

pub struct Stanza<'n> {
    pub kind: String,
    pub body: &'n Hcl,
    pub place: Place,
    source: &'n Source,
}

/// The `retry_join` stanzas of a node.
pub struct Joins {
    /// Each `leader_api_addr` once, as `host:port`.
    pub addresses: Vec<String>,
    /// Whether no entry is a template or finds nodes through a cloud.
    pub is_complete: bool,
    pub place: Place,
}

impl Node {
    /// `texts` must not be empty.
    pub fn read(texts: Vec<ServerText>) -> Result<Self, InputError> {
        let parse = |ServerText { source, assumptions, .. }: &ServerText| {
            let hcl = Hcl::parse(&source.text).map_err(|error| {
                let way_out = match assumptions.is_empty() {
                    true => "correct it, because no server starts with it",
                    false => "this is a template, so name the file that a server gets from it",
                };
                InputError::at(
                    &source.file,
                    source.place(error.line).line,
                    format!("{}; {way_out}", error.why),
                )
            })?;
            Ok(ConfigFile { path: source.file.clone(), hcl })
        };
        let files = texts.iter().map(parse).collect::<Result<Vec<_>, InputError>>()?;
        let storage = stanzas(&texts, &files, "storage")
            .pop()
            .map(|stanza| Placed { value: stanza.kind, place: stanza.place });
        let storage =
            storage.unwrap_or_else(|| Placed { value: String::new(), place: texts[0].source.place(1) });
        let config = adapt_config(&files).map_err(|why| {
            let why = why.to_string();
            let listener =
                stanzas(&texts, &files, "listener").into_iter().find(|_| why.starts_with("the listener"));
            let seal = stanzas(&texts, &files, "seal").into_iter().find(|_| why.contains("a seal "));
            let place = listener.or(seal).map_or_else(|| storage.place.clone(), |stanza| stanza.place);
            InputError::at(&place.file, place.line, why)
        })?;
        Ok(Self { texts, files, config, storage })
    }

    pub fn stanzas(&self, name: &str) -> Vec<Stanza<'_>> {
        stanzas(&self.texts, &self.files, name)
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
        has_locks.split(' ').any(|kind| kind == self.storage.value) || !self.stanzas("ha_storage").is_empty()
    }

    pub fn seal_place(&self) -> Option<Place> {
        let is_in_force = |stanza: &Stanza| {
            Some(&stanza.kind) == self.config.seal.as_ref() && !stanza.body.is_on("disabled")
        };
        self.stanzas("seal").into_iter().find(is_in_force).map(|stanza| stanza.place)
    }

    /// An option at the top level, unless it is a template.
    pub fn option(&self, key: &str) -> Option<String> {
        literal(self.files.iter().rev().find_map(|file| file.hcl.get(key))?)
    }

    /// An option of the storage, unless it is a template.
    pub fn storage_option(&self, key: &str) -> Option<Placed<String>> {
        let storage = self.stanzas("storage").pop()?;
        let entry = storage.body.entries().into_iter().rfind(|entry| entry.key == key)?;
        Some(Placed { value: literal(&entry.value)?, place: storage.source.place(entry.line) })
    }

    /// Where an option with this key stands, at the top level or in the storage or a listener.
    pub fn place_of(&self, key: &str) -> Option<Place> {
        let tops = self.texts.iter().zip(&self.files).map(|(text, file)| (&text.source, &file.hcl));
        let inner = ["storage", "listener"].into_iter().flat_map(|name| self.stanzas(name));
        tops.chain(inner.map(|stanza| (stanza.source, stanza.body))).find_map(|(source, body)| {
            Some(source.place(body.entries().into_iter().find(|entry| entry.key == key)?.line))
        })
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
        let storage = self.stanzas("storage").pop()?;
        let entries: Vec<_> =
            storage.body.entries().into_iter().filter(|entry| entry.key == "retry_join").collect();
        let place = storage.source.place(entries.first()?.line);
        let address = |body: &Hcl| host_and_port(&literal(body.get("leader_api_addr")?)?);
        let all: Vec<_> = entries.iter().flat_map(|entry| entry.value.bodies()).map(address).collect();
        let is_complete = !self.is_uncertain() && !all.is_empty() && all.iter().all(Option::is_some);
        let mut addresses: Vec<_> = all.into_iter().flatten().collect();
        addresses.sort();
        addresses.dedup();
        Some(Joins { addresses, is_complete, place })
    }

    /// Those of the `audit` stanzas, which only OpenBao has.
    pub fn audit_devices(&self) -> Vec<Placed<AuditDevice>> {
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
            Some(Placed { value, place: stanza.place })
        };
        self.stanzas("audit").into_iter().filter_map(device).collect()
    }
}

fn stanzas<'n>(texts: &'n [ServerText], files: &'n [ConfigFile], name: &str) -> Vec<Stanza<'n>> {
    let mut found = Vec::new();
    for (ServerText { source, .. }, file) in texts.iter().zip(files) {
        for block in file
            .hcl
            .entries()
            .into_iter()
            .filter(|entry| entry.name() == name)
            .flat_map(|entry| entry.blocks())
        {
            let (kind, place) = (block.kind(name).unwrap_or_default(), source.place(block.line));
            found.push(Stanza { kind, body: block.body, place, source });
        }
    }
    found
}

fn literal(value: &Hcl) -> Option<String> {
    value.text().filter(|_| !value.is_template())
}

fn host_and_port(url: &str) -> Option<String> {
    let Address { host, port, .. } = Address::parse(url)?;
    Some(format!("{host}:{}", port.unwrap_or(8200)))
}

fn first_label(host: &str) -> &str {
    host.split('.').next().unwrap_or(host)
}
