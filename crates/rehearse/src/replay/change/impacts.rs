//! Makes an edit of each object: what the operator did, and what follows from it.

use super::additions::NEW;
use super::evidence::Evidence;
use super::logged_use::{Lifetime, Use};
use super::losses::{REPLAYED, removal};
use super::object::{Object, Subject};
use super::settings::{ChangedSetting, checksum, differing};
use super::store::Change;
use crate::json::members;
use crate::replay::client_identity::Client;
use crate::replay::networks::Networks;
use crate::replay::policy_parser::Rule;
use crate::replay::read_access_config::{Mount, Survey};
use crate::replay::request::{strings, text};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use vaultquake_model::rehearsal::ImpactKind::{Gained, Inferred, Lost, MayGain, Tried, Undecided, Unused};
use vaultquake_model::rehearsal::{Edit, Impact, Phrase, SettingChange, SettingValue};

const OTHER_OUTPUT: &str = "The same input gets another HMAC or convergent ciphertext, so a client that searches by \
                            it finds nothing, unless it sends `key_version`";
const OTHER_KEY: &str =
    "Whoever verifies or decrypts with a copy of the old key fails at what the new one makes";
const TRIED: &str = "No request that was tried loses or gains access to what existed";
/// The default of the provider's `max_lease_ttl_seconds`.
const TERRAFORM_TTL_NS: u64 = 1_200_000_000_000;
/// What requests with a token try.
const POLICIES: [&str; 4] = ["token_policies", "policies", "value", "token_no_default_policy"];
const LIFETIMES: [&str; 8] = [
    "token_ttl",
    "token_max_ttl",
    "token_explicit_max_ttl",
    "token_period",
    "token_num_uses",
    "ttl",
    "max_ttl",
    "period",
];

