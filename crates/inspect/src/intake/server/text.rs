//! Tells a server's configuration, or a part of one, from the other files that are written in HCL or JSON.

use crate::intake::{Located, Source};
use std::collections::BTreeSet;
use vaultquake_input::client_path::is_in;
use vaultquake_input::configcheck::options::{Section, all_types, table};
use vaultquake_input::{Attribute, Form, Hcl};

/// Keys of Agents, policies, Terraform, Consul, Nomad and Boundary.
const FOREIGN_KEYS: &str = "auto_auth api_proxy cache template vault path resource variable terraform \
                            module provider job datacenter data_dir controller worker";

/// A text that a server reads, with what had to be guessed if it comes from a template.
#[derive(Clone, Default)]
pub struct ServerText {
    pub source: Source,
    pub has_byte_order_mark: bool,
    /// The lines of the text that have a stand-in, counted from 1.
    pub guessed_lines: BTreeSet<usize>,
    /// Whether the server's text may have other options, because a branch was chosen or a line was left out.
    pub is_uncertain: bool,
    /// The names of the files that the template includes.
    pub includes: Vec<String>,
    /// The length of the list over which the template repeats `retry_join`.
    pub peers: Option<Located<u8>>,
    pub assumptions: Vec<String>,
}

impl ServerText {
    pub fn plain(source: Source) -> Self {
        Self { source, ..Self::default() }
    }
}

/// What a text contributes to a configuration.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Shape {
    pub has_storage: bool,
    pub has_listener: bool,
    pub has_seal: bool,
    /// Whether it has `api_addr` or `cluster_addr`, which belong to one node.
    pub has_address: bool,
}

/// `None` if the text is no part of a server's configuration.
pub fn shape(text: &str) -> Option<Shape> {
    let Ok(hcl) = Hcl::parse(text) else { return shape_of_broken(text) };
    let entries = hcl.entries();
    let has = |name: &str| {
        entries.iter().filter(|entry| entry.name() == name).any(|entry| {
            let is_typed =
                |kind: String| entry.form == Form::Labelled || all_types(name).contains(kind.as_str());
            entry.blocks().iter().any(|block| block.kind(name).is_some_and(is_typed))
        })
    };
    let shape = Shape {
        has_storage: has("storage"),
        has_listener: has("listener"),
        has_seal: has("seal"),
        has_address: hcl.get("api_addr").or(hcl.get("cluster_addr")).is_some(),
    };
    let is_foreign = entries.iter().any(|entry| is_in(FOREIGN_KEYS, &entry.key));
    let is_known = |name: String| table().any(|known| known.section == Section::Top && known.name == name);
    // In JSON, a key such as `storage` or `ui` may belong to any program.
    let is_plain = |entry: &&Attribute| !matches!(&*entry.name(), "storage" | "listener");
    let has_only_known =
        !entries.is_empty() && entries.iter().all(|entry| is_known(entry.name()) && is_plain(entry));
    let has_stanza = shape.has_storage || shape.has_listener || shape.has_seal;
    if shape.has_storage && shape.has_listener || !is_foreign && (has_stanza || has_only_known) {
        Some(shape)
    } else {
        None
    }
}

/// Only a text with both stanzas is taken, so that the error in it is reported.
fn shape_of_broken(text: &str) -> Option<Shape> {
    let is_json = text.trim_start().starts_with('{');
    let has = |name: &str| {
        if is_json {
            text.contains(&format!("\"{name}\"")) && (name != "listener" || text.contains("\"tcp\""))
        } else {
            text.lines().any(|line| opens(line, name))
        }
    };
    let is_whole = (has("storage") || has("backend")) && has("listener");
    if is_whole { Some(Shape { has_storage: true, has_listener: true, ..Shape::default() }) } else { None }
}

/// Whether a text that may have an error is a server's configuration, or a part of one.
pub fn is_meant_for_a_server(text: &str) -> bool {
    let has_stanza = |line: &str| ["storage", "listener", "seal"].iter().any(|name| opens(line, name));
    let is_foreign = |line: &str| {
        line.split([' ', '{', '=']).next().is_some_and(|key| !key.is_empty() && is_in(FOREIGN_KEYS, key))
    };
    shape_of_broken(text).is_some() || text.lines().any(has_stanza) && !text.lines().any(is_foreign)
}

fn opens(line: &str, name: &str) -> bool {
    line.trim_start().strip_prefix(name).is_some_and(|rest| rest.trim_start().starts_with('"'))
}

/// A quick test that spares most files the parser.
pub fn mentions_stanza(text: &str) -> bool {
    let keywords = "storage backend listener seal api_addr cluster_addr telemetry service_registration audit \
                 disable_mlock lease_ttl log_level cluster_name";
    keywords.split_whitespace().any(|word| text.contains(word))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn configurations_and_their_parts_are_recognised() {
        for text in [
            "storage \"raft\" {}\nlistener \"tcp\" {}",
            r#"{"backend":{"file":{"path":"/x"}},"listener":[{"tcp":{"tls_disable":1}}]}"#,
            "storage \"raft\" {\nlistener \"tcp\" {}",
        ] {
            assert!(shape(text).is_some_and(|shape| shape.has_storage && shape.has_listener), "{text}");
        }
        assert!(shape("seal \"awskms\" {}").is_some_and(|shape| shape.has_seal));
        assert_eq!(shape("telemetry { disable_hostname = true }"), Some(Shape::default()));
    }

    #[test]
    fn files_of_other_programs_are_not() {
        for text in [
            "path \"sys/seal\" { capabilities = [\"update\"] }",
            "auto_auth {}\nlistener \"tcp\" {}",
            "datacenter = \"a\"\ntelemetry {}",
            "terraform {\n backend \"s3\" {}\n}",
            "controller {}\nlistener \"tcp\" {}",
            r#"{"storage":{"size":1}}"#,
            "storage: a\nlistener: b",
            "",
        ] {
            assert_eq!(shape(text), None, "{text}");
        }
    }
}
