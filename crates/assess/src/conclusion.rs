//! The standing of a deployment, and its cause. A guess carries no verdict, neither a good nor a bad one.

use crate::assessment::{Difference, EventCost, Forecast, Loss, Risk, Standing, TotalLoss};
use crate::events::describe;
use crate::uncertainties::NO_DRILL_SHOWS;
use crate::words::{availability, duration};
use vaultquake_inspect::intake::{Basis, Code, FactName, Harm, SheetRow, open_questions};
use vaultquake_model::policy::{Observation, decide};
use vaultquake_model::{CheckOutcome, Excuse, UsedExcuse, counted};

/// The facts with which the expected outage can grow.
const OF_FORECAST: [FactName; 8] = {
    use FactName::*;
    [Nodes, Storage, Seal, Configuration, Unseal, Route, Audit, Monitoring]
};

pub struct Conclusion {
    pub standing: Standing,
    /// A sentence that names the cause of the standing, and one about the budget.
    pub headline: String,
    pub excuses: Vec<UsedExcuse>,
}

/// `excused` is what is neither a risk nor undecided, because an excuse is claimed for it.
pub fn conclude(
    sheet: &[SheetRow],
    forecast: &Forecast,
    risks: &[Risk],
    total_loss: &TotalLoss,
    undecided: &[String],
    excused: Vec<Observation>,
) -> Conclusion {
    let budget = budget_outcome(sheet, forecast);
    let questions = open_questions(sheet).len() as u64;
    let mut observations = vec![Observation::new("the budget", budget)];
    if questions > 0 {
        observations.push(Observation::new("the facts", CheckOutcome::Undecided));
    }
    observations.extend(risks.iter().filter_map(Risk::observation));
    observations.extend(total_loss.losses.iter().filter_map(Loss::observation));
    observations
        .extend(undecided.iter().map(|uncertainty| Observation::new(uncertainty, CheckOutcome::Undecided)));
    observations.extend(excused);
    let decision = decide(&observations);
    Conclusion {
        standing: decision.verdict.into(),
        headline: headline(forecast, budget, questions, risks, total_loss, undecided),
        excuses: decision.excuses,
    }
}

fn budget_outcome(sheet: &[SheetRow], forecast: &Forecast) -> CheckOutcome {
    let Forecast { budget_s, month_s, events, .. } = forecast;
    let rests_on_guess =
        sheet.iter().any(|row| row.basis == Basis::Guessed && OF_FORECAST.contains(&row.fact));
    let is_upper_bound = events.iter().any(|cost| cost.is_upper_bound);
    if events.is_empty() {
        CheckOutcome::Undecided
    } else if month_s.typical > *budget_s && !is_upper_bound && !rests_on_guess {
        CheckOutcome::Missed
    } else if month_s.typical.max(month_s.high) > *budget_s {
        CheckOutcome::Undecided
    } else {
        CheckOutcome::Held
    }
}

impl Risk {
    /// `None` if it counts only through the forecast or a doubt, or not at all.
    fn observation(&self) -> Option<Observation> {
        if self.accepted.is_some() {
            self.acceptance()
        } else if self.is_grave() {
            Some(Observation::new(&self.id, self.outcome()))
        } else if self.is_safety_violation {
            // Its drill ran on a guess.
            Some(Observation::new(&self.id, CheckOutcome::Undecided))
        } else {
            None
        }
    }

    pub fn outcome(&self) -> CheckOutcome {
        if self.is_safety_violation { CheckOutcome::Violated } else { CheckOutcome::Missed }
    }

    /// `None` unless it is accepted.
    pub fn acceptance(&self) -> Option<Observation> {
        let mut observation = Observation::new(&self.id, self.outcome());
        observation.claim(Excuse::Accepted, self.accepted.as_ref()?);
        Some(observation)
    }
}

impl Loss {
    /// `None` if it is guarded.
    fn observation(&self) -> Option<Observation> {
        let check = format!("{} {}", self.as_finding()?.code.name(), self.of.name());
        let outcome =
            if self.standing == Standing::AtRisk { CheckOutcome::Missed } else { CheckOutcome::Undecided };
        let mut observation = Observation::new(&check, outcome);
        if let Some(reason) = &self.accepted {
            observation.claim(Excuse::Accepted, reason);
        }
        Some(observation)
    }
}

impl Difference {
    /// `None` unless it can change a result and is accepted.
    pub fn acceptance(&self) -> Option<Observation> {
        if !self.can_change_result {
            return None;
        }
        let check = format!("{} {}", self.code.name(), self.location());
        let mut observation = Observation::new(check.trim_end(), CheckOutcome::Undecided);
        observation.claim(Excuse::Accepted, self.accepted.as_ref()?);
        Some(observation)
    }
}

