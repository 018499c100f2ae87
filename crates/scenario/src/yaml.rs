//! Parses YAML into the raw types, and translates the parser's errors into plain words. Knows no file format
//! of Vaultquake.

use crate::diagnostic::Diagnostic;
use crate::examples::example;
use crate::source_file::Source;
use crate::spanned::Spanned;
use crate::suggest::{list, nearest};
use serde::de::{DeserializeOwned, IgnoredAny};
use serde_saphyr::granit_parser::{Event, Parser};
use serde_saphyr::options::{DuplicateKeyPolicy, MergeKeyPolicy};
use serde_saphyr::{Error, Location, Options};

/// A word or quantity with its place in the file. It is interpreted later, so that all errors of a file can
/// be reported at once.
pub(super) type Text = Spanned<String>;

/// Files nest at most five levels when written by hand.
const DEPTH_MAX: usize = 16;
const SEE_SCHEMA: &str = "`vaultquake schema` describes every key";

fn options() -> Options {
    let mut options = vaultquake_input::yaml::options();
    options.budget = serde_saphyr::budget! {
        max_depth: DEPTH_MAX,
        max_events: 100_000,
        max_nodes: 50_000,
        max_aliases: 100,
        max_anchors: 100,
        max_documents: 2,
    };
    options.alias_limits = serde_saphyr::alias_limits! {
        max_total_replayed_events: 10_000,
        max_replay_stack_depth: 4,
        max_alias_expansions_per_anchor: 100,
    };
    options.duplicate_keys = DuplicateKeyPolicy::Error;
    options.merge_keys = MergeKeyPolicy::Error;
    options.strict_booleans = true;
    options.with_snippet = false;
    options
}

/// Parses one document. Reports invalid YAML first, then the first value that does not match the raw type.
pub(super) fn parse<T: DeserializeOwned>(source: &Source) -> Result<T, Diagnostic> {
    parse_with_hints(source, "")
}

/// `examples` are those for this kind of file.
pub(super) fn parse_with_hints<T: DeserializeOwned>(
    source: &Source,
    examples: &'static str,
) -> Result<T, Diagnostic> {
    let is_empty = source.text.lines().all(|line| line.trim().is_empty() || line.trim().starts_with('#'));
    if is_empty {
        let help = format!("begin with `{}`; {SEE_SCHEMA}", examples.lines().next().unwrap_or("name: …"));
        return Err(Diagnostic::of_file(&source.path, "the file is empty", help));
    }
    serde_saphyr::from_str_with_options(&source.text, options()).map_err(|error| {
        // The parser may report an unknown key before it reaches the unclosed bracket that caused it.
        let whole = serde_saphyr::from_str_with_options::<IgnoredAny>(&source.text, options());
        explain(source, whole.err().filter(is_of_syntax).as_ref().unwrap_or(&error), examples)
    })
}

/// Parses a file of another program, which may have several documents and merge keys, and may be long.
pub(super) fn parse_foreign<T: DeserializeOwned>(source: &Source) -> Result<Vec<T>, Diagnostic> {
    let mut options = vaultquake_input::yaml::options();
    options.budget =
        serde_saphyr::budget! { max_nodes: 1_000_000, max_events: 2_000_000, max_documents: 10_000 };
    options.duplicate_keys = DuplicateKeyPolicy::Error;
    options.with_snippet = false;
    serde_saphyr::from_multiple_with_options(&source.text, options)
        .map_err(|error| explain(source, &error, ""))
}

fn is_of_syntax(error: &Error) -> bool {
    matches!(error, Error::ExternalMessage { .. } | Error::Message { .. } | Error::Eof { .. })
}

/// The `kind` of a file, without checking the rest. `None` if it is missing or the file is broken.
pub(super) fn declared_kind(source: &Source) -> Option<Text> {
    #[derive(serde::Deserialize)]
    struct Declared {
        kind: Option<Text>,
    }
    parse::<Declared>(source).ok()?.kind
}

