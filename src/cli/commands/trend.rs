//! `vaultquake trend`: how each metric changed across finished runs or assessments, and one result for the
//! shards of a suite.

use super::compare::runs;
use std::path::Path;
use vaultquake_core::exit::Exit;
use vaultquake_core::frontend::{errln, outln, print_json, wants_colour};
use vaultquake_core::run_index::{INDEX, read_slo, write_suite};
use vaultquake_core::suite::Merged;
use vaultquake_judge::compare;
use vaultquake_model::record::{RunFolder, find_run_folders, read_suite};
use vaultquake_report as report;

pub fn trend(folder: &Path) -> Exit {
    if let Some(merged) = Merged::find(folder) {
        return merge_shards(folder, &merged);
    }
    // Beside runs, the JSON is theirs.
    if let Some(assessments) = vaultquake_assess::show_trend(folder)
        && !find_run_folders(folder).iter().any(|run| run.result_json().is_file())
    {
        print_json(&assessments);
        return Exit::Pass;
    }
    let Some(runs) = runs(folder) else { return Exit::Usage };
    let trends = compare::trends(&runs);
    outln!("{}", report::trends(&trends).trim());
    print_json(&trends);
    // A single run already has its report.
    if RunFolder::at(folder).run_json().is_file() {
        return Exit::Pass;
    }
    let directory = RunFolder::at(folder);
    let suite = read_suite(folder);
    let slo = suite.as_ref().and_then(|suite| read_slo(&directory, suite));
    let page = report::shards_index(&runs, &trends, suite.as_ref(), &report::Shards::default(), slo.as_ref());
    match directory.write_whole(INDEX, page.as_bytes()) {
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

fn merge_shards(folder: &Path, merged: &Merged) -> Exit {
    let Merged { report: suite, shards, slo, runs, unread } = merged;
    for reason in unread {
        errln!("vaultquake: skipped: {reason}");
    }
    let trends = compare::trends(runs);
    outln!("{}", report::trends(&trends).trim());
    print_json(&trends);
    outln!("\n{}", report::shards_terminal(suite, shards, slo.as_ref(), wants_colour()));
    if let Err(error) = write_suite(&RunFolder::at(folder), suite, shards, slo.as_ref(), runs) {
        errln!("vaultquake: {error}");
        return Exit::Trouble;
    }
    outln!("index: {}", folder.join(INDEX).display());
    merged.exit()
}