impl Evidence<'_> {
    pub fn edit(&self, object: &Object) -> Edit {
        let path = object.path.as_str();
        let verb = object.verb();
        let titled = |kind: &str, name: &str| Phrase::new(&format!("{kind} % was {verb}"), &[name]);
        let mut edit = Edit {
            path: path.to_owned(),
            title: titled("The entry", path),
            entries: object.entries.clone(),
            ..Edit::default()
        };
        match &object.subject {
            Subject::Harmless(what, proof) => {
                edit.title = Phrase::new(what, &[path]);
                edit.impacts.push(Impact::new(Inferred, proof));
            }
            Subject::Policy(name) => {
                edit.title = titled("The policy", name);
                self.policy(name, object, &mut edit);
            }
            Subject::Entity(_) | Subject::Group(_) => self.identity(object, &mut edit),
            Subject::Secret(mount, _) => {
                edit.title = titled("The secret", path);
                self.secret(mount, object, &mut edit);
            }
            Subject::Token => self.token(object, &mut edit),
            Subject::Lease => {
                edit.title = titled("A lease of", path);
                let [old, new] = object.stored.each_ref().map(|lease| expiry(&lease["expire_time"]));
                edit.impacts.push(match (old, new) {
                    (Some(old), _) if old < jiff::Timestamp::now() => Impact::new(Inferred, "It had expired"),
                    (Some(old), Some(new)) if new >= old => Impact::new(Inferred, "It was renewed"),
                    (Some(_), None) => Impact::new(Lost, "What it was issued for ends before its time"),
                    _ => Impact::new(
                        Undecided,
                        "The copy does not show who holds it, or for how long it is needed",
                    ),
                });
            }
            Subject::SecretId(role, is_last) => {
                edit.title = titled("A secret id of", role);
                edit.impacts.push(self.secret_id(role, *is_last, object));
            }
            Subject::Quota => {
                edit.title = titled("The quota", path);
                let sides =
                    self.change.quotas.each_ref().map(|quotas| quotas.get(path).cloned().unwrap_or_default());
                let settings = differing(&sides);
                edit.settings = settings
                    .iter()
                    .filter(|it| it.name != "name" && it.name != "type")
                    .map(|it| it.shown(&sides))
                    .collect();
                let is_raised = settings
                    .iter()
                    .all(|it| it.name == "rate" && it.values[1].as_f64() > it.values[0].as_f64());
                edit.impacts.push(match self.log {
                    _ if is_raised => Impact::new(Inferred, "It admits no fewer requests"),
                    Some(log) => log.quota(path, &self.change.quotas),
                    None => Impact::new(Undecided, "Only --audit-log shows how fast requests come"),
                });
            }
            Subject::Namespace
            | Subject::Mount(_)
            | Subject::Role
            | Subject::InEngine(..)
            | Subject::Other(_) => {
                edit.title = match object.subject {
                    Subject::Namespace => titled("The namespace", path),
                    Subject::Mount(_) => titled("The mount", path),
                    Subject::Other(_) => edit.title,
                    _ => titled(if path.contains("/keys/") { "The key" } else { "The role" }, path),
                };
                self.configuration(object, &mut edit);
            }
        }
        edit
    }

    fn configuration(&self, object: &Object, edit: &mut Edit) {
        let settings = differing(&object.stored);
        let is_other = matches!(object.subject, Subject::Other(_));
        if is_other || object.exists == [true; 2] {
            edit.settings = settings.iter().map(|setting| setting.shown(&object.returned)).collect();
        }
        let is_own = |used: &Use| used.role.as_ref() == Some(&object.path);
        let users = || {
            self.users(|used| object.serves(&used.path) && !object.is_managed_at(&used.path) || is_own(used))
        };
        let is_read = (0..2).all(|side| object.exists[side] != object.stored[side].is_null());
        match &object.subject {
            _ if !is_read || is_other && object.exists != [true; 2] => {
                return edit.impacts.push(self.unknown(object));
            }
            _ if object.is_removed() => return edit.impacts.push(removal(users())),
            _ if object.is_added() => return self.addition(object, &settings, edit),
            _ => {}
        }
        let is_of_auth = format!("/{}", object.path).contains("/auth/");
        let has_logins = is_of_auth && !object.path.contains("auth/token");
        let is_rotated = matches!(&object.subject, Subject::InEngine(mount, _) if mount.plugin == "transit")
            && object.stored[0]["keys"].as_object().is_some_and(|old| {
                old.iter().all(|(version, key)| object.stored[1]["keys"][version] == *key)
            });
        for setting in &settings {
            let impact = match (&object.subject, setting.name.as_str()) {
                (Subject::Role, name) if POLICIES.contains(&name) => {
                    self.refused_renewals(&object.path).unwrap_or(Impact::new(Tried, TRIED))
                }
                (Subject::Role, name) if has_logins && LIFETIMES.contains(&name) => continue,
                (Subject::Mount(_), "default_lease_ttl" | "max_lease_ttl") if has_logins => continue,
                (Subject::Role, name) if has_logins && name.ends_with("bound_cidrs") => {
                    let impacts = self.networks(&object.path, setting).into_iter();
                    edit.impacts.extend(impacts.map(|impact| impact.for_setting(name)));
                    continue;
                }
                (Subject::Mount(_), "path") => removal(users()),
                (Subject::Role, "password_hash") => match self.users(|used| used.is_login && is_own(used)) {
                    Some(users) if !users.is_empty() => {
                        Impact::new(Lost, "If the password is another one, the old one is refused")
                            .concerning(users)
                    }
                    _ => Impact::new(Undecided, "The copy does not show who knows the old password"),
                },
                (_, "keys" | "latest_version") if is_rotated => self.rotation(object),
                (Subject::Other(Some(mount)), "issuer" | "client_id") if mount.plugin == "identity" => {
                    let users = self
                        .users(|used| object.serves(&used.path) && used.path != object.path)
                        .unwrap_or_default();
                    let kind = if users.is_empty() { Undecided } else { Lost };
                    Impact::new(kind, "A verifier that expects the old value rejects new identity tokens")
                        .concerning(users)
                }
                (Subject::InEngine(mount, _), "max_ttl")
                    if ["pki", "ssh"].contains(&mount.plugin.as_str())
                        && self.is_lowered_above_use(object) =>
                {
                    Impact::new(Unused, "No request in the log asks for a certificate that lives longer")
                }
                (subject, name) => {
                    let is_role = matches!(subject, Subject::Role | Subject::InEngine(..))
                        && object.is_managed_at(&object.path);
                    edit.impacts.extend(setting.impacts(is_of_auth).into_iter().map(|impact| {
                        let losers = if impact.kind == Lost { users() } else { None };
                        match losers {
                            Some(users) if is_role && users.is_empty() => {
                                removal(Some(users)).for_setting(name)
                            }
                            Some(_) if REPLAYED.contains(&name) && self.knows_all_logins(&object.path) => {
                                Impact::new(Unused, "Each of its logins in the log still succeeds")
                                    .for_setting(name)
                            }
                            users => impact.concerning(users.unwrap_or_default()),
                        }
                    }));
                    continue;
                }
            };
            edit.impacts.push(impact.for_setting(&setting.name));
        }
        if edit.impacts.iter().any(|impact| impact.kind == Gained) {
            edit.impacts.extend(self.taken_logins(&object.path));
        }
        // A role has the limits of its mount too.
        let [old, new] = &self.change.surveys;
        for (path, role) in old.roles.iter().filter(|(path, _)| has_logins && object.serves(path)) {
            let Some(mut after) = new.roles.get(path).cloned() else { continue };
            let is_own = matches!(object.subject, Subject::Role);
            if is_own && after.settings == role.settings {
                continue;
            } else if !is_own {
                after.settings = role.settings.clone();
            }
            let lifetimes = [role, &after].map(Lifetime::from_role);
            if lifetimes[0] != lifetimes[1] {
                edit.impacts.push(lifetimes[0].impact(lifetimes[1], path, self.log));
            }
        }
        if edit.impacts.is_empty() {
            edit.impacts.push(Impact::new(Inferred, "Its settings have the same effect"));
        }
    }

    /// Every request for a rotated transit key still succeeds, but clients can compute with what it returns.
    fn rotation(&self, key: &Object) -> Impact {
        let users = |parts: &[&str]| {
            self.users(|used| key.serves(&used.path) && parts.iter().any(|part| used.path.contains(part)))
                .filter(|users| !users.is_empty())
        };
        let is_deterministic = key.stored[0]["convergent_encryption"] == true
            || self.log.is_none() && key.returned[0]["type"] == "hmac";
        let signers = if users(&["/verify/"]).is_none() { users(&["/sign/"]) } else { None };
        match (users(&["/hmac/", "/cmac/"]), users(&["/export/"]).or(signers)) {
            (Some(users), _) => Impact::new(Undecided, OTHER_OUTPUT).concerning(users),
            _ if is_deterministic => Impact::new(Undecided, OTHER_OUTPUT),
            (_, Some(users)) => Impact::new(Undecided, OTHER_KEY).concerning(users),
            _ => Impact::new(Inferred, "The older versions of the key stay"),
        }
    }

    fn networks(&self, role: &str, setting: &ChangedSetting) -> Vec<Impact> {
        let [Some(old), Some(new)] = setting.values.each_ref().map(Networks::parse) else {
            return vec![Impact::new(Undecided, "One of its items is no network")];
        };
        let narrowed = if new.includes(&old) {
            None
        } else {
            Some(match self.log {
                Some(log) => log.narrower_networks(role, &new, !setting.name.starts_with("secret_id")),
                None => Impact::new(Undecided, "Only --audit-log shows where its clients are"),
            })
        };
        let widened = if old.includes(&new) {
            None
        } else {
            Some(Impact::new(Gained, "More addresses are admitted than before"))
        };
        narrowed.into_iter().chain(widened).collect()
    }

    fn policy(&self, name: &str, object: &Object, edit: &mut Edit) {
        let [old, new] = self.change.surveys.each_ref().map(|survey| survey.rules_of(name));
        let changed: Vec<&Rule> =
            old.iter().chain(new).filter(|rule| old.contains(rule) != new.contains(rule)).collect();
        let is_held = self.clients.iter().any(|client| {
            !self.change.is_idle(client)
                && [self.rules.old, self.rules.new].iter().any(|side| client.policies_in(side).contains(name))
        });
        edit.impacts.push(if is_held {
            Impact::new(Tried, TRIED)
        } else {
            Impact::new(Inferred, "No role, group, entity or issued token has it")
        });
        for path in changed.iter().map(|rule| &rule.path).collect::<BTreeSet<_>>() {
            let rules =
                [old, new].map(|side| side.iter().filter(|rule| rule.path == *path).collect::<Vec<_>>());
            let granted = rules.each_ref().map(|rules| {
                rules.iter().flat_map(|rule| rule.capabilities.clone()).collect::<BTreeSet<_>>()
            });
            let limits = rules.each_ref().map(|rules| {
                let limited = rules.iter().filter(|rule| rule.limits_parameters() || rule.wrap_ttl_s > 0);
                limited
                    .map(|rule| (&rule.allowed, &rule.denied, &rule.required, rule.wrap_ttl_s))
                    .collect::<Vec<_>>()
            });
            let known = ["create", "read", "update", "patch", "delete", "list", "sudo", "deny"];
            let is_untried = limits[0] != limits[1]
                || (&granted[0] ^ &granted[1]).iter().any(|capability| !known.contains(&capability.as_str()))
                || !self.tried.contains(&(name, path.as_str()));
            if is_untried && is_held {
                let takes = !granted[0].is_subset(&granted[1])
                    || granted[1].contains("deny")
                    || !limits[1].is_empty() && limits[0] != limits[1];
                let is_used = self.clients.iter().any(|client| {
                    !client.is_newcomer(self.rules.old) && client.policies_in(self.rules.new).contains(name)
                });
                let kind = if takes && is_used { Undecided } else { MayGain };
                edit.impacts.push(
                    Impact::new(kind, Phrase::new("Requests cannot try all of the rule %", &[path]))
                        .fallback(),
                );
            }
            let [before, after] =
                [0, 1].map(|side| match granted[side].clone().into_iter().collect::<Vec<_>>().join(", ") {
                    none if none.is_empty() => SettingValue::Unset,
                    granted if limits[side].is_empty() => SettingValue::Plain(granted),
                    granted => SettingValue::Plain(format!(
                        "{granted} within limits of {}",
                        checksum(&json!(limits[side]).to_string())
                    )),
                });
            if object.exists[1] {
                edit.settings.push(SettingChange { name: format!("path \"{path}\""), before, after });
            }
        }
        // What the parser leaves out, such as a control group or a date, is not tried.
        let unknown = |stored: &Value| {
            let text = text(&stored["Raw"]);
            let words = [
                "mfa_methods",
                "control_group",
                "subscribe_event_types",
                "expiration",
                "pagination_limit",
                "max_wrapping_ttl",
                "list_scan",
            ];
            if words.iter().any(|word| text.contains(word)) { Some(text) } else { None }
        };
        let others = differing(&object.stored)
            .into_iter()
            .filter(|it| it.name.starts_with("allow_") || it.name == "expiration");
        let is_same = unknown(&object.stored[0]) == unknown(&object.stored[1])
            && (others.count() == 0 || object.exists != [true; 2]);
        if is_held && !is_same {
            edit.impacts.push(Impact::new(Undecided, "It has options that no request tries"));
        }
    }

    fn identity(&self, object: &Object, edit: &mut Edit) {
        let name = object.path.split_once("/name/").map_or("", |(_, name)| name);
        let (kind, id) = match &object.subject {
            Subject::Entity(id) => ("entity", Some(id)),
            _ => ("group", None),
        };
        let named = |id: &String| {
            let name =
                |side: &Survey| side.entity_name(id).or_else(|| Some(&side.groups.get(id)?.name)).cloned();
            self.change.surveys.iter().find_map(name).unwrap_or(id.clone())
        };
        let mut sides = object.returned.clone();
        for (side, stored) in sides.iter_mut().zip(&object.stored).filter(|(side, _)| side.is_object()) {
            side["mfa_secrets"] = stored["mfa_secrets"].clone();
            // A role id is half of a credential.
            let login = |alias: &Value| {
                let is_approle = alias["mount_type"] == "approle";
                let name = if is_approle { &alias["metadata"]["role_name"] } else { &alias["name"] };
                format!("{} at {}", text(name), text(&alias["mount_path"]))
            };
            let aliases: Vec<Value> =
                side["aliases"].as_array().cloned().unwrap_or(vec![side["alias"].clone()]);
            let aliases = aliases.iter().filter(|alias| alias["name"].is_string());
            let metadata = aliases.clone().map(|alias| alias["custom_metadata"].clone());
            side["alias_metadata"] = metadata.filter(|fields| members(fields).next().is_some()).collect();
            side["aliases"] = aliases.map(login).collect();
            side["alias"] = json!(null);
        }
        let mut titles = Vec::new();
        let settings = differing(&sides);
        for setting @ ChangedSetting { values: [before, after], .. } in &settings {
            let [old, new] = [before, after].map(|ids| strings(ids).into_iter().collect::<BTreeSet<_>>());
            let moves = old
                .difference(&new)
                .map(|id| (id, "left"))
                .chain(new.difference(&old).map(|id| (id, "joined")));
            match setting.name.as_str() {
                "member_entity_ids" => titles
                    .extend(moves.map(|(id, verb)| {
                        Phrase::new(&format!("% {verb} the group %"), &[&named(id), name])
                    })),
                "parent_group_ids" => titles.extend(moves.map(|(id, verb)| {
                    Phrase::new(&format!("The group % {verb} the group %"), &[name, &named(id)])
                })),
                "id" | "namespace_id" | "type" => {}
                "name" if object.exists != [true; 2] => {}
                "name" | "metadata" | "alias_metadata"
                    if self.change.other_texts.contains("{{") && object.exists == [true; 2] =>
                {
                    edit.settings.push(setting.shown(&sides));
                    edit.impacts.push(
                        Impact::new(Undecided, "The template of an identity token may use it")
                            .for_setting(&setting.name),
                    );
                }
                "name" | "metadata" | "alias_metadata" | "policies" | "aliases" | "disabled"
                | "merged_entity_ids" => edit.settings.push(setting.shown(&sides)),
                _ => {
                    edit.settings.push(setting.shown(&sides));
                    edit.impacts.extend(setting.impacts(false));
                }
            }
        }
        // The ids of new members differ between two runs of the change.
        titles.sort_by_cached_key(|title| title.text(&str::to_owned));
        edit.is_compound = object.exists == [true; 2] && !titles.is_empty() && settings.len() > 1;
        if titles.is_empty() || titles.len() > 5 || object.exists != [true; 2] {
            if !titles.is_empty() {
                let moves = SettingValue::Text(Phrase::joined(titles, ", ").text(&str::to_owned));
                edit.settings.push(SettingChange {
                    name: "members".to_owned(),
                    before: moves.clone(),
                    after: moves,
                });
            }
            titles = vec![Phrase::new(&format!("The {kind} % was {}", object.verb()), &[name])];
        }
        edit.title = Phrase::joined(titles, "; ");
        edit.impacts.push(match id {
            _ if (0..2).any(|side| object.exists[side] && sides[side].is_null()) => {
                Impact::new(Undecided, "The server did not return it")
            }
            Some(id) if object.is_removed() => removal(self.users(|used| used.entity.as_ref() == Some(id))),
            _ => Impact::new(Tried, TRIED),
        });
    }

    fn secret(&self, mount: &Mount, object: &Object, edit: &mut Edit) {
        let readers = |needs_version: bool| {
            self.users(|used| used.path == object.path && (used.names_version || !needs_version))
        };
        let [old, new] = object.returned.each_ref().map(|data| data.as_object().cloned().unwrap_or_default());
        if object.is_added() {
            return edit
                .impacts
                .push(Impact::new(Inferred, "It is new, and the policies decide who reads it"));
        }
        edit.impacts.push(match () {
            () if object.is_removed() || new.is_empty() && !old.is_empty() => removal(readers(false)),
            () if old.keys().any(|field| !new.contains_key(field)) => match readers(false) {
                Some(readers) if !readers.is_empty() => {
                    Impact::new(Lost, "It loses a field, and these read it").concerning(readers)
                }
                readers => removal(readers),
            },
            () if old.iter().any(|(field, value)| !is_same_shape(value, &new[field])) => {
                Impact::new(Undecided, "A field is empty now, or has another type")
                    .concerning(readers(false).unwrap_or_default())
            }
            () if old.iter().any(|(field, value)| new[field] != *value) => Impact::new(
                Inferred,
                "Its readers get all its fields. Whether a new value works where they use it was not tried",
            ),
            () if old.is_empty() => Impact::new(Undecided, "It could not be read before"),
            () => Impact::new(Inferred, "Each of its fields keeps its value"),
        });
        if mount.is_versioned && !object.is_removed() {
            for setting in differing(&object.stored).iter() {
                let [before, after] = &setting.values;
                let impact = match setting.name.as_str() {
                    "current_version"
                    | "oldest_version"
                    | "last_updated_by"
                    | "created_by"
                    | "current_metadata_version" => continue,
                    "versions" if members(before).all(|(version, was)| after[version] == *was) => continue,
                    "versions" => match readers(true) {
                        Some(readers) if !readers.is_empty() => {
                            Impact::new(Lost, "A version is gone, and these read it by version")
                                .concerning(readers)
                        }
                        Some(_) if !is_version_back(before, after) => {
                            Impact::new(Unused, "A version is gone, and the log has no read by version")
                        }
                        _ => Impact::new(Undecided, "A version is gone or back"),
                    },
                    name => {
                        if name != "custom_metadata" {
                            edit.settings.push(setting.shown(&object.stored));
                        }
                        edit.impacts.extend(setting.impacts(false));
                        continue;
                    }
                };
                edit.impacts.push(impact);
            }
        }
    }

    fn token(&self, object: &Object, edit: &mut Edit) {
        let token = &object.stored[usize::from(object.exists[1])];
        let policies = strings(&token["policies"]).join(",");
        let verb = if object.is_removed() { "revoked" } else { object.verb() };
        edit.title = Phrase::new(&format!("A token with the policies % was {verb}"), &[&policies]);
        edit.path = format!("{}/{verb}/{policies}", object.path);
        edit.impacts.push(match () {
            () if object.is_removed() => {
                removal(self.log.map(|log| log.users_of_token(&text(&token["accessor"]))))
            }
            () if !object.is_added() => Impact::new(Undecided, "The copy does not show who holds it"),
            () if policies == "default" && token["entity_id"].as_str().is_none_or(str::is_empty) => {
                Impact::new(Inferred, NEW)
            }
            () if token["display_name"] == "token-terraform"
                && token["explicit_max_ttl"]
                    .as_u64()
                    .is_some_and(|ns| (1..=TERRAFORM_TTL_NS).contains(&ns)) =>
            {
                Impact::new(Inferred, "Terraform makes it for its own run, and it ends within 20 min")
            }
            () => Impact::new(Gained, "Whoever gets it has these policies"),
        });
    }

    fn secret_id(&self, role: &String, is_last: bool, object: &Object) -> Impact {
        let has_role = self.change.surveys.each_ref().map(|survey| survey.roles.contains_key(role));
        let has_expired =
            expiry(&object.stored[0]["expiration_time"]).is_some_and(|ends| ends < jiff::Timestamp::now());
        match self.users(|used| used.is_login && used.role.as_ref() == Some(role)) {
            _ if has_role != [true; 2] => {
                Impact::new(Inferred, "It comes and goes with its role, which is an edit of its own")
            }
            _ if has_expired => Impact::new(Inferred, "It had expired"),
            _ if object.exists == [true; 2] => Impact::new(Undecided, "One of its uses may be spent"),
            _ if object.is_added() => Impact::new(MayGain, "Whoever gets it can log in with the role"),
            Some(users) if !is_last && !users.is_empty() => {
                Impact::new(Undecided, "The role has others, and the log does not show which these use")
                    .concerning(users)
            }
            users => removal(users),
        }
    }
}

