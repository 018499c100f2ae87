//! The open questions of a sheet of facts, as sentences and as a `vaultquake.yaml` in which they can be
//! answered.

use crate::words::{capitalised, listed};
use std::path::Path;
use vaultquake_input::read_text;
use vaultquake_inspect::intake::{
    Basis, Deployment, FactName, Facts, MentioningFile, Safeguard, SheetRow, open_questions,
};
use vaultquake_model::error::{Context, Result};
use vaultquake_model::{bail, counted};

/// The other questions are folded.
pub const QUESTIONS_SHOWN: usize = 3;
const FILES_NAMED_MAX: usize = 3;
const HEAD: &str = "# What `vaultquake assess` should know of this deployment. A line without `#` overrides your other files.
kind: deployment

# The availability that you promise, in percent.
#slo: 99.9
";

/// The lines of which one answers the question. A guess comes first.
fn answers(row: &SheetRow) -> Vec<String> {
    let described = row.fact.describe();
    let examples = described.examples.iter().map(|example| format!("{}: {example}", described.key));
    let others = examples.filter(|line| Some(line) != row.statement.as_ref());
    row.statement.iter().cloned().chain(others).collect()
}

/// What an answer decides, the gravest first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Stake {
    Data,
    /// Whether the service comes back without a person.
    Recovery,
    LengthOfOutages,
    Precision,
}

fn stake(fact: FactName, facts: &Facts) -> Stake {
    use FactName::*;
    let is_single = facts.node_count() == 1;
    match fact {
        Storage | Seal => Stake::Data,
        Backup if facts.keeps_data_on_nodes() => Stake::Data,
        Backup | Nodes | Unseal => Stake::Recovery,
        Restarts if is_single => Stake::Recovery,
        Zones | Route if is_single => Stake::Precision,
        Route => Stake::Recovery,
        Zones | Restarts | Audit | Monitoring | Configuration => Stake::LengthOfOutages,
        Product | Version => Stake::Precision,
    }
}

/// Each question with the way to answer it. Those that matter most for this deployment come first.
pub fn sentences(deployment: &Deployment) -> Vec<String> {
    let sentence = |row: &SheetRow| {
        let question = row.question.unwrap_or_default();
        match &row.statement {
            Some(guess) => {
                format!("{question} The guess is `{guess}`; confirm or correct it in vaultquake.yaml.")
            }
            None => {
                let lines = listed(answers(row).iter().map(|line| format!("`{line}`")), "or");
                format!("{question} State it in vaultquake.yaml, such as {lines}.")
            }
        }
    };
    let sheet = deployment.facts.sheet();
    let mut open = open_questions(&sheet);
    open.sort_by_key(|row| stake(row.fact, &deployment.facts));
    open.into_iter().map(sentence).chain(about_files(&deployment.not_understood)).collect()
}

fn about_files(files: &[MentioningFile]) -> Option<String> {
    let names = files.iter().take(FILES_NAMED_MAX).map(|file| file.path.display().to_string());
    let more = files.len().saturating_sub(FILES_NAMED_MAX) as u64;
    let names = listed(names.chain((more > 0).then(|| counted(more, "other file"))), "and");
    let (question, them) = match files {
        [] => return None,
        [_] => ("mentions the server and was not understood. Does it", "it"),
        _ => ("mention the server and were not understood. Do they", "them"),
    };
    Some(format!(
        "{names} {question} change a fact? If not, list {them} under `reviewed` in vaultquake.yaml."
    ))
}

struct Paragraph {
    /// There is at least one.
    remarks: Vec<String>,
    /// Each is valid YAML once its `#` is removed.
    lines: Vec<String>,
}

impl Paragraph {
    fn as_comments(&self) -> String {
        let lines = self.remarks.iter().map(|remark| format!(" {remark}")).chain(self.lines.iter().cloned());
        lines.fold("\n".to_owned(), |text, line| text + "#" + &line.replace(char::is_control, " ") + "\n")
    }
}

