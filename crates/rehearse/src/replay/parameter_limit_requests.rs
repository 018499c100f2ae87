//! Requests that try the limits which a rule sets to parameters.

use super::policy_parser::Rule;
use super::request::{MADE_UP, Purpose, Request, filled, text};
use serde_json::{Map, Value, json};

/// The number of values of one parameter that are tried.
const VALUES_MAX: usize = 3;

/// A value that fits one that a rule names.
fn fitting(value: &Value) -> Value {
    value.as_str().map_or_else(|| value.clone(), |glob| filled(glob).into())
}

/// The first value that a rule allows for a parameter.
pub fn allowed_value(rule: &Rule, name: &str) -> Option<Value> {
    rule.allowed.get(name)?.first().map(fitting)
}

/// `ordinary` is how the path is used. The first result is as near to it as the rule allows.
pub fn within_and_beyond(rule: &Rule, ordinary: &Request) -> Vec<Request> {
    let mut body: Map<String, Value> = ordinary.body.as_object().cloned().unwrap_or_default();
    let is_open = rule.allowed.is_empty() || rule.allowed.contains_key("*");
    body.retain(|name, _| (is_open || rule.allowed.contains_key(name)) && !rule.denied.contains_key(name));
    for name in rule.required.iter().chain(body.clone().keys()) {
        let value = allowed_value(rule, name).or_else(|| body.get(name).cloned());
        body.insert(name.clone(), value.unwrap_or(MADE_UP.into()));
    }
    let within = Request {
        body: body.into(),
        variant: "with the parameters that the rule allows".into(),
        ..ordinary.clone()
    };
    let mut requests =
        vec![within.clone(), within.varied("with an unknown parameter", json!({ MADE_UP: "x" }))];
    for name in &rule.required {
        requests.push(within.varied(format!("without `{name}`"), json!({ name: null })));
    }
    for (kind, parameters) in [("allowed", &rule.allowed), ("denied", &rule.denied)] {
        for (name, values) in parameters.iter().filter(|(name, _)| *name != "*") {
            let forms = forms(kind, values).into_iter();
            requests.extend(forms.map(|(form, value)| {
                within.varied(format!("with `{name}` as {form}"), json!({ name: value }))
            }));
            let value = values.first().map_or(MADE_UP.into(), fitting);
            requests.push(within.varied(
                format!("with `{name}` in capitals"),
                json!({ name: null, name.to_uppercase(): value }),
            ));
        }
    }
    // A denial by the rule is what they are for, not a refusal by the engine.
    requests.iter_mut().for_each(|request| request.purpose = Purpose::Rule);
    requests
}

/// The ways in which clients write the values that a rule names. The words contain no value, which could be a
/// secret.
fn forms(kind: &str, named: &[Value]) -> Vec<(String, Value)> {
    let values: Vec<Value> = named.iter().take(VALUES_MAX).map(fitting).collect();
    let mut forms = vec![("a value that the rule does not name".to_owned(), json!(MADE_UP))];
    forms.extend((1..).zip(&values).map(|(number, value)| (format!("{kind} value {number}"), value.clone())));
    let Some(first) = values.first() else { return forms };
    let items = first.as_array().unwrap_or(&values);
    let Some(item) = items.first() else { return forms };
    forms.extend([
        (format!("a list of one {kind} value"), json!([item])),
        (format!("a list of the {kind} values"), items.iter().rev().cloned().collect()),
        (format!("a list of one {kind} and one other value"), json!([item, MADE_UP])),
        (format!("one {kind} and one other value with a comma"), json!(format!("{},{MADE_UP}", text(item)))),
        (format!("one {kind} value in capitals"), json!(text(item).to_uppercase())),
        ("an empty list".to_owned(), json!([])),
    ]);
    forms
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::replay::policy_parser::rules;
    use crate::replay::request::Operation;

    #[test]
    fn each_limit_is_met_and_broken() {
        let text = r#"path "a" { allowed_parameters = { "name" = ["web-*"], "ttl" = [] }
            denied_parameters = { "policies" = ["admin"] }, required_parameters = ["name"] }"#;
        let ordinary = Request::new(Operation::Update, "a", json!({ "ttl": "1h", "other": 1 }));
        let requests = within_and_beyond(&rules(text).unwrap()[0], &ordinary);
        let name = "web-vaultquake-probe";
        assert_eq!(requests[0].body, json!({ "name": name, "ttl": "1h" }));
        for body in [
            json!({ "ttl": "1h" }),
            json!({ "name": [name], "ttl": "1h" }),
            json!({ "name": name, "ttl": "1h", "policies": ["admin", MADE_UP] }),
        ] {
            assert!(requests.iter().any(|request| request.body == body), "{body}");
        }
        assert!(requests.iter().all(|request| !request.variant.contains("admin")));
    }
}
