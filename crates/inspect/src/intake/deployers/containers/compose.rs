//! Turns the services of Compose and Swarm into containers.

use super::container::{Container, Mount, Stack};
use super::project::{Project, folder, projects};
use crate::intake::address::names_the_server;
use crate::intake::budget::Budget;
use crate::intake::deployers::hosts::dockerfile::Image;
use crate::intake::operations::Trigger;
use crate::intake::operations::duration;
use crate::intake::shell::{Text, Unset, Variables, file_name, has_gap, split};
use crate::intake::yaml_tree::Node;
use crate::intake::{Fact, Facts, FileRole, Located, Source, TakenFile, Tree, UnreadFile};
use std::path::{Path, PathBuf};
use vaultquake_model::{RestartPolicy, Span};

const SERVICES_MAX: usize = 200;

pub fn stacks(tree: &Tree) -> Vec<Stack> {
    let is_relevant = |project: &Project| {
        project
            .services()
            .any(|service| service.get("build").is_some() || names_the_server(&service.plain_text()))
    };
    projects(tree).into_iter().filter(is_relevant).map(|project| stack(&project, tree)).collect()
}

/// The files of projects that only give a person a shell.
pub fn toolboxes(tree: &Tree) -> Vec<PathBuf> {
    let is_shell = |service: &Node| {
        let command: Vec<_> = ["entrypoint", "command"].iter().filter_map(|key| service.get(key)).collect();
        service.get("ports").is_none()
            && (service.is_on("stdin_open") || !command.is_empty())
            && command.iter().all(|command| {
                matches!(command.plain_text().trim().trim_start_matches("/bin/"), "sh" | "bash")
            })
    };
    let is_toolbox = |project: &Project| !project.is_incomplete && project.services().all(is_shell);
    projects(tree).into_iter().filter(is_toolbox).flat_map(|project| project.files).collect()
}

fn stack(project: &Project, tree: &Tree) -> Stack {
    let is_swarm = project.document.get("networks").is_some_and(|networks| networks.mentions("overlay"))
        || project.services().any(|service| {
            ["deploy.placement", "deploy.mode", "deploy.update_config", "deploy.labels"]
                .iter()
                .any(|key| service.at(key).is_some())
        });
    let services = project.document.entries_at("services");
    let example = project.as_in_example(tree);
    let container = |(name, service): &(String, Node)| {
        let mut container = container(name, service, is_swarm, project, tree);
        if let Some((example, file)) = &example {
            guess_release(&mut container, example, file, tree);
        }
        container
    };
    let reason =
        "what it includes, extends or resets was not followed; give the output of `docker compose config`";
    Stack {
        by: if is_swarm { "a Swarm service" } else { "a Compose service" },
        environment: project.environment.clone(),
        compose_files: if is_swarm { Vec::new() } else { project.given_files.clone() },
        is_on_one_machine: !is_swarm
            && project.services().all(|service| service.at("deploy.replicas").is_none()),
        containers: Budget::take(&project.files[0], SERVICES_MAX, "services", services.iter().map(container)),
        files: project.files.iter().map(|path| TakenFile::new(path, FileRole::ComposeFile)).collect(),
        unread: project
            .is_incomplete
            .then(|| UnreadFile { path: project.files[0].clone(), reason: reason.into() })
            .into_iter()
            .collect::<Vec<_>>(),
    }
}

/// Takes the release from the example of `.env`, where only the missing real file decides it.
fn guess_release(container: &mut Container, example: &Project, file: &Path, tree: &Tree) {
    if container.image.release.version.value().is_some() {
        return;
    }
    let name = &container.names[0];
    let Some(service) = example.document.get("services").and_then(|services| services.get(name)) else {
        return;
    };
    let shown = with_image(name, service, example, tree).image.release;
    let reason = format!("that is so with {}, and `.env` is missing", file.display());
    let guess = Facts {
        product: shown.product.value().map_or(Fact::Unknown, |product| Fact::guessed(*product, &reason)),
        version: shown
            .version
            .value()
            .map_or(Fact::Unknown, |version| Fact::guessed(version.clone(), &reason)),
        ..shown
    };
    container.image.release = std::mem::take(&mut container.image.release).or(guess);
}

