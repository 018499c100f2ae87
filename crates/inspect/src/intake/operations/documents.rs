//! Schedules, roles and commands in YAML and JSON: pods and CronJobs, workflows, Ansible's tasks and snapshot
//! agents.

use super::api_objects::add_role;
use super::backup::{self, ONLY_NAMED, is_named_like_one};
use super::calendar::{self, Calendar, TURNED_OFF, cron_schedule, duration};
use super::reader::{Reader, Trigger};
use super::unit::Unit;
use super::{crontab, systemd};
use crate::intake::address::names_the_server;
use crate::intake::operation_notes::{BackupJob, Schedule, Subject};
use crate::intake::shell::{Command, Shell, UNKNOWN, Unset, has_gap};
use crate::intake::yaml_tree::Node;
use crate::intake::{FileRole, Located, Operations, Source, SourceLocation, release};
use std::path::Path;

/// A CronJob, a Job or a workload that refers to the cluster.
pub(crate) fn read_document(object: &Node, operations: &mut Operations) -> Option<FileRole> {
    let mut reader = Reader::new(Shell::default(), operations);
    workload(object, &mut reader);
    reader.taken.first().map(|file| file.taken_for)
}

/// A document to which nothing refers.
pub(super) fn read_loose(document: &Node, reader: &mut Reader) {
    role(document, reader);
    if document.get("kind").is_some() {
        if names_the_server(&document.plain_text()) {
            reader.read_uncertain(Some("nothing shows that it is applied for this cluster"), |reader| {
                workload(document, reader)
            });
        }
    } else if document.get("jobs").is_some() {
        workflow(document, reader);
    } else {
        reader.read_uncertain(Some("nothing shows that it is used"), |reader| {
            snapshot_agent(document, reader);
            tasks("", document, reader);
        });
    }
}

fn workload(object: &Node, reader: &mut Reader) {
    let paths = ["spec.jobTemplate.spec.template.spec", "spec.template.spec", "spec"];
    let pod = paths.iter().find_map(|path| object.at(path)).unwrap_or(object);
    let trigger = match object.text("spec.schedule") {
        _ if object.is_on("spec.suspend") => Trigger::Scheduled(TURNED_OFF),
        _ if object.text("spec.suspend").is_some_and(has_gap) => Trigger::Scheduled(Schedule::Unknown),
        Some(schedule) => Trigger::Scheduled(cron_schedule(schedule)),
        None if object.text("spec.replicas") == Some("0") => Trigger::ByHand,
        None if object.text("kind") == Some("Job")
            || matches!(pod.text("restartPolicy"), Some("Never" | "OnFailure")) =>
        {
            Trigger::Once
        }
        None => Trigger::Supervised,
    };
    let location =
        object.location_of(if object.is_on("spec.suspend") { "spec.suspend" } else { "spec.schedule" });
    let first_job = reader.operations.notes.backups.len();
    let mut commands = Vec::new();
    for spec in pod.list("initContainers") {
        let is_once = trigger == Trigger::Supervised && spec.text("restartPolicy").is_none();
        commands.extend(container(spec, if is_once { Trigger::Once } else { trigger }, &location, reader));
    }
    for spec in pod.list("containers") {
        commands.extend(container(spec, trigger, &location, reader));
    }
    // Another container may pass the file on.
    let has_several = pod.list("initContainers").len() + pod.list("containers").len() > 1;
    let jobs = &mut reader.operations.notes.backups[first_job..];
    let is_only = jobs.len() == 1;
    for job in jobs.iter_mut() {
        job.is_in_container = true;
        if has_several
            && is_only
            && let Some(whole) =
                commands.iter().find_map(|command| backup::job(command, &commands, job.schedule.clone()))
        {
            *job = BackupJob { uncertainty: job.uncertainty, is_in_container: true, ..whole };
        }
        if has_several {
            job.file = None;
        }
        let may_send =
            pod.list("containers").iter().any(|container| container.get("command").is_none() && has_several)
                || pod.list("volumes").iter().any(|volume| volume.get("csi").or(volume.get("nfs")).is_some());
        if may_send {
            job.never_sent = None;
        }
        job.flaws.no_deadline = can_hang(object, pod);
        if job.file.as_ref().is_some_and(|file| !is_kept(&file.value, pod)) {
            job.uncertainty =
                Some("the job writes to no lasting volume, and no command was seen to copy the file");
        }
    }
    let is_opaque = pod
        .list("containers")
        .iter()
        .all(|container| container.get("command").or(container.get("args")).is_none());
    if let Trigger::Scheduled(value) = trigger
        && jobs.is_empty()
        && is_opaque
        && object.text("metadata.name").is_some_and(is_named_like_one)
    {
        reader.add_backup(BackupJob::new(Subject::Named, Located { value, location }, Some(ONLY_NAMED)));
    }
}

fn can_hang(job: &Node, pod: &Node) -> Option<SourceLocation> {
    let deadline = job.at("spec.jobTemplate.spec.activeDeadlineSeconds").or(pod.get("activeDeadlineSeconds"));
    if job.text("spec.concurrencyPolicy")? == "Forbid" && deadline.is_none() {
        Some(job.location_of("spec.concurrencyPolicy"))
    } else {
        None
    }
}

fn volume<'p>(mount: &Node, pod: &'p Node) -> Option<&'p Node> {
    pod.list("volumes").iter().find(|volume| volume.text("name") == mount.text("name"))
}

