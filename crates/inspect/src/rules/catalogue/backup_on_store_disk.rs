//! The rule `backup-on-store-disk`.

use super::*;
use std::path::Path;

pub const RULE: Rule = Rule {
    harm: Harm::LosesData,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "No backup leaves the nodes, so all are lost with them.",
    explanation: "A backup on the same disk, machine or Kubernetes cluster helps only against a deletion \
                  inside the store.",
    example: "vault operator raft snapshot save /opt/vault/backups/$(date +%s).snap",
    advice: "Copy each backup to another machine or to an object store.",
    checks: &[Check::One(by_folder), Check::One(by_commands)],
};

/// Where distributions keep the data of PostgreSQL.
const DATABASE_FOLDERS: [&str; 2] = ["/var/lib/postgresql", "/var/lib/pgsql"];
/// Folders that are hardly ever on another machine.
const LOCAL_FOLDERS: [&str; 4] = ["/tmp", "/var/tmp", "/var/backups", "/root"];

fn by_folder(context: &Context) -> Option<Finding> {
    let jobs = context.most_frequent_backup_jobs();
    if context.details.backup.are_copied {
        return None;
    }
    let first = jobs.first()?;
    let all = |is_weak: &dyn Fn(&Path) -> bool| {
        jobs.iter().all(|job| job.file.as_ref().is_some_and(|file| is_weak(&file.value)))
    };
    let all_below = |folders: &[&str]| all(&|path| folders.iter().any(|folder| path.starts_with(folder)));
    let with_store = "Backups are kept in the folder tree of the store, and no file copies them, so they \
                      are lost with its disk.";
    let what = match context.storage() {
        "postgresql" if all_below(&DATABASE_FOLDERS) => with_store,
        "raft" | "file" | "pebbledb"
            if first.is_local && !first.is_in_container && all_below(&LOCAL_FOLDERS) =>
        {
            "Backups stay on the server that makes them, and no file copies them, so they are lost with the \
             servers."
        }
        _ if all(&|path| context.options().nearness_to_store(path) != Nearness::Elsewhere) => with_store,
        _ => return None,
    };
    Some(context.report(what, &first.file.as_ref()?.location))
}

fn by_commands(context: &Context) -> Option<Finding> {
    context.unless_reported(&[Code::BackupOnStoreDisk]).and(context.only_backup_job())?;
    let kept = context.read(context.details.backup.kept.as_ref()?);
    let what =
        format!("Backups stay {}, and no file copies them, so they are lost with it.", kept.value.phrase());
    if kept.value != Kept::OnNode || matches!(context.storage(), "raft" | "file" | "pebbledb") {
        Some(context.report(what, &kept.location))
    } else {
        None
    }
}
