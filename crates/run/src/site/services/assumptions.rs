//! Lists what is assumed about the services of one node, and finds where it disagrees with the first node.

use crate::site::account::Account;
use crate::site::config::Stanza;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use vaultquake_input::configcheck::Address;
use vaultquake_model::FileDifference;

/// Vault and Consul have these for Raft, gossip, gRPC and DNS.
const PORTS_WITHOUT_HTTP: [u16; 7] = [8201, 8300, 8301, 8302, 8502, 8503, 8600];

/// By topic, what the first files said about it.
pub type FirstValues = Arc<Mutex<BTreeMap<String, String>>>;

#[derive(Default)]
pub struct Assumptions {
    pub account: Account,
    pub file: PathBuf,
    pub first: FirstValues,
}

impl Assumptions {
    pub fn minor(&self, done: impl Into<String>, untested: &str) {
        self.account.note([FileDifference::minor(done, untested).in_file(&self.file)]);
    }

    pub fn decisive(&self, done: impl Into<String>, untested: &str) {
        self.account.note([FileDifference::decisive(done, untested).in_file(&self.file)]);
    }

    pub fn agrees(&self, topic: &str, value: &str) -> bool {
        self.first.lock().unwrap().entry(topic.to_owned()).or_insert_with(|| value.to_owned()) == value
    }

    /// The value is never quoted. No file is named, because either of the two may be the wrong one.
    pub fn compare(&self, topic: &str, value: &str) {
        if !self.agrees(topic, value) {
            let done = format!(
                "The {topic} differs between the nodes or in the rollout, and each was taken to be right."
            );
            self.account.note([FileDifference::decisive(done, "whether each works in production")]);
        }
    }

    pub fn compare_options(&self, service: &str, stanza: &Stanza, options: &[&str]) {
        for option in options {
            self.compare(&format!("`{option}` of {service}"), &stanza.text(option).unwrap_or_default());
        }
    }

    pub fn check_port(&self, service: &str, at: &Address) {
        let port = at.port_or_default();
        let is_unusual = match at.scheme.as_deref() {
            Some("http") => PORTS_WITHOUT_HTTP.contains(&port) || [443, 8501].contains(&port),
            Some("https") => PORTS_WITHOUT_HTTP.contains(&port) || port == 80,
            _ => false,
        };
        if is_unusual {
            let done =
                format!("Port {port} was given to {service}, although it usually has another protocol.");
            self.decisive(done, "what responds there in production");
        }
    }
}
