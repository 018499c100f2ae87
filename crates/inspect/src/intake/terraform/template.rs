//! Renders strings, heredocs and template files. An unknown value leaves a gap, and the rest stays readable.

use super::expression::{Evaluator, Scope, file_content};
use super::syntax::Lines;
use super::text::{BYTES_MAX, Text, UNKNOWN};
use super::value::{Data, Entries, Uncertainty, Value};
use crate::intake::Source;
use crate::intake::budget::{Budget, Limit};
use hcl_edit::template::{Directive, Element, ForDirective, IfDirective, Strip, Template};

/// Renders a template outside any module. The result is unknown if the text is no template of Terraform.
pub fn render(source: &Source, variables: &Value) -> Value {
    let lines = Lines::new(source.location(1), "");
    let evaluator = Evaluator { scope: &Alone, lines: &lines, bound: Entries::new() };
    Budget::for_file(&source.file, || evaluator.template(&file_content(source), variables))
}

struct Alone;

impl Scope for Alone {
    fn named(&self, _name: &[&str]) -> Value {
        Value::default()
    }

    fn output(&self, _module: usize, _name: &str) -> Value {
        Value::default()
    }

    fn file(&self, _path: &str) -> Option<&Source> {
        None
    }
}

/// The tags before and after a piece of a template. One with `~` removes the white space beside it.
type Edges = [Strip; 2];

impl Evaluator<'_> {
    pub fn quoted(&self, template: &Template) -> Value {
        match template.get(0) {
            Some(Element::Interpolation(only)) if template.len() == 1 => self.value(&only.expr),
            _ => self.finish(Text { lines: Vec::new(), ..self.text(template) }),
        }
    }

    pub fn in_lines(&self, template: &Template, indent: Option<usize>) -> Value {
        self.finish(Text { indent: indent.unwrap_or(0), ..self.text(template) })
    }

    pub fn template(&self, template: &Value, variables: &Value) -> Value {
        let Some((text, location)) = template.rendered().zip(template.location.as_deref()) else {
            return Value::default();
        };
        let Ok(parsed) = text.content.parse::<Template>() else { return Value::default() };
        Budget::spend(text.content.len() / 8);
        let source = text.source(location);
        let lines = Lines::new(source.location(1), &text.content);
        let bound = variables.entries().into_iter().flatten();
        let bound = bound.map(|(name, value)| (name.clone(), value.clone().within(variables))).collect();
        let inner = Evaluator { scope: self.scope, lines: &lines, bound };
        let Some(mut result) = Budget::without_cycle(&text.content, || inner.text(&parsed)) else {
            Budget::record(&location.file, Limit::Recursion);
            return Value::from("").made_uncertain(&Some(Limit::Recursion.to_string().into()));
        };
        if !source.is_editable || text.lines.windows(2).any(|pair| pair[0] + 1 != pair[1]) {
            result.lines.clear();
        }
        self.finish(Text { indent: text.indent, ..result }).within(template)
    }

    fn text(&self, template: &Template) -> Text {
        let mut text = Text { certain_part: Some(String::new()), ..Text::default() };
        self.write(template, [Strip::None; 2], &mut text);
        text
    }

    fn is_full(&self, text: &Text) -> bool {
        !Budget::fits(text.content.len(), BYTES_MAX, "bytes") || Budget::is_spent()
    }

    fn finish(&self, text: Text) -> Value {
        let uncertainty = text.uncertainty.clone();
        if self.is_full(&text) {
            Value::default()
        } else {
            Value::from(Data::Text(text.into())).made_uncertain(&uncertainty)
        }
    }

    fn write(&self, template: &Template, outer: Edges, text: &mut Text) {
        for (index, element) in template.iter().enumerate() {
            if self.is_full(text) {
                return;
            }
            match element {
                Element::Literal(literal) => {
                    let before = index.checked_sub(1).and_then(|before| template.get(before));
                    let before = before.map_or(outer[0], |tag| edges(tag)[1]);
                    let after = template.get(index + 1).map_or(outer[1], |tag| edges(tag)[0]);
                    write_literal(literal, self.lines.line(element), [before, after], text);
                }
                Element::Interpolation(interpolation) => {
                    insert(&self.value(&interpolation.expr), self.lines.line(element), text);
                }
                Element::Directive(directive) => match &**directive {
                    Directive::If(branches) => self.write_if(branches, text),
                    Directive::For(each) => self.write_for(each, text),
                },
            }
        }
    }

    /// Writes the first branch if the condition is not known.
    fn write_if(&self, directive: &IfDirective, text: &mut Text) {
        let IfDirective { if_expr: first, else_expr: second, endif_expr: end, .. } = directive;
        let condition = self.value(&first.cond_expr);
        let holds = condition.parsed::<bool>();
        if holds != Some(false) {
            let after = second.as_ref().map_or(end.strip, |second| second.strip);
            self.write(&first.template, [first.strip, after], text);
        } else if let Some(second) = second {
            self.write(&second.template, [second.strip, end.strip], text);
        }
        let uncertainty =
            holds.map_or_else(|| self.undecided(&first.cond_expr), |_| condition.any_uncertainty());
        note(uncertainty, text);
    }

    /// The body of a loop over what is not known is written once.
    fn write_for(&self, directive: &ForDirective, text: &mut Text) {
        let each = &directive.for_expr;
        let collection = self.value(&each.collection_expr);
        let pairs = collection.pairs();
        let uncertainty =
            if pairs.is_some() { collection.uncertainty } else { self.undecided(&each.collection_expr) };
        for pair in pairs.unwrap_or_else(|| vec![Default::default()]) {
            if !Budget::spend(1 + self.bound.len()) {
                break;
            }
            let inner = self.in_loop(each.key_var.as_ref(), &each.value_var, pair);
            inner.write(&each.template, [each.strip, directive.endfor_expr.strip], text);
        }
        note(uncertainty, text);
    }

    fn undecided(&self, expression: &hcl_edit::expr::Expression) -> Uncertainty {
        Some(format!("no file decides the directive at {}", self.lines.location(expression)).into())
    }
}

