//! What this machine lacks for the runs of a suite. It is found out before the first run, so that a night is
//! planned with only what can run.

use super::plan::{Plan, SuiteEntry};
use crate::client_programs::{SearchPath, find_programs};
use crate::tools;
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
    lacks_engine: OnceCell<Option<String>>,
}

impl Machine {
    pub fn new(checks: RequirementChecks) -> Self {
        Self { search_path: SearchPath::of_this_machine(), checks, lacks_engine: OnceCell::new() }
    }

    /// Lists the runs of tonight that cannot run as left out, and keeps such runs from filling spare time.
    pub fn leave_out_what_cannot_run(&self, plan: &mut Plan) {
        for entry in std::mem::take(&mut plan.tonight) {
            match self.lacks(&entry) {
                None => plan.tonight.push(entry),
                Some(_) if plan.left_out.iter().any(|left| left.item == entry.item) => {}
                Some(why) => {
                    plan.left_out.push(LeftOut { item: entry.item, reason: LeftOutFor::Skipped, why })
                }
            }
        }
        plan.spare.retain(|entry| self.lacks(entry).is_none());
    }

    /// What is missing, and how to install it.
    fn lacks(&self, entry: &SuiteEntry) -> Option<String> {
        if entry.item.backend == SuiteBackend::Docker
            && let Some(reason) = self.lacks_engine.get_or_init(lacks_engine)
        {
            return Some(reason.clone());
        }
        let mut scenario = entry.planned.scenario.clone();
        for program in scenario.programs_mut() {
            if self.checks == RequirementChecks::Skip || requires_the_server(program) {
                program.requires = None;
            }
        }
        // The server is found or downloaded only when its first run starts.
        let server = Path::new("server");
        find_programs(&mut scenario, Some(server), &self.search_path).err().map(String::from)
    }
}

fn requires_the_server(program: &Program) -> bool {
    program.requires.iter().flat_map(|requirement| &requirement.command).any(|word| word.contains("{server}"))
}

fn lacks_engine() -> Option<String> {
    match tools::installed() {
        Some(tools) => tools.lacks_container_engine(),
        None => Some(tools::not_in_the_core("Docker").why),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::suite::plan::tests::shipped;

    #[test]
    fn without_an_engine_a_night_is_planned_without_containers() {
        let machine = Machine::new(RequirementChecks::Skip);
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
