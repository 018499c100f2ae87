//! Checks faults that need certificates.

use crate::error_collector::ErrorCollector;
use crate::raw::RawScenario;
use vaultquake_model::{Blueprint, FaultKind, ServerConfig};

/// Reports certificate faults if the nodes have no TLS. With a `config`, its listeners decide that.
pub(crate) fn need_tls(
    checker: &mut ErrorCollector,
    blueprint: Option<&Blueprint>,
    config: Option<&ServerConfig>,
    file: &RawScenario,
) {
    let Some(blueprint) = blueprint.filter(|blueprint| !blueprint.tls.enabled) else { return };
    for raw in file.steps() {
        for kind in [FaultKind::RenewCertificate, FaultKind::ExpireCertificate] {
            let Some(aim) = raw.value.aim(kind) else { continue };
            if config.is_some() {
                checker.error(aim, "it needs TLS, and your listener has `tls_disable`", "");
            } else {
                let message = format!("`{kind}` needs TLS, and the blueprint `{}` has none", blueprint.name);
                let help = "use a blueprint with `tls: { enabled: true }`, such as `alphapulse`";
                checker.error(aim, message, help);
            }
        }
    }
}
