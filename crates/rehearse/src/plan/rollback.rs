//! Writes the steps of a rollback that was walked.

use super::platforms::Side;
use super::restore::Restore;
use super::script::{Script, printed_done};
use vaultquake_model::rehearsal::PlanStep;
use vaultquake_model::{Rollback, RollbackMethod, RollbackStep};

/// The newest snapshot that the steps have taken, as a word for the shell.
pub const LAST_SNAPSHOT: &str = "\"$(last_snapshot)\"";

/// `None` if the platform cannot go that way.
pub fn steps(restore: &Restore, rollback: &Rollback) -> Option<Vec<PlanStep>> {
    // Machines that have left their group do not start again.
    if rollback.by == RollbackMethod::OldProgram && restore.commands.put_stores_aside().is_none() {
        return None;
    }
    let mut steps = Vec::new();
    for (step, took_ms) in &rollback.steps {
        let mut written = match step {
            RollbackStep::StopAndDowngrade => vec![stop(restore, rollback.by)],
            RollbackStep::StartAll => vec![start_all(restore)],
            RollbackStep::EmptyStores => put_stores_aside(restore).into_iter().collect(),
            RollbackStep::RestoreFirst => vec![
                restore.load(LAST_SNAPSHOT, "paste the step that puts every store aside"),
                restore.start(),
            ],
            RollbackStep::JoinOthers => vec![restore.join_others()],
        };
        if let Some(last) = written.last_mut() {
            last.took_ms = Some(*took_ms);
        }
        steps.extend(written);
    }
    steps.extend(finish(restore, Side::Old));
    steps.push(restore.log_in_and_read(Side::Old));
    Some(steps)
}

pub fn finish(restore: &Restore, side: Side) -> Option<PlanStep> {
    let otherwise = "The cluster serves. Remove the cause, and paste this again.";
    restore.commands.finish(side).into_step("Bring your files and their tools up to date", otherwise)
}

fn stop(Restore { commands, .. }: &Restore, by: RollbackMethod) -> PlanStep {
    let action = commands.prepare_way_back();
    let mut script = Script::default();
    if by == RollbackMethod::Snapshot {
        let is_whole = format!("gzip -t <{LAST_SNAPSHOT}");
        script.platform([is_whole]).platform(action.lines).platform(commands.close_to_clients());
    } else {
        script.platform(action.lines);
    }
    PlanStep {
        title: "Stop every node, and set the old version".into(),
        text: format!("Clients are not served from here on. {}", action.text).trim_end().into(),
        commands: script.platform(commands.stop_all()).platform(commands.install_old()).finish(),
        check: printed_done(),
        otherwise: "Remove the cause, and paste this again. Start no node meanwhile.".into(),
        took_ms: None,
    }
}

fn put_stores_aside(restore: &Restore) -> Option<PlanStep> {
    Some(PlanStep {
        title: "Put every store aside".into(),
        text: "Each moves into a new folder `upgraded.…` inside its data folder. Keep them, because only they have \
               what was written since the snapshot."
            .into(),
        commands: Script::default().platform(restore.commands.require_stopped()).platform(restore.commands.put_stores_aside()?).finish(),
        check: printed_done(),
        otherwise: "Remove the cause, and paste this again. Start no node that still has its store.".into(),
        took_ms: None,
    })
}

fn start_all(Restore { setting, commands }: &Restore) -> PlanStep {
    let nodes = &setting.upgraded_nodes;
    let mut script = Script::default();
    script.platform(commands.start_all());
    for line in commands.for_each(nodes, &|target| format!("unseal {target}")) {
        script.request(line);
    }
    script.request(format!("within {} healthy {}", setting.wait_s, nodes.len()));
    PlanStep {
        title: "Start every node".into(),
        text: String::new(),
        commands: script.finish(),
        check: printed_done(),
        otherwise: "Roll back with the snapshot.".into(),
        took_ms: None,
    }
}
