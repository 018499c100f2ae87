//! Why a script that reads well may not run on its machine.

use crate::intake::operation_notes::Uncertainty;
use crate::intake::shell::{is_script, stem};
use crate::intake::{Source, Tree};
use std::path::Path;

pub(super) const LACKS_BASH: &str = "it uses a feature of Bash, which the `sh` of Debian and Ubuntu lacks";

pub(super) fn needs_bash(script: &str) -> bool {
    let mut commands =
        script.split(['\n', ';', '&', '|']).map(|command| command.trim().trim_start_matches("if "));
    commands.any(|command| {
        ["source ", "[[ ", "function "].iter().any(|start| command.starts_with(start))
            || command.starts_with("set ") && command.contains("pipefail")
    })
}

/// `path` is that on its machine, if that is known.
pub(super) fn uncertainty_of(script: &Source, path: &Path, tree: &Tree) -> Uncertainty {
    let interpreter = script.text.lines().next()?.strip_prefix("#!")?.trim();
    let file = tree.get(&script.file)?;
    let is_written_by_script =
        script.first_line > 1 && path != script.file && is_script(stem(&file.file), &file.text);
    if file.has_crlf && script.first_line == 1 {
        Some("a script with the line ends of Windows does not start")
    } else if is_written_by_script && !may_be_executed(path, file) {
        Some("nothing makes that script executable")
    } else {
        // The `sh` of most images is that of BusyBox, which has these features.

        let uses_it =
            |source: &Source| source.file == script.file || source.mentions_any(&[stem(path), "COPY . "]);
        let is_in_image =
            || tree.sources().any(|source| source.mentions_any(&["image:", "FROM "]) && uses_it(source));
        if interpreter == "/bin/sh" && needs_bash(&script.code_if_it_has(&[""])) && !is_in_image() {
            Some(LACKS_BASH)
        } else {
            None
        }
    }
}

fn may_be_executed(path: &Path, writer: &Source) -> bool {
    writer.code_if_it_has(&[""]).replace("\\\n", " ").lines().any(|line| {
        let has = |programs: &[&str]| line.split([' ', '\t', '/', '=']).any(|word| programs.contains(&word));
        line.contains(stem(path)) && has(&["chmod", "install", "sh", "bash", "source", "."])
            || has(&["chmod"]) && (line.contains(['*', '$', '{']) || has(&["-R"]))
    })
}
