//! Derives requests from the rules of a client's policies: on paths inside each rule and just outside it.

use super::client_identity::Client;
use super::engine_requests::{Objects, is_templated};
use super::parameter_limit_requests::within_and_beyond;
use super::policy_parser::{Rule, TemplateValues, covers, literal_prefix, resolved};
use super::read_access_config::Survey;
use super::request::{MADE_UP, Operation, Purpose, Request};
use super::request_order::{is_never_sent, secret_of};
use super::unusual_requests;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};
use vaultquake_model::rehearsal::RuleName;

/// The cluster on both sides. A change may add and remove rules, so those of both are tried.
pub struct Rules<'s> {
    pub old: &'s Survey,
    pub new: &'s Survey,
    pub objects: &'s Objects,
    /// By the name of the policy, with its namespace.
    of_policy: BTreeMap<&'s str, (&'s str, Vec<&'s Rule>)>,
}

/// A rule as it is for one client.
#[derive(Clone)]
pub struct ClientRule<'s> {
    pub policy: &'s str,
    /// Its place in the policy.
    pub number: usize,
    pub rule: &'s Rule,
    /// With the namespace, and with the client's values in place of templates.
    pub pattern: String,
}

impl ClientRule<'_> {
    /// Whether it has a template, other than those by which every entity may read itself.
    pub fn is_personal(&self) -> bool {
        self.rule.is_templated() && !self.rule.path.starts_with("identity/entity/")
    }

    /// A rule for a folder also decides its list.
    pub fn covers(&self, path: &str) -> bool {
        covers(&self.pattern, path) || covers(&self.pattern, path.trim_end_matches('/'))
    }

    pub fn name(&self) -> RuleName {
        RuleName { policy: self.policy.to_owned(), path: self.rule.path.clone() }
    }
}

/// What sets a client apart besides its rules.
#[derive(PartialEq, Eq, Hash)]
pub struct Class {
    /// The unusual characters in the values of its entity.
    pub unusual: BTreeSet<char>,
    has_changed_values: bool,
    /// The policies that it has on one side only.
    changed_policies: BTreeSet<String>,
    is_batch: bool,
    has_entity: bool,
}

/// A name that no other client uses, so that its first write creates something.
pub fn own_name(client: usize) -> String {
    format!("{MADE_UP}-c{client}")
}

impl<'s> Rules<'s> {
    pub fn new(old: &'s Survey, new: &'s Survey, objects: &'s Objects) -> Self {
        let mut of_policy: BTreeMap<&str, (&str, Vec<&Rule>)> = BTreeMap::new();
        for (name, policy) in &old.policies {
            of_policy.insert(name, (&policy.namespace, policy.rules.iter().collect()));
        }
        for (name, policy) in &new.policies {
            let before = old.rules_of(name);
            if policy.rules != before {
                let added = policy.rules.iter().filter(|rule| !before.contains(rule));
                of_policy.entry(name).or_insert((&policy.namespace, Vec::new())).1.extend(added);
            }
        }
        Self { old, new, objects, of_policy }
    }

