//! The upgrade report as one HTML page, in the style of the other reports.

use super::{about, clients, sections, title, word};
use crate::{chart, sanitize};
use minijinja::syntax::SyntaxConfig;
use minijinja::value::Serde;
use minijinja::{Environment, Value, context};
use vaultquake_model::{RehearsalReport, Verdict};

const TEMPLATES: [(&str, &str); 2] = [
    ("copy.html", include_str!("../templates/copy.html")),
    ("verdict.html", include_str!("../templates/verdict.html")),
];
const STYLE: &str = include_str!("../templates/style.css");

pub fn upgrade_report_html(report: &RehearsalReport) -> String {
    let page = render(report)
        // The template is compiled in, and tests render it. If it fails all the same, the page says so.
        .unwrap_or_else(|problem| format!("<!doctype html>\n<title>{}</title>\n<p>The page could not be rendered: {problem}; the saved report has everything.</p>\n", word(&report.copy)));
    sanitize::visible_lines(&page)
}

fn render(whole: &RehearsalReport) -> Result<String, minijinja::Error> {
    let report = &whole.copy;
    let mut environment = Environment::new();
    environment.add_filter("unbroken", |text: &str| sanitize::unbroken(text));
    environment.set_syntax(SyntaxConfig::builder().trim_blocks(true).lstrip_blocks(true).build()?);
    for (name, template) in TEMPLATES {
        environment.add_template(name, template)?;
    }
    let meaning = match report.verdict {
        Verdict::Pass => "Read what was not tested before you decide.",
        Verdict::Fail => "This would happen to your cluster.",
        Verdict::Inconclusive => "This rehearsal does not show that it is safe.",
    };
    environment.get_template("copy.html")?.render(context! {
        style => Value::from_safe_string(format!("{}{STYLE}", chart::style_sheet())),
        verdict => report.verdict.name(),
        word => word(report),
        scenario => title(whole),
        sentence => &report.headline,
        verdict_meaning => meaning,
        reasons => whole.clients.as_ref().map(clients::in_short),
        facts => about(report),
        sections => Value::from(Serde(sections::sections(whole))),
    })
}
