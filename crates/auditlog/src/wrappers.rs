//! What collectors and exports do to an entry, whatever their format: they quote it, or move its time into
//! their own record.

use jiff::Timestamp;

/// Where records of Elastic, Splunk, Google Cloud, CloudWatch, Loki and Fluent Bit have the time.
const TIME_KEYS: [&str; 5] = ["\"@timestamp\":", "\"timestamp\":", "\"_time\":", "\"time\":", "\"date\":"];
/// How far from an entry its record's time is looked for.
const NEAR_BYTES: usize = 4 << 10;

/// If the text begins with an object inside a string of JSON, logfmt or CSV: the rest of that string, and its
/// quoted length. `None` also if the string does not end.
pub(crate) fn unquote(text: &str) -> Option<(String, usize)> {
    let is_csv = text.starts_with("{\"\"");
    if !is_csv && !text.starts_with("{\\") {
        return None;
    }
    let bytes = text.as_bytes();
    let mut end = 0;
    loop {
        end += memchr::memchr2(b'"', b'\\', bytes.get(end..)?)?;
        match (bytes[end], is_csv) {
            (b'"', true) if bytes.get(end + 1) == Some(&b'"') => end += 2,
            (b'"', _) => break,
            (_, true) => end += 1,
            (_, false) => end += 2,
        }
    }
    let plain = if is_csv {
        text[..end].replace("\"\"", "\"")
    } else {
        serde_json::from_str(&format!("\"{}\"", &text[..end])).ok()?
    };
    Some((plain, end + 1))
}

/// RFC 3339, or the time since 1970 in seconds or in a thousandth, millionth or billionth of them.
pub(crate) fn parse_time(json: &str) -> Option<Timestamp> {
    let text = json.trim_matches('"');
    text.parse().ok().or_else(|| {
        let number: f64 = text.parse().ok()?;
        // From 2001 to 2286.
        let seconds =
            [1.0, 1e3, 1e6, 1e9].into_iter().map(|unit| number / unit).find(|it| (1e9..1e10).contains(it))?;
        Timestamp::from_microsecond((seconds * 1e6).round() as i64).ok()
    })
}

/// The time of the record that has an entry at `line[start..end]`.
pub(crate) fn time_of_record(line: &str, start: usize, end: usize) -> Option<Timestamp> {
    let value_at = |at: usize| parse_time(line[at..].split([',', '}']).next()?.trim());
    let bytes = line.as_bytes();
    let from = start.saturating_sub(NEAR_BYTES);
    let until = line.len().min(end + NEAR_BYTES);
    TIME_KEYS.into_iter().find_map(|key| {
        let before = memchr::memmem::rfind(&bytes[from..start], key.as_bytes()).map(|at| from + at);
        let later = || memchr::memmem::find(&bytes[start..until], key.as_bytes()).map(|at| start + at);
        value_at(before.or_else(later)? + key.len())
    })
}
