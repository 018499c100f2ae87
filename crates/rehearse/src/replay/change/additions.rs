//! What follows from a new mount, role or key: who can use it, and whose logins it can take over.

use super::evidence::Evidence;
use super::logged_use::Users;
use super::object::{Object, Subject};
use super::settings::{ChangedSetting, differing};
use crate::replay::policy_parser::covers;
use crate::replay::read_access_config::Mount;
use crate::replay::request::{filled, strings};
use serde_json::Value;
use vaultquake_model::rehearsal::ImpactKind::{Gained, Inferred, MayGain, Undecided};
use vaultquake_model::rehearsal::{Edit, Impact, Phrase};
use vaultquake_model::{fits_glob, is_restriction};

pub const NEW: &str = "It is new, and no access by it to what existed was found";
/// The folders in which engines hand out what a role describes.
const USES: [&str; 5] = ["creds", "static-creds", "issue", "sign", "sts"];

/// Beside its restrictions, the settings that end like this say what a role hands out.
const GRANTING: [&str; 9] = [
    "policies",
    "period",
    "certificate",
    "_claim",
    "creation_statements",
    "db_name",
    "default_user",
    "_arns",
    "policy_document",
];
/// The folders of each plugin in which a new entry has no effect until a request names it.
const NAMED: [(&str, &str); 7] = [
    ("system", "policies/password/"),
    ("database", "config/"),
    ("identity", "oidc/role/"),
    ("identity", "oidc/key/"),
    ("identity", "oidc/client/"),
    ("identity", "oidc_tokens/public_keys/"),
    ("pki", "certs/"),
];

