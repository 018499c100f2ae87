//! Whether everything could be lost: for each rare event, what is left and how long the way back takes.

use crate::assessment::{Loss, Lost, Opening, Spread, Standing, TotalLoss};
use crate::variant::Variant;
use crate::words::{duration, listed};
use vaultquake_cluster::services::OpeningAttempt;
use vaultquake_core::accept_file::AcceptedFinding;
use vaultquake_input::configcheck::Subject;
use vaultquake_inspect::intake::Safeguard::{self, *};
use vaultquake_inspect::intake::{Backup, Code, Event, Facts, Finding, SHAMIR};
use vaultquake_model::Verdict;
use vaultquake_model::error::Result;
use vaultquake_model::rehearsal::RestoreReport;

const OF_BACKUP: [Safeguard; 4] = [BackupOffNodes, BackupOpens, BackupWatched, KeyOffNodes];
/// With one of these findings, a backup that exists today may be gone when it is needed.
const AGAINST_BACKUP: [Code; 5] = [
    Code::BackupStopped,
    Code::BackupUnchecked,
    Code::BackupLosesAccess,
    Code::BackupOverwritten,
    Code::BackupDeletable,
];

pub struct Evidence<'e> {
    pub variant: &'e Variant,
    pub restore: Option<Restore<'e>>,
    pub without_key: Option<Result<Vec<OpeningAttempt>>>,
}

#[derive(Clone, Copy)]
pub enum Restore<'r> {
    Failed(&'r str),
    Passed { took_s: f64, age_ms: f64 },
}

impl<'r> Restore<'r> {
    /// `None` if it has decided nothing.
    pub fn of(report: &'r RestoreReport) -> Option<Self> {
        match report.verdict {
            Verdict::Fail => Some(Self::Failed(&report.headline)),
            Verdict::Inconclusive => None,
            Verdict::Pass => Some(Self::Passed { took_s: report.restore_ms? / 1e3, age_ms: report.age_ms? }),
        }
    }
}

pub fn has_seal_key(facts: &Facts) -> bool {
    facts.seal.value().is_some_and(|seal| seal != SHAMIR)
}

impl TotalLoss {
    /// Marks each loss that an entry of the accept file covers.
    pub fn with_accepted(mut self, entries: &[AcceptedFinding]) -> Self {
        for loss in &mut self.losses {
            let entry =
                loss.as_finding().and_then(|finding| entries.iter().find(|entry| entry.covers(&finding)));
            loss.accepted = entry.map(|entry| entry.reason.clone());
        }
        if self.standing != Standing::OnTrack && self.not_accepted(self.standing).is_none() {
            self.headline += " You accept this.";
        }
        self
    }

    /// The losses of this standing that are not accepted, as a phrase.
    fn not_accepted(&self, standing: Standing) -> Option<String> {
        let open = self.losses.iter().filter(|loss| loss.standing == standing && loss.accepted.is_none());
        Some(listed(open.map(|loss| loss.of.noun()), "or")).filter(|nouns| !nouns.is_empty())
    }

    /// Why the losses put the deployment at risk, with a way out.
    pub fn cause_of_risk(&self) -> Option<String> {
        Some(format!(
            "A safeguard against the loss of {} is missing. Add it, or accept `{}` with --accept.",
            self.not_accepted(Standing::AtRisk)?,
            Code::TotalLoss.name()
        ))
    }

    /// Why the losses keep the deployment from being on track, with a way out.
    pub fn uncertainty(&self) -> Option<String> {
        Some(format!(
            "It is not known whether the data would survive the loss of {}. The page says what is missing, \
             such as `safeguards` in vaultquake.yaml or a recent snapshot. Add that, or test the recovery \
             yourself and accept `{}` with --accept.",
            self.not_accepted(Standing::Undecided)?,
            Code::TotalLossUnknown.name()
        ))
    }
}

