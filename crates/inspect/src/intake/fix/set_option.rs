//! Sets options in a block of HCL or JSON, and keeps the comments and the layout around them.

use super::Edit;
use super::original::{Lines, indentation};
use super::secret_lines::may_hold_secret;
use crate::intake::{Source, SourceLocation};
use std::collections::BTreeMap;
use std::ops::Range;
use vaultquake_input::{Attribute, Form, Hcl};

/// A block, and the attribute whose value it is. For `storage "raft" { … }` that is `raft`.
#[derive(Clone, Copy)]
pub(super) struct Body<'h> {
    pub owner: &'h Attribute,
    pub hcl: &'h Hcl,
}

impl<'h> Body<'h> {
    /// The blocks of an attribute, below their labels.
    pub fn all_of(attribute: &'h Attribute) -> Vec<Self> {
        let owner = |labels: &[&'h Attribute]| labels.last().copied().unwrap_or(attribute);
        attribute.blocks().iter().map(|block| Self { owner: owner(&block.labels), hcl: block.body }).collect()
    }

    /// If the key is repeated, the last option counts.
    pub fn option(self, key: &str) -> Option<&'h Attribute> {
        self.hcl.entries().into_iter().rfind(|entry| entry.key.eq_ignore_ascii_case(key))
    }
}

/// An option of a block with its new value, as HCL and JSON both write it.
pub(super) struct OptionToSet<'h> {
    pub body: Body<'h>,
    pub key: &'static str,
    pub value: &'static str,
}

impl OptionToSet<'_> {
    pub fn describe(&self) -> String {
        format!("{} = {}", self.key, self.value)
    }

    /// The option, or its block if it is not set.
    pub fn location(&self, source: &Source) -> SourceLocation {
        source.location(self.body.option(self.key).unwrap_or(self.body.owner).line)
    }
}

/// The settings must refer to the parsed text of the source. `None` if one of them cannot be made, because
/// the source cannot be edited or a template decides the line.
pub(super) fn set_options(source: &Source, settings: &[OptionToSet]) -> Option<Vec<Edit>> {
    let text = source.text.as_str();
    let starts = std::iter::once(0).chain(text.match_indices('\n').map(|(at, _)| at + 1)).collect();
    let editor = Editor { lines: Lines::of(source)?, text, starts };
    let mut edits = Vec::new();
    let mut splices = BTreeMap::<usize, Vec<Splice>>::new();
    for setting in settings {
        let splice = match setting.body.option(setting.key) {
            Some(option) => editor.new_value(option, setting.value)?,
            None => {
                let opening = editor.opening_brace(setting.body)?;
                if editor.ends_line(opening + 1) {
                    edits.push(editor.new_line(setting, opening)?);
                    continue;
                }
                editor.beside_others(setting, opening)
            }
        };
        splices.entry(editor.index(splice.0.start)).or_default().push(splice);
    }
    for (index, splices) in splices {
        edits.push(editor.rewritten(index, splices)?);
    }
    Some(edits)
}

/// Bytes of the source's text, and what replaces them.
type Splice = (Range<usize>, String);

struct Editor<'s> {
    lines: Lines<'s>,
    text: &'s str,
    /// The offset of each line in the text.
    starts: Vec<usize>,
}