/// Whether a file outlives its pod.
fn is_kept(file: &Path, pod: &Node) -> bool {
    let mounts = pod.list("containers").iter().flat_map(|container| container.list("volumeMounts"));
    let mut mounts = mounts.filter(|mount| {
        file.is_relative() || mount.text("mountPath").is_some_and(|path| file.starts_with(path))
    });
    mounts.any(|mount| volume(mount, pod).is_some_and(|volume| volume.get("emptyDir").is_none()))
}

fn container(node: &Node, trigger: Trigger, location: &SourceLocation, reader: &mut Reader) -> Vec<Command> {
    let mut machine = reader.machine.clone();
    if node.get("envFrom").is_some() {
        machine.variables.unset = Unset::Unknown;
    }
    for variable in node.list("env") {
        machine
            .variables
            .set(variable.text("name").unwrap_or_default(), variable.text("value").unwrap_or(UNKNOWN));
    }
    let image = node.text("image").unwrap_or_default();
    if let Some(hook) = node.at("lifecycle.postStart.exec.command") {
        let trigger = if release::of_image(image).is_some() { Trigger::WithServer } else { Trigger::Once };
        reader.record(&started(machine.clone(), hook.items().iter()), trigger, &hook.location);
    }
    let run = started(machine, node.list("command").iter().chain(node.list("args")));
    let location = if matches!(trigger, Trigger::Scheduled(_)) { location } else { &node.location };
    reader.record_container(&run, image, trigger, location);
    run.commands
}

fn started<'m, 'n>(mut machine: Shell<'m>, command: impl Iterator<Item = &'n Node>) -> Shell<'m> {
    let sources: Vec<&Source> = command.filter_map(Node::as_source).collect();
    if let Some(last) = sources.last() {
        machine
            .start(&sources.iter().map(|source| source.text.clone()).collect::<Vec<_>>(), &last.location(1));
    }
    machine
}

/// A workflow of GitHub.
fn workflow(document: &Node, reader: &mut Reader) {
    let schedules = document.list("on.schedule");
    let calendars: Vec<_> =
        schedules.iter().filter_map(|schedule| Calendar::from_cron(schedule.text("cron")?)).collect();
    if !calendars.is_empty() {
        for job in document.get("jobs").into_iter().flat_map(Node::children) {
            let mut run = reader.machine.clone();
            for step in job.list("steps").iter().chain([job]) {
                step.get("run").and_then(Node::as_source).into_iter().for_each(|script| run.run(script));
            }
            let first_job = reader.operations.notes.backups.len();
            reader.read_uncertain(Some("nothing shows which cluster the workflow reaches"), |reader| {
                reader.record(
                    &run,
                    Trigger::Scheduled(calendar::schedule(&calendars)),
                    &schedules[0].location,
                );
            });
            // An action may pass the file on.
            reader.operations.notes.backups[first_job..]
                .iter_mut()
                .for_each(|job| (job.file, job.never_sent) = (None, None));
        }
    }
}

/// Tasks of Ansible and of cloud-init.
fn tasks(key: &str, node: &Node, reader: &mut Reader) {
    match (key.trim_start_matches("ansible.builtin."), node.as_source()) {
        ("cron", None) => {
            let fields =
                ["minute", "hour", "day", "month", "weekday"].map(|key| node.text(key).unwrap_or("*"));
            let schedule =
                node.text("special_time").map_or_else(|| fields.join(" "), |word| format!("@{word}"));
            let mark = if node.is_on("disabled") || node.text("state") == Some("absent") { "#" } else { "" };
            let line = format!("{mark}{schedule} root {}", node.text("job").unwrap_or_default());
            crontab::read(&Source::implied(&node.location, line), Path::new("crontab"), reader);
        }
        ("content", Some(text)) => {
            crontab::read(text, &text.file, reader);
            systemd::read(Unit::parse(text, &text.file, None).as_slice(), reader);
        }
        ("shell" | "command" | "cmd" | "runcmd" | "script", Some(script)) => {
            let mut run = reader.machine.clone();
            run.run(script);
            reader.record(&run, Trigger::ByHand, &node.location);
        }
        _ => {
            node.entries().iter().for_each(|(key, child)| tasks(key, child, reader));
            node.items().iter().for_each(|item| tasks(key, item, reader));
        }
    }
}

/// The configuration of a snapshot agent, or the body of a request to `snapshot-auto`.
fn snapshot_agent(document: &Node, reader: &mut Reader) {
    let plain = if document.get("retain").is_some() {
        document.get("frequency").or(document.get("interval"))
    } else {
        None
    };
    let of_raft = document.at("snapshots.frequency").or(plain);
    for (storage, interval) in
        [("raft", of_raft), ("consul", document.at("snapshot_agent.snapshot.interval"))]
    {
        if let Some(node) = interval
            && let Some(interval) = node.as_text().and_then(duration)
        {
            let schedule = Located { value: Schedule::Every(interval), location: node.location.clone() };
            reader.add_backup(BackupJob::new(Subject::Storage(storage), schedule, None));
        }
    }
}

/// The body of a request that writes a role. Without a name in it, the file has the role's.
fn role(document: &Node, reader: &mut Reader) {
    let file = &document.location.file;
    let has_own = ["secret_id_ttl", "secret_id_num_uses", "bind_secret_id"]
        .iter()
        .any(|key| document.get(key).is_some());
    let is_role =
        has_own || document.get("token_ttl").is_some() && file.to_string_lossy().contains("approle");
    let name = document.text("role_name").or(document.text("name")).or_else(|| file.file_stem()?.to_str());
    // The response that carries a secret ID has some of the same keys.
    if let Some(name) = name
        && is_role
        && document.get("secret_id").is_none()
    {
        let taken_for =
            add_role(name, |key| document.text(key), document.location.clone(), reader.operations);
        reader.take(file, taken_for);
    }
}
