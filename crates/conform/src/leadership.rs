//! Whether a node led throughout a case. If it did not, the responses say nothing about the server's
//! conformance.

use serde_json::Value;

#[derive(Debug, PartialEq)]
pub(crate) enum Leadership {
    /// The time at which the node became active.
    Since(Value),
    Lost,
    Unknown,
}

impl Leadership {
    /// `body` is that of `sys/leader`.
    pub fn parse(body: &Value) -> Self {
        match body["is_self"].as_bool() {
            Some(true) => Self::Since(body["active_time"].clone()),
            Some(false) => Self::Lost,
            None => Self::Unknown,
        }
    }

    /// A node that does not respond is no excuse: it may have crashed.
    pub fn was_interrupted_since(&self, before: &Self) -> bool {
        match (before, self) {
            (_, Self::Lost) => true,
            (Self::Unknown, _) | (_, Self::Unknown) => false,
            _ => before != self,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_leadership_that_came_back_was_interrupted() {
        let parse = |is_self, time| Leadership::parse(&json!({ "is_self": is_self, "active_time": time }));
        let first = parse(true, "2026-01-01T00:00:00Z");
        let again = parse(true, "2026-01-01T00:00:09Z");
        let lost = parse(false, "0001-01-01T00:00:00Z");
        let unknown = Leadership::parse(&Value::Null);
        for (before, after) in [(&first, &again), (&first, &lost), (&lost, &again), (&unknown, &lost)] {
            assert!(after.was_interrupted_since(before), "{before:?}, {after:?}");
        }
        for (before, after) in [(&first, &first), (&first, &unknown), (&unknown, &first)] {
            assert!(!after.was_interrupted_since(before), "{before:?}, {after:?}");
        }
    }
}
