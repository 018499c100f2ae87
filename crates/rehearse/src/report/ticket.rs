//! One page for the review of a change. The commands are in the runbook, which is attached to it.

use super::{TIME, headline, plan, title, word};
use vaultquake_model::counted;
use vaultquake_model::rehearsal::{RehearsalReport, UpgradePlan};
use vaultquake_report::document::ParagraphKind::{Lead, Normal, Small};
use vaultquake_report::document::Style::Strong;
use vaultquake_report::document::{self, Block, Format, banner, group, with_code};

/// So many rows of outages leave room for the rest.
const OUTAGES_MAX: usize = 4;

/// `None` unless an upgrade was rehearsed. `runbook` is the name of its file.
pub fn ticket_html(whole: &RehearsalReport, runbook: &str) -> Option<String> {
    let page = ticket(whole, whole.plan.as_ref()?, runbook, Format::Html);
    Some(document::html::render(&format!("{}: {}", word(whole.copy.verdict), title(whole)), &page))
}

pub fn ticket_markdown(whole: &RehearsalReport, runbook: &str) -> Option<String> {
    let page = ticket(whole, whole.plan.as_ref()?, runbook, Format::Markdown);
    Some(document::markdown::render(&page, super::STEP_CHARACTERS_MAX))
}

fn ticket(whole: &RehearsalReport, plan: &UpgradePlan, runbook: &str, format: Format) -> Block {
    let report = &whole.copy;
    let verdict = word(report.verdict).to_owned() + if format == Format::Markdown { ":" } else { "" };
    let head = group![Lead.text(headline(whole, format)), plan::summary(whole, plan, format)];
    let labelled =
        |label: &str, text: String| Normal.text(Strong.text(label) + " " + with_code(&text, format));
    let steps =
        (1..).zip(&plan.instructions.steps).map(|(number, step)| format!("{number}. {}.", step.title));
    let steps: Vec<_> = steps.collect();
    let undo = plan.instructions.undo.as_ref().map(|_| {
        let text = format!(
            "Each step stops at its first failure. Before step {}, step U1 takes the upgraded nodes back and loses \
             nothing.",
            plan.instructions.leader_step()
        );
        labelled("If a step fails:", text)
    });
    let cautions = match plan.cluster.cautions.len() {
        0 => String::new(),
        count => format!(", {} to mind on the day", counted(count as u64, "point")),
    };
    let mut outages = plan.outages.clone();
    outages.sort_by(|one, other| other.longest_ms.total_cmp(&one.longest_ms));
    group![
        banner(report.verdict, &verdict, title(whole).into(), head),
        plan::outages(&outages).map(|table| Block::from(table.cut(OUTAGES_MAX, "rows in the runbook"))),
        (!steps.is_empty()).then(|| labelled("Steps:", steps.join(" "))),
        undo,
        labelled(
            "Attached:",
            format!("the runbook `{runbook}`, with the commands, the rollback{cautions} and all evidence.")
        ),
        Small.text(with_code(
            &format!(
                "Rehearsed on {}. On the day, `vaultquake rehearse --ready` checks that this plan still applies.",
                report.began_at.strftime(TIME)
            ),
            format
        )),
    ]
}
