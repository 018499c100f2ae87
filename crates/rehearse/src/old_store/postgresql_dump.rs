//! The rows of the server's table in the plain output of `pg_dump`. The table is known by its columns.

use super::Entries;
use std::io::BufRead;
use vaultquake_model::bail;
use vaultquake_model::error::Result;

const COLUMNS: &str = " (parent_path, path, key, value) FROM stdin;";

pub(super) fn read(text: impl BufRead) -> Result<Entries> {
    let mut entries = Entries::new();
    let mut is_in_table = false;
    let mut has_store = false;
    for (number, line) in (1_u64..).zip(text.split(b'\n')) {
        let line = line?;
        let line = String::from_utf8_lossy(line.strip_suffix(b"\r").unwrap_or(&line));
        if !is_in_table {
            is_in_table = line.starts_with("COPY ") && line.replace('"', "").ends_with(COLUMNS);
        } else if line == "\\." {
            is_in_table = false;
            has_store = !entries.is_empty();
        } else if has_store {
            bail!("line {number}: a second table holds a store; dump one with `pg_dump --table NAME`");
        } else {
            let (key, value) = row(&line).ok_or_else(|| {
                format!(
                    "line {number} is cut off, or its value is not in hex; dump it again in the plain format"
                )
            })?;
            entries.insert(key, value);
        }
    }
    if is_in_table {
        bail!("it ends within the table; dump it again");
    }
    Ok(entries)
}

fn row(line: &str) -> Option<(String, Vec<u8>)> {
    let [_, path, key, value] = line.split('\t').collect::<Vec<_>>()[..] else { return None };
    let digits = if value == "\\N" { "" } else { value.strip_prefix("\\\\x")? };
    Some((unescaped(path.strip_prefix('/')?) + &unescaped(key), hex::decode(digits).ok()?))
}

fn unescaped(field: &str) -> String {
    const ESCAPES: [(&str, &str); 6] =
        [("\\b", "\x08"), ("\\f", "\x0c"), ("\\n", "\n"), ("\\r", "\r"), ("\\t", "\t"), ("\\v", "\x0b")];
    let plain = |part: &str| ESCAPES.iter().fold(part.to_owned(), |text, (from, to)| text.replace(from, to));
    field.split("\\\\").map(plain).collect::<Vec<_>>().join("\\")
}