/// Whether it is a file of rules for Prometheus, even a broken one. A suite has `groups` too, but none has
/// `rules`.
pub(super) fn has_rules(source: &Source) -> bool {
    let lines = || source.text.lines().filter(|line| !line.trim_start().starts_with('#'));
    let has = |key: &str| lines().any(|line| line.replace('"', "").contains(&format!("{key}:")));
    if !has("groups") || !has("rules") {
        return false;
    }
    if let Ok(documents) = parse_foreign::<serde_json::Value>(source) {
        // A `PrometheusRule` of Kubernetes has them in `spec`, and may be an item of a list.
        let mut objects =
            documents.iter().chain(documents.iter().filter_map(|it| it["items"].as_array()).flatten());
        let groups = objects.find_map(|it| it.get("groups").or(it.pointer("/spec/groups")));
        return groups.is_some_and(|groups| groups.pointer("/0/scenarios").is_none());
    }
    let has_own = |key: &str| lines().any(|line| line.trim_start().starts_with(&format!("{key}:")));
    !["expect", "scenarios", "mounts", "api_addr"].into_iter().any(has_own)
}

/// The `nodes` of a file if they are a list, as in an attach file. A scenario has their number.
pub(super) fn listed_nodes(source: &Source) -> Option<Spanned<Vec<IgnoredAny>>> {
    #[derive(serde::Deserialize)]
    struct Listed {
        nodes: Option<Spanned<Vec<IgnoredAny>>>,
    }
    parse::<Listed>(source).ok()?.nodes
}

fn explain(source: &Source, error: &Error, examples: &'static str) -> Diagnostic {
    if let Error::AliasError { error, .. } = error {
        return explain(source, error, examples);
    }
    if let Some(index) = source.text.lines().position(|line| line.starts_with("```")) {
        let message = "this line is Markdown, not YAML";
        let help = "remove the lines that begin with ```";
        return source.diagnostic(index + 1, 1, 3, message.into(), help.into());
    }
    let mut location = error.location().unwrap_or(Location::UNKNOWN);
    let mut path = keys_around(&source.text, location);
    if let Error::SerdeMissingField { field, .. } = error {
        path.push((*field).to_owned());
    }
    let example = example(examples, &path);
    let (message, help) = describe_error(error, source.confidential, example);
    // The parser names the start of the mapping. At the top level that line is not at fault.
    if matches!(error, Error::SerdeMissingField { .. }) && location.column() == 1 {
        location = Location::UNKNOWN;
    }
    let mut diagnostic = source.at(location, message, help);
    if diagnostic.help.is_empty() && !examples.is_empty() {
        diagnostic.help =
            example.map_or(SEE_SCHEMA.into(), |example| format!("write for example `{example}`"));
    }
    let key = match error {
        Error::SerdeUnknownField { field, .. } => Some(field),
        Error::DuplicateMappingKey { key, .. } => key.as_ref(),
        _ => None,
    };
    if let Some(key) = key.filter(|key| source.confidential && is_a_name(key)) {
        diagnostic.source_line = " ".repeat(diagnostic.column.saturating_sub(1)) + key;
    }
    diagnostic
}

/// Whether the text can only be the name of a key. After a missing quote or colon it may be a secret.
fn is_a_name(key: &str) -> bool {
    const CHARS_MAX: usize = 32;
    key.len() <= CHARS_MAX && key.chars().all(|c| c.is_ascii_lowercase() || matches!(c, '_' | '-'))
}

