//! The risks as SARIF, which code hosts show in a pull request.

use crate::assessment::{Loss, Risk, Standing};
use vaultquake_input::configcheck::Severity;
use vaultquake_inspect::intake::SourceLocation;

/// A certain loss, and a risk without a line of its own, are shown at `deployment`.
pub fn sarif(
    risks: &[Risk],
    losses: &[Loss],
    undecided: &[String],
    deployment: &SourceLocation,
) -> serde_json::Value {
    let finding = |risk: &Risk| risk.as_finding().at(risk.locations.iter().chain([deployment]).cloned());
    let certain = losses.iter().filter(|loss| loss.standing == Standing::AtRisk).filter_map(Loss::as_finding);
    let certain = certain.map(|loss| loss.at([deployment.clone()]));
    let remarks = undecided.iter().map(|uncertainty| (Severity::Warning, uncertainty.clone()));
    vaultquake_inspect::check::sarif::log(
        &risks.iter().map(finding).chain(certain).collect::<Vec<_>>(),
        &remarks.collect::<Vec<_>>(),
    )
}
