//! What the page says of the backup, the alerts, growth and the calendar, with the risks and the doubts that follow.

use crate::assessment::{Forecast, Paged, Risk, Standing, Statement, Topic};
use crate::plan::storage;
use crate::rehearsals::Rehearsed;
use crate::words::{about, capitalised, duration};
use std::path::PathBuf;
use vaultquake_driver::traffic::Rates;
use vaultquake_intake::{Deployment, Harm, LEASES_MAX};
use vaultquake_model::{Calendar, RestoreReport, Span, Verdict, counted};

pub const ENDS_SOON: &str = "ends-soon";
/// What ends within the month of the forecast is a risk.
const SOON: jiff::SignedDuration = jiff::SignedDuration::from_hours(30 * 24);

#[derive(Default)]
pub struct Statements {
    pub all: Vec<Statement>,
    pub risks: Vec<Risk>,
    pub undecided: Vec<String>,
}

fn seconds(span: Span) -> f64 {
    span.0.as_secs_f64()
}

impl Statements {
    /// The statement has the standing of the risks and doubts that were added since `before`.
    fn state(
        &mut self,
        topic: Topic,
        at_best: Standing,
        before: [usize; 2],
        text: String,
        evidence: Option<PathBuf>,
    ) {
        let standing = if self.risks.len() > before[0] {
            Standing::AtRisk
        } else if self.undecided.len() > before[1] {
            Standing::Undecided
        } else {
            at_best
        };
        self.risks[before[0]..].iter_mut().for_each(|risk| risk.evidence.extend(evidence.clone()));
        self.all.push(Statement { topic, standing, text, evidence });
    }

    fn counts(&self) -> [usize; 2] {
        [self.risks.len(), self.undecided.len()]
    }

    pub fn add_backup(
        &mut self,
        deployment: &Deployment,
        restored: &Rehearsed<RestoreReport>,
        traffic: Option<&Rates>,
    ) {
        let before = self.counts();
        let (restore, page) = restored
            .as_ref()
            .and_then(|it| it.as_ref().ok())
            .map(|(report, page)| (report, page.clone()))
            .unzip();
        let restores = self.judge_restore(deployment, restored);
        let loses = self.judge_loss(deployment, restore, traffic);
        let at_best = restore.map_or(Standing::Undecided, |report| report.verdict.into());
        self.state(Topic::Backup, at_best, before, format!("{restores} {loses}"), page);
    }

    fn judge_restore(&mut self, deployment: &Deployment, restored: &Rehearsed<RestoreReport>) -> String {
        let rto = deployment.promises.rto.map(seconds);
        let report = match restored {
            Some(Ok((report, _))) => report,
            Some(Err(why)) => {
                self.undecided.push(format!("The snapshot was not restored: {why}."));
                return "The snapshot was not restored.".to_owned();
            }
            None => {
                let way = match storage(deployment) {
                    storage if storage.is_raft() => "Add a snapshot and its keys".to_owned(),
                    storage => format!(
                        "Vaultquake restores only Raft snapshots, and no backup of the storage `{}`",
                        storage.name()
                    ),
                };
                self.undecided
                    .extend(rto.map(|rto| format!("The RTO of {} was not tested. {way}.", duration(rto))));
                return "Whether it restores is not known.".to_owned();
            }
        };
        let finding = report.findings.first().unwrap_or(&report.headline).clone();
        match report.verdict {
            Verdict::Fail => {
                self.risks.push(Risk::new("backup-does-not-restore", Harm::LosesData, finding.clone()))
            }
            Verdict::Inconclusive => self.undecided.push(finding.clone()),
            Verdict::Pass => {}
        }
        let Some(restore_s) =
            report.restore_ms.filter(|_| report.verdict != Verdict::Fail).map(|ms| ms / 1e3)
        else {
            return finding;
        };
        if let Some(rto) = rto.filter(|rto| restore_s > *rto) {
            let what = format!(
                "The restore takes {}. You promise an RTO of {}.",
                duration(restore_s),
                duration(rto)
            );
            self.risks.push(Risk::new("rto-missed", Harm::BreaksPromise, what));
        }
        format!("It restores to {} in {}.", counted(report.voters.into(), "voter"), duration(restore_s))
    }

    fn judge_loss(
        &mut self,
        deployment: &Deployment,
        restore: Option<&RestoreReport>,
        traffic: Option<&Rates>,
    ) -> String {
        let (schedule, rpo) =
            (deployment.operations.backup_interval.as_ref(), deployment.promises.rpo.map(seconds));
        let age_s = restore.and_then(|report| report.age_ms).map(|ms| ms / 1e3);
        if let Some((age_s, rpo)) = age_s.zip(rpo).filter(|(age_s, rpo)| age_s > rpo) {
            let (age, rpo) = (duration(age_s), duration(rpo));
            self.undecided.push(format!("The newest snapshot is {age} old, and the RPO is {rpo}. Give a fresh one, to show that the backup still runs."));
        }
        let between_s = restore.and_then(|report| report.interval_ms).map(|ms| ms / 1e3);
        let Some(interval_s) = schedule.map(|it| seconds(it.value)).or(between_s) else {
            let untested = |rpo| {
                format!(
                    "The RPO of {} was not tested. Add the schedule of the backup, or `backup_every` in vaultquake.yaml.",
                    duration(rpo)
                )
            };
            self.undecided.extend(rpo.map(untested));
            return "No file shows how often a backup is made.".to_owned();
        };
        let rate = traffic
            .map(|log| log.writes + log.logins)
            .or(restore.and_then(|report| report.writes_per_second));
        let count =
            rate.map(|rate| format!(", about {},", about((rate * interval_s).round()))).unwrap_or_default();
        let loss = format!("up to {} of writes{count} would be lost", duration(interval_s));
        if let Some(rpo) = rpo.filter(|rpo| interval_s > *rpo) {
            let what = format!("After a restore, {loss}. You promise an RPO of {}.", duration(rpo));
            let risk =
                Risk::new("rpo-missed", Harm::BreaksPromise, what).at(schedule.map(|it| it.place.clone()));
            self.risks.push(risk.advising(&format!("Make a backup at least every {}.", duration(rpo))));
        }
        capitalised(&loss) + "."
    }

