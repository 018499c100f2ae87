//! Terraform's resources for audit devices, roles, scheduled backups and the parameters of PostgreSQL.

use super::api_objects::{add_audit_device, add_role, note_token_ttl};
use super::backup::{ONLY_NAMED, is_named_like_one};
use super::calendar::{TURNED_OFF, cron_schedule, duration};
use super::reader::Reader;
use super::{autopilot, documents, postgres};
use crate::intake::address::names_the_server;
use crate::intake::operation_notes::{BackupJob, Schedule, Subject, Uncertainty};
use crate::intake::platform::{ENGINES, of_arguments};
use crate::intake::shell::Shell;
use crate::intake::terraform::{self, Resource, Stack, Value, objects};
use crate::intake::{FileRole, Located, Operations, Source, Tree};
use std::collections::{BTreeMap, BTreeSet};

const UNDECIDED: &str = "the files do not decide every value on which that resource depends";

/// Adds what the root module that deploys the cluster says.
pub(crate) fn read_resources(stack: &Stack, uncertainty: Uncertainty, operations: &mut Operations) {
    read(stack, &mut Reader { uncertainty, ..Reader::new(Shell::default(), operations) });
}

/// Adds what the root modules among these files say, which deploy no server themselves.
pub(super) fn read_loose(loose: &[Source], tree: &Tree, reader: &mut Reader) {
    for job in loose.iter().filter_map(|source| snapshot_agent(source, tree)) {
        reader.add_backup(job);
    }
    let may_tell = |source: &Source| {
        ["resource \"", "module \"", "\"terraform_version\""].iter().any(|mark| source.text.contains(mark))
            && ["vault", "bao"].iter().any(|name| source.text.contains(name))
    };
    if !loose.iter().any(may_tell) {
        return;
    }
    let paths: BTreeSet<_> = loose.iter().map(|source| &source.file).collect();
    let has_all_files = |stack: &Stack| stack.files.iter().all(|file| paths.contains(file));
    let mut roots = BTreeMap::<_, Vec<Stack>>::new();
    for stack in terraform::stacks(tree).into_iter().filter(|stack| !stack.is_example) {
        let entry = stack.entry.clone().or_else(|| Some(stack.modules.first()?.entry.clone()));
        if let Some(entry) = entry.filter(|entry| paths.contains(&entry.file)) {
            roots.entry(entry).or_default().push(stack);
        }
    }
    for environments in roots.values() {
        let fitting: Vec<_> = environments.iter().filter(|stack| has_all_files(stack)).collect();
        let stack = fitting.first().copied().unwrap_or(&environments[0]);
        let uncertainty = if fitting.len() != 1 {
            Some("nothing shows which variables it gets for this cluster")
        } else {
            None
        };
        reader.read_uncertain(uncertainty, |reader| read(stack, reader));
        for object in stack.resources.iter().flat_map(objects::of_resource) {
            documents::read_loose(&object, reader);
        }
        let only_configures =
            |resource: &Resource| resource.kind.trim_start_matches("data.").starts_with("vault_");
        let (of_cluster, others): (Vec<_>, Vec<_>) =
            stack.resources.iter().partition(|resource| only_configures(resource));
        for file in stack.files.iter().filter(|file| !of_cluster.is_empty() && paths.contains(file)) {
            if others.iter().all(|other| other.location.file != *file) {
                reader.take(file, FileRole::Terraform);
            }
        }
    }
}

