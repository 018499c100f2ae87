//! Terraform's resources for audit devices, roles and snapshots, and other blocks that schedule a backup.
//!
//! It reads line by line, because the project's HCL parser reads what servers read, which has no expressions.

use super::api_objects::{add_audit_device, add_role, note_token_ttl};
use super::backup::Job;
use super::calendar::{self, Calendar};
use super::options::Options;
use crate::{Operations, Source};

pub(super) fn read(source: &Source, operations: &mut Operations) -> Option<&'static str> {
    let (mut lines, mut taken) = (source.text.lines().enumerate(), None);
    while let Some((index, header)) = lines.next() {
        let mut words = header.split_whitespace().map(|word| word.trim_matches('"'));
        let (Some(block @ ("resource" | "job" | "snapshot_agent")), Some(kind)) =
            (words.next(), words.next())
        else {
            continue;
        };
        let balance = |line: &str| line.matches('{').count() as i64 - line.matches('}').count() as i64;
        let mut depth = balance(header);
        if depth <= 0 {
            continue;
        }
        let is_inside = |(_, line): &(usize, &str)| {
            depth += balance(line);
            depth > 0
        };
        let body: Vec<_> = lines.by_ref().take_while(is_inside).collect();
        let options = Options::from_lines(source, body.iter().copied());
        let (label, place) = (words.next().unwrap_or_default(), source.place(index + 1));
        let found = match (block, kind) {
            _ if options.text("count") == Some("0") => None,
            (_, "vault_audit") => {
                let kind = options.text("type").unwrap_or_default();
                add_audit_device(kind, options.text("file_path"), place, operations)
            }
            (_, "vault_approle_auth_backend_role") => {
                let name =
                    options.text("role_name").filter(|name| !name.contains(['.', '$'])).unwrap_or(label);
                Some(add_role(name, |key| options.text(key), place, operations))
            }
            _ if kind.starts_with("vault_") && kind.ends_with("_auth_backend_role") => {
                note_token_ttl(|key| options.text(key), place, operations)
            }
            (_, "vault_raft_snapshot_agent_config") | ("snapshot_agent", _) => {
                options.get("interval_seconds").or(options.get("interval")).and_then(|interval| {
                    Some(Job::OfStore.record(
                        calendar::duration(interval.value)?,
                        interval.place.clone(),
                        operations,
                    ))
                })
            }
            _ => {
                let text: String = body.iter().flat_map(|(_, line)| [line, "\n"]).collect();
                let job = Job::from_text(&text).filter(|job| *job == Job::OfStore).or(Job::from_text(header));
                job.and_then(|job| scheduled(job, &options, operations))
            }
        };
        taken = taken.or(found);
    }
    taken
}

/// A Kubernetes CronJob, a schedule of GitLab or a periodic job of Nomad.
fn scheduled(job: Job, options: &Options, operations: &mut Operations) -> Option<&'static str> {
    let schedule = options.get("schedule").or(options.get("cron"))?;
    let calendar = Calendar::from_cron(schedule.value)?;
    if options.text("suspend") == Some("true") || options.text("active") == Some("false") {
        return job.record_stopped(schedule.place.clone(), operations);
    }
    job.record_runs(&[calendar], schedule.place.clone(), operations)
}
