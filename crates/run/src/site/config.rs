//! The files and variables of one node, and the addresses that they name.

use std::collections::BTreeMap;
use std::path::Path;
use vaultquake_input::configcheck::{Address, EditedFile, asks_for_no_vote};
use vaultquake_input::{Attribute, Hcl};
use vaultquake_model::error::{Context, Result};

#[derive(Clone)]
pub struct NodeConfig {
    /// Never empty.
    pub files: Vec<EditedFile>,
    pub environment: BTreeMap<String, String>,
    /// One for each file.
    pub parsed: Vec<Hcl>,
}

pub struct Stanza<'c> {
    pub kind: String,
    pub body: &'c Hcl,
}

impl Stanza<'_> {
    pub fn text(&self, key: &str) -> Option<String> {
        self.body.get(key)?.text()
    }

    /// The address of a listener.
    pub fn address(&self) -> Option<Address> {
        address(&self.text("address").unwrap_or_else(|| "127.0.0.1:8200".to_owned()))
    }
}

/// A template that the server evaluates, such as `{{ GetPrivateIP }}`, stands for any address of the host.
pub fn address(text: &str) -> Option<Address> {
    match text.split_once("{{").zip(text.rsplit_once("}}")) {
        Some(((before, _), (_, after))) => Address::parse(&format!("{before}0.0.0.0{after}")),
        None => Address::parse(text),
    }
}

/// Unless each host has this address.
pub fn host_name(text: &str) -> Option<String> {
    address(text)
        .filter(|address| !address.is_loopback() && !address.is_unspecified())
        .map(|address| address.host)
}

impl NodeConfig {
    pub fn new(files: Vec<EditedFile>, environment: BTreeMap<String, String>) -> Result<Self> {
        let parse = |file: &EditedFile| Hcl::parse(&file.text).context(&file.given.path.to_string_lossy());
        Ok(Self { parsed: files.iter().map(parse).collect::<Result<_>>()?, files, environment })
    }

    pub fn edit(&mut self, mut edit: impl FnMut(&mut EditedFile, &Hcl)) -> Result<()> {
        self.files.iter_mut().zip(&self.parsed).for_each(|(file, hcl)| edit(file, hcl));
        *self = Self::new(self.files.clone(), self.environment.clone())?;
        Ok(())
    }

    pub fn path(&self) -> &Path {
        &self.files[0].given.path
    }

    /// At any depth.
    pub fn options(&self) -> Vec<&Attribute> {
        self.parsed.iter().flat_map(Hcl::descendants).collect()
    }

    pub fn texts(&self, key: &str) -> Vec<String> {
        let named = self.options().into_iter().filter(|option| option.name() == key);
        named.filter_map(|option| option.value.text()).collect()
    }

    pub fn stanzas(&self, name: &str) -> Vec<Stanza<'_>> {
        let named = self.parsed.iter().flat_map(Hcl::entries).filter(|entry| entry.name() == name);
        let blocks = named.flat_map(Attribute::blocks);
        blocks.map(|block| Stanza { kind: block.kind(name).unwrap_or_default(), body: block.body }).collect()
    }

    pub fn raft(&self) -> Option<Stanza<'_>> {
        self.stanzas("storage").pop().filter(|storage| storage.kind == "raft")
    }

    /// `name` is without `VAULT_` or `BAO_`.
    pub fn variable(&self, name: &str) -> Option<String> {
        ["BAO", "VAULT"].iter().find_map(|prefix| self.environment.get(&format!("{prefix}_{name}")).cloned())
    }

    pub fn api_addr(&self) -> Option<String> {
        let in_files =
            ["api_addr", "redirect_addr", "advertise_addr"].iter().find_map(|key| self.texts(key).pop());
        self.variable("API_ADDR").or(in_files)
    }

    pub fn cluster_addr(&self) -> Option<String> {
        self.variable("CLUSTER_ADDR").or(self.texts("cluster_addr").pop())
    }

    pub fn node_id(&self) -> Option<String> {
        self.variable("RAFT_NODE_ID").or_else(|| self.raft()?.text("node_id"))
    }

    /// The values of an option of `retry_join`. The server ignores one outside of the storage block.
    pub fn joins(&self, key: &str) -> Vec<String> {
        let options = self.raft().into_iter().flat_map(|raft| raft.body.descendants());
        options.filter(|option| option.name() == key).filter_map(|option| option.value.text()).collect()
    }

    pub fn joins_without_vote(&self) -> bool {
        asks_for_no_vote(&self.environment)
            || self.raft().is_some_and(|raft| raft.body.is_on("retry_join_as_non_voter"))
    }

    /// The hosts of its `retry_join`.
    pub fn peers(&self) -> Vec<String> {
        self.joins("leader_api_addr").iter().filter_map(|text| host_name(text)).collect()
    }

    pub fn listeners(&self) -> Vec<Stanza<'_>> {
        self.stanzas("listener").into_iter().filter(|listener| listener.kind == "tcp").collect()
    }

    /// The listener for clients: one that other hosts reach, and if possible on the port of `api_addr`.
    pub fn api_listener(&self) -> Option<Stanza<'_>> {
        let port = self.api_addr().and_then(|text| address(&text)?.port);
        let serving = self.listeners().into_iter().filter(|listener| !listener.body.serves_only_metrics());
        serving.min_by_key(|listener| {
            listener.address().map(|address| (address.is_loopback(), address.port != port))
        })
    }

    /// The hosts that only this node can be: that of its Raft traffic, and those on which it listens.
    pub fn bound_names(&self) -> Vec<String> {
        let listeners = self.listeners();
        let bound = listeners
            .iter()
            .flat_map(|listener| ["address", "cluster_address"].map(|key| listener.text(key)));
        [self.cluster_addr()].into_iter().chain(bound).filter_map(|text| host_name(&text?)).collect()
    }
}
