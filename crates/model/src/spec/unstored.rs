//! The fields of a scenario that `run.json` leaves out, because they may hold secrets or mean nothing on
//! another machine.
//!
//! Such a field has `#[serde(default, skip_serializing_if = "crate::is_unstored")]`. It then reaches the
//! sandbox and the owner of an `up` cluster, and no file that can be shared.

use serde::{Serialize, Serializer};
use std::cell::Cell;

thread_local! {
    /// Serde passes no context to a field.
    static IS_WHOLE: Cell<bool> = const { Cell::new(false) };
}

pub(crate) fn is_unstored<T>(_field: &T) -> bool {
    !IS_WHOLE.get()
}

/// For `serialize_with`: writes the value with its unstored fields, for another process of this program.
pub fn serialize_whole<S: Serializer>(value: &impl Serialize, to: S) -> Result<S::Ok, S::Error> {
    struct Reset(bool);
    impl Drop for Reset {
        fn drop(&mut self) {
            IS_WHOLE.set(self.0);
        }
    }
    let _reset = Reset(IS_WHOLE.replace(true));
    value.serialize(to)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::RunBuilder;
    use crate::{ConfigFile, NodeHost, Scenario};

    #[test]
    fn the_files_of_hosts_reach_another_process_and_no_run_folder() {
        let mut scenario = RunBuilder::new().build().info.scenario;
        scenario.deployment.hosts.listed.push(NodeHost {
            config: vec![ConfigFile { path: "vault.hcl".into(), text: "CANARY".into() }],
            environment: [("VAULT_TOKEN".into(), "CANARY".into())].into(),
            ..NodeHost::default()
        });
        let sent = serialize_whole(&scenario, serde_json::value::Serializer).unwrap();
        assert_eq!(serde_json::from_value::<Scenario>(sent).unwrap(), scenario);
        assert!(!serde_json::to_string(&scenario).unwrap().contains("CANARY"));
    }
}
