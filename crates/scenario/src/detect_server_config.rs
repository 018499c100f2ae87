//! Recognises the configuration of a server. Users with a cluster often try that file first, and the YAML parser would only
//! complain about its braces.

use crate::diagnostic::Diagnostic;
use crate::source_file::Source;

/// Blocks that every server configuration has. No file of Vaultquake has them at the start of a line.
const STANZAS: [&str; 2] = ["storage", "listener"];

/// `expected` is the kind of file that was expected, and `copied` the name of an included example.
pub(super) fn refuse(source: &Source, expected: &str, copied: &str) -> Result<(), Diagnostic> {
    if !is_one(&source.text) {
        return Ok(());
    }
    let message = format!("this is the configuration of a server, not a {expected}");
    let help = format!(
        "Vaultquake configures its nodes itself: `vaultquake scenarios copy {copied}` gives a {expected} to edit. To test \
         the cluster that runs with this file, use `vaultquake run SCENARIO --backend attach --cluster FILE`"
    );
    Err(Diagnostic::of_file(&source.path, message, help))
}

fn is_one(text: &str) -> bool {
    match text.trim_start().starts_with('{') {
        true => STANZAS.iter().all(|name| has_key(text, name)),
        false => STANZAS.iter().all(|name| text.lines().any(|line| opens(line, name))),
    }
}

/// JSON: `"storage": …`, also if the whole file is one line.
fn has_key(text: &str, name: &str) -> bool {
    let quoted = format!("\"{name}\"");
    text.match_indices(&quoted).any(|(at, _)| text[at + quoted.len()..].trim_start().starts_with(':'))
}

/// HCL: `storage "raft" {`, `"storage" "raft" {` or `storage = {`. In YAML a colon follows.
fn opens(line: &str, name: &str) -> bool {
    let line = line.trim_start();
    let rest =
        line.strip_prefix(name).or_else(|| line.strip_prefix('"')?.strip_prefix(name)?.strip_prefix('"'));
    rest.is_some_and(|rest| rest.trim_start().starts_with(['"', '{', '=']))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{blueprint_from_text, scenario_from_text};
    use std::path::Path;

    const HCL: &str = "# A node.\nui = true\nstorage \"raft\" {\n  path = \"/data\"\n}\n\n\
                       listener \"tcp\" {\n  address = \"0.0.0.0:8200\"\n}\n";
    const JSON: &str =
        r#"{"storage":{"raft":{"path":"/data"}},"listener":[{"tcp":{"address":"0.0.0.0:8200"}}]}"#;

    #[test]
    fn a_server_configuration_is_recognised_and_the_message_shows_what_to_do() {
        for text in [HCL, JSON] {
            let path = Path::new("server.hcl");
            let scenario = scenario_from_text(path, text).unwrap_err().to_string();
            assert!(scenario.contains("the configuration of a server, not a scenario"), "{scenario}");
            assert!(scenario.contains("scenarios copy leader-kill") && scenario.contains("--backend attach"));
            let blueprint = blueprint_from_text(path, text).unwrap_err().to_string();
            assert!(blueprint.contains("not a blueprint"), "{blueprint}");
            assert!(blueprint.contains("scenarios copy blueprints/alphapulse"), "{blueprint}");
        }
    }

    #[test]
    fn other_files_are_not_mistaken_for_one() {
        for text in [
            "",
            "storage: x\nlistener: y\n",
            "summary: storage \"raft\" { and listener \"tcp\" {\n",
            "storage \"raft\" {\n}\n",
            "{ name: x, summary: \"storage\", tags: [\"listener\"] }\n",
        ] {
            assert!(!is_one(text), "{text}");
        }
        for quoted in
            ["\"storage\" \"raft\" {\n}\n\"listener\" \"tcp\" {\n}\n", "storage = {}\nlistener = {}\n"]
        {
            assert!(is_one(quoted), "{quoted}");
        }
    }
}