    pub fn held_by(&self, client: &Client) -> Vec<ClientRule<'s>> {
        let none = TemplateValues::new();
        let mut held = Vec::new();
        let values =
            [self.old, self.new].map(|side| client.entity_in(side).map_or(&none, |entity| &entity.values));
        for name in client.policies_in(self.old).union(&client.policies_in(self.new)) {
            let Some((policy, (namespace, rules))) = self.of_policy.get_key_value(name.as_str()) else {
                continue;
            };
            for (number, rule) in rules.iter().enumerate() {
                let paths: BTreeSet<String> =
                    values.iter().filter_map(|values| resolved(&rule.path, values)).collect();
                held.extend(paths.iter().map(|path| ClientRule {
                    policy,
                    number,
                    rule,
                    pattern: format!("{namespace}{path}"),
                }));
            }
        }
        held
    }

    /// For each rule a number, which is the same for clients that the server has no reason to treat
    /// differently under it.
    pub fn likenesses(&self, class: &Class, held: &[ClientRule]) -> Vec<u64> {
        let prefixes: Vec<&str> = held.iter().map(|rule| literal_prefix(&rule.pattern)).collect();
        let likeness = |(rule, prefix): (&ClientRule, &&str)| {
            let overlapping = held
                .iter()
                .zip(&prefixes)
                .filter(|(_, other)| prefix.starts_with(**other) || other.starts_with(prefix));
            let overlapping: Vec<&ClientRule> = overlapping.map(|(other, _)| other).collect();
            let mut hasher = DefaultHasher::new();
            (&class.changed_policies, rule.policy, rule.number).hash(&mut hasher);
            overlapping.iter().for_each(|other| (other.policy, other.number).hash(&mut hasher));
            // Other engines have templates of their own, and ask what kind of token it is.
            let is_of_kv = self
                .old
                .mount_of(prefix)
                .is_some_and(|(mount, _)| mount.is_kv() && mount.plugin != "cubbyhole");
            if !is_of_kv || overlapping.iter().any(|other| other.rule.is_templated()) {
                class.hash(&mut hasher);
            }
            hasher.finish()
        };
        held.iter().zip(&prefixes).map(likeness).collect()
    }

    pub fn class_of(&self, client: &Client) -> Class {
        let [old, new] = [self.old, self.new].map(|side| client.entity_in(side).map(|entity| &entity.values));
        let characters = old.into_iter().flat_map(|values| values.values()).flat_map(|value| value.chars());
        Class {
            unusual: characters.filter(|c| !c.is_ascii_alphanumeric() && !"-_.".contains(*c)).collect(),
            has_changed_values: old
                .into_iter()
                .flatten()
                .any(|(name, value)| new.and_then(|new| new.get(name)) != Some(value)),
            changed_policies: &client.policies_in(self.old) ^ &client.policies_in(self.new),
            is_batch: client.is_batch,
            has_entity: client.entity.is_some(),
        }
    }

    /// The most specific rule that covers a path.
    pub fn behind(&self, client: &Client, path: &str) -> Option<ClientRule<'s>> {
        let covering = self.held_by(client).into_iter().filter(|held| held.covers(path));
        covering.max_by_key(|held| {
            (literal_prefix(&held.pattern).len(), !held.pattern.ends_with('*'), held.pattern.len())
        })
    }

    /// The one request by which a client shows that a rule holds for it too.
    pub fn spot_check(&self, number: usize, held: &ClientRule) -> Request {
        let existing = self.objects.inside(&held.pattern, self.old).first().map(|path| (*path).to_owned());
        let read = Request::bare(Operation::Read, existing.unwrap_or_else(|| made_up(&held.pattern, number)));
        if held.rule.grants("read") && !is_never_sent(&read, self.old) {
            read
        } else {
            Request { operation: Operation::Capabilities, ..read }
        }
    }

    /// All requests that try one rule.
    pub fn requests(&self, number: usize, client: &Client, held: &ClientRule) -> Vec<Request> {
        let pattern = held.pattern.as_str();
        let made_up = made_up(pattern, number);
        let mut inside = self.objects.inside(pattern, self.old);
        if !inside.contains(&made_up.as_str()) {
            inside.push(&made_up);
        }
        let mut requests: Vec<Request> =
            inside.iter().flat_map(|path| self.operations_on(path, held)).collect();
        requests.extend(self.limits(&inside, held.rule));
        if held.rule.grants_writes() {
            requests.extend(unusual_requests::of_policies(&made_up));
        }
        if held.rule.wrap_ttl_s > 0 {
            let wrapped = |request: &Request| Request {
                wrap_ttl_s: held.rule.wrap_ttl_s,
                variant: format!("{} wrapped", request.variant).trim().into(),
                ..request.clone()
            };
            let sent = requests.iter().filter(|request| request.operation != Operation::Capabilities);
            requests.extend(sent.map(wrapped).collect::<Vec<_>>());
        }
        let prefix = literal_prefix(pattern).trim_end_matches('/');
        let near = [
            prefix.to_owned(),
            format!("{prefix}-{MADE_UP}"),
            format!("{}/{MADE_UP}", made_up.trim_end_matches('/')),
        ];
        let outside =
            self.objects.beside(pattern, self.old).into_iter().chain(near.iter().map(String::as_str));
        requests.extend(
            outside.filter(|path| !covers(pattern, path)).map(|path| Request::bare(Operation::Read, path)),
        );
        let folders: BTreeSet<&str> =
            inside.iter().map(|path| parent(path)).chain([prefix, parent(prefix)]).collect();
        requests
            .extend(folders.into_iter().map(|folder| Request::bare(Operation::List, format!("{folder}/"))));
        requests.retain(|request| {
            !request.path.trim_matches('/').is_empty() && !is_never_sent(request, self.old)
        });
        requests.into_iter().filter_map(|request| self.personal(request, client)).collect()
    }

    /// Writes are really sent to secrets, keys and roles. Elsewhere they would change the copy for other
    /// clients.
    fn operations_on(&self, path: &str, held: &ClientRule) -> Vec<Request> {
        let uses = self.objects.uses(path);
        let may_use = held.rule.grants_writes()
            || held.rule.grants("read") && uses.iter().all(|used| !used.operation.writes());
        let mut requests = uses[..if may_use { uses.len() } else { uses.len().min(1) }].to_vec();
        if uses.is_empty() {
            requests.push(Request::bare(Operation::Read, path));
        }
        if let Some(body) = self.secret_body(path) {
            requests.extend(
                [Operation::Update, Operation::Patch].map(|write| Request::new(write, path, body.clone())),
            );
            requests.push(Request::bare(Operation::Delete, path));
            return requests;
        }
        requests.push(Request::bare(Operation::Capabilities, path));
        if uses.is_empty() && held.rule.grants_writes() && !held.pattern.ends_with('*') {
            // Every client has the policy `default`, whether it uses these paths or not.
            let purpose = if is_default(held.policy) { Purpose::Habit } else { Purpose::Rule };
            requests.push(Request { purpose, ..Request::bare(Operation::Exists, path) });
        }
        requests
    }

    /// What a write to the path of a secret contains; `None` for other paths.
    pub fn secret_body(&self, path: &str) -> Option<Value> {
        Some(match secret_of(path, self.old)? {
            (_, _, "") => json!({ MADE_UP: MADE_UP }),
            (_, _, "data") => json!({ "data": { MADE_UP: MADE_UP } }),
            (_, _, "metadata") => json!({ "custom_metadata": { MADE_UP: MADE_UP } }),
            _ => json!({ "versions": [1] }),
        })
    }

    /// `inside` ends with the made-up path, which is preferred to the settings of something that exists.
    fn limits(&self, inside: &[&str], rule: &Rule) -> Vec<Request> {
        if !rule.limits_parameters() {
            return Vec::new();
        }
        let Some(last) = inside.last() else { return Vec::new() };
        let used = inside.iter().find_map(|path| self.objects.uses(path).first().cloned());
        let path = if rule.grants("create") { last } else { inside[0] };
        let ordinary = if rule.grants_writes() {
            used.unwrap_or_else(|| Request::update(path, self.secret_body(path).unwrap_or(json!({}))))
        } else {
            Request::bare(Operation::Read, inside[0])
        };
        within_and_beyond(rule, &ordinary)
    }

    /// The request with the client's values in place of templates; `None` if it lacks one.
    pub fn personal(&self, mut request: Request, client: &Client) -> Option<Request> {
        if is_templated(&request) {
            let values = &client.entity_in(self.old)?.values;
            for value in request.body.as_object_mut()?.values_mut() {
                if let Value::String(text) = value {
                    // A value of the entity may be a pattern or a list itself.
                    *text = resolved(text, values)?.replace('*', MADE_UP);
                }
            }
        }
        Some(request)
    }
}

