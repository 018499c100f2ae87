//! The JSON Schema of the files that users write, generated from the raw types. Checks nothing.

use crate::known_findings::RawKnownFindings;
use crate::raw::RawScenario;
use crate::raw::attach::RawAttach;
use crate::raw::blueprint::RawBlueprint;
use crate::raw::suite::RawSuite;
use schemars::generate::SchemaSettings;
use serde_json::{Value, json};

/// One schema for all kinds of files. Each kind also has its own definition: `#/$defs/scenario`, `blueprint`, `attach`,
/// `known-findings` and `suite`.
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
        "$defs": generator.take_definitions(true),
    })
}
