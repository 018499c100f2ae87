//! The dates at which `delete_version_after` deletes a secret that clients read.

use super::search::Search;
use crate::calendar::subject::Found;
use crate::calendar::time::{HOUR, timestamp};
use crate::replay::compared_server::for_each;
use jiff::Timestamp;
use serde_json::Value;
use vaultquake_model::EndingKind;
use vaultquake_model::rehearsal::EndingCause;
use vaultquake_model::rehearsal::EndingUsage::{self, InUse, Reissued};

pub async fn find(search: &Search<'_>) {
    for mount in search.survey.mounts.values().filter(|mount| mount.is_versioned) {
        search.uncovered(
            &mount.path,
            "Only the secrets that the audit log shows being read were searched for a deletion time.",
        );
        let logged = search.logged_below(&format!("{}data/", mount.path));
        let names: Vec<_> =
            logged.iter().filter(|(.., used)| used.succeeded.count > 0).map(|(name, ..)| *name).collect();
        let metadata_of_each =
            for_each(&names, async |name| search.read(&format!("{}metadata/{name}", mount.path)).await).await;
        for (name, metadata) in names.iter().zip(metadata_of_each) {
            search.count(EndingKind::Secret);
            if let Some((at, usage)) = deletion(&metadata).filter(|(at, _)| *at > search.snapshot) {
                let path = format!("{}data/{name}", mount.path);
                let found = Found::new(EndingKind::Secret, &path, (at, EndingCause::Ttl), usage);
                search.add(found.computed("it is the deletion time in its metadata"));
            }
        }
    }
}

/// When the current version is deleted. The deletion is routine if each of the two versions before it was
/// replaced before its own deletion, and not within a day, as a person's correction would be.
fn deletion(metadata: &Value) -> Option<(Timestamp, EndingUsage)> {
    let current = metadata["current_version"].as_i64()?;
    let time = |back: i64, key: &str| timestamp(&metadata["versions"][(current - back).to_string()][key]);
    let was_replaced = |back| {
        let created = time(back, "created_time")?;
        let next = time(back - 1, "created_time")?;
        let end = time(back, "deletion_time")?;
        Some(next < end && next.duration_since(created) >= (end.duration_since(created) / 4).min(HOUR * 20))
    };
    let is_routine = was_replaced(1) == Some(true) && was_replaced(2) == Some(true);
    let usage = if is_routine { Reissued } else { InUse };
    Some((time(0, "deletion_time")?, usage))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_secret_ends_unless_it_is_written_regularly() {
        let usage = |days: &[u8]| {
            let version = |day| json!({ "created_time": format!("2026-01-0{day}T00:00:00Z"), "deletion_time": format!("2026-04-0{day}T00:00:00Z") });
            let versions =
                Value::from_iter((1..).map(|number: u8| number.to_string()).zip(days.iter().map(version)));
            deletion(&json!({ "current_version": days.len(), "versions": versions })).unwrap().1
        };
        assert_eq!([usage(&[1]), usage(&[1, 1, 1]), usage(&[1, 4, 7])], [InUse, InUse, Reissued]);
        assert!(
            deletion(&json!({ "current_version": 1, "versions": { "1": { "deletion_time": "" } } }))
                .is_none()
        );
    }
}
