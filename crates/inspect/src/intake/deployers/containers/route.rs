//! The balancer among the containers of a stack.

use super::container::Container;
use super::server::ContainerServer;
use crate::intake::deployed::Deployed;
use crate::intake::tree::has_extension;
use crate::intake::{Fact, FileRole, Route, balancer, traefik};
use std::path::Path;

const OTHER_PROXIES: [&str; 3] = ["caddy", "envoy", "fabio"];

pub fn add(members: &[&ContainerServer], others: &[&Container], deployed: &mut Deployed) {
    let first = members[0].container;
    let names_server = |text: &str| members.iter().any(|server| server.container.is_named_in(text));
    let mut route = traefik::route_of_labels(&first.labels);
    if first.has_health_check {
        route = route.made_uncertain("Traefik also drops a node whose check by Docker or Consul fails");
    } else if members.iter().any(|server| !traefik::is_same_service(&first.labels, &server.container.labels))
        && members.len() > 1
    {
        route = route.made_uncertain("the servers are not all in one service of Traefik");
    }
    for container in others {
        let files = container.image.machine.files.placed.iter();
        for (path, source) in
            files.map(|(path, text)| (path, &text.source)).filter(|(_, source)| names_server(&source.text))
        {
            if container.is_of("traefik")
                && let Some((urls, found)) = traefik::route_of_file(source)
                && urls.iter().any(|url| names_server(url))
            {
                deployed.take(&source.file, FileRole::LoadBalancer);
                route = route.or(Fact::Read(found.value, found.location));
            } else if is_read_by(container, path)
                && container.replicas.is_known()
                && balancer::recognise(source).is_some()
            {
                deployed.installed.push(source.clone());
                deployed.understood.extend(container.files.iter().map(|file| file.path.clone()));
            } else if let Some(name) = OTHER_PROXIES.iter().find(|name| container.is_of(name)) {
                let reason = format!(
                    "{} names a server, and the checks of that program are not read",
                    source.file.display()
                );
                route = route
                    .or(Fact::guessed(Route::Balanced { name: (*name).to_owned(), check: None }, reason));
            }
        }
    }
    deployed.facts.route = route;
}

/// Whether it is an HAProxy or nginx whose file names a server.
pub fn is_balancer(container: &Container, members: &[&ContainerServer]) -> bool {
    container.image.machine.files.placed.iter().any(|(path, text)| {
        is_read_by(container, path)
            && members.iter().any(|server| server.container.is_named_in(&text.source.text))
    })
}

/// Whether HAProxy or nginx reads a file at this path.
fn is_read_by(container: &Container, path: &Path) -> bool {
    let words: Vec<_> = container
        .image
        .entrypoint
        .iter()
        .chain(&container.image.command)
        .flat_map(|word| word.split(' '))
        .collect();
    let runs = |program: &str| container.is_of(program) || words.iter().any(|word| word.ends_with(program));
    let is_given = words.iter().any(|word| word.len() > 1 && path.starts_with(word));
    let is_included = has_extension(path, &["conf", "template"]);
    runs("haproxy") && (is_given || !words.contains(&"-f") && path.ends_with("etc/haproxy/haproxy.cfg"))
        || runs("nginx") && (is_given || path.starts_with("/etc/nginx") && is_included)
}
