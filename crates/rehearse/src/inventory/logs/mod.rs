//! Groups the warnings and errors in a server's log, and names the causes that are known.

mod known_messages;
mod parse_line;

use parse_line::{LogLine, general, general_logger, parsed};
use std::collections::BTreeMap;
use vaultquake_cluster::server_log::without_credentials;
use vaultquake_model::rehearsal::{CopyStage, EgressAttempt, LogGroup, LogLevel};

const EXAMPLE_CHARS_MAX: usize = 500;
/// A server that logs more kinds of messages says nothing new with them.
const GROUPS_MAX: usize = 500;

/// The warnings and errors of a log, the most serious first.
pub fn group(text: &str) -> Vec<LogGroup> {
    let mut groups: BTreeMap<(LogLevel, String, String), LogGroup> = BTreeMap::new();
    for entry in entries(text) {
        let (level, logger, raw_message) = match parsed(&entry) {
            Some(LogLine { level, logger, message: raw_message }) => (level, logger, raw_message),
            None if is_last_word(&entry) => (LogLevel::Fatal, "", entry.as_str()),
            None => continue,
        };
        let logger = general_logger(logger);
        let message = without_credentials(&general(raw_message));
        let key = (level, logger, message);
        if let Some(group) = groups.get_mut(&key) {
            group.times += 1;
        } else if groups.len() < GROUPS_MAX {
            let (level, logger, message) = key.clone();
            let named =
                if logger.is_empty() { raw_message.to_owned() } else { format!("{logger}: {raw_message}") };
            let cause = known_messages::known(&named);
            let example = shortened(&without_credentials(&named));
            groups.insert(key, LogGroup { level, logger, message, times: 1, example, cause });
        }
    }
    let mut groups: Vec<LogGroup> = groups.into_values().collect();
    groups.sort_by_key(|group| std::cmp::Reverse((group.level, group.times)));
    groups
}

/// What a server tried to reach outside the sandbox, according to its log. Calls between the nodes do not
/// count.
pub fn attempts(stage: CopyStage, text: &str) -> Vec<EgressAttempt> {
    let mut found: BTreeMap<(&str, String), u64> = BTreeMap::new();
    for entry in entries(text) {
        let Some(LogLine { logger, message: raw_message, .. }) = parsed(&entry) else { continue };
        let is_outside = ["expiration", "secrets", "auth", "audit", "rollback", "rotation", "identity"]
            .iter()
            .any(|part| logger.starts_with(part));
        if !is_outside || !names_a_connection(raw_message) {
            continue;
        }
        let (what, by) = if let Some(lease) = field(raw_message, "lease_id") {
            // The last part is the id of one lease.
            ("revoke an expired lease", lease.rsplit_once('/').map_or(lease, |(role, _)| role).to_owned())
        } else if raw_message.contains("unable to rotate credentials") {
            ("rotate a static password", general_logger(logger))
        } else {
            ("connect to another machine", general_logger(logger))
        };
        *found.entry((what, by)).or_default() += 1;
    }
    found
        .into_iter()
        .map(|((what, by), times)| EgressAttempt { stage, what: what.into(), by, times })
        .collect()
}

/// The error of a connection that could not be made.
fn names_a_connection(raw_message: &str) -> bool {
    ["dial ", "lookup ", "no such host", "network is unreachable", "connection refused", "no route to host"]
        .iter()
        .any(|part| raw_message.contains(part))
}

fn field<'l>(raw_message: &'l str, name: &str) -> Option<&'l str> {
    let (_, rest) = raw_message.split_once(&format!("{name}="))?;
    rest.split(' ').next().filter(|value| !value.is_empty())
}

/// Lines with their continuations: `  error=`, then lines that begin with `  | `.
fn entries(text: &str) -> impl Iterator<Item = String> {
    let mut lines = text.lines().peekable();
    std::iter::from_fn(move || {
        let line = lines.next()?.trim_end();
        let mut entry = parse_line::from_json(line).unwrap_or_else(|| line.to_owned());
        while let Some(more) = lines.next_if(|line| line.starts_with("  ")) {
            if entry.len() < 4 * EXAMPLE_CHARS_MAX {
                entry.push(' ');
                entry.push_str(more.strip_prefix("  |").unwrap_or(more).trim());
            }
        }
        Some(entry)
    })
}