/// Whether a program that reads the old value of a field can read the new one.
fn is_same_shape(old: &Value, new: &Value) -> bool {
    match (old, new) {
        (Value::Object(old), Value::Object(_)) => {
            old.iter().all(|(field, old)| is_same_shape(old, &new[field]))
        }
        (Value::String(old), Value::String(new)) => old == new || !new.trim().is_empty(),
        (Value::Array(old), Value::Array(new)) => old.is_empty() || !new.is_empty(),
        _ => std::mem::discriminant(old) == std::mem::discriminant(new),
    }
}

fn is_version_back(before: &Value, after: &Value) -> bool {
    members(before).any(|(version, was)| was["deletion_time"] != "" && after[version]["deletion_time"] == "")
}

/// Servers write the year 1 for never.
fn expiry(time: &Value) -> Option<jiff::Timestamp> {
    time.as_str()?.parse().ok().filter(|time: &jiff::Timestamp| time.as_second() > 0)
}

impl Change {
    /// Whether the client was made up to try a policy that nobody has, and that nothing else names.
    pub(super) fn is_idle(&self, client: &Client) -> bool {
        let is_named = |name: &String| {
            let quoted = format!("\"{name}\"");
            let in_survey = |survey: &Survey| {
                survey.groups.values().any(|group| group.policies.contains(name))
                    || survey.policies.values().any(|policy| policy.text.contains(&quoted))
                    || survey.roles.values().any(|role| {
                        role.settings.to_string().contains(&quoted)
                            || !strings(&role.settings["allowed_policies_glob"]).is_empty()
                    })
            };
            self.other_texts.contains(&quoted) || self.surveys.iter().any(in_survey)
        };
        client.is_made_up && !client.token_policies.iter().any(is_named)
    }
}
