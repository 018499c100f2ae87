//! Joins the backup job, its bucket, the alerts and the key of the seal into the safeguards of a deployment.

use super::backup_run::kept_briefly;
use super::cloud_stores::{GRACE_DAYS, is_about_backups};
use super::facts::jobs_for_store;
use super::setting::Setting;
use crate::address::Address;
use crate::operation_notes::{BackupJob, Bucket, KmsKey, Schedule, Upload, read_unless};
use crate::{
    Basis, Code, Deployment, Fact, FileRole, Finding, Harm, Place, Placed, SHAMIR, Safeguard, Safeguards,
    Tree, rests_on, rules,
};
use std::mem::take;
use vaultquake_model::counted;

const CLOUD_SEALS: [&str; 5] = ["awskms", "gcpckms", "azurekeyvault", "ocikms", "alicloudkms"];
/// With one of these in any file, a folder may be on another machine, or be copied there.
const REMOTE_FOLDERS: &str = "nfs nfs4 efs cifs gcsfuse s3fs blobfuse blobfuse2 sshfs filestore azurefile \
                              velero kasten k8up volsync volumesnapshot recurringjob";
/// With one of these, something other than an alert rule may watch the job.
const WATCHERS: &str = "ping healthchecks cronitor nosnch heartbeat mailto";

struct Reading<'r> {
    deployment: &'r Deployment,
    tree: &'r Tree,
    safeguards: Safeguards,
    findings: Vec<Finding>,
}

/// Called when all other findings are known. What the user states overrides what is read.
pub(crate) fn add_safeguards(deployment: &mut Deployment, tree: &Tree) {
    let (safeguards, findings) = (take(&mut deployment.facts.safeguards), take(&mut deployment.findings));
    let mut reading = Reading { deployment, tree, safeguards, findings };
    let setting = Setting::of(deployment);
    let mut jobs = jobs_for_store(&deployment.operations, &setting);
    jobs.retain(|job| !matches!(job.schedule.value, Schedule::Never { .. }));
    // One job can be read by several ways.
    jobs.sort_by_key(|job| (job.schedule.place.clone(), job.doubt.is_some()));
    jobs.dedup_by_key(|job| job.schedule.place.clone());
    if let [job] = &jobs[..] {
        reading.read_job(job, &setting);
    }
    jobs.first().into_iter().for_each(|job| reading.read_alerts(job));
    reading.read_seal(&setting);
    reading.read_shares();
    reading.reconcile();
    (deployment.facts.safeguards, deployment.findings) = (reading.safeguards, reading.findings);
}

fn has_word(text: &str, words: &str) -> bool {
    let mut own = text.split(|letter: char| !letter.is_ascii_alphanumeric());
    own.any(|own| words.split_whitespace().any(|word| word.eq_ignore_ascii_case(own)))
}

fn only<T>(mut items: impl Iterator<Item = T>) -> Option<T> {
    items.next().filter(|_| items.next().is_none())
}