/// What a server prints when it refuses to start or crashes.
fn is_last_word(line: &str) -> bool {
    let begins = |word: &str| line.get(..word.len()).is_some_and(|start| start.eq_ignore_ascii_case(word));
    begins("error") || begins("panic: ") || begins("fatal error: ") || begins("unknown ")
}

fn shortened(text: &str) -> String {
    match text.char_indices().nth(EXAMPLE_CHARS_MAX) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::rehearsal::CauseEffect;

    const LOG: &str = "==> OpenBao server started! Log data will stream in below:\n2026-12-20T00:41:09.120Z [INFO]  core: \
         post-unseal setup starting\n2026-12-20T00:41:09.121Z [ERROR] core: failed to create mount entry: \
         path=aws/ error=\"plugin not found in the catalog: aws\"\n2026-12-20T00:41:09.122Z [WARN]  core: \
         skipping plugin-based mount entry: path=aws/\n2026-12-20T00:41:09.123Z [ERROR] core: failed to \
         create mount entry: path=team/aws/ error=\"plugin not found in the catalog: \
         aws\"\n2026-12-20T00:41:10.000Z [ERROR] expiration: failed to revoke lease: \
         lease_id=database/creds/app/8sYk2 error=\n  | failed to revoke entry: dial tcp 10.0.0.5:5432: \
         connect: network is unreachable\n  | \n2026-12-20T00:41:11.000Z [ERROR] expiration: failed to \
         revoke lease: lease_id=database/creds/app/9xQz1 error=\"lookup db: no such \
         host\"\n2026-12-20T00:41:12.000Z [ERROR] storage.raft: failed to heartbeat to: peer=127.0.0.1:8201 \
         error=\"dial tcp 127.0.0.1:8201: connect: connection refused\"\n";

    #[test]
    fn a_log_in_json_says_the_same() {
        let json = r#"{"@level":"error","@message":"failed","@module":"core","@timestamp":"2026-01-01T00:00:00Z","error":"no entry","path":"kv/"}"#;
        let text = r#"2026-01-01T00:00:00Z [ERROR] core: failed: error="no entry" path=kv/"#;
        assert_eq!(group(json)[0], group(text)[0]);
    }

    #[test]
    fn an_error_on_lines_of_its_own_belongs_to_its_message() {
        let log = "2026-12-20T23:37:38.436Z [ERROR] core: failed to create mount entry: path=eth/\n  \
                   error=\n  | invalid backend version: 2 errors occurred:\n  | \\t* checksums did not \
                   match\n  | \n  \n2026-12-20T23:37:38.436Z [WARN]  core: skipping plugin-based mount \
                   entry: path=eth/\n";
        let groups = group(log);
        assert_eq!(groups.len(), 2);
        assert_eq!(groups[0].cause.as_ref().unwrap().id, "plugin-changed");
        assert!(groups[0].example.contains("path=eth/ error= "), "{}", groups[0].example);
    }

    #[test]
    fn equal_messages_are_one_group_with_its_cause() {
        let groups = group(LOG);
        let missing = groups.iter().find(|group| group.message.contains("create mount")).unwrap();
        assert_eq!((missing.times, missing.level), (2, LogLevel::Error));
        assert_eq!(missing.cause.as_ref().unwrap().id, "plugin-missing");
        assert!(missing.example.contains("path=aws/"), "{}", missing.example);
        assert!(!missing.message.contains("aws/"), "{}", missing.message);
        let raft = groups.iter().find(|group| group.logger == "storage.raft").unwrap();
        assert_eq!(raft.cause.as_ref().unwrap().effect, CauseEffect::Usual);
        assert_eq!(group("2026-12-20T00:41:09.120Z [INFO]  core: error"), []);
    }

    #[test]
    fn a_server_that_does_not_start_says_why() {
        let groups = group("ERROR: disable_mlock must be configured 'true' or 'false': Mlock prevents\n");
        assert_eq!((groups.len(), groups[0].level), (1, LogLevel::Fatal));
        assert_eq!(groups[0].cause.as_ref().unwrap().id, "mlock-unset");
    }

    #[test]
    fn only_calls_to_the_outside_are_attempts() {
        let attempt = EgressAttempt {
            stage: CopyStage::Restore,
            what: "revoke an expired lease".into(),
            by: "database/creds/app".into(),
            times: 2,
        };
        assert_eq!(attempts(CopyStage::Restore, LOG), [attempt]);
    }
}
