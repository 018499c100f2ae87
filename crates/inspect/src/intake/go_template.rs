//! Evaluates the simple part of Go templates, line for line: values, conditions and a few functions.

use crate::intake::yaml_tree::{Node, Value};
use crate::intake::{Source, SourceLocation};
use vaultquake_input::UNKNOWN;

/// Stands for a scalar of a manifest that could not be evaluated. Unlike [`UNKNOWN`], Flux takes it for no
/// variable.
pub const ELLIPSIS: &str = "${…}";
const ACTION_MAX: usize = 400;
const TEXT_MAX: usize = 4 << 20;

/// An official chart that evaluates a text among its values, such as the server's configuration.
pub struct Chart<'c> {
    /// What `include` gives for a name such as `vault.fullname`.
    pub templates: &'c Node,
    /// Under these keys the chart has defaults, so a missing value need not be empty.
    pub sections: &'c [&'c str],
}

pub struct Rendered {
    pub source: Source,
    /// The first action that could not be evaluated, and that decides about more than a scalar.
    pub gap: Option<SourceLocation>,
}

/// An `if`, a `with` or a `range` that is open.
struct Block {
    is_shown: bool,
    was_shown: bool,
    is_loop: bool,
    /// What a `with` or a `range` has made of the dot.
    dot: Option<Node>,
}

/// A condition that cannot be evaluated keeps its first branch. The body of a loop is kept once.
pub fn render(source: &Source, root: &Node) -> Rendered {
    render_in(None, source, root)
}

pub fn render_in(chart: Option<&Chart>, source: &Source, root: &Node) -> Rendered {
    let scope = Scope { root, dot: root, chart };
    let mut text = String::new();
    let mut rest = source.text.as_str();
    let mut blocks: Vec<Block> = Vec::new();
    let mut line = 1;
    let mut gap = None;
    while let Some((before, tail)) = rest.split_once("{{")
        && let Some((tag, after)) = tail.split_once("}}")
    {
        let is_shown = blocks.iter().all(|block| block.is_shown);
        if is_shown {
            text += before;
        } else {
            text.extend(before.matches('\n'));
        }
        line += before.matches('\n').count();
        let action = tag.trim_matches(|c: char| c == '-' || c.is_whitespace());
        // In a configuration, loops mostly repeat `retry_join`, which changes no fact.
        let repeats_stanza = is_shown
            && blocks.iter().any(|block| block.is_loop)
            && ["seal", "storage", "listener", "audit"].iter().any(|word| before.contains(word));
        let is_assignment = action.contains(":=") || action.split_whitespace().nth(1) == Some("=");
        let is_followed = match action.split_whitespace().next().unwrap_or_default() {
            _ if text.len() > TEXT_MAX || blocks.len() > 64 => false,
            "if" | "with" | "range" | "define" | "block" => open(action, !is_shown, scope, &mut blocks),
            "else" => {
                let was_shown = blocks.pop().is_some_and(|block| block.was_shown);
                let condition = Some(action["else".len()..].trim()).filter(|rest| !rest.is_empty());
                open(condition.unwrap_or("if true"), was_shown, scope, &mut blocks)
            }
            "end" => blocks.pop().is_some(),
            _ if !is_shown || action.starts_with("/*") || is_assignment => true,
            _ => print(scope.inside(&blocks), action, &mut text),
        };
        if !is_followed || repeats_stanza {
            gap.get_or_insert_with(|| source.location(line));
        }
        line += tag.matches('\n').count();
        text.extend(tag.matches('\n'));
        rest = after;
    }
    Rendered { source: Source { text: text + rest, ..source.clone() }, gap }
}

/// Returns whether the structure of the text is still certain.
fn open(action: &str, is_skipped: bool, scope: Scope, blocks: &mut Vec<Block>) -> bool {
    let (keyword, condition) = action.split_once(char::is_whitespace).unwrap_or((action, ""));
    if is_skipped || keyword == "define" {
        blocks.push(Block { is_shown: false, was_shown: true, is_loop: false, dot: None });
        return true;
    }
    let value = scope.inside(blocks).pipeline(condition);
    let value = value.filter(|value| matches!(keyword, "if" | "with") || !is_true(value));
    let is_shown = value.as_ref().is_none_or(is_true);
    let dot =
        if keyword != "if" { Some(value.clone().unwrap_or_else(|| scope.text(ELLIPSIS))) } else { None };
    let is_loop = keyword == "range";
    blocks.push(Block { is_shown, was_shown: is_shown, is_loop, dot });
    value.is_some() || is_loop && scope.chart.is_some()
}

/// Returns whether the structure of the text is still certain.
fn print(scope: Scope, action: &str, text: &mut String) -> bool {
    let line = text.rsplit('\n').next().unwrap_or_default();
    let is_alone = line.trim().is_empty() && !text.is_empty();
    match scope.pipeline(action).map(|node| node.value) {
        Some(Value::Null) => {}
        Some(Value::Text(value)) if !value.text.contains('\n') => *text += &value.text,
        _ if scope.chart.is_some() => *text += UNKNOWN,
        _ if is_alone || action.contains("indent") || action.contains("toYaml") => return false,
        _ => *text += ELLIPSIS,
    }
    true
}

fn is_known(node: &Node) -> bool {
    node.as_text().is_none_or(|text| !text.contains("${"))
}

fn is_true(node: &Node) -> bool {
    node.as_text().map_or(node.children().next().is_some(), |text| !matches!(text, "" | "false" | "0"))
}

#[derive(Clone, Copy)]
struct Scope<'n> {
    root: &'n Node,
    dot: &'n Node,
    chart: Option<&'n Chart<'n>>,
}

