//! What one write may do to the reads around it.

use crate::explore::case::{Case, Condition, Relation};
use crate::explore::invariant::Invariant;
use crate::explore::request::{Argument, Method};
use crate::explore::response::{is_same, normal};
use crate::explore::session::{Exchange, SETTLE, Session};
use crate::explore::vocabulary::VOCABULARY;
use serde_json::{Value, json};

/// `reads` are pairs from before and after the write. The first GET is that of the written object, if it has
/// one.
pub fn check(session: &mut Session, write: &Exchange, reads: &[(Exchange, Exchange)]) -> Option<()> {
    let operation = &write.request.operation;
    if write.response.is_refusal() {
        return changes_nothing(session, write, reads);
    } else if !write.response.is_success() {
        return None;
    }
    let object =
        operation.path.strip_suffix("}/config").map_or(operation.path.clone(), |path| format!("{path}}}"));
    let (before, after) = reads.iter().find(|(read, _)| read.request.operation.method == Method::Get)?;
    if before.request.operation.path != object {
        return None;
    }
    if operation.method == Method::Delete {
        return is_gone(session, write, before, after);
    }
    let creates = session.generator.repertoire.examples.iter().any(|(example, _)| example == operation);
    let must_exist = creates || before.response.is_success() || after.response.status() >= 500;
    if must_exist
        && after.response.is_refusal()
        && !VOCABULARY.excepts(Invariant::ReadsBack, operation, "status")
    {
        let case = Case::new(Invariant::ReadsBack, operation)
            .given(&[write.id, after.id])
            .when(has_no_warning(write));
        session.suspect_after_pause(case.keeping(write.request.arguments.keys()), after.id);
    }
    if operation.method == Method::Patch {
        patches_nothing_else(session, write, before, after);
    }
    reads_back(session, write, before, after)
}

fn has_no_warning(exchange: &Exchange) -> Condition {
    Relation::Equals.of(exchange.id.at(&["warnings"]), Value::Null)
}

fn changes_nothing(session: &mut Session, write: &Exchange, reads: &[(Exchange, Exchange)]) -> Option<()> {
    const INVARIANT: Invariant = Invariant::RefusalChangesNothing;
    // Any request uses its token up a little.
    if write.request.token.is_some()
        || reads.is_empty()
        || VOCABULARY.excepts(INVARIANT, &write.request.operation, "status")
    {
        return None;
    }
    session.tally.checked(INVARIANT);
    let case = Some(Case::new(INVARIANT, &write.request.operation)).filter(|case| session.is_new(case))?;
    let (before, after) =
        reads.iter().find(|(before, after)| !session.differences(INVARIANT, before, after).is_empty())?;
    session.wait(SETTLE);
    let later = session.read_again(after)?;
    let keys = session.differences(INVARIANT, before, &later).into_iter().next()?;
    let case = case.given(&[write.id]).when(later.differs_from(before, &keys));
    session.suspect_after_pause(case, before.id);
    Some(())
}

fn is_gone(session: &mut Session, delete: &Exchange, before: &Exchange, after: &Exchange) -> Option<()> {
    let operation = &delete.request.operation;
    // Deleting a setting brings its default back.
    if !operation.path.ends_with('}')
        || before.response.status() != 200
        || VOCABULARY.excepts(Invariant::Ends, operation, "status")
    {
        return None;
    }
    session.tally.checked(Invariant::Ends);
    if after.response.status() == 200 {
        let case = Case::new(Invariant::Ends, operation).given(&[delete.id]).when(has_no_warning(delete));
        session.suspect_after_pause(
            case.when(Relation::Differs.of(after.id.at(&["data"]), Value::Null)),
            after.id,
        );
    }
    Some(())
}

fn patches_nothing_else(
    session: &mut Session,
    patch: &Exchange,
    before: &Exchange,
    after: &Exchange,
) -> Option<()> {
    let operation = &patch.request.operation;
    let settable = &session.description.0.get(operation)?.fields;
    let keys = session.differences(Invariant::ReadsBack, before, after).into_iter().find(|keys| {
        keys.get(1).is_some_and(|name| {
            settable.contains_key(name)
                && !before.response.at(keys).is_null()
                && !patch.request.arguments.contains_key(name)
                && !VOCABULARY.excepts(Invariant::ReadsBack, operation, name)
        })
    })?;
    let case = Case::new(Invariant::ReadsBack, format!("{operation} changes {}", keys[1]))
        .when(has_no_warning(patch));
    session.suspect(case.when(after.differs_from(before, &keys))).map(drop)
}