fn headline(
    forecast: &Forecast,
    budget: CheckOutcome,
    questions: u64,
    risks: &[Risk],
    total_loss: &TotalLoss,
    undecided: &[String],
) -> String {
    let Forecast { slo_percent, budget_s, month_s, availability_percent, events, .. } = forecast;
    let allows = format!("your SLO of {slo_percent} % allows {}", duration(*budget_s));
    if let Some(risk) = risks.iter().find(|risk| risk.is_grave()) {
        let costs =
            events.iter().filter(|cost| risk.harm == Harm::NeedsPerson && risk.events.contains(&cost.event));
        let worst_s = costs.map(|cost| cost.outage_s).reduce(f64::max);
        let cost = worst_s.map(|seconds| {
            format!(" One such outage costs up to {}, and {allows} a month.", duration(seconds))
        });
        return cause(risk) + &cost.unwrap_or_default();
    }
    if let Some(cause) = total_loss.cause_of_risk() {
        return cause;
    }
    let by_month = |a: &&EventCost, b: &&EventCost| a.month_s.typical.total_cmp(&b.month_s.typical);
    let Some(costliest) = events.iter().max_by(by_month) else {
        let reason = undecided
            .iter()
            .filter(|uncertainty| uncertainty.starts_with(NO_DRILL_SHOWS))
            .find_map(|uncertainty| uncertainty.split_once(": "));
        return format!(
            "No drill gave a result{}",
            reason.map_or(".".into(), |(_, reason)| format!(": {reason}"))
        );
    };
    let is_upper_bound = events.iter().any(|cost| cost.is_upper_bound);
    let cause = if month_s.typical > *budget_s && is_upper_bound {
        "The machine was overloaded, so run again when nothing else runs.".to_owned()
    } else if budget == CheckOutcome::Missed {
        format!("Outages exceed the budget, and {} costs the most.", describe(costliest.event).subject)
    } else if questions > 0 {
        format!("The verdict depends on {} about the deployment.", counted(questions, "open question"))
    } else if let Some(uncertainty) = undecided.first() {
        first_sentence(uncertainty).to_owned()
    } else if budget == CheckOutcome::Undecided {
        "The verdict depends on how often things fail, so state your rates.".to_owned()
    } else {
        let reasons = risks.iter().map(|risk| &risk.accepted);
        let accepted =
            reasons.chain(total_loss.losses.iter().map(|loss| &loss.accepted)).flatten().count() as u64;
        let cause = match accepted {
            0 => "The service came back by itself after every drill".to_owned(),
            _ => format!("Apart from {} nothing grave was found", counted(accepted, "accepted risk")),
        };
        format!("{cause}, and the forecast is {}.", availability(availability_percent.typical))
    };
    let at_most = if is_upper_bound { "at most " } else { "" };
    format!("{cause} The tested events cost {at_most}{} a month, and {allows}.", month_s.as_duration())
}

fn cause(risk: &Risk) -> String {
    let because = match risk.code {
        Code::BalancerKeepsNode => "the load balancer keeps sending requests to a node that does not serve",
        Code::UnsealedByHand => "people have to unseal the nodes",
        Code::NoFailover => "no other node takes over",
        Code::ClientFails => "an Agent or a Proxy gives up",
        Code::AuditBlocked => "a blocked audit device stops all requests",
        _ => return first_sentence(&risk.what).to_owned(),
    };
    format!("An outage can last until a person ends it, because {because}.")
}

