//! Machines and groups of them, with their number and their zones.

use super::boot;
use super::uncertainties::made_uncertain;
use crate::intake::Fact;
use crate::intake::terraform::{REMOTE_MODULE, Resource, Stack, Value};
use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};

struct GroupKind {
    /// How its type ends.
    kind: &'static str,
    noun: &'static str,
    /// The first of these that is set counts.
    sizes: &'static [&'static str],
}

const GROUPS: [GroupKind; 4] = [
    GroupKind {
        kind: "aws_autoscaling_group",
        noun: "an auto scaling group",
        sizes: &["desired_capacity", "min_size"],
    },
    GroupKind { kind: "instance_group_manager", noun: "a managed instance group", sizes: &["target_size"] },
    GroupKind {
        kind: "virtual_machine_scale_set",
        noun: "a scale set",
        sizes: &["instances", "sku.capacity"],
    },
    GroupKind {
        kind: REMOTE_MODULE,
        noun: "a Terraform module",
        sizes: &["desired_capacity", "min_size", "cluster_size", "instance_count"],
    },
];
/// How the types of single machines end.
const SINGLES: [&str; 9] = [
    "_vm",
    "_vm_qemu",
    "_instance",
    "_instance_v2",
    "_from_template",
    "_instance_request",
    "_virtual_machine",
    "_droplet",
    "_server",
];
/// The arguments that name a template, each with a part of that one's type.
const TEMPLATES: [(&str, &str); 7] = [
    ("launch_template.id", "launch_template"),
    ("launch_template.name", "launch_template"),
    (
        "mixed_instances_policy.launch_template.launch_template_specification.launch_template_id",
        "launch_template",
    ),
    ("launch_configuration", "launch_configuration"),
    ("version.instance_template", "instance_template"),
    ("instance_template", "instance_template"),
    ("source_instance_template", "instance_template"),
];
const ZONES: [&str; 5] =
    ["availability_zones", "availability_zone", "distribution_policy_zones", "zones", "zone"];

/// One machine, or a group of equal ones.
pub struct Machines<'s> {
    pub resource: &'s Resource,
    pub scripts: Vec<Value>,
    group: Option<&'static GroupKind>,
}

pub fn all(stack: &Stack) -> Vec<Machines<'_>> {
    let mut all = Vec::new();
    let mut provisioned = BTreeMap::<&str, Vec<Value>>::new();
    let only_provisions = |other: &&Resource| matches!(&*other.kind, "null_resource" | "terraform_data");
    for Resource { values, .. } in stack.resources.iter().filter(only_provisions) {
        let host = values.get("connection.host").or(values.get("provisioner.connection.host"));
        for machine in host.iter().flat_map(|host| stack.named_by(host, "")) {
            provisioned.entry(&machine.address).or_default().extend(boot::scripts(values, stack));
        }
    }
    for resource in stack.resources.iter().filter(|resource| !resource.kind.starts_with("data.")) {
        let group = GROUPS.iter().find(|group| resource.kind.ends_with(group.kind));
        if group.is_none() && !SINGLES.iter().any(|kind| resource.kind.ends_with(kind)) {
            continue;
        }
        let mut scripts = boot::scripts(&resource.values, stack);
        if scripts.is_empty()
            && let Some(template) = template(&resource.values, stack)
        {
            scripts = boot::scripts(&template, stack);
        }
        scripts.extend(provisioned.remove(&*resource.address).unwrap_or_default());
        let machines = Machines { resource, scripts, group };
        let is_other_module = resource.kind == REMOTE_MODULE && machines.scripts.is_empty();
        if !is_other_module && machines.size(stack).value() != Some(&0) {
            all.push(machines);
        }
    }
    all
}

pub fn template(arguments: &Value, stack: &Stack) -> Option<Value> {
    let template = TEMPLATES.iter().find_map(|(path, kind)| stack.follow(&arguments.get(path)?, kind))?;
    let version = arguments.get("launch_template.version").and_then(|version| version.parsed::<u32>());
    let is_pinned =
        version.is_some() && version != template.get("latest_version").and_then(|latest| latest.parsed());
    let may_differ = is_pinned || arguments.all("version").len() > 1;
    Some(
        template.made_uncertain(
            &may_differ.then(|| "the machines may have another version of that template".into()),
        ),
    )
}

/// Whether the disk of the store stays behind when its machine is deleted. That is the last disk.
pub fn leaves_disk(arguments: &Value, stack: &Stack) -> bool {
    let machine = template(arguments, stack).unwrap_or_else(|| arguments.clone());
    let disks = ["root_block_device", "boot_disk", "block_device_mappings.ebs", "disk", "ebs_block_device"];
    disks.map(|path| machine.all(path)).concat().last().is_some_and(|disk| {
        disk.text_at("delete_on_termination").or(disk.text_at("auto_delete")).as_deref() == Some("false")
    })
}

