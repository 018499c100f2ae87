//! Finds the reason in the output of a server that has ended by itself.

/// Leaves out the log, the warnings and the summary of the configuration. Empty if there is no reason.
pub fn refusal(output: &str) -> String {
    if let Some(panic) = output.lines().find(|line| line.starts_with("panic: ")) {
        return panic.to_owned();
    }
    let is_log = |line: &&str| line.starts_with("{\"@") || line.get(..11).is_some_and(is_date);
    let (log, other): (Vec<_>, Vec<_>) = output.lines().partition(is_log);
    let other = other.join("\n");
    let mut paragraphs = other.split("\n\n").map(str::trim).filter(|paragraph| !paragraph.is_empty());
    let mut words = Vec::new();
    while let Some(paragraph) = paragraphs.next() {
        if paragraph.ends_with("server configuration:") {
            paragraphs.next();
        } else if !paragraph.starts_with("WARNING") {
            words.extend(paragraph.split_whitespace());
        } else if let Some(start) =
            ["\nError", "\nerror", "\nFailed"].iter().find_map(|it| paragraph.find(it))
        {
            words.extend(paragraph[start..].split_whitespace());
        }
    }
    let logged = log.iter().rev().find_map(|line| Some(line.split_once("[ERROR] ")?.1));
    if words.is_empty() { logged.unwrap_or_default().to_owned() } else { words.join(" ") }
}

fn is_date(text: &str) -> bool {
    text.strip_suffix('T').is_some_and(|date| date.parse::<jiff::civil::Date>().is_ok())
}

#[cfg(test)]
mod tests {
    use super::refusal;

    #[test]
    fn only_the_reason_is_left() {
        let log = "2026-01-02T03:04:05.678Z [ERROR] core: bad\n";
        let summary = "==> Vault server configuration:\n\n  Api Address: a\n  Storage: raft\n\n";
        assert_eq!(refusal(&format!("{log}{summary}Failed to\n\tjoin\n{log}")), "Failed to join");
        assert_eq!(refusal("WARNING! one\ntwo\nError three"), "Error three");
        assert_eq!(refusal(log), "core: bad");
        assert_eq!(refusal("panic: zero\n\ngoroutine 1"), "panic: zero");
    }
}
