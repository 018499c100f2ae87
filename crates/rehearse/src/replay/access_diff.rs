//! What two responses to one request mean for the client.

use super::request::{Operation, Purpose, Request, text};
use super::response::Outcome::{Absent, Denied, Error, Success, Unsupported};
use super::response::Response;
use super::response_content::Content;
use serde_json::Value;
use std::collections::BTreeSet;
use vaultquake_model::Effect::{self, Gained, Lost, Same};
use vaultquake_model::is_restriction;

/// A detail names the first of many.
const NAMED_MAX: usize = 5;

pub struct Pair<'p> {
    pub request: &'p Request,
    pub is_of_kv: bool,
    pub before: &'p Response,
    pub after: &'p Response,
    /// Whether the policies of the new side allow the request. Needed only if a denial turned into another
    /// error.
    pub is_permitted_after: bool,
    /// Whether other requests try the rules of the policies that a login gains or loses. They show whether
    /// access differs.
    pub are_policies_tried: bool,
}

impl Pair<'_> {
    pub fn needs_permission(before: &Response, after: &Response) -> bool {
        (before.outcome(), after.outcome()) == (Denied, Error)
    }

    /// Each difference with its detail. A response can lose one thing and gain another.
    pub fn differences(&self) -> Vec<(Effect, String)> {
        let mut found = if self.before.succeeded() && self.after.succeeded() {
            self.of_contents()
        } else {
            self.of_outcomes().map(|effect| (effect, String::new())).into_iter().collect()
        };
        if self.request.purpose == Purpose::Habit {
            found.iter_mut().for_each(|(effect, _)| *effect = Same);
        }
        found
    }

    fn of_outcomes(&self) -> Option<Effect> {
        let Request { purpose, operation, .. } = self.request;
        // Its error then says only that the policies let it through.
        let has_token = *operation != Operation::Login && *purpose != Purpose::Limit;
        let is_meant = *purpose != Purpose::Rule;
        match (self.before.outcome(), self.after.outcome()) {
            (Success, _) => Some(Lost),
            (Absent | Unsupported, Success) if *operation == Operation::ReadRole => Some(Gained),
            (Denied, Success | Absent) => Some(Gained),
            (Denied, Error) if has_token && self.is_permitted_after => Some(Gained),
            (Absent | Error, Denied) if has_token => Some(Lost),
            (Absent | Error, Unsupported) if has_token && is_meant => Some(Lost),
            (Absent, Error) if *purpose == Purpose::Logged => Some(Lost),
            (Error, Success) if is_meant => Some(Gained),
            // Nobody relies on the error for a request that was only made up to try a rule.
            _ if !is_meant => None,
            _ if self.before.status != self.after.status => Some(Same),
            _ => {
                if words(&self.before.error()) != words(&self.after.error()) {
                    Some(Same)
                } else {
                    None
                }
            }
        }
    }

    fn of_contents(&self) -> Vec<(Effect, String)> {
        let [before, after] =
            [self.before, self.after].map(|side| Content::new(self.request, self.is_of_kv, &side.body));
        let mut found = Vec::new();
        for (one, other, effect, verb) in
            [(&before, &after, Lost, "loses"), (&after, &before, Gained, "gains")]
        {
            let grants: Vec<String> = one.grants.difference(&other.grants).cloned().collect();
            let is_tried = self.are_policies_tried
                && self.before.role() == self.after.role()
                && grants.iter().all(|grant| one.policies.contains(grant));
            let effect = if is_tried { Same } else { effect };
            found.extend(listed(grants).map(|grants| (effect, format!("{verb} {grants}"))));
        }
        if before.value != after.value {
            found.push((Lost, "gets another value".to_owned()));
        }
        // Only a client that really sends a parameter misses it.
        if self.request.purpose != Purpose::Rule {
            for name in after.ignored.difference(&before.ignored) {
                let kind = if is_restriction(name) { Gained } else { Same };
                found.push((kind, format!("the parameter `{name}` is ignored")));
            }
        }
        let traits = before.traits.iter().filter(|(_, was)| !was.is_null()).filter_map(|(name, was)| {
            let is = after.traits.get(name).filter(|is| !is_about(was, is))?;
            Some(format!("{name} goes from `{}` to `{}`", text(was), text(is)))
        });
        let is_gone = |name: &str| before.fields.contains_key(name) && !after.fields.contains_key(name);
        let fields =
            before.fields.iter().filter(|(_, (_, has_value))| *has_value).filter_map(|(name, (was, _))| {
                match after.fields.get(name) {
                    None if name.rsplit_once('.').is_some_and(|(parent, _)| is_gone(parent)) => None,
                    None => Some(format!("{name} is gone")),
                    Some((is, _)) => {
                        if is != was {
                            Some(format!("{name} is {is} instead of {was}"))
                        } else {
                            None
                        }
                    }
                }
            });
        let other = listed(traits.chain(fields).collect());
        found.extend(
            other
                .or((self.before.status != self.after.status).then(String::new))
                .map(|detail| (Same, detail)),
        );
        found
    }
}

fn listed(names: Vec<String>) -> Option<String> {
    let more = names.len().saturating_sub(NAMED_MAX);
    let first = names.get(..names.len() - more).filter(|first| !first.is_empty())?.join(", ");
    Some(if more > 0 { format!("{first} and {more} more") } else { first })
}

