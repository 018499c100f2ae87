//! The risks as SARIF, which code hosts show in a pull request.

use crate::assessment::Risk;
use vaultquake_configcheck::Severity;
use vaultquake_intake::Place;

/// A risk without a line of its own is shown at `deployment`.
pub fn sarif(risks: &[Risk], undecided: &[String], deployment: &Place) -> serde_json::Value {
    let finding = |risk: &Risk| risk.as_finding().at(risk.places.iter().chain([deployment]).cloned());
    let remarks = undecided.iter().map(|doubt| (Severity::Warning, doubt.clone()));
    vaultquake_check_driver::sarif::log(
        &risks.iter().map(finding).collect::<Vec<_>>(),
        &remarks.collect::<Vec<_>>(),
    )
}
