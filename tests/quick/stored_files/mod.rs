//! Files that earlier versions wrote or accepted must still open: the scenarios and saved runs of format 1,
//! which is that of commit 6fb018e. The data next to this file comes from that commit, so it is never
//! renewed.

mod files;
mod runs;

use serde_json::Value;
use std::fs::File;
use std::path::Path;
use tempfile::TempDir;
use zip::ZipArchive;

/// The fields with sentences for people, whose words may change.
const SENTENCES: [&str; 3] = ["note", "reasons", "summary"];

pub fn unpacked(archive: &str) -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    let file = File::open(Path::new("tests/quick/stored_files").join(archive)).unwrap();
    ZipArchive::new(file).unwrap().extract(folder.path()).unwrap();
    folder
}

/// Fails if something of `then` is missing or different in `now`. There may be more in `now`.
#[track_caller]
fn assert_kept(then: &Value, now: &Value, place: &str) {
    let lost = lost(then, now, place);
    assert!(lost.is_empty(), "{}", lost.join("\n"));
}

fn lost(then: &Value, now: &Value, place: &str) -> Vec<String> {
    match (then, now) {
        (Value::Object(then), Value::Object(now)) => {
            let mut all = Vec::new();
            for (key, then) in then {
                match now.get(key) {
                    None => all.push(format!("{place}: `{key}` is missing")),
                    Some(_) if SENTENCES.contains(&key.as_str()) => {}
                    Some(now) => all.extend(lost(then, now, &format!("{place}.{key}"))),
                }
            }
            all
        }
        // New items may come anywhere.
        (Value::Array(then), Value::Array(now)) => then
            .iter()
            .filter(|then| !now.iter().any(|now| lost(then, now, place).is_empty()))
            .map(|then| format!("{place}: {then} is missing"))
            .collect(),
        _ if then == now => Vec::new(),
        _ => vec![format!("{place}: {then} became {now}")],
    }
}
