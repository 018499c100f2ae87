//! Writes a step of a timeline from its serialised form. An option needs no code here if its field has the
//! name of its key.

use super::node::Node;
use crate::map;
use crate::raw::step::RawStep;
use serde_json::{Map, Value, json};
use vaultquake_model::{ByteRate, FaultKind, Shape, Share, Step, Target};

pub fn step(step: &Step) -> Node {
    let target = match (step.link.as_ref().map(|link| &link.shape), &step.target) {
        (Some(Shape::Grudge(deaf)), _) => json!(deaf),
        (_, Target::Several(targets)) => json!(targets),
        (_, target) => json!(target),
    };
    let mut line = map! { "at" => step.at, step.fault.name() => target };
    let mut step_options = options(json!(step));
    // The reader gives `revoke` a TTL, but a file cannot.
    step_options.retain(|key, _| key != "ttl" || step.fault != FaultKind::Revoke);
    // A plain cut has the defaults of all options, also of those for links.
    let defaults = options(json!(Step::plain(step.at, FaultKind::Isolate, Target::Leader, None)));
    for key in RawStep::keys() {
        if let Some(value) = step_options.remove(*key).filter(|value| defaults.get(*key) != Some(value)) {
            line.set(key, value.into());
        }
    }
    line
}

/// The fields at every depth. A few have had other names or units in `run.json` since the first release.
fn options(fields: Value) -> Map<String, Value> {
    let mut found = Map::new();
    let Value::Object(fields) = fields else { return found };
    for (name, value) in fields {
        let (key, value) = match name.as_str() {
            _ if value.is_object() => {
                found.extend(options(value));
                continue;
            }
            "cut" => ("how", value),
            "to_seal" => ("to", value),
            "cores" => ("cpus", value),
            "limit" => ("memory", value),
            "by_s" => ("by", json!(format!("{value}s"))),
            "loss" => ("loss", json!(value.as_f64().map(|share| Share(share).to_string()))),
            "bytes_per_s" => ("bandwidth", json!(value.as_u64().map(|rate| ByteRate(rate).to_string()))),
            name => (name, value),
        };
        found.insert(key.to_owned(), value);
    }
    found
}
