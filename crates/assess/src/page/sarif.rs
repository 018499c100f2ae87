//! The risks as SARIF, which code hosts show in a pull request.

use crate::assessment::Risk;
use vaultquake_configcheck::Severity;
use vaultquake_intake::SourceLocation;

/// A risk without a line of its own is shown at `deployment`.
pub fn sarif(risks: &[Risk], undecided: &[String], deployment: &SourceLocation) -> serde_json::Value {
    let finding = |risk: &Risk| risk.as_finding().at(risk.locations.iter().chain([deployment]).cloned());
    let remarks = undecided.iter().map(|uncertainty| (Severity::Warning, uncertainty.clone()));
    vaultquake_check_driver::sarif::log(
        &risks.iter().map(finding).collect::<Vec<_>>(),
        &remarks.collect::<Vec<_>>(),
    )
}