/// A path is relative to the file in which it stands.
fn path_at(node: &Node, path: &str) -> PathBuf {
    folder(&node.location.file).join(path)
}

fn with_image(name: &str, service: &Node, project: &Project, tree: &Tree) -> Container {
    let image = Image::named(service.text("image").unwrap_or_default(), &service.location_of("image"));
    let mut container = Container::new(name, &service.location, image);
    build(service, project, tree, &mut container);
    container
}

fn container(name: &str, service: &Node, is_swarm: bool, project: &Project, tree: &Tree) -> Container {
    let mut container = with_image(name, service, project, tree);
    container.runs_as_root =
        matches!(service.text("user").and_then(|user| user.split(':').next()), Some("root" | "0"));
    container.network_of =
        service.text("network_mode").and_then(|mode| mode.strip_prefix("service:")).map(str::to_owned);
    let words = |node: &Node| {
        node.as_text().map_or_else(|| node.items().iter().map(Node::plain_text).collect(), split)
    };
    if let Some(entrypoint) = service.get("entrypoint") {
        container.image.entrypoint = words(entrypoint);
        container.image.command.clear();
    }
    if let Some(command) = service.get("command") {
        container.image.command = words(command);
        container.command_location = Some(command.location.clone());
    }
    if let Some(folder) = service.text("working_dir") {
        container.image.machine.files.working_folder = folder.into();
    }
    environment(service, project, tree, &mut container);
    mounts(service, project, tree, &mut container);
    supervision(service, is_swarm, &mut container);
    let networks = service.entries_at("networks").iter().map(|(_, network)| network);
    let of_networks =
        networks.flat_map(|network| network.list("aliases").iter().chain(network.get("ipv4_address")));
    container.names.extend(
        of_networks.chain(service.get("hostname")).chain(service.get("container_name")).map(Node::plain_text),
    );
    let labels = service.entries_at("labels").iter().chain(service.entries_at("deploy.labels"));
    container.labels =
        labels.map(|(key, node)| node.placed(format!("{key}={}", node.plain_text()))).collect();
    container.has_health_check =
        service.at("healthcheck.test").is_some() && !service.is_on("healthcheck.disable");
    let active = project.variables.values.get("COMPOSE_PROFILES").map_or("", String::as_str);
    let profiles = service.list("profiles");
    if !profiles.is_empty()
        && !profiles.iter().any(|profile| active.split(',').any(|name| name == profile.plain_text()))
    {
        container.replicas =
            container.replicas.made_uncertain("the service runs only if its profile is chosen");
    }
    if project.is_incomplete {
        container.uncertainty = Some("a part of the project was not followed");
    }
    container
}

fn build(service: &Node, project: &Project, tree: &Tree, container: &mut Container) {
    let name = service.text("image");
    let same_image = project.services().filter(|other| name.is_some() && other.text("image") == name);
    let mut arguments = Variables::default();
    let dockerfile = if let Some(build) =
        [service].into_iter().chain(same_image).find_map(|service| service.get("build"))
    {
        let context = path_at(build, build.as_text().or(build.text("context")).unwrap_or("."));
        let file = tree.get(&context.join(build.text("dockerfile").unwrap_or("Dockerfile")));
        // The name of an image that is built says nothing about its content.
        container.image = Image::default();
        let Some(file) = build.get("dockerfile_inline").and_then(Node::as_source).or(file) else { return };
        for (name, value) in build.entries_at("args") {
            let value =
                value.as_text().map(str::to_owned).or_else(|| project.variables.values.get(name).cloned());
            arguments.values.extend(value.map(|value| (name.clone(), value)));
        }
        container.image = Image::built(file, &context, &arguments, build.text("target"), tree);
        file
    } else {
        let is_own = !container.image.release.product.is_known()
            && name.is_some_and(|name| names_the_server(file_name(name)));
        let starts_server = ["command", "entrypoint"]
            .iter()
            .any(|key| service.get(key).is_some_and(|command| command.mentions("server")));
        let nearest =
            service.location.file.ancestors().skip(1).find_map(|folder| tree.get(&folder.join("Dockerfile")));
        if !is_own || !starts_server {
            return;
        }
        let Some(file) = nearest else { return };
        container.image = Image::built(file, folder(&file.file), &arguments, None, tree);
        container.uncertainty = Some("nothing shows that the service's image is built from that Dockerfile");
        file
    };
    container.files.push(TakenFile::new(&dockerfile.file, FileRole::Dockerfile));
}

