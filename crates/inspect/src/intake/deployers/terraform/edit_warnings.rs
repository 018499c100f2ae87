//! Says what happens to running nodes when advice is applied that edits the definition of their machines.

use super::applying::{Protection, is, is_ignored, reimages};
use super::boot;
use super::machines::{Machines, template};
use super::settings::Settings;
use crate::intake::Source;
use crate::intake::deployed::Deployed;
use crate::intake::lists::push_new;
use crate::intake::operation_notes::EditWarning;
use crate::intake::platform::{DISKS, MACHINES};
use crate::intake::terraform::{REMOTE_MODULE, Resource, Stack};
use crate::rules::details::Property;

#[derive(Clone, Copy, PartialEq)]
enum EditEffect {
    Nothing,
    Refused,
    Restarts,
    Replaces,
    Reimages,
    /// The group updates its machines by its own policy.
    Rolls,
    Unknown,
}

impl EditEffect {
    fn on_group(group: &Resource, stack: &Stack) -> Self {
        let values = &group.values;
        let rolls = values.get("instance_refresh").is_some()
            || is(values, "update_policy.type", "PROACTIVE")
            || ["upgrade_mode", "upgrade_policy_mode"]
                .iter()
                .any(|path| values.text_at(path).is_some_and(|mode| mode != "Manual"));
        // A group that is named after its template is replaced with it.
        let is_undecided = group.kind == REMOTE_MODULE
            || ["name", "update_policy.type", "lifecycle.replace_triggered_by"]
                .iter()
                .any(|path| values.get(path).is_some_and(|value| value.text().is_none()));
        match reimages(group, stack) {
            Some(true) => Self::Reimages,
            _ if rolls => Self::Rolls,
            Some(false) if !is_undecided => Self::Nothing,
            _ => Self::Unknown,
        }
    }

    fn of_boot_script(machines: &Machines, stack: &Stack) -> Self {
        let resource @ Resource { kind, values, .. } = machines.resource;
        let arguments: Vec<_> = boot::user_data_arguments(values).collect();
        let heeded = arguments.iter().copied().find(|argument| !is_ignored(resource, argument));
        let replaces = match Protection::of(resource, stack) {
            Protection::Holds => Self::Refused,
            Protection::WithNewestProvider => Self::Unknown,
            Protection::Absent | Protection::Lifted => Self::Replaces,
        };
        match (&**kind, heeded) {
            (_, None) if !arguments.is_empty() => Self::Nothing,
            _ if machines.is_group() => Self::on_group(resource, stack),
            // Older providers know no update in place.
            ("aws_instance", Some(_)) if stack.providers.versions("aws").end <= [4, 0, 0] => replaces,
            ("aws_instance", Some(_)) => {
                match values.get("user_data_replace_on_change").map_or(Some(false), |on| on.parsed()) {
                    Some(true) => replaces,
                    Some(false) => Self::Restarts,
                    None => Self::Unknown,
                }
            }
            (_, Some("metadata_startup_script" | "custom_data")) => replaces,
            ("google_compute_instance", Some("metadata")) => Self::Nothing,
            _ => Self::Unknown,
        }
    }

    fn of_hardware(machines: &Machines, property: Property, stack: &Stack) -> Self {
        let kind = &machines.resource.kind;
        let is_of_size = property == Property::BurstableMachine;
        if !machines.is_group() {
            return if is_of_size && kind == "aws_instance" { Self::Restarts } else { Self::Unknown };
        }
        match Self::on_group(machines.resource, stack) {
            Self::Reimages if is_of_size => Self::Reimages,
            // Some of these changes replace the whole scale set.
            _ if kind.starts_with("azurerm") => Self::Unknown,
            effect => effect,
        }
    }

    /// `edit` can follow "Applying".
    fn warning(self, edit: &str, cluster: &[&Machines], settings: &Settings) -> String {
        let (machines, care) = match cluster {
            [first, ..] if first.is_group() => ("every machine".to_owned(), ""),
            [only] if !only.resource.count.is_unknown() => ("the machine".to_owned(), ""),
            _ => {
                let count = if cluster.len() > 1 { format!(" {}", cluster.len()) } else { String::new() };
                let care = " Apply it to one at a time with `-target`, each after the one before is back.";
                (format!("all{count} machines at once"), care)
            }
        };
        let sealed = if settings.is_unsealed_by_people { ", and each node comes back sealed" } else { "" };
        let empty = if settings.has_local_store { ", and a store on the boot disk starts empty" } else { "" };
        let effect = match self {
            Self::Nothing => "leaves running machines as they are.".to_owned(),
            Self::Refused => {
                format!("would replace {machines}, which the protection against deletion refuses.")
            }
            Self::Restarts => format!("stops and starts {machines}{sealed}.{care}"),
            Self::Replaces => format!("replaces {machines}{empty}.{care}"),
            Self::Reimages => format!(
                "reimages {machines}{empty}. First turn the provider's `roll_instances_when_required` off."
            ),
            Self::Rolls => "can make the group restart or replace every machine.".to_owned(),
            Self::Unknown => format!("may restart or replace {machines}, so read the plan first.{care}"),
        };
        format!("Applying {edit} {effect}")
    }
}

pub fn add(cluster: &[&Machines], stack: &Stack, settings: &Settings, deployed: &mut Deployed) {
    for observation in &mut deployed.operations.details.observations {
        if MACHINES.iter().chain(&DISKS).any(|(property, _)| *property == observation.property) {
            let effect = EditEffect::of_hardware(cluster[0], observation.property, stack);
            observation.effect_of_edit = effect.warning("this edit", cluster, settings);
        }
    }
    let scripts: Vec<_> = cluster.iter().map(|machines| boot_scripts(machines, stack)).collect();
    for (machines, of_machines) in cluster.iter().zip(&scripts) {
        let Some(first) = of_machines.first() else { continue };
        let sharing: Vec<_> = cluster
            .iter()
            .zip(&scripts)
            .filter(|(_, theirs)| theirs.iter().any(|script| script.location(1) == first.location(1)))
            .map(|(other, _)| *other)
            .collect();
        let effect = EditEffect::of_boot_script(machines, stack);
        let text = effect.warning("an edit of the boot script", &sharing, settings);
        if effect != EditEffect::Nothing && !deployed.assumptions.contains(&text) {
            deployed.assumptions.push(text.clone());
        }
        let mut sources: Vec<_> = of_machines.iter().collect();
        // Without provisioners, it is the boot script that brings the other texts.
        if of_machines.len() == machines.scripts.len() {
            sources.extend(deployed.configurations.iter().flatten().map(|text| &text.source));
            sources.extend(&deployed.installed);
        }
        for source in sources {
            let start = source.location(1);
            let end = source.location(source.text.lines().count().max(1));
            let warning = EditWarning { file: start.file, lines: start.line..=end.line, text: text.clone() };
            push_new(&mut deployed.operations.notes.edit_warnings, warning);
        }
    }
}

fn boot_scripts(machines: &Machines, stack: &Stack) -> Vec<Source> {
    let Resource { values, location, .. } = machines.resource;
    let mut scripts = boot::user_data(values, stack);
    if scripts.is_empty()
        && let Some(template) = template(values, stack)
    {
        scripts = boot::user_data(&template, stack);
    }
    scripts.iter().filter_map(|script| script.source(location)).collect()
}
