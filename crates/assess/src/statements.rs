//! What the page says of the backup, the alerts, growth and the calendar, with the risks and the doubts that
//! follow.

use crate::assessment::{Forecast, Paged, Risk, Standing, Statement, Topic};
use crate::logged_growth::LoggedGrowth;
use crate::rehearsals::Rehearsed;
use crate::words::{about, capitalised, duration};
use std::path::PathBuf;
use vaultquake_inspect::intake::{Backup, Code, Deployment, Fact, Harm, Monitoring};
use vaultquake_inspect::traffic::Rates;
use vaultquake_model::rehearsal::{Calendar, RestoreReport};
use vaultquake_model::{Span, Verdict, counted};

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
    pub fn new(
        deployment: &Deployment,
        forecast: &Forecast,
        restored: &Rehearsed<RestoreReport>,
        traffic: Option<&Rates>,
    ) -> Self {
        let mut statements = Self::default();
        statements.add_backup(deployment, restored, traffic);
        statements.add_alerts(deployment, forecast);
        traffic.into_iter().for_each(|log| statements.add_growth(log));
        statements
    }

    /// The statement has the standing of the risks and doubts that were added since `before`.
    pub fn state(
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
            at_best.max(Standing::Undecided)
        } else {
            at_best
        };
        self.risks[before[0]..].iter_mut().for_each(|risk| risk.evidence.extend(evidence.clone()));
        self.all.push(Statement { topic, standing, text, evidence });
    }

    pub fn counts(&self) -> [usize; 2] {
        [self.risks.len(), self.undecided.len()]
    }

    fn add_backup(
        &mut self,
        deployment: &Deployment,
        restored: &Rehearsed<RestoreReport>,
        traffic: Option<&Rates>,
    ) {
        let before = self.counts();
        let (restore, page) =
            restored.iter().flatten().map(|(report, page)| (report, page.clone())).next().unzip();
        let restores = self.judge_restore(deployment, restored);
        let loses = self.judge_loss(deployment, restore, traffic);
        let (at_best, text) = match &deployment.facts.backup {
            Fact::Stated(Backup::None, _) | Fact::Read(Backup::None, _) => (Standing::AtRisk, loses),
            Fact::Guessed(..) => {
                (Standing::Undecided, format!("{restores} {loses} That schedule is a guess."))
            }
            _ => (
                restore.map_or(Standing::Undecided, |report| report.verdict.into()),
                format!("{restores} {loses}"),
            ),
        };
        self.state(Topic::Backup, at_best, before, text, page);
    }

    fn judge_restore(&mut self, deployment: &Deployment, restored: &Rehearsed<RestoreReport>) -> String {
        let rto = deployment.promises.rto.map(seconds);
        let report = match restored {
            Some(Ok((report, _))) => report,
            Some(Err(error)) => {
                self.undecided.push(format!("The snapshot was not restored: {error}."));
                return "The snapshot was not restored.".to_owned();
            }
            None => {
                let way = match deployment.facts.storage_type() {
                    "raft" => "Add a snapshot and its keys".to_owned(),
                    storage => format!(
                        "Vaultquake restores only Raft snapshots, and no backup of the storage `{storage}`"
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
                self.risks.push(Risk::new(Code::BackupDoesNotRestore, Harm::LosesData, finding.clone()))
            }
            Verdict::Inconclusive => self.undecided.push(finding.clone()),
            Verdict::Pass => {}
        }
        if report.verdict == Verdict::Fail {
            return finding;
        }
        let Some(restore_s) = report.restore_ms.map(|ms| ms / 1e3) else {
            return finding;
        };
        if let Some(rto) = rto.filter(|rto| restore_s > *rto) {
            let what = format!(
                "The restore takes {}. You promise an RTO of {}.",
                duration(restore_s),
                duration(rto)
            );
            self.risks.push(Risk::new(Code::RtoMissed, Harm::BreaksPromise, what));
        }
        format!("It restores to {} in {}.", counted(report.voters.into(), "voter"), duration(restore_s))
    }

    fn judge_loss(
        &mut self,
        deployment: &Deployment,
        restore: Option<&RestoreReport>,
        traffic: Option<&Rates>,
    ) -> String {
        let backup = &deployment.facts.backup;
        let rpo = deployment.promises.rpo.map(seconds);
        let age_s = restore.and_then(|report| report.age_ms).map(|ms| ms / 1e3);
        if let Some((age_s, rpo)) = age_s.zip(rpo).filter(|(age_s, rpo)| age_s > rpo) {
            let age = duration(age_s);
            let rpo = duration(rpo);
            self.undecided.push(format!(
                "The newest snapshot is {age} old, and the RPO is {rpo}. Give a fresh one, to show that the \
                 backup still runs."
            ));
        }
        let between_s = restore.and_then(|report| report.interval_ms).map(|ms| ms / 1e3);
        let scheduled_s = match backup.value() {
            Some(Backup::Every(interval)) => Some(seconds(*interval)),
            Some(Backup::None) => return "No backup is made.".to_owned(),
            None => None,
        };
        let Some(interval_s) = scheduled_s.or(between_s) else {
            let untested = |rpo| {
                format!(
                    "The RPO of {} was not tested. Add the schedule of the backup, or `backup_every` in \
                     vaultquake.yaml.",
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
            let risk = Risk::new(Code::RpoMissed, Harm::BreaksPromise, what).at(backup.location().cloned());
            self.risks.push(risk.advising(&format!(
                "Make a backup more often than every {}, and keep it off the nodes.",
                duration(rpo)
            )));
        }
        capitalised(&loss) + "."
    }

    fn add_alerts(&mut self, deployment: &Deployment, forecast: &Forecast) {
        let count = |is_it: fn(&Paged) -> bool| {
            forecast.events.iter().filter(|cost| cost.paged.as_ref().is_some_and(is_it)).count()
        };
        let all = count(|_| true);
        let silent = count(|paged| *paged == Paged::Nobody);
        let open = count(|paged| *paged == Paged::Undecided);
        let (standing, mut text) = match (all, silent) {
            (0, _) if deployment.rules.is_none() => match deployment.facts.monitoring.known() {
                Some(Monitoring::None) => (Standing::AtRisk, "An outage pages nobody.".to_owned()),
                Some(Monitoring::PagesAfter(wait)) => (
                    Standing::Undecided,
                    format!("You state that an outage pages after {wait}. That was not tested."),
                ),
                _ => (Standing::Undecided, "No file has alert rules.".to_owned()),
            },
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

    fn add_growth(&mut self, log: &Rates) {
        let before = self.counts();
        let LoggedGrowth { text, risks, undecided } = LoggedGrowth::of(log);
        self.risks.extend(risks);
        self.undecided.extend(undecided);
        self.state(Topic::Growth, Standing::OnTrack, before, text, None);
    }

    pub fn add_calendar(&mut self, looked_ahead: &Rehearsed<Calendar>) {
        let before = self.counts();
        let (calendar, page) = match looked_ahead {
            Some(Ok((calendar, page))) => (calendar, page),
            Some(Err(error)) => {
                let text = format!("No calendar was made: {error}.");
                self.undecided.push(text.clone());
                return self.state(Topic::Next, Standing::Undecided, before, text, None);
            }
            None => return,
        };
        let next = calendar.entries.iter().find(|entry| entry.verdict == Verdict::Fail);
        let text = next.map_or(calendar.headline.clone(), |entry| format!("{}: {}", entry.date, entry.what));
        if let Some(entry) = next.filter(|entry| entry.ending.at <= calendar.scope.began_at + SOON) {
            self.risks
                .push(Risk::new(Code::EndsSoon, Harm::NeedsPerson, text.clone()).advising(&entry.advice));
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
            "After a restore, up to 6 h of writes, about 22,000, would be lost. You promise an RPO of 60 \
             min."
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
}
