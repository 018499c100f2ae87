//! What fixes a finding, as data. Helm merges mappings, but replaces a list or a string whole. So a fix sets
//! single values, and describes an edit where it must change a list or the server's configuration.

use serde_json::{Value, json};
use std::fmt;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Fix {
    pub changes: Vec<Change>,
    /// What a person has to do or to know beside the changes.
    pub advice: Option<String>,
}

/// `key` is a path in the values of the official charts, such as `server.ha.replicas`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Change {
    Set {
        key: String,
        value: Value,
    },
    Append {
        key: String,
        item: Value,
    },
    Remove {
        key: String,
    },
    /// `key` holds the configuration, or it names a file that is not among the values.
    Configure {
        key: String,
        edit: Edit,
    },
}

/// `block` is a stanza such as `storage "raft"`. Without one it is the top level.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Edit {
    /// The text is HCL or JSON, like the configuration.
    Add {
        block: Option<&'static str>,
        text: String,
    },
    Remove {
        option: &'static str,
    },
    Move {
        option: &'static str,
        block: &'static str,
    },
    /// One that needs a decision.
    Described {
        line: Option<usize>,
        text: String,
    },
}

impl Fix {
    pub fn set(key: &str, value: impl Into<Value>) -> Self {
        Self::default().and_set(key, value)
    }

    pub fn by_hand(advice: impl Into<String>) -> Self {
        Self::default().advise(advice)
    }

    pub fn and_set(self, key: &str, value: impl Into<Value>) -> Self {
        self.and(Change::Set { key: key.to_owned(), value: value.into() })
    }

    pub fn and(mut self, change: Change) -> Self {
        self.changes.push(change);
        self
    }

    pub fn advise(mut self, advice: impl Into<String>) -> Self {
        self.advice = Some(self.advice.map(|before| before + "; ").unwrap_or_default() + &advice.into());
        self
    }

    /// The values to merge into one's own.
    pub fn values(&self) -> Option<Value> {
        let mut values = Value::Null;
        for change in &self.changes {
            if let Change::Set { key, value } = change {
                *key.split('.').fold(&mut values, |parent, key| &mut parent[key]) = value.clone();
            }
        }
        if values.is_null() { None } else { Some(values) }
    }

    /// For a chart that is a dependency of another one, whose values have it under its name.
    pub fn nest(&mut self, parents: &str) {
        for Change::Set { key, .. }
        | Change::Append { key, .. }
        | Change::Remove { key }
        | Change::Configure { key, .. } in &mut self.changes
        {
            if ["server.", "ui.", "injector."].iter().any(|part| key.starts_with(part)) {
                *key = format!("{parents}.{key}");
            }
        }
    }
}

impl Change {
    pub fn key(&self) -> &str {
        let (Self::Set { key, .. }
        | Self::Append { key, .. }
        | Self::Remove { key }
        | Self::Configure { key, .. }) = self;
        key
    }

    pub fn as_json(&self) -> Value {
        match self {
            Self::Set { key, value } => json!({ "action": "set", "key": key, "value": value }),
            Self::Append { key, item } => json!({ "action": "append", "key": key, "value": item }),
            Self::Remove { key } => json!({ "action": "remove", "key": key }),
            Self::Configure { key, edit } => match edit {
                Edit::Add { block, text } => {
                    json!({ "action": "add-text", "key": key, "block": block, "text": text })
                }
                Edit::Remove { option } => json!({ "action": "remove-option", "key": key, "option": option }),
                Edit::Move { option, block } => {
                    json!({ "action": "move-option", "key": key, "option": option, "block": block })
                }
                Edit::Described { line, text } => {
                    json!({ "action": "edit", "key": key, "line": line, "text": text })
                }
            },
        }
    }
}

impl fmt::Display for Fix {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let values = self.values().and_then(|values| values.as_object().cloned()).unwrap_or_default();
        let mut lines: Vec<String> =
            values.iter().map(|(key, value)| format!("{key}: {}", flow(value))).collect();
        for change in &self.changes {
            lines.push(match change {
                Change::Set { .. } => continue,
                Change::Append { key, item } => format!("add to the list {key}: {}", flow(item)),
                Change::Remove { key } => format!("remove {key}"),
                Change::Configure { key, edit } => match edit {
                    Edit::Add { block, text } => {
                        let inside = block.map(|block| format!(", inside `{block}`")).unwrap_or_default();
                        format!("add to what you have in {key}{inside}:\n  {}", text.replace('\n', "\n  "))
                    }
                    Edit::Remove { option } => format!("remove `{option}` from {key}"),
                    Edit::Move { option, block } => format!("in {key}, move `{option}` into `{block}`"),
                    Edit::Described { line: Some(line), text } => format!("in line {line} of {key}: {text}"),
                    Edit::Described { line: None, text } => format!("in {key}: {text}"),
                },
            });
        }
        // Below values it is a comment, so that they can be pasted with it.
        let mark = if values.is_empty() { "" } else { "# " };
        lines.extend(self.advice.iter().map(|advice| format!("{mark}{advice}")));
        f.write_str(&lines.join("\n"))
    }
}

/// YAML on one line.
fn flow(value: &Value) -> String {
    let text = |text: &str| {
        let is_word = text.chars().all(|it| it.is_ascii_alphanumeric() || "/._-".contains(it));
        let is_quantity = text.starts_with(|it: char| it.is_ascii_digit()) && text.ends_with(['i', 'm']);
        let is_keyword =
            ["true", "false", "null", "yes", "no", "on", "off", "y", "n"].contains(&&*text.to_lowercase());
        let is_name = text.starts_with(|it: char| it.is_ascii_alphabetic() || it == '/') && !is_keyword;
        if is_word && (is_name || is_quantity) { text.to_owned() } else { json!(text).to_string() }
    };
    match value {
        Value::String(string) => text(string),
        Value::Array(items) => format!("[{}]", items.iter().map(flow).collect::<Vec<_>>().join(", ")),
        Value::Object(fields) if !fields.is_empty() => {
            let fields = fields.iter().map(|(key, value)| format!("{}: {}", text(key), flow(value)));
            format!("{{ {} }}", fields.collect::<Vec<_>>().join(", "))
        }
        other => other.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn printed_values_are_the_same_yaml() {
        let samples = json!([
            "true",
            "No",
            "1",
            "1e3",
            "0x1",
            "",
            "a: b",
            "a, b",
            "#",
            "/a?b=c&d",
            "256Mi",
            "a\n}",
            {},
            1
        ]);
        let fix =
            Fix::set("server.a", samples).and_set("server.b.c", false).and_set("ui.d", json!({ "on": [] }));
        let read: Value = serde_saphyr::from_str(&fix.clone().advise("take care").to_string()).unwrap();
        assert_eq!(Some(read), fix.values());
    }
}
