//! `vaultquake run`.

use crate::exit::Exit;
use crate::frontend::errln;
use crate::options::{Backend, RunOptions};
use crate::tools::Tools;
use vaultquake_scenario::find_named;

pub fn run(args: RunOptions, tools: &'static dyn Tools) -> Exit {
    let options = match find_named(&args.paths) {
        Ok(paths) => RunOptions { paths, ..args },
        Err(errors) => {
            errln!("{errors}");
            return Exit::Usage;
        }
    };
    if let Err(error) = crate::twin_of_run::check_options(&options) {
        return error.report();
    }
    if let Some(reason) = crate::storage::conflicting_option(&options) {
        errln!("vaultquake: {reason}");
        return Exit::Usage;
    }
    match options.backend {
        Backend::Attach | Backend::Kubernetes if options.application.app.is_some() => {
            errln!(
                "vaultquake: --app needs new nodes: remove --backend; --like starts a twin of your cluster"
            );
            Exit::Usage
        }
        Backend::Attach | Backend::Kubernetes if !options.config.is_empty() => {
            errln!(
                "vaultquake: --config starts new nodes, and an existing cluster keeps its configuration: \
                 remove --config or --backend"
            );
            Exit::Usage
        }
        Backend::Attach | Backend::Kubernetes if options.plan => {
            errln!(
                "vaultquake: --plan is for new nodes; `vaultquake validate SCENARIO` shows the steps of a run"
            );
            Exit::Usage
        }
        Backend::Attach | Backend::Kubernetes if options.shard.is_some() => {
            errln!("vaultquake: shards would disturb the same cluster at once: remove --shard or --backend");
            Exit::Usage
        }
        Backend::Kubernetes => tools.run_in_kubernetes(&options),
        _ => crate::run_scenarios::run(&options, tools),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::args::{Cli, CoreCommand};
    use crate::tools::NoTools;
    use clap::Parser;

    #[test]
    fn too_large_seeds_are_refused_before_anything_starts() {
        let scenario = concat!(env!("CARGO_MANIFEST_DIR"), "/../../scenarios/failover/leader-kill-fast.yaml");
        let out = tempfile::tempdir().unwrap();
        let typed = ["vaultquake", "run", scenario, "--repeat", "2", "--server", "openbao=/nowhere"];
        let last = u64::MAX.to_string();
        let with = ["--seed", &last, "--out", out.path().to_str().unwrap()];
        let CoreCommand::Run(args) = Cli::parse_from(typed.into_iter().chain(with)).command else { panic!() };
        assert_eq!(run(*args, &NoTools), Exit::Usage);
        assert_eq!(std::fs::read_dir(out.path()).unwrap().count(), 0);
    }

    #[test]
    fn without_a_file_no_fault_is_started_on_an_attached_cluster() {
        let out = tempfile::tempdir().unwrap();
        let typed = ["vaultquake", "run", "leader-kill", "--backend", "attach", "--out"];
        let typed = typed.into_iter().chain([out.path().to_str().unwrap()]);
        let CoreCommand::Run(args) = Cli::parse_from(typed).command else { panic!() };
        assert_eq!(run(*args, &NoTools), Exit::Usage);
        assert_eq!(std::fs::read_dir(out.path()).unwrap().count(), 0);
    }

    #[test]
    fn options_that_contradict_the_suite_are_refused() {
        let suite = concat!(env!("CARGO_MANIFEST_DIR"), "/../../scenarios/nightly.yaml");
        let scenario = concat!(env!("CARGO_MANIFEST_DIR"), "/../../scenarios/failover/leader-kill.yaml");
        let of = |more: &[&str]| {
            let arguments = ["vaultquake", "run"].iter().chain(more);
            let CoreCommand::Run(args) = Cli::parse_from(arguments).command else { panic!() };
            run(*args, &NoTools)
        };
        for more in [
            &[suite, scenario][..],
            &[suite, "--backend", "docker"],
            &[suite, "--from", "openbao@2.7.1"],
            &[suite, "--tag", "ci"],
            &[suite, "--repeat", "2"],
            &[suite, "--for", "0s"],
            &[suite, "--server", "openbao@"],
            &[scenario, "--date", "2026-11-23"],
        ] {
            assert_eq!(of(more), Exit::Usage, "{more:?}");
        }
    }
}
