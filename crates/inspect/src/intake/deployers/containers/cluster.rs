//! Groups the servers of a stack into clusters, and gives each its facts.

use super::container::{Container, Stack};
use super::server::ContainerServer;
use super::{companions, route, start_failures};
use crate::intake::deployed::Deployed;
use crate::intake::lists::{connected, extend_new, grouped};
use crate::intake::operations::Trigger;
use crate::intake::server::Node;
use crate::intake::{Fact, FileRole, Finding};
use vaultquake_model::rehearsal::platform::{ComposeProject, Platform};

pub fn deployed(stack: &Stack) -> Vec<Deployed> {
    let running = stack.containers.iter().filter(|container| container.replicas.value() != Some(&0));
    let servers: Vec<_> = running.clone().filter_map(ContainerServer::of).collect();
    let linked = connected(servers.iter().collect::<Vec<_>>(), |one, other| one.is_linked_to(other));
    let is_seal = |group: &Vec<&ContainerServer>| {
        group.iter().any(|seal| servers.iter().any(|server| server.is_unsealed_by(seal)))
    };
    let (seals, linked): (Vec<_>, Vec<_>) = linked.into_iter().partition(is_seal);
    let clusters = grouped(linked.clone(), |one, other| {
        let are_complete =
            one.len() > 1 && other.len() > 1 && one[0].node.as_ref().is_some_and(Node::is_raft);
        !are_complete && one[0].is_like(other[0])
    });
    let describe = |members: &Vec<&ContainerServer>| {
        let is_whole = |group: &Vec<&ContainerServer>| {
            group.len() == members.len() && group[0].container.names == members[0].container.names
        };
        let mut deployed = describe(members, stack);
        if !linked.iter().any(is_whole) {
            deployed.facts.nodes =
                deployed.facts.nodes.made_uncertain("no file shows that these services form one cluster");
        }
        if stack.is_on_one_machine && deployed.facts.nodes.is_known() {
            deployed.facts.zones = Fact::Read(1, deployed.location.clone());
        }
        if clusters.len() > 1 {
            let names = stack.environment.iter().chain(members[0].container.names.first());
            deployed.environment = Some(names.cloned().collect::<Vec<_>>().join("-"));
        }
        for seal in seals.iter().flatten() {
            deployed.understood.extend(seal.started.texts.iter().map(|text| text.source.file.clone()));
            deployed.assumptions.push(format!(
                "{} is the server of a transit seal, and is not assessed.",
                seal.container.location
            ));
        }
        let is_server = |container| servers.iter().any(|server| std::ptr::eq(server.container, container));
        let others: Vec<_> = running.clone().filter(|other| !is_server(*other)).collect();
        others.iter().for_each(|other| companions::add(other, members, &mut deployed));
        route::add(members, &others, &mut deployed);
        deployed.platform = Some(platform(members, &others, stack));
        deployed
    };
    clusters.iter().map(describe).collect()
}

fn platform(members: &[&ContainerServer], others: &[&Container], stack: &Stack) -> Platform {
    if stack.compose_files.is_empty() {
        return Platform::Other(stack.by.to_owned());
    }
    if members.iter().any(|server| server.container.replicas.value() != Some(&1)) {
        return Platform::Other("a Compose service with several containers".to_owned());
    }
    let balancers = others.iter().filter(|other| route::is_balancer(other, members));
    Platform::Compose(ComposeProject {
        files: stack.compose_files.clone(),
        services: members.iter().map(|server| server.container.names[0].clone()).collect(),
        balancers: balancers.map(|balancer| balancer.names[0].clone()).collect(),
        sidecars: others
            .iter()
            .filter_map(|other| Some((other.names[0].clone(), other.network_of.clone()?)))
            .collect(),
        builds_image: members.iter().any(|server| server.image().is_built),
    })
}

