//! What a run needs in a runner container, and what it cannot do there.

use crate::backend::{NEEDS_LOCAL_ENGINE, engine_lacks};
use crate::engine::{Engine, RunnerFiles};
use vaultquake_cluster::netns::find_nft;
use vaultquake_model::error::Result;
use vaultquake_model::{Program, Scenario, SealKind};
use vaultquake_run::runner::{BackendChoice, NginxBuild, RunRequest, first_lacking};

const WAY_OUT: &str = "which a runner container does not have; use --backend process";

pub fn refusal(engine: &Engine, scenario: &Scenario) -> Option<String> {
    first_lacking(scenario, |ability| engine_lacks(engine, true, ability))
        .or_else(|| needs_this_machine(scenario))
}

fn needs_this_machine(scenario: &Scenario) -> Option<String> {
    if let Some(step) = scenario.possible_steps().find(|step| !step.fault.failing_disks().is_empty()) {
        return Some(format!("`{}` needs to mount disks: {NEEDS_LOCAL_ENGINE}", step.fault));
    }
    if scenario.blueprint.seal.kind == SealKind::AwsKms {
        return Some(format!("the stand-in for AWS KMS needs Python, {WAY_OUT}"));
    }
    for application in &scenario.deployment.client_path.applications {
        let id = &application.id;
        if application.program.image().is_none() {
            return Some(format!("{id} is a program of this machine, {WAY_OUT}, or --app image:REF"));
        }
        if application.probe.is_some() && !application.is_probed_by_url() {
            return Some(format!(
                "the probe of {id} needs a shell, which a runner container does not have; use a URL"
            ));
        }
    }
    let mut scenario = scenario.clone();
    scenario.deployment.client_path.balancers.clear();
    let program = scenario.programs_mut().find(|program| !is_self_contained(program))?;
    Some(format!("`{}` needs files of this machine, {WAY_OUT}", program.command[0]))
}

/// The server's own program needs nothing but the files that its arguments name, also as `key=@file`.
fn is_self_contained(program: &Program) -> bool {
    let mut words = program.command[1..].iter().flat_map(|word| word.split(['=', '@']));
    program.command[0] == "{server}" && !words.any(|word| program.working_folder().join(word).is_file())
}

/// Changes the request, so that it names only these files.
pub async fn files(request: &mut RunRequest) -> Result<RunnerFiles> {
    let mut files = RunnerFiles::default();
    let scenario = &mut request.scenario;
    if let Some(nft) = find_nft() {
        files.add_command("nft", &nft)?;
    }
    let installed = request.postgres.take();
    let postgres = if scenario.uses_a_database() { installed } else { None };
    request.postgres = postgres.map(|installation| files.add_postgres(&installation)).transpose()?;
    if scenario.alerts.is_none() {
        request.prometheus = None;
    }
    let mut programs: Vec<_> = request.prometheus.clone().into_iter().collect();
    if let BackendChoice::Docker { here, .. } = &mut request.backend {
        if scenario.blueprint.seal.kind != SealKind::Transit {
            *here = None;
        }
        programs.extend(here.clone());
    }
    for nginx in scenario.deployment.client_path.balancers.iter().filter(|it| it.kind.is_nginx()) {
        // The start of the balancer reports a module that it misses.
        NginxBuild::of(&nginx.program)
            .await?
            .stream_module()
            .into_iter()
            .flatten()
            .for_each(|it| files.add(it));
    }
    for program in scenario.programs_mut() {
        program.folder.clear();
        programs.extend(program.found.clone());
    }
    programs.iter().try_for_each(|program| files.add_program(program))?;
    Ok(files)
}
