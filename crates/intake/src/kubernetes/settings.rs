//! What the rules need of the server's configuration, with the variables that override it.

use super::facts::Facts;
use crate::Placed;
use std::path::PathBuf;
use vaultquake_model::input::Hcl;

#[derive(Default)]
pub(super) struct Settings {
    /// Whether all of the configuration was read, so that what it lacks is missing.
    pub is_complete: bool,
    pub is_raft: bool,
    /// The folder of a store on the pod's disk.
    pub store: Option<Placed<PathBuf>>,
    pub node_id: Option<Placed<String>>,
    pub has_seal: bool,
    pub is_registered: bool,
    /// For each listener on the port of the API, whether it has TLS.
    pub listeners: Vec<Placed<bool>>,
    /// The names of the options at the top level.
    pub options: Vec<String>,
}

impl Settings {
    pub fn read(facts: &Facts) -> Self {
        let mut settings = Self { is_complete: !facts.has_hidden_config, ..Self::default() };
        for source in &facts.sources {
            let Ok(config) = Hcl::parse(&source.text) else {
                settings.is_complete = false;
                continue;
            };
            for attribute in config.entries() {
                let name = attribute.name();
                for block in attribute.blocks() {
                    let option = |key: &str| {
                        let entry = block.body.entries().into_iter().rfind(|entry| entry.key == key)?;
                        Some(Placed { value: entry.value.text()?, place: source.place(entry.line) })
                    };
                    match (name.as_str(), block.kind(&name).unwrap_or_default().as_str()) {
                        ("storage", kind @ ("raft" | "file")) => {
                            settings.is_raft = kind == "raft";
                            settings.store =
                                option("path").map(|it| Placed { value: it.value.into(), place: it.place });
                            settings.node_id = option("node_id");
                        }
                        ("seal", kind) => {
                            settings.has_seal |= kind != "shamir" && !block.body.is_on("disabled")
                        }
                        ("service_registration", "kubernetes") => settings.is_registered = true,
                        ("listener", "tcp")
                            if option("address").is_none_or(|it| it.value.ends_with(":8200")) =>
                        {
                            let is_plain = block.body.get("tls_disable").map_or(Some(false), Hcl::flag);
                            let place = source.place(block.line);
                            settings
                                .listeners
                                .extend(is_plain.map(|is_plain| Placed { value: !is_plain, place }));
                        }
                        _ => {}
                    }
                }
                settings.options.push(name);
            }
        }
        if let Some(id) = facts.variable("RAFT_NODE_ID") {
            settings.node_id = Some(Placed { value: id.value.to_owned(), place: id.place });
        }
        if let Some(path) = facts.variable("RAFT_PATH").filter(|_| settings.is_raft) {
            settings.store = Some(Placed { value: path.value.into(), place: path.place });
        }
        settings.has_seal |= facts.variable("SEAL_TYPE").is_some_and(|kind| kind.value != "shamir");
        settings
    }

    pub fn has(&self, option: &str) -> bool {
        self.options.iter().any(|name| name == option)
    }
}
