//! Replaces `{mount}`, `{prefix}` and `{tenant}` in the paths, names and data of actions.

use serde_json::Value;

/// What stands for the words in braces.
#[derive(Clone, Debug, Default)]
pub struct Names {
    /// The mount of the load's secrets.
    pub mount: String,
    /// The beginning of every name that the run creates; empty on a cluster that Vaultquake started.
    pub prefix: String,
    /// The tenant as which actions are done. Without one, the word is left as it is.
    pub tenant: Option<String>,
}

impl Names {
    pub fn fill(&self, text: &str) -> String {
        let text = text.replace("{mount}", &self.mount).replace("{prefix}", &self.prefix);
        match &self.tenant {
            Some(tenant) => text.replace("{tenant}", tenant),
            None => text,
        }
    }

    /// Fills every text in the data. Keys stay as they are.
    pub fn fill_in(&self, data: &Value) -> Value {
        match data {
            Value::String(text) => Value::String(self.fill(text)),
            Value::Array(values) => values.iter().map(|value| self.fill_in(value)).collect(),
            Value::Object(entries) => {
                let filled = entries.iter().map(|(key, value)| (key.clone(), self.fill_in(value)));
                Value::Object(filled.collect())
            }
            other => other.clone(),
        }
    }
}