/// Message and help text. The last arm handles errors that only a bug of the parser can cause.
fn describe_error(error: &Error, confidential: bool, example: Option<&str>) -> (String, String) {
    let named = |key: &str| {
        if confidential && !is_a_name(key) { String::new() } else { format!(" `{}`", shorten(key)) }
    };
    match error {
        Error::SerdeUnknownField { field, expected, .. } => {
            let help = match nearest(field, expected.iter().copied()) {
                Some(near) => format!("did you mean `{near}`?"),
                None => {
                    let example = example.map(|example| format!("write for example `{example}`; "));
                    format!(
                        "{}possible keys: {}",
                        example.unwrap_or_default(),
                        list(expected.iter().copied())
                    )
                }
            };
            (format!("unknown key{}", named(field)), help)
        }
        Error::SerdeMissingField { field, .. } => {
            let help = example
                .map_or(format!("add `{field}: …`"), |example| format!("add it, for example `{example}`"));
            (format!("the key `{field}` is missing"), help)
        }
        Error::DuplicateMappingKey { key, .. } => {
            let key = key.as_deref().map(named).unwrap_or_default();
            (format!("the key{key} appears twice"), "remove one of them".into())
        }
        Error::SerdeInvalidType { unexpected, expected, .. }
        | Error::SerdeInvalidValue { unexpected, expected, .. } => {
            (format!("expected {}, but found {}", plain(expected), plain(unexpected)), String::new())
        }
        Error::SerdeInvalidLength { .. } => ("this list has the wrong length".into(), String::new()),
        Error::NullIntoString { .. } => ("a value is missing here".into(), String::new()),
        Error::InvalidBooleanStrict { .. } => ("expected `true` or `false`".into(), String::new()),
        Error::InvalidScalar { ty, .. } => (format!("expected {}", plain(ty)), String::new()),
        Error::Unexpected { expected, .. } => (format!("expected {}", plain(expected)), String::new()),
        Error::UnexpectedSequenceEnd { .. } | Error::UnexpectedMappingEnd { .. } => {
            ("a value is missing here".into(), String::new())
        }
        Error::TaggedScalarCannotDeserializeIntoString { .. }
        | Error::UnsupportedTag { .. }
        | Error::TaggedEnumMismatch { .. }
        | Error::InvalidBinaryBase64 { .. }
        | Error::BinaryNotUtf8 { .. } => {
            ("a YAML tag (`!…`) has no meaning here".into(), "remove the tag".into())
        }
        Error::Eof { .. } => ("the file ends too early".into(), String::new()),
        Error::MultipleDocuments { .. } => (
            "a second YAML document begins here".into(),
            "one file is one test: move it to a separate file, or remove the `---`".into(),
        ),
        Error::MergeKeyNotAllowed { .. } | Error::MergeValueNotMapOrSeqOfMaps { .. } => (
            "merge keys (`<<`) are not supported".into(),
            "write the keys out, so that every part of a scenario can be read by itself".into(),
        ),
        Error::UnknownAnchor { .. } => (
            "this alias (`*…`) refers to an anchor that is not defined before it".into(),
            "put text that begins with `*` in quotes".into(),
        ),
        Error::Budget { .. }
        | Error::AliasReplayCounterOverflow { .. }
        | Error::AliasReplayLimitExceeded { .. }
        | Error::AliasExpansionLimitExceeded { .. }
        | Error::AliasReplayStackDepthExceeded { .. } => (
            "this is nested too deeply or repeated too often".into(),
            format!("at most {DEPTH_MAX} levels, 50000 values and 100 aliases are allowed"),
        ),
        Error::ExternalMessage { msg, .. } | Error::Message { msg, .. } => syntax(msg, confidential),
        Error::InvalidUtf8Input => ("the file is not UTF-8 text".into(), "save it as UTF-8".into()),
        _ => ("this is not valid YAML".into(), String::new()),
    }
}

/// The keys in whose values a location lies, the outermost first.
fn keys_around(text: &str, location: Location) -> Vec<String> {
    enum Open {
        List,
        BeforeKey,
        ValueOf(String),
    }
    let mut open = Vec::new();
    for (event, span) in Parser::new_from_str(text).map_while(Result::ok) {
        let start = (span.start.line() as u64, span.start.col() as u64 + 1);
        let is_end = matches!(event, Event::MappingEnd { .. } | Event::SequenceEnd { .. });
        // A block ends where the next key begins.
        if start >= (location.line(), location.column() + u64::from(is_end && span.is_empty())) {
            break;
        }
        open.pop_if(|_| is_end);
        match (event, open.last_mut()) {
            (Event::MappingStart { .. }, _) => open.push(Open::BeforeKey),
            (Event::SequenceStart { .. }, _) => open.push(Open::List),
            (Event::Scalar { value: key, .. }, Some(last @ Open::BeforeKey)) => {
                *last = Open::ValueOf(key.to_string())
            }
            (
                Event::Scalar { .. }
                | Event::Alias { .. }
                | Event::MappingEnd { .. }
                | Event::SequenceEnd { .. },
                Some(last @ Open::ValueOf(_)),
            ) => *last = Open::BeforeKey,
            _ => {}
        }
    }
    open.into_iter().filter_map(|open| if let Open::ValueOf(key) = open { Some(key) } else { None }).collect()
}

