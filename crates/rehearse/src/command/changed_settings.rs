//! Finds the mounts, policies and roles of a running cluster that differ from those of the rehearsed
//! snapshot.

use super::changes::{Change, changes};
use super::obstacles::{Obstacle, obstacle};
use crate::inventory::fingerprints::{Kind, name_of, policy_rules, take_again};
use std::collections::BTreeMap;
use vaultquake_client::Client;
use vaultquake_model::Verdict::Inconclusive;
use vaultquake_model::error::Result;
use vaultquake_model::record::RunFolder;
use vaultquake_model::rehearsal::{Digests, SettingFingerprints};

pub(super) const POLICY_FILE: &str = "ready-policy.hcl";
const AGAIN: &str = "Rehearse again with a new snapshot.";

/// Writes the policy with which `--ready` can read everything that it compares.
pub(super) fn write_policy(folder: &RunFolder, settings: &SettingFingerprints) -> Result<()> {
    let text = format!(
        "{}\n# `vaultquake rehearse --ready` also compares these with the rehearsed snapshot.\n{}",
        vaultquake_inspect::collect::POLICY,
        policy_rules(settings)
    );
    folder.write_whole(POLICY_FILE, text.as_bytes())?;
    Ok(())
}

/// Once the upgrade `has_begun`, a node with the new version may respond, which describes the same role or
/// mount with other fields. Only their names and the texts of policies are compared then.
pub(super) async fn compare(
    client: &Client,
    rehearsed: &SettingFingerprints,
    has_begun: bool,
    folder: &RunFolder,
) -> Vec<Obstacle> {
    let mut found = Vec::new();
    let mut unread = BTreeMap::<String, Vec<&str>>::new();
    for (list, before) in rehearsed {
        let Some(before) = before else {
            let what = format!("The rehearsal could not read {list}, so changes there cannot be found.");
            found.push(obstacle(format!("list {list}"), Inconclusive, what, AGAIN));
            continue;
        };
        match take_again(client, list).await {
            Ok(today) => found.extend(differences(list, before, &today, has_begun)),
            Err(reason) => unread.entry(reason.into()).or_default().push(list),
        }
    }
    if unread.is_empty() {
        return found;
    }
    // The folder may be an artifact of CI, which has only the reports.
    let way_out = match write_policy(folder, rehearsed) {
        Ok(()) => format!("The token needs the policy in {}.", folder.root().join(POLICY_FILE).display()),
        Err(error) => format!("The policy that the token needs could not be written: {error}."),
    };
    found.extend(unread.into_iter().map(|(reason, lists)| {
        let what = format!("These could not be compared, because {reason}: {}.", lists.join(", "));
        obstacle("unread settings", Inconclusive, what, &way_out)
    }));
    found
}

fn differences(list: &str, before: &Digests, today: &Digests, has_begun: bool) -> Vec<Obstacle> {
    let compares_content = !has_begun || Kind::of(list) == Kind::Policy;
    let counted =
        changes(before, today).into_iter().filter(|(_, it)| compares_content || *it != Change::Edited);
    counted.map(|(entry, change)| change.obstacle(name_of(list, entry), AGAIN)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn during_the_upgrade_only_names_and_policies_count() {
        let digests = |entries: [(&str, &str); 3]| entries.map(|(name, it)| (name.into(), it.into())).into();
        let before = digests([("edited", "1"), ("gone", "1"), ("same", "1")]);
        let today = digests([("edited", "2"), ("new", "1"), ("same", "1")]);
        let names = |list, has_begun| {
            let found = differences(list, &before, &today, has_begun);
            found.into_iter().map(|(name, _)| name).collect::<Vec<_>>().join(", ")
        };
        assert_eq!(
            names("pki/roles", false),
            "role pki/roles/edited, role pki/roles/gone, role pki/roles/new"
        );
        assert_eq!(names("sys/mounts", true), "secrets engine gone, secrets engine new");
        assert_eq!(names("a/sys/policies/acl", true), "policy a/edited, policy a/gone, policy a/new");
    }
}
