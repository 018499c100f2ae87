//! The output of `consul kv export`, which may also hold the keys of other programs.

use super::{Entries, SEAL_CONFIG};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::Deserialize;
use std::io::Read;
use vaultquake_model::bail;
use vaultquake_model::error::Result;

#[derive(Deserialize)]
struct Pair {
    key: String,
    value: String,
}

pub(super) fn read(text: impl Read) -> Result<Entries> {
    // The parser's own message may quote a value.
    let pairs: Vec<Pair> = serde_json::from_reader(text).map_err(|error| {
        format!(
            "line {}: it is cut off, or not the output of `consul kv export`; export it again",
            error.line()
        )
    })?;
    let prefixes = || pairs.iter().filter_map(|pair| pair.key.strip_suffix(SEAL_CONFIG));
    let Some(prefix) = prefixes().min_by_key(|prefix| prefix.len()) else { return Ok(Entries::new()) };
    if prefixes().any(|other| !other.starts_with(prefix)) {
        bail!("it holds the stores of several clusters; export one, as with `consul kv export {prefix}`");
    }
    let prefix = prefix.to_owned();
    let mut entries = Entries::new();
    for (number, Pair { key, value }) in (1..).zip(pairs) {
        // Consul's UI stores a folder as an empty key.
        let is_folder = key.ends_with('/') && value.is_empty();
        if is_folder {
            continue;
        }
        let Some(key) = key.strip_prefix(&prefix) else { continue };
        let value =
            STANDARD.decode(value).map_err(|_| format!("value {number} is damaged; export it again"))?;
        entries.insert(key.to_owned(), value);
    }
    Ok(entries)
}