fn environment(service: &Node, project: &Project, tree: &Tree, container: &mut Container) {
    for item in service.one_or_list("env_file") {
        let variables = &mut container.image.machine.variables;
        match tree.get(&path_at(item, &item.get("path").unwrap_or(item).plain_text())) {
            Some(file) => {
                variables.load(&file.text);
                container.files.push(TakenFile::new(&file.file, FileRole::ContainerVariables));
            }
            None => variables.unset = Unset::Unknown,
        }
    }
    for (name, value) in service.entries_at("environment") {
        let passed = || Source::implied(&value.location, project.variables.interpolate(&format!("${name}")));
        container.set_variable(name, &value.as_source().cloned().unwrap_or_else(passed));
    }
}

fn mounts(service: &Node, project: &Project, tree: &Tree, container: &mut Container) {
    fn target(item: &Node) -> &str {
        item.as_text().map_or(item.text("target"), |text| text.split(':').take(2).last()).unwrap_or_default()
    }
    let mut volumes: Vec<_> = service.list("volumes").iter().collect();
    volumes.sort_by_key(|item| target(item).trim_end_matches('/').len());
    let in_memory = |target: &str| Mount { target: target.into(), is_seen: true, is_lasting: false };
    for item in volumes {
        let source = item.as_text().map_or(item.text("source"), |text| Some(text.split_once(':')?.0));
        container
            .volumes
            .extend(source.filter(|name| !has_gap(name)).map(|name| (name.into(), target(item).into())));
        let declared = source.and_then(|name| project.document.get("volumes")?.get(name));
        let is_tmpfs = declared.is_some_and(|volume| volume.text("driver_opts.type") == Some("tmpfs"));
        let lasting_source = if is_tmpfs { None } else { source };
        match lasting_source {
            None => container.mounts.push(in_memory(target(item))),
            // The user's files are not where an absolute path of the host says.
            Some(path) if path.starts_with(['/', '~']) => {
                container.mount(Some(&path_at(item, &format!("~{path}"))), target(item), tree)
            }
            Some(path) if path.starts_with(['.', '$']) || item.text("type") == Some("bind") => {
                container.mount(Some(&path_at(item, path)), target(item), tree)
            }
            Some(name) => {
                container.mount(None, target(item), tree);
                if is_left_as_created(name, item, service, project, tree) {
                    container
                        .new_volumes
                        .push(Located { value: target(item).into(), location: item.location.clone() });
                }
            }
        }
    }
    let tmpfs = service.one_or_list("tmpfs").iter();
    container.mounts.extend(tmpfs.filter_map(|item| item.as_text()?.split(':').next()).map(in_memory));
    if service.get("volumes_from").is_some() {
        container.mount(None, "/", tree);
    }
    for (key, parent) in [("configs", "/"), ("secrets", "/run/secrets/")] {
        for item in service.list(key) {
            let name = item.get("source").unwrap_or(item).plain_text();
            let target =
                PathBuf::from(parent).join(item.text("target").unwrap_or(&name)).display().to_string();
            let declared = |field| project.document.get(key)?.get(&name)?.get(field);
            match declared("content").and_then(Node::as_source) {
                Some(content) => container.image.machine.files.put(&target, Text::sure(content.clone())),
                None => container.mount(
                    declared("file").map(|file| path_at(file, &file.plain_text())).as_deref(),
                    &target,
                    tree,
                ),
            }
        }
    }
}

