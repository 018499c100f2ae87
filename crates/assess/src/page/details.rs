//! The sections below the first screen. Each figure links to the runs that it comes from.

use super::summary::{link, outcome, remedy};
use super::{differences, facts};
use crate::assessment::{
    Assessment, Assumption, Comparison, EventCost, Forecast, Outcome, Paged, RateSource, Risk, TriedFix,
};
use crate::events::describe;
use crate::words::{about, availability, duration, listed};
use std::path::PathBuf;
use vaultquake_inspect::intake::Harm;
use vaultquake_model::Verdict;
use vaultquake_report::document::ParagraphKind::{Caption, Normal, Small};
use vaultquake_report::document::SectionKind::{Folded, Main, Sub};
use vaultquake_report::document::Shape::{Prose, Short};
use vaultquake_report::document::Style::{Code, Muted, QuietBadge, Tag};
use vaultquake_report::document::{
    Block, Format, Layout, Span, Table, Text, each, group, list, row, with_code,
};

const LEFT_ASIDE_SHOWN: usize = 200;

fn runs(folders: &[PathBuf]) -> Text {
    let links = (1..)
        .zip(folders)
        .map(|(number, folder)| link(&folder.join("report.html"), &format!("run\u{a0}{number}")));
    links.fold(Text::default(), |text, link| text + " " + link)
}

pub fn risks(assessment: &Assessment) -> Option<Block> {
    let item = |risk: &Risk| {
        let harm = match risk.harm {
            Harm::LosesData => "loses data",
            Harm::DoesNotStart => "does not start",
            Harm::NeedsPerson => "needs a person",
            Harm::BreaksPromise => "breaks a promise",
            Harm::Outage => "outage",
            Harm::Unnoticed => "unnoticed",
            Harm::LessReserve => "less reserve",
        };
        let names = risk.events.iter().map(|event| describe(*event).title).chain(std::iter::repeat("report"));
        let seen = risk
            .evidence
            .iter()
            .zip(names)
            .fold(Text::default(), |text, (page, name)| text.between("", ", ") + link(page, name));
        let cost = if risk.month_s > 0.0 {
            Some(format!(" It is expected to cost {} a month.", duration(risk.month_s)))
        } else {
            None
        };
        let causes = each(&risk.causes, |cause| Small.text(with_code(cause, Format::Html)));
        let seen = Small.text(seen.between("Seen in: ", ".") + cost.unwrap_or_default());
        (
            Tag.text(harm)
                + " "
                + with_code(&risk.describe(), Format::Html)
                + format!(" [{}]", risk.code.name()),
            group![causes, remedy(risk, assessment, Format::Html), seen],
        )
    };
    if assessment.risks.is_empty() {
        return None;
    }
    Some(Main.titled("All risks", Block::Numbered(assessment.risks.iter().map(item).collect())))
}

fn comparisons<'c>(all: impl IntoIterator<Item = &'c Comparison>) -> Table {
    let line = |trial: &Comparison| {
        let outcome = match trial.outcome {
            Outcome::Better => QuietBadge(Verdict::Pass).text("better"),
            Outcome::Worse => QuietBadge(Verdict::Fail).text("worse"),
            Outcome::Same => "the same".into(),
            Outcome::Unclear if trial.looks_worse() => QuietBadge(Verdict::Inconclusive).text("may be worse"),
            Outcome::Unclear => "may be better".into(),
        };
        let side = |values, folders| Text::from(trial.side(values)) + Span::Block(Small.text(runs(folders)));
        row![
            describe(trial.event).title,
            trial.metric_name(),
            side(&trial.before, &trial.runs_before),
            side(&trial.after, &trial.runs_after),
            outcome
        ]
    };
    let shown = all.into_iter().filter(|trial| trial.metric.is_a_time() || trial.outcome != Outcome::Same);
    let columns =
        [("Drill", Short), ("Metric", Short), ("Before", Short), ("After", Short), ("Result", Short)];
    Table::new(&columns, shown.map(line)).layout(Layout::Cards)
}

pub fn change(assessment: &Assessment) -> Option<Block> {
    let change = assessment.change.as_ref()?;
    let new = assessment.risks.iter().filter(|risk| change.new_risks.contains(&risk.id));
    let new: Vec<_> = new
        .map(|risk| (with_code(&risk.what, Format::Html), remedy(risk, assessment, Format::Html)))
        .collect();
    let gone = list(change.gone_risks.iter().map(|what| with_code(what, Format::Html)));
    let accepted: Vec<_> = change.untested.iter().filter(|entry| !entry.is_open()).collect();
    let method = "A drill that looks worse is repeated. A time counts as the same if it differs by less \
                  than a quarter, or by less than 2 s.";
    Some(Main.titled(
        "The change",
        group![
                (!new.is_empty()).then(|| Sub.titled("New risks", Block::List(new))),
                (!change.gone_risks.is_empty()).then(|| Sub.titled("Risks that are gone", gone)),
                (!accepted.is_empty())
                    .then(|| Sub.titled("Accepted without a test", differences::entries(accepted))),
                comparisons(&change.comparisons),
                Small.text(if change.comparisons.is_empty() { "No drill was compared." } else { method }),
            ],
    ))
}

