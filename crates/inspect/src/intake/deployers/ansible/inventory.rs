//! The hosts and groups of an inventory in INI or YAML, and the variables that it gives each host.

use super::files::{AnsibleFiles, is_yaml, number, unquoted, words};
use crate::intake::budget::{Budget, ITEM_STEPS, STEPS_MAX};
use crate::intake::template::GAP;
use crate::intake::template::jinja::{Layer, Scope, Variable, guess, unknown};
use crate::intake::tree::folder_of;
use crate::intake::yaml_tree::Node;
use crate::intake::{Source, SourceLocation};
use minijinja::Value;
use minijinja::value::Serde;
use regex_lite::Regex;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use vaultquake_model::fits_glob;

/// One name more than the budget covers.
const RANGE_MAX: usize = STEPS_MAX / ITEM_STEPS + 1;
/// The one host of an inventory whose hosts no file lists.
pub const SOME_HOST: &str = "\u{1}";

#[derive(Clone, Default)]
struct HostGroup {
    hosts: Vec<String>,
    children: Vec<String>,
    parents: Vec<String>,
    variables: Scope,
}

#[derive(Clone)]
pub struct Host {
    pub location: SourceLocation,
    /// The groups that list it themselves.
    groups: Vec<String>,
    variables: Scope,
}

#[derive(Clone, Default)]
pub struct Inventory {
    pub files: Vec<PathBuf>,
    pub hosts: BTreeMap<String, Host>,
    /// Whether it has hosts that no file lists.
    pub is_dynamic: bool,
    groups: BTreeMap<String, HostGroup>,
}

impl Inventory {
    pub fn add_file(&mut self, source: &Source, files: &AnsibleFiles) {
        self.files.push(source.file.clone());
        Budget::for_file(&source.file, || {
            match files.document(source).filter(|node| !node.entries().is_empty()) {
                Some(node) if node.text("plugin").is_some() => self.is_dynamic = true,
                Some(node) => {
                    node.entries().iter().for_each(|(name, group)| self.add_group(name, group, files))
                }
                None if source.text.starts_with("#!") || source.text.starts_with('$') => {
                    self.is_dynamic = true
                }
                None if is_yaml(source) && !source.text.lines().any(|line| line.starts_with('[')) => {}
                None => self.add_ini(source),
            }
        });
    }

    /// Replaces the hosts by one that stands for all those of a pattern.
    pub fn keep_only_some_host(&mut self, pattern: &str, location: &SourceLocation) {
        self.hosts.clear();
        self.groups.values_mut().for_each(|group| group.hosts.clear());
        self.is_dynamic = true;
        for group in terms(pattern).filter(|term| !term.starts_with('!')) {
            let group = group.trim_start_matches('&').split('[').next().unwrap_or(group);
            self.add_hosts(group, SOME_HOST, &Layer::default(), location);
        }
    }

    fn add_hosts(&mut self, group: &str, pattern: &str, variables: &Layer, location: &SourceLocation) {
        let names = if Budget::is_spent() { Vec::new() } else { expanded(pattern) };
        if !Budget::spend(names.len() * ITEM_STEPS) {
            self.is_dynamic = true;
            return;
        }
        for name in names {
            let new = || Host { location: location.clone(), groups: Vec::new(), variables: Scope::default() };
            let host = self.hosts.entry(name.clone()).or_insert_with(new);
            host.variables.push(variables.clone());
            host.groups.push(group.to_owned());
            self.group("all").hosts.push(name.clone());
            self.group(group).hosts.push(name);
        }
    }

    fn group(&mut self, name: &str) -> &mut HostGroup {
        self.groups.entry(name.to_owned()).or_default()
    }

    fn add_child(&mut self, parent: &str, child: &str) {
        self.group(parent).children.push(child.to_owned());
        self.group(child).parents.push(parent.to_owned());
    }

    fn add_group(&mut self, name: &str, node: &Node, files: &AnsibleFiles) {
        self.group(name).variables.push(files.layer(node.get("vars")));
        for (pattern, host) in node.entries_at("hosts") {
            self.add_hosts(name, pattern, &files.layer(Some(host)), &host.location);
        }
        for (child, node) in node.entries_at("children") {
            self.add_child(name, child);
            self.add_group(child, node, files);
        }
    }

