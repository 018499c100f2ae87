//! Whether the audit logs show a use of what an edit takes away.
//!
//! A logged request that is refused afterwards shows one. That none is refused counts only if all were
//! replayed as their clients would send them after the change.

use super::evidence::Evidence;
use super::logged_use::{LoggedUse, Use, Users};
use super::object::{Object, Subject};
use crate::replay::client_identity::Client;
use crate::replay::policy_parser::covers;
use crate::replay::request::Operation;
use std::collections::BTreeSet;
use vaultquake_model::Effect;
use vaultquake_model::rehearsal::ImpactKind::{Lost, Undecided, Unused};
use vaultquake_model::rehearsal::{Difference, Edit, Impact};

/// The client and the path of each logged request that the unchanged copy did not repeat as it was sent.
pub type Unproven = BTreeSet<(usize, String)>;

/// The restrictions that a replayed login meets with the client's own values.
pub const REPLAYED: [&str; 3] =
    ["bound_service_account_names", "bound_service_account_namespaces", "allowed_common_names"];

/// `users` is `None` without a log.
pub fn removal(users: Option<Users>) -> Impact {
    let impact = match users {
        None => Impact::new(Undecided, "Only --audit-log shows whether anybody uses it"),
        Some(users) if users.is_empty() => Impact::new(Unused, "Nobody used it in the period of the log"),
        Some(users) => Impact::new(Lost, "It is in use").concerning(users),
    };
    impact.fallback()
}

