//! One line of a server's log: its parts, and the same line without what varies and without credentials.

use vaultquake_model::rehearsal::LogLevel;

pub struct LogLine<'l> {
    pub level: LogLevel,
    pub logger: &'l str,
    /// The rest of the line, with its fields.
    pub message: &'l str,
}

/// A warning or an error: `2026-11-22T14:16:28.500Z [ERROR] core: failed to create mount entry: path=aws/`.
pub fn parsed(line: &str) -> Option<LogLine<'_>> {
    if !line.starts_with(|first: char| first.is_ascii_digit()) {
        return None;
    }
    let (_, rest) = line.split_once(" [")?;
    let (level, message) = rest.split_once(']')?;
    let level = match level {
        "WARN" => LogLevel::Warning,
        "ERROR" => LogLevel::Error,
        _ => return None,
    };
    let message = message.trim_start();
    match message.split_once(": ") {
        Some((logger, message)) if !logger.contains([' ', '=']) => Some(LogLine { level, logger, message }),
        _ => Some(LogLine { level, logger: "", message }),
    }
}

/// A line of `log_format = "json"`, as the standard format would have it.
pub fn from_json(line: &str) -> Option<String> {
    let fields: serde_json::Map<_, _> = serde_json::from_str(line).ok()?;
    let text = |name: &str| fields.get(name)?.as_str();
    let logger = text("@module").map(|name| format!("{name}: ")).unwrap_or_default();
    let pairs = fields.iter().filter(|(name, _)| !name.starts_with('@')).map(|(name, value)| {
        match value.as_str().filter(|word| !word.contains(char::is_whitespace)) {
            Some(word) => format!(" {name}={word}"),
            None => format!(" {name}={value}"),
        }
    });
    let time = text("@timestamp")?;
    let level = text("@level")?.to_uppercase();
    let message = text("@message")?;
    Some(format!("{time} [{level}] {logger}{message}:{}", pairs.collect::<String>()))
}

/// Replaces what varies between two messages that say the same: numbers, names in quotation marks, paths,
/// addresses and ids.
pub fn general(message: &str) -> String {
    let words =
        message.split(' ').map(|word| match word.split_once('=').filter(|(field, _)| is_field(field)) {
            Some((field, value)) if varies(value) => format!("{field}=…"),
            None if varies(word) => "…".to_owned(),
            _ => word.to_owned(),
        });
    let mut text = String::with_capacity(message.len());
    for word in words {
        // Several variable words in a row are one gap.
        if word == "…" && text.ends_with('…') {
            continue;
        }
        if !text.is_empty() {
            text.push(' ');
        }
        text.push_str(&word);
    }
    text
}

fn is_field(word: &str) -> bool {
    !word.is_empty() && word.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '_' | '-' | '.' | '@'))
}

fn varies(value: &str) -> bool {
    let bare = value.trim_matches(|c: char| "\"'.,;:()[]{}".contains(c));
    let is_quoted = value.len() > bare.len() + 1 && value.contains('"');
    bare.contains(['/', '@', '\\']) || bare.contains(|c: char| c.is_ascii_digit()) || is_quoted
}

/// The logger without the accessor of its mount: `secrets.database.database_5d2a1b3c` becomes
/// `secrets.database`.
pub fn general_logger(logger: &str) -> String {
    let parts = logger.split('.').filter(|part| {
        let id = part.rsplit_once('_').map_or("", |(_, id)| id);
        !(id.len() >= 8 && id.chars().all(|c| c.is_ascii_hexdigit()))
    });
    parts.collect::<Vec<_>>().join(".")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_has_a_level_a_logger_and_a_message() {
        let line =
            "2026-11-22T14:16:28.500Z [ERROR] core: failed to create mount entry: path=aws/ error=\"no\"";
        let line = parsed(line).unwrap();
        assert_eq!((line.level, line.logger), (LogLevel::Error, "core"));
        assert_eq!(line.message, "failed to create mount entry: path=aws/ error=\"no\"");
        let nameless =
            parsed("2026-11-22T14:16:28.500Z [WARN]  unknown or unsupported field x found: y").unwrap();
        assert_eq!((nameless.logger, nameless.message), ("", "unknown or unsupported field x found: y"));
        assert!(parsed("2026-11-22T14:16:28.500Z [INFO]  core: all is well").is_none());
        assert!(parsed("  | a continued line").is_none());
    }

    #[test]
    fn messages_that_differ_in_names_and_numbers_are_the_same() {
        let of = |path: &str, port: u16| {
            general(&format!(
                "failed to create mount entry: path={path} error=\"dial tcp 10.0.0.1:{port}: refused\""
            ))
        };
        assert_eq!(of("aws/", 5432), of("team/gcp/", 1));
        assert_ne!(of("aws/", 5432), general("skipping plugin-based mount entry: path=aws/"));
        assert_eq!(
            general_logger("secrets.database.database_5d2a1b3c.postgresql"),
            "secrets.database.postgresql"
        );
    }
}
