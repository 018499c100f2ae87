//! An assessment as a page, as Markdown, for a terminal and as JUnit. All begin with the same summary.

mod cluster;
mod details;
mod differences;
mod facts;
mod junit;
mod outline;
mod sarif;
mod summary;
mod total_loss;
mod trend;

pub use junit::junit;
pub use outline::Outline;
pub use sarif::sarif;
pub use trend::trend;

use crate::assessment::Assessment;
use crate::words::duration;
use vaultquake_report::document::{self, Block, Format, group};

pub const HTML: &str = "assessment.html";
/// A risk or a doubt can have several sentences.
const MARKDOWN_CHARACTERS_MAX: usize = 600;

pub fn html(assessment: &Assessment) -> String {
    let page = group![
        summary::head(assessment, Format::Html),
        losses(assessment, Format::Html),
        summary::at_a_glance(assessment),
        details::change(assessment),
        trend::since(assessment.since.as_ref(), Format::Html),
        twin(assessment, Format::Html),
        document::SectionKind::Main.titled("Facts", facts::sheet(&assessment.facts, Format::Html)),
        summary::undecided(assessment, Format::Html),
        assessment.cluster.as_ref().map(cluster::section),
        details::risks(assessment),
        excuses(assessment),
        details::fixes(assessment),
        details::forecast(assessment),
        differences::section(&assessment.differences, Format::Html),
        details::scope(assessment),
        about(assessment),
    ];
    document::html::render(&format!("{}: {}", summary::word(assessment), assessment.deployment), &page)
}

/// For a pull request.
pub fn markdown(assessment: &Assessment) -> String {
    let text = group![
        summary::head(assessment, Format::Markdown),
        losses(assessment, Format::Markdown),
        summary::statements(assessment),
        details::change(assessment),
        trend::since(assessment.since.as_ref(), Format::Markdown),
        summary::undecided(assessment, Format::Markdown),
        twin(assessment, Format::Markdown),
        excuses(assessment),
        details::fixes(assessment),
        differences::section(&assessment.differences, Format::Markdown),
        document::SectionKind::Folded.titled("Facts", facts::sheet(&assessment.facts, Format::Markdown)),
        document::SectionKind::Folded.titled("Each kind of event", details::events(&assessment.forecast)),
        about(assessment),
    ];
    document::markdown::render(&text, MARKDOWN_CHARACTERS_MAX)
}

pub fn terminal(assessment: &Assessment, colour: bool) -> String {
    let statements = if assessment.change.is_none() {
        Some(group![Block::Gap, summary::statements(assessment)])
    } else {
        None
    };
    let text = group![
        summary::head(assessment, Format::Terminal),
        losses(assessment, Format::Terminal),
        statements,
        trend::since(assessment.since.as_ref(), Format::Terminal),
        summary::undecided(assessment, Format::Terminal),
        twin(assessment, Format::Terminal),
        differences::section(&assessment.differences, Format::Terminal)
    ];
    document::terminal::render(&text, colour)
}

fn losses(assessment: &Assessment, format: Format) -> Option<Block> {
    if assessment.change.is_none() {
        Some(total_loss::section(&assessment.total_loss, format, false))
    } else {
        None
    }
}

/// The excuses of the standing that the exit code follows.
fn excuses(assessment: &Assessment) -> Option<Block> {
    let used = assessment.change.as_ref().map_or(&assessment.excuses, |change| &change.excuses);
    vaultquake_report::excuses_section(used)
}

fn twin(assessment: &Assessment, format: Format) -> Option<Block> {
    assessment.twin.as_ref().map(|twin| group![Block::Gap, vaultquake_report::twin_lines(Some(twin), format)])
}

fn about(assessment: &Assessment) -> Block {
    Block::Facts(vec![
        ("Server", assessment.server.clone()),
        ("Assessed", summary::date(&assessment.started_at)),
        ("Took", duration(assessment.took_s)),
    ])
}
