//! The file that says which secrets an application finds.

use super::ConfigError;
use super::yaml_shape::Shape;
use serde::de::DeserializeSeed;
use serde_json::{Map, Value};
use serde_saphyr::options::NonFiniteFloatPolicy;
use std::collections::BTreeMap;

/// Each is created by a request of its own.
const PATHS_MAX: usize = 1_000;
const HELP: &str = "write one path of the API in each line, such as `secret/data/shop: { api_key: test }`";

/// The fields of each path. A path without any is allowed, but not created.
pub type ApplicationSecrets = BTreeMap<String, Option<Map<String, Value>>>;

/// The error quotes nothing of the text.
pub fn parse_secrets(text: &str) -> Result<ApplicationSecrets, ConfigError> {
    let error = |line, reason: String| ConfigError { line, reason, help: HELP.into() };
    let secrets = as_typed(text).map_err(|cause| {
        let line = cause.location().map_or(1, |at| at.line() as usize);
        error(line, unreadable_reason(text).into())
    })?;
    if secrets.len() > PATHS_MAX {
        return Err(error(1, format!("it has more than {PATHS_MAX} paths")));
    }
    let is_part = |part: &str| !matches!(part, "" | "." | "..") && !part.contains(['?', '#', '%', ' ']);
    match secrets.keys().find(|path| !path.contains('/') || !path.split('/').all(is_part)) {
        Some(path) => {
            let line = text.lines().position(|line| line.contains(path)).unwrap_or_default() + 1;
            Err(error(line, "this is no path below a mount".into()))
        }
        None => Ok(secrets),
    }
}

/// The parser's own message may quote a secret.
fn unreadable_reason(text: &str) -> &'static str {
    if text.lines().any(|line| line.starts_with("```")) {
        "the file has the fences of Markdown, which must go"
    } else if text.lines().any(|line| line.starts_with('\t')) {
        "the file is indented with tabs, and needs spaces"
    } else if text.contains(":\u{a0}") {
        "the file has a no-break space after a colon, and needs a plain one"
    } else {
        "this is no path with its fields"
    }
}

/// Every value is the text that was typed, as after `vault kv put`. YAML would make 123 of `0123`, and false
/// of `NO`. The first pass finds the lists and mappings, so that the second can ask for text everywhere else.
fn as_typed(text: &str) -> Result<ApplicationSecrets, serde_saphyr::Error> {
    let options = serde_saphyr::options! { non_finite_float_policy: NonFiniteFloatPolicy::AsString };
    let shapes: BTreeMap<String, Option<BTreeMap<String, Shape>>> =
        serde_saphyr::from_str_with_options(text, options)?;
    let of_path = |fields: Option<_>| fields.map_or(Shape::Nothing, Shape::Mapping);
    let whole = Shape::Mapping(shapes.into_iter().map(|(path, fields)| (path, of_path(fields))).collect());
    let Value::Object(paths) =
        serde_saphyr::with_deserializer_from_str(text, |reader| whole.deserialize(reader))?
    else {
        return Ok(ApplicationSecrets::new());
    };
    Ok(paths.into_iter().map(|(path, fields)| (path, fields.as_object().cloned())).collect())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn values_arrive_as_they_were_typed() {
        let words = ["0123", "1.10", "NO", "+4912345", "12e3", "true", "0x1F", "1_000", ".inf", "1e999"];
        for word in words {
            let text = format!("kv/a: {{ v: {word}, list: [{word}], {word}x: {{ 007: {word} }} }}\nkv/b:\n");
            let secrets = parse_secrets(&text).unwrap_or_else(|error| panic!("{word}: {error:?}"));
            let expected = json!({ "v": word, "list": [word], format!("{word}x"): { "007": word } });
            assert_eq!(json!(secrets), json!({ "kv/a": expected, "kv/b": null }));
        }
        let secrets = parse_secrets("kv/a:\n  empty:\n  quoted: '0123'\n  lines: |\n    a\n    b\n").unwrap();
        assert_eq!(json!(secrets["kv/a"]), json!({ "empty": null, "quoted": "0123", "lines": "a\nb\n" }));
        assert!(parse_secrets("# nothing yet\n").unwrap().is_empty());
    }

    #[test]
    fn what_a_copy_from_a_page_adds_is_named() {
        for (text, words) in
            [("```\nkv/a: {}\n```", "fences"), ("kv/a:\n\tb: c", "tabs"), ("kv/a:\u{a0}{ b: c }", "no-break")]
        {
            assert!(parse_secrets(text).unwrap_err().reason.contains(words), "{text}");
        }
    }

    #[test]
    fn an_error_has_its_line_and_no_value() {
        for wrong in ["kv/b: hunter2", "hunter2: {}", "/kv/b: { a: hunter2 }"] {
            let error = parse_secrets(&format!("kv/a:\n{wrong}\n")).unwrap_err();
            assert!(error.line == 2 && !error.reason.contains("hunter2"), "{wrong}: {error:?}");
        }
    }
}
