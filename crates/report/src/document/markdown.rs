//! A document in GitHub-flavoured Markdown. No text can format, link, mention anybody, or end a table cell.

use super::block::{Block, ParagraphKind, SectionKind, Shape, Span, Style, Table, Text, icon};
use crate::sanitize;

/// The usual limit for one piece of text. With limits on the rows, it keeps a document fit for a comment.
pub const CHARACTERS_MAX: usize = 300;
const COMMAND_CHARACTERS_MAX: usize = 4_000;

pub fn render(document: &Block, characters_max: usize) -> String {
    let mut writer = Writer { out: String::new(), characters_max };
    writer.block(document, 0);
    writer.out
}

struct Writer {
    out: String,
    characters_max: usize,
}

impl Writer {
    /// `depth` is the number of lists around the block.
    fn block(&mut self, block: &Block, depth: usize) {
        match block {
            Block::Group(parts) => parts.iter().for_each(|part| self.block(part, depth)),
            Block::Indented(_, part) => self.block(part, depth),
            Block::Title(title) => self.paragraph(format!("## {}", self.escape(title))),
            Block::Banner { verdict, word, title, body } => {
                self.paragraph(format!("## {} {} {}", icon(*verdict), self.escape(word), self.text(title)));
                self.block(body, depth);
            }
            Block::Section(kind, title, body) => {
                let title = self.text(title);
                self.paragraph(match kind {
                    SectionKind::Main => format!("### {title}"),
                    SectionKind::Folded => format!("<details><summary>{title}</summary>"),
                    SectionKind::Sub | SectionKind::Article | SectionKind::Unfolded => format!("**{title}**"),
                });
                self.block(body, depth);
                if *kind == SectionKind::Folded {
                    self.paragraph("</details>".to_owned());
                }
            }
            Block::Paragraph(ParagraphKind::Caption, _) => {}
            Block::Paragraph(_, text) if depth > 0 => self.item(depth, self.text(text)),
            Block::Paragraph(_, text) => self.paragraph(self.text(text)),
            Block::List(items) | Block::Numbered(items) => {
                if depth == 0 && !items.is_empty() {
                    self.out.push('\n');
                }
                for (text, body) in items {
                    self.item(depth, self.text(text));
                    self.block(body, depth + 1);
                }
            }
            Block::Evidence(lines) => lines.iter().for_each(|line| self.item(depth, self.code(line))),
            Block::Table(table) => self.table(table),
            Block::Facts(facts) => {
                let facts: Vec<_> = facts.iter().map(|(name, value)| format!("{name}: {value}")).collect();
                self.paragraph(self.escape(&facts.join(" · ")));
            }
            Block::Command(command) => self.script(std::slice::from_ref(command)),
            Block::Script(lines) => self.script(lines),
            Block::Gap | Block::Definitions(_) | Block::Footer(_) => {}
            Block::Svg(_) | Block::Chart { .. } | Block::Grid(_) => {}
        }
    }

    fn paragraph(&mut self, markdown: String) {
        if !self.out.is_empty() {
            self.out.push('\n');
        }
        self.out += &format!("{markdown}\n");
    }

    fn script(&mut self, lines: &[String]) {
        let lines = lines.iter().map(|line| shortened(line, COMMAND_CHARACTERS_MAX).replace("```", "'''"));
        self.paragraph(format!("```sh\n{}\n```", lines.collect::<Vec<_>>().join("\n")));
    }

    fn item(&mut self, depth: usize, markdown: String) {
        self.out += &format!("{}- {markdown}\n", "  ".repeat(depth));
    }

    fn table(&mut self, table: &Table) {
        let names: Vec<_> = table.columns.iter().map(|(name, _)| self.escape(name)).collect();
        let rule =
            table.columns.iter().map(|(_, shape)| if *shape == Shape::Number { "---:|" } else { "---|" });
        self.paragraph(format!("| {} |\n|{}", names.join(" | "), rule.collect::<String>()));
        for row in &table.rows {
            let cells: Vec<_> = row.cells.iter().map(|cell| self.text(cell)).collect();
            self.out += &format!("| {} |\n", cells.join(" | "));
        }
    }

    fn text(&self, text: &Text) -> String {
        let span = |span: &Span| match span {
            Span::Styled(Style::Code, text) => self.code(text),
            Span::Styled(Style::Strong, text) => format!("**{}**", self.escape(text)),
            Span::Styled(_, text) | Span::Link { text, .. } | Span::File { text, .. } => self.escape(text),
            Span::Break => "<br>".to_owned(),
            Span::Block(_) => String::new(),
        };
        text.0.iter().map(span).collect()
    }

    fn escape(&self, text: &str) -> String {
        let mut escaped = String::new();
        for letter in shortened(text, self.characters_max).chars() {
            match letter {
                '<' => escaped.push_str("&lt;"),
                '>' => escaped.push_str("&gt;"),
                '&' => escaped.push_str("&amp;"),
                '@' => escaped.push_str("&#64;"),
                '\\' | '`' | '*' | '_' | '[' | ']' | '|' | '~' | '#' | '!' => escaped.extend(['\\', letter]),
                _ => escaped.push(letter),
            }
        }
        escaped
    }

    /// A code span, which may be in a table.
    fn code(&self, text: &str) -> String {
        format!("`{}`", shortened(text, self.characters_max).replace('`', "'").replace('|', "\\|"))
    }
}

fn shortened(text: &str, characters_max: usize) -> String {
    match text.char_indices().nth(characters_max) {
        Some((end, _)) => sanitize::visible(&text[..end]) + "…",
        None => sanitize::visible(text),
    }
}
