//! A document for a terminal of 100 columns, readable without colour. Control characters are removed, so that
//! text from a server cannot move the cursor.

use super::block::{Block, Layout, ParagraphKind, Row, Shape, Style, Table, Text};
use crate::sanitize::visible;
use unicode_width::{UnicodeWidthChar, UnicodeWidthStr};
use vaultquake_model::Verdict;

pub const COLUMNS: usize = 100;
/// Between the columns of a table.
const GAP: usize = 2;

/// Ends with a line break, unless it is empty.
pub fn render(document: &Block, colour: bool) -> String {
    let mut writer = Writer { out: String::new(), colour };
    writer.block(document, 0);
    writer.out
}

struct Writer {
    out: String,
    colour: bool,
}

impl Writer {
    fn block(&mut self, block: &Block, indent: usize) {
        let room = COLUMNS - indent;
        match block {
            Block::Group(parts) => parts.iter().for_each(|part| self.block(part, indent)),
            Block::Indented(columns, part) => self.block(part, indent + columns),
            Block::Gap => self.out.push('\n'),
            Block::Title(text) | Block::Command(text) => self.line(indent, visible(text)),
            Block::Banner { verdict, word, title, body } => {
                let (title, _) = self.cut(title, room - word.width() - GAP - 1);
                self.line(indent, format!("{}  {title}", self.paint(Style::Badge(*verdict), word)));
                self.block(body, indent + 2);
            }
            Block::Section(_, title, body) => {
                self.out.push('\n');
                self.line(indent, self.paint(Style::Strong, &title.unstyled()));
                self.block(body, indent + 2);
            }
            Block::Paragraph(ParagraphKind::Caption, _) => {}
            Block::Paragraph(ParagraphKind::Line, text) => self.line(indent, self.cut(text, usize::MAX).0),
            Block::Paragraph(ParagraphKind::CutLine, text) => self.line(indent, self.cut(text, room).0),
            Block::Paragraph(ParagraphKind::Hanging, text) => self.wrap(text, indent, "", "  "),
            Block::Paragraph(_, text) => self.wrap(text, indent, "", ""),
            Block::List(items) => {
                for (text, body) in items {
                    self.wrap(text, indent, "- ", "  ");
                    self.block(body, indent + 4);
                }
            }
            Block::Numbered(items) => {
                for (number, (text, body)) in (1..).zip(items) {
                    let number = format!("{number}. ");
                    self.wrap(text, indent, &number, &" ".repeat(number.len()));
                    self.block(body, indent + number.len());
                }
            }
            Block::Script(lines) => lines.iter().for_each(|line| self.line(indent, visible(line))),
            Block::Evidence(lines) => {
                lines.iter().for_each(|line| self.line(indent, self.paint(Style::Muted, &fit(line, room))));
            }
            Block::Table(table) if table.layout == Layout::Findings => {
                for (first, others) in table.rows.iter().filter_map(|row| row.cells.split_first()) {
                    self.wrap(first, indent, "- ", "  ");
                    others
                        .iter()
                        .for_each(|it| self.wrap(&Style::Muted.text(it.unstyled()), indent + 2, "", ""));
                }
            }
            Block::Table(table) if table.layout == Layout::Dated => {
                for (date, others) in table.rows.iter().filter_map(|row| row.cells.split_first()) {
                    let date = date.unstyled() + "  ";
                    let blank = " ".repeat(date.width());
                    for (index, cell) in others.iter().enumerate() {
                        self.wrap(cell, indent, if index == 0 { &date } else { &blank }, &blank);
                    }
                }
            }
            Block::Table(table) => self.table(table, indent),
            Block::Facts(_) | Block::Definitions(_) | Block::Footer(_) => {}
            Block::Svg(_) | Block::Chart { .. } | Block::Grid(_) => {}
        }
    }

    fn line(&mut self, indent: usize, line: String) {
        self.out += format!("{:indent$}{line}", "").trim_end();
        self.out.push('\n');
    }

