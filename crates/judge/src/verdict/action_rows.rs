//! Lists what each action of the timeline did and what came of it. Whether that is right is judged by
//! `invariants`.

use crate::facts::Facts;
use crate::invariants::action_end;
use vaultquake_model::{ActionEnded, ActionRow, Event};

/// One row for each action that was begun, in the order of the timeline.
pub(super) fn action_rows(facts: &Facts) -> Vec<ActionRow> {
    let actions = (1..).zip(&facts.run.info.scenario.actions);
    let rows = actions.filter_map(|(number, action)| {
        let id = format!("a{number}");
        let (requested_ms, what) = facts.events().find_map(|(t_ms, event)| match event {
            Event::ActionRequested { action, what } if *action == id => Some((t_ms, what.clone())),
            _ => None,
        })?;
        let ended = action_end(facts, &id).map(|(_, ended)| ended);
        Some(ActionRow {
            id,
            what,
            node: ended.and_then(|ended| ended.node.clone()),
            requested_ms,
            took_ms: ended.map(|ended| ended.took_ms),
            attempts: ended.map_or(0, |ended| ended.attempts),
            answer: ended.map_or_else(|| "it did not end".to_owned(), ActionEnded::words),
            warnings: ended.map(|ended| ended.warnings.clone()).unwrap_or_default(),
            succeeded: ended.is_some_and(|ended| action.is_met_by(ended)),
        })
    });
    rows.collect()
}
