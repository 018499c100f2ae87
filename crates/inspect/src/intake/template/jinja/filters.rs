//! Ansible's settings of Jinja, and those of its filters and tests that decide configurations. An expression
//! with any other is unknown.

use super::value::is_yes;
use crate::intake::budget::{DEPTH_MAX, STEPS_MAX};
use crate::intake::template::stand_ins::{GAP, UNKNOWN};
use minijinja::syntax::SyntaxConfig;
use minijinja::value::{Kwargs, Rest, Serde, ValueKind};
use minijinja::{AutoEscape, Environment, Error, ErrorKind, UndefinedBehavior, Value};
use regex_lite::Regex;
use std::sync::LazyLock;

pub static ENVIRONMENT: LazyLock<Environment<'static>> = LazyLock::new(|| {
    let mut jinja = Environment::new();
    let syntax = SyntaxConfig::builder().trim_blocks(true).keep_trailing_newline(true).build();
    jinja.set_syntax(syntax.unwrap_or_default());
    jinja.set_undefined_behavior(UndefinedBehavior::Chainable);
    jinja.set_auto_escape_callback(|_| AutoEscape::None);
    jinja.set_unknown_method_callback(minijinja_contrib::pycompat::unknown_method_callback);
    jinja.set_fuel(Some(STEPS_MAX as u64));
    jinja.set_recursion_limit(DEPTH_MAX);
    jinja.set_debug(false);
    jinja.remove_global("debug");
    jinja.add_filter("bool", is_yes);
    jinja.add_filter("mandatory", |value: Value| value);
    jinja.add_filter("quote", |text: String| format!("'{}'", text.replace('\'', "'\"'\"'")));
    jinja.add_filter("ternary", |value: Value, yes: Value, no: Value| if value.is_true() { yes } else { no });
    jinja.add_filter("basename", |path: &str| path.rsplit('/').next().map(str::to_owned));
    jinja.add_filter("dirname", |path: &str| path.rsplit_once('/').unwrap_or_default().0.to_owned());
    jinja.add_filter("comment", |text: &str| format!("#\n# {}\n#", text.replace('\n', "\n# ")));
    jinja.add_filter("to_json", |value: &Value, _: Kwargs| with_gaps(serde_json::to_string(value)));
    jinja.add_filter("to_nice_json", |value: &Value, _: Kwargs| {
        with_gaps(serde_json::to_string_pretty(value))
    });
    jinja.add_filter("from_json", from_yaml);
    jinja.add_filter("from_yaml", from_yaml);
    jinja.add_filter("combine", combine);
    jinja.add_filter("extract", extract);
    jinja.add_filter("regex_replace", regex_replace);
    jinja.add_filter("difference", |list: Vec<Value>, other: Vec<Value>| {
        list.into_iter().filter(|item| !other.contains(item)).collect::<Value>()
    });
    jinja.add_filter("dict2items", |map: &Value| {
        let item = |(key, value)| Value::from_pairs([("key", key), ("value", value)]);
        pairs(map).map(|pairs| pairs.into_iter().map(item).collect::<Value>())
    });
    jinja.add_test("search", |text: &str, pattern: &str| regex(pattern).map(|regex| regex.is_match(text)));
    jinja.add_test("match", |text: &str, pattern: &str| {
        regex(&format!("^(?:{pattern})")).map(|regex| regex.is_match(text))
    });
    jinja.add_test("version", version);
    jinja.add_test("version_compare", version);
    jinja
});

fn invalid() -> Error {
    ErrorKind::InvalidOperation.into()
}

fn with_gaps(json: serde_json::Result<String>) -> Result<String, Error> {
    Ok(json.map_err(|_| invalid())?.replace("\\u0001", &GAP.to_string()))
}

pub fn from_yaml(value: &Value) -> Result<Value, Error> {
    let Some(text) = value.as_str() else { return Ok(value.clone()) };
    let data: serde_json::Value =
        serde_saphyr::from_str(&text.replace(GAP, UNKNOWN)).map_err(|_| invalid())?;
    let data = serde_json::from_str::<serde_json::Value>(&data.to_string().replace(UNKNOWN, "\\u0001"));
    Ok(Serde(data.map_err(|_| invalid())?).into())
}

fn pairs(map: &Value) -> Result<Vec<(Value, Value)>, Error> {
    if map.kind() != ValueKind::Map {
        return Err(invalid());
    }
    map.try_iter()?.map(|key| Ok((key.clone(), map.get_item(&key)?))).collect()
}

#[expect(clippy::needless_pass_by_value, reason = "minijinja passes options so")]
fn combine(operand: &Value, other: &Value, options: Kwargs) -> Result<Value, Error> {
    let is_recursive = options.get::<Option<bool>>("recursive")?.unwrap_or(false);
    options.assert_all_used()?;
    let mut all = pairs(operand)?;
    for (key, value) in pairs(other)? {
        let earlier = operand.get_item(&key)?;
        let merges = is_recursive && earlier.kind() == ValueKind::Map && value.kind() == ValueKind::Map;
        all.push((key, if merges { combine(&earlier, &value, options.clone())? } else { value }));
    }
    Ok(Value::from_pairs(all))
}

fn extract(key: &Value, container: &Value, Rest(more): Rest<Value>) -> Result<Value, Error> {
    let keys = match more.first() {
        Some(list) if list.kind() == ValueKind::Seq => list.try_iter()?.collect(),
        _ => more,
    };
    let part = |value: Value, key| if value.as_str().is_some() { Ok(value) } else { value.get_item(key) };
    keys.iter().try_fold(container.get_item(key)?, part)
}

fn regex(pattern: &str) -> Result<Regex, Error> {
    Regex::new(pattern).map_err(|_| invalid())
}

fn regex_replace(text: &str, pattern: &str, replacement: Option<&str>) -> Result<String, Error> {
    let replacement = replacement.unwrap_or_default().replace('$', "$$");
    let replacement = regex(r"\\(\d)")?.replace_all(&replacement, "$${$1}");
    if replacement.contains('\\') {
        return Err(invalid());
    }
    Ok(regex(pattern)?.replace_all(text, &*replacement).into_owned())
}

fn version(operand: &Value, other: &Value, operator: &str) -> Result<bool, Error> {
    let numbers = |version: &Value| -> Result<Vec<u64>, Error> {
        version.to_string().split('.').map(|number| number.parse().map_err(|_| invalid())).collect()
    };
    let order = numbers(operand)?.cmp(&numbers(other)?);
    Ok(match operator {
        "<" | "lt" => order.is_lt(),
        "<=" | "le" => order.is_le(),
        ">" | "gt" => order.is_gt(),
        ">=" | "ge" => order.is_ge(),
        "==" | "=" | "eq" => order.is_eq(),
        "!=" | "<>" | "ne" => order.is_ne(),
        _ => return Err(invalid()),
    })
}
