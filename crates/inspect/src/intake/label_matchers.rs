//! The label matchers in a selector of PromQL, such as `job=~"vault.*"`.

use regex_lite::Regex;
use std::sync::LazyLock;

static MATCHER: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r#"(\w+)\s*(=~|!~|!=|=)\s*(?:"([^"]*)"|'([^']*)'|`([^`]*)`)"#).unwrap());

pub(crate) struct Matcher<'t> {
    /// As it is written.
    pub text: &'t str,
    pub label: &'t str,
    pub value: &'t str,
    pub is_pattern: bool,
    pub is_negated: bool,
}

impl Matcher<'_> {
    /// Whether a series passes whose label has this value. A pattern that cannot be read lets it pass.
    pub fn accepts(&self, value: &str) -> bool {
        if !self.is_pattern {
            return (self.value == value) != self.is_negated;
        }
        let pattern = Regex::new(&format!("^(?:{})$", self.value.replace(r"\\", r"\")));
        pattern.ok().is_none_or(|pattern| pattern.is_match(value) != self.is_negated)
    }
}

pub(crate) fn matchers(expression: &str) -> Vec<Matcher<'_>> {
    let all = MATCHER.captures_iter(expression).map(|captures| {
        let (text, [label, operator, value]) = captures.extract();
        Matcher {
            text,
            label,
            value,
            is_pattern: operator.ends_with('~'),
            is_negated: operator.starts_with('!'),
        }
    });
    all.collect()
}
