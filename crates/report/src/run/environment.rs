//! The end of a run's page: what differed from the document, the machine, and the command that repeats the
//! run.

use crate::document::ParagraphKind::Small;
use crate::document::SectionKind::{Main, Sub};
use crate::document::Shape::Prose;
use crate::document::{Block, Table, group, list, row};
use crate::{labels, number_format};
use std::collections::BTreeSet;
use vaultquake_model::{ChartData, RunResult};

pub fn sections(result: &RunResult, picture: &ChartData) -> Block {
    let mut facts = environment(result, picture);
    let sources = result.objectives.iter().map(|row| row.source.as_str()).filter(|it| !it.is_empty());
    let sources: Vec<_> = sources.collect::<BTreeSet<_>>().into_iter().collect();
    if !sources.is_empty() {
        facts.push(("Promised by", sources.join(", ")));
    }
    let command = match result.command.as_str() {
        "" => Small.text("The result names no command."),
        command => Block::Command(command.to_owned()),
    };
    group![
        differences(result, picture),
        Main.titled("Environment", Block::Definitions(facts)),
        Main.titled("Reproduce this run", command),
        Block::Footer(concat!(
            "Rendered by Vaultquake ",
            env!("CARGO_PKG_VERSION"),
            ". Latency and times are measured from outside the server."
        )),
    ]
}

fn differences(result: &RunResult, picture: &ChartData) -> Option<Block> {
    let settings = if result.overrides.is_empty() { None } else { Some(list(&result.overrides)) };
    if picture.deviations.is_empty() {
        return Some(Main.titled("Settings of this run", settings?));
    }
    let rows = picture.deviations.iter().map(|it| row![&it.documented, &it.tested, &it.why]);
    let table = Table::new(&[("Documented", Prose), ("Tested", Prose), ("Why", Prose)], rows);
    let settings = settings.map(|settings| Sub.titled("Settings that are not the default", settings));
    Some(Main.titled("Differences from the document", group![table, settings]))
}

fn environment(result: &RunResult, picture: &ChartData) -> Vec<(&'static str, String)> {
    let mut facts = vec![];
    if let Some(machine) = &picture.machine {
        facts.push((
            "Machine",
            format!(
                "{}, {} cores, {} MiB",
                machine.cpu,
                machine.cores,
                number_format::count(machine.memory_mib)
            ),
        ));
        facts.push(("System", format!("{}, kernel {}", machine.os, machine.kernel)));
    }
    facts.push(("Server", labels::servers_name(&result.server)));
    if !picture.lanes.is_empty() {
        facts.push((
            "Nodes",
            picture.lanes.iter().map(|lane| lane.node.to_string()).collect::<Vec<_>>().join(", "),
        ));
    }
    facts.push(("Backend", result.backend.clone()));
    facts.push(("Seed", result.seed.to_string()));
    let control = &result.control;
    if control.windows > 0 {
        let share =
            number_format::percent(control.contaminated_windows as f64 / control.windows as f64 * 100.0);
        let disturbed = number_format::count(control.contaminated_windows);
        let windows = number_format::count(control.windows);
        facts.push((
            "Disturbed seconds",
            format!(
                "In {disturbed} of {windows} seconds ({share}) the control probe was slower than the \
                 strictest latency objective. A latency objective gets no verdict if the probe was slower \
                 than it in more than 10 % of the steady phase"
            ),
        ));
        facts.push((
            "Control probe",
            format!(
                "longest timer stall {}, p99 of a local echo {}",
                number_format::duration(control.stall_max_ms),
                number_format::duration(control.echo_p99_ms)
            ),
        ));
    }
    let beside = control.side_by_side > 1;
    if beside {
        let text = format!(
            "up to {} runs, including this one, shared the machine; latency and throughput are shown \
             without a verdict",
            control.side_by_side
        );
        facts.push(("Side by side", text));
    }
    let cpu = &control.cpu_s;
    let used = [cpu.servers, cpu.harness, cpu.siblings, cpu.other, cpu.steal];
    if used.iter().any(|seconds| *seconds > 0.0) {
        let [servers, harness, siblings, other, steal] =
            used.map(|seconds| number_format::duration(seconds * 1e3));
        let harness = if beside {
            format!("Vaultquake {harness} (all runs), servers of the other runs {siblings}")
        } else {
            format!("Vaultquake {harness}")
        };
        facts.push((
            "CPU time",
            format!("servers {servers}, {harness}, others {other}, stolen by the host {steal}"),
        ));
    }
    facts
}
