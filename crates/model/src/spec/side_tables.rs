//! Converts stored scenarios that have the options of loads and actions in tables below `deployment`, where
//! an index joins each entry to its line.

use serde_json::Value;

/// Moves each entry to its load or action.
pub(super) fn convert(scenario: &mut Value) -> Result<(), &'static str> {
    for options in take_table(scenario, "load") {
        let index = options["load"].as_u64();
        set(scenario, "load", index, "options", options)?;
    }
    for (table, key) in [("action_timeouts", "timeout"), ("action_disruptions", "disrupts")] {
        for pair in take_table(scenario, table) {
            set(scenario, "actions", pair[0].as_u64(), key, pair[1].clone())?;
        }
    }
    Ok(())
}

fn take_table(scenario: &mut Value, name: &str) -> Vec<Value> {
    match scenario["deployment"].get_mut(name).map(Value::take) {
        Some(Value::Array(entries)) => entries,
        _ => Vec::new(),
    }
}

fn set(
    scenario: &mut Value,
    list: &str,
    index: Option<u64>,
    key: &str,
    value: Value,
) -> Result<(), &'static str> {
    let line = index.and_then(|index| scenario.get_mut(list)?.get_mut(index as usize)?.as_object_mut());
    line.ok_or("`deployment` names a load or an action that the scenario lacks")?.insert(key.into(), value);
    Ok(())
}

#[cfg(test)]
mod tests {
    use crate::testing::kill_run;
    use crate::{Scenario, Span};
    use serde_json::{from_value, json};

    #[test]
    fn each_entry_reaches_its_own_line() {
        let mut stored = json!(kill_run().build().info.scenario);
        let action =
            json!({ "at": "0s", "deed": { "read": { "path": "a" } }, "node": "leader", "actor": "operator" });
        stored["actions"] = json!([action, action]);
        stored["server"]["deployment"] = json!({
            "load": [{ "load": 1, "from": "east", "token_ttl": "1m" }],
            "action_timeouts": [[1, "5s"]],
            "action_disruptions": [[0, "7s"]],
        });
        let scenario: Scenario = from_value(stored.clone()).unwrap();
        let options = &scenario.load[1].options;
        assert_eq!((options.from.as_deref(), options.token_ttl), (Some("east"), Some(Span::from_secs(60))));
        assert!(scenario.load[0].options.is_empty());
        let times: Vec<_> = scenario.actions.iter().map(|action| (action.timeout, action.disrupts)).collect();
        assert_eq!(times, [(None, Some(Span::from_secs(7))), (Some(Span::from_secs(5)), None)]);
        assert_eq!(from_value::<Scenario>(json!(scenario)).unwrap(), scenario);

        stored["server"]["deployment"]["load"][0]["load"] = json!(9);
        assert!(from_value::<Scenario>(stored).unwrap_err().to_string().contains("that the scenario lacks"));
    }
}
