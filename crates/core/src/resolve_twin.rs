//! From the options of `run` to the twin that they describe.

use crate::cluster_description;
use crate::error::CommandError;
use crate::interrupts::Interrupts;
use crate::options::RunOptions;
use crate::progress_output::Console;
use crate::tools::Tools;
use crate::twin_of_run::{TwinOfRun, check_data_options};
use std::sync::Arc;

pub fn resolve_twin(
    options: &RunOptions,
    tools: &dyn Tools,
    terminal: &Arc<Console>,
    interrupts: &Arc<Interrupts>,
) -> Result<TwinOfRun, CommandError> {
    let has_sources =
        options.like.is_given() || !options.config.is_empty() || options.copy.snapshot.is_some();
    if has_sources {
        return tools.read_twin(options, terminal, interrupts);
    }
    check_data_options(options)?;
    Ok(TwinOfRun { options: options.clone(), twin: cluster_description::of_blueprints(), snapshot: None })
}
