//! What the stanzas and values of a configuration mean to a server, whether they are written in HCL or in
//! JSON.

use super::hcl::{Attribute, Form, Hcl};
use serde_json::Value;
use vaultquake_model::error::Result;
use vaultquake_model::server_duration_s;

/// One of the blocks under a key such as `listener`.
pub struct Block<'c> {
    /// The attributes whose keys are its labels.
    pub labels: Vec<&'c Attribute>,
    pub line: usize,
    pub body: &'c Hcl,
}

impl Attribute {
    /// The key in lower case, and today's name for the former name of a stanza.
    pub fn name(&self) -> String {
        match self.key.to_ascii_lowercase().as_str() {
            "backend" => "storage".to_owned(),
            "ha_backend" => "ha_storage".to_owned(),
            "hsm" => "seal".to_owned(),
            name => name.to_owned(),
        }
    }

    /// In JSON, the keys of an object that holds only objects are labels.
    pub fn blocks(&self) -> Vec<Block<'_>> {
        let mut found = Vec::new();
        for body in self.value.bodies() {
            let inner = body.entries();
            // The options of an audit device are its only content, and no label.
            let is_label = |it: &&Attribute| matches!(it.value, Hcl::Block(_)) && it.key != "options";
            if self.form == Form::Labelled
                || self.form == Form::Json && !inner.is_empty() && inner.iter().all(is_label)
            {
                for label in inner {
                    for mut block in label.blocks() {
                        block.labels.insert(0, label);
                        found.push(block);
                    }
                }
            } else {
                found.push(Block { labels: Vec::new(), line: self.line, body });
            }
        }
        found
    }
}

impl Block<'_> {
    /// Its type in lower case, such as `tcp`. Some stanzas may also give it as an option, which then counts.
    pub fn kind(&self, stanza: &str) -> Option<String> {
        let option = if matches!(stanza, "listener" | "audit" | "user_lockout") {
            self.body.get("type")
        } else {
            None
        };
        let option = option.filter(|value| !value.is_template()).and_then(Hcl::text);
        Some(option.as_ref().or(self.labels.first().map(|label| &label.key))?.to_lowercase())
    }
}

/// The type and the body of each stanza with this name. One without a type is an error.
pub fn typed_stanzas<'c>(attributes: &[&'c Attribute], name: &str) -> Result<Vec<(String, &'c Hcl)>> {
    let untyped =
        || format!("`{name}` has no type, so the server does not start; {}", how_to_write_type(name));
    let blocks = attributes.iter().filter(|it| it.name() == name).flat_map(|it| it.blocks());
    blocks.map(|block| Ok((block.kind(name).ok_or_else(untyped)?, block.body))).collect()
}

pub fn how_to_write_type(stanza: &str) -> String {
    format!("write `{stanza} \"TYPE\" {{ … }}`; in JSON, the type holds an object and no list")
}

impl Hcl {
    /// The block itself, or those of a list.
    pub fn bodies(&self) -> Vec<&Self> {
        match self {
            Self::Scalar(_) => Vec::new(),
            Self::List(values) => values.iter().flat_map(Self::bodies).collect(),
            Self::Block(_) => vec![self],
        }
    }

    pub fn is_block(&self) -> bool {
        !self.bodies().is_empty()
    }

    /// The attributes at any depth, in the order of the text.
    pub fn descendants(&self) -> Vec<&Attribute> {
        self.entries()
            .into_iter()
            .flat_map(|entry| [vec![entry], entry.value.descendants()].concat())
            .collect()
    }

    /// The number of keys at any depth.
    pub fn count_keys(&self) -> usize {
        self.entries().iter().map(|entry| 1 + entry.value.count_keys()).sum()
    }

    /// The value of an option of this block. Of several, the last counts.
    pub fn get(&self, key: &str) -> Option<&Self> {
        self.all(key).pop()
    }

    pub fn is_on(&self, key: &str) -> bool {
        self.get(key).and_then(Self::flag) == Some(true)
    }

    /// For the body of a server's listener.
    pub fn serves_only_metrics(&self) -> bool {
        self.get("role").and_then(Self::text).as_deref() == Some("metrics_only")
            || self.all("telemetry").iter().any(|telemetry| telemetry.is_on("metrics_only"))
    }

    /// Whether a tool has yet to put the value in, or the server looks it up.
    pub fn is_template(&self) -> bool {
        // Such as `API_ADDR`, which the Helm charts replace.
        let is_marker =
            |text: &str| text.contains('_') && text.chars().all(|c| c.is_ascii_uppercase() || c == '_');
        let is_one = |text: &str| {
            text.contains("${") || text.contains("{{") || text.starts_with('$') || is_marker(text)
        };
        matches!(self, Self::Scalar(Value::String(text)) if is_one(text))
    }

    /// A scalar as text. An empty one counts as none.
    pub fn text(&self) -> Option<String> {
        match self {
            Self::Scalar(Value::String(text)) => {
                if text.is_empty() {
                    None
                } else {
                    Some(text.clone())
                }
            }
            Self::Scalar(Value::Null) | Self::List(_) | Self::Block(_) => None,
            Self::Scalar(other) => Some(other.to_string()),
        }
    }

    /// `2` is true, but servers refuse `"2"`.
    pub fn flag(&self) -> Option<bool> {
        match (self, self.text()?.as_str()) {
            (Self::Scalar(Value::Number(number)), _) => Some(number.as_f64()? != 0.0),
            (_, "0" | "f" | "F" | "false" | "False" | "FALSE") => Some(false),
            (_, "1" | "t" | "T" | "true" | "True" | "TRUE") => Some(true),
            _ => None,
        }
    }

    /// The value as a duration of the server.
    pub fn seconds(&self) -> Option<f64> {
        match self {
            Self::Scalar(Value::Number(number)) => number.as_f64(),
            _ => server_duration_s(&self.text()?),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn flags_and_types_are_read_as_by_openbao() {
        let flag = |value| Hcl::parse(&format!("a = {value}")).unwrap().get("a")?.flag();
        assert_eq!(
            ["2", "0.0", r#""2""#, r#""tRue""#, "[true]"].map(flag),
            [Some(true), Some(false), None, None, None]
        );
        for (text, name, kind) in [
            (r#"listener "unix" { type = "tcp" }"#, "listener", Some("tcp")),
            (r#"hsm "static" { }"#, "seal", Some("static")),
            (r#"seal { type = "static" }"#, "seal", None),
            ("storage { inmem { } }", "storage", None),
            (r#"{ "listener": [{ "tcp": [{ "tls_disable": 1 }] }] }"#, "listener", None),
        ] {
            let found =
                typed_stanzas(&Hcl::parse(text).unwrap().entries(), name).ok().map(|it| it[0].0.clone());
            assert_eq!(found.as_deref(), kind, "{text}");
        }
    }
}
