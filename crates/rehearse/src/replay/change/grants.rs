//! Which gained access is to something that existed, what makes it wide, and who can log in to use it.

use super::evidence::Evidence;
use super::object::{Object, Subject};
use super::settings::differing;
use crate::replay::policy_parser::literal_prefix;
use crate::replay::read_access_config::Role;
use crate::replay::request_order::secret_of;
use serde_json::Value;
use std::collections::BTreeSet;
use vaultquake_model::Effect;
use vaultquake_model::rehearsal::ImpactKind::{Gained, MayGain};
use vaultquake_model::rehearsal::{Described, Difference, Edit, Phrase, SettingChange};

impl Evidence<'_> {
    /// Access to what the change creates is no gain. Neither is that of a newcomer to an empty folder, and a
    /// new role has nothing to lose.
    pub(super) fn drop_access_to_new(&self, differences: &mut Vec<Difference>) {
        let old = self.rules.old;
        differences.retain(|found| found.effect != Effect::Gained || !self.reaches_only_new(found));
        let existed = |path: &str| match old.mount_of(path) {
            Some((mount, _)) if mount.is_kv() => self.rules.objects.starting_with(path).next().is_some(),
            Some(_) => true,
            // A mount may have moved there.
            None => self.change.objects.iter().any(|object| {
                matches!(object.subject, Subject::Mount(_))
                    && object.serves(path)
                    && !(object.is_added() && self.is_self_contained(object))
            }),
        };
        let newcomers = self.clients.iter().filter(|client| client.is_newcomer(old));
        let of_new_role = newcomers
            .clone()
            .filter(|client| client.role.as_ref().is_some_and(|role| !old.roles.contains_key(role)));
        let of_new_role: BTreeSet<_> = of_new_role.map(|client| &client.name).collect();
        let mut harmless: BTreeSet<_> = newcomers.map(|client| &client.name).collect();
        for found in differences.iter().filter(|found| found.effect == Effect::Gained && existed(&found.path))
        {
            harmless.remove(&found.client);
        }
        differences.retain(|found| match found.effect {
            Effect::Lost => found.times > 0 || !of_new_role.contains(&found.client),
            _ => !harmless.contains(&found.client),
        });
    }

    fn reaches_only_new(&self, found: &Difference) -> bool {
        let Some(pattern) = found.rule.as_ref().map(|rule| self.pattern(rule)) else { return false };
        let prefix = literal_prefix(&pattern);
        let objects = self.rules.objects;
        let is_reached = |object: &Object| match &object.subject {
            Subject::Namespace | Subject::Mount(_) => object.serves(prefix) && self.is_self_contained(object),
            Subject::Secret(mount, name) => {
                secret_of(&found.path, self.rules.old).is_some_and(|(at, ..)| at == mount.path)
                    && secret_of(&pattern, self.rules.old)
                        .is_some_and(|(_, names, _)| name.starts_with(literal_prefix(names)))
            }
            // Whoever may write a role can make it wide, and `sign-verbatim` ignores its names.
            Subject::InEngine(..) => {
                object.serves(&found.path)
                    && !object.is_managed_at(&found.path)
                    && !found.path.contains("/sign-verbatim/")
                    && self.is_self_contained(object)
            }
            _ => false,
        };
        let lists_existing = found.path.ends_with('/') && objects.starting_with(&found.path).next().is_some();
        self.change.objects.iter().any(|object| object.is_added() && is_reached(object))
            && !(lists_existing || objects.exists(&found.path) || self.covers_existing(&pattern))
    }

    /// `differences` are those that the edit at this place is behind.
    pub(super) fn describe_grant(&self, at: usize, differences: &[&Difference], edits: &mut [Edit]) {
        let deciding = differences.iter().filter(|found| found.effect != Effect::Same);
        let policies: BTreeSet<_> =
            deciding.filter_map(|found| Some((found.effect, found.rule.as_ref()?.policy.clone()))).collect();
        let gained: Vec<_> = differences.iter().filter(|found| found.effect == Effect::Gained).collect();
        // A role that admits more logins hands out all its policies, even those for what is new.
        let is_wider = edits[at].impacts.iter().any(|impact| impact.kind == Gained);
        let wide_role = if is_wider { self.rules.new.roles.get(&edits[at].path) } else { None };
        let is_of_role = |name: &str| {
            wide_role.is_some_and(|role| {
                name.strip_prefix(&role.mount.namespace).is_some_and(|name| role.policies().contains(name))
            })
        };
        let candidates = if is_wider || !gained.is_empty() { &self.change.objects[..] } else { &[] };
        let others = candidates.iter().enumerate();
        for (other, object) in others.filter(|(other, _)| *other != at) {
            let is_part = match &object.subject {
                Subject::Policy(name) => {
                    is_of_role(name) || policies.contains(&(Effect::Gained, name.clone()))
                }
                Subject::InEngine(..) => gained.iter().any(|found| object.serves(&found.path)),
                _ => false,
            };
            if is_part {
                edits[other].is_part = true;
                let part =
                    Described { title: edits[other].title.clone(), settings: edits[other].settings.clone() };
                edits[at].parts.push(part);
            }
        }
        let edit = &mut edits[at];
        let granting = edit.impacts.iter().filter(|impact| matches!(impact.kind, Gained | MayGain));
        let named = granting.flat_map(|impact| &impact.clients).map(|(name, _)| name);
        let named: BTreeSet<_> = named.chain(gained.iter().map(|found| &found.client)).collect();
        let gaining = self.clients.iter().filter(|client| named.contains(&client.name));
        // What an entity has is not for everybody who logs in with its role.
        let by_role = gaining.filter(|client| {
            let of_token = client.token_policies_in(self.rules.new);
            policies.is_empty()
                || of_token
                    .iter()
                    .any(|name| policies.contains(&(Effect::Gained, format!("{}{name}", client.namespace))))
        });
        let roles: BTreeSet<&String> =
            by_role.filter_map(|client| client.role.as_ref()).chain([&edit.path]).collect();
        edit.logins = roles
            .into_iter()
            .filter_map(|path| self.change.surveys[1].roles.get(path))
            .map(admitted)
            .collect();
        edit.policies = policies;
    }
}

fn admitted(role: &Role) -> Described {
    let who = match role.mount.plugin.as_str() {
        "approle" if role.settings["bind_secret_id"] == false => "whoever knows the role id of %",
        "approle" => "whoever has a secret id of %",
        "userpass" => "whoever knows the password of %",
        "kubernetes" => "every pod that fits %",
        "cert" => "whoever has a certificate that fits %",
        "jwt" | "oidc" => "whoever has a JWT that fits %",
        "token" => "whoever may create tokens with %",
        _ => "whoever fits %",
    };
    let sides = [Value::Null, role.settings.clone()];
    let mut bounds = differing(&sides);
    bounds.retain(|setting| setting.is_binding() || setting.name.ends_with("_cidrs"));
    let shown = bounds.iter().map(|setting| setting.shown(&sides));
    let settings = shown.map(|shown| SettingChange { before: shown.after.clone(), ..shown }).collect();
    Described { title: Phrase::new(who, &[&role.path]), settings }
}
