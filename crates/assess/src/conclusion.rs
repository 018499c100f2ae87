//! The standing of a deployment, and what keeps it from being decided. Only a deployment whose needed drills all ran is on track.

use crate::assessment::{Forecast, NotRun, Risk, Standing};
use crate::events::describe;
use crate::forecast::blockers;
use crate::reading::Reading;
use crate::statements::ENDS_SOON;
use crate::variant::Variant;
use crate::words::{availability, capitalised, duration, listed};
use vaultquake_intake::{Event, Harm};

pub fn undecided(variant: &Variant, not_run: &[NotRun]) -> Vec<String> {
    let mut by_reason: Vec<(&str, Vec<&str>)> = Vec::new();
    for NotRun { event, why, .. } in not_run.iter().filter(|it| it.is_needed) {
        match by_reason.iter_mut().find(|(other, _)| other == why) {
            Some((_, events)) => events.push(describe(*event).subject),
            None => by_reason.push((why, vec![describe(*event).subject])),
        }
    }
    let sentence = |(why, events): (&str, Vec<&str>)| {
        format!("No drill shows {}: {}.", listed(events, "or"), why.trim_end_matches('.'))
    };
    let mut undecided = Vec::from_iter(by_reason.into_iter().map(sentence));
    undecided.extend(variant.events().filter_map(|event| seen_rarely(variant, event)));
    undecided.extend(variant.plan.gaps.iter().cloned());
    undecided.extend(
        variant
            .deployment
            .unread
            .iter()
            .map(|file| format!("{} was not used: {}", file.path.display(), file.why)),
    );
    let has_stand_in = variant.events().any(|event| variant.readings(event).iter().any(|it| it.has_stand_in));
    if let Some(storage) = variant.deployment.server.config.untested_storage.as_ref().filter(|_| has_stand_in)
    {
        undecided
            .push(format!("The drills ran on a stand-in for {storage}, so their times may not be yours."));
    }
    undecided
}

/// What only a minority of the runs shows is no risk yet, and must not pass in silence.
fn seen_rarely(variant: &Variant, event: Event) -> Option<String> {
    let (readings, deployment) = (variant.readings(event), &variant.deployment);
    let count = |readings: &[Reading]| blockers(event, readings, deployment).len();
    let agreed = count(&readings);
    let rare = Vec::from_iter(readings.chunks(1).filter(|one| count(one) > agreed));
    Some(format!(
        "After {}, something did not come back in {} of {} runs. See {}.",
        describe(event).subject,
        rare.len(),
        readings.len(),
        rare.first()?[0].run.join("report.html").display()
    ))
}

/// The standing, with a sentence or two that say why.
pub fn conclude(forecast: &Forecast, risks: &[Risk], undecided: &[String]) -> (Standing, String) {
    let Forecast { slo_percent, budget_s, month_s, availability_percent, .. } = forecast;
    let allows = format!("{slo_percent} % allows {} a month.", duration(*budget_s));
    let expected = if forecast.events.is_empty() {
        "No drill has run.".to_owned()
    } else {
        let at_least = if undecided.is_empty() { "Expect" } else { "What was measured adds up to" };
        format!(
            "{at_least} {}, which is {}.",
            month_s.as_duration(),
            availability(availability_percent.typical)
        )
    };
    let grave = risks.first().filter(|risk| risk.is_grave()).map(|risk| match risk.harm {
        Harm::LosesData => "Data can be lost.",
        Harm::DoesNotStart => "A server or the cluster does not start with these files.",
        _ if risk.id == ENDS_SOON => "Something expires within a month.",
        Harm::NeedsPerson => "Something does not come back by itself.",
        _ => "A promise is not kept.",
    });
    let (standing, reason) = match grave {
        Some(reason) => (Standing::AtRisk, reason),
        None if month_s.typical > *budget_s => (Standing::AtRisk, "That is too much."),
        None if !undecided.is_empty() || forecast.events.is_empty() => {
            (Standing::Undecided, "Not everything was tested.")
        }
        None if month_s.high > *budget_s => {
            (Standing::Undecided, "Whether it holds depends on how often things happen; state your rates.")
        }
        None => (Standing::OnTrack, "Everything came back by itself."),
    };
    let worst = forecast.events.iter().max_by(|a, b| a.outage_s.total_cmp(&b.outage_s));
    let at_once =
        worst.filter(|cost| cost.outage_s > *budget_s && month_s.typical <= *budget_s).map(|cost| {
            format!(
                " {} alone would cost {}.",
                capitalised(describe(cost.event).subject),
                duration(cost.outage_s)
            )
        });
    (standing, format!("{allows} {expected} {reason}{}", at_once.unwrap_or_default()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::forecast::forecast;
    use crate::testing::{SOUND, outage, variant};

    fn standing(slo: f64, skipped: Option<Event>, risks: &[Risk]) -> Standing {
        let variant = variant(&SOUND);
        variant
            .events()
            .filter(|event| Some(*event) != skipped)
            .for_each(|event| variant.record(event, Ok(outage(5.0))));
        conclude(&forecast(&variant, Some(slo)), risks, &undecided(&variant, &variant.not_run())).0
    }

    #[test]
    fn a_deployment_is_on_track_only_if_all_its_drills_ran_and_the_whole_range_fits() {
        assert_eq!(standing(99.9, None, &[]), Standing::OnTrack);
        assert_eq!(standing(99.9, Some(Event::SlowLink), &[]), Standing::Undecided);
        assert_eq!(standing(99.997, None, &[]), Standing::Undecided, "twice the rates do not fit");
        assert_eq!(standing(99.9999, None, &[]), Standing::AtRisk);
        assert_eq!(
            standing(99.9, None, &[Risk::new("no-volume", Harm::LosesData, String::new())]),
            Standing::AtRisk
        );
    }

    #[test]
    fn a_cluster_that_hung_in_one_of_three_runs_is_not_on_track() {
        let variant = variant(&SOUND);
        variant.events().for_each(|event| variant.record(event, Ok(outage(5.0))));
        variant.record(Event::DiskFull, Ok(outage(5.0)));
        variant.record(Event::DiskFull, Ok(Reading { breakdown: Some("n1 hangs".into()), ..outage(240.0) }));
        assert_eq!(
            undecided(&variant, &variant.not_run()),
            ["After a full data disk, something did not come back in 1 of 3 runs. See runs/a/report.html."]
        );
    }
}
