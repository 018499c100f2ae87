//! Finds the line in the servers' logs that most likely names why a step failed.

use vaultquake_cluster::server_log::without_credentials;

/// What a node logs each time that it is elected and cannot serve.
const CANNOT_LEAD: &str = "post-unseal setup failed";
/// These name the cause at any log level. The most telling comes first.
const TELLING: [&str; 5] = [
    "failed to create audit entry",
    "failed to create mount entry",
    CANNOT_LEAD,
    "panic: ",
    "failed to decrypt",
];
/// Other lines are never quoted, because an entrypoint can print anything.
const ERRORS: [&[&str]; 2] = [
    &[
        "error ",
        "error:",
        "not permitted",
        "permission denied",
        "no such file",
        "not found",
        "read-only file",
        "oomkilled",
    ],
    &["[error]"],
];
/// Any cluster logs these while a node is away.
const OF_A_RESTART: [&str; 9] = [
    "[info]",
    "[warn]",
    "[debug]",
    "[trace]",
    "storage.raft:",
    "raft challenge",
    "failed to retry join",
    "forward",
    "is sealed",
];
const CHARACTERS_MAX: usize = 300;

pub fn cause(logs: &str) -> Option<String> {
    let lines: Vec<_> = logs.lines().map(|line| (line, line.to_lowercase())).collect();
    let last = |words: &[&str], ignored: &[&str]| {
        lines.iter().rfind(|(_, lower)| {
            let has_any = |words: &[&str]| words.iter().any(|word| lower.contains(word));
            // An audit device may write to the same output.
            has_any(words) && !has_any(ignored) && !lower.contains("\"request\":")
        })
    };
    let telling = TELLING.iter().find_map(|word| last(&[word], &[]));
    let found = telling.or_else(|| ERRORS.iter().find_map(|words| last(words, &OF_A_RESTART)))?;
    Some(quotable(found.0))
}

/// Whether the leader has failed so often that waiting is of no use.
pub fn cannot_lead(logs: &str) -> bool {
    logs.matches(CANNOT_LEAD).count() >= 3
}

/// Whether the isolation of the copy may be the cause.
pub fn is_of_network(cause: &str) -> bool {
    ["dial tcp", "no such host", "network is unreachable", "server misbehaving"]
        .iter()
        .any(|it| cause.contains(it))
}

/// One short line without credentials.
pub fn quotable(line: &str) -> String {
    let words: Vec<_> = line.split_whitespace().collect();
    without_credentials(&words.join(" ")).replace('`', "'").chars().take(CHARACTERS_MAX).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_cause_is_preferred_to_its_effects_and_nothing_else_is_quoted() {
        let noise =
            "a | 10:00 [ERROR] storage.raft: failed to heartbeat to: error=refused\n+ export KEY=hunter2\n";
        assert_eq!(cause(noise), None);
        let failed = "b | [ERROR] core: post-unseal setup failed: token=hunter2\n";
        let logs = format!("{failed}b | [ERROR] core: later\n{noise}");
        assert_eq!(cause(&logs).unwrap(), "b | [ERROR] core: post-unseal setup failed: token=…");
        assert!(!cannot_lead(&logs) && cannot_lead(&failed.repeat(3)));
    }
}
