//! What this machine lacks for the runs of a suite. It is found out before the first run, so that a night is
//! planned with only what can run.

use super::launcher::Launcher;
use super::plan::{Plan, SuiteEntry};
use crate::client_programs::{SearchPath, find_programs};
use crate::tools::Tools;
use std::cell::OnceCell;
use std::path::Path;
use vaultquake_model::{LeftOut, LeftOutFor, Program, SuiteBackend};

/// Whether the commands run with which scenarios check their own requirements.
#[derive(Clone, Copy, PartialEq)]
pub enum RequirementChecks {
    Run,
    /// A plan runs no program that a user's file names.
    Skip,
}

pub struct Machine {
    search_path: SearchPath,
    checks: RequirementChecks,
    tools: &'static dyn Tools,
    lacks_engine: OnceCell<Option<String>>,
}

impl Machine {
    pub fn new(checks: RequirementChecks, tools: &'static dyn Tools) -> Self {
        Self { search_path: SearchPath::of_this_machine(), checks, tools, lacks_engine: OnceCell::new() }
    }

    /// Lists the runs of tonight that cannot run as left out, and keeps such runs from filling spare time.
    pub fn leave_out_what_cannot_run(&self, plan: &mut Plan) {
        leave_out(plan, |entry| self.lacks(entry));
    }

    /// What is missing, and how to install it.
    fn lacks(&self, entry: &SuiteEntry) -> Option<String> {
        if entry.item.backend == SuiteBackend::Docker
            && let Some(reason) = self.lacks_engine.get_or_init(|| self.tools.lacks_container_engine())
        {
            return Some(reason.clone());
        }
        let mut scenario = entry.planned.scenario.clone();
        for program in scenario.programs_mut() {
            if self.checks == RequirementChecks::Skip || requires_the_server(program) {
                program.requires = None;
            }
        }
        // A plan downloads no server.
        let server = Path::new("server");
        find_programs(&mut scenario, Some(server), &self.search_path).err().map(String::from)
    }
}

/// Leaves out the runs on the server under test, if it can be neither found nor downloaded. Otherwise each of
/// them would say so.
pub fn leave_out_without_server(plan: &mut Plan, launcher: &Launcher) {
    let server = &launcher.cluster.options.server.server;
    let begins_on_it = |entry: &SuiteEntry| match &entry.item.upgrade {
        Some(pair) => pair.from == *server,
        None => entry.item.server.is_none(),
    };
    let mut on_processes = plan.tonight.iter().filter(|entry| entry.item.backend == SuiteBackend::Process);
    // An image is no server for processes, but runs in containers.
    if server.starts_with("image:") || !on_processes.any(begins_on_it) {
        return;
    }
    if let Some(reason) = launcher.lacks_server() {
        leave_out(plan, |entry| if begins_on_it(entry) { Some(reason.clone()) } else { None });
    }
}

fn leave_out(plan: &mut Plan, lacks: impl Fn(&SuiteEntry) -> Option<String>) {
    for entry in std::mem::take(&mut plan.tonight) {
        match lacks(&entry) {
            None => plan.tonight.push(entry),
            Some(_) if plan.left_out.iter().any(|left| left.item == entry.item) => {}
            Some(why) => plan.left_out.push(LeftOut { item: entry.item, reason: LeftOutFor::Skipped, why }),
        }
    }
    plan.spare.retain(|entry| lacks(entry).is_none());
}

fn requires_the_server(program: &Program) -> bool {
    program.requires.iter().flat_map(|requirement| &requirement.command).any(|word| word.contains("{server}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::suite::plan::tests::shipped;

    #[test]
    fn without_an_engine_a_night_is_planned_without_containers() {
        let machine = Machine::new(RequirementChecks::Skip, &crate::tools::NoTools);
        machine.lacks_engine.set(Some("no engine".into())).unwrap();
        let mut plan = shipped(0);
        let is_in_containers = |entry: &&SuiteEntry| entry.item.backend == SuiteBackend::Docker;
        let in_containers = plan.tonight.iter().filter(is_in_containers).count();
        machine.leave_out_what_cannot_run(&mut plan);
        assert_eq!(plan.tonight.iter().chain(&plan.spare).filter(is_in_containers).count(), 0);
        let skipped =
            plan.left_out.iter().filter(|left| left.reason == LeftOutFor::Skipped && left.why == "no engine");
        assert!(in_containers > 10 && skipped.count() == in_containers);
        assert_eq!(plan.tonight[0].item.scenario, "leader-kill");
    }
}