fn reads_back(session: &mut Session, write: &Exchange, before: &Exchange, after: &Exchange) -> Option<()> {
    let operation = &write.request.operation;
    let (name, written) = write.request.fields().find_map(|(name, argument)| {
        let Argument::Literal(written) = argument else { return None };
        let read = after.response.at(&["data"]).get(name)?;
        session.tally.checked(Invariant::ReadsBack);
        let is_ignored = is_ignored(written, before.response.at(&["data", name]), read);
        if is_ignored && !VOCABULARY.excepts(Invariant::ReadsBack, operation, name) {
            Some((name, written))
        } else {
            None
        }
    })?;
    // Another field of the request may have overruled this one, so it is written once more on its own.
    let alone = session.send(session.generator.narrowed(&write.request, name))?;
    let read = session.send(after.request.clone())?;
    let keys = ["data", name];
    if alone.response.is_success() && is_ignored(written, after.response.at(&keys), read.response.at(&keys)) {
        let case = Case::new(Invariant::ReadsBack, format!("{operation} {name}"))
            .when(has_no_warning(&alone))
            .when(has_no_warning(&read));
        let case = case.when(Condition::as_seen(read.id.at(&keys), &session.player.responses));
        session.suspect(case.keeping(alone.request.arguments.keys()));
    }
    Some(())
}

/// Servers convert, round and complete values, and take an empty one to mean the default. So a value counts
/// as ignored only if the field has not moved at all, and does not mean the same.
fn is_ignored(written: &Value, before: &Value, read: &Value) -> bool {
    let is_unset =
        |value: &Value| normal(value).is_null() || seconds(value).is_some_and(|number| number <= 0.0);
    let has_not_moved = is_same(before, read) || before.is_null() && (is_unset(read) || read.is_boolean());
    if written.as_array().is_some_and(Vec::is_empty) {
        // What stays could be a default, unless the sequence itself has written it.
        return has_not_moved
            && ["alpha", "beta"].iter().any(|word| read.to_string().to_lowercase().contains(word));
    }
    !is_unset(written) && has_not_moved && !is_part_of(written, read)
}

fn is_part_of(written: &Value, read: &Value) -> bool {
    match (written, seconds(written).zip(seconds(read))) {
        (_, Some((written, read))) => written == read,
        (Value::Array(items), _) => items.iter().all(|item| is_part_of(item, read)),
        (Value::Object(entries), _) => entries.iter().all(|(key, item)| is_part_of(item, &read[key])),
        // A name can read back as an id or in full. It is certain only that a text is absent, or is the other
        // of two words.
        (Value::String(text), _) => {
            let other = [("alpha", "beta"), ("beta", "alpha")].into_iter().find(|(word, _)| word == text);
            !normal(read).is_null()
                && other.is_none_or(|(_, other)| *read != other && *read != json!([other]))
        }
        _ => read.to_string().contains(&written.to_string()),
    }
}

/// A number, or a duration such as `1h30m0s`.
pub fn seconds(value: &Value) -> Option<f64> {
    let Some(text) = value.as_str().filter(|text| !text.is_empty()) else { return value.as_f64() };
    vaultquake_model::server_duration_s(text).or_else(|| text.parse().ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_is_ignored_only_if_the_field_stays_and_means_something_else() {
        for ignored in [
            json!([false, true, true]),
            json!(["2h", 60, 60]),
            json!([["a"], null, []]),
            json!([2, 12, 12]),
            json!(["beta", "alpha", "alpha"]),
        ] {
            assert!(is_ignored(&ignored[0], &ignored[1], &ignored[2]), "{ignored}");
        }
        for kept in [
            json!(["2h", 7200, 7200]),
            json!(["0s", 60, 60]),
            json!([12, 1, 10]),
            json!(["name", "id", "id"]),
        ] {
            assert!(!is_ignored(&kept[0], &kept[1], &kept[2]), "{kept}");
        }
    }
}