    fn add_ini(&mut self, source: &Source) {
        let mut section = "ungrouped";
        for (number, line) in (1..).zip(source.text.lines()) {
            let location = source.location(number);
            let words: Vec<_> = words(line).take_while(|word| !word.starts_with(['#', ';'])).collect();
            let Some((first, rest)) = words.split_first() else { continue };
            if let Some(name) = first.strip_circumfix('[', ']') {
                section = name;
                self.group(name.split(':').next().unwrap_or(name));
            } else if let Some(group) = section.strip_suffix(":vars") {
                // Here only Python drops a comment, and only after one of its literals.
                let bare = words.join(" ");
                let is_cut = !line.contains(" ;")
                    && bare.split_once('=').is_some_and(|(_, value)| is_literal(value.trim()));
                self.group(group)
                    .variables
                    .push(assignments(&[if is_cut { &bare } else { line }], &location));
            } else if let Some(group) = section.strip_suffix(":children") {
                self.add_child(group, first);
            } else if first.contains(['{', '$', '<', '%']) {
                self.is_dynamic = true;
            } else if !first.contains('=') && rest.iter().all(|word| word.find('=').is_some_and(|at| at > 0))
            {
                self.add_hosts(section, first, &assignments(rest, &location), &location);
            }
        }
    }

    /// These groups, and all that are reached from them through children or through parents.
    fn reached<'i>(&'i self, mut found: Vec<&'i str>, links: fn(&HostGroup) -> &Vec<String>) -> Vec<&'i str> {
        let mut seen: BTreeSet<_> = found.clone().into_iter().collect();
        let mut next = 0;
        while let Some(name) = found.get(next) {
            for linked in self.groups.get(*name).into_iter().flat_map(links) {
                if seen.insert(linked) {
                    found.push(linked);
                }
            }
            next += 1;
        }
        found
    }

    fn members(&self, group: &str) -> Vec<String> {
        let groups = self
            .reached(vec![group], |group| &group.children)
            .into_iter()
            .filter_map(|name| self.groups.get(name));
        distinct(groups.flat_map(|group| group.hosts.clone()))
    }

    /// The hosts of a pattern such as `vault:&eu:!old` or `vault[1:]`.
    pub fn select(&self, pattern: &str) -> Vec<String> {
        let (limits, added): (Vec<_>, Vec<_>) = terms(pattern).partition(|term| term.starts_with(['&', '!']));
        let added = if added.is_empty() { vec!["all"] } else { added };
        let mut hosts = distinct(added.into_iter().flat_map(|term| self.select_term(term)));
        for limit in limits {
            let others: BTreeSet<_> = self.select_term(&limit[1..]).into_iter().collect();
            hosts.retain(|host| others.contains(host) == limit.starts_with('&'));
        }
        hosts
    }

    fn select_term(&self, term: &str) -> Vec<String> {
        let regex = term.strip_prefix('~').and_then(|pattern| Regex::new(&format!("^(?:{pattern})")).ok());
        let (pattern, slice) = match term.trim_end_matches(']').split_once('[') {
            Some(parts) if regex.is_none() => parts,
            _ => (term, ":"),
        };
        let is_meant = |name: &&String| {
            regex.as_ref().map_or_else(|| fits_glob(pattern, name), |regex| regex.is_match(name))
        };
        let of_groups = self.groups.keys().filter(is_meant).flat_map(|group| self.members(group));
        let hosts = distinct(of_groups.chain(self.hosts.keys().filter(is_meant).cloned()));
        let (first, last) = slice.split_once(':').unwrap_or((slice, slice));
        let index = |text: &str| if text == "-1" { hosts.len().checked_sub(1) } else { text.parse().ok() };
        let end = index(last).unwrap_or(usize::MAX).saturating_add(1);
        hosts.iter().take(end).skip(index(first).unwrap_or(0)).cloned().collect()
    }

    /// A host's groups without `all`, the weakest first: parents before their children, and then by name.
    pub fn groups_of(&self, host: &str) -> Vec<&str> {
        let listing = self.hosts.get(host).into_iter().flat_map(|host| &host.groups).map(String::as_str);
        let mut left: BTreeSet<_> =
            self.reached(listing.collect(), |group| &group.parents).into_iter().collect();
        left.remove("all");
        if left.len() > 1 {
            left.remove("ungrouped");
        }
        let mut sorted = Vec::new();
        loop {
            let has_parent =
                |name: &&str| self.groups[*name].parents.iter().any(|parent| left.contains(parent.as_str()));
            let (deeper, mut level): (Vec<_>, Vec<_>) = left.iter().copied().partition(has_parent);
            if level.is_empty() {
                return sorted;
            }
            level.sort_by_key(|name| {
                self.groups[*name].variables.get("ansible_group_priority").as_i64().unwrap_or(1)
            });
            sorted.extend(level);
            left = deeper.into_iter().collect::<BTreeSet<_>>();
        }
    }

