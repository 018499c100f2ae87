//! The report as one HTML file. It needs no script and no network, and is readable without its style sheet. Templates
//! contain the layout, and the template engine escapes all text from outside.

use crate::view::{self, Detail};
use crate::{chart, sanitize};
use minijinja::syntax::SyntaxConfig;
use minijinja::value::Serde;
use minijinja::{Environment, Value, context};
use vaultquake_model::{ChartData, RunResult};

const TEMPLATES: [(&str, &str); 12] = [
    ("macros.html", include_str!("templates/macros.html")),
    ("report.html", include_str!("templates/report.html")),
    ("verdict.html", include_str!("templates/verdict.html")),
    ("alerts.html", include_str!("templates/alerts.html")),
    ("rehearsal.html", include_str!("templates/rehearsal.html")),
    ("promises.html", include_str!("templates/promises.html")),
    ("pictures.html", include_str!("templates/pictures.html")),
    ("growth.html", include_str!("templates/growth.html")),
    ("failover.html", include_str!("templates/failover.html")),
    ("network.html", include_str!("templates/network.html")),
    ("tables.html", include_str!("templates/tables.html")),
    ("environment.html", include_str!("templates/environment.html")),
];
const STYLE: &str = include_str!("templates/style.css");

const BYTES_MAX: usize = 1_000_000;

/// The whole report as one HTML page. If it would exceed a megabyte, its lists are shorter.
pub fn html(result: &RunResult, picture: &ChartData) -> String {
    let full = page(result, picture, Detail::FULL);
    if full.len() < BYTES_MAX { full } else { page(result, picture, Detail::BRIEF) }
}

fn page(result: &RunResult, picture: &ChartData, detail: Detail) -> String {
    let style = format!("{}{STYLE}", chart::style_sheet());
    let view = view::view(result, picture, detail);
    let page = render(&context! { style => Value::from_safe_string(style), ..Value::from(Serde(view)) })
        // Templates are compiled in, and tests render them. If one fails all the same, the page says so.
        .unwrap_or_else(|problem| fallback(result, &problem.to_string()));
    sanitize::visible_lines(&page)
}

fn render(context: &Value) -> Result<String, minijinja::Error> {
    let mut environment = Environment::new();
    environment.add_filter("unbroken", |text: &str| sanitize::unbroken(text));
    environment.set_syntax(SyntaxConfig::builder().trim_blocks(true).lstrip_blocks(true).build()?);
    for (name, template) in TEMPLATES {
        environment.add_template(name, template)?;
    }
    environment.get_template("report.html")?.render(context)
}

fn fallback(result: &RunResult, problem: &str) -> String {
    let text = crate::terminal(result, false);
    let escape = |text: &str| text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;");
    format!(
        "<!doctype html>\n<html lang=\"en\">\n<head><meta charset=\"utf-8\"><title>Vaultquake report</title>\
         </head>\n<body>\n<p>The page could not be rendered ({}); this is the text report.</p>\n\
         <pre>{}</pre>\n</body>\n</html>\n",
        escape(problem),
        escape(&text)
    )
}
