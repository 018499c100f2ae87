//! The containers that work on a cluster: Agents, unsealers, set-up and backup jobs, and Prometheus.

use super::container::Container;
use super::server::ContainerServer;
use crate::intake::deployed::Deployed;
use crate::intake::deployers::hosts::{self, started::Started};
use crate::intake::operation_notes::Uncertainty;
use crate::intake::operations::{self, Mode, Trigger, mode};
use crate::intake::shell::{Command, Shell, is_script, option, stem};
use crate::intake::{Fact, Located, Source, rules, yaml_tree};

/// What a container does is a guess unless it has the address of a server.
pub fn add(container: &Container, members: &[&ContainerServer], deployed: &mut Deployed) {
    let run = container.run();
    if container.is_of("prometheus") {
        return deployed.installed.extend(monitoring_files(&run).into_iter().cloned());
    }
    let client = run.commands.iter().find(|command| mode(command) == Some(Mode::Client));
    if let Some(command) = client {
        let paths = Started::of(Some(command), &run).paths;
        let files =
            run.files.placed.iter().filter(|(file, _)| paths.iter().any(|path| file.starts_with(path)));
        deployed.installed.extend(files.map(|(_, text)| text.source.clone()));
        if let Fact::Read(value, location) = container.restarts.clone()
            && !command.mentions("exit-after-auth")
            && !run
                .files
                .placed
                .values()
                .any(|text| text.source.text.replace(' ', "").contains("exit_after_auth=true"))
        {
            let known = deployed.operations.restarts_clients.take().into_iter();
            deployed.operations.restarts_clients =
                known.chain([Located { value, location }]).min_by_key(|restarts| restarts.value);
        }
        return;
    }
    let words =
        run.commands.iter().flat_map(|command| command.words.iter().chain(command.environment.values()));
    let hosts = words.chain(run.variables.values.values()).flat_map(|word| word.split("://").skip(1));
    let hosts: Vec<_> = hosts.filter_map(|rest| rest.split('/').next()).collect();
    let named = members.iter().filter(|server| hosts.iter().any(|host| server.container.is_named_in(host)));
    let unseals = run.commands.iter().any(|command| command.mentions("unseal"));
    let uncertainty = match named.count() {
        0 => Some("that container has the address of none of the servers"),
        count if unseals && count < members.len() => Some("that container does not name every server"),
        _ => None,
    };
    let uncertainty =
        uncertainty.or((!container.replicas.is_known()).then_some("that container may not run"));
    let stays_down = container.restarts.value() == Some(&false)
        && run.commands.iter().any(|command| command.repeats || is_cron(command));
    let uncertainty =
        uncertainty.or(stays_down.then_some("nothing starts that container again after a reboot"));
    if !run.commands.iter().any(|command| mode(command).is_some()) {
        let first_job = deployed.operations.notes.backups.len();
        add_run(container, &run, container.trigger, uncertainty, deployed);
        for file in deployed.operations.notes.backups[first_job..].iter_mut().flat_map(|job| &mut job.file) {
            if let Some(path) =
                members.iter().find_map(|server| container.path_in(server.container, &file.value))
            {
                file.value = path;
            }
        }
    }
}

/// Adds what a container runs, and its crontabs if it runs cron.
pub fn add_run(
    container: &Container,
    run: &Shell,
    trigger: Trigger,
    uncertainty: Uncertainty,
    deployed: &mut Deployed,
) {
    let uncertainty = uncertainty.or(container.uncertainty);
    let trigger = Located { value: trigger, location: container.location.clone() };
    let first_job = deployed.operations.notes.backups.len();
    for file in
        operations::read_container(run, &container.image.name, trigger, uncertainty, &mut deployed.operations)
    {
        deployed.take_if_new(&file.path, file.taken_for);
    }
    for job in &mut deployed.operations.notes.backups[first_job..] {
        job.is_in_container = true;
        let Some(file) = &job.file else { continue };
        if !container.mounts.iter().any(|mount| mount.is_lasting && file.value.starts_with(&mount.target)) {
            job.uncertainty =
                Some("the job writes to no lasting volume, and no command was seen to copy the file");
        }
    }
    if run.commands.iter().any(is_cron) {
        let mut machine = run.clone();
        machine.files.placed.retain(|path, text| {
            path.to_string_lossy().contains("cron") || is_script(stem(path), &text.source.text)
        });
        let first = deployed.operations.notes.destinations.len();
        hosts::install(&machine, deployed);
        deployed.operations.notes.destinations[first..]
            .iter_mut()
            .for_each(|file| file.uncertainty = file.uncertainty.or(uncertainty));
    }
}

fn is_cron(command: &Command) -> bool {
    matches!(command.program(), "cron" | "crond" | "supercronic")
}

/// The files that the `rule_files` of Prometheus name, if it has an Alertmanager, and then its configuration.
fn monitoring_files<'m>(machine: &'m Shell) -> Vec<&'m Source> {
    let given = machine.commands.iter().find_map(|command| option(&command.words, "--config.file"));
    let path = machine.files.absolute(given.unwrap_or("/etc/prometheus/prometheus.yml"));
    let documents = machine.files.placed.get(&path).and_then(|text| yaml_tree::documents(&text.source).ok());
    let alerting =
        documents.iter().flatten().filter(|document| document.at("alerting.alertmanagers").is_some());
    let patterns = alerting.flat_map(|document| document.list("rule_files"));
    let patterns: Vec<_> =
        patterns.map(|pattern| path.with_file_name(pattern.plain_text()).display().to_string()).collect();
    let is_named = |file: &str| {
        patterns.iter().any(|pattern| {
            pattern
                .split_once('*')
                .map_or(file == pattern, |(start, end)| file.starts_with(start) && file.ends_with(end))
        })
    };
    let named = machine.files.placed.iter().filter(|(file, _)| is_named(&file.to_string_lossy()));
    let mut files: Vec<_> =
        named.map(|(_, text)| &text.source).filter(|source| rules::is_rule_file(source)).collect();
    if !files.is_empty() {
        files.extend(machine.files.placed.get(&path).map(|text| &text.source));
    }
    files
}
