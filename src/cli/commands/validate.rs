//! `vaultquake validate`.

use crate::cli::args::ValidateArgs;
use vaultquake_driver::exit::Exit;
use vaultquake_driver::frontend::{errln, outln};
use vaultquake_driver::suite;
use vaultquake_scenario as scenario;

pub fn validate(args: &ValidateArgs) -> Exit {
    let found = scenario::find_named(&args.paths).and_then(|paths| scenario::find_scenarios(&paths));
    let files = match found {
        Ok(files) => files,
        Err(errors) => {
            errln!("{errors}");
            return Exit::Usage;
        }
    };
    let mut exit = Exit::Pass;
    for path in files {
        if scenario::is_suite(&path) {
            exit = Exit::worst([exit, suite::validate(&path, args.seed, args.date)]);
            continue;
        }
        match scenario::load_scenario(&path) {
            Ok(scenario) => outln!("{}\n", scenario::plan::describe(&scenario)),
            Err(errors) => {
                errln!("{errors}");
                exit = Exit::Usage;
            }
        }
    }
    exit
}