impl Evidence<'_> {
    /// `differences` are those that the edit is behind.
    pub(super) fn weigh_losses(
        &self,
        object: &Object,
        differences: &[&Difference],
        unproven: &Unproven,
        edit: &mut Edit,
    ) {
        edit.impacts.extend(self.unseen_logins(object, unproven, edit));
        let lost = differences.iter().filter(|found| found.effect == Effect::Lost);
        let gives_policies = matches!(
            object.subject,
            Subject::Policy(_) | Subject::Role | Subject::Group(_) | Subject::Entity(_)
        );
        if !gives_policies || lost.clone().next().is_none() || lost.clone().any(|found| found.times > 0) {
            return;
        }
        let writes = [Operation::Update, Operation::Capabilities].map(Operation::words);
        let rules = lost.clone().filter_map(|found| {
            Some((&found.client, found.rule.as_ref()?, writes.contains(&found.operation)))
        });
        let is_unused = rules.collect::<BTreeSet<_>>().into_iter().all(|(name, rule, is_write)| {
            let pattern = self.pattern(rule);
            self.clients.iter().filter(|client| client.name == *name).all(|loser| {
                let mut limiting = self.rules.held_by(loser);
                limiting.retain(|held| held.rule.limits_parameters());
                self.is_never(|used| {
                    (covers(&pattern, &used.path) || covers(&pattern, used.path.trim_end_matches('/')))
                        && used.sender.is_none_or(|sender| {
                            // What a request has created exists in the copy, so its replay needs only
                            // `update`.
                            let is_otherwise =
                                is_write && used.creates || unproven.contains(&(sender, used.path.clone()));
                            // The log hashes values, so a replay has those that a rule allows.
                            let is_limited = limiting.iter().any(|held| covers(&held.pattern, &used.path));
                            is_otherwise || is_limited || self.may_log_in_as(sender, loser, object)
                        })
                })
            })
        });
        let is_absent = match &object.subject {
            Subject::Entity(id) => self.is_never(|used| used.entity.as_ref() == Some(id)),
            _ => false,
        };
        if !is_unused && !is_absent {
            edit.impacts.retain(|impact| impact.kind != Unused);
        } else if (is_absent || lost.clone().all(|found| found.rule.is_some()))
            && edit.impacts.iter().all(|impact| impact.kind != Unused)
        {
            let losers: BTreeSet<_> = lost.map(|found| (found.client.clone(), 0)).collect();
            let impact = Impact::new(Unused, "The log shows no use of what these lose");
            edit.impacts.push(impact.concerning(losers.into_iter().collect::<Vec<_>>()));
        }
    }

    /// Whether the log has a login of everybody who uses the role, and the copy knows as whom.
    pub(super) fn knows_all_logins(&self, role: &String) -> bool {
        let successes = self.log.into_iter().flat_map(LoggedUse::successes);
        let uses: Vec<_> = successes.filter(|used| used.role.as_ref() == Some(role)).collect();
        let known: BTreeSet<_> =
            uses.iter().filter(|used| used.alias.is_some()).map(|used| &used.entity).collect();
        uses.iter().all(|used| known.contains(&used.entity))
    }

    /// Whether the new `max_ttl` of a role is lower, and still covers what each logged request asks for.
    pub(super) fn is_lowered_above_use(&self, role: &Object) -> bool {
        let limit = |side: usize, name: &str| {
            role.returned[side][name].as_u64().filter(|seconds| *seconds > 0).unwrap_or(u64::MAX)
        };
        let default_s = limit(0, "ttl");
        let max_s = limit(1, "max_ttl");
        max_s < limit(0, "max_ttl")
            && self.is_never(|used| {
                role.serves(&used.path) && used.path != role.path && used.ttl_s.unwrap_or(default_s) > max_s
            })
    }

    /// Some auth methods renew a token only while its role gives the same policies. The replay has tokens of
    /// the token store.
    pub(super) fn refused_renewals(&self, role: &String) -> Option<Impact> {
        let plugin = self.rules.old.roles.get(role)?.mount.plugin.as_str();
        let users =
            self.users(|used| used.role.as_ref() == Some(role) && used.path.ends_with("token/renew-self"))?;
        let reason =
            "Its auth method may refuse to renew tokens with the old policies, and these renew theirs";
        if !users.is_empty() && !["approle", "jwt", "oidc", "kubernetes", "token"].contains(&plugin) {
            Some(Impact::new(Undecided, reason).concerning(users))
        } else {
            None
        }
    }

    fn is_never(&self, fits: impl Fn(&Use) -> bool) -> bool {
        self.log.is_some_and(|log| !log.successes().any(fits))
    }

    /// Whether the sender replays with its old token, although its next one may be that of the loser.
    fn may_log_in_as(&self, sender: usize, loser: &Client, object: &Object) -> bool {
        let client = &self.clients[sender];
        let role = client.role.as_ref().and_then(|path| self.rules.old.roles.get(path));
        let shares_policy =
            client.token_policies.intersection(&loser.token_policies).any(|name| name != "default");
        loser.stands_for.contains(&sender)
            || matches!(object.subject, Subject::Role)
                && shares_policy
                && !role.is_some_and(|role| role.mount.logs_roles())
    }

    /// The doubt about a role whose edit relies on logged logins.
    fn unseen_logins(&self, object: &Object, unproven: &Unproven, edit: &Edit) -> Option<Impact> {
        if !matches!(object.subject, Subject::Role) {
            return None;
        }
        let (mount, _) = self.rules.old.mount_of(&object.path)?;
        let login = format!("{}login", mount.path);
        let is_unused = edit.impacts.iter().any(|impact| impact.kind == Unused);
        let is_unseen = if mount.logs_roles() {
            let mut senders =
                unproven.iter().filter(|(_, path)| *path == login).map(|(sender, _)| &self.clients[*sender]);
            senders.any(|client| {
                mount.plugin == "cert" && object.is_added()
                    || is_unused && client.role.as_ref() == Some(&object.path)
            })
        } else {
            is_unused && !self.is_never(|used| used.path.starts_with(&login))
        };
        if !is_unseen {
            return None;
        }
        Some(
            Impact::new(Undecided, "Logins in the log may depend on it, and could not be replayed")
                .fallback(),
        )
    }
}