fn describe(members: &[&ContainerServer], stack: &Stack) -> Deployed {
    let first = members[0].container;
    let mut deployed = Deployed::new(stack.by, first.location.clone());
    let folder = first.location.file.parent().and_then(|folder| folder.file_name()?.to_str());
    deployed.is_example =
        matches!(folder, Some("test" | "tests" | "e2e" | "example" | "examples" | ".devcontainer"));
    deployed.environment.clone_from(&stack.environment);
    deployed.unread.clone_from(&stack.unread);
    extend_new(&mut deployed.files, &stack.files);
    deployed.facts.product = common(members, |server| &server.container.image.release.product);
    deployed.facts.version = common(members, |server| &server.container.image.release.version);
    deployed.facts.names_enterprise = first.image.release.names_enterprise;
    deployed.facts = deployed.facts.or(members[0].guessed_release());
    let restarts = members.iter().map(|server| &server.container.restarts);
    deployed.facts.restarts = restarts.min_by_key(|restarts| restarts.value()).cloned().unwrap_or_default();
    deployed.facts.nodes = count(members);
    deployed.findings.extend(members.iter().find_map(|server| server.dev_mode()));
    deployed.findings.extend(for_all(members, start_failures::read_twice));
    deployed.findings.extend(for_all(members, start_failures::volume_of_root));
    deployed.images = members.iter().map(|server| server.image()).collect();
    deployed.findings.extend(members.iter().find_map(|server| server.store_without_volume()));
    for server in members {
        server.started.add_to(&mut deployed);
        let mut host = server.host();
        let is_alias = |name: &mut String| {
            members.iter().filter(|server| server.container.names.contains(name)).count() > 1
        };
        host.shared_names.extend(host.names.extract_if(.., is_alias));
        deployed.hosts.push(host);
        companions::add_run(server.container, &server.run, Trigger::WithServer, None, &mut deployed);
        extend_new(&mut deployed.files, &server.container.files);
        server.run.scripts.iter().for_each(|path| deployed.take(path, FileRole::Entrypoint));
    }
    if members.iter().any(|server| server.started.seal.value() != members[0].started.seal.value()) {
        deployed.facts.seal = deployed.facts.seal.made_uncertain("not every server gets that variable");
    }
    deployed
}

/// The finding of the first server that has it, with the places of all.
fn for_all(members: &[&ContainerServer], check: fn(&ContainerServer) -> Option<Finding>) -> Option<Finding> {
    let found: Vec<_> = members.iter().filter_map(|server| check(server)).collect();
    let mut locations = Vec::new();
    found.iter().for_each(|finding| extend_new(&mut locations, &finding.locations()));
    Some(found.into_iter().next()?.at(locations))
}

/// A fact of the image, which is a guess unless all servers have it.
fn common<'s, 'c, T: Clone + PartialEq + 's>(
    members: &[&'s ContainerServer<'c>],
    of: impl Fn(&'s ContainerServer<'c>) -> &'s Fact<T>,
) -> Fact<T> {
    let first = of(members[0]);
    let differs = members.iter().any(|server| of(server).value() != first.value());
    let uncertainty =
        members[0].container.uncertainty.or(differs.then_some("another server has another image"));
    uncertainty.into_iter().fold(first.clone(), Fact::made_uncertain)
}

fn count(members: &[&ContainerServer]) -> Fact<u8> {
    let replicas = members.iter().map(|server| &server.container.replicas);
    let Some(sum) = replicas.clone().try_fold(0, |sum: u8, count| sum.checked_add(*count.value()?)) else {
        return Fact::Unknown;
    };
    let count = replicas.min_by_key(|count| count.is_known()).cloned().unwrap_or_default().map(|_| sum);
    let first = members[0];
    let joins = first.joins();
    let outside =
        joins.iter().flatten().filter(|address| !members.iter().any(|server| server.is_at(address)));
    let listed = u8::try_from(joins.as_ref().map_or(0, Vec::len)).unwrap_or(u8::MAX);
    if outside.count() > 0 && (sum == 1 || listed > sum) {
        Fact::guessed(
            listed.max(sum),
            format!("the server at {} joins nodes that are not in its file", first.container.location),
        )
    } else if sum == 1
        && first
            .node
            .as_ref()
            .is_none_or(|node| node.can_have_peers() && (!node.is_raft() || joins.is_some()))
    {
        count.made_uncertain("the same file may run on several machines")
    } else {
        count
    }
}
