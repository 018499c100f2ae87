//! Reads the variables of Ansible, Terraform, `.env` files and scripts.

use crate::intake::{Source, Tree, terraform};
use serde_json::{Map, Value};
use std::path::PathBuf;
use vaultquake_input::shell::is_name;

pub type Variables = Map<String, Value>;

/// It has no `Debug`, because it may contain secrets.
pub struct VariableFile {
    pub path: PathBuf,
    /// A higher one overrides a lower one.
    pub rank: u8,
    pub variables: Variables,
}

impl VariableFile {
    /// These files have no content of their own kind, so their tools find them by name, as this does.
    pub fn read(source: &Source) -> Option<Self> {
        let path = &source.file;
        let text = &source.text;
        let name = path.file_name()?.to_str()?;
        let folders: Vec<_> = path.parent()?.iter().rev().take(2).filter_map(|name| name.to_str()).collect();
        let is_yaml = name.ends_with(".yml") || name.ends_with(".yaml");
        let yaml = || serde_saphyr::from_str::<Variables>(text).ok();
        let (rank, variables) = if name.ends_with(".tf") {
            (0, terraform_defaults(source)?)
        } else if name.ends_with(".tfvars") {
            (4, terraform::plain_body(source, &Tree::default())?.to_json().as_object()?.clone())
        } else if name == ".env" || name.ends_with(".env") {
            (1, assignments(text.lines()))
        } else if folders.contains(&"defaults") && is_yaml {
            (0, yaml()?)
        } else if folders.contains(&"group_vars") {
            (if name.starts_with("all") || folders[0] == "all" { 1 } else { 2 }, yaml()?)
        } else if (folders.contains(&"vars") || name.starts_with("vars.")) && is_yaml {
            (3, yaml()?)
        } else if is_yaml && text.contains("hosts:") && text.contains(" vars:") {
            let plays = serde_saphyr::from_str::<Vec<Value>>(text).ok()?;
            (3, plays.iter().filter_map(|play| play["vars"].as_object()).flat_map(Variables::clone).collect())
        } else if name.starts_with("hosts") || name.starts_with("inventory") || name.ends_with(".ini") {
            (1, inventory(text))
        } else {
            return None;
        };
        if variables.is_empty() { None } else { Some(Self { path: path.clone(), rank, variables }) }
    }
}

/// The variables to which a script assigns one literal value. Any other that it assigns hides those of other
/// files.
pub fn script_variables(text: &str) -> Variables {
    let mut variables = Variables::new();
    for line in text.lines() {
        let line = line.trim().trim_start_matches("export ").trim_start_matches("readonly ");
        let Some((name, value)) = line.split_once('=').filter(|(name, _)| is_name(name)) else { continue };
        let value = if variables.contains_key(name) { None } else { literal(value) };
        // A value that is a template of nothing is unknown.
        variables.insert(name.to_owned(), value.unwrap_or_else(|| "{{}}".into()));
    }
    variables
}

fn assignments<'t>(lines: impl Iterator<Item = &'t str>) -> Variables {
    let assignment = |line: &str| {
        let (name, value) = line.trim().trim_start_matches("export ").split_once('=')?;
        if is_name(name.trim()) {
            Some((name.trim().to_owned(), literal(value).unwrap_or_else(|| "{{}}".into())))
        } else {
            None
        }
    };
    lines.filter_map(assignment).collect()
}

fn literal(text: &str) -> Option<Value> {
    let text = text.split(" #").next()?.trim();
    if text.contains(['$', '`']) {
        return None;
    }
    let word = || Some(text.trim_matches('\'')).filter(|word| !word.contains([' ', '[', '{', '(', '"', '<']));
    serde_json::from_str(text).ok().or_else(|| word().map(Value::from))
}

fn terraform_defaults(source: &Source) -> Option<Variables> {
    source.text.find("variable")?;
    let stack = terraform::stacks(&Tree::from_iter([source.clone()])).pop()?;
    let known = stack.modules.first()?.variables.iter().filter(|(_, value)| value.is_wholly_known());
    Some(known.map(|(name, value)| (name.clone(), value.to_json())).collect())
}

/// The hosts of an inventory in the form of an INI file, as `groups`, and the variables of its groups.
fn inventory(text: &str) -> Variables {
    let mut variables = Variables::new();
    let mut groups = Variables::new();
    let mut section = "";
    for line in text.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with(['#', ';'])) {
        let host = line.split_whitespace().next().unwrap_or_default();
        if let Some(name) = line.strip_circumfix('[', ']') {
            section = name;
        } else if section.ends_with(":vars") {
            variables.extend(assignments([line].into_iter()));
        } else if is_name(section)
            && !line.replace(host, "").trim_start().starts_with('=')
            && !host.contains('=')
        {
            let hosts = groups.entry(section).or_insert_with(|| Value::Array(Vec::new()));
            match hosts.as_array_mut() {
                Some(hosts) if !host.contains('[') => hosts.push(host.into()),
                // A range such as `vault[1:3]` is not counted.
                _ => *hosts = "{{}}".into(),
            }
        }
    }
    if !groups.is_empty() {
        variables.insert("groups".to_owned(), groups.into());
    }
    variables
}