fn first_sentence(text: &str) -> &str {
    let end = [". ", "? "].iter().filter_map(|stop| text.find(stop)).min();
    end.map_or(text, |end| &text[..=end])
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::forecast::forecast;
    use crate::reading::DrillResult;
    use crate::testing::{HAPROXY, RAFT, SOUND, no_loss, outage, variant};
    use crate::uncertainties::{undecided, unmeasured};
    use vaultquake_inspect::intake::Event;

    fn standing(slo: f64, skipped: Option<Event>, risks: &[Risk]) -> Standing {
        let variant = variant(&SOUND);
        variant
            .events()
            .filter(|event| Some(*event) != skipped)
            .for_each(|event| variant.record(event, Ok(outage(5.0))));
        conclude(
            &variant.deployment.facts.sheet(),
            &forecast(&variant, Some(slo)),
            risks,
            &no_loss(),
            &undecided(&variant, &variant.not_run()),
            Vec::new(),
        )
        .standing
    }

    /// Every drill has a short outage.
    fn standing_of(files: &[(&str, &str)]) -> Standing {
        let variant = variant(files);
        variant.events().for_each(|event| variant.record(event, Ok(outage(2.0))));
        let forecast = forecast(&variant, None);
        let risks = crate::risks::risks(&variant, &forecast, Vec::new());
        let mut uncertainties = undecided(&variant, &variant.not_run());
        uncertainties.extend(unmeasured(&variant, &risks));
        conclude(&variant.deployment.facts.sheet(), &forecast, &risks, &no_loss(), &uncertainties, Vec::new())
            .standing
    }

    fn with_sheet(sheet: &str) -> Standing {
        standing_of(&[RAFT, SOUND[1], ("vaultquake.yaml", sheet)])
    }

    #[test]
    fn any_fact_that_is_not_known_keeps_a_deployment_from_being_on_track() {
        let sheet = SOUND[2].1;
        assert_eq!(with_sheet(sheet), Standing::OnTrack);
        for line in sheet.lines().skip(1) {
            assert_eq!(with_sheet(&sheet.replace(line, "")), Standing::Undecided, "without {line}");
        }
    }

    #[test]
    fn checks_that_take_minutes_are_on_track_only_if_that_is_allowed() {
        let haproxy = HAPROXY.1.replace("inter 10s", "inter 60s");
        for (promise, expected) in [("", Standing::Undecided), ("failover: 10m", Standing::OnTrack)] {
            let sheet = SOUND[2].1.replace("route: direct", promise);
            assert_eq!(standing_of(&[RAFT, SOUND[1], (HAPROXY.0, &haproxy), (SOUND[2].0, &sheet)]), expected);
        }
    }

    #[test]
    fn that_there_is_none_is_a_fact() {
        for (old, new, expected) in [
            ("backup_every: 1h", "backup_every: never", Standing::AtRisk),
            ("restarts: true", "restarts: false", Standing::AtRisk),
            ("[file, stdout]", "none", Standing::OnTrack),
            ("zones: 3", "zones: 2", Standing::Undecided),
        ] {
            assert_eq!(with_sheet(&SOUND[2].1.replace(old, new)), expected, "{new}");
        }
    }

    #[test]
    fn a_risk_that_rests_on_a_guess_decides_nothing_until_it_is_confirmed() {
        assert_eq!(standing_of(&[RAFT, SOUND[2]]), Standing::Undecided);
        assert_eq!(standing_of(&[RAFT, ("vaultquake.yaml", "unseal: people")]), Standing::AtRisk);
    }

    #[test]
    fn a_file_that_was_not_understood_must_be_reviewed() {
        let proxy = ("Caddyfile", "reverse_proxy vault-1.example:8200\n");
        assert_eq!(standing_of(&[RAFT, SOUND[1], SOUND[2], proxy]), Standing::Undecided);
        let reviewed = format!("{}reviewed: Caddy*\n", SOUND[2].1);
        assert_eq!(standing_of(&[RAFT, SOUND[1], (SOUND[2].0, &reviewed), proxy]), Standing::OnTrack);
    }

    #[test]
    fn a_deployment_is_on_track_only_if_all_its_drills_ran_and_the_whole_range_fits() {
        assert_eq!(standing(99.9, None, &[]), Standing::OnTrack);
        assert_eq!(standing(99.9, Some(Event::SlowLink), &[]), Standing::Undecided);
        assert_eq!(standing(99.997, None, &[]), Standing::Undecided, "twice the rates do not fit");
        assert_eq!(standing(99.9999, None, &[]), Standing::AtRisk);
        assert_eq!(
            standing(99.9, None, &[Risk::new(Code::NoVolume, Harm::LosesData, String::new())]),
            Standing::AtRisk
        );
    }

    #[test]
    fn a_cluster_that_hung_in_one_of_three_runs_is_not_on_track() {
        let variant = variant(&SOUND);
        variant.events().for_each(|event| variant.record(event, Ok(outage(5.0))));
        variant.record(Event::DiskFull, Ok(outage(5.0)));
        variant
            .record(Event::DiskFull, Ok(DrillResult { breakdown: Some("n1 hangs".into()), ..outage(240.0) }));
        assert_eq!(
            undecided(&variant, &variant.not_run()),
            ["After a full data disk, the service or a client did not come back in 1 of 3 runs. See \
              runs/a/report.html."]
        );
    }

    #[test]
    fn a_grave_risk_with_a_guessed_link_leaves_the_verdict_undecided() {
        let variant = variant(&SOUND);
        let mut risk = Risk::new(Code::BackupDeletable, Harm::LosesData, String::new());
        assert_eq!(unmeasured(&variant, &[risk.clone()]).count(), 0);
        risk.guesses.push("the backups go to this bucket".to_owned());
        assert!(unmeasured(&variant, &[risk]).any(|doubt| doubt.contains("holds if the backups go")));
    }
}
