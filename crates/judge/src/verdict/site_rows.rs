//! The latency of each load by the site of the leader, for the whole run and for each of its periods.

use crate::facts::{Facts, Latencies};
use crate::objectives::{StepSpan, step_spans};
use std::collections::BTreeMap;
use vaultquake_model::{Distance, Event, Outcome, Phase, ProbeWhen, Role, SiteLatency, SiteResults, Sites};

/// A time in which polls saw a node of `site` as the leader.
struct Term<'s> {
    site: &'s str,
    start_ms: f64,
    end_ms: f64,
}

pub(super) fn site_results(facts: &Facts) -> Option<SiteResults> {
    let sites = facts.run.info.scenario.deployment.sites.as_ref()?;
    let terms = terms(facts, sites);
    let periods = periods(facts);
    let mut latencies = Vec::new();
    for load in 0..facts.loads.len() {
        latencies.extend(periods.iter().flat_map(|period| rows(facts, load, period, &terms)));
    }
    Some(SiteResults {
        sites: sites.clone(),
        distances: measured(facts, ProbeWhen::Before),
        distances_at_end: measured(facts, ProbeWhen::After),
        latencies,
    })
}

fn measured(facts: &Facts, wanted: ProbeWhen) -> Vec<Distance> {
    let found = facts.events().find_map(|(_, event)| match event {
        Event::DistancesMeasured { when, distances } if *when == wanted => Some(distances.clone()),
        _ => None,
    });
    found.unwrap_or_default()
}

fn terms<'s>(facts: &Facts, sites: &'s Sites) -> Vec<Term<'s>> {
    let mut terms = Vec::new();
    for track in &facts.roles {
        let Some(site) = sites.site_of(&track.node) else { continue };
        terms.extend(track.seen_as(Role::Active).map(|(start_ms, end_ms)| Term { site, start_ms, end_ms }));
    }
    terms
}

fn periods(facts: &Facts) -> Vec<StepSpan> {
    let whole = StepSpan {
        name: SiteLatency::WHOLE_RUN.into(),
        start_ms: facts.judged_from_ms(),
        end_ms: facts.load_end_ms,
    };
    let mut periods = vec![whole];
    for span in &facts.phases {
        match span.phase {
            Phase::Fault => periods.extend(step_spans(facts, span)),
            Phase::Steady | Phase::Recovery => {
                periods.push(StepSpan {
                    name: span.phase.name().into(),
                    start_ms: span.start_ms,
                    end_ms: span.end_ms,
                });
            }
            _ => {}
        }
    }
    periods
}

fn rows(facts: &Facts, index: usize, period: &StepSpan, terms: &[Term]) -> Vec<SiteLatency> {
    let load = &facts.loads[index];
    let mut by_site: BTreeMap<&str, Latencies> = BTreeMap::new();
    for term in terms {
        let start_ms = term.start_ms.max(period.start_ms);
        let end_ms = term.end_ms.min(period.end_ms);
        if start_ms < end_ms {
            let requests = facts.of_load(load).unsorted_within(start_ms, end_ms);
            let served = requests.filter(|request| request.outcome == Outcome::Ok);
            by_site
                .entry(term.site)
                .or_default()
                .add(&Latencies::of(served.map(|request| request.latency_us())));
        }
    }
    by_site.retain(|_, latencies| latencies.count() > 0);
    let row = |(site, latencies): (&str, Latencies)| SiteLatency {
        load: load.name.clone(),
        from: facts.run.info.scenario.site_of_load(index).unwrap_or_default().to_owned(),
        period: period.name.clone(),
        leader_site: site.to_owned(),
        requests: latencies.count(),
        p50_us: latencies.quantile_us(0.5),
        p99_us: latencies.quantile_us(0.99),
    };
    by_site.into_iter().map(row).collect()
}
