//! Findings as SARIF 2.1.0, which code hosts show in a pull request.

use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::fmt::Write;
use std::path::Path;
use vaultquake_input::configcheck::{Code, Finding, Severity};

/// `remarks` are about the check as a whole, such as what it could not see.
pub fn log(findings: &[Finding], remarks: &[(Severity, String)]) -> Value {
    let codes: Vec<_> = findings
        .iter()
        .map(|finding| (finding.code.name(), finding.code))
        .collect::<BTreeSet<_>>()
        .into_iter()
        .collect();
    let rule = |&(name, code): &(&str, Code)| {
        let rule = crate::rules::rule(code);
        json!({
            "id": name,
            "shortDescription": { "text": rule.summary },
            "fullDescription": { "text": format!("{} {}", rule.summary, rule.explanation) },
            "help": { "text": rule.advice, "markdown": rule.help_as_markdown() },
        })
    };
    let result = |finding: &Finding| {
        // GitHub refuses the whole log if one result has no file, so an object of a live cluster stands for
        // one.
        let of_object =
            || finding.object.as_ref().map_or("cluster".into(), |it| Path::new(it.kind).join(&it.name));
        let (path, line) = finding.location.clone().unwrap_or_else(|| (of_object(), 1));
        let mut location = json!({
            "physicalLocation": { "artifactLocation": { "uri": uri(&path) }, "region": { "startLine": line.max(1) } },
        });
        if let Some(object) = &finding.object {
            location["logicalLocations"] =
                json!([{ "fullyQualifiedName": object.to_string(), "kind": "resource" }]);
        }
        let stop = if finding.object.is_some() && !finding.what.ends_with('.') { "." } else { "" };
        let details = finding.details().into_iter().map(|(label, detail)| format!("\n{label}: {detail}"));
        let suppression = |reason| json!({ "kind": "external", "justification": reason });
        json!({
            "ruleId": finding.code.name(),
            "ruleIndex": codes.iter().position(|(_, code)| *code == finding.code),
            // Some hosts ignore a suppression, and would block the pull request.
            "level": if finding.accepted.is_some() { Severity::Note } else { finding.severity }.name(),
            "message": { "text": format!("{}{stop}{}", finding.what, details.collect::<String>()) },
            "locations": [location],
            "suppressions": finding.accepted.as_ref().map(suppression).into_iter().collect::<Vec<_>>(),
        })
    };
    let notification =
        |(level, text): &(Severity, String)| json!({ "level": level.name(), "message": { "text": text } });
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
                "executionSuccessful": remarks.iter().all(|(level, _)| *level != Severity::Error),
                "toolExecutionNotifications": remarks.iter().map(notification).collect::<Vec<_>>(),
            }],
            "results": findings.iter().map(result).collect::<Vec<_>>(),
        }],
    })
}

/// Relative to the working directory if it is inside, because hosts look for it in the repository.
fn uri(path: &Path) -> String {
    let path = path.strip_prefix(std::env::current_dir().unwrap_or_default()).unwrap_or(path);
    let path = path.strip_prefix(".").unwrap_or(path);
    let mut uri = if path.is_absolute() { "file://" } else { "" }.to_owned();
    for byte in path.to_string_lossy().bytes() {
        let _ = if byte.is_ascii_alphanumeric() || b"/-._~".contains(&byte) {
            write!(uri, "{}", char::from(byte))
        } else {
            write!(uri, "%{byte:02X}")
        };
    }
    uri
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_input::configcheck::{Code, Subject};

    #[test]
    fn a_finding_without_a_file_has_a_physical_location() {
        let object = Some(Subject { kind: "StatefulSet", name: "vault".into() });
        let finding = Finding { object, ..Finding::new(Severity::Error, Code::NoBudget, "it".to_owned()) };
        let location = &log(&[finding], &[])["runs"][0]["results"][0]["locations"][0];
        assert_eq!(location["physicalLocation"]["artifactLocation"]["uri"], "StatefulSet/vault");
    }

    #[test]
    fn a_result_names_its_rule_and_its_place_and_an_accepted_one_blocks_nothing() {
        let finding = |code, accepted| {
            let location = Some(("./my values/ä#.yaml".into(), 0));
            Finding { location, accepted, ..Finding::new(Severity::Error, code, "text".into()) }
        };
        let log = log(
            &[finding(Code::Syntax, None), finding(Code::Quota, Some("known".into()))],
            &[(Severity::Error, "unread".into())],
        );
        let run = &log["runs"][0];
        let results = &log["runs"][0]["results"];
        assert_eq!(run["tool"]["driver"]["rules"][1]["id"], "syntax");
        assert_eq!([&results[0]["ruleIndex"], &results[0]["level"]], [&json!(1), &json!("error")]);
        assert_eq!(
            [&results[1]["level"], &results[1]["suppressions"][0]["justification"]],
            ["note", "known"]
        );
        let location = json!({ "artifactLocation": { "uri": "my%20values/%C3%A4%23.yaml" }, "region": { "startLine": 1 } });
        assert_eq!(results[0]["locations"][0]["physicalLocation"], location);
        assert_eq!(run["invocations"][0]["executionSuccessful"], false);
    }
}
