//! The rules of a policy. They only choose the requests and name what is behind a difference; the servers
//! decide.

use serde_json::Value;
use std::collections::BTreeMap;
use vaultquake_input::Hcl;

/// The values of templates, by names such as `identity.entity.name`.
pub type TemplateValues = BTreeMap<String, String>;
/// Parameters with the values that a rule names. None stands for any.
pub type Parameters = BTreeMap<String, Vec<Value>>;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Rule {
    /// As it is written, with `*`, `+` and templates.
    pub path: String,
    pub capabilities: Vec<String>,
    pub allowed: Parameters,
    pub denied: Parameters,
    pub required: Vec<String>,
    /// The shortest time for which responses must be wrapped; 0 if they need not.
    pub wrap_ttl_s: u64,
}

/// `None` if the text cannot be parsed.
pub fn rules(text: &str) -> Option<Vec<Rule>> {
    let policy = Hcl::parse(text).ok()?;
    Some(policy.all("path").into_iter().flat_map(Hcl::attributes).map(rule).collect())
}

fn rule((path, block): (&str, &Hcl)) -> Rule {
    let scalars = |key: &str| block.all(key).into_iter().flat_map(Hcl::scalars);
    let words = |key: &str| scalars(key).filter_map(Value::as_str).map(str::to_owned).collect::<Vec<_>>();
    let parameters = |key: &str| {
        let named = block.all(key).into_iter().flat_map(Hcl::attributes);
        named
            .map(|(name, values)| (name.to_owned(), json(values).as_array().cloned().unwrap_or_default()))
            .collect()
    };
    let mut capabilities = words("capabilities");
    // The form that policies had before capabilities.
    for level in words("policy") {
        let granted: &[&str] = match level.as_str() {
            "read" => &["read", "list"],
            "write" | "sudo" => &["create", "read", "update", "delete", "list"],
            _ => &["deny"],
        };
        capabilities.extend(granted.iter().map(|capability| (*capability).to_owned()));
    }
    let wrapping = scalars("min_wrapping_ttl").chain(scalars("max_wrapping_ttl"));
    Rule {
        path: path.trim_start_matches('/').to_owned(),
        capabilities,
        allowed: parameters("allowed_parameters"),
        denied: parameters("denied_parameters"),
        required: words("required_parameters"),
        wrap_ttl_s: wrapping.filter_map(seconds).find(|seconds| *seconds > 0).unwrap_or(0),
    }
}

fn json(hcl: &Hcl) -> Value {
    match hcl {
        Hcl::Scalar(value) => value.clone(),
        Hcl::List(values) => values.iter().map(json).collect(),
        Hcl::Block(fields) => fields.iter().map(|field| (field.key.clone(), json(&field.value))).collect(),
    }
}

pub fn seconds(value: &Value) -> Option<u64> {
    let Some(text) = value.as_str().filter(|text| !text.is_empty()) else { return value.as_u64() };
    Some(vaultquake_model::server_duration_s(text)?.abs() as u64)
}

impl Rule {
    pub fn grants(&self, capability: &str) -> bool {
        self.capabilities.iter().any(|granted| granted == capability)
    }

    pub fn grants_writes(&self) -> bool {
        ["create", "update", "patch", "delete"].iter().any(|capability| self.grants(capability))
    }

    pub fn limits_parameters(&self) -> bool {
        !self.allowed.is_empty() || !self.denied.is_empty() || !self.required.is_empty()
    }

    pub fn is_templated(&self) -> bool {
        self.path.contains("{{")
    }
}

/// The text with its templates replaced; `None` if one has no value, in which case servers skip the rule.
pub fn resolved(text: &str, values: &TemplateValues) -> Option<String> {
    let mut resolved = String::new();
    let mut rest = text;
    while let Some((before, after)) = rest.split_once("{{") {
        let (name, after) = after.split_once("}}")?;
        resolved.extend([before, values.get(name.trim())?]);
        rest = after;
    }
    Some(resolved + rest)
}

/// What stands before the first wildcard or template.
pub fn literal_prefix(pattern: &str) -> &str {
    let plus =
        pattern.split('/').take_while(|segment| *segment != "+").map(|segment| segment.len() + 1).sum();
    let prefix = &pattern[..pattern.len().min(plus)];
    prefix.split("{{").next().unwrap_or(prefix).trim_end_matches('*')
}

/// Whether a rule's path covers this path: `+` is one segment, and `*` at the end is anything.
pub fn covers(pattern: &str, path: &str) -> bool {
    let (pattern, is_prefix) = pattern.strip_suffix('*').map_or((pattern, false), |prefix| (prefix, true));
    let mut wanted = pattern.split('/').peekable();
    let mut segments = path.split('/');
    while let Some(want) = wanted.next() {
        let Some(segment) = segments.next() else { return false };
        if is_prefix && wanted.peek().is_none() {
            return want == "+" || segment.starts_with(want);
        }
        if want != "+" && want != segment {
            return false;
        }
    }
    segments.next().is_none()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_rule_has_its_capabilities_and_limits() {
        let text = r#"path "/a/+" { policy = "read"
            allowed_parameters = { "ttl" = ["1h", 3], "policies" = [["a", "b"]], "*" = [] }
            required_parameters = ["ttl"], min_wrapping_ttl = "1m" }"#;
        let rule = rules(text).unwrap().remove(0);
        assert_eq!((rule.path.as_str(), rule.wrap_ttl_s), ("a/+", 60));
        assert!(rule.grants("list") && !rule.grants_writes() && rule.limits_parameters());
        assert_eq!(rule.allowed["policies"], [json!(["a", "b"])]);
        assert_eq!(rules("path {"), None);
    }

    #[test]
    fn wildcards_cover_what_the_documentation_says() {
        for (pattern, path) in
            [("a/*", "a/"), ("a/b*", "a/bc/d"), ("+/b", "a/b"), ("a/+/c/*", "a/b/c/d"), ("*", "a")]
        {
            assert!(covers(pattern, path), "{pattern}");
        }
        for (pattern, path) in
            [("a/*", "a"), ("a", "a/b"), ("a/+", "a/b/c"), ("a/b+", "a/bc"), ("a/*/c", "a/b/c")]
        {
            assert!(!covers(pattern, path), "{pattern}");
        }
        let prefixes = ["a/+/c", "a/b+c/*", "a/{{x}}/b", "+/a", "a"].map(literal_prefix);
        assert_eq!(prefixes, ["a/", "a/b+c/", "a/", "", "a"]);
    }

    #[test]
    fn a_template_without_a_value_leaves_no_path() {
        let values = TemplateValues::from([("identity.entity.name".into(), "a/b".into())]);
        assert_eq!(resolved("kv/{{ identity.entity.name }}/*", &values).as_deref(), Some("kv/a/b/*"));
        assert_eq!(resolved("kv/{{identity.entity.id}}", &values), None);
    }
}
