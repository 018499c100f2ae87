//! The raw form of `expect`: names of objectives and invariants, and expectations of the scenario's own.

use super::shared_keys::visit_as_text;
use crate::schema_values::*;
use crate::spanned::Spanned;
use crate::yaml::Text;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::Deserialize;
use serde::de::{self, DeserializeSeed, Deserializer, MapAccess, Visitor};
use std::borrow::Cow;
use std::fmt;

/// Everything that a scenario expects, each kind in the order of the file.
#[derive(Debug, Deserialize)]
#[serde(from = "Vec<Spanned<RawExpected>>")]
pub(crate) struct RawExpect {
    pub named: Vec<Text>,
    #[serde(rename = "own")]
    pub assertions: Vec<Spanned<RawExpectation>>,
}

impl From<Vec<Spanned<RawExpected>>> for RawExpect {
    fn from(entries: Vec<Spanned<RawExpected>>) -> Self {
        let mut named = Vec::new();
        let mut assertions = Vec::new();
        for Spanned { value, referenced } in entries {
            match value {
                RawExpected::Named(name) => named.push(Spanned::new(name, referenced)),
                RawExpected::Own(raw) => assertions.push(Spanned::new(*raw, referenced)),
            }
        }
        Self { named, assertions }
    }
}

/// An objective, an invariant, or what a path must answer.
#[derive(Debug, JsonSchema)]
#[schemars(untagged)]
#[schemars(rename = "expected")]
pub(crate) enum RawExpected {
    Named(#[schemars(with = "ExpectationText")] String),
    Own(Box<RawExpectation>),
}

/// What a path must answer on some nodes after the timeline.
#[derive(Debug, Default)]
pub(crate) struct RawExpectation {
    pub read: Option<Text>,
    pub list: Option<Text>,
    pub on: Option<Text>,
    pub status: Option<Text>,
    pub within: Option<Text>,
    pub actor: Option<Text>,
    /// Keys with a dot name a field of the answer; the value is its condition.
    pub fields: Vec<(String, Text)>,
}

const KEYS: [&str; 6] = ["read", "list", "on", "status", "within", "as"];

impl JsonSchema for RawExpectation {
    fn schema_name() -> Cow<'static, str> {
        "own-expectation".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        json_schema!({
            "type": "object",
            "description": "What a path must answer after the timeline, when every fault is healed, and again at the end \
                            of the run. A key with a dot, such as `data.ttl`, names a field of the answer.",
            "properties": {
                "read": { "type": "string", "description": "Path that is read. `{mount}`, `{prefix}` and `{tenant}` are \
                          replaced, as in actions." },
                "list": { "type": "string", "description": "Path that is listed, instead of `read`." },
                "on": { "type": "string", "pattern": "^(each|leader|follower|n[1-9][0-9]*)$",
                        "description": "Nodes that are asked. Defaults to `each`." },
                "status": { "type": "integer", "minimum": 100, "maximum": 599,
                            "description": "Expected status. By default any success will do." },
                "within": { "allOf": [generator.subschema_for::<DurationText>()],
                            "description": "Time from the end of the recovery in which the response may still differ." },
                "as": { "enum": ["tenant", "operator"], "description": "Whose token is used. Defaults to `tenant`." }
            },
            "patternProperties": {
                r"\.": { "type": ["string", "number", "boolean"], "description": "`present`, `absent`, a comparison with \
                          a number such as `> 0`, or the value itself." }
            },
            "additionalProperties": false
        })
    }
}

impl<'de> Deserialize<'de> for RawExpected {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(ExpectedVisitor)
    }
}

struct ExpectedVisitor;

impl<'de> Visitor<'de> for ExpectedVisitor {
    type Value = RawExpected;

    fn expecting(&self, f: &mut fmt::Formatter) -> fmt::Result {
        f.write_str(
            "a name such as `no-lost-writes`, or a mapping such as `{ read: new/a, on: each, status: 200 }`",
        )
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<RawExpected, E> {
        Ok(RawExpected::Named(text.to_owned()))
    }

    // Other scalars are read as text too, so that the message can say that the name is unknown.
    visit_as_text!(visit_bool(bool), visit_u64(u64), visit_i64(i64), visit_f64(f64));

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<RawExpected, A::Error> {
        let mut raw = RawExpectation::default();
        while let Some(key) = map.next_key_seed(KeySeed)? {
            let value: Text = map.next_value()?;
            match key.as_str() {
                "read" => raw.read = Some(value),
                "list" => raw.list = Some(value),
                "on" => raw.on = Some(value),
                "status" => raw.status = Some(value),
                "within" => raw.within = Some(value),
                "as" => raw.actor = Some(value),
                _ => raw.fields.push((key, value)),
            }
        }
        Ok(RawExpected::Own(Box::new(raw)))
    }
}

/// Accepts the known keys, and every key with a dot.
struct KeySeed;

impl<'de> DeserializeSeed<'de> for KeySeed {
    type Value = String;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<String, D::Error> {
        deserializer.deserialize_identifier(self)
    }
}

impl Visitor<'_> for KeySeed {
    type Value = String;

    fn expecting(&self, f: &mut fmt::Formatter) -> fmt::Result {
        f.write_str("a key")
    }

    fn visit_str<E: de::Error>(self, key: &str) -> Result<String, E> {
        if KEYS.contains(&key) || key.contains('.') {
            Ok(key.to_owned())
        } else {
            Err(E::unknown_field(key, &KEYS))
        }
    }
}
