//! Links the backup job to its bucket and its alerts, and the seal to its key. A link that only a name
//! suggests is a guess.

use super::cloud_stores::is_about_backups;
use super::details::running_jobs;
use super::setting::ClusterSetting;
use crate::intake::operation_notes::read_unless;
use crate::intake::running::api_location;
use crate::intake::shell::has_gap;
use crate::intake::{Deployment, Fact, FileRole, Located, Safeguard, Source, Tree, rules};
use crate::rules::Uncertain;
use crate::rules::details::{BRIEF_DAYS, BackupJob, Bucket, Kept, KmsKey, Upload};
use regex_lite::Regex;
use std::sync::LazyLock;

const CLOUD_SEALS: [&str; 5] = ["awskms", "gcpckms", "azurekeyvault", "ocikms", "alicloudkms"];
const REMOTE_MOUNTS: [&str; 11] = [
    "nfs",
    "nfs4",
    "efs",
    "cifs",
    "gcsfuse",
    "s3fs",
    "blobfuse",
    "blobfuse2",
    "sshfs",
    "filestore",
    "azurefile",
];
const VOLUME_BACKUPS: [&str; 6] = ["velero", "kasten", "k8up", "volsync", "volumesnapshot", "recurringjob"];
/// With one of these, something other than an alert rule may watch the job.
const WATCHERS: [&str; 7] =
    ["ping", "healthchecks", "cronitor", "nosnch", "heartbeat", "mailto", "onfailure"];

/// The type and the name of a resource or a data source, where Terraform declares it or refers to it.
static RESOURCE: LazyLock<Regex> = LazyLock::new(|| {
    let declared = r#"\b(?:resource|data)\s+"[\w-]+"\s+""#;
    let referred_to = r"(?:^|[^\w.])(?:data\.)?[a-z0-9]+_\w+\.";
    Regex::new(&format!(r"({declared}|{referred_to})[\w-]+")).expect("it is valid")
});

/// Adds the safeguards that hold. The rules find those that are missing.
pub(crate) fn add_safeguards(deployment: &mut Deployment, setting: &ClusterSetting, tree: &Tree) {
    let jobs = running_jobs(&deployment.operations, setting);
    if let [job] = &jobs[..] {
        deployment
            .facts
            .safeguards
            .add(Safeguard::BackupOpens, job.opens.clone().filter(|opens| opens.value).into());
        deployment.operations.details.backup.kept = kept(job, deployment, tree);
        if let Some(Located { value: upload, location }) =
            job.upload.as_ref().filter(|upload| !stays(&upload.value))
        {
            deployment.facts.safeguards.add(
                Safeguard::BackupOffNodes,
                read_unless(job.uncertainty.or(upload.uncertainty), true, location),
            );
            link_bucket(upload, deployment);
        }
    }
    jobs.first().into_iter().for_each(|job| link_alerts(job, deployment, tree));
    link_key(deployment, setting);
    read_shares(deployment);
}

fn has_word(text: &str, words: &[&str]) -> bool {
    text.split(|letter: char| !letter.is_ascii_alphanumeric())
        .any(|found| words.iter().any(|word| word.eq_ignore_ascii_case(found)))
}

fn uses(source: &Source, words: &[&str]) -> bool {
    has_word(&source.code_if_it_has(words), words)
}

/// The code of a file that may mount a remote file system. It lacks the names of Terraform's resources,
/// because a team chooses those freely.
fn code_with_remote_mount(source: &Source) -> Option<String> {
    let mut code = source.code_if_it_has(&REMOTE_MOUNTS);
    if source.file.extension().is_some_and(|ending| ending == "tf" || ending == "tofu") {
        code = RESOURCE.replace_all(&code, "$1").into_owned();
    }
    if has_word(&code, &REMOTE_MOUNTS) { Some(code) } else { None }
}

fn only<T>(mut items: impl Iterator<Item = T>) -> Option<T> {
    let only = items.next()?;
    if items.next().is_some() { None } else { Some(only) }
}

fn stays(upload: &Upload) -> bool {
    upload.stays_in_cluster && upload.is_only
}

