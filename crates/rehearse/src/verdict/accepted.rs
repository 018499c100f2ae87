//! What the operator has accepted, and which of the entries were needed.

use super::findings::{Findings, listed};
use super::inventory_rows::by_key;
use super::redact::Names;
use super::store_paths::in_store;
use ring::digest::{SHA256, digest};
use std::borrow::Cow;
use std::collections::BTreeSet;
use vaultquake_model::policy::Observation;
use vaultquake_model::rehearsal::{ClientName, CopyFacts, Difference, Edit, SettingChange, SettingValue};
use vaultquake_model::{
    Acceptance, Accepted, CheckOutcome, Effect, Excuse, Inventory, MountSecrets, Resource, ResourceKind,
    Verdict, fits_glob,
};

pub(super) struct Acceptances<'a> {
    entries: &'a [Acceptance],
    is_used: Vec<bool>,
}

impl<'a> Acceptances<'a> {
    pub fn new(entries: &'a [Acceptance]) -> Self {
        Self { entries, is_used: vec![false; entries.len()] }
    }

    /// The reason of the first entry that fits.
    fn first(&mut self, fits: impl Fn(&Accepted) -> bool) -> Option<&'a str> {
        let at = self.entries.iter().position(|entry| fits(&entry.what))?;
        self.is_used[at] = true;
        Some(&self.entries[at].reason)
    }

    /// `client` and `request` are as the upgrade report writes them when it hides nothing.
    pub fn reason_for(&mut self, difference: &Difference, client: &str, request: &str) -> Option<&'a str> {
        let short_name = match &difference.client {
            ClientName::Entity { name, .. } => name,
            ClientName::Role(role) => &role.name,
            _ => client,
        };
        let policy = difference.rule.as_ref().map(|rule| rule.policy.as_str());
        let fits = |pattern: &Option<String>, texts: &[&str]| {
            pattern.as_ref().is_none_or(|pattern| texts.iter().any(|text| fits_glob(pattern, text)))
        };
        self.first(|accepted| match accepted {
            Accepted::Access { access, client: of_client, request: of_request, policy: of_policy } => {
                *access == difference.effect
                    && fits(of_client, &[client, short_name])
                    && fits(of_request, &[request])
                    && fits(of_policy, policy.as_slice())
            }
            _ => false,
        })
    }

    pub fn reason_for_edit(&mut self, edit: &Edit) -> Option<&'a str> {
        self.first(|accepted| {
            let Accepted::Change { path } = accepted else { return false };
            // A path alone does not say which of two things at that path is meant.
            !edit.is_compound
                && in_store(&edit.path)
                    .iter()
                    .chain([&edit.path])
                    .any(|edited_path| fits_glob(path, edited_path))
                || path
                    .strip_prefix(&edit.path)
                    .is_some_and(|rest| rest == fingerprint(edit) || rest == earlier_fingerprint(edit))
        })
    }

    pub fn has_difference(&mut self, name: &str) -> bool {
        self.first(
            |accepted| matches!(accepted, Accepted::Difference { name: pattern } if fits_glob(pattern, name)),
        )
        .is_some()
    }

    pub fn has_obstacle(&mut self, name: &str) -> bool {
        self.first(|accepted| accepted.names_obstacle(name)).is_some()
    }

    /// The facts as if the cluster had never had what may be gone.
    pub fn without_what_is_gone<'f>(&mut self, facts: &'f CopyFacts) -> Cow<'f, CopyFacts> {
        if !self.entries.iter().any(|entry| matches!(entry.what, Accepted::Gone { .. })) {
            return Cow::Borrowed(facts);
        }
        let (Some(old), Some(new)) = (facts.control.as_ref().or(facts.before.as_ref()), &facts.after) else {
            return Cow::Borrowed(facts);
        };
        let mut without = facts.clone();
        for inventory in [&mut without.before, &mut without.control].into_iter().flatten() {
            self.remove_from(inventory, new);
        }
        without.after.iter_mut().for_each(|after| self.remove_from(after, old));
        Cow::Owned(without)
    }

    /// Whether a path may be gone, or only one field of it.
    pub fn may_be_gone(&mut self, path: &str, field: Option<&str>) -> bool {
        let fits = |accepted: &Accepted| {
            let Accepted::Gone { path: pattern, setting } = accepted else { return false };
            let pattern = pattern.trim_end_matches('/');
            let is_there = fits_glob(pattern, path) || fits_glob(&format!("{pattern}/*"), path);
            is_there
                && setting.as_deref().is_none_or(|name| field.is_some_and(|field| fits_glob(name, field)))
        };
        self.first(fits).is_some()
    }

    /// Removes what is accepted, unless the `other` side has just the same.
    fn remove_from(&mut self, inventory: &mut Inventory, other: &Inventory) {
        let resources = by_key(other);
        inventory.things.retain(|resource| {
            let same = resources.get(&(resource.kind, &resource.namespace, &resource.path));
            same.is_some_and(|same| (&same.state, &same.settings) == (&resource.state, &resource.settings))
                || !self.may_be_gone(&api_path(resource), None)
        });
        inventory.answers.retain(|path, response| {
            other.answers.get(path) == Some(response) || !self.may_be_gone(path, None)
        });
        for (path, response) in &mut inventory.answers {
            response.fields.retain(|field, digest| {
                other.answers.get(path).and_then(|other| other.fields.get(field)) == Some(digest)
                    || !self.may_be_gone(path, Some(field.trim_start_matches('/')))
            });
        }
        for MountSecrets { mount, digests, .. } in &mut inventory.secrets {
            let same =
                other.secrets.iter().filter(|other| other.mount == *mount).flat_map(|other| &other.digests);
            let same: BTreeSet<_> = same.map(|secret| (&secret.path, secret.digest)).collect();
            digests.retain(|secret| {
                let paths = ["", "data/"].map(|part| format!("{mount}{part}{}", secret.path));
                same.contains(&(&secret.path, secret.digest))
                    || !paths.iter().any(|path| self.may_be_gone(path, None))
            });
        }
    }

    /// One observation for each entry that has taken something out of the findings.
    pub fn observations(&self, names: &Names) -> Vec<Observation> {
        let mut observations = Vec::new();
        for (at, entry) in self.entries.iter().enumerate().filter(|(at, _)| self.is_used[*at]) {
            let (outcome, check) = match &entry.what {
                Accepted::Access { access, client, request, policy } => {
                    let parts: Vec<&str> =
                        [client, request, policy].into_iter().filter_map(Option::as_deref).collect();
                    let (outcome, verb) = match access {
                        Effect::Gained => (CheckOutcome::Violated, "gained"),
                        _ => (CheckOutcome::Missed, "lost"),
                    };
                    (outcome, format!("{verb}: {}", parts.join(", ")))
                }
                Accepted::Gone { path, .. } => (CheckOutcome::Violated, format!("gone: {path}")),
                Accepted::Change { path } => (CheckOutcome::Missed, format!("change: {path}")),
                Accepted::Difference { name } => (CheckOutcome::Undecided, format!("difference: {name}")),
            };
            let (check, reason) =
                if names.are_hidden() { ("…", "a hidden reason") } else { (&*check, &*entry.reason) };
            let mut observation = Observation::new(check, outcome);
            observation.claim(Excuse::Accepted, format!("Entry {} of `--accept`: {reason}", at + 1));
            observations.push(observation);
        }
        observations
    }

    pub fn report(&self, names: &Names, found: &mut Findings) {
        let mut unused = Vec::new();
        let mut reasons = Vec::new();
        for (at, Acceptance { reason, .. }) in self.entries.iter().enumerate() {
            let reason = if names.are_hidden() { "a hidden reason".into() } else { format!("\"{reason}\"") };
            if !self.is_used[at] {
                unused.push((at + 1).to_string());
            } else if !reasons.contains(&reason) {
                reasons.push(reason);
            }
        }
        if !reasons.is_empty() {
            found.add(Verdict::Pass, format!("You accepted differences: {}.", listed(&reasons)), "");
        }
        if !unused.is_empty() {
            let what = format!("Entries of --accept that fit nothing: {}.", listed(&unused));
            found.add(Verdict::Pass, what, "Remove them, so that they hide nothing later.");
        }
    }
}

