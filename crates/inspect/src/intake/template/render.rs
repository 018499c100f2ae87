//! Renders a template that nothing refers to, whose language only its text and its name can tell.

use super::jinja::{self, Layer, Scope};
use super::stand_ins::fill;
use super::substitution::{Braces, substitute};
use super::terraform;
use super::variables::Variables;
use crate::intake::Source;
use crate::intake::server::ServerText;
use crate::intake::tree::has_extension;
use minijinja::value::Serde;

/// A longer text is data, such as a dashboard, and would take seconds.
const TEMPLATE_BYTES_MAX: usize = 128 << 10;

/// A text without tags is returned as it is.
pub fn render(source: &Source, variables: &Variables) -> ServerText {
    if source.text.len() > TEMPLATE_BYTES_MAX {
        return ServerText::plain(source.clone());
    }
    let has_any = |marks: &[&str]| marks.iter().any(|mark| source.text.contains(mark));
    if has_any(&["%{ ", "%{~", "%{if", "%{for"]) || has_extension(&source.file, &["tftpl"]) {
        return terraform::render(source, variables);
    }
    let is_go = has_any(&["{{ .", "{{.", "{{- .", "{{ end ", "{{- end ", "{{end}", "{{/*"]);
    let is_jinja = has_any(&["{%"]) || has_any(&["{{", "{#"]) && !is_go;
    let mut result = is_jinja.then(|| as_jinja(source, variables)).flatten().unwrap_or_else(|| {
        let mut result = substitute(source, variables, Braces::Replaced);
        fill(&result.source.text.clone(), &mut result);
        result
    });
    if result.source.text != source.text && variables.keys().any(|name| source.text.contains(name)) {
        let file = source.file.display();
        let sentence = format!("{file} is a template; its variables have the values of your files.");
        result.assumptions.insert(0, sentence);
    }
    result
}

/// A script that is a template has the variables of its shell too.
fn as_jinja(source: &Source, variables: &Variables) -> Option<ServerText> {
    let substituted = substitute(source, variables, Braces::Kept);
    let values = variables.iter().map(|(name, value)| (name.as_str(), Serde(value).into()));
    let scope = Scope::default().with(Layer::of(values));
    let mut result = jinja::render(&substituted.source, &scope, &[])?.server_text();
    result.is_uncertain |= substituted.is_uncertain;
    result.assumptions.extend(substituted.assumptions);
    Some(result)
}