fn read(stack: &Stack, reader: &mut Reader) {
    let had_devices = reader.operations.audit_devices.clone();
    for resource in &stack.resources {
        let is_undecided = !stack.skipped.is_empty()
            || resource.uncertainty().or(resource.values.any_uncertainty()).is_some();
        let elsewhere =
            resource.values.get("provider").map(|_| "its provider may be that of another cluster");
        reader.read_uncertain(is_undecided.then_some(UNDECIDED).or(elsewhere), |reader| {
            if reader.uncertainty.is_none() {
                super::access::read_resource(resource, &mut reader.operations.notes.access);
                let found = of_arguments(
                    &ENGINES,
                    &resource.values,
                    "max_versions delete_version_after deletion_allowed generate_lease",
                );
                reader.operations.details.observations.extend(found.into_iter().flatten());
            }
            let is_autopilot = resource.kind == "vault_raft_autopilot" && reader.uncertainty.is_none();
            let taken_for = if is_autopilot {
                autopilot::read_resource(resource, reader.operations)
            } else {
                of_api(resource, reader)
            };
            if let Some(taken_for) = taken_for {
                reader.take(&resource.location.file, taken_for);
            }
            if let Some(job) = backup(resource) {
                reader.add_backup(job);
            }
        });
    }
    if had_devices.is_some() && had_devices != reader.operations.audit_devices {
        reader.operations.notes.audit_uncertainty =
            Some("several tools enable devices, which may be the same ones");
    }
    if reader.uncertainty.is_none() {
        super::node_pools::read(stack, reader.operations);
        super::cloud_stores::read(stack, &mut reader.operations.notes.recovery);
    }
    database(stack, reader);
}

fn of_api(Resource { kind, name, values, location, .. }: &Resource, reader: &mut Reader) -> Option<FileRole> {
    let kind = kind.strip_prefix("vault_")?;
    let keys = values.entries()?.keys();
    let options: BTreeMap<_, _> =
        keys.filter_map(|key| Some((key.as_str(), values.get(key)?.written()))).collect();
    let option = |key: &str| options.get(key).map(String::as_str);
    let operations = &mut *reader.operations;
    match kind {
        "audit" => {
            let file = values.get("options.file_path").or(values.get("options.path"));
            let has_gap =
                values.text_at("type").is_none() || file.as_ref().is_some_and(|file| file.text().is_none());
            let notes = &mut operations.notes;
            notes.audit_uncertainty =
                notes.audit_uncertainty.or(reader.uncertainty).or(has_gap.then_some(UNDECIDED));
            // The instances of one block have one place, and are several devices all the same.
            let mut alone = Operations::default();
            let file = file.and_then(|file| file.text());
            let taken_for = add_audit_device(option("type")?, file.as_deref(), location.clone(), &mut alone)?;
            operations.audit_devices.get_or_insert_default().extend(alone.audit_devices?);
            Some(taken_for)
        }
        "approle_auth_backend_role" => {
            let name = values.text_at("role_name").unwrap_or_else(|| name.clone());
            Some(add_role(&name, option, location.clone(), operations))
        }
        _ if kind.ends_with("_auth_backend_role") => note_token_ttl(option, location.clone(), operations),
        _ => {
            let ttl = values.get("tune.default_lease_ttl").or(values.get("tune.max_lease_ttl"));
            operations.details.token_ttls.is_tuned |= ttl.is_some();
            None
        }
    }
}

fn backup(Resource { kind, name, values, location, .. }: &Resource) -> Option<BackupJob> {
    let placed = |value| Located { value, location: location.clone() };
    if kind == "vault_raft_snapshot_agent_config" {
        let interval = values.text_at("interval_seconds").and_then(|seconds| duration(&seconds));
        let schedule = interval.filter(|span| !span.0.is_zero()).map_or(Schedule::Unknown, Schedule::Every);
        return Some(BackupJob::new(Subject::Snapshots, placed(schedule), None));
    }
    if !is_named_like_one(name) {
        return None;
    }
    let cron = values.text_at("cron").or(values.text_at("schedule"))?;
    let is = |key, wanted: bool| values.get(key).and_then(|flag| flag.parsed()) == Some(wanted);
    let schedule = if is("active", false) || is("paused", true) { TURNED_OFF } else { cron_schedule(&cron) };
    Some(BackupJob::new(Subject::Named, placed(schedule), Some(ONLY_NAMED)))
}

