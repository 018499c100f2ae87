//! The output of a template, with the line of the template from which each of its lines comes.

use super::run::{Block, GUESSED, MAIN, Notes, Output};
use super::scope::Scope;
use crate::intake::budget::Budget;
use crate::intake::lists::retain_distinct;
use crate::intake::server::ServerText;
use crate::intake::template::stand_ins::{GAP, UNKNOWN, fill};
use crate::intake::{Located, Source};
use minijinja::OutputSpanKind;
use std::collections::{BTreeMap, BTreeSet};
use vaultquake_input::Hcl;

struct RenderedLine {
    text: String,
    template: String,
    number: usize,
}

pub struct Rendered {
    /// The templates, by the names under which they are included.
    templates: BTreeMap<String, Source>,
    lines: Vec<RenderedLine>,
    notes: Notes,
}

/// `None` if the text is no Jinja, or takes too long.
pub fn render(source: &Source, scope: &Scope, includable: &[(String, &Source)]) -> Option<Rendered> {
    let texts = includable.iter().map(|(name, source)| (name.clone(), source.text.clone())).collect();
    let output = Budget::for_file(&source.file, || scope.run(&source.text, texts))?;
    let mut templates: BTreeMap<_, _> =
        includable.iter().map(|(name, source)| (name.clone(), (*source).clone())).collect();
    templates.insert(MAIN.to_owned(), source.clone());
    Some(Rendered { templates, lines: lines(&output), notes: output.notes })
}

/// A line comes from where its first visible character does.
fn lines(Output { text, spans, .. }: &Output) -> Vec<RenderedLine> {
    let mut lines = Vec::<RenderedLine>::new();
    for span in spans {
        for (index, piece) in text[span.output_range()].split_inclusive('\n').enumerate() {
            let number = span.line() + if span.kind() == OutputSpanKind::Raw { index } else { 0 };
            let line = |text| RenderedLine { text, template: span.name().to_owned(), number };
            match lines.last_mut().filter(|last| !last.text.ends_with('\n')) {
                Some(last) if last.text.trim().is_empty() => *last = line(last.text.clone() + piece),
                Some(last) => last.text += piece,
                None => lines.push(line(piece.to_owned())),
            }
        }
    }
    lines
}

impl Rendered {
    /// A text that is no template.
    pub fn verbatim(source: &Source) -> Self {
        let line = |(number, text): (_, &str)| RenderedLine {
            text: text.to_owned(),
            template: MAIN.to_owned(),
            number,
        };
        Self {
            templates: [(MAIN.to_owned(), source.clone())].into(),
            lines: (1..).zip(source.text.split_inclusive('\n')).map(line).collect(),
            notes: Notes::default(),
        }
    }

    /// The whole text, with `${unknown}` in its gaps.
    pub fn source(&self) -> Source {
        let source = self.joined(MAIN, self.lines.iter());
        Source { text: source.text.replace(GUESSED, "").replace(GAP, UNKNOWN), ..source }
    }

    /// The whole text as a server's configuration.
    pub fn server_text(&self) -> ServerText {
        self.filled(MAIN, self.joined(MAIN, self.lines.iter()))
    }

    /// An included template that has whole stanzas is a text of its own, so that places and fixes lead into
    /// it.
    pub fn server_texts(&self) -> Vec<ServerText> {
        let names: BTreeSet<_> = self.lines.iter().map(|line| line.template.as_str()).chain([MAIN]).collect();
        let mut depth = 0_usize;
        let are_outside_stanzas = self.lines.windows(2).all(|pair| {
            depth =
                (depth + pair[0].text.matches('{').count()).saturating_sub(pair[0].text.matches('}').count());
            depth == 0 || pair[0].template == pair[1].template
        });
        let text = |name| {
            self.filled(name, self.joined(name, self.lines.iter().filter(|line| line.template == name)))
        };
        let texts: Vec<_> = names.into_iter().map(text).collect();
        let are_whole = are_outside_stanzas && texts.iter().all(|text| Hcl::parse(&text.source.text).is_ok());
        if are_whole { texts } else { vec![self.server_text()] }
    }

