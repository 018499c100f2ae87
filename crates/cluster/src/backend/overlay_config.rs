//! Fills the user's configuration with what one node needs: its addresses, paths, certificate, seal and audit
//! devices.

use serde_json::Value;
use std::fmt::Write;
use vaultquake_input::{Attribute, Form, Hcl};
use vaultquake_model::{ConfigOption, ConfigValue, ServerConfig};

/// Our speed-ups and preferences. Where the user's configuration lacks them, the server's default applies.
const USERS_CHOICE: [&str; 7] = [
    "autopilot_reconcile_interval",
    "autopilot_update_interval",
    "disable_mlock",
    "max_idle_connections",
    "telemetry",
    "tls_disable",
    "tls_min_version",
];

/// `ours` is the configuration that the node would have without the user's.
pub(super) fn overlay(config: &ServerConfig, ours: &str) -> String {
    let ours = match Hcl::parse(ours) {
        Ok(ours) => options_of(&ours),
        // A folder may have a name that HCL cannot hold. No server starts with only a comment.
        Err(error) => return format!("# The node's own options cannot be read: {error}\n"),
    };
    let mut text = String::new();
    write(&mut text, &merged(&config.options, &ours), 0);
    text
}

fn options_of(block: &Hcl) -> Vec<ConfigOption> {
    let is_needed = |attribute: &&Attribute| !USERS_CHOICE.contains(&attribute.key.as_str());
    let option = |mut attribute: &Attribute| {
        let name = &attribute.key;
        let mut labels = Vec::new();
        while let (Form::Labelled, [label]) = (attribute.form, &attribute.value.entries()[..]) {
            labels.push(label.key.clone());
            attribute = *label;
        }
        match &attribute.value {
            Hcl::Scalar(value) => ConfigOption::plain(name, value.clone()),
            list @ Hcl::List(_) => {
                ConfigOption::plain(name, Value::from_iter(list.scalars().into_iter().cloned()))
            }
            block @ Hcl::Block(_) => ConfigOption::block(name, labels, options_of(block)),
        }
    };
    block.entries().into_iter().filter(is_needed).map(option).collect()
}

/// Ours take the places of the user's, as often as those are written, so that a server still sees an option
/// twice. They keep our spelling: a storage would ignore `Address`, and connect to its default.
fn merged(users: &[ConfigOption], ours: &[ConfigOption]) -> Vec<ConfigOption> {
    let filled = users.iter().filter_map(|user| match ours.iter().find(|our| user.is(&our.name)) {
        Some(ConfigOption { name, value: ConfigValue::Block { labels, options } }) => {
            Some(ConfigOption::block(name, labels.clone(), merged(user.options(), options)))
        }
        Some(our) => Some(our.clone()),
        None => {
            if user.value != ConfigValue::OfNode {
                Some(user.clone())
            } else {
                None
            }
        }
    });
    let added = ours.iter().filter(|our| !users.iter().any(|user| user.is(&our.name)));
    filled.chain(added.cloned()).collect()
}

/// The strings of JSON are those of HCL too, unless they contain `${`, which no option of the user does.
fn write(text: &mut String, options: &[ConfigOption], depth: usize) {
    let indent = "  ".repeat(depth);
    for ConfigOption { name, value } in options {
        let is_word = name.starts_with(|c: char| c.is_ascii_alphabetic())
            && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
            && name.parse::<bool>().is_err();
        let name = if is_word { name.clone() } else { Value::from(name.as_str()).to_string() };
        let _ = match value {
            ConfigValue::Plain(value) => writeln!(text, "{indent}{name} = {value}"),
            ConfigValue::Block { labels, options } => {
                let labels: String =
                    labels.iter().map(|label| format!(" {}", Value::from(label.as_str()))).collect();
                let _ = writeln!(text, "{indent}{name}{labels} {{");
                write(text, options, depth + 1);
                writeln!(text, "{indent}}}")
            }
            ConfigValue::OfNode => Ok(()),
        };
    }
}
