//! Finds the line of a chart's values that a finding is about.

use std::path::{Path, PathBuf};
use vaultquake_input::configcheck::{Change, Edit, Finding};
use vaultquake_input::read_text;
use vaultquake_model::error::{Context, Result};

pub struct ValuesFile {
    pub path: PathBuf,
    text: String,
}

impl ValuesFile {
    pub fn read(path: &Path) -> Result<Self> {
        Ok(Self { path: path.to_owned(), text: read_text(path).context("--values")? })
    }

    pub fn line_of(&self, finding: &Finding) -> usize {
        let keys = finding.fix.changes.iter().map(|change| change.key());
        let Some((is_there, _, line)) = keys.map(|key| locate(&self.text, key)).max() else {
            return locate(&self.text, "server").2;
        };
        // The charts append lines to a configuration, and those are not in the values.
        let lines = self.text.lines().skip(line - 1).collect::<Vec<_>>();
        let indent = |line: &str| line.len() - line.trim_start().len();
        let inside =
            lines.iter().skip(1).take_while(|it| it.trim().is_empty() || indent(it) > indent(lines[0]));
        let offset = match finding.fix.changes.first() {
            Some(Change::Configure { edit: Edit::Described { line: Some(line), .. }, .. }) => Some(*line),
            _ => finding.location.as_ref().map(|(_, line)| *line),
        };
        line + offset.filter(|offset| is_there && *offset <= inside.count()).unwrap_or(0)
    }
}

/// Whether the file has a key such as `server.ha.replicas`, how many of its parts it has, and the line of the
/// last of them. A mapping in braces counts as one line.
fn locate(text: &str, key: &str) -> (bool, usize, usize) {
    let wanted: Vec<&str> = key.split('.').collect();
    let mut open: Vec<(usize, &str)> = Vec::new();
    let mut best = (false, 0, 1);
    for (number, line) in (1..).zip(text.lines()) {
        let Some((name, _)) = line.trim_start().split_once(':').filter(|(name, _)| !name.starts_with('#'))
        else {
            continue;
        };
        let indent = line.len() - line.trim_start().len();
        open.retain(|(outer, _)| *outer < indent);
        open.push((indent, name.trim_matches(['"', '\'', ' '])));
        if open.len() > best.1
            && open.len() <= wanted.len()
            && open.iter().zip(&wanted).all(|((_, a), b)| a == b)
        {
            best = (open.len() == wanted.len(), open.len(), number);
        }
    }
    best
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_that_is_not_there_gets_the_line_of_its_nearest_parent() {
        let text = "injector:\n  ha: 1\nserver:\n  # ha: 2\n  service: { a: 1 }\n  \"ha\":\n    config: |\n      a \
             = \"b:c\"\n";
        let lines = ["server.ha.config", "server.ha.replicas", "server.service.a", "ui.enabled"]
            .map(|key| locate(text, key));
        assert_eq!(lines, [(true, 3, 7), (false, 2, 6), (false, 2, 5), (false, 0, 1)]);
    }
}
