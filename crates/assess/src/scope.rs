//! What an assessment has tested and what not, in the few words that its first screen has room for.

use crate::assessment::{Forecast, NotRun};
use crate::events::describe;
use crate::variant::Variant;
use crate::words::listed;
use vaultquake_inspect::intake::{Event, Route};
use vaultquake_model::{Server, counted};

const EVENTS_NAMED_MAX: usize = 3;

pub fn tested(variant: &Variant, forecast: &Forecast, server: &Server) -> String {
    format!(
        "{} ran on {} of {} {}, with requests {}.",
        counted(forecast.events.len() as u64, "drill"),
        variant.plan.nodes,
        server.product,
        server.version,
        forecast.route
    )
}

pub fn not_tested(variant: &Variant, not_run: &[NotRun], server: &Server, has_restored: bool) -> String {
    let deployment = &variant.deployment;
    let facts = &deployment.facts;
    let other_version = facts.version.known().filter(|version| !crate::equipment::runs(version, server));
    let mut parts: Vec<_> =
        other_version.map(|version| format!("your version {version}")).into_iter().collect();
    if other_version.is_none()
        && facts.is_enterprise()
        && vaultquake_model::enterprise_edition(&server.version).is_none()
    {
        parts.push("your edition, Vault Enterprise".to_owned());
    }
    parts.extend(deployment.server.config.untested_storage.as_ref().map(|storage| format!("your {storage}")));
    let is_left_out = |event| deployment.promises.events_per_month.get(event) == Some(&0.0);
    let missed: Vec<_> =
        not_run.iter().filter(|drill| drill.is_needed || is_left_out(&drill.event)).collect();
    if missed.len() > EVENTS_NAMED_MAX {
        parts.push(format!("{} kinds of events", missed.len()));
    } else {
        parts.extend(missed.iter().map(|drill| describe(drill.event).subject.to_owned()));
    }
    let has_route = variant.plan.has_ingress || facts.route.known() == Some(&Route::Direct);
    let has_alerts = variant.all_readings().any(|run| run.paged.is_some());
    let of_zone = match deployment.facts.nodes_in_largest_zone() {
        Some(1) => Event::LeaderLost,
        _ => Event::ZoneLost,
    };
    let has_zone = facts.zones.is_known() && !variant.readings(of_zone).is_empty();
    let others = [
        (has_route, "the route of your clients"),
        (has_alerts, "your alerts"),
        (has_restored, "a restore from your backup"),
        (has_zone || missed.iter().any(|drill| drill.event == Event::ZoneLost), "the loss of a zone"),
    ];
    parts.extend(others.into_iter().filter(|(was_tested, _)| !was_tested).map(|(_, part)| part.to_owned()));
    let data = if variant.takeover.get().is_some() { "" } else { " and data" };
    parts.push(format!("production's load{data}"));
    format!("The assessment does not cover {}.", listed(parts, "or"))
}
