//! Notices that a server will not serve the restored store. It may stay up and try again for ever, so its log
//! decides.

use super::facts::NotRestored;
use std::time::Duration;
use vaultquake_cluster::backend::Cluster;
use vaultquake_cluster::bootstrap::BootstrapError;
use vaultquake_cluster::bootstrap::restore::first_end;
use vaultquake_cluster::server_log::read_part;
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
/// With these, a server may give up or crash on a sound store.
const OF_THE_MACHINE: [&str; 7] = [
    "no space left on device",
    "disk quota exceeded",
    "input/output error",
    "out of memory",
    "cannot allocate memory",
    "too many open files",
    "address already in use",
];
/// A failure without damage may pass, as when the node loses its leadership meanwhile.
const FAILURES_MAX: usize = 3;
/// Tokens and the ids of leases are at least this long.
const ID_CHARS_MIN: usize = 20;

pub(super) fn tells_of_damage(error: &str) -> bool {
    OF_DAMAGE.iter().any(|phrase| error.contains(phrase))
}

pub(crate) fn gives_up(error: &str) -> bool {
    GIVES_UP.iter().any(|phrase| error.contains(phrase))
}

pub(crate) fn machine_error(log: &str) -> Option<&'static str> {
    OF_THE_MACHINE.into_iter().find(|phrase| log.contains(phrase))
}

/// The message of the panic with which a node has ended.
pub(super) fn panic_in(error: &str) -> Option<&str> {
    if gives_up(error) {
        return None;
    }
    error[error.find("panic: ")?..].split(" | ").next()
}

/// Does the work until the first node gives up. Its reason then is the error, also of work that failed before
/// it was noticed.
pub(crate) async fn unless_refused<T>(
    cluster: &dyn Cluster,
    work: impl Future<Output = Result<T>>,
) -> Result<T> {
    let logs =
        || cluster.nodes().iter().filter_map(|node| read_part(&cluster.files(&node.id).log?, 0, None).ok());
    let refused = || Some(format!("the server logged `{}`", refusal_in(&logs().next()?)?).into());
    tokio::pin!(work);
    let error = loop {
        tokio::select! {
            done = &mut work => match done {
                Err(error) if !matches!(error.find(), Some(BootstrapError::WrongKeys(_))) => break error,
                done => return done,
            },
            () = tokio::time::sleep(LOOK_EVERY) => if let Some(error) = refused() {
                break error;
            },
        }
    };
    // A request fails before the crash behind it is noticed.
    let error = tokio::time::timeout(LOOK_EVERY, first_end(cluster)).await.map_or(error, Into::into);
    Err(match logs().find_map(|log| machine_error(&log)) {
        Some(trouble) => format!("this machine let a server down, which logged `{trouble}`").into(),
        None => refused().unwrap_or(error),
    })
}

/// The line with which the server gives up. Vault logs the cause of some failures on an earlier line, which
/// is added.
fn refusal_in(log: &str) -> Option<String> {
    let mut damage = None;
    let mut failures = 0;
    for line in log.lines().filter(|line| !line.contains("context canceled")) {
        let Some(start) = GIVES_UP.iter().find_map(|phrase| line.find(phrase)) else {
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

pub(crate) fn classify(error: &str) -> NotRestored {
    let words = error.split_inclusive(|c: char| !c.is_ascii_alphanumeric()).map(|word| {
        let end = word.trim_start_matches(|c: char| c.is_ascii_alphanumeric());
        if word.len() - end.len() < ID_CHARS_MIN { word.to_owned() } else { format!("…{end}") }
    });
    let is_damaged = tells_of_damage(error) && gives_up(error);
    NotRestored { is_damaged, reason: words.collect() }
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
        let starts = "[INFO] core: post-unseal setup starting\n";
        let fails = format!("{FAILED}\"no table\"\n");
        assert!(classify(&refusal_in(&format!("{starts}{cause}{fails}")).unwrap()).is_damaged);
        assert_eq!(refusal_in(&format!("{cause}{starts}{fails}")), None);
    }

    #[test]
    fn a_panic_is_told_from_any_other_end() {
        assert_eq!(panic_in("n1: exit code 2: panic: nil pointer | goroutine 7"), Some("panic: nil pointer"));
        assert_eq!(panic_in("n1: signal 9: core: vault is unsealed"), None);
    }

    #[test]
    fn a_reason_names_no_lease() {
        let lease =
            "error restoring leases: auth/approle/login/h0123456789abcdef0123: message authentication failed";
        let reason = "error restoring leases: auth/approle/login/…: message authentication failed".to_owned();
        assert_eq!(classify(lease), NotRestored { is_damaged: true, reason });
        assert!(!classify("n1 ended with exit code 1").is_damaged);
    }
}
