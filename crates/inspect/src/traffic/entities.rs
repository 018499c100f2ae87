//! Whether logins keep making entities. Only the server's own `entity_created` counts, because an entity that
//! a log shows for the first time may be years old.

use std::collections::BTreeMap;
use vaultquake_auditlog::{LoggedOutcome, Operation, Request, Traffic};

#[derive(Clone, Debug, Default, PartialEq)]
pub struct EntityGrowth {
    /// The type of the auth method that made the most.
    pub method: String,
    pub created: u64,
    /// Less those that were deleted.
    pub per_day: f64,
    /// The time in which that method made them, without the first and the last tenth.
    pub minutes: i64,
}

/// `None` if no method still makes entities when the log ends.
pub(super) fn growth(traffic: &Traffic, rate_of_one: f64) -> Option<EntityGrowth> {
    let end = traffic.last.as_ref()?.parse::<jiff::Timestamp>().ok()?.as_second() / 60;
    let lasting = traffic
        .new_entities
        .iter()
        .filter_map(|(method, by_minute)| {
            let created: u64 = by_minute.values().sum();
            let first = minute_of(by_minute, created / 10)?;
            let last = minute_of(by_minute, created * 9 / 10)?;
            // A working day is followed by a night that is twice as long.
            if end - last <= 3 * (last - first) + 1 { Some((created, method, last - first)) } else { None }
        })
        .collect::<Vec<_>>();
    let &(_, method, minutes) = lasting.iter().max()?;
    let created: u64 = lasting.iter().map(|(created, ..)| created).sum();
    let kept = created.saturating_sub(traffic.requests.iter().map(deleted).sum());
    Some(EntityGrowth {
        method: method.clone(),
        created,
        per_day: kept as f64 * rate_of_one * 86_400.0,
        minutes,
    })
}

/// When the entity with this number, from 0, was made.
fn minute_of(by_minute: &BTreeMap<i64, u64>, number: u64) -> Option<i64> {
    let mut seen = 0;
    by_minute.iter().find_map(|(minute, count)| {
        seen += count;
        if seen > number { Some(*minute) } else { None }
    })
}

fn deleted(request: &Request) -> u64 {
    let each = match request.path.strip_prefix("identity/entity/") {
        _ if request.outcome != LoggedOutcome::Succeeded => 0,
        Some("batch-delete") => {
            request.data["entity_ids"].as_array().map_or(1, Vec::len).max(request.longest_array)
        }
        Some(_) if request.operation == Operation::Delete => 1,
        _ => 0,
    };
    each as u64 * request.times
}

#[cfg(test)]
mod tests {
    use crate::traffic::{Rates, rates};
    use serde_json::json;

    /// A login a minute for 100 minutes, each of another entity. The first `created` are new.
    fn of_log(created: i64, deleted: i64) -> Rates {
        let entry = |minute: i64, operation, path, is_new: bool| {
            let entry = json!({
                "type": "response", "time": jiff::Timestamp::from_second(1_800_000_000 + 60 * minute).unwrap(),
                "auth": { "entity_id": format!("e{minute}"), "entity_created": is_new },
                "request": { "operation": operation, "path": path, "mount_type": "gcp" },
            });
            format!("{entry}\n")
        };
        let logins = (0..100).map(|minute| entry(minute, "update", "auth/gcp/login", minute < created));
        let deletions = (0..deleted).map(|minute| entry(minute, "delete", "identity/entity/id/e", false));
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, logins.chain(deletions).collect::<String>()).unwrap();
        let log = vaultquake_auditlog::read(&[file.path().to_owned()], &Default::default(), &mut |_, _| ());
        rates(&log.unwrap()).unwrap()
    }

    #[test]
    fn entities_grow_only_while_they_are_made_and_not_deleted() {
        let per_day =
            |created, deleted| of_log(created, deleted).entities.map(|growth| growth.per_day.round());
        assert_eq!([per_day(100, 0), per_day(100, 100)], [Some(1454.0), Some(0.0)]);
        assert_eq!([per_day(0, 0), per_day(15, 0)], [None, None], "a fixed fleet, old or new");
    }

    #[test]
    fn a_login_of_any_method_is_a_login() {
        let rates = of_log(0, 0);
        assert!(rates.logins > 0.0 && rates.writes == 0.0, "{rates:?}");
    }
}
