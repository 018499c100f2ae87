//! `--plan`: what a scenario, a suite or a rehearsal would do, on one screen.

use crate::exit::Exit;
use crate::frontend::{outln, print_json, wants_colour};
use crate::load_scenarios::LoadedScenario;
use serde_json::json;
use std::time::Duration;
use vaultquake_model::{LeftOut, Objective, Placement, Provenance, Span, SuiteBackend};
use vaultquake_report::{self as report, PlanSummary};

pub struct RunPlan<'p> {
    pub runs: Vec<(&'p LoadedScenario, SuiteBackend)>,
    pub takes: Duration,
    pub time_limit: Option<Span>,
    pub promises: Vec<Objective>,
    pub left_out: Vec<LeftOut>,
}

impl RunPlan<'_> {
    /// The twin is that of the first run. `-v` and `--format json` have the twins of all.
    pub fn show(self) -> Exit {
        let mut twins = Vec::<(Provenance, Vec<&str>)>::new();
        let mut rewritten = 0;
        for (LoadedScenario { scenario, twin, .. }, backend) in &self.runs {
            let mut placed = scenario.clone();
            twin.place(&mut placed, *backend == SuiteBackend::Process, &twin.named_server());
            rewritten += usize::from(matches!(placed.deployment.hosts.placement, Placement::Rewritten(_)));
            let provenance = placed.deployment.provenance.unwrap_or_default();
            match twins.iter_mut().find(|(other, _)| *other == provenance) {
                Some((_, names)) if names.last() == Some(&&*scenario.name) => {}
                Some((_, names)) => names.push(&scenario.name),
                None => twins.push((provenance, vec![&scenario.name])),
            }
        }
        let summary = PlanSummary {
            twins: &twins,
            runs: self.runs.iter().map(|(planned, backend)| (&*planned.scenario.name, *backend)).collect(),
            rewritten,
            takes: self.takes,
            time_limit: self.time_limit,
            promises: &self.promises,
            left_out: &self.left_out,
            is_verbose: tracing::enabled!(tracing::Level::INFO),
        };
        outln!("{}", report::plan_terminal(&summary, wants_colour()).trim_end());
        let as_json = |(twin, names): &(Provenance, Vec<&str>)| json!({ "scenarios": names, "twin": twin });
        print_json(&twins.iter().map(as_json).collect::<Vec<_>>());
        if self.runs.is_empty() { Exit::Inconclusive } else { Exit::Pass }
    }
}