impl Machines<'_> {
    pub fn noun(&self) -> &'static str {
        self.group.map_or("a Terraform resource", |group| group.noun)
    }

    pub fn is_group(&self) -> bool {
        self.group.is_some()
    }

    pub fn size(&self, stack: &Stack) -> Fact<u8> {
        let Resource { values, location, count, kind, .. } = self.resource;
        if count.is_unknown() || self.resource.module.contains("[*]") {
            return Fact::Unknown;
        }
        let Some(group) = self.group else { return count.fact(1, location) };
        let scaled =
            stack.resources.iter().filter(|other| other.kind.contains("autoscale")).find_map(|scaler| {
                let target = scaler.values.get("target").or(scaler.values.get("target_resource_id"))?;
                let least = scaler.values.get("autoscaling_policy.min_replicas");
                if self.resource.is_named_by(&target) {
                    least.or(scaler.values.get("profile.capacity.minimum"))
                } else {
                    None
                }
            });
        let size = scaled.or_else(|| group.sizes.iter().find_map(|path| values.get(path)));
        // A plan that moves the limits still has the present capacity.
        let size = size.map(|size| {
            let order = |limit: &Value| Some(limit.parsed::<u32>()?.cmp(&size.parsed()?));
            let limit = |name, side| values.get(name).filter(|limit| order(limit) == Some(side));
            limit("min_size", Ordering::Greater).or(limit("max_size", Ordering::Less)).unwrap_or(size)
        });
        let size = if kind == REMOTE_MODULE {
            size.unwrap_or_else(|| 1.into())
                .made_uncertain(&Some("that module is not among your files".into()))
        } else {
            size.unwrap_or_default()
        };
        let size =
            size.made_uncertain(&count.uncertainty).made_uncertain(&values.uncertainty_at(group.sizes[0]));
        let may_shrink = |other: &Resource| {
            let has_room = || values.text_at("min_size") != size.text();
            (other.kind == "aws_autoscaling_schedule" || other.kind == "aws_autoscaling_policy" && has_room())
                && other.refers_to(self.resource, "autoscaling_group_name")
        };
        let scaler = stack.resources.iter().find(|other| may_shrink(other));
        let size = size
            .made_uncertain(&scaler.map(|other| format!("{} may shrink the group", other.location).into()));
        size.parsed().map_or(Fact::Unknown, |number| size.fact(number, location))
    }

    /// Something that stands for each zone. Empty if nothing says where it runs.
    fn zones(&self, stack: &Stack) -> Vec<Value> {
        let values = &self.resource.values;
        if let Some(zones) = ZONES.iter().map(|path| values.all(path)).find(|zones| !zones.is_empty()) {
            return zones;
        }
        if self.resource.kind.ends_with("region_instance_group_manager") {
            // Google chooses three.
            return ["a", "b", "c"]
                .map(|zone| Value::from(zone).made_uncertain(&values.uncertainty_at(ZONES[2])))
                .into();
        }
        let subnets = [values.all("vpc_zone_identifier"), values.all("subnet_id")].concat();
        subnets.iter().flat_map(|subnet| zones_of_subnet(subnet, stack)).collect()
    }
}

fn zones_of_subnet(subnet: &Value, stack: &Stack) -> Vec<Value> {
    let stand_in = |name: Value| {
        name.within(subnet).made_uncertain(&Some("no file shows that each subnet is in another zone".into()))
    };
    if let Some(network) = stack.follow(subnet, REMOTE_MODULE).filter(|network| network.get("azs").is_some())
    {
        return network
            .made_uncertain(&Some("the module of the network is not among your files".into()))
            .all("azs");
    }
    let mut named = stack.named_by(subnet, "aws_subnet");
    named.retain(|resource| resource.kind.ends_with("aws_subnet") && !resource.count.is_unknown());
    if named.is_empty() {
        return vec![stand_in(subnet.clone())];
    }
    let may_be_fewer =
        if named.len() > 1 { Some("only some of those subnets may be used".into()) } else { None };
    let zone = |resource: &&Resource| {
        let zone = resource.values.get("availability_zone").or(resource.values.get("availability_zone_id"));
        let zone =
            zone.filter(|zone| zone.text().is_some()).unwrap_or_else(|| stand_in((*resource.address).into()));
        zone.made_uncertain(&subnet.uncertainty).made_uncertain(&may_be_fewer)
    };
    named.iter().map(zone).collect()
}

pub fn nodes(cluster: &[&Machines], stack: &Stack) -> Fact<u8> {
    let add = |sum: Fact<u8>, size: Fact<u8>| {
        let total = sum.value().zip(size.value()).and_then(|(sum, size)| sum.checked_add(*size));
        total.map_or(Fact::Unknown, |total| if size.is_known() { sum } else { size }.map(|_| total))
    };
    cluster.iter().map(|machines| machines.size(stack)).reduce(add).unwrap_or_default()
}

pub fn zones(cluster: &[&Machines], stack: &Stack) -> Option<Fact<u8>> {
    let mut nodes_in = BTreeMap::<String, usize>::new();
    let mut uncertainty = None;
    for machines in cluster {
        let zones = machines.zones(stack);
        let names = zones
            .iter()
            .map(Value::text)
            .collect::<Option<BTreeSet<_>>>()
            .filter(|names| !names.is_empty())?;
        let size = machines.size(stack);
        let shape = machines.resource.values.get("distribution_policy_target_shape");
        if shape.is_some_and(|shape| shape.written() != "EVEN") {
            uncertainty =
                Some("its `distribution_policy_target_shape` lets the machines gather in one zone".into());
        }
        uncertainty = uncertainty.or_else(|| zones.iter().find_map(Value::any_uncertainty));
        uncertainty =
            uncertainty.or_else(|| (!size.is_known()).then(|| "the number of nodes is a guess".into()));
        for _ in 0..*size.value()? {
            let emptiest = names.iter().min_by_key(|name| nodes_in.get(*name).copied())?;
            *nodes_in.entry(emptiest.clone()).or_default() += 1;
        }
    }
    let is_uneven = nodes_in.values().max()? - nodes_in.values().min()? > 1;
    let uncertainty = uncertainty
        .or_else(|| is_uneven.then(|| "the nodes are not spread evenly, so the fullest zone decides".into()));
    let as_if_even = nodes_in.values().sum::<usize>().div_ceil(*nodes_in.values().max()?);
    let count = if is_uneven { as_if_even } else { nodes_in.len() };
    Some(made_uncertain(
        Fact::Read(count.try_into().ok()?, cluster.first()?.resource.location.clone()),
        &uncertainty,
    ))
}
