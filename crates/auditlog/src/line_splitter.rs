//! Splits text into lines in bounded memory.

use std::io::{self, BufRead};
use std::ops::ControlFlow;

/// Enough for the response to a list of 200,000 keys.
pub(crate) const LINE_MAX: usize = 16 << 20;

/// Calls `each` with every line that is not empty and its number. The line is none as soon as it is too long.
///
/// NUL ends a line too: `copytruncate` and crashes leave runs of it, of any length, between entries.
pub(crate) fn split(
    mut text: impl BufRead,
    mut each: impl FnMut(Option<&str>, u64) -> ControlFlow<()>,
) -> io::Result<()> {
    let mut line = Vec::new();
    let mut is_too_long = false;
    let mut number = 1;
    loop {
        let buffer = text.fill_buf()?;
        let is_last = buffer.is_empty();
        let end = memchr::memchr2(b'\n', 0, buffer).unwrap_or(buffer.len());
        let gap = buffer[end..].iter().take_while(|byte| matches!(byte, b'\n' | 0)).count();
        if !is_too_long && line.len() + end > LINE_MAX {
            is_too_long = true;
            line.clear();
            if each(None, number).is_break() {
                return Ok(());
            }
        }
        if !is_too_long {
            line.extend_from_slice(&buffer[..end]);
        }
        let newlines = memchr::memchr_iter(b'\n', &buffer[end..end + gap]).count();
        text.consume(end + gap);
        if gap > 0 || is_last {
            // The strict conversion is several times as fast as the lossy one.
            let flow = match str::from_utf8(&line) {
                Ok("") => ControlFlow::Continue(()),
                Ok(line) => each(Some(line), number),
                Err(_) => each(Some(&String::from_utf8_lossy(&line)), number),
            };
            if flow.is_break() || is_last {
                return Ok(());
            }
            line.clear();
            is_too_long = false;
            number += newlines as u64;
        }
    }
}
