//! `vaultquake recheck` and `vaultquake report`: the verdict of a saved run.

use crate::error::CommandError;
use crate::exit::Exit;
use crate::frontend::{errln, print_run};
use crate::write_reports::{JudgedRun, ReportError};
use std::path::Path;
use vaultquake_model::record::RunFolder;

type Judge = fn(&RunFolder) -> Result<JudgedRun, ReportError>;

pub fn print_verdict(run: &Path, judge: Judge) -> Exit {
    let folder = RunFolder::at(run);
    match judge(&folder) {
        Ok(judged) => {
            print_run(&judged.result);
            if let Some(reason) = &judged.harness_failed {
                errln!("vaultquake: Vaultquake itself failed in this run: {reason}");
            }
            if let Some(reason) = &judged.unsaved {
                errln!("vaultquake: this verdict was not saved: {reason}");
            }
            judged.exit()
        }
        Err(error @ ReportError::Read(_)) => {
            errln!("vaultquake: {error}");
            Exit::Usage
        }
        Err(error) => CommandError::setup(error).report(),
    }
}