impl<'n> Scope<'n> {
    fn inside(self, blocks: &'n [Block]) -> Self {
        Self { dot: blocks.iter().rev().find_map(|block| block.dot.as_ref()).unwrap_or(self.root), ..self }
    }

    fn pipeline(&self, text: &str) -> Option<Node> {
        let mut piped = None;
        for command in split(Some(text).filter(|text| text.len() <= ACTION_MAX)?, |c| c == '|') {
            let words = split(command, char::is_whitespace);
            if let ["include" | "template", name, "." | "$"] = words[..] {
                piped = Some(self.chart?.templates.get(name.trim_matches('"')).cloned().filter(is_known)?);
                continue;
            }
            let (first, rest) = words.split_first()?;
            let arguments = rest.iter().map(|word| self.operand(word)).chain(piped.map(Some));
            let arguments: Vec<_> = arguments.collect::<Option<_>>()?;
            piped =
                Some(if arguments.is_empty() { self.operand(first)? } else { self.call(first, &arguments)? });
        }
        piped
    }

    fn operand(&self, word: &str) -> Option<Node> {
        if let Some(inner) = word.strip_prefix('(') {
            return self.pipeline(inner.strip_suffix(')')?);
        }
        let is_literal = word.parse::<i64>().is_ok() || word.parse::<bool>().is_ok();
        if is_literal || word.starts_with(['"', '`']) && !word.contains('\\') {
            return Some(self.text(word.trim_matches(['"', '`'])));
        }
        let (start, path) = word.strip_prefix("$.").map_or((self.dot, word), |path| (self.root, path));
        let path = path.trim_start_matches('.');
        if let Some((path, values)) = path.strip_prefix("Values.").zip(start.get("Values")) {
            return self.value(values, path);
        }
        // An ApplicationSet may have dots in its keys.
        let found = if path.is_empty() { Some(start) } else { start.get(path).or(start.at(path)) };
        found.cloned().filter(is_known)
    }

    /// Only values are known in full, so that one which is missing is empty.
    fn value(&self, values: &Node, path: &str) -> Option<Node> {
        let section = path.split('.').next()?;
        let mut node = values;
        for key in path.split('.') {
            let Some(child) = node.get(key) else {
                let has_default = self.chart.is_some_and(|chart| chart.sections.contains(&section));
                return if node.as_text().is_none() && !has_default {
                    Some(Node::null(&self.root.location))
                } else {
                    None
                };
            };
            node = child;
        }
        // Helm reads `yes` and `off` as switches.
        let flag =
            if node.as_source().is_some_and(|source| !source.is_quoted) { values.flag(path) } else { None };
        Some(flag.map_or_else(|| node.clone(), |flag| self.text(flag))).filter(is_known)
    }

    fn call(&self, function: &str, arguments: &[Node]) -> Option<Node> {
        Some(match (function, arguments) {
            ("quote" | "squote", [value]) if value.children().next().is_none() => {
                self.text(serde_json::json!(value.as_text().unwrap_or_default()))
            }
            ("toString" | "int", [value]) | ("required", [_, value]) => value.clone(),
            ("default", [default, value]) => if is_true(value) { value } else { default }.clone(),
            ("not" | "empty", [value]) => self.text(!is_true(value)),
            ("eq" | "ne", [one, others @ ..]) => {
                self.text(others.iter().any(|other| one.as_text() == other.as_text()) == (function == "eq"))
            }
            ("or", [.., last]) => arguments.iter().find(|value| is_true(value)).unwrap_or(last).clone(),
            ("and", [.., last]) => arguments.iter().find(|value| !is_true(value)).unwrap_or(last).clone(),
            ("index", [whole, keys @ ..]) if self.chart.is_none() => {
                let step = |node: Node, key: &Node| {
                    let key = key.as_text()?;
                    node.get(key).or_else(|| node.items().get(key.parse::<usize>().ok()?)).cloned()
                };
                keys.iter().try_fold(whole.clone(), step).unwrap_or_else(|| Node::null(&self.root.location))
            }
            _ => return None,
        })
    }

    fn text(&self, value: impl ToString) -> Node {
        Node::from_text(value.to_string(), &self.root.location)
    }
}

/// Splits outside of quotes and brackets.
pub fn split(text: &str, is_separator: impl Fn(char) -> bool) -> Vec<&str> {
    let mut depth = 0_usize;
    let mut quote = None;
    let mut is_escaped = false;
    let separates = |character: char| {
        match (quote, character) {
            _ if std::mem::take(&mut is_escaped) => {}
            (_, '\\') => is_escaped = true,
            (Some(open), _) => quote = Some(open).filter(|open| *open != character),
            (None, '"' | '\'' | '`') => quote = Some(character),
            (None, '(' | '{') => depth += 1,
            (None, ')' | '}') => depth = depth.saturating_sub(1),
            _ => return depth == 0 && is_separator(character),
        }
        false
    };
    text.split(separates).filter(|part| !part.is_empty()).collect()
}

/// Changes every scalar that has the marker.
pub fn rewrite(node: &mut Node, marker: &str, change: &mut impl FnMut(&Source) -> String) {
    match &mut node.value {
        Value::Text(source) if source.text.contains(marker) => {
            let text = change(source);
            source.is_editable &= text.lines().count() == source.text.lines().count();
            // Kustomize drops the quotes around a variable before Flux replaces it.
            source.is_quoted = false;
            source.text = text;
        }
        Value::List(items) => items.iter_mut().for_each(|item| rewrite(item, marker, change)),
        Value::Map(entries) => entries.iter_mut().for_each(|(_, child)| rewrite(child, marker, change)),
        Value::Text(_) | Value::Null => {}
    }
}
