//! What tests need that judge a run from its folder.

use crate::record::{FrameEncoder, RunFolder, SavedRun};
use crate::{InvariantId, RunResult};
use serde::Serialize;

fn lines(values: &[impl Serialize]) -> Vec<u8> {
    values.iter().flat_map(|value| serde_json::to_vec(value).unwrap().into_iter().chain(*b"\n")).collect()
}

/// Writes the files that are judged, with a compressed history.
pub fn save(run: &SavedRun, folder: &RunFolder) {
    let mut encoder = FrameEncoder::new().unwrap();
    let history: Vec<u8> =
        run.history.chunks(200).flat_map(|ops| encoder.frame(&lines(ops)).unwrap()).collect();
    folder.write_whole("run.json", &serde_json::to_vec(&run.info).unwrap()).unwrap();
    folder.write_whole("journal.jsonl", &lines(&run.journal)).unwrap();
    folder.write_whole("history.jsonl.zst", &history).unwrap();
    for (node, log) in &run.logs {
        folder.write_whole(&format!("logs/{node}.log"), log.as_bytes()).unwrap();
    }
}

/// A key that is decided in pieces has the same verdict, but other requests may prove its violation.
pub fn without_choice_of_proof(mut result: RunResult) -> RunResult {
    let id = InvariantId::Linearizable.name();
    result.reasons.retain(|reason| !reason.starts_with(id));
    for row in result.invariants.iter_mut().filter(|row| row.id == id) {
        for violation in &mut row.violations {
            let key =
                violation.summary.split("key ").nth(1).and_then(|rest| rest.split([' ', ':', ',']).next());
            violation.summary = key.unwrap_or_default().to_owned();
            violation.evidence = Vec::new();
        }
    }
    result
}
