//! Finds the edit behind a response that differs.

use super::evidence::Evidence;
use super::logged_use::LoggedUse;
use super::losses::Unproven;
use super::object::{Object, Subject};
use super::store::Change;
use crate::replay::client_identity::Client;
use crate::replay::policy_parser::Rule;
use crate::replay::policy_requests::{Rules, is_default};
use crate::replay::read_access_config::Survey;
use crate::replay::request::{Operation, Purpose, Request};
use crate::replay::request_order::secret_of;
use crate::replay::request_plan::Plan;
use crate::replay::response::Outcome::Denied;
use crate::replay::response::Response;
use vaultquake_model::rehearsal::ImpactKind::{MayGain, Undecided};
use vaultquake_model::rehearsal::{ChangeFacts, ClientFacts, Edit, Impact, Phrase};

pub struct Causes<'c> {
    change: &'c Change,
    rules: &'c Rules<'c>,
    evidence: Evidence<'c>,
    /// One for each object.
    edits: Vec<Edit>,
}

impl<'c> Causes<'c> {
    pub fn new(
        change: &'c Change,
        (rules, clients): (&'c Rules<'c>, &'c [Client]),
        plan: &Plan<'c>,
        log: Option<&'c LoggedUse>,
    ) -> Self {
        let tried =
            plan.groups.iter().map(|group| (group.rule.policy, group.rule.rule.path.as_str())).collect();
        let evidence = Evidence { change, rules, clients, log, tried };
        let edits = change.objects.iter().map(|object| evidence.edit(object)).collect();
        let mut causes = Self { change, rules, edits, evidence };
        // Without an entity, a template has no value to be tried with.
        let sides = [rules.old, rules.new];
        for client in
            clients.iter().filter(|client| sides.iter().all(|side| client.entity_in(side).is_none()))
        {
            let has_same_role = |other: &Client| other.role.is_some() && other.role == client.role;
            if clients.iter().any(|other| has_same_role(other) && other.entity.is_some()) {
                continue;
            }
            let [before, after] = sides.map(|side| client.policies_in(side));
            for policy in before.symmetric_difference(&after) {
                let is_templated =
                    sides.iter().flat_map(|side| side.rules_of(policy)).any(Rule::is_templated);
                if let Some(at) = causes.giver(client, policy)
                    && is_templated
                    && !is_default(policy)
                {
                    let reason = Phrase::new("The templates of the policy % could not be tried", &[policy]);
                    let denies = rules.new.rules_of(policy).iter().any(|rule| rule.grants("deny"));
                    let may_lose = (before.contains(policy) || denies) && !client.is_newcomer(rules.old);
                    let kind = if may_lose { Undecided } else { MayGain };
                    causes.edits[at].impacts.push(Impact::new(kind, reason).fallback());
                }
            }
        }
        causes
    }

    fn find(&self, fits: impl Fn(&Object) -> bool) -> Option<usize> {
        self.change.objects.iter().position(fits)
    }

    fn role_of(&self, client: &Client) -> Option<usize> {
        self.find(|object| {
            matches!(object.subject, Subject::Role) && client.role.as_ref() == Some(&object.path)
        })
    }

    /// Whether the difference only repeats an edit, which is judged by what the store holds.
    pub fn is_repetition(&self, client: &Client, request: &Request, [before, after]: [&Response; 2]) -> bool {
        let is_logged = request.purpose == Purpose::Logged;
        let is_secret = secret_of(&request.path, self.rules.old).is_some();
        let is_refused = before.outcome() == Denied || after.outcome() == Denied;
        let is_look = matches!(request.operation, Operation::Read | Operation::List) && !is_refused;
        let is_own_entity = request.path.contains("identity/entity/")
            && self.rules.behind(client, &request.path).is_some_and(|held| is_default(held.policy));
        // Which secret gets wrapped is our own choice.
        let wrapped = request.before.as_ref().filter(|read| read.wrap_ttl_s > 0 && !is_refused);
        self.change.is_idle(client)
            || wrapped.is_some_and(|read| self.find(|object| object.serves(&read.path)).is_some())
            || is_logged
                && !is_refused
                && self.find(|object| object.is_removed() && object.is_managed_at(&request.path)).is_some()
            || is_secret
                && is_look
                && (before.succeeded() && after.succeeded() || request.operation == Operation::List)
            || !is_logged && (is_own_entity || !is_secret && is_look && request.purpose == Purpose::Rule)
            || client.is_newcomer(self.rules.old) && request.operation == Operation::ReadRole
    }

    pub fn behind(
        &self,
        client: &Client,
        request: &Request,
        [before, after]: [&Response; 2],
        is_login: bool,
    ) -> Option<usize> {
        let role = || self.role_of(client);
        let entity = || self.find(|object| self.is_entity_of(object, client));
        let path = &request.path;
        let mount = self.rules.old.mount_of(&request.path).map(|(mount, _)| &mount.path);
        let by_path = || {
            let specific =
                self.find(|object| !matches!(object.subject, Subject::Mount(_)) && object.serves(path));
            specific.or_else(|| self.find(|object| object.serves(path) && !object.is_added())).or_else(|| {
                self.find(
                    |object| matches!(&object.subject, Subject::Other(Some(own)) if Some(&own.path) == mount),
                )
            })
        };
        let is_usable = |side: &Survey| client.entity_in(side).is_some_and(|entity| !entity.is_disabled);
        if client.login.is_none() && is_usable(self.rules.old) != is_usable(self.rules.new) {
            return entity();
        }
        if is_login {
            let taker = if after.role() != before.role() { after.role().zip(mount) } else { None };
            let taker = taker
                .and_then(|(name, mount)| self.find(|object| object.path == format!("{mount}certs/{name}")));
            return taker
                .or_else(role)
                .or_else(by_path)
                .or_else(entity)
                .or_else(|| self.by_permission(client, path));
        }
        if [before, after].iter().any(|side| side.outcome() == Denied)
            || request.operation == Operation::Capabilities
        {
            self.by_permission(client, path).or_else(entity).or_else(by_path).or_else(role)
        } else {
            by_path().or_else(|| self.by_permission(client, path)).or_else(entity)
        }
    }

    /// A rule for the path that the client has on one side only leads to the policy, or to what gave or took
    /// the policy.
    fn by_permission(&self, client: &Client, path: &str) -> Option<usize> {
        let sides = [self.rules.old, self.rules.new];
        let held = sides.map(|side| client.policies_in(side));
        let mut covering = self.rules.held_by(client);
        covering.retain(|rule| rule.covers(path));
        covering.sort_by_key(|rule| std::cmp::Reverse(rule.pattern.len()));
        covering.iter().find_map(|rule| {
            let has_rule = sides.map(|side| side.rules_of(rule.policy).contains(rule.rule));
            match held.each_ref().map(|held| held.contains(rule.policy)) {
                [true, true] if has_rule[0] == has_rule[1] => None,
                [true, true] => self
                    .find(|object| matches!(&object.subject, Subject::Policy(name) if name == rule.policy)),
                _ => self.giver(client, rule.policy),
            }
        })
    }

    /// The edit by which the client gains or loses a policy.
    fn giver(&self, client: &Client, policy: &str) -> Option<usize> {
        let sides = [self.rules.old, self.rules.new];
        let name = policy.rsplit('/').next().unwrap_or(policy);
        let of_token = sides.map(|side| client.token_policies_in(side).contains(name));
        let role = self.role_of(client);
        // The ids of what is new differ between two runs of the change, so groups are found by their names.
        let group = self.find(|object| {
            let Subject::Group(id) = &object.subject else { return false };
            let groups = [0, 1].map(|side| {
                let group_name = &self.change.surveys[side].groups.get(id)?.name;
                sides[side].groups.iter().find(|(_, group)| group.name == *group_name)
            });
            let gives = |side: usize| {
                groups[side].is_some_and(|(id, _)| {
                    client.is_in_group(id, sides[side]) && sides[side].group_policies(id).contains(name)
                })
            };
            let [old, new] = [0, 1].map(|side| {
                let (_, group) = groups[side]?;
                let is_member =
                    client.entity_id_in(sides[side]).is_some_and(|entity| group.members.contains(entity));
                Some((is_member, group.policies.contains(name), &group.parents, &group.alias))
            });
            old != new && (gives(0) || gives(1))
        });
        let entity = self.find(|object| self.is_entity_of(object, client));
        if of_token[0] != of_token[1] { role.or(group).or(entity) } else { group.or(entity).or(role) }
    }

    fn is_entity_of(&self, object: &Object, client: &Client) -> bool {
        let Subject::Entity(id) = &object.subject else { return false };
        let is_same = |(pristine, side): (&Survey, &Survey)| {
            client.entity_in(side).is_some_and(|entity| pristine.entity_name(id) == Some(&entity.name))
        };
        self.change.surveys.iter().zip([self.rules.old, self.rules.new]).any(is_same)
    }

    /// Adds the edits to the facts, with what the responses add to them.
    pub fn finish(mut self, facts: &mut ClientFacts, unproven: &Unproven) {
        self.evidence.drop_access_to_new(&mut facts.differences);
        let mut of_edit = vec![Vec::new(); self.edits.len()];
        facts.differences.iter().for_each(|found| found.cause.iter().for_each(|at| of_edit[*at].push(found)));
        for (at, differences) in of_edit.iter().enumerate() {
            self.evidence.weigh_losses(&self.change.objects[at], differences, unproven, &mut self.edits[at]);
            self.evidence.describe_grant(at, differences, &mut self.edits);
        }
        let logged_days = self.evidence.log.map_or(0, LoggedUse::days);
        facts.change = Some(ChangeFacts { entries: self.change.entries, edits: self.edits, logged_days });
    }
}
