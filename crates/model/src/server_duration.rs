//! Reads a duration as Vault and OpenBao do.

const UNITS: [(&str, f64); 7] =
    [("ns", 1e-9), ("us", 1e-6), ("µs", 1e-6), ("ms", 1e-3), ("s", 1.0), ("m", 60.0), ("h", 3600.0)];
const DAY_S: f64 = 86_400.0;

/// Servers take whole seconds, whole days as in `30d`, or the durations of Go, which have no days. An empty
/// text is zero.
pub fn server_duration_s(text: &str) -> Option<f64> {
    if text.is_empty() {
        return Some(0.0);
    }
    if let Ok(seconds) = text.parse::<i64>() {
        return Some(seconds as f64);
    }
    if let Some(days) = text.strip_suffix('d') {
        return Some(days.parse::<i64>().ok()? as f64 * DAY_S);
    }
    match text.strip_prefix('-') {
        Some(rest) => Some(-unsigned_go_duration_s(rest)?),
        None => unsigned_go_duration_s(text.strip_prefix('+').unwrap_or(text)),
    }
}

/// One or more numbers, each with its unit.
fn unsigned_go_duration_s(mut rest: &str) -> Option<f64> {
    let mut total = 0.0;
    loop {
        let (number, after) = rest.split_at(rest.find(|c: char| !c.is_ascii_digit() && c != '.')?);
        let (unit, scale) = UNITS.into_iter().find(|(unit, _)| after.starts_with(unit))?;
        total += number.parse::<f64>().ok()? * scale;
        rest = &after[unit.len()..];
        if rest.is_empty() {
            return Some(total);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn seconds_days_and_the_units_of_go_are_read_but_no_mixture() {
        for (text, seconds) in
            [("90", 90.0), ("2d", 172_800.0), ("1.5h", 5_400.0), ("500ms", 0.5), ("-5s", -5.0)]
        {
            assert_eq!(server_duration_s(text), Some(seconds), "{text}");
        }
        for text in ["1d12h", "1.5d", "1y", "10 m", "1h30", "-", "often"] {
            assert_eq!(server_duration_s(text), None, "{text}");
        }
    }

    proptest::proptest! {
        #[test]
        fn durations_are_read_as_go_writes_them(hours in 0..999u32, minutes in 0..60u32, rest in 0..60u32) {
            let expected = f64::from(hours * 3600 + minutes * 60 + rest);
            assert_eq!(server_duration_s(&format!("{hours}h{minutes}m{rest}s")), Some(expected));
        }

        #[test]
        fn no_text_causes_a_panic(text in "[-+.0-9a-zµ ]{0,12}") {
            server_duration_s(&text);
        }
    }
}
