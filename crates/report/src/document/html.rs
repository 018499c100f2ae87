//! A document as one HTML file. It needs no script and no network, and is readable without its style sheet.

use super::block::{Block, Layout, ParagraphKind, SectionKind, Shape, Span, Style, Table, Text};
use crate::{chart, sanitize};
use vaultquake_model::Verdict;

pub fn render(title: &str, document: &Block) -> String {
    let title = escape(title);
    let colours = chart::style_sheet();
    let style = include_str!("style.css");
    sanitize::visible_lines(&format!(
        "<!doctype html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n\
         <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n<title>{title}</title>\n\
         <style>\n{colours}{style}</style>\n</head>\n<body>\n<main>\n{}</main>\n</body>\n</html>\n",
        block(document, &title)
    ))
}

/// `label` is the nearest heading, already escaped. It names tables for screen readers.
fn block(part: &Block, label: &str) -> String {
    let inner = |part: &Block| block(part, label);
    let fact = |(name, value): &(&str, String)| tag("dt", "", &escape(name)) + &tag("dd", "", &escape(value));
    let html = match part {
        Block::Group(parts) => return joined(parts, inner),
        Block::Indented(_, part) => return inner(part),
        Block::Gap => return String::new(),
        Block::Title(title) => tag("header", "", &tag("h1", "", &escape(title))),
        Block::Banner { verdict, word, title, body } => {
            let heading = tag("span", "word", &escape(word)) + " " + &tag("span", "scenario", &text(title));
            let content = tag("div", "", &(tag("h1", "", &heading) + &inner(body)));
            tag("header", &format!("verdict {}", verdict.name()), &(icon(*verdict) + &content))
        }
        Block::Section(kind, title, body) => {
            let body = block(body, &escape(&title.unstyled()));
            let title = text(title);
            match kind {
                SectionKind::Main => format!("<section>\n<h2>{title}</h2>\n{body}</section>"),
                SectionKind::Sub => format!("<h3>{title}</h3>\n{body}"),
                SectionKind::Article => format!("<article>\n<h3>{title}</h3>\n{body}</article>"),
                SectionKind::Folded => format!("<details><summary>{title}</summary>\n{body}</details>"),
                SectionKind::Unfolded => {
                    format!("<details open><summary>{title}</summary>\n{body}</details>")
                }
            }
        }
        Block::Paragraph(ParagraphKind::Lead, content) => tag("p", "sentence", &text(content)),
        Block::Paragraph(ParagraphKind::Small | ParagraphKind::Caption, content) => {
            tag("p", "small", &text(content))
        }
        Block::Paragraph(_, content) => tag("p", "", &text(content)),
        Block::List(items) | Block::Numbered(items) if items.is_empty() => return String::new(),
        Block::List(items) | Block::Numbered(items) => {
            let name = if matches!(part, Block::List(_)) { "ul" } else { "ol" };
            tag(name, "", &joined(items, |(item, body)| tag("li", "", &(text(item) + &inner(body)))))
        }
        Block::Table(content) => table(content, label),
        Block::Facts(facts) => tag("dl", "facts", &joined(facts, |it| tag("div", "", &fact(it)))),
        Block::Definitions(facts) => tag("dl", "environment", &joined(facts, fact)),
        Block::Command(command) => tag("pre", "command", &tag("code", "", &escape(command))),
        Block::Script(lines) => {
            let lines: Vec<_> = lines.iter().map(|line| escape(&sanitize::visible(line))).collect();
            tag("pre", "command", &tag("code", "", &lines.join("\n")))
        }
        Block::Evidence(lines) => tag("pre", "", &escape(&lines.join("\n"))),
        Block::Svg(svg) => svg.clone(),
        Block::Chart { wide, narrow } => {
            format!(
                "<figure><div class=\"wide\">{wide}</div>\n<div class=\"narrow\" \
                 hidden>{narrow}</div></figure>"
            )
        }
        Block::Grid(figures) => {
            let caption = |title| tag("figcaption", "title", &escape(title));
            tag(
                "div",
                "grid",
                &joined(figures, |(title, body)| tag("figure", "", &(caption(title) + &inner(body)))),
            )
        }
        Block::Footer(content) => tag("footer", "", &escape(content)),
    };
    html + "\n"
}