/// Tells an edit from others at its path. It covers only what the report shows, so it gives no secret away.
pub(super) fn fingerprint(edit: &Edit) -> String {
    fingerprint_with(edit, |_| "?")
}

/// Stored accept files may have it. It is never written, because guesses of a password could be checked
/// against it.
fn earlier_fingerprint(edit: &Edit) -> String {
    fingerprint_with(edit, |text| text)
}

fn fingerprint_with(edit: &Edit, concealed: fn(&str) -> &str) -> String {
    let mut shown = edit.title.text(&str::to_owned);
    for (effect, policy) in &edit.policies {
        shown += &format!("\n{effect:?} {policy}");
    }
    let of_parts = edit.parts.iter().flat_map(|part| &part.settings);
    for SettingChange { name, before, after } in edit.settings.iter().chain(of_parts) {
        let [before, after] = [before, after].map(|value| match value {
            SettingValue::Plain(text) | SettingValue::Text(text) => text,
            SettingValue::Unset => "",
            SettingValue::Withheld => "?",
            SettingValue::Concealed(text) => concealed(text),
        });
        shown += &format!("\n{name}\n{before}\n{after}");
    }
    format!("@{}", hex::encode(&digest(&SHA256, shown.as_bytes()).as_ref()[..6]))
}

/// Where the API has it.
pub(super) fn api_path(resource: &Resource) -> String {
    match resource.kind {
        ResourceKind::Auth => format!("{}auth/{}", resource.namespace, resource.path),
        ResourceKind::Audit => format!("sys/audit/{}", resource.path),
        _ => resource.settings_path(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn edit(after: SettingValue) -> Edit {
        let setting =
            SettingChange { name: "creation_statements".into(), before: SettingValue::Unset, after };
        Edit { path: "db/roles/a".into(), settings: vec![setting], ..Edit::default() }
    }

    #[test]
    fn a_stored_fingerprint_still_fits_and_a_new_one_does_not_cover_a_secret() {
        let path = format!("db/roles/a{}", fingerprint(&edit(SettingValue::Text("one".into()))));
        let stored = [Acceptance { what: Accepted::Change { path }, reason: "meant".into() }];
        let [same, other] = ["one", "two"].map(|text| edit(SettingValue::Concealed(text.into())));
        assert_eq!(Acceptances::new(&stored).reason_for_edit(&same), Some("meant"));
        assert_eq!(Acceptances::new(&stored).reason_for_edit(&other), None);
        assert_eq!(fingerprint(&same), fingerprint(&other));
    }
}