    /// Whether what no file decides could add, remove or change a line that `matters`.
    pub fn is_open_about(&self, matters: impl Fn(&str) -> bool) -> bool {
        let may_be_anything = |line: &str| {
            let statements = line.split("{%").skip(1).map(|rest| rest.trim_start_matches(['-', '+', ' ']));
            let keywords = ["set", "include", "break", "continue"];
            line.split("%}").any(|part| part.trim_start().starts_with("{{"))
                || statements.into_iter().any(|code| keywords.iter().any(|word| code.starts_with(word)))
        };
        let mut undecided = self.notes.undecided.iter().flat_map(|(block, _)| self.text_of(block));
        let unsure = self.lines.iter().map(|line| line.text.trim()).filter(|line| !line.starts_with('#'));
        self.notes.is_unsupported
            || undecided.any(|line| matters(line) || may_be_anything(line))
            || unsure
                .filter(|line| line.contains([GAP, GUESSED]))
                .any(|line| line.starts_with([GAP, GUESSED]) || matters(line))
    }

    /// Whether a line with one of these words is in a branch that no file decides, or has a guess.
    pub fn has_undecided(&self, words: &[&str]) -> bool {
        let matters = |line: &str| words.iter().any(|word| line.contains(word));
        let guessed = self.lines.iter().map(|line| line.text.as_str()).filter(|line| line.contains(GUESSED));
        self.notes.undecided.iter().flat_map(|(block, _)| self.text_of(block)).chain(guessed).any(matters)
    }

    fn text_of(&self, block: &Block) -> impl Iterator<Item = &str> {
        let lines = self.templates[&block.template].text.lines();
        lines.take(*block.lines.end()).skip(block.lines.start().saturating_sub(1))
    }

    /// A line of the template that writes nothing is left empty, by which fixes know where blocks end.
    fn joined<'l>(&self, name: &str, lines: impl Iterator<Item = &'l RenderedLine>) -> Source {
        let template = &self.templates[name];
        let mut source = template.clone();
        let mut texts = Vec::<&str>::new();
        let mut numbers = Vec::new();
        let mut last = 0;
        for line in lines {
            source.is_editable &= line.template == name;
            let number = if line.template == name { line.number } else { last.max(1) };
            let is_continued = texts.last().is_some_and(|text| text.ends_with('\\'));
            if !is_continued && !line.text.starts_with("#!") {
                numbers.extend(last + 1..if number < last { last + 2 } else { number });
                texts.resize(numbers.len(), "");
            }
            texts.push(line.text.trim_end_matches('\n'));
            numbers.push(number);
            last = number;
        }
        numbers.extend(last + 1..=template.text.split('\n').count());
        texts.resize(numbers.len(), "");
        source.text = texts.join("\n");
        if !source.is_editable || !numbers.iter().copied().eq(1..=numbers.len()) {
            source.origins = numbers.into_iter().map(|number| template.location(number)).collect();
        }
        source
    }

    fn filled(&self, name: &str, source: Source) -> ServerText {
        let text = source.text.clone();
        let mut result = ServerText::plain(source);
        let location = |block: &Block| self.templates[&block.template].location(*block.lines.start());
        for (number, line) in (1..).zip(text.lines()).filter(|(_, line)| line.contains(GUESSED)) {
            result.guessed_lines.insert(number);
            result.is_uncertain |= line.trim_start().starts_with(GUESSED);
        }
        if name == MAIN {
            let undecided = self.notes.undecided.iter();
            result.assumptions.extend(undecided.map(|(block, what)| format!("{}: {what}.", location(block))));
            result.is_uncertain |= !self.notes.undecided.is_empty();
            result.includes.clone_from(&self.notes.missing_includes);
            let joins = |block| self.text_of(block).any(|line| line.contains("leader_api_addr"));
            let peers = self.notes.loops.iter().rfind(|(block, length)| *length > 0 && joins(block));
            result.peers = peers.and_then(|(block, length)| {
                Some(Located { value: u8::try_from(*length).ok()?, location: location(block) })
            });
        }
        fill(&text.replace(GUESSED, ""), &mut result);
        retain_distinct(&mut result.assumptions, String::clone);
        result
    }
}