impl Evidence<'_> {
    /// An entry that no rule knows may restrict a client, unless no client can have come by it.
    pub(super) fn unknown(&self, object: &Object) -> Impact {
        let unknown = Impact::new(Undecided, "Vaultquake cannot tell whom that concerns");
        let (Subject::Other(Some(mount)), true) = (&object.subject, object.is_added()) else {
            return unknown;
        };
        let rest = &object.path[mount.path.len()..];
        let is_named =
            NAMED.iter().any(|(plugin, folder)| *plugin == mount.plugin && rest.starts_with(folder));
        if self.is_new(mount) && mount.logs_roles() {
            Impact::new(Inferred, "Its auth method is new, and each role is an edit of its own")
        } else if self.is_new(mount) || is_named {
            Impact::new(MayGain, "It is new, and no request tried what it gives")
        } else {
            unknown
        }
    }

    fn is_new(&self, mount: &Mount) -> bool {
        self.rules.old.mounts.values().all(|old| old.uuid != mount.uuid)
    }

    /// Whether a new mount, key or role gives nothing that existed. Most give policies, or access to another
    /// system.
    pub(super) fn is_self_contained(&self, object: &Object) -> bool {
        let Subject::InEngine(mount, _) = &object.subject else {
            let plugin = object.stored[1]["type"].as_str();
            let is_closed = matches!(plugin, Some("kv" | "transit" | "totp" | "pki" | "ssh"));
            return is_closed || matches!(object.subject, Subject::Namespace);
        };
        match mount.plugin.as_str() {
            "transit" | "totp" => true,
            "pki" => self.is_new(mount) || !self.issues_known_names(&object.returned[1]),
            _ => false,
        }
    }

    /// Whether a PKI role issues for a name that another role has, or with which a certificate may log in.
    fn issues_known_names(&self, role: &Value) -> bool {
        let domains = strings(&role["allowed_domains"]);
        let mut issued = strings(&role["allowed_uri_sans"]);
        if role["allow_subdomains"] == true {
            issued.extend(domains.iter().map(|domain| format!("*.{domain}")));
        }
        issued.extend(domains);
        let is_issued = |name: &String| issued.iter().any(|pattern| fits_glob(pattern, name));
        let is_for_clients = role["client_flag"] != false;
        let mut logins =
            self.rules.old.roles.values().filter(|login| login.mount.plugin == "cert" && is_for_clients);
        role["allow_any_name"] != false
            || role["allowed_domains_template"] == true
            || self.rules.objects.names.iter().any(is_issued)
            || logins.any(|login| {
                let keys = ["allowed_names", "allowed_common_names", "allowed_dns_sans", "allowed_uri_sans"];
                let admitted = keys.map(|key| strings(&login.settings[key])).concat();
                admitted.is_empty()
                    || admitted.iter().any(|name| {
                        is_issued(name)
                            || issued.iter().any(|issued_name| fits_glob(name, &filled(issued_name)))
                    })
            })
    }

    pub(super) fn addition(&self, object: &Object, settings: &[ChangedSetting], edit: &mut Edit) {
        match &object.subject {
            Subject::InEngine(mount, name) => edit.impacts.push(self.new_in_engine(mount, name, object)),
            Subject::Role if object.path.contains("auth/token/roles/") => {
                edit.impacts
                    .push(Impact::new(MayGain, "Whoever may create tokens with it gets its policies"));
            }
            Subject::Role => {
                edit.impacts.push(self.taken_logins(&object.path).unwrap_or(Impact::new(Inferred, NEW)));
                edit.impacts.extend(self.unbound(object, settings));
            }
            _ => return edit.impacts.push(Impact::new(Inferred, NEW)),
        }
        let mut limits: Vec<_> = settings
            .iter()
            .filter(|ChangedSetting { name, .. }| {
                is_restriction(name)
                    || name.starts_with("allow_")
                    || GRANTING.iter().any(|end| name.ends_with(end))
            })
            .collect();
        limits.sort_by_key(|setting| !admits_all(setting));
        edit.settings = limits.iter().map(|setting| setting.shown(&object.returned)).collect();
        for ChangedSetting { name, .. } in limits.into_iter().filter(|setting| admits_all(setting)) {
            let reason = Phrase::new("Its % admits every name", &[name]);
            edit.impacts.push(Impact::new(Gained, reason).for_setting(name));
        }
    }

    fn unbound(&self, object: &Object, settings: &[ChangedSetting]) -> Option<Impact> {
        let role = self.change.surveys[1].roles.get(&object.path)?;
        let is_bound =
            settings.iter().any(|setting| setting.is_binding() && setting.name != "bound_audiences");
        let reason = match role.mount.plugin.as_str() {
            "approle" if role.settings["bind_secret_id"] == false => "It needs no secret id",
            "jwt" | "oidc" if !is_bound => "It is bound to no subject and no claim",
            "cert" if !is_bound => "It is bound to no name",
            _ => return None,
        };
        Some(Impact::new(Gained, reason))
    }

    /// A login with a certificate and without `name` gets any role that fits. Its replay has the authority
    /// and the common name of the real certificate, and shows nothing about the rest of it.
    pub(super) fn taken_logins(&self, path: &str) -> Option<Impact> {
        let [old, new] = &self.change.surveys;
        let role =
            new.roles.get(path).filter(|role| role.mount.plugin == "cert" && !self.is_new(&role.mount))?;
        let names = strings(&role.settings["allowed_common_names"]);
        let asks_more = differing(&[Value::Null, role.settings.clone()])
            .iter()
            .any(|setting| setting.is_binding() && setting.name != "allowed_common_names");
        let is_trust_new =
            old.roles.get(path).is_some_and(|before| before.certificate() != role.certificate());
        let users = self.users(|used| {
            let used_role = used
                .role
                .as_ref()
                .filter(|candidate| *candidate != path)
                .and_then(|candidate| old.roles.get(candidate));
            let Some(used_role) = used_role.filter(|used_role| {
                used.is_login && used.names_no_role && used_role.mount.path == role.mount.path
            }) else {
                return false;
            };
            used.alias.as_ref().is_none_or(|name| {
                let fits = names.is_empty() || names.iter().any(|pattern| fits_glob(pattern, name));
                fits && (asks_more || is_trust_new || used_role.certificate() != role.certificate())
            })
        });
        let Some(users) = users else {
            let reason =
                "A login that names no role may get this one, and only --audit-log shows such logins";
            return Some(Impact::new(Undecided, reason));
        };
        let reason = "These name no role when they log in, and may get this one in place of theirs";
        if users.is_empty() {
            None
        } else {
            Some(Impact::new(Undecided, reason).concerning(users).fallback())
        }
    }

    /// Rules with a wildcard may cover it. Whoever may write it could have made it before.
    fn new_in_engine(&self, mount: &Mount, name: &str, object: &Object) -> Impact {
        if self.is_self_contained(object) {
            return Impact::new(Inferred, NEW);
        }
        let gaining = |is_use: &dyn Fn(&str) -> bool| -> Users {
            let existing = self.clients.iter().filter(|client| !client.is_newcomer(self.rules.old));
            let gaining = existing.filter(|client| {
                let held = self.rules.held_by(client);
                let mut held = held.iter().filter(|held| !held.rule.grants("deny"));
                held.clone().any(|held| is_use(&held.pattern))
                    && !held.any(|held| held.rule.grants_writes() && covers(&held.pattern, &object.path))
            });
            gaining.map(|client| (client.name.clone(), 0)).collect()
        };
        let in_folder = |folder: &str| format!("{}{folder}/{name}", mount.path);
        let certain = gaining(&|pattern| USES.iter().any(|folder| covers(pattern, &in_folder(folder))));
        // Another engine may have any folder for that. A rule names it, or has a wildcard in its place.
        let possible = gaining(&|pattern| {
            let folder = pattern.split('/').nth(mount.path.matches('/').count()).unwrap_or("+");
            let path = in_folder(folder.trim_end_matches('*'));
            !["pki", "ssh", "database"].contains(&mount.plugin.as_str())
                && path != object.path
                && covers(pattern, &path)
        });
        match () {
            () if !certain.is_empty() => {
                Impact::new(Gained, "Their policies let these use it").concerning(certain)
            }
            () if !possible.is_empty() => {
                Impact::new(MayGain, "Their policies may let these use it").concerning(possible)
            }
            () => Impact::new(Inferred, "Only those who could have made it may use it"),
        }
    }
}

fn admits_all(ChangedSetting { name, values: [_, value] }: &ChangedSetting) -> bool {
    let is_wildcard = |value: &Value| value == "*" || strings(value).iter().any(|item| item == "*");
    let has_wildcard =
        value.as_object().map_or(is_wildcard(value), |claims| claims.values().all(is_wildcard));
    name == "allow_any_name" || has_wildcard && (name.starts_with("bound_") || name.starts_with("allowed_"))
}
