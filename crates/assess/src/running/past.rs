//! Sets what Prometheus has seen beside what the forecast gives for the same events.

use crate::assessment::{Forecast, Past, PastIncident, Risk, Standing, Topic};
use crate::rates::MONTH_S;
use crate::statements::Statements;
use crate::words::{availability, duration};
use vaultquake_intake::running::{History, Incident, api_place};
use vaultquake_intake::{Code, Harm};
use vaultquake_model::counted;

/// Election timers are random between one and two timeouts, so an outage can be this much longer than that of a drill.
const SCATTER: f64 = 2.0;

pub fn state(history: &History, forecast: &Forecast, statements: &mut Statements) -> Past {
    let (before, observed_s) = (statements.counts(), history.observed.0.as_secs_f64().max(1.0));
    let (time, changes) = (duration(observed_s), counted(history.leader_changes.into(), "change"));
    let (months, doubtful_s) = ((observed_s / MONTH_S).max(1.0), history.doubtful.0.as_secs_f64());
    if doubtful_s > 0.0 && history.outage_s() + doubtful_s > forecast.budget_s * months {
        let time = duration(doubtful_s);
        statements.undecided.push(format!(
            "For {time} Prometheus saw no leader, and then another one. If those were outages, the SLO was \
             missed."
        ));
    }
    if !history.sees_all_nodes {
        let text = format!(
            "In {time} of scrapes Prometheus saw {changes} of leader. The availability is not known, \
             because it does not see each node itself."
        );
        statements.state(Topic::Past, Standing::Undecided, before, text, None);
        return Past::default();
    }
    let incidents =
        Vec::from_iter(history.incidents.iter().map(|incident| compared(incident, history, forecast)));
    let sum =
        |part: fn(&PastIncident) -> f64| incidents.iter().fold(0.0, |sum, incident| sum + part(incident));
    let percent = |outage_s: f64| (100.0 - outage_s / observed_s * 100.0).max(0.0);
    let (reached, expected) =
        (percent(history.outage_s()), percent(sum(|incident| incident.forecast_s.unwrap_or(0.0))));
    let unexplained_s = sum(|incident| incident.unexplained_s);
    let mut text = format!(
        "In {time} of scrapes there was a leader {} of the time, with {changes} of leader, {} and {}.",
        availability(reached),
        counted(history.restarts.into(), "restart"),
        counted(history.seals.into(), "sealed node"),
    );
    let has_forecast = !forecast.events.is_empty();
    if has_forecast {
        text += &format!(" For these events the forecast gives {}.", availability(expected));
    }
    if has_forecast && unexplained_s > 0.0 {
        text += &format!(" It does not explain {} of outage.", duration(unexplained_s));
    }
    let blur_s = history.resolution.0.as_secs_f64() * f64::from(history.leader_changes).sqrt();
    if history.outage_s() - blur_s > forecast.budget_s * months {
        let (outage, allowed) = (duration(history.outage_s()), duration(forecast.budget_s * months));
        let what = format!(
            "In {time} of scrapes Prometheus saw no leader for {outage}, and your SLO allows {allowed}."
        );
        statements
            .risks
            .push(Risk::new(Code::SloMissed, Harm::BreaksPromise, what).at([api_place("--prometheus")]));
    } else if forecast.month_s.high <= forecast.budget_s
        && forecast.month_s.high + unexplained_s / months > forecast.budget_s
    {
        statements.undecided.push(
            "With the past outages that no drill explains, the forecast exceeds the budget. Find their \
             cause."
                .to_owned(),
        );
    }
    let at_best = if unexplained_s > 0.0 || reached < forecast.slo_percent {
        Standing::Undecided
    } else {
        Standing::OnTrack
    };
    statements.state(Topic::Past, at_best, before, text, None);
    Past {
        availability_percent: Some(reached),
        forecast_percent: has_forecast.then_some(expected),
        unexplained_s,
        incidents,
    }
}

fn compared(incident: &Incident, history: &History, forecast: &Forecast) -> PastIncident {
    let outage_s = incident.outage.0.as_secs_f64();
    let forecast_s =
        forecast.events.iter().find(|cost| Some(cost.event) == incident.event).map(|cost| cost.outage_s);
    let expected_s = forecast_s.unwrap_or(0.0);
    let is_explained = outage_s <= SCATTER * expected_s + history.resolution.0.as_secs_f64();
    PastIncident {
        at: incident.at.to_string(),
        event: incident.event,
        outage_s,
        forecast_s,
        unexplained_s: if is_explained { 0.0 } else { outage_s - expected_s },
    }
}
