//! Has the restored server decrypt every entry of the snapshot, through `sys/raw`.
//!
//! The keys come from the file, not from the server's lists. So an entry that the restore dropped is noticed
//! too. Values are discarded as they arrive.

use super::facts::{ReadBack, Unread, UnreadEntries};
use super::mount_names::split_namespace;
use super::refusal::tells_of_damage;
use crate::backups::{Contents, folder_of, for_each_entry};
use crate::replay::Server;
use crate::replay::compared_server::AT_ONCE;
use crate::replay::progress::Counter;
use crate::replay::request::{Operation, Request};
use crate::replay::response::{Outcome, Response};
use futures_util::{StreamExt, stream};
use serde_json::json;
use std::cell::Cell;
use std::fs::File;
use std::ops::ControlFlow;
use std::path::Path;
use vaultquake_cluster::bootstrap::Progress;
use vaultquake_cluster::machine::blocking;
use vaultquake_model::error::{Context, Result};

const QUEUED_MAX: usize = 1024;
const LISTED_MAX: usize = 10_000;
/// After so many requests in a row without a response, the other entries are not asked for.
const SILENT_MAX: usize = 2 * AT_ONCE;
/// The barrier does not encrypt these, or `sys/raw` does not return them.
const OF_THE_SEAL: [&str; 12] = [
    "core/keyring",
    "core/hsm/barrier-unseal-keys",
    "core/hsm/iv",
    "core/seal-config",
    "core/seal-gen-info",
    "core/recovery-config",
    "core/recovery-key",
    "core/recovery-keys-backup",
    "core/cluster/local/info",
    "core/cluster/local/name",
    "core/lock",
    "core/initialize-lock",
];
/// A new leader deletes the addresses of earlier leaders, and the keys that standbys needed after a rotation.
const OF_EARLIER_LEADERS: [&str; 2] = ["core/leader/", "core/upgrade/"];
/// What OpenBao's `sys/raw` says of any value that fails authentication, also outside namespaces.
const SEALED: &str = "namespace is sealed";

struct Entry {
    /// From 1.
    position: u64,
    key: String,
    is_utf8: bool,
    /// It begins with the number of a key of the barrier, which is small.
    looks_encrypted: bool,
}

#[derive(Debug, PartialEq)]
enum Finding {
    Readable,
    OfTheSeal,
    Not(Unread),
}

/// Also returns the whole keys of the first entries that were not read, one a line.
pub(super) async fn read_all(
    server: &Server,
    snapshot: &Path,
    contents: &Contents,
    progress: &dyn Progress,
) -> Result<(ReadBack, String)> {
    let file = File::open(snapshot).context("cannot open the snapshot again")?;
    let (sender, mut receiver) = tokio::sync::mpsc::channel(QUEUED_MAX);
    let listing = blocking(move || {
        let mut position = 0;
        for_each_entry(file, |key, value| {
            position += 1;
            let is_utf8 = str::from_utf8(key).is_ok();
            let key = String::from_utf8_lossy(key).into_owned();
            let entry = Entry { position, key, is_utf8, looks_encrypted: value.first() == Some(&0) };
            if sender.blocking_send(entry).is_ok() {
                ControlFlow::Continue(())
            } else {
                ControlFlow::Break(())
            }
        })
    });
    let silent = Cell::new(0);
    let reading = async {
        let counter = Counter::new("decrypt every entry", contents.entries() as usize, progress);
        let entries = stream::poll_fn(|context| receiver.poll_recv(context));
        let mut findings = entries
            .map(async |entry| (read_entry(server, &entry, contents, &silent).await, entry))
            .buffered(AT_ONCE);
        let mut read = ReadBack::default();
        let mut keys = Vec::new();
        while let Some((finding, entry)) = findings.next().await {
            counter.add(1);
            if let Finding::Not(reason) = &finding
                && keys.len() < LISTED_MAX
            {
                keys.push(format!("{}\t{reason:?}\t{}\n", entry.position, entry.key.escape_debug()));
            }
            count(&mut read, finding, &entry);
        }
        (read, keys.concat())
    };
    let (listed, read) = tokio::join!(listing, reading);
    listed.context("cannot read the snapshot again")?;
    Ok(read)
}

async fn read_entry(server: &Server, entry: &Entry, contents: &Contents, silent: &Cell<usize>) -> Finding {
    if !entry.is_utf8 || !is_clean(&entry.key) {
        return Finding::Not(Unread::NoUrl);
    }
    if silent.get() >= SILENT_MAX {
        return Finding::Not(Unread::NoResponse);
    }
    // Otherwise the server tries to decompress a value that happens to begin with a certain letter.
    let request =
        Request::new(Operation::Read, format!("sys/raw/{}", entry.key), json!({ "compressed": false }));
    let response = match server.as_root_once(&request).await {
        Some(response) if response.succeeded() || response.error().contains(SEALED) => Some(response),
        // A sealed namespace responds like a server that is not ready yet.
        Some(response) if contents.sealed_namespaces.contains(split_namespace(&entry.key).0) => {
            Some(response)
        }
        _ => server.as_root(&request).await,
    };
    silent.set(if response.is_some() { 0 } else { silent.get() + 1 });
    response.map_or(Finding::Not(Unread::NoResponse), |response| interpret(entry, &response, contents))
}

