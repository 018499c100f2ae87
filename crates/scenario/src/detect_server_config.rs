//! Recognises the configuration of a server, and that of vault-benchmark. Users with a cluster often try
//! these files first, and the YAML parser would only complain about their braces.

use crate::diagnostic::Diagnostic;
use crate::source_file::Source;

/// Blocks that every server configuration has. No file of Vaultquake has them at the start of a line.
const STANZAS: [&[&str]; 2] = [&["storage", "backend"], &["listener"]];

/// `expected` is the kind of file that was expected, and `copied` the name of an included example.
pub(super) fn refuse(source: &Source, expected: &str, copied: &str) -> Result<(), Diagnostic> {
    let path = source.path.display();
    let (whose, advice) = if is_one(&source.text) {
        let advice = format!(
            "`vaultquake check {path}` looks for mistakes in it, and `vaultquake run leader-kill --config \
             {path}` starts nodes with it"
        );
        ("a server", advice)
    } else if is_of_benchmark(&source.text) {
        (
            "vault-benchmark",
            "Vaultquake does not read it; each `test` becomes a line of a scenario's `load`".into(),
        )
    } else {
        return Ok(());
    };
    let message = format!("this is the configuration of {whose}, not a {expected}");
    let help = format!("{advice}. `vaultquake scenarios copy {copied}` gives a {expected} to edit");
    Err(Diagnostic::of_file(&source.path, message, help))
}

/// Its tests are blocks with a type and a name: `test "kvv2_write" "settings" {`.
fn is_of_benchmark(text: &str) -> bool {
    text.lines().any(|line| {
        opens(line, "test") && line.split('{').next().is_some_and(|it| it.matches('"').count() == 4)
    })
}

fn is_one(text: &str) -> bool {
    let has = |name: &&str| {
        if text.trim_start().starts_with('{') {
            has_key(text, name)
        } else {
            text.lines().any(|line| opens(line, name))
        }
    };
    STANZAS.iter().all(|names| names.iter().any(has))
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
            assert!(
                scenario.contains("scenarios copy leader-kill") && scenario.contains("--config server.hcl")
            );
            assert!(scenario.contains("vaultquake check server.hcl"), "{scenario}");
            let blueprint = blueprint_from_text(path, text).unwrap_err().to_string();
            assert!(blueprint.contains("not a blueprint"), "{blueprint}");
            assert!(blueprint.contains("scenarios copy blueprints/alphapulse"), "{blueprint}");
        }
    }

    #[test]
    fn a_file_of_vault_benchmark_is_named_as_one() {
        let text = "duration = \"30s\"\n\ntest \"kvv2_write\" \"settings\" {\n  weight = 100\n}\n";
        let message = scenario_from_text(Path::new("benchmark.hcl"), text).unwrap_err().to_string();
        assert!(message.contains("the configuration of vault-benchmark, not a scenario"), "{message}");
        assert!(!is_of_benchmark("summary: >-\n  test \"one\" thing\n"));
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
