//! Splits the YAML or JSON of Kubernetes objects into single objects, as `helm` and `kubectl` print it and
//! people write it.

use serde_json::Value;
use serde_saphyr::{DuplicateKeyPolicy, Options};
use vaultquake_model::error::Result;

/// What `helm` prints before the objects, with `template` of a chart from a registry and with
/// `install --dry-run`.
const PREAMBLE: [&str; 12] = [
    "Pulled:",
    "Digest:",
    "WARNING:",
    "NAME:",
    "LAST DEPLOYED:",
    "NAMESPACE:",
    "STATUS:",
    "REVISION:",
    "DESCRIPTION:",
    "TEST SUITE:",
    "HOOKS:",
    "MANIFEST:",
];
/// Mappings whose values are strings, also where YAML sees a number or a boolean.
const OF_STRINGS: [&str; 7] =
    ["labels", "annotations", "matchLabels", "selector", "nodeSelector", "data", "stringData"];

/// Where an object is in a file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Origin {
    /// The first line of its document, counted from 1.
    pub line: usize,
    /// The template that Helm made it from.
    pub template: Option<String>,
}

/// Every document that is not empty. A list gives its items.
pub fn split(text: &str) -> Result<Vec<(Origin, Value)>> {
    let mut documents = vec![(1, String::new())];
    for (number, line) in (1..).zip(text.lines().take_while(|line| *line != "NOTES:")) {
        let after_marker =
            line.strip_prefix("---").filter(|rest| rest.is_empty() || rest.starts_with([' ', '\t']));
        if after_marker.is_some() {
            documents.push((number, String::new()));
        }
        let is_preamble = PREAMBLE.iter().any(|word| line.starts_with(word));
        if let Some((_, document)) = documents.last_mut() {
            document.extend([if is_preamble { "" } else { after_marker.unwrap_or(line) }, "\n"]);
        }
    }
    let mut found = Vec::new();
    for (first, document) in documents {
        let template = document.lines().find_map(|line| line.strip_prefix("# Source: ")).map(str::to_owned);
        let before = document.lines().take_while(|line| line.trim().is_empty() || line.starts_with('#'));
        add(parse(&document, first)?, &Origin { line: first + before.count(), template }, &mut found);
    }
    Ok(found)
}

/// The error quotes nothing, because the text may have secrets.
pub fn parse(document: &str, first_line: usize) -> Result<Value> {
    let mut options = Options::default();
    // As `kubectl` reads it: `0644` is a file mode, and charts repeat labels.
    options.legacy_octal_numbers = true;
    options.duplicate_keys = DuplicateKeyPolicy::LastWins;
    if let Some(budget) = &mut options.budget {
        budget.max_nodes = 20_000_000;
        budget.max_events = 40_000_000;
    }
    serde_json::from_str(document)
        .or_else(|_| serde_saphyr::from_str_with_options(document, options))
        .map_err(|error| {
            let line = first_line + error.location().map_or(0, |at| (at.line() as usize).saturating_sub(1));
            format!("line {line} is not valid YAML").into()
        })
}

fn add(mut document: Value, origin: &Origin, found: &mut Vec<(Origin, Value)>) {
    let kind = document["kind"].as_str().unwrap_or("List").to_owned();
    let items = match &mut document {
        Value::Null => return,
        Value::Array(items) => Some(items),
        other => {
            if kind.ends_with("List") {
                other.get_mut("items").and_then(Value::as_array_mut)
            } else {
                None
            }
        }
    };
    let Some(items) = items else {
        tidy(&mut document);
        return found.push((origin.clone(), document));
    };
    for mut item in items.drain(..) {
        // The API leaves the kind out inside a list, such as a `PodList`.
        if let (Some(item), Some(kind)) =
            (item.as_object_mut(), kind.strip_suffix("List").filter(|it| !it.is_empty()))
        {
            item.entry("kind").or_insert(kind.into());
        }
        add(item, origin, found);
    }
}

/// Removes nulls, which templates leave for empty parts, and writes strings as strings.
pub fn tidy(value: &mut Value) {
    let quote = |value: &mut Value| {
        if value.is_number() || value.is_boolean() {
            *value = value.to_string().into();
        }
    };
    match value {
        Value::Array(items) => {
            items.retain(|item| !item.is_null());
            items.iter_mut().for_each(tidy);
        }
        Value::Object(fields) => {
            fields.retain(|_, field| !field.is_null());
            for (key, field) in fields {
                match (key.as_str(), &mut *field) {
                    (key, Value::Object(map)) if OF_STRINGS.contains(&key) => {
                        map.values_mut().for_each(quote)
                    }
                    ("args" | "command" | "values", Value::Array(items)) => items.iter_mut().for_each(quote),
                    ("name" | "namespace" | "value", scalar) => quote(scalar),
                    _ => {}
                }
                tidy(field);
            }
        }
        _ => {}
    }
}

/// Names the field and the type that it must have. The rest of the parser's message quotes the value.
pub fn wrong_type(error: serde_path_to_error::Error<serde_json::Error>) -> String {
    let reason = error.inner().to_string();
    let expected = reason.rsplit_once(", expected ").map_or("another value", |(_, expected)| expected);
    format!("`{}` must be {expected}", error.path())
}
