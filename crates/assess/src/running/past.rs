//! Sets what Prometheus has seen beside what the forecast gives for the same events.

use crate::assessment::{Forecast, Past, PastIncident, Risk, Standing, Topic};
use crate::rates::MONTH_S;
use crate::statements::Statements;
use crate::words::{availability, duration, listed};
use vaultquake_inspect::intake::running::{History, Incident, Record, api_location};
use vaultquake_inspect::intake::{Code, Harm};
use vaultquake_model::counted;

/// Election timers are random between one and two timeouts, so an outage can be this much longer than that of
/// a drill.
const SCATTER: f64 = 2.0;
const SCRAPE_LAG_MAX_S: i64 = 600;

/// The risk that Prometheus gets no metrics from a node that runs.
pub fn unscraped(record: &Record) -> Option<Risk> {
    let leader =
        record.nodes.first().map(|report| &report.node).filter(|name| {
            record.has_leader == Some(true) && record.voters().any(|voter| voter.id == **name)
        });
    let misses_leader = record.history.as_ref().is_some_and(|history| {
        !history.sees_all_nodes
            && record.collected_at.as_second() - history.until.as_second() > SCRAPE_LAG_MAX_S
    });
    let mut nodes: Vec<_> = record.unscraped.iter().filter(|node| Some(*node) != leader).cloned().collect();
    let leader = leader.filter(|name| record.unscraped.contains(name) || misses_leader && nodes.is_empty());
    nodes.extend(leader.map(|name| format!("{name}, which is the leader")));
    nodes.first()?;
    let what = format!("Prometheus gets no metrics from {}.", listed(nodes, "and"));
    Some(Risk::new(Code::MetricsNotExported, Harm::Unnoticed, what).at([api_location("--prometheus")]).advising(
        "Make every node a target. Prometheus shows on its page of targets why a scrape fails; a node \
         exports nothing while its `prometheus_retention_time` is 0.",
    ))
}

pub fn state(history: &History, forecast: &Forecast, statements: &mut Statements) -> Past {
    let before = statements.counts();
    let observed_s = history.observed.0.as_secs_f64().max(1.0);
    let time = duration(observed_s);
    let changes = counted(history.leader_changes.into(), "change");
    let months = (observed_s / MONTH_S).max(1.0);
    let doubtful_s = history.doubtful.0.as_secs_f64();
    if doubtful_s > 0.0 && history.outage_s() + doubtful_s > forecast.budget_s * months {
        let time = duration(doubtful_s);
        statements.undecided.push(format!(
            "For {time} Prometheus saw no leader, but a node that it did not scrape may have led. If none \
             did, the SLO was missed."
        ));
    }
    let counts = if history.sees_all_nodes { history.restarts.zip(history.seals) } else { None };
    let Some((restarts, seals)) = counts else {
        let text = format!(
            "In {time} of scrapes Prometheus saw {changes} of leader. The availability is not known, \
             because it does not see each node itself."
        );
        statements.state(Topic::Past, Standing::Undecided, before, text, None);
        return Past::default();
    };
    let incidents: Vec<_> =
        history.incidents.iter().map(|incident| compared(incident, history, forecast)).collect();
    let sum =
        |part: fn(&PastIncident) -> f64| incidents.iter().fold(0.0, |sum, incident| sum + part(incident));
    let percent = |outage_s: f64| (100.0 - outage_s / observed_s * 100.0).max(0.0);
    let reached = percent(history.outage_s());
    let expected = percent(sum(|incident| incident.forecast_s.unwrap_or(0.0)));
    let unexplained_s = sum(|incident| incident.unexplained_s);
    let mut text = format!(
        "In {time} of scrapes there was a leader {} of the time, with {changes} of leader, {} and {}.",
        availability(reached),
        counted(restarts.into(), "restart"),
        counted(seals.into(), "sealed node"),
    );
    if doubtful_s > 0.0 {
        text += &format!(" For another {} the scrapes do not show whether a node led.", duration(doubtful_s));
    }
    let has_forecast = !forecast.events.is_empty();
    if has_forecast {
        text += &format!(" For these events the forecast gives {}.", availability(expected));
    }
    if has_forecast && unexplained_s > 0.0 {
        text += &format!(" It does not explain {} of outage.", duration(unexplained_s));
    }
    let blur_s = history.resolution.0.as_secs_f64() * f64::from(history.leader_changes).sqrt();
    if history.outage_s() - blur_s > forecast.budget_s * months {
        let outage = duration(history.outage_s());
        let allowed = duration(forecast.budget_s * months);
        let what = format!(
            "In {time} of scrapes Prometheus saw no leader for {outage}, and your SLO allows {allowed}."
        );
        statements
            .risks
            .push(Risk::new(Code::SloMissed, Harm::BreaksPromise, what).at([api_location("--prometheus")]));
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
        forecast_percent: if has_forecast { Some(expected) } else { None },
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
