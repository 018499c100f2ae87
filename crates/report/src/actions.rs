//! The actions of the timeline as rows of a table. No escaping and no markup here.

use crate::document::Shape::{self, Number, Prose, Short};
use crate::number_format;
use vaultquake_model::{ActionRow, RunResult};

pub const COLUMNS: [(&str, Shape); 5] =
    [("Action", Prose), ("Node", Short), ("At", Number), ("Took", Number), ("Answer", Prose)];

pub fn rows(result: &RunResult) -> Vec<Vec<String>> {
    result.actions.iter().map(row).collect()
}

fn row(action: &ActionRow) -> Vec<String> {
    let attempts =
        if action.attempts > 1 { format!(", {} attempts", action.attempts) } else { String::new() };
    let took = action.took_ms.map(|took_ms| format!("{}{attempts}", number_format::duration(took_ms)));
    let warnings = match &action.warnings[..] {
        [] => String::new(),
        warnings => format!("; warnings: {}", warnings.join("; ")),
    };
    let failed = if action.succeeded { "" } else { "failed: " };
    vec![
        format!("{} {}", action.id, action.what),
        action.node.as_ref().map(ToString::to_string).unwrap_or_default(),
        number_format::moment(action.requested_ms),
        took.unwrap_or_default(),
        format!("{failed}{}{warnings}", action.answer),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::NodeId;

    #[test]
    fn a_row_says_what_was_done_and_what_came_of_it() {
        let action = ActionRow {
            id: "a2".into(),
            what: "write old/a".into(),
            node: Some(NodeId::new("n1")),
            requested_ms: 13e3,
            took_ms: Some(250.0),
            attempts: 3,
            answer: "status 500 (sealed)".into(),
            warnings: vec!["old".into()],
            succeeded: false,
        };
        let cells = row(&action);
        let [what, node, _, took, answer] = &cells[..] else { panic!("five columns") };
        assert_eq!((what.as_str(), node.as_str()), ("a2 write old/a", "n1"));
        assert!(took.ends_with(", 3 attempts"), "{took}");
        assert_eq!(answer, "failed: status 500 (sealed); warnings: old");
    }
}
