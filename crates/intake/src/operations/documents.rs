//! Schedules, roles and commands in YAML and JSON: CronJobs, Ansible's tasks, workflows, snapshot agents and sidecars.

use super::api_objects::add_role;
use super::backup::Job;
use super::calendar::{self, Calendar};
use super::{crontab, script, systemd};
use crate::yaml_tree::Node;
use crate::{Operations, Source};

/// Images of sidecars that unseal with shares.
const UNSEALERS: [&str; 4] = ["unseal", "bank-vaults", "vault-init", "vault-initializer"];

pub(crate) fn read_document(document: &Node, operations: &mut Operations) -> Option<&'static str> {
    let scheduled = workflow(document, operations).or_else(|| snapshot_agent(document, operations));
    let role = role(document, operations);
    scheduled.or(role).or(walk("", document, operations))
}

/// The values of an official chart, after they are merged.
pub(crate) fn read_chart_values(values: &Node, operations: &mut Operations) {
    if let Some(agent) = values.get("snapshotAgent").filter(|agent| agent.is_on("enabled")) {
        let calendar = Calendar::from_cron(agent.text("schedule").unwrap_or("*/15 * * * *"));
        Job::OfStore.record_runs(calendar.as_slice(), agent.place_of("schedule"), operations);
        operations.notes.copies_backups = true;
    }
    walk("", values, operations);
}

fn walk(key: &str, node: &Node, operations: &mut Operations) -> Option<&'static str> {
    if key == "postStart" && node.words().contains("unseal") {
        operations.unseals_by_script = Some(node.place.clone());
    }
    if let Some(text) = node.as_source() {
        let scheduled = crontab::read(text, operations);
        let is_prose = matches!(key, "name" | "description" | "summary" | "msg");
        let commands = if is_prose { None } else { script::read(text, operations) };
        return scheduled.or(systemd::read(text, operations)).or(commands);
    }
    let mut taken = match key {
        "cron" | "ansible.builtin.cron" => ansible_cron(node, operations),
        _ => scheduled(key, node, operations),
    };
    let image = node.text("image").unwrap_or_default();
    if UNSEALERS.iter().any(|name| image.contains(name)) {
        operations.unseals_by_script = Some(node.place_of("image"));
        taken = taken.or(Some("sidecar that unseals"));
    }
    let commands = container(node);
    taken = taken.or(commands.as_ref().and_then(|commands| script::read(commands, operations)));
    // A list of single words is one command.
    if node.items().len() > 2
        && node.items().iter().all(|it| it.as_text().is_some_and(|it| !it.contains(' ')))
    {
        let source = node.items()[0].as_source().map(|first| Source { text: node.words(), ..first.clone() });
        return script::read(&source?, operations);
    }
    let entries = node.entries().iter().map(|(key, child)| (key.as_str(), child));
    for (key, child) in entries.chain(node.items().iter().map(|item| (key, item))) {
        if commands.is_none() || !matches!(key, "command" | "args") {
            taken = taken.or(walk(key, child, operations));
        }
    }
    taken
}

/// The command of a container that takes a snapshot, after its variables.
fn container(node: &Node) -> Option<Source> {
    let parts: Vec<_> = ["command", "args"].iter().filter_map(|key| node.get(key)).collect();
    let command = parts.iter().map(|part| part.words()).collect::<Vec<_>>().join(" ");
    if node.get("image").is_none() || !command.contains("snapshot save") {
        return None;
    }
    let variable = |it: &Node| Some(format!("{}={}\n", it.text("name")?, it.text("value")?));
    let text = node.list("env").iter().filter_map(variable).chain([command]).collect();
    let place = &parts.last()?.place;
    Some(Source { file: place.file.clone(), first_line: place.line, indent: 0, text, is_editable: false })
}

/// A CronJob, or values with a `schedule` under a name such as `backup`.
fn scheduled(key: &str, node: &Node, operations: &mut Operations) -> Option<&'static str> {
    let is_object = node.get("kind").is_some();
    let spec = if is_object { node.get("spec")? } else { Some(node).filter(|_| key != "spec")? };
    let calendar = Calendar::from_cron(spec.text("schedule")?)?;
    let name = Job::from_text(node.text("metadata.name").unwrap_or(key));
    let takes_snapshot =
        ["snapshot save", "raft/snapshot", "snapshot-agent"].iter().any(|it| spec.words().contains(it));
    // A cluster has the backups of many applications, so a job must name the store.
    let is_ours = [node.get("metadata"), Some(spec)]
        .iter()
        .flatten()
        .any(|it| it.mentions("vault") || it.mentions("bao"));
    let job = if takes_snapshot { Job::OfStore } else { name.filter(|_| is_ours || !is_object)? };
    operations.notes.copies_backups |=
        ["s3", "gs://", "azure", "restic", "rclone"].iter().any(|it| spec.mentions(it));
    if spec.flag("enabled") == Some(false) {
        return None;
    }
    if spec.is_on("suspend") {
        return Job::OfStore.record_stopped(spec.place_of("suspend"), operations);
    }
    job.record_runs(&[calendar], spec.place_of("schedule"), operations)
}

fn ansible_cron(task: &Node, operations: &mut Operations) -> Option<&'static str> {
    let job = Job::from_text(task.text("job")?).or_else(|| Job::from_text(task.text("name")?))?;
    if task.is_on("disabled") || task.text("state") == Some("absent") {
        return job.record_stopped(task.place.clone(), operations);
    }
    let fields = ["minute", "hour", "day", "month", "weekday"].map(|key| task.text(key).unwrap_or("*"));
    let schedule = task.text("special_time").map_or_else(|| fields.join(" "), |word| format!("@{word}"));
    job.record_runs(&[Calendar::from_cron(&schedule)?], task.place.clone(), operations)
}

/// A workflow of GitHub.
fn workflow(document: &Node, operations: &mut Operations) -> Option<&'static str> {
    let schedules = document.list("on.schedule");
    let place = schedules.first()?.place.clone();
    let calendars: Vec<_> = schedules.iter().filter_map(|it| Calendar::from_cron(it.text("cron")?)).collect();
    let job =
        Job::from_text(&document.get("jobs")?.words()).or_else(|| Job::from_text(document.text("name")?))?;
    job.record_runs(&calendars, place, operations)
}

/// The configuration of a snapshot agent, or the body of a request to `snapshot-auto`.
fn snapshot_agent(document: &Node, operations: &mut Operations) -> Option<&'static str> {
    let own = || {
        document.get("frequency").or(document.get("interval")).filter(|_| document.get("retain").is_some())
    };
    let interval = document
        .at("snapshots.frequency")
        .or(document.at("snapshot_agent.snapshot.interval"))
        .or_else(own)?;
    Some(Job::OfStore.record(calendar::duration(interval.as_text()?)?, interval.place.clone(), operations))
}

/// The body of a request that writes a role. Without a name in it, the file has the role's.
fn role(document: &Node, operations: &mut Operations) -> Option<&'static str> {
    let file = &document.place.file;
    let has_own = ["secret_id_ttl", "secret_id_num_uses", "bind_secret_id"]
        .iter()
        .any(|key| document.get(key).is_some());
    let is_role =
        has_own || document.get("token_ttl").is_some() && file.to_string_lossy().contains("approle");
    // The response that carries a secret ID has some of the same keys.
    if !is_role || document.get("secret_id").is_some() {
        return None;
    }
    let name = document.text("role_name").or(document.text("name")).or(file.file_stem()?.to_str())?;
    Some(add_role(name, |key| document.text(key), document.place.clone(), operations))
}
