//! Makes one configuration of several files, by the rules of the servers.

use vaultquake_input::{Attribute, ConfigFile};

/// Each file adds its own.
const ADDED_UP: [&str; 7] = ["listener", "seal", "kms", "user_lockout", "audit", "plugin", "initialize"];

/// The attributes at the top of the files that count. Repetitions within one file stay.
pub fn merge(files: &[ConfigFile]) -> Vec<&Attribute> {
    let mut merged: Vec<&Attribute> = Vec::new();
    for file in files {
        let mut later = file.hcl.entries();
        let is_same = |one: &Attribute, other: &Attribute| {
            one.name() == other.name() && !ADDED_UP.contains(&&*one.name())
        };
        later.retain(|later| !merged.iter().any(|earlier| is_same(earlier, later) && stays(earlier, later)));
        merged.retain(|earlier| !later.iter().any(|later| is_same(earlier, later)));
        merged.extend(later);
    }
    merged
}

fn stays(earlier: &Attribute, later: &Attribute) -> bool {
    match earlier.name().as_str() {
        "default_lease_ttl" | "max_lease_ttl" | "default_max_request_duration" => {
            earlier.value.seconds().zip(later.value.seconds()).is_some_and(|(one, two)| one > two)
        }
        // Only these can be switched off again by a later file.
        "disable_clustering" | "disable_printable_check" => false,
        _ => earlier.value.flag() == Some(true) && later.value.flag() == Some(false),
    }
}
