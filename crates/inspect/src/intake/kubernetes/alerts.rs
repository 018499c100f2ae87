//! The alert rules about the servers that are installed with them.

use super::objects::kind;
use crate::intake::deployed::Deployed;
use crate::intake::yaml_tree::{self, Node};
use crate::intake::{Source, Tree};

pub fn add(objects: &[&Node], deployed: &mut Deployed) {
    let rules = objects.iter().filter(|object| matches!(kind(object), "PrometheusRule" | "VMRule"));
    for groups in rules.filter_map(|object| object.at("spec.groups")) {
        let text = groups.plain_text();
        let mut words = text.split(|character: char| !character.is_ascii_alphanumeric());
        if words.any(|word| matches!(word, "vault" | "openbao" | "bao")) {
            deployed.installed.push(Source::implied(&groups.location, as_text(groups)));
        }
    }
}

fn as_text(groups: &Node) -> String {
    format!("groups: {}\n", groups.to_json())
}

/// Gives installed rules back their lines, so that a patch can edit them, if their file has them just as they
/// are installed.
pub fn restore_alert_lines(deployed: &mut Deployed, tree: &Tree) {
    for installed in deployed.installed.iter_mut().filter(|source| source.text.starts_with("groups: [")) {
        if let Some(written) = tree.get(&installed.file).and_then(|file| as_written(installed, &file.text)) {
            *installed = written;
        }
    }
}

fn as_written(installed: &Source, file: &str) -> Option<Source> {
    let mut lines = file.lines().skip(installed.first_line.saturating_sub(1));
    let margin = lines.next()?.trim_end().strip_suffix("groups:")?;
    let inside = lines.map_while(|line| match line.strip_prefix(margin) {
        Some(rest) if rest.starts_with([' ', '-', '#']) => Some(rest),
        _ => {
            if line.trim().is_empty() || line.trim_start().starts_with('#') {
                Some("")
            } else {
                None
            }
        }
    });
    let text = ["groups:"].into_iter().chain(inside).flat_map(|line| [line, "\n"]).collect();
    let written = Source { text, indent: margin.len(), is_editable: true, ..installed.clone() };
    if as_text(yaml_tree::documents(&written).ok()?.first()?.get("groups")?) == installed.text {
        Some(written)
    } else {
        None
    }
}