impl Loss {
    /// `None` if it is guarded. An unknown loss has a code of its own, so that accepting a doubt does not
    /// accept a safeguard that is later found to be missing.
    pub fn as_finding(&self) -> Option<Finding> {
        let code = match self.standing {
            Standing::OnTrack => return None,
            Standing::Undecided => Code::TotalLossUnknown,
            Standing::AtRisk => Code::TotalLoss,
        };
        let rule = vaultquake_inspect::rules::rule(code);
        let what = format!("The loss of {}: {}", self.of.noun(), self.text);
        Some(Finding {
            object: Some(Subject { kind: "loss", name: self.of.name().to_owned() }),
            accepted: self.accepted.clone(),
            ..Finding::of_harm(code, rule.harm, what).advising(rule.advice)
        })
    }

    fn new(of: Lost, standing: Standing, text: impl Into<String>) -> Self {
        Self { of, standing, text: text.into(), way_back_s: None, unknown: Vec::new(), accepted: None }
    }

    /// Says what guards against the loss, if something does.
    fn if_guarded(self, text: &str) -> Self {
        if self.standing == Standing::OnTrack { Self { text: text.to_owned(), ..self } } else { self }
    }

    fn undecided_because(self, sentence: &str) -> Self {
        Self {
            standing: self.standing.max(Standing::Undecided),
            text: format!("{} {sentence}", self.text),
            ..self
        }
    }
}

