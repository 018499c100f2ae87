//! Chooses the requests, and who sends them.
//!
//! Of the clients that hold a rule under the same circumstances, one or two try all of it. The others send
//! one request for each templated rule, or else one at all. Where those lose or gain access, the others are
//! tested too.

use super::audit_replay::{self, Logged, Sender};
use super::client_identity::{ANONYMOUS, Client, OPERATOR};
use super::logins::Logins;
use super::policy_parser::Rule;
use super::policy_requests::{ClientRule, Rules};
use super::request::{Operation, Request};
use super::request_order::is_never_sent;
use super::unusual_requests;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use vaultquake_auditlog as auditlog;
use vaultquake_model::rehearsal::{LogFate, LogShare};

/// With more groups than this, one client tries each.
const TRIED_TWICE_MAX: usize = 1_000;

/// One request of one client.
pub struct Probe {
    pub client: usize,
    pub request: Request,
    /// Sent if the old version cannot use what was made up in the request.
    pub fallback: Option<Box<Request>>,
    pub source: Source,
}

#[derive(Clone, Copy)]
pub enum Source {
    /// The place of the rule's group in the plan.
    Rule(usize),
    Log {
        times: u64,
        outcome: auditlog::LoggedOutcome,
    },
    /// The role behind a request that the logs have this often, or the request as its client would send it
    /// later.
    Behind {
        times: u64,
    },
    /// A login, which concerns all clients of the role. The logs have it this often.
    Role {
        times: u64,
    },
    Other,
}

/// The clients that hold a rule under the same circumstances.
pub struct Group<'s> {
    pub rule: ClientRule<'s>,
    /// Those that did not try all of it, each with the rule's path for it.
    pub others: Vec<(usize, String)>,
    /// The number of requests that try it.
    pub requests: usize,
}

#[derive(Default)]
pub struct Plan<'s> {
    pub probes: Vec<Probe>,
    pub groups: Vec<Group<'s>>,
}

impl<'s> Plan<'s> {
    pub fn add(&mut self, client: usize, source: Source, requests: impl IntoIterator<Item = Request>) {
        for request in requests {
            self.probes.push(Probe { client, request, fallback: None, source });
        }
    }

    pub fn add_rules(&mut self, clients: &[Client], rules: &Rules<'s>) {
        let mut positions = BTreeMap::new();
        let mut known = HashMap::new();
        let mut unusual = vec![0; clients.len()];
        let with_token =
            clients.iter().enumerate().skip(ANONYMOUS + 1).filter(|(_, client)| client.token.is_some());
        for (number, client) in with_token {
            let held = rules.held_by(client);
            let class = rules.class_of(client);
            unusual[number] = class.unusual.len();
            // One request shows whether its token works as a whole.
            let mut is_checked = held.iter().any(ClientRule::is_personal);
            // Comparing each rule with all others takes long, and is the same for clients with the same
            // rules.
            let key: Vec<_> = held
                .iter()
                .map(|rule| (rule.policy, rule.number, rule.is_personal().then(|| rule.pattern.clone())))
                .collect();
            let likenesses =
                known.entry((key, class)).or_insert_with_key(|(_, class)| rules.likenesses(class, &held));
            for (rule, likeness) in held.iter().zip(likenesses) {
                let index = *positions.entry(*likeness).or_insert(self.groups.len());
                if index == self.groups.len() {
                    self.groups.push(Group { rule: rule.clone(), others: Vec::new(), requests: 0 });
                }
                self.groups[index].others.push((number, rule.pattern.clone()));
                if rule.is_personal() || !is_checked && !rule.rule.grants("deny") {
                    is_checked = true;
                    self.add(number, Source::Rule(index), [rules.spot_check(number, rule)]);
                }
            }
        }
        for index in 0..self.groups.len() {
            let mut holders = std::mem::take(&mut self.groups[index].others);
            // The token of a client with unusual values may fail everywhere, and would show nothing.
            holders.sort_by_key(|(number, _)| unusual[*number]);
            let every = holders.len().div_ceil(if self.groups.len() > TRIED_TWICE_MAX { 1 } else { 2 });
            for (at, holder) in holders.into_iter().enumerate() {
                if at % every != 0 {
                    self.groups[index].others.push(holder);
                    continue;
                }
                let requests = self.groups[index].requests_of(&holder, clients, rules);
                self.groups[index].requests = requests.len();
                self.add(holder.0, Source::Rule(index), requests);
            }
        }
    }

