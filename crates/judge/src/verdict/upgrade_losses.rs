//! What an upgrade has lost of the cluster's configuration. A new version changes and drops many paths of its
//! own, so only what an operator has made counts.

use crate::facts::Facts;
use vaultquake_model::{ConfigurationChange, Event};

/// The products and their editions differ in these.
const BUILT_IN_POLICIES: [&str; 5] =
    ["default", "default-ceiling", "response-wrapping", "control-group", "hcp-root"];

/// One sentence for each policy or role that is gone. Any of them keeps the run from passing.
pub(super) fn lost_configuration(facts: &Facts) -> Vec<String> {
    // The scenario's own actions may have removed it.
    if !facts.run.info.scenario.actions.is_empty() {
        return Vec::new();
    }
    let changes = facts.events().flat_map(|(_, event)| match event {
        Event::ConfigurationCompared { changes, .. } => changes.as_slice(),
        _ => &[],
    });
    changes
        .filter(|change| is_a_loss(change))
        .map(|change| format!("`{}` is gone after the upgrade", change.path))
        .collect()
}

fn is_a_loss(change: &ConfigurationChange) -> bool {
    let segments: Vec<&str> = change.path.split('/').collect();
    let is_made_by_an_operator = match segments[..] {
        ["sys", "policies", "acl", name] => !BUILT_IN_POLICIES.contains(&name),
        ["auth", _, "role", _] => true,
        _ => false,
    };
    is_made_by_an_operator && change.before == Some(200) && change.after == 404
}

#[cfg(test)]
mod tests {
    use crate::verdict::judge;
    use vaultquake_model::testing::kill_run;
    use vaultquake_model::{ConfigurationChange, Event, Verdict};

    #[test]
    fn a_lost_policy_or_role_is_no_pass_and_a_dropped_path_of_the_server_is() {
        for (path, verdict) in [
            ("sys/policies/acl/payroll", Verdict::Inconclusive),
            ("auth/approle/role/payroll", Verdict::Inconclusive),
            ("auth/approle/role/payroll/bind-secret-id", Verdict::Pass),
            ("sys/policies/acl/control-group", Verdict::Pass),
        ] {
            let change =
                ConfigurationChange { path: path.into(), before: Some(200), after: 404, fields: Vec::new() };
            let run =
                kill_run().event(35e3, Event::ConfigurationCompared { compared: 100, changes: vec![change] });
            assert_eq!(judge(&run.build()).verdict, verdict, "{path}");
        }
    }
}
