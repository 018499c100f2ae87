//! `vaultquake compare`: the metrics of two sets of finished runs.

use crate::cli::args::CompareArgs;
use std::path::Path;
use vaultquake_core::exit::Exit;
use vaultquake_core::frontend::{errln, outln};
use vaultquake_judge::compare;
use vaultquake_model::record::find_past_runs;
use vaultquake_model::{Change, PastRun};
use vaultquake_report as report;

pub fn compare_runs(args: &CompareArgs) -> Exit {
    let (Some(a), Some(b)) = (runs(&args.a), runs(&args.b)) else { return Exit::Usage };
    let compared = compare::compare(&a, &b);
    if compared.scenarios.is_empty() {
        let of = |runs: &[PastRun]| {
            let mut names: Vec<_> = runs.iter().map(|run| run.result.scenario.as_str()).collect();
            names.sort_unstable();
            names.dedup();
            names.join(", ")
        };
        errln!("vaultquake: the two sets have no scenario in common: A has {}, B has {}", of(&a), of(&b));
        return Exit::Usage;
    }
    let obstacles = compare::obstacles(&a, &b);
    if !obstacles.is_empty() && !args.anyway {
        for what in &obstacles {
            errln!("vaultquake: the runs differ: {what}");
        }
        errln!(
            "vaultquake: this can explain differences in the results; use --anyway to compare the runs \
             nevertheless"
        );
        return Exit::Usage;
    }
    vaultquake_core::frontend::print_json(&compared);
    outln!("{}", report::comparison(&compared).trim());
    if compared.any(Change::TooFewRuns) {
        errln!(
            "vaultquake: these metrics need {} runs on each side in which they are measured",
            compare::runs_needed(&compared)
        );
    }
    if compared.any(Change::NotCounted) {
        errln!(
            "vaultquake: a disturbed machine may explain the values that are not counted; run again when \
             nothing else runs"
        );
    }
    compared.account().verdict().into()
}

