//! Goes through the tags of a template, and writes the text of the branches that are taken.

use super::expression::{Evaluator, Outcome, written};
use super::stand_ins::{GAP, fill};
use super::tags::{Tag, split};
use super::variables::Variables;
use crate::server::ServerText;
use crate::{Placed, Source};
use serde_json::json;

/// Longer values are certificates or whole stanzas, which get a stand-in.
const VALUE_BYTES_MAX: usize = 500;

struct Block {
    is_active: bool,
    /// Whether no later branch may be taken.
    is_decided: bool,
    /// The length of the list, if it is a loop over a known one.
    repeats: Option<usize>,
}

struct Renderer<'r> {
    evaluator: Evaluator<'r>,
    blocks: Vec<Block>,
    line: usize,
    has_used_variables: bool,
    text: String,
    result: ServerText,
}

/// A text without tags is returned as it is.
pub fn render(source: &Source, variables: &Variables) -> ServerText {
    let mut renderer = Renderer {
        evaluator: Evaluator::new(variables),
        blocks: Vec::new(),
        line: 1,
        has_used_variables: false,
        text: String::new(),
        result: ServerText::plain(source.clone()),
    };
    for (tag, text) in split(&source.text) {
        renderer.evaluator.has_guessed = false;
        let is_written = tag == Tag::Text && renderer.is_active();
        if is_written {
            renderer.write(text)
        } else {
            renderer.apply(tag)
        }
        let line_ends = text.matches('\n').count();
        renderer.text += &"\n".repeat(if is_written { 0 } else { line_ends });
        renderer.line += line_ends;
    }
    let Renderer { mut result, text, has_used_variables, .. } = renderer;
    if has_used_variables {
        let file = source.file.display();
        result
            .assumptions
            .insert(0, format!("{file} is a template; its variables have the values of your files."));
    }
    fill(&text, &mut result);
    result
}

impl Renderer<'_> {
    fn is_active(&self) -> bool {
        self.blocks.last().is_none_or(|block| block.is_active)
    }

    fn write(&mut self, text: &str) {
        self.text += text;
        if text.contains("leader_api_addr")
            && let Some(repeats) = self.blocks.iter().rev().take(4).find_map(|block| block.repeats)
        {
            let place = self.result.source.place(self.line);
            self.result.peers = u8::try_from(repeats).ok().map(|value| Placed { value, place });
        }
    }

    fn apply(&mut self, tag: Tag) {
        let is_active = self.is_active();
        match tag {
            Tag::If(condition) | Tag::Unless(condition) => {
                let holds = is_active && self.holds(condition, matches!(tag, Tag::If(_)));
                self.blocks.push(Block { is_active: holds, is_decided: holds || !is_active, repeats: None });
            }
            Tag::ElseIf(_) | Tag::Else => {
                let Some(block) = self.blocks.pop() else { return };
                let holds =
                    !block.is_decided && if let Tag::ElseIf(it) = tag { self.holds(it, true) } else { true };
                self.blocks.push(Block {
                    is_active: holds,
                    is_decided: holds || block.is_decided,
                    repeats: None,
                });
            }
            Tag::For { item, list } if is_active => self.enter_loop(item, list),
            Tag::For { .. } | Tag::Definition => {
                self.blocks.push(Block { is_active: false, is_decided: true, repeats: None });
            }
            Tag::End => drop(self.blocks.pop()),
            _ if !is_active => {}
            Tag::Value(expression) => {
                let outcome = self.evaluator.evaluate(expression);
                self.write_value(outcome);
            }
            Tag::Variable(inside) => {
                let (name, default) = inside.split_once(":-").map_or((inside, None), |it| (it.0, Some(it.1)));
                let outcome = match (self.evaluator.evaluate(name), default) {
                    (Outcome::Undefined(_), Some(default)) => Outcome::Known(default.into()),
                    (outcome, _) => outcome,
                };
                self.write_value(outcome);
            }
            Tag::Set { name, value } => {
                let outcome = self.evaluator.evaluate(value);
                self.evaluator.bound.push((name.to_owned(), outcome));
            }
            Tag::Include(name) => match self.evaluator.evaluate(name) {
                Outcome::Known(name) => self.result.includes.push(written(&name)),
                _ => self.text.push(GAP),
            },
            Tag::Text | Tag::Nothing => {}
        }
    }

    fn holds(&mut self, condition: &str, wanted: bool) -> bool {
        let outcome = self.evaluator.evaluate(condition);
        let holds = self.evaluator.is_true(&outcome) == wanted;
        if self.evaluator.has_guessed {
            let taken = if holds { "taken" } else { "left out" };
            self.assume(&format!("no file decides this condition, so its branch is {taken}"));
        } else {
            self.has_used_variables = true;
        }
        holds
    }

    fn enter_loop(&mut self, item: &str, list: &str) {
        let items = match self.evaluator.evaluate(list) {
            Outcome::Known(serde_json::Value::Array(items)) => Some(items),
            _ => None,
        };
        let repeats = items.as_ref().map(Vec::len);
        let first =
            items.iter().flatten().next().map_or(Outcome::Unknown, |first| self.evaluator.expand(first));
        self.evaluator.bound.extend(item.split(',').map(|name| (name.trim().to_owned(), first.clone())));
        let position = json!({ "first": true, "last": true, "index": 1, "index0": 0 });
        self.evaluator.bound.push(("loop".to_owned(), Outcome::Known(position)));
        if repeats.is_none_or(|repeats| repeats > 1) {
            self.assume("the body of this loop is read once");
        }
        self.blocks.push(Block { is_active: repeats != Some(0), is_decided: repeats != Some(0), repeats });
    }

    fn write_value(&mut self, outcome: Outcome) {
        let text = if let Outcome::Known(value) = outcome { Some(written(&value)) } else { None };
        let fits = |text: &String| text.len() <= VALUE_BYTES_MAX && !text.contains(['\n', GAP]);
        let Some(text) = text.filter(fits) else { return self.text.push(GAP) };
        if self.evaluator.has_guessed {
            self.assume("no file decides the condition in this value, so one of its results is taken");
            self.result.guessed_lines.insert(self.line);
        }
        self.has_used_variables = true;
        self.text += &text;
    }

    fn assume(&mut self, what: &str) {
        self.result.is_uncertain = true;
        self.result.assumptions.push(format!("{}: {what}.", self.result.source.place(self.line)));
    }
}
