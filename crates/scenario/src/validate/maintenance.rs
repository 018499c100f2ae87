//! Checks how a scenario says that its operators work: with the balancer, with two versions, and with key
//! shares.

use crate::error_collector::ErrorCollector;
use crate::raw::RawScenario;
use crate::raw::step::{RawOptions, RawStep};
use crate::spanned::Spanned;
use crate::yaml::Text;
use vaultquake_model::{BalancerHandling, FaultKind, Scenario, Step, Target, UpgradeSide};

/// Balancers never run on Kubernetes, where `drain` empties a host.
pub(crate) fn drain_means_the_balancer(raw: &mut RawScenario) {
    if raw.balancers.is_empty() {
        return;
    }
    let steps = raw.timeline.iter_mut().flat_map(|it| &mut it.faults);
    for fault in steps.flat_map(|step| &mut step.value.faults).filter(|fault| fault.kind == FaultKind::Drain)
    {
        fault.kind = FaultKind::DrainBalancer;
    }
}

/// `None`: an error was found.
pub(super) fn add_options(checker: &mut ErrorCollector, raw: &RawOptions, step: &mut Step) -> Option<()> {
    if let Some(text) = &raw.version {
        belongs(checker, text, "version", step.fault)?;
        if step.fault == FaultKind::Stop && !matches!(step.target, Target::Leader | Target::Follower) {
            let message = format!("`version` does not fit the target `{}`", step.target);
            checker.error(text, message, "aim at `leader` or `follower`, or remove `version`");
        }
        step.version = Some(checker.variant(text, "version", &UpgradeSide::ALL, UpgradeSide::name)?);
    }
    if let Some(text) = &raw.balancer {
        belongs(checker, text, "balancer", step.fault)?;
        let choices = BalancerHandling::ALL.map(|it| (it.name(), it));
        step.balancer = Some(checker.one_of(text, "way to handle the balancer", choices)?);
    }
    Some(())
}

fn belongs(checker: &mut ErrorCollector, text: &Text, option: &str, fault: FaultKind) -> Option<()> {
    if !fault.takes(option) {
        let owners = FaultKind::CATALOGUE.iter().filter(|kind| kind.takes(option)).map(|kind| kind.name());
        let help = format!("it belongs to {}", crate::suggest::list(owners));
        checker.error(text, format!("`{fault}` takes no `{option}`"), help);
    }
    if fault.takes(option) { Some(()) } else { None }
}

/// A twin must have added its balancer.
pub(crate) fn complete(checker: &mut ErrorCollector, raw: &RawScenario, scenario: &mut Scenario) {
    if let Some(text) = &raw.unseal_takes {
        scenario.deployment.unseal_takes = checker.quantity(text);
        if scenario.deployment.unseal_takes > Some(Scenario::UNSEAL_TAKES_MAX) {
            checker.error(
                text,
                "`unseal_takes` is too long",
                format!("write at most {}", Scenario::UNSEAL_TAKES_MAX),
            );
        }
    }
    if let Some(text) = raw.server.as_ref().and_then(|server| server.next_plugins.as_ref()) {
        scenario.deployment.next_plugins =
            checker.folder.join(&text.value).canonicalize().ok().filter(|it| it.is_dir());
        if scenario.deployment.next_plugins.is_none() {
            checker.error(
                text,
                "`next_plugins` is no folder",
                "name the folder of the new plugins, relative to this file",
            );
        } else if !scenario.replaces_versions() {
            checker.error(text, "no node gets `next_plugins`", "add a step such as `upgrade: each`");
        }
    }
    let has_haproxy =
        matches!(&scenario.deployment.client_path.balancers[..], [only] if !only.kind.is_nginx());
    let names_it = |line: &&Spanned<RawStep>| {
        line.value.options.balancer.is_some() || line.value.aim(FaultKind::DrainBalancer).is_some()
    };
    if !has_haproxy && let Some(line) = raw.steps().iter().find(names_it) {
        let help = "write `balancers: [{ id: lb, program: haproxy }]`";
        checker.error(line, "this step needs an HAProxy as the only balancer", help);
    }
}