fn kept(job: &BackupJob, deployment: &Deployment, tree: &Tree) -> Option<Uncertain<Located<Kept>>> {
    if let Some(Located { value, location }) = job.upload.clone() {
        return if stays(&value) {
            Some(Uncertain::new(Located { value: Kept::InKubernetesService, location }, None))
        } else {
            None
        };
    }
    if deployment.operations.details.backup.are_copied {
        return None;
    }
    let location = job.never_sent.clone()?;
    if job.is_in_container {
        let may_leave = tree
            .sources()
            .any(|source| code_with_remote_mount(source).is_some() || uses(source, &VOLUME_BACKUPS));
        let guess = if may_leave { Some("their volume is neither remote nor backed up") } else { None };
        return Some(Uncertain::new(Located { value: Kept::InKubernetes, location }, guess));
    }
    deployment.files.iter().find(|file| job.is_local && file.taken_for == FileRole::BootScript)?;
    let folders =
        job.file.iter().flat_map(|file| file.value.ancestors().skip(1)).filter_map(|path| path.to_str());
    let folders: Vec<_> = folders.filter(|folder| folder.len() > 1).collect();
    let names_folder = |code: &str| {
        code.split([' ', '\t', '\n', '"', '\'', '='])
            .any(|word| folders.contains(&word.trim_end_matches('/')))
    };
    let mut guess = None;
    for source in tree.sources() {
        let Some(code) = code_with_remote_mount(source) else { continue };
        let mut mounts = code.lines().filter(|line| has_word(line, &REMOTE_MOUNTS));
        let mut units = code.lines().filter(|line| line.starts_with("Where="));
        if mounts.clone().any(names_folder) || units.any(names_folder) {
            return None;
        } else if names_folder(&code)
            || mounts.any(|line| line.contains(['$', '{']))
            || source.file == location.file
            || folders.first().is_none_or(|folder| has_gap(folder))
        {
            guess = Some("their folder is no remote mount");
        }
    }
    Some(Uncertain::new(Located { value: Kept::OnNode, location }, guess))
}

fn link_bucket(upload: &Upload, deployment: &mut Deployment) -> Option<()> {
    if !upload.is_only {
        return None;
    }
    let buckets = deployment.operations.notes.recovery.buckets.iter();
    let named = only(buckets.clone().filter(|bucket| bucket.name.is_some() && bucket.name == upload.bucket));
    let may_be_it =
        |bucket: &&Bucket| bucket.is_named_for_backups && (bucket.name.is_none() || upload.bucket.is_none());
    let bucket = named.or_else(|| only(buckets.filter(may_be_it)))?;
    let guess = if named.is_none() { Some("the backups go to this bucket") } else { None };
    let leaves_region = match bucket.leaves_region {
        Some(true) => read_unless(
            guess.or(upload.uncertainty).and(Some("only its name says that the job writes there")),
            true,
            &bucket.location,
        ),
        _ if bucket.is_copied => Fact::guessed(true, format!("the bucket at {} is copied", bucket.location)),
        _ => Fact::Unknown,
    };
    deployment.facts.safeguards.add(Safeguard::BackupOffRegion, leaves_region);
    let backup = &mut deployment.operations.details.backup;
    let unselected = if bucket.may_be_selected { Some("no backup plan selects that bucket") } else { None };
    backup.bucket = Some(Uncertain::new(bucket.clone(), guess.or(unselected)));
    // The object that is kept longest counts.
    let expiries: Option<Vec<_>> = upload.objects.iter().map(|object| expiry(object, bucket)).collect();
    let (days, is_certain) = expiries?.into_iter().max_by_key(|(days, _)| days.value)?;
    backup.expiry =
        Some(Uncertain::new(days.clone(), (!is_certain).then_some("that rule covers the backups")));
    Some(())
}

/// The shortest expiry that may apply to an object, and whether it certainly does.
fn expiry<'b>(object: &str, bucket: &'b Bucket) -> Option<(&'b Located<u32>, bool)> {
    let has_unknown_folder = object.rsplit_once('/').is_some_and(|(folder, _)| has_gap(folder));
    let known = object.split(['$', '{']).next()?;
    let may_fill_gap = |rest: &str| has_unknown_folder || known != object && !rest.contains('/');
    let rules = bucket.expiries.iter().filter_map(|rule| match &rule.prefix {
        Some(prefix) if known.starts_with(prefix) => Some((&rule.days, true)),
        Some(prefix) if !prefix.strip_prefix(known).is_some_and(may_fill_gap) => None,
        _ => Some((&rule.days, false)),
    });
    rules.min_by_key(|(days, is_certain)| (days.value > BRIEF_DAYS, !is_certain, days.value))
}