/// The configuration of Consul's snapshot agent, where it is written in HCL.
fn snapshot_agent(source: &Source, tree: &Tree) -> Option<BackupJob> {
    let body = source.text.contains("snapshot_agent {").then(|| terraform::plain_body(source, tree))??;
    let interval = body.get("snapshot_agent.snapshot.interval")?;
    let value = Schedule::Every(duration(&interval.text()?).filter(|span| !span.0.is_zero())?);
    let schedule = Located { value, location: interval.location.as_deref()?.clone() };
    Some(BackupJob::new(Subject::Storage("consul"), schedule, Some("nothing shows that it is used")))
}

/// Only a database that is named after the server counts.
fn database(stack: &Stack, reader: &mut Reader) {
    for Resource { kind, address, values, location, .. } in &stack.resources {
        let parameters = match kind.as_str() {
            "aws_db_parameter_group" | "aws_rds_cluster_parameter_group" => values.all("parameter"),
            "google_sql_database_instance" => values.all("settings.database_flags"),
            "azurerm_postgresql_flexible_server_configuration" => vec![values.clone()],
            _ => continue,
        };
        let line = |parameter: &Value| {
            Some(format!("{} = {}\n", parameter.text_at("name")?, parameter.text_at("value")?))
        };
        if names_the_server(&format!("{address} {}", values.text_at("name").unwrap_or_default()))
            && let Some(text) = parameters.iter().map(line).collect()
        {
            reader.operations.notes.is_database_guessed = true;
            postgres::read(&Source::implied(location, text), reader);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::{facts, read_all};
    use crate::intake::{Backup, Operations, Tree};
    use vaultquake_model::Span;

    /// `;` ends a line.
    fn read(text: &str) -> Operations {
        let tree = Tree::of(&[("a.tf", &text.replace(';', "\n"))]);
        let mut operations = Operations::default();
        read_all(&[], &tree.sources().cloned().collect::<Vec<_>>(), &tree, &mut operations);
        operations
    }

    #[test]
    fn only_the_devices_that_are_created_count() {
        let device = |name, count| {
            format!(r#"resource "vault_audit" "{name}" {{; count = {count}; type = "syslog"; }};"#)
        };
        let known = |more: &str| facts(&read(&(device("a", "1") + more)), "raft").audit.known().map(Vec::len);
        let switched = device("b", "var.second ? 1 : 0");
        assert_eq!(known(&device("b", "2")), Some(3));
        assert_eq!(known(&format!("/*;{}*/", device("b", "1"))), Some(1));
        assert_eq!(known(&format!("{switched}variable \"second\" {{ default = false }}")), Some(1));
        assert_eq!(known(&format!("{switched}variable \"second\" {{}}")), None);
    }

    #[test]
    fn roles_schedules_and_parameters_are_evaluated() {
        let operations = read(
            r#"resource "vault_approle_auth_backend_role" "a" {; for_each = { shop = 20 }
                 role_name = each.key; token_ttl = each.value * 60; secret_id_num_uses = 1; }
               resource "aws_db_parameter_group" "vault" {
                 parameter {; name = "synchronous_commit"; value = "off"; }; }"#,
        );
        let role = &operations.roles[0];
        assert_eq!(role.name, "shop");
        assert!(role.token_ttl == Some(Span::from_secs(1200)) && role.secret_id_num_uses == Some(1));
        assert!(!operations.synchronous_commit.unwrap().value);
        let agent = read("snapshot_agent {; snapshot { interval = \"1h\" }; }");
        assert_eq!(facts(&agent, "consul").backup.value(), Some(&Backup::Every(Span::from_secs(3600))));
        for text in [
            r#"resource "vault_raft_snapshot_agent_config" "a" { interval_seconds = 24 * 3600 }"#,
            r#"resource "gitlab_pipeline_schedule" "vault_backup" { cron = "0 1 * * *" }"#,
        ] {
            let daily = Backup::Every(Span::from_secs(24 * 3600));
            assert_eq!(facts(&read(text), "raft").backup.value(), Some(&daily), "{text}");
        }
    }
}
