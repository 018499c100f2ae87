//! The JSON Schema of the files that users write, generated from the raw types. Checks nothing.

use crate::known_findings::RawKnownFindings;
use crate::raw::RawScenario;
use crate::raw::attach::RawAttach;
use crate::raw::blueprint::RawBlueprint;
use crate::raw::suite::RawSuite;
use schemars::generate::SchemaSettings;
use serde_json::{Map, Value, json};

/// One schema for all kinds of files. Each kind also has its own definition: `#/$defs/scenario`, `blueprint`,
/// `attach`, `known-findings` and `suite`.
pub fn schema() -> Value {
    let mut generator = SchemaSettings::draft2020_12().into_generator();
    let any_of = [
        generator.subschema_for::<RawScenario>(),
        generator.subschema_for::<RawBlueprint>(),
        generator.subschema_for::<RawAttach>(),
        generator.subschema_for::<RawKnownFindings>(),
        generator.subschema_for::<RawSuite>(),
    ];
    json!({
        "$schema": "https://json-schema.org/draft/2020-12/schema",
        "title": "Vaultquake files",
        "description": "Scenario, blueprint, attach, known-findings and suite files, by `vaultquake schema`.",
        "anyOf": any_of,
        "$defs": with_null_defaults(&generator.take_definitions(true)),
    })
}

/// Gives each optional word, number and switch the default `null`, so that its field needs no
/// `#[serde(default)]`.
fn with_null_defaults(definitions: &Map<String, Value>) -> Map<String, Value> {
    let is_optional_scalar = |property: &Value| {
        let types = &property["type"];
        let any_of = &property["anyOf"];
        match any_of[0]["$ref"].as_str().and_then(|path| definitions.get(path.strip_prefix("#/$defs/")?)) {
            Some(named) => {
                any_of[1]["type"] == "null" && (named["type"] == "string" || named["enum"].is_array())
            }
            None => types[1] == "null" && types[0] != "array" && types[0] != "object",
        }
    };
    let mut completed = definitions.clone();
    for properties in completed.values_mut().filter_map(|it| it.get_mut("properties")?.as_object_mut()) {
        for property in properties.values_mut().filter(|property| is_optional_scalar(property)) {
            property["default"] = Value::Null;
        }
    }
    completed
}
