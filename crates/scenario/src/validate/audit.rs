//! Checks audit devices of a blueprint or of a scenario that replaces them, and the steps and expectations
//! that depend on them.

use crate::error_collector::{ErrorCollector, check_all};
use crate::raw::RawScenario;
use crate::raw::blueprint::RawAudit;
use crate::spanned::Spanned;
use vaultquake_model::{AuditDevice, AuditKind, Blueprint, FaultKind, InvariantId};

/// `None`: an error was found.
pub(crate) fn devices(checker: &mut ErrorCollector, raw: &[RawAudit]) -> Option<Vec<AuditDevice>> {
    checker.no_duplicates(raw.iter().map(|device| &device.name), "audit device");
    let devices = check_all(raw, |device| {
        let kind = checker.variant(&device.kind, "kind of audit device", &AuditKind::ALL, AuditKind::name);
        let name = checker.kebab_case(&device.name, "name");
        Some(AuditDevice { kind: kind?, name: name? })
    });
    let mut sockets = raw.iter().filter(|device| device.kind.value == AuditKind::Socket.name());
    if let (Some(_), Some(second)) = (sockets.next(), sockets.next()) {
        let help = "there is only one collector, and it would receive every entry twice; remove one of them";
        return checker.reject(&second.kind, "only one audit device can be of the kind `socket`", help);
    }
    devices
}

/// Replaces the devices of the blueprint with those of the scenario. `None`: an error was found.
pub(crate) fn put_in_place(
    checker: &mut ErrorCollector,
    raw: Option<&Spanned<Vec<RawAudit>>>,
    blueprint: Option<&mut Blueprint>,
) -> Option<()> {
    let Some(raw) = raw else { return Some(()) };
    let help = "name at least one, such as `{ kind: file, name: audit }`, or leave it to the blueprint";
    checker.not_empty(raw, "audit", help)?;
    let devices = devices(checker, &raw.value)?;
    if let Some(blueprint) = blueprint {
        blueprint.audit = devices;
    }
    Some(())
}

/// Reports steps that need a collector, and expectations that do not work with one.
pub(crate) fn fits(checker: &mut ErrorCollector, blueprint: Option<&Blueprint>, file: &RawScenario) {
    let Some(blueprint) = blueprint else { return };
    if blueprint.has_collector() {
        let restored =
            file.expect.value.named.iter().find(|text| text.value == InvariantId::SnapshotEqual.name());
        if let Some(text) = restored {
            let help = "the snapshot contains the address of the collector, which differs where it is \
                        restored; use only `file` devices";
            checker.error(
                text,
                "`snapshot-equal` cannot be judged with an audit device that is a socket",
                help,
            );
        }
        for aim in file.steps().iter().filter_map(|raw| raw.value.aim(FaultKind::FillAudit)) {
            let help = "the collector still receives the entries; use only `file` devices";
            checker.error(aim, "`fill-audit` has no effect while a socket device works", help);
        }
        return;
    }
    for aim in file.steps().iter().flat_map(|raw| raw.value.aims_at("collector")) {
        let help = "add one: `audit: [{ kind: file, name: audit }, { kind: socket, name: collector }]` \
                        next to `blueprint`";
        checker.error(aim, "`collector` needs an audit device of the kind `socket`", help);
    }
}

/// The audit devices as text.
pub(crate) fn describe(blueprint: &Blueprint) -> String {
    let devices = blueprint.audit.iter().map(|device| match device.kind {
        AuditKind::File => format!("the file `{}`", device.name),
        AuditKind::Socket => format!("the socket `{}`, to a collector that the harness runs", device.name),
    });
    format!("audit devices: {}", devices.collect::<Vec<_>>().join(", and "))
}

#[cfg(test)]
mod tests {
    use crate::{overrides, scenario_from_text};
    use std::path::Path;
    use vaultquake_model::{AuditKind, Target};

    const SCENARIO: &str = "name: x\nsummary: It holds.\nblueprint: alphapulse\nload:\n  - { workload: \
                            kv2.write, route: leader, rate: 20/s }\ntimeline: [{ at: 0s, pause: collector, \
                            heal_after: 20s }]\nexpect: [no-lost-writes]\n";

    fn errors(more: &str) -> String {
        scenario_from_text(Path::new("x.yaml"), &format!("{SCENARIO}{more}")).unwrap_err().to_string()
    }

    #[test]
    fn the_devices_of_the_scenario_replace_those_of_the_blueprint() {
        let more = "audit: [{ kind: file, name: main }, { kind: socket, name: stream }]\n";
        let scenario = scenario_from_text(Path::new("x.yaml"), &format!("{SCENARIO}{more}")).unwrap();
        let kinds: Vec<_> = scenario.blueprint.audit.iter().map(|device| device.kind).collect();
        assert_eq!(kinds, [AuditKind::File, AuditKind::Socket]);
        assert_eq!(scenario.blueprint.audit_files().count(), 1);
        assert_eq!(scenario.timeline[0].target, Target::Collector);
        let expected =
            "audit devices: the file `main`, and the socket `stream`, to a collector that the harness runs";
        assert_eq!(overrides(&scenario), [expected]);
    }

    #[test]
    fn there_is_at_most_one_collector() {
        assert!(errors("").contains("needs an audit device of the kind `socket`"));
        let two = "audit: [{ kind: socket, name: one }, { kind: socket, name: two }]\n";
        assert!(errors(two).contains("only one audit device"));
        assert!(errors("audit: []\n").contains("`audit` is empty"));
    }
}