fn insert(value: &Value, line: usize, text: &mut Text) {
    note_attributes(value, text);
    let content = value.embedded();
    let has_lines = content.trim_end().contains('\n');
    let begins_line =
        text.content.trim_end_matches([' ', '\t']).chars().next_back().is_none_or(|last| last == '\n');
    let written = if has_lines { value.rendered().zip(value.location.as_deref()) } else { None };
    let mut origins = written.into_iter().flat_map(|(inner, location)| inner.origins(location));
    for piece in content.split_inclusive('\n') {
        push(piece, line, text);
        text.inserted.extend(origins.next().map(|origin| (text.lines.len() - 1, origin)));
    }
    let uncertainty = if value.is_unknown() { None } else { value.uncertainty.as_deref() };
    let certain = match (uncertainty, &value.data) {
        (None, _) => Some(content.as_str()),
        (_, Data::Encoded { .. }) => None,
        // Such a value stands for commands or options, and not for a word.
        _ if has_lines || begins_line => value.certain_part(),
        _ => Some(UNKNOWN),
    };
    text.certain_part = text.certain_part.take().zip(certain).map(|(before, certain)| before + certain);
    // The reason is copied, because `Value::certain_part` tells it from any other by its address.
    text.uncertainty = text.uncertainty.take().or_else(|| uncertainty.map(Into::into));
}

/// Notes a doubt about which lines the text has.
fn note(uncertainty: Uncertainty, text: &mut Text) {
    if uncertainty.is_some() {
        text.certain_part = None;
    }
    text.uncertainty = text.uncertainty.take().or(uncertainty);
}

fn edges(element: &Element) -> Edges {
    match element {
        Element::Literal(_) => [Strip::None; 2],
        Element::Interpolation(interpolation) => [interpolation.strip; 2],
        Element::Directive(directive) => match &**directive {
            Directive::If(branches) => [branches.if_expr.strip, branches.endif_expr.strip],
            Directive::For(each) => [each.for_expr.strip, each.endfor_expr.strip],
        },
    }
}

/// Terraform cuts a literal into lines, so `~` reaches only the nearest one.
fn write_literal(literal: &str, first_line: usize, [before, after]: Edges, text: &mut Text) {
    let mut pieces = literal.split_inclusive('\n').enumerate().peekable();
    while let Some((index, mut piece)) = pieces.next() {
        if index == 0 && before.strip_end() {
            piece = piece.trim_start();
        }
        if pieces.peek().is_none() && after.strip_start() {
            piece = piece.trim_end();
        }
        push(piece, first_line + index, text);
        text.certain_part.iter_mut().for_each(|certain| *certain += piece);
    }
}

/// A line of the result comes from where its first word does.
fn push(piece: &str, line: usize, text: &mut Text) {
    if piece.is_empty() {
        return;
    }
    if text.content.is_empty() || text.content.ends_with('\n') {
        text.lines.push(line);
    } else if text.content.trim_end_matches([' ', '\t']).ends_with('\n') {
        text.lines.pop();
        text.lines.push(line);
    }
    text.content += piece;
}

fn note_attributes(value: &Value, text: &mut Text) {
    const BEFORE_MAX: usize = 80;
    const ATTRIBUTES_MAX: usize = 256;
    let before: Vec<_> =
        text.content.chars().rev().take(BEFORE_MAX).take_while(|letter| *letter != '\n').collect();
    let direct = value.references.iter().map(|address| (before.iter().rev().collect(), address.clone()));
    let nested = value.rendered().into_iter().flat_map(|inner| inner.attributes.iter().cloned());
    text.attributes.extend(direct.chain(nested).take(ATTRIBUTES_MAX - text.attributes.len()));
}
