//! The runbook of an upgrade: what to fix, what clients notice, the steps and the rollback.

use super::{clients, sections};
use vaultquake_model::rehearsal::platform::Platform;
use vaultquake_model::rehearsal::{
    DifferenceRow, PlanStep, Proof, RehearsalReport, RouteOutage, UpgradePlan,
};
use vaultquake_model::{BalancerHandling, Effect, RollbackMethod, Verdict, counted};
use vaultquake_report::document::ParagraphKind::{Normal, Small};
use vaultquake_report::document::SectionKind::{Article, Folded, Main, Sub};
use vaultquake_report::document::Shape::{Number, Prose};
use vaultquake_report::document::Style::{Muted, Strong};
use vaultquake_report::document::terminal::fit;
use vaultquake_report::document::{Block, Format, Table, each, group, list, with_code};
use vaultquake_report::number_format::coarse_duration;
use vaultquake_report::twin::twin_lines;

/// The findings that the head of the page names.
const FIRST_MAX: usize = 3;
const FIRST_COLUMNS_MAX: usize = 270;

fn total(steps: &[PlanStep]) -> String {
    coarse_duration(steps.iter().filter_map(|step| step.took_ms).sum())
}

/// The lines below the verdict.
pub(super) fn summary(whole: &RehearsalReport, plan: &UpgradePlan, format: Format) -> Block {
    let report = &whole.copy;
    let instructions = &plan.instructions;
    let against = report
        .findings
        .iter()
        .filter(|it| it.verdict != Verdict::Pass && !report.headline.contains(&it.what));
    let mut lines: Vec<_> = against
        .take(FIRST_MAX)
        .map(|finding| format!("First: {}", fit(&finding.what, FIRST_COLUMNS_MAX)))
        .collect();
    if instructions.steps.is_empty() {
        lines.push(match plan.cluster.platform {
            Some(Platform::Other(_)) if report.paths_hidden => {
                format!(
                    "The steps need your names, so only a page without --hide-paths has them. {}",
                    cost_if_known(plan)
                )
            }
            Some(Platform::Other(_)) => {
                format!("There are no steps for your platform. {}", cost_if_known(plan))
            }
            _ => "There are no steps yet, because the rehearsal did not get through them.".into(),
        });
    } else {
        let holders = match plan.procedure.key_threshold {
            0 => String::new(),
            holders => format!(", with {}", counted(holders as u64, "key holder")),
        };
        let takes = match &plan.proof {
            Some(Proof::Platform(trial)) if !trial.is_complete => String::new(),
            Some(Proof::Platform(_)) => format!(" They took {} on the copy.", total(&instructions.steps)),
            _ => format!(" The servers need {} for them.", total(&instructions.steps)),
        };
        lines.push(format!(
            "{}{}{holders}.{takes} {}",
            if report.verdict == Verdict::Pass { "The plan: " } else { "Then: " },
            counted(instructions.steps.len() as u64, "step"),
            cost_if_known(plan),
        ));
    }
    if let Some((_, steps)) = instructions.rollbacks.iter().find(|(by, _)| *by == RollbackMethod::Snapshot) {
        let snapshot = match instructions.snapshot_step {
            0 => "your last snapshot".to_owned(),
            step => format!("the snapshot of step {step}"),
        };
        let is_timed = steps.iter().all(|step| step.took_ms != Some(0.0));
        let takes = if is_timed { format!(", in {}", total(steps)) } else { String::new() };
        lines.push(format!(
            "The rollback from step {} on restores {snapshot}{takes}. It loses what was written since.",
            instructions.leader_step(),
        ));
    }
    match &plan.proof {
        Some(Proof::OnTheDay { why }) => {
            let step = instructions.proof_step.map(|step| format!(" The proof on the day is step {step}."));
            lines.push(format!("{why}{}", step.unwrap_or_default()));
        }
        Some(Proof::Platform(trial)) if trial.is_complete => lines.push(format!(
            "The copy of {} kept all {} during the upgrade.",
            trial.platform,
            counted(trial.writes, "acknowledged write")
        )),
        _ => {}
    }
    lines.extend(plan.cost.map(|cost| format!("{}.", cost.in_words())));
    lines.extend(instructions.untried.iter().cloned());
    let unknown = changed(whole, |row| row.times_in_log == 0 && row.accepted.is_none());
    if let Some(changed) = Some(unknown).filter(|it| report.verdict == Verdict::Pass && !it.is_empty()) {
        lines.push(format!(
            "These unusual requests fail or change afterwards: {}. No client is known to send them. Look for the like in your \
             scripts, at any path.",
            fit(&changed, FIRST_COLUMNS_MAX)
        ));
    }
    let untested: Vec<_> =
        report.not_tested.iter().filter(|it| !it.used_by.is_empty()).map(|it| &*it.what).collect();
    if !untested.is_empty() {
        lines.push(format!("Not tested: {}.", untested.join("; ")));
    }
    list(lines.iter().map(|line| with_code(line, format)))
}

