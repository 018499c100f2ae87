//! Checks the seal that a scenario selects instead of the blueprint's, and the steps and expectations that
//! depend on it.

use crate::error_collector::ErrorCollector;
use crate::raw::RawScenario;
use crate::yaml::Text;
use vaultquake_model::{
    Blueprint, Deviation, FaultKind, InvariantId, Scenario, SealKind, ServerConfig, Workload,
    is_invalidated_by_restore,
};

/// The name of the seal in the documents. Blueprints test it with a Shamir seal.
const DOCUMENTED: &str = "kms";

/// Replaces the seal of the blueprint with that of the scenario. `None`: an error was found.
pub(crate) fn put_in_place(
    checker: &mut ErrorCollector,
    raw: Option<&Text>,
    blueprint: Option<&mut Blueprint>,
) -> Option<()> {
    let Some(text) = raw else { return Some(()) };
    let kind = checker.variant(text, "seal", &SealKind::ALL, SealKind::name)?;
    if let Some(blueprint) = blueprint {
        replace(blueprint, kind, &format!("The scenario says `seal: {}`", kind.name()));
    }
    Some(())
}

/// `reason` is a sentence without its full stop.
pub(crate) fn replace(blueprint: &mut Blueprint, kind: SealKind, reason: &str) {
    if std::mem::replace(&mut blueprint.seal.kind, kind) == kind {
        return;
    }
    let replaced = |deviation: &&mut Deviation| deviation.documented.to_lowercase().contains(DOCUMENTED);
    for deviation in blueprint.deviations.iter_mut().filter(replaced) {
        deviation.tested = describe(kind).to_owned();
        deviation.why = format!("{reason}. A cloud KMS needs an account.");
    }
}

/// The seal as text.
pub(crate) fn describe(kind: SealKind) -> &'static str {
    match kind {
        SealKind::Shamir => "Shamir seal, unsealed with key shares",
        SealKind::Transit => "transit seal: a second server keeps the key, and nodes unseal themselves",
        SealKind::AwsKms => "AWS KMS: a local program provides its API, and nodes unseal themselves",
        SealKind::Static => {
            "static seal: a file beside each node contains the key, and nodes unseal themselves"
        }
    }
}

/// Reports steps that do not work with the seal. `kind` may stand in for that of `config`.
pub(crate) fn fits(
    checker: &mut ErrorCollector,
    kind: SealKind,
    config: Option<&ServerConfig>,
    file: &RawScenario,
) {
    let name = config.map_or(kind.name(), |config| config.name_of_seal(kind));
    let seal = if name == kind.name() { format!("a {name} seal") } else { format!("your {name} seal") };
    for raw in file.steps() {
        let raw = &raw.value;
        if !kind.has_a_kms() {
            for aim in raw.aims_at("kms") {
                let message = format!("`kms` needs a KMS, which {seal} does not use");
                let help = "let another server keep the key: add `seal: transit` next to `blueprint`";
                checker.error(aim, message, help);
            }
        }
        if kind.opens_itself()
            && let Some(aim) = raw.aim(FaultKind::Rekey)
        {
            let help = "the recovery keys of such a cluster unseal nothing; use a Shamir seal";
            checker.error(aim, format!("{seal} has no unseal key shares to replace"), help);
        }
        if kind == SealKind::AwsKms
            && let Some(sealed) = raw.aim(FaultKind::Seal).filter(|sealed| sealed.value.is("kms"))
        {
            let help = "stop it with `kill: kms`, or suspend it with `pause: kms`";
            let message = "only the server that keeps the key of a transit seal can be sealed";
            checker.error(sealed, message, help);
        }
    }
}

/// Reports what does not work beside `migrate-seal` and `force-restore`.
pub(crate) fn changes_fit(checker: &mut ErrorCollector, file: &RawScenario, scenario: &Scenario) {
    let aims = |kind| file.steps().iter().filter_map(move |raw| raw.value.aim(kind));
    let migrates = scenario.has_fault(FaultKind::MigrateSeal);
    let restores = scenario.has_fault(FaultKind::ForceRestore);
    // They set up nodes or use keys as the blueprint says.
    let of_first_seal =
        [FaultKind::Seal, FaultKind::Rekey, FaultKind::Join, FaultKind::Lose, FaultKind::Corrupt];
    let of_first_cluster = [FaultKind::MigrateSeal, FaultKind::RevokeRoot];
    let mut refused = Vec::new();
    if migrates {
        refused.extend(of_first_seal);
    }
    if restores {
        refused.extend(of_first_cluster);
    }
    let beside = if restores { FaultKind::ForceRestore } else { FaultKind::MigrateSeal };
    for (kind, aim) in refused.into_iter().flat_map(|kind| aims(kind).map(move |aim| (kind, aim))) {
        checker.error(aim, format!("`{kind}` does not work beside `{beside}`"), "use a scenario for each");
    }
    for text in &file.expect.value.named {
        let needs_first_seal = migrates && text.value == InvariantId::SnapshotEqual.name();
        if needs_first_seal || restores && is_invalidated_by_restore(scenario, &text.value) {
            checker.error(
                text,
                format!("`{}` cannot be judged after `{beside}`", text.value),
                "remove one of the two",
            );
        }
    }
    let Some(aim) = aims(FaultKind::ForceRestore).next() else { return };
    if aims(FaultKind::ForceRestore).count() > 1
        || scenario.timeline.iter().any(|it| it.fault == beside && it.times > 1)
    {
        checker.error(aim, "a run has only one other cluster", "restore it once");
    }
    let only_writes = scenario
        .load
        .iter()
        .all(|load| load.workload.stores_a_version() && load.workload != Workload::Kv2Cas);
    if !only_writes
        || !scenario.deployment.client_path.clients.is_empty()
        || scenario.blueprint.has_collector()
    {
        let message = "after `force-restore`, only the tokens and mounts of the run are set up again";
        checker.error(
            aim,
            message,
            "use only `kv2.write` or `kv1.write` as load, without `clients` or an audit collector",
        );
    }
}