    /// The policies with a template for which no client has a value.
    pub fn untried_templates(&self, rules: &Rules) -> BTreeSet<String> {
        let tried: BTreeSet<_> =
            self.groups.iter().map(|group| (group.rule.policy, &group.rule.rule.path)).collect();
        let is_untried =
            |name: &str, rule: &Rule| rule.is_templated() && !tried.contains(&(name, &rule.path));
        let policies =
            rules.old.policies.iter().filter(|(name, policy)| name[policy.namespace.len()..] != *"default");
        policies
            .filter(|(name, policy)| policy.rules.iter().any(|rule| is_untried(name, rule)))
            .map(|(name, _)| name.clone())
            .collect()
    }

    /// The operator uses every key and role, whether a policy names it or not.
    pub fn add_uses(&mut self, clients: &[Client], rules: &Rules) {
        let uses = rules
            .objects
            .all_uses()
            .filter_map(|request| rules.personal(request.clone(), &clients[OPERATOR]));
        self.add(OPERATOR, Source::Other, uses);
    }

    pub fn add_habits(&mut self, rules: &Rules) {
        self.add(OPERATOR, Source::Other, unusual_requests::with_token(rules.old, rules.objects));
        self.add(ANONYMOUS, Source::Other, unusual_requests::without_token());
    }

    /// Also adds the logins, because those of the logs count for ours.
    pub fn add_logins_and_log(
        &mut self,
        clients: &[Client],
        rules: &Rules,
        logins: &Logins,
        log: Vec<Logged>,
        share: &mut LogShare,
    ) {
        let mut logins_of: BTreeMap<String, u64> = BTreeMap::new();
        let mut stand_ins: BTreeMap<usize, Vec<usize>> = BTreeMap::new();
        for (number, client) in clients.iter().enumerate() {
            client.stands_for.iter().for_each(|other| stand_ins.entry(*other).or_default().push(number));
        }
        let mut of_login = BTreeMap::new();
        let mut first_of_role = BTreeMap::new();
        for (number, client) in clients.iter().enumerate().rev() {
            of_login.insert((client.role.clone(), client.entity.clone()), number);
            first_of_role.extend(client.role.as_ref().map(|role| (role, number)));
        }
        for Logged { request: logged, sender, number: log_index, entity } in log {
            let number = match sender {
                Sender::Client(number) => number,
                Sender::Role(path) => {
                    let client = [entity, None]
                        .into_iter()
                        .find_map(|entity| of_login.get(&(Some(path.clone()), entity)));
                    let source = Source::Log { times: logged.times, outcome: logged.outcome };
                    match client.zip(logins.as_logged.get(&log_index)) {
                        Some((client, login)) => self.add(*client, source, [login.clone()]),
                        None => *logins_of.entry(path).or_default() += logged.times,
                    }
                    continue;
                }
            };
            let has_token = number == ANONYMOUS || clients[number].token.is_some();
            let to_send =
                if has_token { audit_replay::to_send(&logged, &clients[number], rules) } else { None };
            let Some((mut request, fallback)) = to_send else {
                audit_replay::count(share, LogFate::UnknownClient, logged.times);
                continue;
            };
            let ends_the_operator = number == OPERATOR && request.path.ends_with("token/revoke-self");
            if is_never_sent(&request, rules.old) || ends_the_operator {
                request = Request::bare(Operation::Capabilities, request.path);
            }
            if logged.outcome == auditlog::LoggedOutcome::Succeeded {
                let source = Source::Behind { times: logged.times };
                let uses = rules.objects.uses(&request.path);
                let roles = uses.iter().filter(|used| used.operation == Operation::ReadRole);
                self.add(number, source, roles.cloned());
                if !request.operation.writes() {
                    for stand_in in stand_ins.get(&number).into_iter().flatten() {
                        self.add(*stand_in, source, [request.clone()]);
                    }
                }
            }
            let source = Source::Log { times: logged.times, outcome: logged.outcome };
            self.probes.push(Probe { client: number, request, fallback: fallback.map(Box::new), source });
        }
        for (path, number) in first_of_role {
            let times = logins_of.remove(path).unwrap_or(0);
            match logins.of_role.get(path).and_then(|logins| logins.split_first()) {
                Some((right, others)) => {
                    self.add(number, Source::Role { times }, [right.clone()]);
                    self.add(number, Source::Other, others.to_vec());
                }
                None => self.add(number, Source::Role { times }, [Request::bare(Operation::ReadRole, path)]),
            }
        }
    }
}

impl Group<'_> {
    pub fn requests_of(&self, holder: &(usize, String), clients: &[Client], rules: &Rules) -> Vec<Request> {
        let (number, pattern) = holder.clone();
        rules.requests(number, &clients[number], &ClientRule { pattern, ..self.rule.clone() })
    }
}
