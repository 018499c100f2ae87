//! Reads the values of options as servers do: `1`, `"1"` and `true` all switch something on.

use serde_json::Value;
use vaultquake_model::input::Hcl;
use vaultquake_model::{ConfigOption, ConfigValue};

pub fn text(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

pub fn is_true(text: &str) -> bool {
    matches!(text, "t" | "T" | "true" | "True" | "TRUE")
        || text.parse::<i64>().is_ok_and(|number| number != 0)
}

/// The last value of an option in a block of the user's file.
pub fn written(block: &Hcl, name: &str) -> Option<String> {
    block.all(name).last()?.scalars().last().copied().map(text)
}

/// The last value of an option that nodes get.
pub fn kept(options: &[ConfigOption], is_it: impl Fn(&ConfigOption) -> bool) -> Option<String> {
    match &options.iter().rfind(|option| is_it(option))?.value {
        ConfigValue::Plain(value) => Some(text(value)),
        ConfigValue::Block { .. } | ConfigValue::OfNode => None,
    }
}

/// Whether the value is a block, or the list of blocks that JSON writes for it.
pub fn is_block(value: &Hcl) -> bool {
    match value {
        Hcl::Scalar(_) => false,
        Hcl::List(values) => values.iter().any(is_block),
        Hcl::Block(_) => true,
    }
}

/// The blocks of a value, one by one.
pub fn blocks(value: &Hcl) -> Vec<&Hcl> {
    match value {
        Hcl::Scalar(_) => Vec::new(),
        Hcl::List(values) => values.iter().flat_map(blocks).collect(),
        Hcl::Block(_) => vec![value],
    }
}

/// The type and the body of each stanza in the value of a key such as `listener`. A stanza without a label may name its
/// type in the option `type`.
pub fn typed(value: &Hcl) -> Vec<(String, &Hcl)> {
    let mut stanzas = Vec::new();
    for block in blocks(value) {
        if block.attributes().iter().all(|(_, value)| is_block(value)) {
            for (label, bodies) in block.attributes() {
                stanzas.extend(blocks(bodies).into_iter().map(|body| (label.to_lowercase(), body)));
            }
        } else {
            stanzas.push((written(block, "type").unwrap_or_default().to_lowercase(), block));
        }
    }
    stanzas
}

/// Whether the text can only be a name. Anything else may be a secret in the wrong place, or disturb a terminal.
pub fn is_name(text: &str) -> bool {
    const CHARS_MAX: usize = 64;
    let is_part = |c: char| c.is_ascii_alphanumeric() || matches!(c, '_' | '-');
    text.starts_with(|c: char| c.is_ascii_alphabetic())
        && text.len() <= CHARS_MAX
        && text.chars().all(is_part)
        && vaultquake_model::input::kind_of(text).is_none()
}

pub fn shown(name: &str) -> &str {
    if is_name(name) { name } else { "(unreadable name)" }
}
