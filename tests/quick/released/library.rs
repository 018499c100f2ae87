//! The public functions of the released library that callers are most likely to use. If one is gone or has another type,
//! this file does not compile. Keep a function that you replace, and mark it with `#[deprecated]`.

#![allow(deprecated, clippy::type_complexity)]

use serde_json::Value;
use std::io;
use std::path::{Path, PathBuf};
use vaultquake::analyse::{harness_failed, judge, picture};
use vaultquake::cli::Exit;
use vaultquake::compare::{compare, spreads, trends};
use vaultquake::compose;
use vaultquake::conformance::{Case, Spare, all, matching};
use vaultquake::model::{
    AttachFile, Blueprint, ConformanceResult, KnownFinding, PastRun, Picture, RunComparison, RunResult,
    Scenario, ScenarioSpread, ScenarioTrend, Span, Suite, SuiteBackend, SuiteReport, Verdict,
};
use vaultquake::record::{
    ReadError, RunFolder, SavedRun, find_past_runs, find_run_folders, read_run, read_suite,
};
use vaultquake::report;
use vaultquake::scenario::{self, FileErrors, ScenarioErrors};
use vaultquake::server::{self, ProvisionOptions, ServerBinary, ServerError, ServerSpec};

// Files that users write.
const _: fn(&[PathBuf]) -> Result<Vec<PathBuf>, FileErrors> = scenario::find_scenarios;
const _: fn(&Path) -> Result<Scenario, ScenarioErrors> = scenario::load_scenario;
const _: fn(&Path, &str) -> Result<Scenario, ScenarioErrors> = scenario::scenario_from_text;
const _: fn(&Path) -> bool = scenario::is_suite;
const _: fn(&Path) -> Result<Suite, FileErrors> = scenario::load_suite;
const _: fn(&Path, &str) -> Result<Suite, FileErrors> = scenario::suite_from_text;
const _: fn() -> Vec<&'static str> = scenario::built_in_blueprints;
const _: fn(&str) -> Result<Blueprint, FileErrors> = scenario::find_blueprint;
const _: fn(&Path, &str) -> Result<Blueprint, FileErrors> = scenario::blueprint_from_text;
const _: fn(&Path) -> Result<AttachFile, FileErrors> = scenario::load_attach_file;
const _: fn(&Path, &str) -> Result<AttachFile, FileErrors> = scenario::attach_file_from_text;
const _: fn(&Path) -> Option<PathBuf> = scenario::find_known_findings;
const _: fn(&Path) -> Result<Vec<KnownFinding>, FileErrors> = scenario::load_known_findings;
const _: fn(&Path, &str) -> Result<Vec<KnownFinding>, FileErrors> = scenario::known_findings_from_text;
const _: fn(&Scenario) -> String = scenario::plan::describe;
const _: fn(&Scenario, SuiteBackend) -> Span = scenario::about;
const _: fn(&Scenario, u64) -> Scenario = scenario::with_faults_drawn;
const _: fn() -> Value = scenario::schema;

// Saved runs.
const _: fn(PathBuf) -> RunFolder = RunFolder::at;
const _: fn(&RunFolder) -> &Path = RunFolder::root;
const _: fn(&Path) -> Vec<RunFolder> = find_run_folders;
const _: fn(&Path) -> (Vec<PastRun>, Vec<String>) = find_past_runs;
const _: fn(&Path) -> Option<SuiteReport> = read_suite;
const _: fn(&RunFolder) -> Result<SavedRun, ReadError> = read_run;
const _: fn(&SavedRun) -> RunResult = judge;
const _: fn(&SavedRun) -> Option<String> = harness_failed;
const _: fn(&SavedRun) -> Picture = picture;
const _: fn(&[PastRun], &[PastRun]) -> RunComparison = compare;
const _: fn(&[RunResult]) -> Vec<ScenarioSpread> = spreads;
const _: fn(&[PastRun]) -> Vec<ScenarioTrend> = trends;

// Reports.
const _: fn(&RunResult, bool) -> String = report::terminal;
const _: fn(&[RunResult], bool) -> String = report::terminal_many;
const _: fn(&RunResult, &Picture) -> String = report::html;
const _: fn(&RunResult) -> String = report::junit;
const _: fn(&RunResult) -> String = report::markdown;
const _: fn(&RunComparison) -> String = report::comparison;
const _: fn(&[ScenarioSpread]) -> String = report::spreads;
const _: fn(&[ScenarioTrend]) -> String = report::trends;
const _: fn(&[PastRun], &[ScenarioTrend], Option<&SuiteReport>) -> String = report::index;
const _: fn(&SuiteReport) -> String = report::suite_markdown;
const _: fn(&SuiteReport, bool) -> String = report::suite_terminal;
const _: fn(&ConformanceResult, bool) -> String = report::conformance::terminal;
const _: fn(&ConformanceResult) -> String = report::conformance::html;
const _: fn(&ConformanceResult) -> String = report::conformance::junit;
const _: fn(&ConformanceResult) -> String = report::conformance::markdown;

// Servers and conformance cases.
const _: fn(&ServerSpec, &ProvisionOptions, &mut dyn FnMut(&str)) -> Result<ServerBinary, ServerError> =
    server::provision;
const _: fn() -> Result<ProvisionOptions, ServerError> = ProvisionOptions::from_env;
const _: fn() -> Result<PathBuf, ServerError> = server::cache_folder;
const _: fn(&Path) -> io::Result<String> = server::sha256_of;
const _: fn(&ServerBinary) -> bool = ServerBinary::is_pinned;
const _: u64 = server::NEEDED_MIB;
const _: fn() -> Vec<Case> = all;
const _: fn(Vec<Case>, &[String]) -> Vec<Case> = matching;
const _: fn(&Spare) -> String = Spare::last_line;
const _: fn(&Path) -> Result<(), compose::ComposeError> = compose::write_helpers;

#[test]
fn exit_codes_keep_their_meaning() {
    let verdicts =
        [Verdict::Pass, Verdict::Fail, Verdict::Inconclusive].map(|verdict| Exit::from(verdict).code());
    assert_eq!(verdicts, [0, 1, 2]);
    let others = [Exit::Trouble, Exit::Usage, Exit::Interrupted].map(Exit::code);
    assert_eq!(others, [3, 64, 130]);
}
