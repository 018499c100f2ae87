//! The plan of `run`, and the runs that a suite leaves out, by their cause.

use crate::document::ParagraphKind::{Hanging, Line};
use crate::document::Style::{Muted, Strong};
use crate::document::{self, Block, Format, each, group, indented, with_code};
use crate::number_format::{coarse_duration, counted};
use crate::result_rows::grouped;
use crate::twin::twin_lines;
use std::time::Duration;
use vaultquake_model::{LeftOut, LeftOutFor, Objective, Provenance, Span, SuiteBackend};

/// Without `-v`, a list names so many scenarios.
pub(crate) const NAMES_MAX: usize = 5;

pub struct PlanSummary<'p> {
    /// Each twin with the scenarios that run on it. The first is that of the first run.
    pub twins: &'p [(Provenance, Vec<&'p str>)],
    pub runs: Vec<(&'p str, SuiteBackend)>,
    /// The number of runs for which the user's configuration must be rewritten.
    pub rewritten: usize,
    pub takes: Duration,
    pub time_limit: Option<Span>,
    pub promises: &'p [Objective],
    pub left_out: &'p [LeftOut],
    pub is_verbose: bool,
}

pub fn plan_terminal(plan: &PlanSummary, colour: bool) -> String {
    let names_max = if plan.is_verbose { usize::MAX } else { NAMES_MAX };
    let promises = each(grouped(plan.promises, |promise| &promise.source), |(source, promises)| {
        let limits: Vec<String> = promises.iter().map(|it| format!("{} {}", it.id, it.target)).collect();
        let limits = listed(limits.iter().map(String::as_str), names_max);
        Hanging.text(Strong.text("Promises:") + format!(" {limits} ({source})."))
    });
    let screen = group![
        twins(plan),
        promises,
        Hanging.text(Strong.text("Would run:") + " " + runs(plan, names_max)),
        left_out(plan.left_out, names_max),
    ];
    document::terminal::render(&screen, colour)
}

/// For the beginning of a night.
pub fn left_out_terminal(all: &[LeftOut], colour: bool) -> String {
    document::terminal::render(&left_out(all, NAMES_MAX), colour)
}

fn twins(plan: &PlanSummary) -> Block {
    match plan.twins {
        [] => group![],
        [(only, _)] => twin_lines(Some(only), Format::Terminal),
        all if plan.is_verbose => each(all, |(twin, names)| {
            let heading = Hanging.text(Strong.text("For:") + " " + names.join(", "));
            group![heading, twin_lines(Some(twin), Format::Terminal), Block::Gap]
        }),
        [(first, _), ..] => {
            let rewritten = match plan.rewritten {
                0 => String::new(),
                count => {
                    format!(", and your configuration is rewritten for {}", counted(count as u64, "run"))
                }
            };
            let others = format!("Some runs have other stand-ins{rewritten}. -v shows the twin of each.");
            group![twin_lines(Some(first), Format::Terminal), Hanging.text(Muted.text(others))]
        }
    }
}

fn runs(plan: &PlanSummary, names_max: usize) -> String {
    if plan.runs.is_empty() {
        return "nothing.".into();
    }
    let count_on = |wanted| plan.runs.iter().filter(|(_, backend)| *backend == wanted).count() as u64;
    let backends = [(SuiteBackend::Process, "on processes"), (SuiteBackend::Docker, "in containers")];
    let used = backends.into_iter().filter(|(backend, _)| count_on(*backend) > 0);
    let counts: Vec<String> =
        used.map(|(backend, words)| format!("{} {words}", counted(count_on(backend), "run"))).collect();
    let limit = plan.time_limit.map(|limit| format!(" of at most {limit}")).unwrap_or_default();
    let takes = coarse_duration(plan.takes.as_secs_f64() * 1e3);
    let scenarios = listed(plan.runs.iter().map(|(name, _)| *name), names_max);
    format!("{}, in about {takes}{limit}: {scenarios}.", counts.join(" and "))
}

/// One line for each cause. Runs of other nights are only counted.
fn left_out(all: &[LeftOut], names_max: usize) -> Block {
    each(by_reason(all), |(reason, left)| {
        let heading = format!("Not run, {}: {}", reason.words(), left.len());
        if reason == LeftOutFor::Rotation {
            return Line.text(Muted.text(heading));
        }
        let causes =
            each(by_cause(&left, names_max), |line| Hanging.text(with_code(&line, Format::Terminal)));
        group![Line.text(Strong.text(heading)), indented(2, causes)]
    })
}

/// Grouped by reason. Reasons that somebody can change come first.
pub(crate) fn by_reason(left_out: &[LeftOut]) -> Vec<(LeftOutFor, Vec<&LeftOut>)> {
    use LeftOutFor::{Budget, Interrupted, NotReached, Rotation, Skipped, Unsupported};
    let reasons = [Budget, Skipped, Interrupted, NotReached, Unsupported, Rotation];
    let with = |reason| left_out.iter().filter(|left| left.reason == reason).collect::<Vec<_>>();
    reasons.map(|reason| (reason, with(reason))).into_iter().filter(|(_, left)| !left.is_empty()).collect()
}

/// Names the scenarios that share a cause, and that cause once.
pub(crate) fn by_cause(left_out: &[&LeftOut], names_max: usize) -> Vec<String> {
    let line = |(cause, left): (&str, Vec<&LeftOut>)| {
        let names = match left[..] {
            [only] => only.item.to_string(),
            _ => listed(left.iter().map(|left| &*left.item.scenario), names_max),
        };
        if cause.is_empty() { names } else { format!("{names}: {cause}") }
    };
    grouped(left_out.iter().copied(), |left| &left.why).into_iter().map(line).collect()
}

/// Each name once.
fn listed<'n>(names: impl Iterator<Item = &'n str>, names_max: usize) -> String {
    let mut different = Vec::new();
    for name in names {
        if !different.contains(&name) {
            different.push(name);
        }
    }
    if different.len() <= names_max {
        return different.join(", ");
    }
    format!("{} and {} more", different[..names_max].join(", "), different.len() - names_max)
}