impl Reading<'_> {
    fn lacks(&mut self, safeguard: Safeguard, place: &Place, harm: Harm, what: String) {
        let usual = safeguard.finding();
        if self.findings.iter().all(|known| known.code != usual.code) {
            let finding = Finding::of_harm(usual.code, harm, what).at([place.clone()]);
            self.findings.push(Finding { mend: usual.mend, ..finding });
        }
    }

    /// Gives each safeguard that is missing a finding, and each such finding its fact.
    fn reconcile(&mut self) {
        let sheet = self.deployment.facts.sheet();
        for safeguard in Safeguard::ALL {
            let code = safeguard.describe().code;
            let found = self.findings.iter().find(|finding| finding.code == code);
            let place = found.and_then(|finding| finding.places().into_iter().next());
            match (self.safeguards.get(safeguard).clone(), place) {
                (Fact::Stated(true, _), _) => self.findings.retain(|finding| finding.code != code),
                (Fact::Stated(false, place) | Fact::Read(false, place), None) => {
                    self.findings.push(safeguard.finding().at([place]));
                }
                (_, Some(place)) => {
                    let guess = sheet
                        .iter()
                        .find(|row| row.basis == Basis::Guessed && rests_on(code).contains(&row.fact));
                    self.safeguards
                        .add(safeguard, read_unless(guess.map(|_| "that rests on a guess"), false, &place));
                }
                _ => {}
            }
        }
    }

    fn read_job(&mut self, job: &BackupJob, setting: &Setting) {
        self.safeguards.add(Safeguard::BackupOpens, job.opens.clone());
        self.findings.extend(job.findings.iter().filter(|_| job.doubt.is_none()).cloned());
        let notes = &self.deployment.operations.notes;
        let may_leave =
            || notes.copies_backups || self.tree.sources().any(|own| has_word(&own.text, REMOTE_FOLDERS));
        let is_on_node = !job.is_in_container
            && self.deployment.files.iter().any(|file| file.taken_for == FileRole::BootScript)
            && job.host.as_ref().is_none_or(|host| Address::of(&host.value).is_local());
        let (place, kept) = match (&job.upload, &job.never_sent) {
            (Some(upload), _) if upload.value.stays_in_cluster && upload.value.is_only => {
                (&upload.place, "in a service of the same Kubernetes cluster")
            }
            (Some(upload), _) => {
                self.safeguards.add(
                    Safeguard::BackupOffNodes,
                    read_unless(job.doubt.or(upload.value.doubt), true, &upload.place),
                );
                return self.read_bucket(upload).unwrap_or_default();
            }
            (None, Some(place)) if job.is_in_container && !may_leave() => {
                (place, "inside the same Kubernetes cluster")
            }
            (None, Some(place)) if is_on_node && setting.store.is_some() && !may_leave() => {
                (place, "on the node that makes them")
            }
            _ => return,
        };
        let what = format!("Backups stay {kept}, and no file copies them, so they are lost with it.");
        self.lacks(Safeguard::BackupOffNodes, place, Harm::LosesData, what);
    }

    fn read_bucket(&mut self, Placed { value: upload, place }: &Placed<Upload>) -> Option<()> {
        let buckets = self.deployment.operations.notes.recovery.buckets.iter().filter(|_| upload.is_only);
        let fits = |own: &&Bucket| match (&own.name, &upload.bucket) {
            (Some(name), Some(used)) => name == used,
            _ => own.is_named_for_backups,
        };
        let bucket = only(buckets.filter(fits))?;
        let mut leaves = bucket.leaves_region.clone();
        if leaves.value() == Some(&true)
            && (bucket.name.is_none() || upload.bucket.is_none() || upload.doubt.is_some())
        {
            leaves = leaves.doubted("only its name says that the job writes there");
        }
        self.safeguards.add(Safeguard::BackupOffRegion, leaves);
        if bucket.is_deletable {
            let what = "The bucket of the backups has `force_destroy`, so destroying or renaming it deletes \
                        them all.";
            let finding = Finding::of_harm(Code::BackupDeletable, Harm::LosesData, what);
            let advice = "Remove `force_destroy`, and set `prevent_destroy`.";
            self.findings.push(finding.at([bucket.place.clone()]).advising(advice));
        }
        if !bucket.keeps_versions {
            self.findings.extend(bucket.deletes_after_days.as_ref().and_then(kept_briefly));
            self.findings.extend(upload.overwrites.then(|| {
                let what = "Each backup overwrites the one before, and the bucket keeps no versions. An \
                            unnoticed deletion leaves none to restore.";
                Finding::of_harm(Code::BackupOverwritten, Harm::LosesData, what)
                    .at([place.clone(), bucket.place.clone()])
                    .advising("Put the time into the name of the object.")
            }));
        }
        Some(())
    }

    /// No drill makes the metric of such an alert, so that it works is a guess.
    fn read_alerts(&mut self, job: &BackupJob) {
        let is_about_it =
            |text: &str| is_about_backups(text) || text.contains("kube_job") || text.contains("cronjob");
        let of_rules = self.deployment.rules.iter().flat_map(rules::alerts).map(|alert| Placed {
            value: is_about_it(&format!("{} {}", alert.value.name, alert.value.expr))
                && (!alert.value.expr.contains("failed") || has_word(&alert.value.expr, "time absent")),
            place: alert.place,
        });
        let alarms = self.deployment.operations.notes.recovery.alarms.iter().cloned();
        let Some(best) = of_rules.chain(alarms).min_by_key(|alert| !alert.value) else { return };
        let may_watch = self.tree.sources().any(|source| {
            let is_read =
                self.deployment.rules.iter().flat_map(|own| &own.sources).any(|own| own.file == source.file);
            let is_of_job = source.file == job.schedule.place.file || source.text.contains("snapshot save");
            is_of_job && (has_word(&source.text, WATCHERS) || source.text.contains("OnFailure="))
                || !is_read
                    && source.text.lines().any(|line| has_word(line, "alert expr") && is_about_it(line))
        });
        let fact = match best {
            Placed { value: true, place } => Fact::Read(true, place).doubted("that alert was not tested"),
            _ if may_watch => Fact::Unknown,
            Placed { place, .. } => Fact::Read(false, place),
        };
        self.safeguards.add(Safeguard::BackupWatched, fact);
    }

    fn read_seal(&mut self, setting: &Setting) -> Option<()> {
        let deployment = self.deployment;
        let seal = deployment.facts.seal.value().filter(|seal| CLOUD_SEALS.contains(&seal.as_str()))?;
        self.safeguards.add(Safeguard::KeyOffNodes, deployment.facts.seal.clone().map(|_| true));
        let keys = || deployment.operations.notes.recovery.keys.iter().filter(|key| key.seal == seal);
        let named = only(keys().filter(|key| key.name.is_some() && key.name == setting.kms_key));
        let key = named.or_else(|| only(keys().filter(|key| key.is_named_for_seal)))?;
        let doubt = "Terraform does not show all that can happen to the key of the seal";
        let fact = |holds: bool| read_unless(holds.then_some(doubt), holds, &key.place);
        self.safeguards.add(Safeguard::KeyOffRegion, key.leaves_region.map(fact).unwrap_or_default());
        if key.is_protected? {
            self.safeguards.add(Safeguard::KeyProtected, fact(true));
        } else {
            self.lacks_protection(key);
        }
        Some(())
    }

    fn lacks_protection(&mut self, KmsKey { address, place, grace_days, .. }: &KmsKey) {
        let when = match grace_days {
            0 => "at once".to_owned(),
            days => format!("after {}", counted((*days).into(), "day")),
        };
        let what = format!(
            "Terraform may destroy the key `{address}`, which is then gone {when}. Without the key of the \
             seal, neither the store nor any backup opens, not even with the recovery keys."
        );
        let harm = if *grace_days < GRACE_DAYS { Harm::LosesData } else { Harm::LessReserve };
        self.lacks(Safeguard::KeyProtected, place, harm, what);
    }

    fn read_shares(&mut self) {
        let deployment = self.deployment;
        let are_unseal_keys = deployment.facts.seal.value().is_none_or(|seal| seal == SHAMIR);
        let all = &deployment.operations.notes.recovery.initialisations;
        if let Some(Placed { value, place }) =
            all.first().filter(|first| all.iter().all(|own| own.value == first.value))
        {
            match value.kept {
                Some(kept) if are_unseal_keys => {
                    let what = format!(
                        "The key shares are kept {kept}, and no file copies them. No backup opens without \
                         them."
                    );
                    self.lacks(Safeguard::KeyOffNodes, place, Harm::LosesData, what);
                }
                Some(kept) => {
                    let what =
                        format!("All recovery keys are kept {kept}. Without them no root token can be made.");
                    self.lacks(Safeguard::SpareShare, place, Harm::LessReserve, what);
                }
                None => {}
            }
            let fact = |has: bool| read_unless(has.then_some("no file shows who holds them"), has, place);
            self.safeguards.add(Safeguard::SpareShare, value.has_spare_share.map(fact).unwrap_or_default());
        }
        let spare = self.safeguards.get(Safeguard::SpareShare).clone();
        if let Some(place) = spare.place().filter(|_| spare.value() == Some(&false) && !are_unseal_keys) {
            let what = "Every recovery key is needed. If one is lost, no root token can be made any more.";
            self.lacks(Safeguard::SpareShare, place, Harm::LessReserve, what.to_owned());
        }
    }
}
