//! Every planted bug fails its run even if the scenario expects none of the rows that report it.

use vaultquake_judge::verdict::judge;
use vaultquake_model::error::Result;
use vaultquake_model::record::SavedRun;
use vaultquake_model::{ObjectiveId, RunResult, Verdict, bail};

/// `as_saved` is the result with the scenario's own `expect`.
pub fn check(mut run: SavedRun, as_saved: &RunResult) -> Result<()> {
    run.info.scenario.expect = vec![ObjectiveId::TokenTtl.name().to_owned()];
    let result = judge(&run);
    if result.verdict != Verdict::Fail {
        bail!("without its row in `expect` the run is {}; with it: {:?}", result.verdict, as_saved.reasons);
    }
    Ok(())
}