/// Whether the engine creates this named volume, and nothing but the service's own command may change its
/// owner.
fn is_left_as_created(name: &str, item: &Node, service: &Node, project: &Project, tree: &Tree) -> bool {
    let declared = project.document.get("volumes").and_then(|volumes| volumes.get(name));
    let is_plain = declared.is_some_and(|volume| {
        ["external", "driver_opts"].iter().all(|key| volume.get(key).is_none())
            && volume.text("driver").is_none_or(|driver| driver == "local")
    });
    let mounts_it = |other: &&Node| {
        let mut items = other.list("volumes").iter();
        other.get("volumes_from").is_some()
            || items.any(|item| {
                item.text("source").or(item.as_text().and_then(|text| text.split(':').next())) == Some(name)
            })
    };
    // With the option `U`, Podman gives the volume to the container's user.
    let is_given_away =
        item.as_text().and_then(|text| text.split(':').nth(2)).is_some_and(|options| options.contains('U'));
    let may_change_owner =
        |source: &Source| source.text.contains("chown") || source.text.contains("chmod 777");
    is_plain
        && !is_given_away
        && project.services().filter(mounts_it).all(|other| std::ptr::eq(other, service))
        && !tree.below(folder(&project.files[0])).any(may_change_owner)
}

fn supervision(service: &Node, is_swarm: bool, container: &mut Container) {
    container.set_replicas(service.at("deploy.replicas").or(service.get("scale")));
    if service.text("deploy.mode") == Some("global") {
        container.replicas = Fact::Unknown;
    }
    let restart = if is_swarm { None } else { service.get("restart") };
    let written = service.at("deploy.restart_policy.condition").or(restart);
    let policy = written.and_then(Node::as_text).unwrap_or(if is_swarm { "any" } else { "no" });
    let restarts =
        Fact::Read(!matches!(policy, "no" | "none" | "false"), written.unwrap_or(service).location.clone());
    container.restarts = match written {
        _ if has_gap(policy) => Fact::Unknown,
        None if !is_swarm
            && service.at("deploy.replicas").or(service.at("deploy.restart_policy")).is_some() =>
        {
            restarts.made_uncertain("Swarm would restart it")
        }
        _ => restarts,
    };
    container.has_memlock_limit = service.at("ulimits.memlock").is_some();
    let process = &mut container.process;
    process.supervisor.restart = container.restarts.known().map(|restarts| {
        let attempts =
            policy.strip_prefix("on-failure:").or(service.text("deploy.restart_policy.max_attempts"));
        let attempts = attempts.and_then(|text| text.parse::<u32>().ok()).filter(|attempts| *attempts > 0);
        let of_swarm =
            service.text("deploy.restart_policy.delay").and_then(duration).unwrap_or(Span::from_secs(5));
        RestartPolicy {
            name: format!("`restart: {policy}`"),
            delay: if is_swarm { of_swarm } else { Span::from_ms(100) },
            max_delay: if is_swarm { None } else { Some(Span::from_secs(60)) },
            starts: if *restarts { attempts.map(|attempts| attempts.saturating_add(1)) } else { Some(1) },
            within: None,
        }
    });
    process.supervisor.open_files =
        service.number("ulimits.nofile").or(service.number("ulimits.nofile.hard"));
    process.supervisor.stops_by_kill = service.text("stop_signal") == Some("SIGKILL");
    let in_memory = service.get("tmpfs").map(Node::plain_text).unwrap_or_default();
    process.supervisor.emptied =
        in_memory.split_whitespace().filter_map(|mount| mount.split(':').next()).map(str::to_owned).collect();
    process.may_lack_mlock = !service.mentions("IPC_LOCK") && !service.is_on("privileged");
    // Only Swarm restarts an unhealthy container.
    let unfollowed = ["mem_limit", "deploy.resources.limits.memory", "pids_limit", "read_only", "post_start"];
    for key in unfollowed.into_iter().chain(is_swarm.then_some("healthcheck")) {
        if let Some(written) = service.at(key) {
            process.skip(&written.location, key);
        }
    }
    if matches!(policy, "always" | "unless-stopped" | "any") {
        container.trigger = Trigger::Supervised;
    }
}