impl Editor<'_> {
    fn index(&self, offset: usize) -> usize {
        self.starts.partition_point(|start| *start <= offset) - 1
    }

    fn rest_of_line(&self, offset: usize) -> &str {
        self.text[offset..].split('\n').next().unwrap_or_default().trim()
    }

    /// Whether no more than a comma and a comment follow on the line.
    fn ends_line(&self, offset: usize) -> bool {
        let rest = self.rest_of_line(offset).trim_start_matches(',').trim_start();
        rest.is_empty() || rest.starts_with('#') || rest.starts_with("//")
    }

    /// `None` for one of several blocks in a list.
    fn opening_brace(&self, body: Body) -> Option<usize> {
        let span = &body.owner.value_span;
        let value = self.text[span.clone()].trim_start_matches(['[', ' ', '\t', '\n']);
        if body.owner.value.bodies().len() == 1 && value.starts_with('{') {
            Some(span.end - value.len())
        } else {
            None
        }
    }

    fn new_value(&self, option: &Attribute, value: &str) -> Option<Splice> {
        let old = &self.text[option.value_span.clone()];
        let needs_quotes = old.starts_with('"') && !value.starts_with('"');
        let value = if needs_quotes { format!("\"{value}\"") } else { value.to_owned() };
        if !old.contains('\n') && !option.value.is_template() {
            Some((option.value_span.clone(), value))
        } else {
            None
        }
    }

    /// For a block that goes on in the line of its opening brace.
    fn beside_others(&self, setting: &OptionToSet, opening: usize) -> Splice {
        let after = &self.text[opening + 1..];
        let comma = if setting.body.hcl.entries().is_empty() { "" } else { "," };
        let option = match setting.body.owner.form {
            Form::Json => format!("\"{}\": {}", setting.key, setting.value),
            _ => setting.describe(),
        };
        let space = if after.starts_with(' ') { "" } else { " " };
        (opening + 1..opening + 1, format!(" {option}{comma}{space}"))
    }

    /// Below the first options of the block, and if it can be, above a line that a patch may show.
    fn new_line(&self, setting: &OptionToSet, opening: usize) -> Option<Edit> {
        let lines = &self.lines;
        let entries = setting.body.hcl.entries();
        let is_json = setting.body.owner.form == Form::Json;
        let first = Some(self.index(opening)).filter(|first| lines.is_literal(*first))?;
        let mut anchors = vec![first];
        for entry in entries.iter().take_while(|entry| !entry.value.is_block()) {
            let end = entry.value_span.end;
            let previous = anchors[anchors.len() - 1];
            let index = self.index(end);
            if index != self.index(entry.key_span.start)
                || !self.ends_line(end)
                || is_json && !self.rest_of_line(end).starts_with(',')
                || (previous + 1..=index).any(|between| lines.is_directive(between))
            {
                break;
            }
            anchors.push(index);
        }
        let is_harmless = |anchor: &&usize| !may_hold_secret(lines.real(**anchor), lines.real(**anchor + 1));
        let anchor = anchors.iter().rfind(is_harmless).copied().unwrap_or(first);

        let indent = match entries.first() {
            Some(entry) => indentation(lines.real(self.index(entry.key_span.start))).to_owned(),
            None => {
                let step = if self.text.contains("\n\t") { "\t" } else { "  " };
                format!("{}{step}", indentation(lines.real(first)))
            }
        };
        let key = setting.key;
        let value = setting.value;
        let option = if is_json {
            format!("\"{key}\": {value}{}", if entries.is_empty() { "" } else { "," })
        } else {
            let width = self.key_width(&entries[..anchors.len() - 1]);
            format!("{key:width$} = {value}")
        };
        let file = lines.source.file.clone();
        let line = lines.number(anchor + 1);
        Some(Edit { file, line, removed: 0, inserted: vec![format!("{indent}{option}")] })
    }

    /// The width to which the options pad their keys, or 0 if they do not align their `=`.
    fn key_width(&self, options: &[&Attribute]) -> usize {
        let width = |option: &&Attribute| {
            self.text[option.key_span.start..option.value_span.start]
                .rfind('=')
                .unwrap_or(0)
                .saturating_sub(1)
        };
        let first = options.first().map_or(0, width);
        let is_padded = options.iter().any(|option| option.key_span.len() < first);
        if is_padded && options.iter().all(|option| width(option) == first) { first } else { 0 }
    }

    fn rewritten(&self, index: usize, mut splices: Vec<Splice>) -> Option<Edit> {
        let lines = &self.lines;
        let start = self.starts[index];
        if !lines.is_literal(index) {
            return None;
        }
        let mut line = (*lines.text.get(index)?).to_owned();
        splices.sort_by_key(|(range, _)| std::cmp::Reverse(range.start));
        for (range, new) in splices {
            line.replace_range(range.start - start..range.end - start, &new);
        }
        let line = line.trim_start();
        let inserted = vec![format!("{}{line}", indentation(lines.real(index)))];
        Some(Edit { file: lines.source.file.clone(), line: lines.number(index), removed: 1, inserted })
    }
}
