//! What the cloud or Terraform can do to the machines of a cluster: throttle them, or take several at once.

use super::applying::{Protection, is, is_ignored, reimages, user_data_argument};
use super::machines::{Machines, leaves_disk, template};
use super::settings::Settings;
use crate::intake::SourceLocation;
use crate::intake::deployed::Deployed;
use crate::intake::platform::{self, DISKS, MACHINES, of_arguments};
use crate::intake::terraform::{Resource, Stack, Value};
use crate::rules::details::{MassReplacement, Observation, Property, Replacer, StoreFate};

const OF_MACHINE: &str = "instance_type machine_type size sku priority spot_price scheduling.preemptible \
                          scheduling.provisioning_model instance_market_options.market_type";
/// The last that is set counts, because a further disk is that of the store.
const OF_DISK: &str = "root_block_device.volume_type boot_disk.initialize_params.type \
                       os_disk.storage_account_type block_device_mappings.ebs.volume_type disk.disk_type \
                       ebs_block_device.volume_type data_disk.storage_account_type";
/// The resources that are a disk of their own.
const VOLUMES: [&str; 3] = ["aws_ebs_volume", "google_compute_disk", "azurerm_managed_disk"];

pub fn add(cluster: &[&Machines], stack: &Stack, settings: &Settings, deployed: &mut Deployed) {
    let resource = cluster[0].resource;
    let machine = template(&resource.values, stack).unwrap_or_else(|| resource.values.clone());
    let volumes = stack
        .resources
        .iter()
        .filter(|other| VOLUMES.contains(&&*other.kind) && other.module == resource.module);
    let volumes: Vec<_> = volumes.collect();
    let disk = match volumes.first() {
        Some(volume) if volumes.iter().any(|other| other.name != volume.name) => None,
        Some(volume) => of_arguments(&DISKS, &volume.values, "type storage_account_type").pop(),
        None => of_arguments(&DISKS, &machine, OF_DISK).pop(),
    };
    let mut found = of_arguments(&MACHINES, &machine, OF_MACHINE);
    if settings.has_local_store {
        found.extend(disk);
    }
    found.extend(cluster[0].scripts.iter().map(|script| unpinned(script, &resource.location)));
    if let Some(&nodes) = deployed.facts.nodes.value().filter(|nodes| **nodes > 2 && settings.has_local_store)
    {
        let keeps_store = !volumes.is_empty() || resource.values.get("stateful_disk").is_some();
        found.push(spot_majority(&resource.values, nodes.into()));
        let together = go_together(cluster, nodes.into(), keeps_store, stack);
        if together.is_some() && Protection::of(resource, stack) == Protection::WithNewestProvider {
            deployed.assumptions.push(format!(
                "The provider for AWS is taken to be 6.8 or later. From 4.16 to 6.7 it turns \
                 `disable_api_termination` off, and one change replaces all machines at {}. Add \
                 `.terraform.lock.hcl` to show its version.",
                resource.location
            ));
        } else {
            deployed.operations.details.mass_replacement = reimaged(resource, nodes, stack).or(together);
        }
    }
    found.push(single_gateway(stack));
    deployed.operations.details.observations.extend(found.into_iter().flatten());
}

fn number(values: &Value, path: &str) -> Option<u32> {
    values.get(path).filter(|value| value.any_uncertainty().is_none())?.parsed::<u16>().map(u32::from)
}

fn spot_majority(group: &Value, nodes: u32) -> Option<Observation> {
    let shares = group.get("mixed_instances_policy.instances_distribution")?;
    let base = shares.get("on_demand_base_capacity").map_or(Some(0), |base| number(&base, ""))?.min(nodes);
    let regular =
        base + ((nodes - base) * number(&shares, "on_demand_percentage_above_base_capacity")?).div_ceil(100);
    if 2 * regular > nodes {
        return None;
    }
    platform::observation_of(&MACHINES, "type", "spot", shares.location.as_deref()?)
}

fn unpinned(script: &Value, location: &SourceLocation) -> Option<Observation> {
    let source = script.source(location)?;
    let installs = |line: &str| {
        let has = |words: &[&str]| {
            line.split_whitespace()
                .take_while(|word| !word.starts_with('#'))
                .any(|word| words.contains(&word))
        };
        has(&["apt", "apt-get", "yum", "dnf"])
            && has(&["install"])
            && has(&["vault", "openbao"])
            && !has(&["&&"])
    };
    if source.mentions_any(&["Pin-Priority"]) {
        return None;
    }
    let line = source.text.lines().position(installs)?;
    Some(Observation::new(Property::UnpinnedVersion, &source.location(line + 1)))
}

