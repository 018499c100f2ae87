//! What will go wrong with a cluster of Vault or OpenBao in Kubernetes, judged from its objects alone. The
//! rules only read, so they also work on a saved `kubectl get -o yaml` and on the output of `helm template`.
//!
//! A rule that lacks an object says so. It never reports what it did not see.

mod connections;
mod finding;
mod other_charts;
mod process;
mod risk;
mod rules;
mod server;
mod zones;

pub use finding::Checked;
pub use process::Process;
pub use process::mounts::File;
pub use risk::{Risk, Usage, harm_with_unsealer};
pub use rules::{equivalent_request, is_ready_when_sealed};
pub use server::Server;
pub use zones::Zones;

use crate::kubecheck::installation::Installation;
use server::Parsed;

/// Applies every rule.
pub fn check(installation: &Installation) -> Checked {
    inspect(installation, apply_rules)
}

/// Follows the start command of the first pod, and passes on what the rules know of it.
pub fn inspect<T>(installation: &Installation, look: impl FnOnce(&Server) -> T) -> T {
    let process = Process::new(installation, 0);
    let parsed = Parsed::new(installation, &process);
    look(&Server { installation: *installation, process: &process, parsed: &parsed, config: parsed.config() })
}

/// The findings of the same rules, as an assessment shows them.
pub fn risks(server: &Server, usage: Usage) -> Vec<Risk> {
    let findings = apply_rules(server).findings.into_iter();
    findings.filter_map(|finding| Risk::new(server, usage, finding)).collect()
}

fn apply_rules(server: &Server) -> Checked {
    let installation = &server.installation;
    let mut checked =
        Checked { not_checked: installation.resources.unreadable.clone(), ..Checked::default() };
    rules::apply(server, &mut checked);
    checked.findings.sort_by_key(|finding| finding.severity);
    if !other_charts::is_official(installation) {
        checked.findings.iter_mut().for_each(|it| it.fix = other_charts::in_terms_of_manifests(&it.fix));
    } else if let Some(parents) = parent_keys(installation) {
        checked.findings.iter_mut().for_each(|finding| finding.fix.nest(&parents));
    }
    for list in [&mut checked.unknown, &mut checked.not_checked] {
        list.sort();
        list.dedup();
    }
    checked
}

/// Helm names the template of a dependency `PARENT/charts/NAME/templates/…`.
fn parent_keys(installation: &Installation) -> Option<String> {
    let template = installation.resources.origin("StatefulSet", installation.name())?.template.as_ref()?;
    let names: Vec<&str> =
        template.split("/charts/").skip(1).filter_map(|rest| rest.split('/').next()).collect();
    if names.is_empty() { None } else { Some(names.join(".")) }
}

#[cfg(test)]
mod tests;