/// Translates messages of the YAML scanner that need an explanation.
fn syntax(message: &str, confidential: bool) -> (String, String) {
    let lower = message.to_ascii_lowercase();
    if lower.contains("tab") {
        return ("YAML does not allow a tab here".into(), "indent with spaces".into());
    }
    if lower.contains("nest") || lower.contains("recursion") || lower.contains("depth") {
        return ("this is nested too deeply".into(), format!("at most {DEPTH_MAX} levels are allowed"));
    }
    if lower.contains("quot") {
        let help = "close it on the line where it starts";
        return ("a quote that starts here or earlier is not closed".into(), help.into());
    }
    if lower.contains("unclosed bracket") {
        return ("this bracket is never closed".into(), "add the missing `}` or `]`".into());
    }
    if lower.contains("unexpected character") {
        let help = "remove it; characters such as `@`, `%` and control characters need quotes";
        return ("this text contains a character that YAML does not allow here".into(), help.into());
    }
    if lower.contains("block collection") || lower.contains("block mapping") || lower.contains("indent") {
        let help = "the keys of a mapping, and the `-` of a list, must start in the same column";
        return ("the indentation of this line does not match the lines it belongs to".into(), help.into());
    }
    if lower.contains("mapping values are not allowed") {
        let help = "put text that contains `: ` in quotes, and check the indentation of this line";
        return ("a second `:` is not allowed here".into(), help.into());
    }
    let detail = if confidential { String::new() } else { format!(": {}", shorten(message)) };
    (format!("this is not valid YAML{detail}"), String::new())
}

/// Translates type names of serde and the parser into plain words.
fn plain(name: &str) -> String {
    let lower = name.to_ascii_lowercase();
    for (part, description) in [
        ("string scalar", "a word or a quantity"),
        ("string", "text"),
        ("sequence", "a list"),
        ("seq", "a list"),
        ("mapping", "a mapping"),
        ("map", "a mapping"),
        ("struct", "a mapping"),
        ("bool", "`true` or `false`"),
        ("floating point", "a number"),
        ("float", "a number"),
        ("integer", "a whole number"),
        ("unit", "nothing"),
        ("null", "nothing"),
    ] {
        if lower.starts_with(part) {
            return description.to_string();
        }
    }
    match lower.as_str() {
        "u8" | "u16" | "u32" | "u64" | "i8" | "i16" | "i32" | "i64" => "a whole number".into(),
        "f32" | "f64" => "a number".into(),
        _ => name.to_string(),
    }
}

/// Shortens text from the file, so that it fits into a message.
pub(super) fn shorten(text: &str) -> String {
    const CHARS_MAX: usize = 60;
    let mut short: String =
        text.chars().take(CHARS_MAX).map(|c| if c.is_control() { ' ' } else { c }).collect();
    if text.chars().count() > CHARS_MAX {
        short.push('…');
    }
    short
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_of_rules_is_known_by_its_structure_and_a_broken_one_by_its_words() {
        for (text, expected) in [
            ("groups: [{ name: a, rules: [{ alert: A, expr: up, labels: { mounts: x } }] }]", true),
            ("kind: PrometheusRule\nspec: { groups: [{ name: a, rules: [] }] }", true),
            ("groups:\n- name: a\n  rules: [", true),
            (r#"{ "mounts": [], "identity": { "groups": [] }, "policies": [{ "rules": "" }] }"#, false),
            ("groups: [{ name: 'rules: ours', scenarios: [failover] }]", false),
        ] {
            assert_eq!(has_rules(&Source::new("file", text)), expected, "{text}");
        }
    }
}
