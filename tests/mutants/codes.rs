//! Every violation has a code, by which known findings and accept files name it.

use vaultquake_model::error::Result;
use vaultquake_model::{RunResult, bail};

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