fn made_up(pattern: &str, client: usize) -> String {
    let name = own_name(client);
    let segments: Vec<&str> =
        pattern.split('/').map(|segment| if segment == "+" { &name } else { segment }).collect();
    let path = segments.join("/");
    path.strip_suffix('*').map_or_else(|| path.clone(), |prefix| format!("{prefix}{name}"))
}

fn parent(path: &str) -> &str {
    path.trim_end_matches('/').rsplit_once('/').map_or("", |(parent, _)| parent)
}

/// The name has its namespace before it.
pub fn is_default(policy: &str) -> bool {
    policy.rsplit('/').next() == Some("default")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::replay::client_identity::all_clients;
    use crate::replay::engine_requests::tests::cluster;
    use crate::replay::policy_parser::rules;
    use crate::replay::read_access_config::{Entity, Policy};

    /// One entity for each team, all with this policy.
    fn with_policy(text: &str, teams: &[&str]) -> (Survey, Objects) {
        let (mut survey, objects) = cluster();
        survey.policies.insert("p".into(), Policy { rules: rules(text).unwrap(), ..Policy::default() });
        for team in teams {
            let values = TemplateValues::from([("team".into(), (*team).into())]);
            survey.entities.insert(
                (*team).into(),
                Entity { policies: ["p".into()].into(), values, ..Entity::default() },
            );
        }
        (survey, objects)
    }

    fn sent(text: &str) -> Vec<String> {
        let (survey, objects) = with_policy(text, &["b"]);
        let rules = Rules::new(&survey, &survey, &objects);
        let client = &all_clients(&survey)[2];
        let requests = rules.requests(2, client, &rules.held_by(client)[0]);
        requests.iter().map(|request| format!("{} {}", request.operation.words(), request.path)).collect()
    }

    #[test]
    fn a_rule_is_tried_inside_and_just_outside_with_every_operation() {
        let sent = sent(r#"path "kv/data/{{team}}/*" { capabilities = ["read"] }"#);
        for request in [
            "read kv/data/b/db",
            "write kv/data/b/db",
            "patch kv/data/b/db",
            "delete kv/data/b/db",
            "write kv/data/b/vaultquake-probe-c2",
            "list kv/data/b/",
            "read kv/data/b",
            "read kv/data/a/db",
            "read kv/data/c/y",
        ] {
            assert!(sent.contains(&request.to_owned()), "{request}: {sent:?}");
        }
    }

    #[test]
    fn nothing_is_written_that_would_change_the_copy_for_others() {
        let sent = sent(r#"path "sys/seal" { capabilities = ["update", "sudo"] }"#);
        assert!(sent.contains(&"capabilities on sys/seal".to_owned()), "{sent:?}");
        let (survey, objects) = with_policy(
            r#"path "sys/seal" { capabilities = ["update"], required_parameters = ["a"] }"#,
            &["b"],
        );
        let rules = Rules::new(&survey, &survey, &objects);
        let client = &all_clients(&survey)[2];
        assert!(
            rules
                .requests(2, client, &rules.held_by(client)[0])
                .iter()
                .all(|request| !request.operation.writes())
        );
    }

    #[test]
    fn a_client_with_an_unusual_value_is_represented_by_nobody_else() {
        let (survey, objects) =
            with_policy(r#"path "kv/data/{{team}}/*" { capabilities = ["read"] }"#, &["a", "b", "c/d"]);
        let rules = Rules::new(&survey, &survey, &objects);
        let likeness = |client: &Client| {
            let held = rules.held_by(client);
            rules.likenesses(&rules.class_of(client), &held)[0]
        };
        let found: Vec<u64> = all_clients(&survey)[2..].iter().map(likeness).collect();
        assert!(found[0] == found[1] && found[1] != found[2], "{found:?}");
    }
}
