//! `vaultquake trend`: how each metric changed across finished runs.

use super::compare::runs;
use std::path::Path;
use vaultquake_driver::exit::Exit;
use vaultquake_driver::frontend::{errln, outln};
use vaultquake_driver::run_index::INDEX;
use vaultquake_judge::compare;
use vaultquake_model::record::{RunFolder, read_suite};
use vaultquake_report as report;

pub fn trend(folder: &Path) -> Exit {
    let Some(runs) = runs(folder) else { return Exit::Usage };
    let trends = compare::trends(&runs);
    outln!("{}", report::trends(&trends).trim());
    // A single run already has its report.
    if RunFolder::at(folder).run_json().is_file() {
        return Exit::Pass;
    }
    let place = RunFolder::at(folder);
    match place.write_whole(INDEX, report::index(&runs, &trends, read_suite(folder).as_ref()).as_bytes()) {
        Ok(path) => {
            outln!("\nindex: {}", path.display());
            Exit::Pass
        }
        Err(error) => {
            errln!("vaultquake: {error}");
            Exit::Trouble
        }
    }
}
