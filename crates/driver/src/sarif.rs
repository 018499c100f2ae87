//! Findings as SARIF 2.1.0, which code hosts show in a pull request.

use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::fmt::Write;
use std::path::Path;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Level {
    Error,
    Warning,
    Note,
}

pub struct Entry<'e> {
    pub code: &'static str,
    pub level: Level,
    pub message: String,
    /// With a line, counted from 1.
    pub file: Option<(&'e Path, usize)>,
    /// What it is about, such as `Service/vault`.
    pub object: Option<String>,
    /// Why it does not count.
    pub accepted: Option<&'e str>,
}

/// `remarks` are about the check as a whole, such as what it could not see.
pub fn log(entries: &[Entry], remarks: &[(Level, String)]) -> Value {
    let codes = Vec::from_iter(entries.iter().map(|entry| entry.code).collect::<BTreeSet<_>>());
    let rule = |code: &&str| json!({ "id": code, "shortDescription": { "text": code.replace('-', " ") } });
    let result = |entry: &Entry| {
        let mut location = json!({});
        if let Some((path, line)) = entry.file {
            location["physicalLocation"] =
                json!({ "artifactLocation": { "uri": uri(path) }, "region": { "startLine": line.max(1) } });
        }
        if let Some(object) = &entry.object {
            location["logicalLocations"] = json!([{ "fullyQualifiedName": object, "kind": "resource" }]);
        }
        let suppression = |reason| json!({ "kind": "external", "justification": reason });
        json!({
            "ruleId": entry.code,
            "ruleIndex": codes.iter().position(|code| *code == entry.code),
            // Some hosts ignore a suppression, and would block the pull request.
            "level": name(if entry.accepted.is_some() { Level::Note } else { entry.level }),
            "message": { "text": entry.message },
            "locations": [location],
            "suppressions": Vec::from_iter(entry.accepted.map(suppression)),
        })
    };
    let notification =
        |(level, text): &(Level, String)| json!({ "level": name(*level), "message": { "text": text } });
    json!({
        "$schema": "https://json.schemastore.org/sarif-2.1.0.json",
        "version": "2.1.0",
        "runs": [{
            "tool": { "driver": {
                "name": "Vaultquake",
                "version": env!("CARGO_PKG_VERSION"),
                "rules": codes.iter().map(rule).collect::<Vec<_>>(),
            } },
            "invocations": [{
                "executionSuccessful": remarks.iter().all(|(level, _)| *level != Level::Error),
                "toolExecutionNotifications": remarks.iter().map(notification).collect::<Vec<_>>(),
            }],
            "results": entries.iter().map(result).collect::<Vec<_>>(),
        }],
    })
}

fn name(level: Level) -> &'static str {
    match level {
        Level::Error => "error",
        Level::Warning => "warning",
        Level::Note => "note",
    }
}

/// Relative to the working directory if it is inside, because hosts look for it in the repository.
fn uri(path: &Path) -> String {
    let path = path.strip_prefix(std::env::current_dir().unwrap_or_default()).unwrap_or(path);
    let path = path.strip_prefix(".").unwrap_or(path);
    let mut uri = if path.is_absolute() { "file://" } else { "" }.to_owned();
    for byte in path.to_string_lossy().bytes() {
        let _ = match byte.is_ascii_alphanumeric() || b"/-._~".contains(&byte) {
            true => write!(uri, "{}", char::from(byte)),
            false => write!(uri, "%{byte:02X}"),
        };
    }
    uri
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_result_names_its_rule_and_its_place_and_an_accepted_one_blocks_nothing() {
        let entry = |code, accepted| {
            let file = Some((Path::new("./my values/ä#.yaml"), 0));
            Entry { code, level: Level::Error, message: "text".into(), file, object: None, accepted }
        };
        let log = log(&[entry("b", None), entry("a", Some("known"))], &[(Level::Error, "unread".into())]);
        let (run, results) = (&log["runs"][0], &log["runs"][0]["results"]);
        assert_eq!(run["tool"]["driver"]["rules"][1]["id"], "b");
        assert_eq!([&results[0]["ruleIndex"], &results[0]["level"]], [&json!(1), &json!("error")]);
        assert_eq!(
            [&results[1]["level"], &results[1]["suppressions"][0]["justification"]],
            ["note", "known"]
        );
        let place = json!({ "artifactLocation": { "uri": "my%20values/%C3%A4%23.yaml" }, "region": { "startLine": 1 } });
        assert_eq!(results[0]["locations"][0]["physicalLocation"], place);
        assert_eq!(run["invocations"][0]["executionSuccessful"], false);
    }
}