    /// What the inventory, `group_vars` and `host_vars` give a host.
    pub fn variables(&self, host: &str, playbook_folder: &Path, files: &AnsibleFiles) -> Scope {
        let beside = self.files.first().map(|file| folder_of(file));
        let folders: Vec<_> = beside.into_iter().chain([playbook_folder.into()]).collect();
        let of_files = |kind: &str, names: &[&str]| {
            let all = folders
                .iter()
                .flat_map(|folder| names.iter().map(|name| files.variables(&folder.join(kind), name)));
            all.fold(Scope::default(), |weaker, scope| weaker.then(&scope))
        };
        let groups = self.groups_of(host);
        let inline = ["all"].iter().chain(&groups).filter_map(|name| self.groups.get(*name));
        let short = host.split('.').next().filter(|label| number(label).is_none());
        let hostname = short.map_or_else(unknown, |label| guess(label.into()));
        let address =
            Scope::default().with(Layer::of([("ansible_host", host.into()), ("ansible_hostname", hostname)]));
        inline
            .fold(address, |weaker, group| weaker.then(&group.variables))
            .then(&of_files("group_vars", &["all"]))
            .then(&of_files("group_vars", &groups))
            // Such a host may be in more groups, and have variables of its own.
            .with(Layer { is_open: host == SOME_HOST, ..Layer::default() })
            .then(self.hosts.get(host).map_or(&Scope::default(), |host| &host.variables))
            .then(&of_files("host_vars", &[host]))
    }

    /// The variables by which a host knows itself.
    pub fn identity(&self, host: &str) -> Layer {
        let names: Value = self.groups_of(host).into_iter().collect::<BTreeSet<_>>().into_iter().collect();
        Layer::of([
            ("inventory_hostname", host.into()),
            ("inventory_hostname_short", host.split('.').next().into()),
            ("group_names", if self.is_dynamic { guess(names) } else { names }),
        ])
    }

    /// The variable `groups`.
    pub fn groups(&self) -> Value {
        if self.is_dynamic {
            return unknown();
        }
        Value::from_pairs(self.groups.keys().map(|name| (name, Value::from_iter(self.members(name)))))
    }
}

fn distinct(hosts: impl Iterator<Item = String>) -> Vec<String> {
    let mut seen = BTreeSet::new();
    hosts.filter(|host| seen.insert(host.clone())).collect()
}

fn terms(pattern: &str) -> impl Iterator<Item = &str> {
    let mut is_in_slice = false;
    let separates = move |letter| {
        is_in_slice = letter == '[' || is_in_slice && letter != ']';
        !is_in_slice && matches!(letter, ',' | ':' | ' ')
    };
    pattern.split(separates).filter(|term| !term.is_empty())
}

fn is_literal(text: &str) -> bool {
    text.starts_with(['"', '\'', '[', '{']) && !text.starts_with("{{")
        || matches!(text, "True" | "False" | "None")
        || number(text).is_some()
}

/// Values are literals of Python, so `false` is a text.
fn assignments(words: &[&str], location: &SourceLocation) -> Layer {
    let variable = |(name, text): (&str, &str)| {
        let value = match unquoted(text.trim()) {
            // Whether quotes make a text of these depends on the section.
            flag @ ("True" | "False") if flag != text.trim() => guess((flag == "True").into()),
            flag @ ("True" | "False") => (flag == "True").into(),
            "None" => guess(().into()),
            data if data.starts_with(['[', '{']) && !data.starts_with("{{") => {
                serde_saphyr::from_str::<serde_json::Value>(data)
                    .map_or(GAP.into(), |data| Serde(data).into())
            }
            other => number(text.trim()).unwrap_or_else(|| other.into()),
        };
        (name.trim().to_owned(), Variable { value, location: Some(location.clone()) })
    };
    Layer::new(words.iter().filter_map(|word| word.split_once('=')).map(variable))
}

/// The names of a pattern such as `vault-[01:05:2].[a:b]:2222`, without the port.
fn expanded(pattern: &str) -> Vec<String> {
    let mut names = vec![String::new()];
    for (index, part) in pattern.split(['[', ']']).enumerate() {
        let choices = match range(part) {
            Some(choices) if index % 2 == 1 => choices,
            _ => vec![part.to_owned()],
        };
        let longer =
            names.iter().flat_map(|name| choices.iter().map(move |choice| format!("{name}{choice}")));
        names = longer.take(RANGE_MAX).collect();
    }
    let without_port = |name: &String| match name.split_once(':') {
        Some((host, port)) if port.parse::<u16>().is_ok() => host.to_owned(),
        _ => name.clone(),
    };
    names.iter().map(without_port).collect()
}

fn range(text: &str) -> Option<Vec<String>> {
    let mut parts = text.split(':');
    let first = parts.next()?;
    let last = parts.next()?;
    let step = parts.next().unwrap_or("1").parse().ok().filter(|step| *step > 0)?;
    if let (Ok(start), Ok(end)) = (format!("0{first}").parse::<u32>(), last.parse()) {
        let width = first.len().min(10);
        return Some(
            (start..=end).step_by(step).take(RANGE_MAX).map(|number| format!("{number:0width$}")).collect(),
        );
    }
    Some(
        (first.parse::<char>().ok()?..=last.parse().ok()?)
            .step_by(step)
            .take(RANGE_MAX)
            .map(String::from)
            .collect(),
    )
}
