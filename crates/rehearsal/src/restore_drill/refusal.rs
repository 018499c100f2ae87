//! Notices that a server will not serve the restored store. It may stay up and try again for ever, so its log decides.

use super::facts::NotRestored;
use crate::copy::read_part;
use std::time::Duration;
use vaultquake_cluster::backend::Cluster;
use vaultquake_cluster::bootstrap::BootstrapError;
use vaultquake_model::error::Result;

const LOOK_EVERY: Duration = Duration::from_secs(1);
/// What servers log when they give up on a store.
const GIVES_UP: [&str; 2] = ["post-unseal setup failed", "error restoring leases"];
/// What the barrier says of a value that it did not write.
const OF_DAMAGE: [&str; 4] = [
    "message authentication failed",
    "no decryption key available",
    "version bytes mis-match",
    "invalid cipher length",
];
/// A failure without damage may pass, as when the node loses its leadership meanwhile.
const FAILURES_MAX: usize = 3;
/// Tokens and the ids of leases are at least this long.
const ID_CHARS_MIN: usize = 20;

pub(super) fn tells_of_damage(error: &str) -> bool {
    OF_DAMAGE.iter().any(|words| error.contains(words))
}

/// Does the work until the first node gives up. Its reason then is the error, also of work that failed before it was noticed.
pub(super) async fn unless_refused<T>(
    cluster: &dyn Cluster,
    work: impl Future<Output = Result<T>>,
) -> Result<T> {
    let log = cluster.nodes().first().and_then(|node| cluster.files(&node.id).log);
    let refused = || {
        let line = refusal_in(&read_part(log.as_deref()?, 0, None).ok()?)?;
        Some(format!("the server logged `{line}`").into())
    };
    tokio::pin!(work);
    loop {
        tokio::select! {
            done = &mut work => return done.map_err(|error| match error.find() {
                Some(BootstrapError::WrongKeys(_)) => error,
                _ => refused().unwrap_or(error),
            }),
            () = tokio::time::sleep(LOOK_EVERY) => if let Some(error) = refused() {
                return Err(error);
            },
        }
    }
}

/// The line with which the server gives up. Vault logs the cause of some failures on an earlier line, which is added.
fn refusal_in(log: &str) -> Option<String> {
    let (mut damage, mut failures) = (None, 0);
    for line in log.lines().filter(|line| !line.contains("context canceled")) {
        let Some(start) = GIVES_UP.iter().find_map(|words| line.find(words)) else {
            if line.contains("post-unseal setup") {
                damage = None;
            } else if tells_of_damage(line) {
                damage = Some(line.split_once("] ").map_or(line, |(_, message)| message.trim()));
            }
            continue;
        };
        let line = &line[start..];
        failures += 1;
        match damage {
            Some(cause) if !tells_of_damage(line) => return Some(format!("{cause}; {line}")),
            _ if tells_of_damage(line) || failures >= FAILURES_MAX => return Some(line.to_owned()),
            _ => {}
        }
    }
    None
}

pub(super) fn classify(error: &str) -> NotRestored {
    let words = error.split_inclusive(|c: char| !c.is_ascii_alphanumeric()).map(|word| {
        let end = word.trim_start_matches(|c: char| c.is_ascii_alphanumeric());
        if word.len() - end.len() < ID_CHARS_MIN { word.to_owned() } else { format!("…{end}") }
    });
    let is_damaged = tells_of_damage(error) && GIVES_UP.iter().any(|words| error.contains(words));
    NotRestored { is_damaged, why: words.collect() }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FAILED: &str = "[ERROR] core: post-unseal setup failed: error=";

    #[test]
    fn damage_ends_the_restore_at_once_and_other_failures_when_they_repeat() {
        assert!(refusal_in(&format!("{FAILED}\"cipher: message authentication failed\"\n")).is_some());
        assert_eq!(refusal_in(&format!("{FAILED}\"no audit device\"\n").repeat(2)), None);
        assert!(refusal_in(&format!("{FAILED}\"no audit device\"\n").repeat(3)).is_some());
        // Every restore logs this, because the node still has its first key.
        assert_eq!(
            refusal_in("core: failed to reload root key: cipher: message authentication failed"),
            None
        );
    }

    #[test]
    fn an_earlier_line_is_the_cause_only_within_the_same_unseal() {
        let cause = "[ERROR] core: failed to read mount table: message authentication failed\n";
        let (starts, fails) =
            ("[INFO] core: post-unseal setup starting\n", format!("{FAILED}\"no table\"\n"));
        assert!(classify(&refusal_in(&format!("{starts}{cause}{fails}")).unwrap()).is_damaged);
        assert_eq!(refusal_in(&format!("{cause}{starts}{fails}")), None);
    }

    #[test]
    fn a_reason_names_no_lease() {
        let lease =
            "error restoring leases: auth/approle/login/h0123456789abcdef0123: message authentication failed";
        let why = "error restoring leases: auth/approle/login/…: message authentication failed".to_owned();
        assert_eq!(classify(lease), NotRestored { is_damaged: true, why });
        assert!(!classify("n1 ended with exit code 1").is_damaged);
    }
}