    /// Wraps between words, all in the style of the first. `first` and `rest` begin the lines.
    fn wrap(&mut self, text: &Text, indent: usize, first: &str, rest: &str) {
        let Some((style, _)) = text.pieces().next() else { return };
        let mut start = first;
        let mut line = String::new();
        for word in visible(&text.unstyled()).split_whitespace() {
            let word = fit(word, COLUMNS - indent - rest.len());
            if !line.is_empty() && indent + start.len() + line.width() + 1 + word.width() > COLUMNS {
                self.line(indent, format!("{start}{}", self.paint(style, &line)));
                start = rest;
                line = String::new();
            }
            line += if line.is_empty() { "" } else { " " };
            line += &word;
        }
        self.line(indent, format!("{start}{}", self.paint(style, &line)));
    }

    fn table(&mut self, table: &Table, indent: usize) {
        let head =
            Row::from(table.columns.iter().map(|(name, _)| Style::Muted.text(name)).collect::<Vec<_>>());
        let rows = || table.has_head().then_some(&head).into_iter().chain(&table.rows);
        let lines: Vec<_> = rows().map(|row| self.cells(row, &table.widths_max)).collect();
        let mut widths = vec![0; table.columns.len()];
        let before_last =
            |cell: &Cell, widths: &[usize]| if cell.first < cell.last { widths[cell.first] + GAP } else { 0 };
        for column in 0..widths.len() {
            let cells = lines.iter().flatten().filter(|cell| cell.last == column);
            widths[column] =
                cells.map(|it| it.width.saturating_sub(before_last(it, &widths))).fold(0, usize::max);
        }
        for (row, cells) in rows().zip(&lines) {
            let padded = cells.iter().map(|cell| {
                let blanks = " ".repeat(before_last(cell, &widths) + widths[cell.last] - cell.width);
                let is_number = table.columns[cell.first].1 == Shape::Number;
                if is_number { blanks + &cell.text } else { cell.text.clone() + &blanks }
            });
            self.line(indent, padded.collect::<Vec<_>>().join(&" ".repeat(GAP)));
            self.wrap(&Style::Muted.text(&row.note), indent + 7, "", "");
        }
    }

    fn cells(&self, row: &Row, widths_max: &[usize]) -> Vec<Cell> {
        let most = |column: usize| widths_max.get(column).copied().unwrap_or(COLUMNS);
        let mut cells = Vec::new();
        let mut first = 0;
        while let Some(cell) = row.cells.get(first) {
            let next_is_empty = row.cells.get(first + 1).is_some_and(|next| next.0.is_empty());
            let spills = next_is_empty && cell.unstyled().width() > most(first);
            let last = first + usize::from(spills);
            let (text, width) = self.cut(cell, most(first) + if spills { GAP + most(last) } else { 0 });
            cells.push(Cell { first, last, text, width });
            first = last + 1;
        }
        cells
    }

    /// The coloured text in at most so many columns, and its width.
    fn cut(&self, text: &Text, columns: usize) -> (String, usize) {
        let mut line = String::new();
        let mut width = 0;
        for (style, piece) in text.pieces() {
            if width < columns {
                let piece = fit(piece, columns - width);
                width += piece.width();
                line += &self.paint(style, &piece);
            }
        }
        (line, width)
    }

    fn paint(&self, style: Style, text: &str) -> String {
        let code = match style {
            _ if !self.colour => return visible(text),
            Style::Strong => "1",
            Style::Muted => "2",
            Style::Badge(Verdict::Pass) | Style::QuietBadge(Verdict::Pass) => "1;32",
            Style::Badge(Verdict::Fail) => "1;31",
            Style::Badge(Verdict::Inconclusive) | Style::QuietBadge(_) => "1;33",
            _ => return visible(text),
        };
        format!("\x1b[{code}m{}\x1b[0m", visible(text))
    }
}

/// A cell that is ready to be printed, with the one or two columns that it takes.
struct Cell {
    first: usize,
    last: usize,
    text: String,
    width: usize,
}

/// Cuts text to a display width. `…` shows that something is missing.
pub fn fit(text: &str, columns: usize) -> String {
    let text = visible(text);
    if text.width() <= columns {
        return text;
    }
    let mut cut = String::new();
    for letter in text.chars() {
        if cut.width() + letter.width().unwrap_or(0) + 1 > columns {
            break;
        }
        cut.push(letter);
    }
    cut + "…"
}
