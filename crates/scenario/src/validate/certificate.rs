//! Checks faults that need certificates.

use crate::error_collector::ErrorCollector;
use crate::raw::RawScenario;
use vaultquake_model::{Blueprint, FaultKind};

/// Reports certificate faults if the blueprint has no TLS.
pub(crate) fn need_tls(checker: &mut ErrorCollector, blueprint: Option<&Blueprint>, file: &RawScenario) {
    let Some(blueprint) = blueprint.filter(|blueprint| !blueprint.tls.enabled) else { return };
    for raw in file.steps() {
        for kind in [FaultKind::RenewCertificate, FaultKind::ExpireCertificate] {
            if let Some(aim) = raw.value.aim(kind) {
                let message = format!("`{kind}` needs TLS, and the blueprint `{}` has none", blueprint.name);
                let help = "use a blueprint with `tls: { enabled: true }`, such as `alphapulse`";
                checker.error(aim, message, help);
            }
        }
    }
}