/// The unusual requests that fail afterwards, or get another response.
fn changed(whole: &RehearsalReport, is_shown: fn(&DifferenceRow) -> bool) -> String {
    let rows = whole.clients.iter().flat_map(|clients| &clients.differences);
    let changed = rows.filter(|row| row.access == Effect::Same && row.before.status < 400 && is_shown(row));
    changed.map(|row| &*row.request).collect::<Vec<_>>().join("; ")
}

fn cost_if_known(plan: &UpgradePlan) -> String {
    if plan.outages.is_empty() { String::new() } else { cost(plan) }
}

fn cost(plan: &UpgradePlan) -> String {
    let longest_ms = plan.outages.iter().map(|outage| outage.longest_ms).fold(0.0, f64::max);
    let plain = plan
        .procedure
        .trials
        .iter()
        .find(|it| it.handling == BalancerHandling::Ignore && it.outage_ms > longest_ms);
    let skipped = match plan.procedure.turns.last().map(|turn| turn.handling) {
        Some(BalancerHandling::Wait) => Some("wait"),
        Some(BalancerHandling::Drain) => Some("drain"),
        _ => None,
    };
    let otherwise = plain.zip(skipped).map(|(plain, skipped)| {
        format!(
            ", or {} without the {skipped} in step {}",
            coarse_duration(plain.outage_ms),
            plan.instructions.leader_step()
        )
    });
    let uncertainty = if plan.procedure.was_machine_busy {
        " Other programs kept this machine busy, so it may be less."
    } else {
        ""
    };
    let total_ms = plan.outages.iter().map(|outage| outage.total_ms).fold(0.0, f64::max);
    let [longest, total] = [longest_ms, total_ms].map(coarse_duration);
    let in_all =
        if longest == total { String::new() } else { format!(" All outages together last {total}.") };
    format!("The longest outage is {longest}{}.{in_all}{uncertainty}", otherwise.unwrap_or_default())
}

pub(super) fn body(whole: &RehearsalReport, plan: &UpgradePlan, format: Format) -> Block {
    let fix_first = fix_first(whole, format);
    let cautions = list(plan.cluster.cautions.iter().map(|caution| with_code(caution, format)));
    let cautions =
        if plan.cluster.cautions.is_empty() { None } else { Some(Main.titled("Mind on the day", cautions)) };
    // Beside a copy of the platform, the twin only compares the data, and its substitutes would mislead.
    let twin = if let Some(Proof::Platform(_)) = plan.proof { None } else { whole.twin.as_ref() };
    let twin = twin_lines(twin, format);
    if format == Format::Terminal {
        return group![fix_first, cautions, Block::Gap, twin];
    }
    let has_steps = !plan.instructions.steps.is_empty();
    let ids = (1..).zip(&plan.cluster.nodes).map(|(number, node)| format!("n{number} is {}", node.name()));
    let evidence = group![
        Small.text(format!("In findings and logs, {}.", ids.collect::<Vec<_>>().join(", "))),
        each(sections::details(whole), |topic| topic.folded(format).into()),
    ];
    group![
        fix_first,
        has_steps.then(|| Main.titled("What clients notice", of_clients(whole, plan, format))),
        cautions,
        has_steps.then(|| Main.titled("Steps", of_upgrade(plan, format))),
        has_steps.then(|| Main.titled("If the day goes wrong", mishaps(plan, format))),
        has_steps.then(|| Main.titled("Rollback", way_back(whole, plan, format))),
        Main.titled("Notes and evidence", evidence),
        twin,
    ]
}

fn fix_first(whole: &RehearsalReport, format: Format) -> Option<Block> {
    let mut topic = sections::against(whole, "Fix first");
    for cell in topic.table.rows.iter_mut().flat_map(|row| &mut row.cells) {
        *cell = with_code(&cell.unstyled(), format);
    }
    topic.section(format)
}

fn mishaps(plan: &UpgradePlan, format: Format) -> Block {
    let item = |(mishap, action): &(String, String)| {
        Strong.text(format!("{mishap}.")) + " " + with_code(action, format)
    };
    list(plan.instructions.mishaps.iter().map(item))
}