pub fn fixes(assessment: &Assessment) -> Option<Block> {
    let item = |fix: &TriedFix| {
        let evidence = runs(&fix.trial.runs_before).between("Before:", ". ")
            + runs(&fix.trial.runs_after).between("After:", ".");
        let drill = describe(fix.trial.event).title;
        let result = format!(" at {}. Drill: {drill}. {}", fix.location, outcome(fix));
        (Code.text(&fix.change) + result, Caption.text(evidence))
    };
    let patch = assessment.patch.as_ref().map(|patch| {
        let name = patch.file.to_string_lossy();
        let uncertainties = patch.side_effects.iter().filter(|trial| trial.looks_worse()).map(|trial| {
            format!("With it, {} may be worse: {}.", describe(trial.event).subject, trial.describe())
        });
        let untried = listed(patch.not_tried.iter().map(|event| describe(*event).subject), "or");
        let untried = Text::from(untried).between("It was not tried with ", ".");
        group![
            Normal.text(
                link(&patch.file, &name)
                    + " has the fixes that helped. "
                    + Code.text("git apply")
                    + " takes it. "
                    + untried
            ),
            list(uncertainties),
            Folded.titled("Every drill with the patch", comparisons(&patch.side_effects)),
        ]
    });
    if assessment.fixes.is_empty() {
        return None;
    }
    Some(Main.titled(
        "Fixes that were tried",
        group![Block::List(assessment.fixes.iter().map(item).collect()), patch],
    ))
}

pub fn events(forecast: &Forecast) -> Table {
    let line = |cost: &EventCost| {
        let person =
            cost.needs_person.as_ref().map(|reason| Muted.text(format!(" with a person, because {reason}")));
        let paged = match &cost.paged {
            Some(Paged::Alert { name, waits_s }) => {
                Text::from(name) + Muted.text(format!(" waits {}", duration(*waits_s)))
            }
            Some(Paged::Nobody) => QuietBadge(Verdict::Fail).text("nobody"),
            Some(Paged::Undecided) => "undecided".into(),
            None => "–".into(),
        };
        let source = match cost.rate_source {
            RateSource::Stated => " yours",
            RateSource::Observed => " observed",
            RateSource::Guessed => " our guess",
        };
        row![
            describe(cost.event).title,
            Text::from(cost.measured_s.as_duration()) + Span::Block(Small.text(runs(&cost.runs))),
            Text::from(duration(cost.outage_s)) + person.unwrap_or_default(),
            cost.budget_bears.map_or("any number".to_owned(), about),
            Text::from(about(cost.per_month)) + Muted.text(source),
            duration(cost.month_s.typical),
            paged,
        ]
    };
    let columns = [
        ("Event", Short),
        ("Outage in the drill", Short),
        ("Outage in production", Prose),
        ("The budget bears", Short),
        ("Events a month", Short),
        ("Cost a month", Short),
        ("Paged by", Short),
    ];
    Table::new(&columns, forecast.events.iter().map(line)).layout(Layout::Cards)
}

pub fn forecast(assessment: &Assessment) -> Option<Block> {
    let forecast = Some(&assessment.forecast).filter(|forecast| !forecast.events.is_empty())?;
    let low = availability(forecast.availability_percent.low);
    let high = availability(forecast.availability_percent.high);
    let range = format!(
        "With these events, availability is between {low} and {high}. Outages are those of requests {}. A \
         time in which a third of them fail counts as a third.",
        forecast.route
    );
    let assumed = |assumption: &Assumption| {
        Tag.text(if assumption.is_yours { "yours" } else { "ours" })
            + " "
            + with_code(&assumption.text, Format::Html)
    };
    Some(Main.titled(
        "Forecast",
        group![
            Normal.text(range),
            events(forecast),
            Sub.titled("Assumptions", list(forecast.assumptions.iter().map(assumed)))
        ],
    ))
}

pub fn scope(assessment: &Assessment) -> Block {
    let sentences = |all: &[String]| list(all.iter().map(|sentence| with_code(sentence, Format::Html)));
    let needless = assessment.not_run.iter().filter(|drill| !drill.is_needed);
    let needless: Vec<_> =
        needless.map(|drill| format!("{}: {}.", describe(drill.event).title, drill.reason)).collect();
    let files = assessment
        .files
        .iter()
        .map(|file| row![Code.text(file.path.to_string_lossy()), file.taken_for.name()]);
    let left_aside = assessment.left_aside.iter().map(|file| row![Code.text(file.to_string_lossy())]);
    let left_aside = Table::new(&[("File", Prose)], left_aside).cut(LEFT_ASIDE_SHOWN, "files");
    Main.titled(
        "What this rests on",
        group![
            Table::new(&[("File", Prose), ("Taken for", Prose)], files).layout(Layout::Findings),
            (!assessment.not_understood.is_empty()).then(|| Sub.titled(
                facts::NOT_UNDERSTOOD,
                facts::not_understood(&assessment.not_understood, LEFT_ASIDE_SHOWN)
            )),
            (!assessment.left_aside.is_empty()).then(|| Folded.titled("Files of no known kind", left_aside)),
            (!assessment.missing.is_empty())
                .then(|| Sub.titled("What more files would add", sentences(&assessment.missing))),
            (!needless.is_empty())
                .then(|| Sub.titled("Drills that this deployment does not need", sentences(&needless))),
            Sub.titled("What a laboratory cannot know", sentences(&assessment.limits)),
        ],
    )
}