/// How many machines one change takes away at once, and by which argument.
fn at_once(cluster: &[&Machines], nodes: u32, stack: &Stack) -> Option<(u32, &'static str)> {
    let resource @ Resource { values, kind, name, .. } = cluster[0].resource;
    if !cluster[0].is_group() {
        let is_unguarded = Protection::of(resource, stack) != Protection::Holds
            && resource.location.file.extension().is_some_and(|ending| ending != "json")
            && cluster.iter().all(|other| other.resource.name == *name);
        let image = values.get("ami").and_then(|image| stack.follow(&image, "data.aws_ami"));
        let causes = [
            ("ami", image.is_some_and(|image| is(&image, "most_recent", "true"))),
            ("user_data_replace_on_change", is(values, "user_data_replace_on_change", "true")),
            ("metadata_startup_script", values.get("metadata_startup_script").is_some()),
            ("custom_data", kind.starts_with("azurerm") && values.get("custom_data").is_some()),
        ];
        let is_heeded = |path| is_unguarded && !is_ignored(resource, changing_argument(resource, path));
        let (path, _) = causes.into_iter().find(|&(path, replaces)| replaces && is_heeded(path))?;
        return Some((nodes, path));
    }
    let taken = |path, count: &dyn Fn(u32) -> u32| Some((count(number(values, path)?).min(nodes), path));
    let is_rolling = is(values, "update_policy.type", "PROACTIVE") || is(values, "upgrade_mode", "Rolling");
    let is_scaled = stack.resources.iter().any(|other| {
        other.kind == "aws_autoscaling_policy" && other.refers_to(resource, "autoscaling_group_name")
    });
    let ways = [
        taken("instance_refresh.preferences.min_healthy_percentage", &|kept| {
            nodes.saturating_sub((nodes * kept).div_ceil(100))
        }),
        if is_scaled { taken("min_size", &|kept| nodes.saturating_sub(kept)) } else { None },
        if is_rolling { taken("update_policy.max_unavailable_fixed", &|count| count) } else { None },
        if is_rolling {
            taken("rolling_upgrade_policy.max_batch_instance_percent", &|share| nodes * share / 100)
        } else {
            None
        },
        is(values, "upgrade_mode", "Automatic").then_some((nodes, "upgrade_mode")),
    ];
    if cluster.len() == 1 { ways.into_iter().flatten().max() } else { None }
}

/// The argument whose change replaces a machine through `cause`.
fn changing_argument(resource: &Resource, cause: &'static str) -> &'static str {
    if cause == "user_data_replace_on_change" { user_data_argument(resource) } else { cause }
}

fn go_together(
    cluster: &[&Machines],
    nodes: u32,
    keeps_store: bool,
    stack: &Stack,
) -> Option<MassReplacement> {
    let (count, path) = at_once(cluster, nodes, stack).filter(|(count, _)| 2 * count >= nodes)?;
    let resource = cluster[0].resource;
    let store = if keeps_store || resource.values.get("data_disk").is_some() {
        StoreFate::Kept
    } else if leaves_disk(&resource.values, stack) {
        StoreFate::LeftOnOldDisk
    } else {
        StoreFate::Deleted
    };
    let by = match path {
        "upgrade_mode" => Replacer::AutomaticUpgrade,
        _ if cluster[0].is_group() => Replacer::Group,
        _ => Replacer::Terraform {
            changed: changing_argument(resource, path),
            lifts_protection: Protection::of(resource, stack) == Protection::Lifted,
        },
    };
    let location = resource.values.get(path)?.location.as_deref().unwrap_or(&resource.location).clone();
    Some(MassReplacement { by, argument: path.rsplit('.').next()?, machines: count, store, location })
}

fn reimaged(scale_set: &Resource, nodes: u8, stack: &Stack) -> Option<MassReplacement> {
    let values = &scale_set.values;
    let count = number(values, "instances").unwrap_or(nodes.into());
    if !reimages(scale_set, stack)? || 2 * count < u32::from(nodes) {
        return None;
    }
    let argument = ["custom_data", "user_data", "source_image_id", "source_image_reference", "sku"]
        .into_iter()
        .find(|argument| values.get(argument).is_some() && !is_ignored(scale_set, argument))?;
    let store = if values.get("data_disk").is_some() { StoreFate::Kept } else { StoreFate::Deleted };
    Some(MassReplacement {
        by: Replacer::Reimaging,
        argument,
        machines: count,
        store,
        location: scale_set.location.clone(),
    })
}

fn single_gateway(stack: &Stack) -> Option<Observation> {
    let is_gateway = |resource: &&Resource| {
        resource.kind == "aws_nat_gateway" || is(&resource.values, "single_nat_gateway", "true")
    };
    let gateways: Vec<_> = stack.resources.iter().filter(is_gateway).collect();
    let [gateway] = gateways[..] else { return None };
    let may_reach_kms = |resource: &Resource| {
        resource.kind == "aws_vpc_endpoint" && is(&resource.values, "vpc_endpoint_type", "Interface")
            || resource.values.get("endpoints").is_some()
    };
    if gateway.uncertainty().is_none() && !stack.resources.iter().any(may_reach_kms) {
        Some(Observation::new(Property::KmsBehindOneGateway, &gateway.location))
    } else {
        None
    }
}