fn of_clients(whole: &RehearsalReport, plan: &UpgradePlan, format: Format) -> Block {
    let trials: Vec<_> = plan
        .procedure
        .trials
        .iter()
        .map(|trial| {
            let how = match trial.handling {
                BalancerHandling::Wait => "when it waited for the balancer",
                BalancerHandling::Drain => "when it was drained first",
                BalancerHandling::Ignore | BalancerHandling::Cheapest => "when it came back at once",
            };
            format!("{} {how}", coarse_duration(trial.outage_ms))
        })
        .collect();
    let mut remarks =
        vec!["Each figure is from one run, and single requests can fail at every stop.".to_owned()];
    if plan.cluster.balancer_switch.is_some() {
        remarks.push("An outage that waits for a health check varies by that check's interval.".into());
    }
    if !trials.is_empty() {
        remarks.push(format!("Before the upgrade, a restart of the leader cost {}.", trials.join(", and ")));
    }
    if !plan.procedure.unseal_takes.0.is_zero() {
        remarks.push(format!(
            "A restarted node stayed sealed for {} (`unseal_takes`).",
            plan.procedure.unseal_takes
        ));
    }
    let access = match whole.clients.as_ref().map(clients::in_short) {
        None => Normal.text("Whether a client loses access was not tested."),
        Some(lines) if lines.is_empty() => {
            Normal.text("No client loses or gains access, apart from what you may have accepted.")
        }
        Some(lines) => list(lines),
    };
    group![
        access,
        Normal.text(
            with_code(&changed(whole, |_| true), format)
                .between("These unusual requests fail or change afterwards: ", ".")
        ),
        outages(&plan.outages).map(Block::from),
        Small.text(with_code(&remarks.join(" "), format)),
    ]
}

pub(super) fn outages(outages: &[RouteOutage]) -> Option<Table> {
    let row = |it: &RouteOutage| {
        vec![it.clients.clone(), coarse_duration(it.longest_ms), coarse_duration(it.total_ms)]
    };
    let columns = [("Requests", Prose), ("Longest outage", Number), ("In all", Number)];
    if outages.is_empty() { None } else { Some(Table::new(&columns, outages.iter().map(row))) }
}

fn of_upgrade(plan: &UpgradePlan, format: Format) -> Block {
    let how = match &plan.proof {
        Some(Proof::Platform(trial)) => {
            let which = if trial.is_complete { "every block" } else { "the blocks up to the first failure" };
            format!("The rehearsal ran {which} on a copy of {}. {}", trial.platform, trial.differences.join(" "))
        }
        _ => "The rehearsal sent the requests of these commands to its own processes, and did not run your platform. \
              The times lack those of your platform and of an installation."
            .to_owned(),
    };
    let legend =
        with_code(&format!("Paste each block as a whole. It ends at its first failure. {how}"), format);
    group![
        Normal.text(with_code(&plan.instructions.warning, format)),
        Small.text(legend),
        numbered("", &plan.instructions.steps, format)
    ]
}

fn numbered(prefix: &str, steps: &[PlanStep], format: Format) -> Block {
    each((1..).zip(steps), |(number, step)| {
        let took = step
            .took_ms
            .filter(|ms| *ms >= 100.0)
            .map(|ms| format!(" ({})", coarse_duration(ms)))
            .unwrap_or_default();
        let check = Strong.text("Go on when") + with_code(&format!(" {}. ", step.check), format);
        Article.titled(
            with_code(&format!("{prefix}{number}. {}", step.title), format) + Muted.text(took),
            group![
                Normal.text(with_code(&step.text, format)),
                (!step.commands.is_empty()).then(|| Block::Script(step.script())),
                Normal.text(check + Strong.text("If not:") + " " + with_code(&step.otherwise, format)),
            ],
        )
    })
}

fn way_back(whole: &RehearsalReport, plan: &UpgradePlan, format: Format) -> Block {
    let instructions = &plan.instructions;
    let leader_step = plan.instructions.leader_step();
    let undo = instructions.undo.as_ref().map(|step| {
        let text = "As long as the old version leads, going back loses nothing. The rehearsal took the first node back.";
        Sub.titled(
            format!("Before step {leader_step}"),
            group![Normal.text(text), numbered("U", std::slice::from_ref(step), format)],
        )
    });
    let steps_of =
        |method| instructions.rollbacks.iter().find(|(by, _)| *by == method).map(|(_, steps)| steps);
    let by_snapshot = steps_of(RollbackMethod::Snapshot).map_or(Normal.text("This way failed."), |steps| {
        let loss = "Secrets, tokens and leases since the snapshot are lost, and what was revoked since is valid \
                    again. A password that the cluster has rotated since no longer fits. The times lack the key holders'.";
        group![Normal.text(loss), numbered("S", steps, format)]
    });
    let by_program = steps_of(RollbackMethod::OldProgram).map(|steps| {
        Folded.titled(
            format!("Its steps ({}), which the vendor does not support", total(steps)),
            numbered("P", steps, format),
        )
    });
    group![
        undo,
        Sub.titled(format!("From step {leader_step} on, by the snapshot"), by_snapshot),
        Sub.titled(
            format!("From step {leader_step} on, by the old program alone"),
            group![Normal.text(&whole.copy.way_back.said), by_program],
        ),
    ]
}
