//! Messages that only the new version logs, and attempts to reach the world.

use super::redact::Names;
use std::collections::{BTreeMap, BTreeSet};
use vaultquake_model::rehearsal::{
    AttemptRow, CauseEffect, CopyFacts, CopyStage, LogGroup, LogLevel, LogRow,
};

type Key<'f> = (LogLevel, &'f str, &'f str);

fn key(group: &LogGroup) -> Key<'_> {
    (group.level, group.logger.as_str(), group.message.as_str())
}

/// The new messages, the most serious first, and the number of new lines that mean nothing. Without an
/// upgraded node there are none.
pub(super) fn new(facts: &CopyFacts, names: &Names) -> (Vec<LogRow>, u64) {
    if !facts.steps.iter().any(|step| step.stage == CopyStage::Upgrade) {
        return (Vec::new(), 0);
    }
    let is_old = |stage| matches!(stage, CopyStage::Restore | CopyStage::Control);
    let old = facts.logs.iter().filter(|logs| is_old(logs.stage)).flat_map(|logs| &logs.groups);
    let old: BTreeSet<Key> = old.map(key).collect();
    let mut rows = BTreeMap::<Key, LogRow>::new();
    let mut usual = 0;
    for logs in facts.logs.iter().filter(|logs| logs.stage == CopyStage::Upgrade) {
        for group in logs.groups.iter().filter(|group| !old.contains(&key(group))) {
            let cause = group.cause.as_ref();
            let effect = cause.map(|cause| cause.effect);
            if matches!(effect, Some(CauseEffect::Usual | CauseEffect::OnlyHere)) {
                usual += group.times;
                continue;
            }
            let row = rows.entry(key(group)).or_insert_with(|| LogRow {
                level: group.level,
                message: if names.are_hidden() { names.text(&group.message) } else { group.example.clone() },
                times: 0,
                nodes: Vec::new(),
                effect,
                means: cause.map(|cause| cause.means.clone()).unwrap_or_default(),
                advice: cause.map(|cause| cause.advice.clone()).unwrap_or_default(),
            });
            row.times += group.times;
            if !row.nodes.contains(&logs.node.0) {
                row.nodes.push(logs.node.0.clone());
            }
        }
    }
    let mut rows: Vec<LogRow> = rows.into_values().collect();
    let gravity = |row: &LogRow| match row.effect {
        Some(CauseEffect::Breaks) => 3,
        None if row.level > LogLevel::Warning => 2,
        Some(_) => 1,
        None => 0,
    };
    rows.sort_by_key(|row| std::cmp::Reverse((gravity(row), row.level, row.times)));
    (rows, usual)
}

pub(super) fn attempts(facts: &CopyFacts, names: &Names) -> Vec<AttemptRow> {
    let mut rows: BTreeMap<(&str, &str), AttemptRow> = BTreeMap::new();
    for attempt in &facts.attempts {
        let row = rows.entry((attempt.what.as_str(), attempt.by.as_str())).or_insert_with(|| AttemptRow {
            what: attempt.what.clone(),
            by: names.path(&attempt.by),
            times: 0,
            stages: Vec::new(),
        });
        row.times += attempt.times;
        if !row.stages.contains(&attempt.stage) {
            row.stages.push(attempt.stage);
        }
    }
    rows.into_values().collect()
}