/// All judged runs of a folder. `None` if there are none; the reason is printed.
pub fn runs(path: &Path) -> Option<Vec<PastRun>> {
    let (runs, unread) = find_past_runs(path);
    for reason in unread {
        errln!("vaultquake: skipped: {reason}");
    }
    if runs.is_empty() {
        errln!("vaultquake: {} is not a judged run and contains none", path.display());
        return None;
    }
    Some(runs)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::args::Command;
    use crate::cli::commands::trend::trend;
    use clap::Parser;
    use vaultquake_core::cli::args::Cli;
    use vaultquake_core::run_index::INDEX;
    use vaultquake_judge::verdict::judge;
    use vaultquake_model::record::RunFolder;
    use vaultquake_model::testing::kill_run;

    /// One run for each figure, which is the time until writes worked again.
    fn folder_of(mttr_s: &[f64], cores: u32) -> tempfile::TempDir {
        let folder = tempfile::tempdir().unwrap();
        let run = kill_run().promise("failover.mttr", "< 60 s").build();
        for (number, mttr_s) in mttr_s.iter().enumerate() {
            let mut info = run.info.clone();
            info.machine.cores = cores;
            let mut result = judge(&run);
            result.started_at += jiff::SignedDuration::from_secs(number as i64);
            for row in result.objectives.iter_mut().filter(|row| row.id == "failover.mttr") {
                row.measured = Some(*mttr_s);
            }
            let folder = RunFolder::make(folder.path().join(format!("run-{number}"))).unwrap();
            folder.write_whole("run.json", &serde_json::to_vec(&info).unwrap()).unwrap();
            folder.write_whole("result.json", &serde_json::to_vec(&result).unwrap()).unwrap();
        }
        folder
    }

    fn compared(a: &tempfile::TempDir, b: &tempfile::TempDir, more: &[&str]) -> Exit {
        let arguments = ["vaultquake", "compare", a.path().to_str().unwrap(), b.path().to_str().unwrap()];
        let Command::Compare(args) = Cli::parse_from(arguments.iter().chain(more)).command else { panic!() };
        compare_runs(&args)
    }

    #[test]
    fn a_worse_figure_sets_the_exit_code() {
        let before = folder_of(&[11.2, 11.3, 11.4, 11.5, 11.6], 2);
        let after = folder_of(&[20.1, 20.2, 20.3, 20.4, 20.5], 2);
        assert_eq!(compared(&before, &after, &[]), Exit::Failed);
        assert_eq!(compared(&after, &before, &[]), Exit::Pass);
        assert_eq!(compared(&before, &before, &[]), Exit::Pass);
        let few = folder_of(&[30.0, 31.0], 2);
        assert_eq!(compared(&before, &few, &[]), Exit::Inconclusive);
    }

    fn edit(
        folder: &tempfile::TempDir,
        runs: std::ops::Range<usize>,
        change: impl Fn(usize, &mut vaultquake_model::RunResult),
    ) {
        for number in runs {
            let folder = RunFolder::at(folder.path().join(format!("run-{number}")));
            let mut result = serde_json::from_slice(&std::fs::read(folder.result_json()).unwrap()).unwrap();
            change(number, &mut result);
            folder.write_whole("result.json", &serde_json::to_vec(&result).unwrap()).unwrap();
        }
    }

    #[test]
    fn runs_too_few_for_their_metrics_show_no_sameness() {
        let sets = [[11.2, 11.3, 11.4, 11.5], [50.1, 50.2, 50.3, 50.4]].map(|mttr_s| folder_of(&mttr_s, 2));
        for set in &sets {
            edit(set, 0..4, |number, result| {
                let row = result.objectives.iter_mut().find(|row| row.id == "recovery.redundancy").unwrap();
                row.measured = Some(number as f64);
            });
        }
        assert_eq!(compared(&sets[0], &sets[1], &[]), Exit::Inconclusive);
    }

    #[test]
    fn a_metric_that_is_gone_or_a_run_that_fails_is_no_pass() {
        let [before, gone, failed] =
            [(); 3].map(|()| folder_of(&[11.2, 11.3, 11.4, 11.5, 11.6, 11.3, 11.4], 2));
        let lose = |_, result: &mut vaultquake_model::RunResult| {
            result.objectives.retain(|row| row.id != "failover.mttr")
        };
        edit(&gone, 6..7, lose);
        let text = report::trends(&compare::trends(&runs(gone.path()).unwrap()));
        assert!(
            text.lines().any(|line| line.contains("failover.mttr") && line.ends_with("not counted")),
            "{text}"
        );
        edit(&gone, 0..7, lose);
        edit(&failed, 0..7, |_, result| result.verdict = vaultquake_model::Verdict::Fail);
        assert_eq!(compared(&before, &gone, &[]), Exit::Inconclusive);
        assert_eq!(compared(&before, &failed, &[]), Exit::Inconclusive);
    }

    #[test]
    fn different_machines_are_compared_only_with_anyway() {
        let here = folder_of(&[11.2, 11.3, 11.4, 11.5, 11.6], 2);
        let there = folder_of(&[20.1, 20.2, 20.3, 20.4, 20.5], 64);
        assert_eq!(compared(&here, &there, &[]), Exit::Usage);
        assert_eq!(compared(&here, &there, &["--anyway"]), Exit::Failed);
        let nothing = tempfile::tempdir().unwrap();
        assert_eq!(compared(&here, &nothing, &[]), Exit::Usage);
    }

    #[test]
    fn a_changed_configuration_is_the_experiment() {
        use vaultquake_model::{ConfigOption, RunInfo, ServerConfig};
        let with = |mttr_s: f64, multiplier: u8| {
            let folder = folder_of(&[0.1, 0.2, 0.3, 0.4, 0.5].map(|more| mttr_s + more), 2);
            for run in vaultquake_model::record::find_run_folders(folder.path()) {
                let mut info: RunInfo =
                    serde_json::from_slice(&std::fs::read(run.run_json()).unwrap()).unwrap();
                let option = ConfigOption::plain("performance_multiplier", multiplier);
                let options = vec![ConfigOption::block("storage", vec!["raft".into()], vec![option])];
                info.scenario.deployment.config = Some(ServerConfig { options, ..ServerConfig::default() });
                info.scenario.server.performance_multiplier = Some(multiplier);
                info.overrides = vaultquake_scenario::overrides(&info.scenario);
                run.write_whole("run.json", &serde_json::to_vec(&info).unwrap()).unwrap();
            }
            folder
        };
        let fast = with(2.0, 1);
        let slow = with(20.0, 10);
        assert_eq!((compared(&fast, &slow, &[]), compared(&slow, &fast, &[])), (Exit::Failed, Exit::Pass));
        assert_eq!(compared(&fast, &folder_of(&[2.0; 5], 2), &[]), Exit::Usage);

        edit(&slow, 0..5, |_, result| {
            let row = result.objectives.iter_mut().find(|row| row.id == "failover.mttr").unwrap();
            row.verdict = vaultquake_model::Verdict::Inconclusive;
        });
        assert_eq!(compared(&fast, &slow, &[]), Exit::Inconclusive);
        let both = compare::compare(&runs(fast.path()).unwrap(), &runs(slow.path()).unwrap());
        assert_eq!(both.differing, ["storage.performance_multiplier: 1 in A, 10 in B"]);
        assert!(report::comparison(&both).contains("20.3 s (20.1 to 20.5)"));
    }

    #[test]
    fn inconclusive_runs_are_not_compared() {
        let before = folder_of(&[11.2, 11.3, 11.4, 11.5, 11.6], 2);
        let disturbed = (0..20).map(|number| 40.0 + f64::from(number) / 10.0);
        let after = folder_of(&[11.2, 11.3, 11.4, 11.5].into_iter().chain(disturbed).collect::<Vec<_>>(), 2);
        assert_eq!(compared(&before, &after, &[]), Exit::Failed);
        for number in 4..24 {
            let folder = RunFolder::at(after.path().join(format!("run-{number}")));
            let mut result: vaultquake_model::RunResult =
                serde_json::from_slice(&std::fs::read(folder.result_json()).unwrap()).unwrap();
            for row in result.objectives.iter_mut().filter(|row| row.id == "failover.mttr") {
                row.verdict = vaultquake_model::Verdict::Inconclusive;
            }
            folder.write_whole("result.json", &serde_json::to_vec(&result).unwrap()).unwrap();
        }
        assert_eq!(compared(&before, &after, &[]), Exit::Pass);
        let a = runs(before.path()).unwrap();
        let b = runs(after.path()).unwrap();
        let text = report::comparison(&compare::compare(&a, &b));
        assert!(text.contains("inconclusive and not counted: 0 of A, 20 of B"), "{text}");
    }

    #[test]
    fn a_repeated_scenario_shows_the_spread_of_its_figures() {
        let folder = folder_of(&[11.2, 11.6, 11.3], 2);
        let (runs, _) = find_past_runs(folder.path());
        let results: Vec<_> = runs.into_iter().map(|run| run.result).collect();
        let text = report::spreads(&compare::spreads(&results));
        assert!(text.contains("failover.mttr        11.3 s (11.2 to 11.6), 3"), "{text}");
        assert_eq!(report::spreads(&compare::spreads(&results[..1])), "");
    }

    #[test]
    fn the_index_lists_every_run_and_every_broken_folder() {
        let folder = folder_of(&[11.2, 11.3, 11.4, 11.5, 11.6, 25.0], 2);
        assert_eq!(trend(folder.path()), Exit::Pass);
        let page = std::fs::read_to_string(folder.path().join(INDEX)).unwrap();
        assert_eq!(page.matches("/report.html\"").count(), 6);
        assert!(page.contains("<span class=\"badge fail\">worse</span>"), "{page}");
        let (runs, _) = find_past_runs(folder.path());
        let text = report::trends(&compare::trends(&runs));
        assert!(text.lines().any(|line| line.contains("failover.mttr") && line.ends_with("worse")), "{text}");
        // Broken folders are skipped and listed.
        std::fs::write(folder.path().join("run-0/result.json"), "{").unwrap();
        let (runs, unread) = find_past_runs(folder.path());
        assert_eq!((runs.len(), unread.len()), (5, 1));
    }
}
