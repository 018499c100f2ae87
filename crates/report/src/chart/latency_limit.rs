//! The promised latency for a load, so that charts can show it next to the measured one.

use vaultquake_model::{Bound, ObjectiveId, RunResult, Unit};

/// The promised 99th percentile for the operation of a load in microseconds, and a label for it.
pub fn promised_p99_us(result: &RunResult, load: &str) -> Option<(f64, String)> {
    let load = result.load.iter().find(|row| row.name == load)?;
    let id = match crate::labels::workload_of(&load.operation) {
        "kv1.read" | "kv2.read" | "request.read" => ObjectiveId::ReadP99.name(),
        "kv1.write" | "kv2.write" | "request.write" => ObjectiveId::WriteP99.name(),
        _ => return None,
    };
    let row = result.objectives.iter().find(|row| row.id == id)?;
    let bound: Bound = row.target.parse().ok()?;
    let us = match bound.unit {
        Unit::Ms => bound.value * 1e3,
        Unit::S => bound.value * 1e6,
        _ => return None,
    };
    if us > 0.0 { Some((us, format!("p99 promised {}", row.target))) } else { None }
}