/// Lifetimes count down between the two requests, if another lifetime limits them.
fn is_about(one: &Value, other: &Value) -> bool {
    match (one.as_u64(), other.as_u64()) {
        (Some(one), Some(other)) => one.abs_diff(other) <= one.max(other) / 20,
        _ => one == other,
    }
}

/// An error without its ids, times and addresses.
fn words(error: &str) -> BTreeSet<String> {
    let words = error.split([' ', ':', ';', ',']).filter(|word| word.chars().all(char::is_alphabetic));
    words.map(str::to_lowercase).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn differences(request: &Request, before: (u16, Value), after: (u16, Value)) -> Vec<(Effect, String)> {
        let [before, after] = [before, after].map(|(status, body)| Response { status, body });
        let is_of_kv = request.path.starts_with("kv/");
        Pair {
            request,
            is_of_kv,
            before: &before,
            after: &after,
            is_permitted_after: false,
            are_policies_tried: false,
        }
        .differences()
    }

    fn effect(purpose: Purpose, operation: Operation, before: u16, after: u16) -> Option<Effect> {
        let request = Request { purpose, ..Request::bare(operation, "a") };
        differences(&request, (before, json!({})), (after, json!({}))).first().map(|(effect, _)| *effect)
    }

    #[test]
    fn access_is_lost_and_gained_even_where_no_secret_is() {
        use {Operation::*, Purpose::*};
        for (purpose, operation, before, after, expected) in [
            (Rule, Read, 200, 403, Some(Lost)),
            (Rule, Read, 200, 404, Some(Lost)),
            (Rule, Read, 200, 0, Some(Lost)),
            (Rule, Read, 404, 403, Some(Lost)),
            (Rule, Read, 500, 403, Some(Lost)),
            (Rule, Read, 403, 404, Some(Gained)),
            (Rule, Read, 403, 400, None),
            (Rule, Read, 405, 403, None),
            (Rule, Read, 403, 403, None),
            (Logged, Update, 400, 405, Some(Lost)),
            (Logged, Update, 200, 204, Some(Same)),
            (Limit, Login, 400, 200, Some(Gained)),
            (Limit, Login, 400, 403, Some(Same)),
            (Limit, Update, 500, 200, Some(Gained)),
            (Habit, Read, 200, 400, Some(Same)),
        ] {
            assert_eq!(effect(purpose, operation, before, after), expected, "{purpose:?} {before} {after}");
        }
    }

    #[test]
    fn two_successes_differ_by_what_they_give() {
        let login = Request::using(Operation::Login, "auth/jwt/login", Value::Null);
        let auth = |policy: &str, ttl: u64| {
            (200, json!({ "auth": { "client_token": "t", "policies": [policy], "lease_duration": ttl } }))
        };
        assert_eq!(differences(&login, auth("a", 3600), auth("a", 3599)), []);
        let expected = [
            (Lost, "loses the policy `a`"),
            (Gained, "gains the policy `b`"),
            (Same, "lease_duration goes from `3600` to `60`"),
        ];
        assert_eq!(
            differences(&login, auth("a", 3600), auth("b", 60)),
            expected.map(|(effect, detail)| (effect, detail.to_owned()))
        );
        let verify = Request::using(Operation::Update, "transit/verify/k", Value::Null);
        let valid = |valid: bool| (200, json!({ "data": { "valid": valid } }));
        assert_eq!(differences(&verify, valid(true), valid(false))[0].0, Lost);
        assert_eq!(differences(&verify, valid(false), valid(true))[0].0, Gained);
    }

    #[test]
    fn changed_policies_do_not_hide_a_changed_mfa_requirement() {
        let request = &Request::using(Operation::Login, "auth/userpass/login/a", Value::Null);
        let login = |auth: Value| Response { status: 200, body: json!({ "auth": auth }) };
        let token = |policy: &str| login(json!({ "client_token": "t", "policies": [policy] }));
        let mfa = login(json!({ "client_token": "", "mfa_requirement": { "mfa_request_id": "r" } }));
        let changes = |before, after| -> Vec<Effect> {
            let pair = Pair {
                request,
                is_of_kv: false,
                before,
                after,
                is_permitted_after: false,
                are_policies_tried: true,
            };
            pair.differences()
                .into_iter()
                .map(|(effect, _)| effect)
                .filter(|effect| *effect != Same)
                .collect()
        };
        let a = token("a");
        let b = token("b");
        assert_eq!(changes(&a, &b), []);
        assert_eq!(changes(&a, &mfa), [Lost]);
        assert_eq!(changes(&mfa, &b), [Gained]);
    }

    #[test]
    fn a_value_is_compared_and_never_shown() {
        let secret = |text: &str| (200, json!({ "data": { text: text } }));
        let found = differences(&Request::bare(Operation::Read, "kv/a"), secret("hunter2"), secret("other"));
        assert_eq!(found, [(Lost, "gets another value".to_owned())]);
    }

    #[test]
    fn only_a_field_that_had_a_value_is_missed() {
        let before = (200, json!({ "data": { "a": { "b": 1 }, "empty": [], "ttl": "1h" } }));
        let found = differences(
            &Request::bare(Operation::Read, "pki/x"),
            before,
            (200, json!({ "data": { "ttl": 3600, "new": 1 } })),
        );
        assert_eq!(found, [(Same, "data.a is gone, data.ttl is a number instead of a string".to_owned())]);
    }
}