/// No drill makes the metric of such an alert, so that it works is a guess.
fn link_alerts(job: &BackupJob, deployment: &mut Deployment, tree: &Tree) {
    let is_about_it =
        |text: &str| is_about_backups(text) || text.contains("kube_job") || text.contains("cronjob");
    let of_rules =
        deployment.rules.iter().flat_map(rules::alerts).map(|Located { value: alert, location }| Located {
            value: is_about_it(&format!("{} {}", alert.name, alert.expr))
                && (!alert.expr.contains("failed") || has_word(&alert.expr, &["time", "absent"])),
            location,
        });
    let alarms = deployment.operations.notes.recovery.alarms.iter().cloned();
    let Some(best) = of_rules.chain(alarms).min_by_key(|alert| !alert.value) else { return };
    let may_watch = |source: &Source| {
        let is_read =
            deployment.rules.iter().flat_map(|rules| &rules.sources).any(|read| read.file == source.file);
        let is_of_job = source.file == job.schedule.location.file || source.mentions_any(&["snapshot save"]);
        let is_alert = |line: &str| has_word(line, &["alert", "expr"]) && is_about_it(line);
        is_of_job && uses(source, &WATCHERS)
            || !is_read && source.code_if_it_has(&["alert", "expr"]).lines().any(is_alert)
    };
    if best.value {
        deployment.facts.safeguards.add(
            Safeguard::BackupWatched,
            Fact::Read(true, best.location).made_uncertain("that alert was not tested"),
        );
    } else if !tree.sources().any(may_watch) {
        // Only their names show what the alarms of a cloud watch.
        let is_certain = deployment.rules.is_some() && deployment.facts.monitoring.is_known();
        let guess = if is_certain { None } else { Some("the alerts that were found are all that you have") };
        deployment.operations.details.backup.unwatched = Some(Uncertain::new(best.location, guess));
    }
}

fn link_key(Deployment { facts, operations, .. }: &mut Deployment, setting: &ClusterSetting) -> Option<()> {
    let seal = facts.seal.value().filter(|seal| CLOUD_SEALS.contains(&seal.as_str()))?;
    facts.safeguards.add(Safeguard::KeyOffNodes, facts.seal.clone().map(|_| true));
    let keys = operations.notes.recovery.keys.iter().filter(|key| key.seal == seal);
    let wanted = setting.seal_key.as_deref().unwrap_or_default();
    let has_name =
        |key: &&KmsKey| key.names.iter().any(|name| name == wanted || wanted.ends_with(&format!(":{name}")));
    let linked =
        only(keys.clone().filter(has_name)).or_else(|| only(keys.clone().filter(|key| key.is_referred_to)));
    let has_other_alias = |key: &KmsKey| {
        wanted.starts_with("alias/")
            && !has_gap(wanted)
            && key.names.iter().any(|name| name.starts_with("alias/") && !name.contains("seal"))
    };
    let key = linked.or_else(|| only(keys.filter(|key| key.is_named_for_seal && !has_other_alias(key))))?;
    for (safeguard, holds) in
        [(Safeguard::KeyOffRegion, key.leaves_region), (Safeguard::KeyProtected, key.is_protected)]
    {
        if holds == Some(true) {
            let uncertainty = Some("Terraform does not show all that can happen to the key of the seal");
            facts.safeguards.add(safeguard, read_unless(uncertainty, true, &key.location));
        }
    }
    operations.details.seal_key =
        Some(Uncertain::new(key.clone(), linked.is_none().then_some("the seal uses this key")));
    Some(())
}

fn read_shares(Deployment { facts, operations, running, .. }: &mut Deployment) {
    let all = &operations.notes.recovery.initialisations;
    let details = &mut operations.details;
    details.initialisation =
        all.first().filter(|first| all.iter().all(|other| other.value == first.value)).cloned();
    let of_cluster = running
        .as_ref()
        .and_then(|record| record.shares.as_ref())
        .map(|shares| (shares.total > shares.threshold, api_location("sys/seal-status")));
    if let Some((false, _)) = of_cluster {
        // A statement can be stale, so what the cluster has told counts before it.
        facts.safeguards.remove(Safeguard::SpareShare);
    }
    let stated = facts.safeguards.get(Safeguard::SpareShare);
    let of_sheet = stated.known().copied().zip(stated.location().cloned());
    let of_script = details
        .initialisation
        .as_ref()
        .and_then(|init| Some((init.value.has_spare_share?, init.location.clone())));
    details.has_spare_share =
        of_sheet.or(of_cluster).or(of_script).map(|(value, location)| Located { value, location });
    if let Some(Located { value: true, location }) = &details.has_spare_share {
        facts
            .safeguards
            .add(Safeguard::SpareShare, read_unless(Some("no file shows who holds them"), true, location));
    }
}