/// The server would clean any other path, and return another entry. It keeps a final slash, which counters of
/// Vault 2.0 have.
fn is_clean(key: &str) -> bool {
    key.strip_suffix('/').unwrap_or(key).split('/').all(|part| !matches!(part, "" | "." | ".."))
}

fn interpret(entry: &Entry, response: &Response, contents: &Contents) -> Finding {
    let (namespace, key) = split_namespace(&entry.key);
    let is_own = key.starts_with("core/");
    let is_sealed = response.error().contains(SEALED);
    // The store does not show which namespaces are below a sealed one.
    let may_be_sealed = !namespace.is_empty() && !contents.sealed_namespaces.is_empty();
    Finding::Not(match response.outcome() {
        Outcome::Success => return Finding::Readable,
        _ if OF_THE_SEAL.contains(&key) => return Finding::OfTheSeal,
        _ if contents.sealed_namespaces.contains(namespace) => Unread::OwnSeal,
        Outcome::Absent if OF_EARLIER_LEADERS.iter().any(|it| key.starts_with(it)) => {
            return Finding::OfTheSeal;
        }
        Outcome::Absent => Unread::Gone,
        _ if is_sealed && may_be_sealed => Unread::OwnSeal,
        _ if is_sealed => Unread::Damaged,
        // Another version may keep more of its own data in plaintext.
        _ if tells_of_damage(&response.error()) && (entry.looks_encrypted || !is_own) => Unread::Damaged,
        _ => Unread::Refused { status: response.status },
    })
}

fn count(read: &mut ReadBack, finding: Finding, entry: &Entry) {
    match finding {
        Finding::Readable => read.readable += 1,
        Finding::OfTheSeal => read.of_the_seal += 1,
        Finding::Not(reason) => {
            let folder = folder_of(&entry.key);
            let first = || {
                let is_own = split_namespace(folder).1 == "core/";
                let first_key = if is_own { entry.key.clone() } else { format!("{folder}…") };
                UnreadEntries { count: 0, first_key, first_position: entry.position }
            };
            read.unread.entry((reason, folder.to_owned())).or_insert_with(first).count += 1;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FLIPPED: &str = "decryption failed: cipher: message authentication failed";

    fn entry(key: &str, looks_encrypted: bool) -> Entry {
        Entry { position: 7, key: key.to_owned(), is_utf8: true, looks_encrypted }
    }

    #[test]
    fn only_a_decrypted_entry_is_readable_and_only_a_failed_decryption_is_damage() {
        let contents = Contents { sealed_namespaces: ["namespaces/s/".into()].into(), ..Contents::default() };
        let no_key = "no decryption key available for term 2065854049";
        for (key, looks_encrypted, status, error, expected) in [
            ("logical/a/x", true, 200, "", Finding::Readable),
            ("logical/a/x", true, 400, FLIPPED, Finding::Not(Unread::Damaged)),
            ("logical/a/x", false, 400, no_key, Finding::Not(Unread::Damaged)),
            ("logical/a/core/keyring", true, 400, FLIPPED, Finding::Not(Unread::Damaged)),
            ("logical/a/x", true, 503, SEALED, Finding::Not(Unread::Damaged)),
            ("namespaces/below/logical/a/x", true, 503, SEALED, Finding::Not(Unread::OwnSeal)),
            ("core/mounts", true, 400, FLIPPED, Finding::Not(Unread::Damaged)),
            ("core/seal-config", false, 400, no_key, Finding::OfTheSeal),
            ("core/new", false, 400, no_key, Finding::Not(Unread::Refused { status: 400 })),
            ("core/leader/1", true, 404, "", Finding::OfTheSeal),
            ("sys/token/id/h1", true, 404, "", Finding::Not(Unread::Gone)),
            ("logical/a/x", true, 403, "permission denied", Finding::Not(Unread::Refused { status: 403 })),
            ("namespaces/s/core/keyring", true, 400, FLIPPED, Finding::OfTheSeal),
            ("namespaces/s/logical/a/x", true, 400, FLIPPED, Finding::Not(Unread::OwnSeal)),
        ] {
            let response = Response { status, body: json!({ "errors": [error] }) };
            assert_eq!(interpret(&entry(key, looks_encrypted), &response, &contents), expected, "{key}");
        }
    }

    #[test]
    fn a_key_is_asked_for_unless_the_server_would_change_it() {
        assert!(
            ["logical/a/x", "sys/billing/local/2026/12/normalizedCertsIssued/"].into_iter().all(is_clean)
        );
        assert!(!["", "a//b", "a/../b", "a//", "/a"].into_iter().any(is_clean));
    }

    #[test]
    fn the_name_of_a_secret_is_not_kept() {
        let mut read = ReadBack::default();
        count(&mut read, Finding::Not(Unread::Damaged), &entry("logical/a/payroll", true));
        assert!(!format!("{read:?}").contains("payroll"));
    }
}
