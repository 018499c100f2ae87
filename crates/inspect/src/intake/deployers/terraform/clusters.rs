//! Tells which machines run a server, and which of those make one cluster.

use super::balancers::Links;
use super::machines::{self, Machines};
use super::settings::Settings;
use super::uncertainties::mark_uncertain;
use super::{boot, edit_warnings, hazards, likeness, replacements};
use crate::intake::deployed::Deployed;
use crate::intake::lists::extend_new;
use crate::intake::platform::literal_name;
use crate::intake::terraform::Stack;
use crate::intake::{ImmutableField, Located, Tree};
use std::collections::{BTreeMap, BTreeSet};
use vaultquake_model::rehearsal::platform::{Platform, ScalingGroup};

/// How the lines begin that are the same on all nodes of a cluster.
const IDENTITY: [&str; 7] =
    ["storage ", "backend ", "seal ", "cluster_name", "auto_join ", "bucket", "table"];

struct MachineServer<'s> {
    machines: Machines<'s>,
    booted: Deployed,
}

pub fn find(stack: &Stack, tree: &Tree) -> Vec<Deployed> {
    let links = Links::new(stack);
    let mut servers = Vec::new();
    for machines in machines::all(stack) {
        let resource = machines.resource;
        let mut booted = Deployed::new(machines.noun(), resource.entry.clone());
        boot::follow(&machines.scripts, &resource.location, &mut booted);
        if !booted.configurations.is_empty() || shows_server(&machines, &links) {
            servers.push(MachineServer { machines, booted });
        }
    }
    let mut clusters = BTreeMap::<_, Vec<&MachineServer>>::new();
    for server in &servers {
        let module = &server.machines.resource.module;
        let is_one_node = !server.machines.is_group() || server.machines.size(stack).value() == Some(&1);
        let is_module_of_node = is_one_node && in_module(&servers, module) == 1;
        clusters.entry(((!is_module_of_node).then_some(module), server.identity())).or_default().push(server);
    }
    let deployed = |cluster: &Vec<&MachineServer>| {
        let mut deployed = of_cluster(cluster, &links, stack, tree);
        let has_neighbours = in_module(&servers, &cluster[0].machines.resource.module) > cluster.len();
        if has_neighbours || clusters.len() > 1 && deployed.facts.nodes.value() < Some(&3) {
            mark_size_uncertain(
                &mut deployed,
                "other machines run a server too, and may belong to this cluster",
            );
        }
        deployed
    };
    clusters.values().map(deployed).collect()
}

/// Whether they run a server, even if no script shows its configuration.
pub fn shows_server<'s>(machines: &Machines<'s>, links: &Links<'s>) -> bool {
    machines.scripts.iter().any(boot::starts_server) || links.checks_server(machines.resource)
}

fn in_module(servers: &[MachineServer], module: &str) -> usize {
    servers.iter().filter(|server| server.machines.resource.module == module).count()
}

fn mark_size_uncertain(deployed: &mut Deployed, reason: &str) {
    mark_uncertain(&mut deployed.facts.nodes, reason);
    mark_uncertain(&mut deployed.facts.zones, reason);
}

impl MachineServer<'_> {
    fn identity(&self) -> BTreeSet<&str> {
        let lines = self.booted.texts().flat_map(|text| text.source.text.lines());
        lines.map(str::trim).filter(|line| IDENTITY.iter().any(|start| line.starts_with(start))).collect()
    }
}

fn of_cluster<'s>(cluster: &[&MachineServer<'s>], links: &Links<'s>, stack: &Stack, tree: &Tree) -> Deployed {
    let mut deployed = cluster[0].booted.clone();
    for other in &cluster[1..] {
        add_node(&other.booted, &mut deployed);
    }
    if deployed.configurations.is_empty() {
        likeness::add_configuration(stack, tree, &mut deployed);
    }
    let all: Vec<_> = cluster.iter().map(|server| &server.machines).collect();
    let resources: Vec<_> = all.iter().map(|machines| machines.resource).collect();
    deployed.facts.nodes = machines::nodes(&all, stack);
    deployed.facts.zones = machines::zones(&all, stack).unwrap_or_default();
    let settings = Settings::of(&deployed, tree);
    deployed.facts.route = links.route(&resources, &settings.ports).or(deployed.facts.route);
    let first = resources[0];
    let is_one_block = resources.iter().all(|other| other.module == first.module && other.name == first.name);
    let is_one = all.len() == 1 || is_one_block && !all[0].is_group() || deployed.facts.route.is_known();
    if !is_one {
        mark_size_uncertain(
            &mut deployed,
            "only their configurations suggest that these machines make one cluster",
        );
    }
    if all.iter().any(|machines| machines.is_group()) {
        deployed.platform = Some(platform_of_groups(&all, stack));
        let name = first.values.get("name").or(first.values.get("name_prefix"));
        let name = name.map(|name| Located { value: name.written(), location: first.location.clone() });
        deployed.immutable_fields.extend(name.map(|name| (ImmutableField::NameOfGroup, name)));
    }
    hazards::add(&all, stack, &settings, &mut deployed);
    edit_warnings::add(&all, stack, &settings, &mut deployed);
    for group in resources {
        replacements::add(group, links, &settings, &mut deployed);
    }
    deployed
}

fn platform_of_groups(all: &[&Machines], stack: &Stack) -> Platform {
    let [only] = all else { return Platform::Other("several groups of machines".to_owned()) };
    let values = &only.resource.values;
    if only.resource.kind != "aws_autoscaling_group" {
        return Platform::Other(only.noun().to_owned());
    }
    let Some(reference) = values.get("launch_template.id").or(values.get("launch_template.name")) else {
        return Platform::Other("an auto scaling group without a `launch_template`".to_owned());
    };
    let templates = stack.named_by(&reference, "aws_launch_template");
    let size = |key| values.get(key)?.without_guesses()?.parsed();
    let name = values.get("name").and_then(|name| name.without_guesses()?.text());
    // Terragrunt, or a saved plan, does not tell how Terraform is run.
    let root = if stack.entry.is_none() { only.resource.entry.file.parent() } else { None };
    Platform::ScalingGroup(ScalingGroup {
        name: name.as_deref().and_then(literal_name),
        min_size: size("min_size"),
        max_size: size("max_size"),
        root: root.map(Into::into),
        template: if let [template] = templates[..] { Some(template.address.to_string()) } else { None },
    })
}

fn add_node(node: &Deployed, cluster: &mut Deployed) {
    node.configurations.iter().for_each(|texts| cluster.add_configuration(texts));
    for source in &node.installed {
        if !cluster.installed.iter().any(|known| known.location(1) == source.location(1)) {
            cluster.installed.push(source.clone());
        }
    }
    extend_new(&mut cluster.operations.notes.destinations, &node.operations.notes.destinations);
    extend_new(&mut cluster.files, &node.files);
    extend_new(&mut cluster.unread, &node.unread);
    if node.facts.version.value() != cluster.facts.version.value() {
        mark_uncertain(&mut cluster.facts.version, "not all nodes install that version");
    }
}
