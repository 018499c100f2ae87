//! The first screen: the standing, the worst risks, where the budget goes, and one line for each other
//! question.

use crate::assessment::{Assessment, EventCost, Outcome, Risk, Standing, Statement, Topic, TriedFix};
use crate::events::describe;
use crate::questions::QUESTIONS_SHOWN;
use crate::words::{duration, listed};
use std::path::Path;
use vaultquake_inspect::intake::{Harm, SourceLocation, open_questions};
use vaultquake_model::counted;
use vaultquake_report::document::ParagraphKind::{Caption, Hanging, Lead, Normal, Small};
use vaultquake_report::document::SectionKind::{Folded, Main};
use vaultquake_report::document::Style::{Code, QuietBadge, Strong};
use vaultquake_report::document::{
    Block, Format, Layout, Shape, Span, Table, Text, banner, each, group, list, more, row, with_code,
};
use vaultquake_report::{BudgetShare, budget_shares};

pub const TOTAL_LOSS: &str = "Could we lose everything?";
const RISKS_SHOWN_MIN: usize = 3;
/// If so many lose data or stop the service.
const RISKS_SHOWN_MAX: usize = 4;
const LOCATIONS_SHOWN: usize = 3;
const BARS_SHOWN: usize = 4;
const UNCERTAINTIES_SHOWN_IN_TERMINAL: usize = 4;

pub fn word(assessment: &Assessment) -> &'static str {
    match (assessment.change.as_ref().map(|change| change.standing), assessment.standing) {
        (Some(Standing::AtRisk), _) => "WORSE",
        (Some(Standing::OnTrack), _) => "NOT WORSE",
        (Some(standing), _) | (None, standing) => standing.word(),
    }
}

/// `time` is in RFC 3339.
pub fn date(time: &str) -> String {
    time.parse::<jiff::Timestamp>()
        .map(|at| at.strftime("%Y-%m-%d %H:%M UTC").to_string())
        .unwrap_or_default()
}

pub fn link(path: &Path, text: &str) -> Text {
    Span::File { path: path.to_string_lossy().into_owned(), text: text.to_owned() }.into()
}

pub fn locations_of(locations: &[SourceLocation]) -> String {
    let more = if locations.len() > LOCATIONS_SHOWN {
        Some(format!("{} more", locations.len() - LOCATIONS_SHOWN))
    } else {
        None
    };
    listed(locations.iter().take(LOCATIONS_SHOWN).map(SourceLocation::to_string).chain(more), "and")
}

pub fn head(assessment: &Assessment, format: Format) -> Block {
    let title = Strong.text(&assessment.deployment);
    let title = if format == Format::Html { Text::from(&assessment.deployment) } else { title };
    let scope = if assessment.forecast.events.is_empty() {
        None
    } else {
        Some(Normal.text(format!("{} {}", assessment.tested, assessment.not_tested)))
    };
    if let Some(change) = &assessment.change {
        let now = if assessment.headline != change.headline {
            Some(Normal.text(format!("With the change: {}", assessment.headline)))
        } else {
            None
        };
        let item = |cause: &String| (with_code(cause, format), group![]);
        let lead = match &change.worse[..] {
            [] => Lead.text(with_code(&change.headline, format)),
            [cause] => Lead.text(with_code(cause, format)),
            causes => group![
                Lead.text(format!("The change makes {} things worse.", causes.len())),
                Block::Numbered(causes.iter().map(item).collect())
            ],
        };
        return banner(change.standing.into(), word(assessment), title, group![lead, now, scope]);
    }
    let item = |risk: &Risk| {
        let run = if format == Format::Html {
            risk.evidence.first().map(|page| Text::from(" ") + link(page, "Evidence"))
        } else {
            None
        };
        (with_code(&risk.describe(), format) + run.unwrap_or_default(), remedy(risk, assessment, format))
    };
    let harmful = assessment.risks.iter().filter(|risk| risk.harm <= Harm::Outage).count();
    let shown = harmful.clamp(RISKS_SHOWN_MIN, RISKS_SHOWN_MAX);
    let risks = Block::Numbered(assessment.risks.iter().take(shown).map(item).collect());
    let rest =
        more(assessment.risks.len(), shown, if format == Format::Html { "below" } else { "on the page" });
    let with_patch = assessment.patch.as_ref().map(|patch| {
        let count = assessment.fixes.iter().filter(|fix| fix.is_in_patch).count();
        let fixes = if count == 1 { "a fix".to_owned() } else { format!("{count} fixes") };
        let month = patch.forecast.as_ref().map(|forecast| {
            format!(
                " With it, the tested events cost {} a month instead of {}.",
                duration(forecast.month_s.typical),
                duration(assessment.forecast.month_s.typical)
            )
        });
        Normal.text(format!("The patch has {fixes} that helped.{}", month.unwrap_or_default()))
    });
    let cluster = assessment.cluster.as_ref().map(|cluster| Normal.text(&cluster.summary));
    let gap = if assessment.risks.is_empty() { None } else { Some(Block::Gap) };
    banner(
        assessment.standing.into(),
        word(assessment),
        title,
        group![
            (assessment.total_loss.standing != Standing::Undecided)
                .then(|| Lead.text(Strong.text(TOTAL_LOSS) + format!(" {}", assessment.total_loss.headline))),
            Lead.text(with_code(&assessment.headline, format)),
            cluster,
            scope,
            gap,
            risks,
            rest,
            with_patch
        ],
    )
}

