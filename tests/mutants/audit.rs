//! Copies the nodes' audit files line by line during a run, and plants a bug in the copies.

use crate::state::State;
use std::fs::{File, OpenOptions};
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

/// Changes a line.
pub type Line = fn(&str, &State) -> String;

const EVERY: Duration = Duration::from_millis(20);

/// Copies everything that is written from now on, until the runtime ends.
pub fn copy(from: &Path, to: &Path, line: Line, ctx: Arc<State>) -> io::Result<()> {
    let mut from = File::open(from)?;
    from.seek(SeekFrom::End(0))?;
    // The copy contains the same confidential data as the audit files.
    let mut to = OpenOptions::new().create(true).append(true).mode(0o600).open(to)?;
    tokio::spawn(async move {
        let mut rest = Vec::new();
        while pass_on(&mut from, &mut rest, &mut to, line, &ctx).is_ok() {
            tokio::time::sleep(EVERY).await;
        }
    });
    Ok(())
}

/// Copies complete lines; `rest` keeps the start of the next one.
fn pass_on(from: &mut File, rest: &mut Vec<u8>, to: &mut File, line: Line, ctx: &State) -> io::Result<()> {
    from.read_to_end(rest)?;
    let whole = rest.iter().rposition(|&byte| byte == b'\n').map_or(0, |last| last + 1);
    let lines: Vec<u8> = rest.drain(..whole).collect();
    let changed: String = String::from_utf8_lossy(&lines).lines().map(|text| line(text, ctx)).collect();
    to.write_all(changed.as_bytes())
}

pub fn one_dropped(text: &str, ctx: &State) -> String {
    let is_hit = ctx.is_armed() && text.contains("/data/tenants/") && ctx.one_in(10);
    if is_hit { String::new() } else { format!("{text}\n") }
}

/// Adds the plaintext value to the entry.
pub fn value_in_plain(text: &str, ctx: &State) -> String {
    match ctx.last_value() {
        Some(value) if ctx.one_in(20) => format!("{{\"type\":\"debug\",\"value\":\"{value}\"}}\n{text}\n"),
        _ => format!("{text}\n"),
    }
}

/// The entry was written again after a failure.
pub fn each_twice(text: &str, _: &State) -> String {
    format!("{text}\n{text}\n")
}
