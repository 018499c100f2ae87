//! Which of the user's rule files Prometheus loads.

use crate::intake::rules::difference_at;
use crate::intake::tree::normalised;
use crate::intake::yaml_tree::Node;
use crate::intake::{Deployment, FileRole, Source, Tree};
use crate::rules::details::Property;
use regex_lite::Regex;
use std::path::Path;
use vaultquake_model::FileDifference;

/// Removes the files that no `rule_files` names. Returns the doubts about the others.
pub fn keep_loaded(
    sources: &mut Vec<Source>,
    configurations: &[Node],
    tree: &Tree,
    deployment: &mut Deployment,
) -> Vec<FileDifference> {
    // A file with nothing but jobs is a part of another, and with `remote_write` rules may run elsewhere.
    let evaluates = |file: &&Node| {
        file.get("rule_files").is_some() || file.entries().len() > 1 && file.get("remote_write").is_none()
    };
    let Some(file) = configurations.iter().find(evaluates) else { return Vec::new() };
    let location = file.location_of("rule_files");
    let patterns: Vec<_> = configurations.iter().flat_map(|file| file.list("rule_files")).collect();
    let mut uncertainties = Vec::new();
    sources.retain(|source| {
        let is_object = source.first_line > 1 || !source.text.lines().any(|line| line.starts_with("groups:"));
        let named: Vec<_> =
            patterns.iter().filter(|pattern| has_name(&pattern.plain_text(), &source.file)).collect();
        if is_object
            || named.iter().any(|pattern| may_be_in_folder(pattern, source))
            || patterns.iter().any(|pattern| is_installed_as(pattern, source, tree))
        {
            return true;
        }
        if named.is_empty() {
            let reason =
                format!("the `rule_files` of {location} do not name it; add it, or list it under `reviewed`");
            deployment.leave(&source.file, &reason);
        } else {
            let done = format!("{} was loaded, although this names another folder.", source.file.display());
            uncertainties.push(difference_at(
                [&named[0].location],
                FileDifference::decisive(done, "whether it is there"),
            ));
        }
        !named.is_empty()
    });
    if sources.is_empty() {
        deployment.take(&location.file, FileRole::ScrapeConfiguration);
        deployment.operations.details.saw(Property::NoRuleFileLoaded, [location]);
    }
    uncertainties
}

/// Whether the last part of the pattern fits the file, or what its template becomes.
pub fn has_name(pattern: &str, file: &Path) -> bool {
    let name = file.file_name().unwrap_or_default().to_string_lossy();
    let name = [".j2", ".tpl", ".tmpl", ".tftpl"].iter().fold(&*name, |name, end| name.trim_end_matches(end));
    let pattern = pattern.rsplit('/').next().unwrap_or_default();
    if !pattern.contains(['*', '?', '[']) {
        return pattern == name;
    }
    let expression = pattern.replace('.', r"\.").replace('*', ".*").replace('?', ".");
    Regex::new(&format!("^{expression}$")).is_ok_and(|expression| expression.is_match(name))
}

/// Only a relative pattern can be compared, and only for a file that lies with the configuration.
fn may_be_in_folder(pattern: &Node, source: &Source) -> bool {
    let text = pattern.plain_text();
    let folder = normalised(&pattern.location.file.with_file_name(""));
    let path = normalised(&source.file);
    text.starts_with('/')
        || text.contains("*/")
        || !path.starts_with(&folder)
        || normalised(&folder.join(text)).parent() == path.parent()
}

/// Whether a mount, a task or a command names the file, and then a path that fits.
fn is_installed_as(pattern: &Node, source: &Source, tree: &Tree) -> bool {
    let name = source.file.file_name().unwrap_or_default().to_string_lossy();
    let others =
        tree.sources().filter(|other| other.file != pattern.location.file && other.mentions_any(&[&name]));
    others.flat_map(|other| other.text.split(&*name).skip(1)).any(|rest| {
        let mut words = rest.lines().take(2).flat_map(|line| line.split([' ', ':', '"', '\'', '=']));
        words
            .find(|word| word.contains('/'))
            .is_some_and(|path| has_name(&pattern.plain_text(), path.as_ref()))
    })
}
