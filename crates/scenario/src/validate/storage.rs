//! Checks the storage that a scenario selects, and that the rest of the scenario works with it.

use crate::error_collector::ErrorCollector;
use crate::raw::RawScenario;
use crate::raw::step::RawOptions;
use crate::yaml::Text;
use vaultquake_model::{Between, FaultKind, Scenario, Storage, StorageConflict};

/// Sets the storage of a scenario whose other parts have no errors.
pub(crate) fn put_in_place(
    checker: &mut ErrorCollector,
    raw: &RawScenario,
    scenario: &mut Scenario,
) -> Option<()> {
    if let Some(text) = &raw.storage {
        scenario.deployment.storage = checker.variant(text, "storage", &Storage::ALL, Storage::name)?;
    }
    if let Some(text) = commit(raw) {
        let choices = [("on", false), ("off", true)];
        scenario.deployment.asynchronous_commit = checker.one_of(text, "value", choices)?;
    }
    Some(())
}

fn commit(raw: &RawScenario) -> Option<&Text> {
    raw.postgresql.as_ref().map(|settings| &settings.synchronous_commit)
}

/// Reports the parts that do not work with the storage, which the user's configuration may have chosen.
pub(crate) fn fits(checker: &mut ErrorCollector, raw: &RawScenario, scenario: &Scenario) {
    let of_storage = raw.steps().iter().find(|step| {
        let between = step.value.options.between.as_ref();
        step.value.aims_at("storage").next().is_some() || between.is_some_and(|text| text.value == "storage")
    });
    for StorageConflict { problem, help } in scenario.storage_conflicts() {
        match (raw.storage.as_ref().or(commit(raw)), of_storage) {
            (None, Some(step)) => checker.error(step, problem, help),
            (text, _) => checker.error(text.unwrap_or(&raw.name), problem, help),
        }
    }
}

/// The links that a cut hits. `asked` is the step's `between`, and `is_storage` says whether its target is
/// `storage`.
pub(crate) fn links(
    checker: &mut ErrorCollector,
    raw: &RawOptions,
    (fault, is_storage): (FaultKind, bool),
    asked: Between,
) -> Option<Between> {
    if !is_storage && asked != Between::Storage {
        return Some(asked);
    }
    let (text, message, help) = match (&raw.between, &raw.flap) {
        (Some(text), _) if asked != Between::Storage => (
            text,
            "`isolate: storage` takes no `between`".to_owned(),
            "remove it: the storage is cut off from all nodes",
        ),
        (Some(text), _) if fault != FaultKind::Isolate => {
            (text, format!("`{fault}` does not work between a node and its storage"), "use `isolate`")
        }
        (_, Some(text)) => {
            (text, "a link to the storage cannot flap".to_owned(), "repeat the step with `times` and `every`")
        }
        _ => return Some(Between::Storage),
    };
    checker.reject(text, message, help)
}

#[cfg(test)]
mod tests {
    use crate::{Notes, as_file, scenario_from_text};
    use std::path::Path;
    use vaultquake_model::Scenario;

    fn parse(more: &str) -> Result<Scenario, String> {
        let expect = if more.contains("expect") { "" } else { "expect: [no-lost-writes]\n" };
        let text = format!(
            "name: x\nsummary: It holds.\nblueprint: alphapulse\n{expect}\
             load: [{{ workload: kv2.write, route: leader, rate: 20/s }}]\n{more}\n"
        );
        scenario_from_text(Path::new("x.yaml"), &text).map_err(|errors| errors.to_string())
    }

    fn on_consul(step: &str) -> String {
        format!("storage: consul\ntimeline: [{{ at: 0s, {step}, heal_after: 5s }}]")
    }

    #[test]
    fn every_fault_of_the_storage_is_read_and_written() {
        for step in [
            "kill: storage",
            "stop: storage",
            "pause: storage",
            "degrade: storage, delay: 50ms",
            "isolate: storage, how: reject",
            "isolate: leader, between: storage",
        ] {
            let text =
                on_consul(step).replace("consul", "postgresql\npostgresql: { synchronous_commit: off }");
            let scenario = parse(&text).unwrap();
            assert!(scenario.timeline[0].disturbs_storage() && scenario.deployment.asynchronous_commit);
            let written = as_file(&scenario, "", &Notes::default()).unwrap();
            assert_eq!(scenario_from_text(Path::new("x.yaml"), &written).unwrap(), scenario, "{written}");
        }
    }

    #[test]
    fn what_does_not_work_with_the_storage_is_refused() {
        let overlapping = "kill: storage, heal_after: 9s }, { at: 1s, kill: n1";
        let random = "storage: consul\nrandom: { for: 9s, every: 5s, lasts: 3s, faults: { isolate: 1 } }";
        for (text, reason) in [
            ("storage: postgres".to_owned(), "`postgresql`?"),
            (on_consul("lose: follower"), "`lose` needs Raft: with Consul the nodes keep no data"),
            (on_consul("isolate: leader"), "`between: storage`"),
            (on_consul("upgrade: each"), "no snapshot"),
            (on_consul("cannot-hear: leader, between: storage"), "use `isolate`"),
            (on_consul("isolate: storage, between: clients"), "takes no `between`"),
            (on_consul("isolate: storage, flap: 2s"), "cannot flap"),
            (on_consul("degrade: storage, loss: 5%"), "`degrade: storage` takes no `loss`"),
            (on_consul(overlapping), "is still active"),
            (on_consul("kill: storage").replace("storage: consul\n", ""), "Raft is part of them"),
            (random.to_owned(), "`isolate` needs Raft"),
            ("storage: consul\nexpect: [snapshot-equal]".to_owned(), "`snapshot-equal` needs Raft"),
            ("storage: consul\nserver: { performance_multiplier: 1 }".to_owned(), "it has no effect"),
            ("postgresql: { synchronous_commit: off }".to_owned(), "the storage is Raft"),
        ] {
            let errors = parse(&text).unwrap_err();
            assert!(errors.contains(reason), "{text}: {errors}");
        }
    }
}
