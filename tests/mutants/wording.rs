//! Users' known findings match on the text of violations, so a released summary keeps its words.

use vaultquake_model::error::Result;
use vaultquake_model::{RunResult, bail};

/// Mutant, row and summary, as the last version without codes judged the saved runs. Never renewed.
const RELEASED: &str = include_str!("released-summaries.tsv");

/// Numbers, names and paths differ from run to run.
fn masked(summary: &str) -> String {
    let varies = |word: &str| word.contains(|letter: char| letter.is_ascii_digit() || letter == '/');
    summary.split(' ').map(|word| if varies(word) { "*" } else { word }).collect::<Vec<_>>().join(" ")
}

/// Fails if a `match` on a released summary of this mutant would no longer find a violation.
pub fn check_summaries(mutant: &str, result: &RunResult) -> Result<()> {
    let released =
        RELEASED.lines().filter_map(|line| line.strip_prefix(mutant)?.strip_prefix('\t')?.split_once('\t'));
    for (id, text) in released {
        let mut violations =
            result.invariants.iter().filter(|row| row.id == id).flat_map(|row| &row.violations);
        if !violations.any(|violation| masked(&violation.summary).contains(text)) {
            bail!("no violation of {id} says `{text}` any more, which breaks a `match` on it");
        }
    }
    Ok(())
}

/// Fails if a violation has no code, or one that known findings cannot name for its row.
pub fn check_codes(result: &RunResult) -> Result<()> {
    for row in &result.invariants {
        let is_of_row =
            |name| vaultquake_model::ViolationCode::of_row(&row.id).any(|code| code.name() == name);
        if let Some(violation) =
            row.violations.iter().find(|violation| !violation.code().is_some_and(is_of_row))
        {
            bail!("{} has a violation with the code {:?}", row.id, violation.code());
        }
    }
    Ok(())
}