    pub fn add_alerts(&mut self, deployment: &Deployment, forecast: &Forecast) {
        let count = |is_it: fn(&Paged) -> bool| {
            forecast.events.iter().filter(|cost| cost.paged.as_ref().is_some_and(is_it)).count()
        };
        let (all, silent, open) =
            (count(|_| true), count(|it| *it == Paged::Nobody), count(|it| *it == Paged::Undecided));
        let (standing, mut text) = match (all, silent) {
            (0, _) if deployment.rules.is_none() => {
                (Standing::Undecided, "No file has alert rules.".to_owned())
            }
            (0, _) => (Standing::Undecided, "Your rules were not tested.".to_owned()),
            (_, 0) => (
                if open == 0 { Standing::OnTrack } else { Standing::Undecided },
                format!("{} of {all} incidents paged somebody.", all - open),
            ),
            _ => (Standing::AtRisk, format!("{silent} of {all} incidents paged nobody.")),
        };
        if open > 0 {
            text += &format!(" {open} ended before a rule could fire, or the rules had no data.");
        }
        self.state(Topic::Alerts, standing, self.counts(), text, None);
    }

    pub fn add_growth(&mut self, log: &Rates) {
        let before = self.counts();
        let text = format!(
            "{} logins a second, times the TTL of their tokens, add up to {} leases.",
            about(log.logins),
            about(log.leases.round())
        );
        if log.leases > LEASES_MAX {
            let what = format!(
                "{text} Each new leader has to load them all, and the server warns from {} on.",
                vaultquake_model::thousands(LEASES_MAX as u64)
            );
            let advice = "Shorten `token_ttl`, use batch tokens, or let clients keep their tokens.";
            self.risks.push(Risk::new("leases-grow", Harm::Outage, what).advising(advice));
        }
        self.undecided.extend(log.unread.iter().cloned());
        self.state(Topic::Growth, Standing::OnTrack, before, text, None);
    }

    pub fn add_calendar(&mut self, looked_ahead: &Rehearsed<Calendar>) {
        let before = self.counts();
        let (calendar, page) = match looked_ahead {
            Some(Ok((calendar, page))) => (calendar, page),
            Some(Err(why)) => {
                let text = format!("No calendar was made: {why}.");
                self.undecided.push(text.clone());
                return self.state(Topic::Next, Standing::Undecided, before, text, None);
            }
            None => return,
        };
        let next = calendar.entries.iter().find(|entry| entry.verdict == Verdict::Fail);
        let text = next.map_or(calendar.headline.clone(), |entry| format!("{}: {}", entry.date, entry.what));
        if let Some(entry) = next.filter(|entry| entry.ending.at <= calendar.scope.began_at + SOON) {
            self.risks.push(Risk::new(ENDS_SOON, Harm::NeedsPerson, text.clone()).advising(&entry.advice));
        }
        if calendar.verdict == Verdict::Inconclusive {
            self.undecided.push(format!("The calendar is incomplete: {}", calendar.headline));
        }
        let at_best = if calendar.verdict == Verdict::Pass { Standing::OnTrack } else { Standing::Undecided };
        self.state(Topic::Next, at_best, before, text, Some(page.clone()));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{RAFT, variant};

    fn backup(promises: &str) -> Statements {
        let variant = variant(&[RAFT, ("vaultquake.yaml", &format!("kind: deployment\n{promises}"))]);
        let mut statements = Statements::default();
        statements.add_backup(&variant.deployment, &None, Some(&Rates { writes: 1.0, ..Rates::default() }));
        statements
    }

    #[test]
    fn a_backup_that_is_rarer_than_the_rpo_is_a_risk() {
        let missed = backup("rpo: 1h\nbackup_every: 6h\n");
        assert_eq!(
            missed.risks[0].what,
            "After a restore, up to 6 h of writes, about 22,000, would be lost. You promise an RPO of 60 min."
        );
        assert!(backup("rpo: 6h\nbackup_every: 6h\n").risks.is_empty());
    }

    #[test]
    fn a_promise_without_evidence_is_undecided() {
        assert_eq!(backup("rpo: 1h\nrto: 30m\n").undecided.len(), 2);
        assert_eq!(backup("backup_every: 1h\n").all[0].standing, Standing::Undecided, "nothing was restored");
    }

    #[test]
    fn a_calendar_that_could_not_be_made_is_undecided() {
        let mut statements = Statements::default();
        statements.add_calendar(&Some(Err("the time limit was reached".into())));
        assert_eq!(statements.undecided, ["No calendar was made: the time limit was reached."]);
    }

    #[test]
    fn many_logins_with_a_long_ttl_are_a_risk() {
        let risks = |leases| {
            let mut statements = Statements::default();
            statements.add_growth(&Rates { logins: 1.0, leases, ..Rates::default() });
            statements.risks.len()
        };
        assert_eq!([risks(3_600.0), risks(2_764_800.0)], [0, 1]);
    }
}
