//! Checks `expect`: every id must be known, promised by the blueprint, and testable with this scenario.

use super::{objective, service_level};
use crate::error_collector::{ErrorCollector, check_all};
use crate::raw::expectation::RawExpect;
use crate::schema_values::expectations;
use crate::spanned::Spanned;
use crate::yaml::Text;
use vaultquake_model::{
    Criterion, InvariantId, ObjectiveId, RoutedObjective, ScenarioFeatures, ServiceLevel, ViolationCode,
};

/// The codes under `shows`.
pub(crate) fn shown_violations(checker: &mut ErrorCollector, codes: &[Text]) -> Option<Vec<String>> {
    checker.no_duplicates(codes, "code");
    check_all(codes, |text| {
        let code = checker.variant(text, "code of a violation", ViolationCode::ALL, ViolationCode::name)?;
        Some(code.name().to_owned())
    })
}

pub(crate) fn check(
    checker: &mut ErrorCollector,
    raw: &Spanned<RawExpect>,
    features: &ScenarioFeatures,
) -> Option<Vec<String>> {
    let RawExpect { named, assertions } = &raw.value;
    if named.is_empty() && assertions.is_empty() {
        let help = "add what must hold, such as `no-lost-writes`; otherwise nothing is judged";
        return checker.reject(raw, "`expect` is empty", help);
    }
    let named: Vec<Text> = named.iter().map(objective::normalise_percentile_id).collect();
    checker.no_duplicates(&named, "expectation");
    for text in &named {
        let id = text.value.as_str();
        if !objective::is_known(checker, text, "objective or invariant", &expectations()) {
            continue;
        }
        if is_not_promised(checker, text, features) {
            continue;
        }
        let missing = match ServiceLevel::of(id) {
            Some(level) => service_level::missing(&level, features),
            None => Criterion::find(id)
                .and_then(|criterion| criterion.missing(features))
                .map(|missing| (missing.reason.to_owned(), missing.help.to_owned()))
                .or_else(|| unused_route(id, features)),
        };
        if let Some((reason, help)) = missing {
            checker.error(text, format!("`{id}` cannot be judged here: {reason}"), help);
        }
    }
    let mut ids: Vec<String> = named.iter().map(|text| text.value.clone()).collect();
    // A run in which a client exits or gives up must not pass.
    let implied = [
        (features.runs_clients, InvariantId::ClientsRecover),
        (features.runs_applications, InvariantId::AppRecovers),
    ];
    for (applies, invariant) in implied {
        if applies && !ids.iter().any(|id| id == invariant.name()) {
            ids.push(invariant.name().to_owned());
        }
    }
    Some(ids)
}

/// Why the route that an objective names is not measured, and how to fix it.
fn unused_route(id: &str, features: &ScenarioFeatures) -> Option<(String, String)> {
    let routed = RoutedObjective::from_id(id)?;
    if features.load?.iter().any(|load| routed.includes(load)) {
        return None;
    }
    let RoutedObjective { objective, route } = routed;
    let workload = if objective == ObjectiveId::AuthSuccess { "approle.login" } else { "kv2.write" };
    Some((
        format!("no load that it measures has the route `{route}`"),
        format!("add a load such as `{{ workload: {workload}, route: \"{route}\", rate: 20/s }}`"),
    ))
}

fn is_not_promised(checker: &mut ErrorCollector, text: &Text, features: &ScenarioFeatures) -> bool {
    let id = text.value.as_str();
    let Some(blueprint) = features.blueprint else { return false };
    let needs_a_promise = match ObjectiveId::from_id(id) {
        Some(objective) => !objective.criterion().limit_from_scenario,
        None => ServiceLevel::of(id).is_some(),
    };
    let missing = needs_a_promise && !blueprint.objectives.iter().any(|objective| objective.id == id);
    if missing {
        let promised: Vec<&str> =
            blueprint.objectives.iter().map(|objective| objective.id.as_str()).collect();
        let message = format!("the blueprint `{}` promises no `{id}`", blueprint.name);
        let help = format!(
            "promise it in the scenario, for example `objectives: [{}]`; the blueprint promises {}",
            objective::example(id),
            crate::suggest::list(promised)
        );
        checker.error(text, message, help);
    }
    missing
}
