//! Makes one configuration of several files, by the rules of the servers.

use super::known_options::lists;
use super::values::{is_true, text};
use vaultquake_model::Span;
use vaultquake_model::input::{Attribute, ConfigFile};

/// Each file adds its own.
const ADDED_UP: &str = "listener seal hsm kms user_lockout audit plugin initialize";
const LONGEST_WINS: &str = "default_lease_ttl max_lease_ttl default_max_request_duration";
/// The switches that a later file can switch off again.
const REVOCABLE: &str = "disable_clustering disable_printable_check";

/// The name in lower case, and today's name for a former one.
pub fn name_of(attribute: &Attribute) -> String {
    match attribute.key.to_ascii_lowercase().as_str() {
        "backend" => "storage".to_owned(),
        "ha_backend" => "ha_storage".to_owned(),
        name => name.to_owned(),
    }
}

/// The attributes at the top of the files that count. Repetitions within one file stay.
pub fn merge(files: &[ConfigFile]) -> Vec<&Attribute> {
    let mut merged: Vec<&Attribute> = Vec::new();
    for file in files {
        let mut later = file.hcl.entries();
        let is_same = |one: &Attribute, other: &Attribute| {
            name_of(one) == name_of(other) && !lists(ADDED_UP, &name_of(one))
        };
        later.retain(|later| !merged.iter().any(|earlier| is_same(earlier, later) && stays(earlier, later)));
        merged.retain(|earlier| !later.iter().any(|later| is_same(earlier, later)));
        merged.extend(later);
    }
    merged
}

fn stays(earlier: &Attribute, later: &Attribute) -> bool {
    let value = |attribute: &Attribute| attribute.value.scalars().last().copied().map(text);
    let span = |attribute| {
        let text = value(attribute)?;
        text.parse().map(Span::from_secs).ok().or_else(|| text.parse::<Span>().ok())
    };
    match name_of(earlier) {
        name if lists(LONGEST_WINS, &name) => {
            span(earlier).zip(span(later)).is_some_and(|(one, two)| one > two)
        }
        name if lists(REVOCABLE, &name) => false,
        _ => {
            value(earlier).is_some_and(|value| is_true(&value))
                && value(later).is_some_and(|value| ["false", "0"].contains(&value.to_lowercase().as_str()))
        }
    }
}