impl Evidence<'_> {
    pub fn judge(self) -> TotalLoss {
        let mut losses = vec![self.all_nodes(Lost::AllNodes), self.zone(), self.region()];
        if has_seal_key(self.facts()) {
            losses.push(self.seal_key());
        }
        losses.push(self.key_holders());
        let those = |standing| {
            listed(losses.iter().filter(|loss| loss.standing == standing).map(|loss| loss.of.noun()), "or")
        };
        let standing = losses.iter().map(|loss| loss.standing).max().unwrap_or(Standing::Undecided);
        let headline = match standing {
            Standing::AtRisk => format!("Yes, by the loss of {}.", those(standing)),
            Standing::Undecided => format!("That is undecided for the loss of {}.", those(standing)),
            Standing::OnTrack => "Not while your safeguards hold.".to_owned(),
        };
        let known = self.known();
        let attempts = self.without_key.into_iter().flatten().flatten();
        let without_seal_key = attempts
            .map(|attempt| Opening { attempt: attempt.what.to_owned(), error: attempt.error })
            .collect();
        TotalLoss { standing, headline, losses, known, without_seal_key }
    }

    fn known(&self) -> Vec<String> {
        let facts = self.facts();
        let data = facts.storage.known().map(|storage| {
            if facts.keeps_data_on_nodes() {
                "the data is on the nodes".to_owned()
            } else {
                format!("the data is in {storage}")
            }
        });
        let key = facts.seal.known().map(|seal| {
            if seal == SHAMIR {
                "only the key shares open the store".to_owned()
            } else {
                format!("only the {seal} key opens the store")
            }
        });
        let backup = match facts.backup.known() {
            Some(Backup::Every(interval)) => Some(format!("a backup is scheduled every {interval}")),
            _ => None,
        };
        let held = Safeguard::ALL
            .into_iter()
            .filter(|safeguard| facts.safeguards.get(*safeguard).known() == Some(&true));
        [data, key, backup]
            .into_iter()
            .flatten()
            .chain(held.map(|safeguard| safeguard.describe().holds.to_owned()))
            .collect()
    }

    fn facts(&self) -> &Facts {
        &self.variant.deployment.facts
    }

    fn finding(&self, code: Code) -> Option<&str> {
        Some(&self.variant.deployment.findings_of(code).find(|finding| finding.guesses.is_empty())?.what)
    }

    /// The sentence of the first safeguard that is known to be missing.
    fn missing(&self, needed: &[Safeguard]) -> Option<&str> {
        let text = needed
            .iter()
            .find(|guard| self.facts().safeguards.get(**guard).known() == Some(&false))?
            .describe();
        Some(self.finding(text.code).unwrap_or(vaultquake_inspect::rules::rule(text.code).summary))
    }

    /// `loss` is what holds with all these safeguards.
    fn needing(&self, needed: &[Safeguard], loss: Loss) -> Loss {
        if let Some(cause) = self.missing(needed) {
            return Loss::new(loss.of, Standing::AtRisk, cause);
        }
        let unknown = needed.iter().filter(|guard| !self.facts().safeguards.get(**guard).is_known());
        let (unknown, clauses): (Vec<_>, Vec<_>) =
            unknown.map(|guard| (guard.describe().key, guard.describe().holds)).unzip();
        if unknown.is_empty() || loss.standing == Standing::AtRisk {
            return Loss { unknown, ..loss };
        }
        Loss {
            unknown,
            ..loss.undecided_because(&format!("It is not known whether {}.", listed(clauses, "and")))
        }
    }

    fn all_nodes(&self, of: Lost) -> Loss {
        if self.facts().keeps_data_on_nodes() {
            return self.backup(of);
        }
        let text =
            "The storage keeps the data, if it runs on other machines. Setting up new nodes was not timed.";
        self.needing(&[KeyOffNodes], Loss::new(of, Standing::Undecided, text))
    }

    fn backup(&self, of: Lost) -> Loss {
        let backup = &self.facts().backup;
        let failed = if let Some(Restore::Failed(reason)) = self.restore { Some(reason) } else { None };
        let none = if backup.known() == Some(&Backup::None) {
            Some("Nothing is left, because no backup is made.")
        } else {
            None
        };
        let of_job =
            self.missing(&OF_BACKUP[..2]).or(AGAINST_BACKUP.iter().find_map(|code| self.finding(*code)));
        let of_known_job = if backup.is_known() { of_job } else { None };
        if let Some(cause) = none.or(failed).or(of_known_job) {
            return Loss::new(of, Standing::AtRisk, cause);
        }
        let Some(Backup::Every(interval)) = backup.known() else {
            let loss =
                Loss::new(of, Standing::Undecided, "Only a backup would be left, and none is confirmed.");
            return self.needing(&OF_BACKUP, loss);
        };
        let left = format!("At best a backup is left, up to {} old.", duration(interval.0.as_secs_f64()));
        let loss = if let Some(Restore::Passed { took_s, age_ms }) = self.restore {
            let text = format!("{left} Its restore took {}, once the nodes were there.", duration(took_s));
            let loss = Loss { way_back_s: Some(took_s), ..Loss::new(of, Standing::OnTrack, text) };
            if self.variant.deployment.findings.iter().any(|finding| AGAINST_BACKUP.contains(&finding.code)) {
                loss.undecided_because("An unconfirmed risk concerns that backup.")
            } else if age_ms <= 2.0 * interval.as_ms() {
                loss
            } else {
                loss.undecided_because("The snapshot is too old to show that the backup still runs.")
            }
        } else {
            Loss::new(of, Standing::Undecided, format!("{left} No restore was measured."))
        };
        self.needing(&OF_BACKUP, loss)
    }

    fn zone(&self) -> Loss {
        let undecided = |text: String| Loss::new(Lost::Zone, Standing::Undecided, text);
        let lost = if self.facts().zones.is_known() { self.facts().nodes_in_largest_zone() } else { None };
        let Some((&nodes, lost)) = self.facts().nodes.known().zip(lost) else {
            return undecided("It is not known how the nodes are spread over zones.".to_owned());
        };
        let living = nodes - lost;
        let left = format!("{living} of the {nodes} nodes would be left");
        if living == 0 {
            let standing = self.all_nodes(Lost::Zone).standing.max(Standing::Undecided);
            return Loss::new(
                Lost::Zone,
                standing,
                "All nodes are lost with it, and any backup in that zone.",
            );
        } else if self.facts().storage.known().is_none_or(|storage| storage != "raft") {
            return undecided(format!("{left}. It is not known whether the storage outlives a zone."));
        } else if 2 * living <= nodes || self.variant.loses_quorum() {
            return undecided(format!(
                "{left}, which is no quorum. A recovery with peers.json was not timed."
            ));
        }
        let runs = self.variant.readings(if lost > 1 { Event::ZoneLost } else { Event::LeaderLost });
        if runs.is_empty() || runs.iter().any(|run| run.lasting_share() > 0.0 || run.lost_writes > 0) {
            return undecided(format!("{left}. No drill has shown that they take over."));
        }
        let outage_s = Spread::median(runs.iter().map(|run| run.outage_s()));
        let text = format!("{left}, with all data. They served after {}.", duration(outage_s));
        Loss { way_back_s: Some(outage_s), ..Loss::new(Lost::Zone, Standing::OnTrack, text) }
    }

    fn region(&self) -> Loss {
        let mut loss = self.backup(Lost::Region);
        if self.facts().keeps_data_on_nodes() {
            "No more is left than after the loss of all nodes.".clone_into(&mut loss.text);
        }
        let earlier = loss.unknown.clone();
        let mut loss = self.needing(&[BackupOffRegion, KeyOffRegion], Loss { unknown: Vec::new(), ..loss });
        loss.unknown.splice(..0, earlier);
        loss
    }

    fn seal_key(&self) -> Loss {
        let loss =
            Loss::new(Lost::SealKey, Standing::OnTrack, "Nothing would be left, and there is no way back.");
        let loss = self
            .needing(&[KeyProtected], loss)
            .if_guarded("The key is protected from deletion. Without it, nothing would be left.");
        match &self.without_key {
            Some(Ok(attempts)) if attempts.iter().all(|attempt| attempt.error.is_some()) => {
                let shown = " In a drill, the recovery keys opened neither the store nor its snapshot.";
                Loss { text: loss.text + shown, ..loss }
            }
            Some(Ok(_)) => loss.undecided_because("In a drill, this version did unseal without its key."),
            Some(Err(error)) => loss.undecided_because(&format!("Its drill did not run: {error}.")),
            None => loss,
        }
    }

    fn key_holders(&self) -> Loss {
        let standing = if self.facts().seal.is_known() { Standing::OnTrack } else { Standing::Undecided };
        if has_seal_key(self.facts()) {
            let text = "All data is left. Without enough recovery keys, nobody can make a root token or \
                        change the seal.";
            let loss = self.needing(&[SpareShare], Loss::new(Lost::KeyHolders, standing, text));
            // Whether that locks everybody out depends on the other logins.
            return Loss { standing: loss.standing.min(Standing::Undecided), ..loss };
        }
        let text = "With too few shares, nothing opens after the next restart, and there is no way back.";
        let loss = self.needing(&[SpareShare], Loss::new(Lost::KeyHolders, standing, text)).if_guarded(
            "Enough shares are left without any one holder. With too few, nothing would open again.",
        );
        // A seal that is not known may be an auto-unseal, with which the data would remain.
        if self.facts().seal.is_known() { loss } else { Loss { standing: Standing::Undecided, ..loss } }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::conclusion::conclude;
    use crate::testing::{SOUND, accepting, outage, variant};

    const FRESH: Option<Restore> = Some(Restore::Passed { took_s: 9.0, age_ms: 0.0 });

    /// A deployment with all safeguards and short outages, after one replacement in its `vaultquake.yaml`.
    fn drilled(old: &str, new: &str) -> Variant {
        let stated = Safeguard::ALL.map(|guard| format!("  {}: true\n", guard.describe().key)).concat();
        let sheet = format!("{}safeguards:\n{stated}", SOUND[2].1).replace(old, new);
        let variant = variant(&[SOUND[0], SOUND[1], (SOUND[2].0, &sheet)]);
        variant.events().for_each(|event| variant.record(event, Ok(outage(5.0))));
        variant
    }

    fn headline(old: &str, new: &str, restore: Option<Restore>) -> String {
        Evidence { variant: &drilled(old, new), restore, without_key: None }.judge().headline
    }

    #[test]
    fn a_deployment_is_on_track_only_if_every_loss_is_guarded_or_accepted() {
        use Standing::*;
        let unwatched = ("backup_watched: true", "backup_watched: false");
        let one_region = ("backup_off_region: true", "backup_off_region: false");
        let unstated = ("key_protected: true", "");
        let nothing = "code: no-budget";
        for ((old, new), restore, accepted, expected) in [
            (("", ""), FRESH, nothing, OnTrack),
            (("", ""), None, nothing, Undecided),
            (("", ""), None, "code: total-loss-unknown", OnTrack),
            (unstated, FRESH, nothing, Undecided),
            (unstated, FRESH, "code: total-loss-unknown, object: seal-key", OnTrack),
            (unwatched, FRESH, nothing, AtRisk),
            (unwatched, FRESH, "code: total-loss-unknown", AtRisk),
            (unwatched, FRESH, "code: total-loss, object: region", AtRisk),
            (one_region, FRESH, nothing, AtRisk),
            (one_region, FRESH, "code: total-loss, object: region", OnTrack),
            (one_region, None, "code: total-loss, object: region", Undecided),
        ] {
            let variant = &drilled(old, new);
            let total = Evidence { variant, restore, without_key: None }.judge();
            let total = total.with_accepted(&accepting(accepted));
            let forecast = crate::forecast::forecast(variant, None);
            let risks = crate::risks::risks(variant, &forecast, Vec::new());
            let sheet = variant.deployment.facts.sheet();
            let concluded = conclude(&sheet, &forecast, &risks, &total, &[], Vec::new());
            assert_eq!(concluded.standing, expected, "{old} {accepted}: {}", concluded.headline);
            assert_eq!(concluded.headline.contains("A safeguard against"), expected == AtRisk);
            assert_eq!(total.uncertainty().is_some(), expected == Undecided);
            if expected == OnTrack {
                assert_eq!(total.headline.ends_with("You accept this."), accepted != nothing);
                assert_eq!(concluded.excuses.is_empty(), accepted == nothing);
            }
        }
    }

    #[test]
    fn each_safeguard_decides_its_losses() {
        assert_eq!(headline("", "", FRESH), "Not while your safeguards hold.");
        let others =
            [(BackupOffRegion, "the region"), (KeyOffRegion, "the region"), (KeyProtected, "the seal's key")];
        for (safeguard, lost) in
            OF_BACKUP.map(|guard| (guard, "all nodes or the region")).into_iter().chain(others)
        {
            let line = format!("{}: true", safeguard.describe().key);
            assert_eq!(
                headline(&line, &line.replace("true", "false"), FRESH),
                format!("Yes, by the loss of {lost}.")
            );
            assert_eq!(headline(&line, "", FRESH), format!("That is undecided for the loss of {lost}."));
        }
        for zones in ["zones: 1", "zones: 2", ""] {
            assert_eq!(headline("zones: 3", zones, FRESH), "That is undecided for the loss of a zone.");
        }
    }

    #[test]
    fn a_backup_counts_only_after_a_fresh_snapshot_was_restored() {
        for restore in [None, Some(Restore::Passed { took_s: 9.0, age_ms: 1e8 })] {
            assert!(headline("", "", restore).starts_with("That is undecided"));
        }
        assert!(headline("", "", Some(Restore::Failed("It is cut off."))).starts_with("Yes"));
        assert!(headline("every: 1h", "every: never", FRESH).starts_with("Yes"));
    }

    #[test]
    fn unseal_keys_without_a_spare_share_can_lose_everything() {
        let variant = variant(&[SOUND[0], (SOUND[2].0, "safeguards: { spare_share: false }")]);
        let total = Evidence { variant: &variant, restore: None, without_key: None }.judge();
        assert_eq!(total.headline, "Yes, by the loss of key holders.");
    }

    #[test]
    fn a_missing_spare_share_is_no_certain_loss_while_the_seal_is_unknown() {
        let variant = variant(&[(SOUND[2].0, "storage: raft\nsafeguards: { spare_share: false }")]);
        let total = Evidence { variant: &variant, restore: None, without_key: None }.judge();
        assert_eq!(total.standing, Standing::Undecided, "{}", total.headline);
    }
}