/// The fixes that were tried for a risk, and advice if none of them helped.
pub fn remedy(risk: &Risk, assessment: &Assessment, format: Format) -> Block {
    let paragraph = if format == Format::Terminal { Hanging } else { Small };
    let fixes: Vec<_> = assessment.fixes.iter().filter(|fix| fix.risk == risk.id).collect();
    let fix = |fix: &&TriedFix| {
        paragraph.text(
            Text::from(format!("Fix at {}: ", fix.location))
                + Code.text(&fix.change)
                + format!(". {}", outcome(fix)),
        )
    };
    let advice = if fixes.iter().any(|fix| fix.is_in_patch) {
        None
    } else {
        let source = if risk.evidence.is_empty() { "This follows from " } else { "See " };
        let at = Text::from(locations_of(if fixes.is_empty() { &risk.locations } else { &[] }))
            .between(source, ". ");
        let advice = risk
            .advice
            .as_ref()
            .map(|advice| with_code(&format!("Advice, not tried on your files: {advice}"), format));
        Some(paragraph.text(at + advice.unwrap_or_default()))
    };
    group![each(&fixes, fix), advice]
}

pub fn outcome(fix: &TriedFix) -> String {
    let measured = fix.trial.describe();
    match (&fix.withheld, fix.trial.outcome) {
        (Some(reason), _) => format!("Not in the patch, because {reason}."),
        (None, Outcome::Better) => match &fix.warning {
            Some(warning) => format!("With this fix, {measured}. {warning}"),
            None => format!("With this fix, {measured}."),
        },
        (None, _) if fix.trial.after.is_empty() => {
            "Not in the patch, because no run with it showed this metric.".to_owned()
        }
        (None, Outcome::Unclear) => format!("Tried without a clear result: {measured}."),
        (None, Outcome::Same | Outcome::Worse) => format!("It did not help: {measured}."),
    }
}

pub fn at_a_glance(assessment: &Assessment) -> Block {
    let forecast = &assessment.forecast;
    let mut costs: Vec<_> = forecast.events.iter().collect();
    costs.sort_by(|a, b| b.month_s.typical.total_cmp(&a.month_s.typical));
    let rest = costs.split_off(if costs.len() > BARS_SHOWN + 1 { BARS_SHOWN } else { costs.len() });
    let share = |name: String, costs: &[&EventCost]| BudgetShare {
        name,
        ms: costs.iter().map(|cost| cost.month_s.typical * 1e3).sum(),
        needs_person: costs.iter().any(|cost| cost.needs_person.is_some()),
    };
    let mut shares: Vec<_> =
        costs.iter().map(|cost| share(describe(cost.event).title.to_owned(), &[cost])).collect();
    if !rest.is_empty() {
        shares.push(share(counted(rest.len() as u64, "other event"), &rest));
    }
    let has_person = shares.iter().any(|share| share.needs_person);
    let colours = if has_person { "Orange bars include a person's time to respond. " } else { "" };
    let caption =
        Caption.text(format!("{colours}The rates of the events are assumptions; see the forecast below."));
    let [wide, narrow] = budget_shares(&shares, forecast.budget_s * 1e3);
    let chart = if shares.is_empty() { None } else { Some(group![Block::Chart { wide, narrow }, caption]) };
    Main.titled("Where the budget goes", group![chart, statements(assessment)])
}

pub fn statements(assessment: &Assessment) -> Block {
    let line = |statement: &Statement| {
        let topic = match statement.topic {
            Topic::Backup => "Backup",
            Topic::Alerts => "Alerts",
            Topic::Growth => "Growth",
            Topic::Next => "Next  ",
            Topic::Size => "Size  ",
            Topic::Past => "Past  ",
        };
        let evidence: Option<Text> =
            statement.evidence.as_ref().map(|page| Span::Block(Small.text(link(page, "Evidence"))).into());
        row![
            QuietBadge(statement.standing.into()).text(topic),
            Text::from(&statement.text) + evidence.unwrap_or_default()
        ]
    };
    Table::new(&[("", Shape::Short), ("", Shape::Prose)], assessment.statements.iter().map(line))
        .layout(Layout::Dated)
        .into()
}

/// The doubts, and then the questions that matter most.
pub fn undecided(assessment: &Assessment, format: Format) -> Block {
    let all = assessment.change.as_ref().map_or(&assessment.undecided, |change| &change.undecided);
    let open = open_questions(&assessment.facts);
    let (questions, uncertainties): (Vec<_>, Vec<_>) = all.iter().partition(|uncertainty| {
        open.iter().filter_map(|row| row.question).any(|question| uncertainty.starts_with(question))
    });
    let section = |title: &str, sentences: &[&String], shown: usize| {
        let (first, rest) = sentences.split_at(shown.min(sentences.len()));
        let items = |part: &[&String]| list(part.iter().map(|sentence| with_code(sentence, format)));
        let rest = match format {
            Format::Terminal => more(sentences.len(), shown, "on the page"),
            _ => {
                if rest.is_empty() {
                    None
                } else {
                    Some(Folded.titled(format!("{} more", rest.len()), items(rest)))
                }
            }
        };
        if first.is_empty() { None } else { Some(Main.titled(title, group![items(first), rest])) }
    };
    let shown =
        if format == Format::Terminal { UNCERTAINTIES_SHOWN_IN_TERMINAL } else { uncertainties.len() };
    group![
        section("Undecided", &uncertainties, shown),
        section("Open questions", &questions, QUESTIONS_SHOWN)
    ]
}
