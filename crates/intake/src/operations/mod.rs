//! Reads how a deployment is run from its scripts, units, schedules and Terraform files.

mod api_objects;
mod backup;
mod calendar;
mod crontab;
mod documents;
mod options;
mod postgres;
mod rules;
mod script;
mod systemd;
mod terraform;
#[cfg(test)]
mod tests;

pub(crate) use documents::{read_chart_values, read_document};
pub(crate) use rules::weaknesses;

use crate::yaml_tree::{self, Node};
use crate::{Operations, Source};

/// Commands in these are examples, and are not run.
const PROSE: [&str; 5] = ["md", "mdx", "rst", "adoc", "html"];

/// Adds what the file says, and returns what it was taken for. `None` if it says nothing.
pub(crate) fn read(source: &Source, operations: &mut Operations) -> Option<&'static str> {
    if source.file.extension().is_some_and(|extension| PROSE.iter().any(|prose| extension == *prose)) {
        return None;
    }
    let database = postgres::read(source, operations);
    // Many a script is valid YAML too, as one long scalar.
    let is_structured = |node: &Node| node.children().next().is_some();
    let has_structure =
        |documents: &Vec<Node>| documents.iter().any(is_structured) && !source.text.starts_with("#!");
    let is_named = [".yaml", ".yml", ".json"].iter().any(|name| source.file.to_string_lossy().contains(name));
    let is_marked =
        is_named || source.text.contains("apiVersion:") || source.text.trim_start().starts_with(['{', '-']);
    let documents = is_marked.then(|| yaml_tree::documents(source).ok()).flatten().filter(has_structure);
    let taken: Vec<_> = match documents {
        Some(documents) => documents.iter().map(|document| read_document(document, operations)).collect(),
        None => [systemd::read, crontab::read, terraform::read, script::read]
            .iter()
            .map(|read| read(source, operations))
            .collect(),
    };
    taken.into_iter().flatten().next().or(database)
}