/// Writes the sheet, or adds the new questions to an existing one. Every fact is a comment, so that no guess
/// becomes a statement unseen, and what was read keeps following the files.
pub fn write_sheet(path: &Path, deployment: Option<&Deployment>) -> Result<()> {
    let is_new = !path.exists();
    let mut text = if is_new { HEAD.to_owned() } else { read_text(path)? };
    if !vaultquake_inspect::intake::is_promises_file(path, &text) {
        bail!("--write: {} exists and is another kind of file; name a new file", path.display());
    }
    let no_facts = Facts::default();
    let facts = deployment.map_or(&no_facts, |deployment| &deployment.facts);
    let sheet = facts.sheet();
    let mut known: Vec<_> = sheet.iter().filter(|row| is_new && row.basis == Basis::Read).collect();
    let open = open_questions(&sheet);
    known.retain(|row| open.iter().all(|other| other.fact.describe().key != row.fact.describe().key));
    known.dedup_by_key(|row| row.fact.describe().key);
    let known = known.into_iter().map(|row| Paragraph {
        remarks: vec![format!("{}.", capitalised(&row.source()))],
        lines: row.statement.clone().into_iter().collect::<Vec<_>>(),
    });
    let open = open.into_iter().map(|row| {
        let question = format!("OPEN: {}", row.question.unwrap_or_default());
        let guess = row.reason.as_ref().map(|reason| format!("The first line is a guess, because {reason}."));
        Paragraph { remarks: [question].into_iter().chain(guess).collect(), lines: answers(row) }
    });
    let files = deployment.and_then(|deployment| files_to_review(path, &text, deployment));
    let safeguards = if text.contains("safeguards:") { None } else { unknown_safeguards(facts) };
    let new = open
        .filter(|paragraph| !text.contains(&paragraph.remarks[0]))
        .chain(files)
        .chain(safeguards)
        .chain(known);
    text += &new.map(|paragraph| paragraph.as_comments()).collect::<String>();
    std::fs::write(path, text).context(&format!("--write: cannot write {}", path.display()))
}

fn unknown_safeguards(facts: &Facts) -> Option<Paragraph> {
    let unknown = Safeguard::ALL.into_iter().filter(|guard| !facts.safeguards.get(*guard).is_known());
    let lines: Vec<_> = unknown
        .map(Safeguard::describe)
        .map(|guard| format!("  {}: true   # {}", guard.key, guard.holds))
        .collect();
    if lines.is_empty() {
        return None;
    }
    Some(Paragraph {
        remarks: vec![
            "What keeps a rare event from becoming a total loss. Each is true or false.".to_owned(),
        ],
        lines: ["safeguards:".to_owned()].into_iter().chain(lines).collect(),
    })
}

/// The files that the `text` of the sheet does not list yet.
fn files_to_review(sheet: &Path, text: &str, deployment: &Deployment) -> Option<Paragraph> {
    let sheet = std::path::absolute(sheet).ok()?;
    let item = |path: &Path| {
        let path = std::path::absolute(path).ok()?;
        let path = path.strip_prefix(sheet.parent()?).unwrap_or(&path);
        Some(format!("  - {}", serde_json::Value::from(path.to_string_lossy())))
    };
    let unread = deployment.unread.iter().map(|file| &*file.path);
    let paths = unread.chain(deployment.not_understood.iter().map(|file| &*file.path));
    let mut items: Vec<_> = paths.filter_map(item).filter(|item| !text.contains(item)).collect();
    items.dedup();
    if items.is_empty() {
        return None;
    }
    Some(Paragraph {
        remarks: vec![
            "OPEN: These files were not understood. List those that change no fact under `reviewed`."
                .to_owned(),
        ],
        lines: (!text.contains("reviewed:"))
            .then(|| "reviewed:".to_owned())
            .into_iter()
            .chain(items)
            .collect(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::variant;

    #[test]
    fn the_first_questions_depend_on_the_deployment() {
        for (nodes, third) in [(1, "`restarts:"), (3, "`route:")] {
            let sheet = format!("storage: raft\nseal: shamir\nnodes: {nodes}\n");
            let asked = sentences(&variant(&[("vaultquake.yaml", &sheet)]).deployment);
            for (question, key) in asked.iter().zip(["`backup_every:", "`unseal:", third]) {
                assert!(question.contains(key), "{asked:?}");
            }
        }
    }
}