fn table(table: &Table, label: &str) -> String {
    // On a phone, each row becomes a card whose cells show the names of their columns.
    let (layout, has_cards) = match table.layout {
        Layout::Plain => ("", false),
        Layout::Compact => ("compact", false),
        Layout::Findings | Layout::Dated => ("findings", false),
        Layout::Objectives => ("promises", false),
        Layout::Parts => ("parts", false),
        Layout::Steps => ("steps", false),
        Layout::Cards => ("cards plain", true),
        Layout::Rules => ("cards rules", true),
        Layout::Incidents => ("cards incidents", true),
        Layout::Slo => ("cards slo", true),
        Layout::Cases => ("cards cases", true),
    };
    let class = |shape: Shape| match shape {
        Shape::Short => "",
        Shape::Prose => "text",
        Shape::Number => "n",
    };
    let names = joined(&table.columns, |(name, shape)| tag("th", class(*shape), &escape(name)));
    let mut html =
        if table.has_head() { format!("<thead><tr>{names}</tr></thead>\n") } else { String::new() };
    for rows in table.rows.chunk_by(|_, next| next.group.is_none()) {
        html += "<tbody>\n";
        if let Some(heading) = rows[0].group.map(escape) {
            let span = table.columns.len();
            html += &format!(
                "<tr class=\"group\"><th colspan=\"{span}\" scope=\"rowgroup\">{heading}</th></tr>\n"
            );
        }
        for row in rows {
            let cells = joined(row.cells.iter().zip(&table.columns), |(cell, (name, shape))| {
                if has_cards {
                    return format!("<td data-label=\"{}\">{}</td>", escape(name), text(cell));
                }
                tag("td", class(*shape), &text(cell))
            });
            html += &format!("<tr>{cells}</tr>\n");
        }
        html += "</tbody>";
    }
    let html = tag("table", layout, &html);
    if table.layout == Layout::Parts {
        return html;
    }
    format!("<div class=\"scroll\" tabindex=\"0\" role=\"region\" aria-label=\"{label}\">\n{html}\n</div>")
}

fn text(text: &Text) -> String {
    joined(&text.0, |span| match span {
        Span::Styled(style, text) => styled(*style, text),
        Span::Link { folder, text } => {
            format!("<a href=\"./{}/report.html\">{}</a>", escape(folder), escape(text))
        }
        Span::File { path, text } => format!("<a href=\"./{}\">{}</a>", escape(path), escape(text)),
        Span::Break => "<br>".to_owned(),
        Span::Block(part) => block(part, ""),
    })
}

fn styled(style: Style, text: &str) -> String {
    let html = escape(&sanitize::unbroken(text));
    match style {
        Style::Plain => html,
        Style::Code => tag("code", "", &escape(text)),
        Style::Strong => tag("strong", "", &html),
        // The blank keeps it apart from the text before it on a page without its style sheet.
        Style::Muted => format!(" {}", tag("span", "small", &html)),
        Style::Note => tag("div", "note", &html),
        Style::Tag => tag("span", "decides", &html),
        Style::Limit => tag("div", "figure", &html),
        Style::Measured => tag("div", "figure measured", &html),
        Style::Badge(verdict) => tag("span", &format!("badge {}", verdict.name()), &html),
        Style::QuietBadge(verdict) => tag("span", &format!("badge {} quiet", verdict.name()), &html),
    }
}

fn icon(verdict: Verdict) -> String {
    let (fill, path) = match verdict {
        Verdict::Pass => ("#0a6a4e", "M13 25l8 8 15-17"),
        Verdict::Fail => ("#b0251d", "M15 15l18 18M33 15L15 33"),
        Verdict::Inconclusive => ("#805000", "M17 18a7 7 0 1 1 10 6.4c-2 1.1-3 2.2-3 4.6M24 35.5v.1"),
    };
    format!(
        "<svg class=\"icon\" viewBox=\"0 0 48 48\" width=\"64\" height=\"64\" aria-hidden=\"true\"><circle \
         cx=\"24\" cy=\"24\" r=\"24\" fill=\"{fill}\" class=\"f-{}\"/><path d=\"{path}\" fill=\"none\" \
         stroke=\"#fff\" stroke-width=\"5\" stroke-linecap=\"round\" stroke-linejoin=\"round\" \
         class=\"s-surface\"/></svg>",
        verdict.name()
    )
}

fn tag(name: &str, class: &str, html: &str) -> String {
    let class = if class.is_empty() { String::new() } else { format!(" class=\"{class}\"") };
    format!("<{name}{class}>{html}</{name}>")
}

fn joined<T>(items: impl IntoIterator<Item = T>, html: impl FnMut(T) -> String) -> String {
    items.into_iter().map(html).collect()
}

fn escape(text: &str) -> String {
    let text = text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;");
    text.replace('"', "&quot;").replace('\'', "&#x27;").replace('/', "&#x2f;")
}
