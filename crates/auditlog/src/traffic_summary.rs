//! What audit logs add up to.

use crate::activity::ActiveTime;
use crate::line_counts::LineCounts;
use std::collections::BTreeMap;
use std::path::PathBuf;

/// Stands in `Request::data` for a hashed string that was not recognised, and for a clear one that may be a
/// secret.
pub const UNKNOWN: &str = "\u{0}unknown";
/// Further items of an array are only counted, in `Request::longest_array`.
pub const ITEMS_MAX: usize = 64;
/// Further distinct requests are only counted, in `Traffic::over_limit`.
pub const DISTINCT_MAX: usize = 250_000;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Operation {
    Read,
    List,
    Create,
    Update,
    Patch,
    Delete,
    /// Such as help, scan, header, alias-lookahead and rollback.
    Other,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum LoggedOutcome {
    /// Also a read that found nothing, which servers log without an error.
    Succeeded,
    /// The ACL or the token refused it.
    Denied,
    /// Any other error, also a refused login.
    Failed,
    /// The log has only the request entry, and that was allowed.
    Unknown,
}

/// What decides the rights of a client.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Identity {
    pub entity_id: String,
    /// Sorted.
    pub token_policies: Vec<String>,
    /// The first of `role_name`, `role`, `cert_name` and `username` in the token's metadata, or empty.
    pub role: String,
    pub is_batch: bool,
}

#[derive(Debug, Clone, PartialEq)]
pub struct Request {
    /// An index in `Traffic::identities`; none without a valid token. For a login, who logged in.
    pub identity: Option<usize>,
    pub operation: Operation,
    /// Empty, or with a trailing slash.
    pub namespace: String,
    /// Below the namespace. A token or an accessor in it is replaced by `redacted`.
    pub path: String,
    /// The type of its mount, such as `kv` or `userpass`; empty if the log does not say.
    pub engine: String,
    /// Null if there is none, or too much. Numbers and long arrays are those of the first such request.
    pub data: serde_json::Value,
    /// The length of the longest array that was cut in the data of such a request; 0 if none was.
    pub longest_array: usize,
    /// In seconds, as set by the first such request; 0 without wrapping.
    pub wrap_ttl: u64,
    pub outcome: LoggedOutcome,
    pub times: u64,
}

impl Request {
    /// Whether it is a login with any auth method.
    pub fn is_login(&self) -> bool {
        is_login(&self.path) || (self.path.starts_with("auth/") && self.path.ends_with("/oidc/callback"))
    }
}

pub(crate) fn is_login(path: &str) -> bool {
    let below = path.strip_prefix("auth/").unwrap_or_default();
    let mut parts = below.split('/').skip(1).take_while(|part| !matches!(*part, "role" | "roles" | "users"));
    parts.any(|part| part == "login")
}

/// The tokens that equal requests made.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct IssuedTokens {
    /// An index in `Traffic::requests`.
    pub request: usize,
    /// The mean, if the requests did not all get the same.
    pub ttl_s: u64,
    pub is_batch: bool,
    pub times: u64,
}

#[derive(Debug, Clone, Default, PartialEq)]
pub struct Traffic {
    pub identities: Vec<Identity>,
    /// The most frequent first, ties in the order of their first appearance.
    pub requests: Vec<Request>,
    /// All requests, also those over the limit.
    pub total: u64,
    /// Requests that were not kept, because they are too large or there were too many distinct ones.
    pub over_limit: u64,
    /// Requests without a time in RFC 3339. They are part of `total`.
    pub untimed: u64,
    /// Attempts of standbys, which the active node logs again. They are not part of `total`.
    pub forwarded: u64,
    /// By how many the request entries outnumber the response entries, in files that have both. They are not
    /// part of `total`.
    pub without_response: u64,
    /// Lines that may hold an entry and could not be read. `lines` has the causes.
    pub damaged_lines: u64,
    /// Lines of something else, such as the server's own log. Empty lines do not count.
    pub other_lines: u64,
    pub lines: LineCounts,
    pub active: ActiveTime,
    /// In the order of `requests`.
    pub issued_tokens: Vec<IssuedTokens>,
    /// How many entities the server made, by the type of the auth method and the minute since 1970.
    pub new_entities: BTreeMap<String, BTreeMap<i64, u64>>,
    /// Hashed strings in the data of requests, counted each time that they appear.
    pub hashes: u64,
    pub hashes_recognised: u64,
    /// Compressed files that end early or are corrupt. What came before the damage counts.
    pub damaged_files: Vec<PathBuf>,
    /// The time of the earliest request, in RFC 3339 and UTC.
    pub first: Option<String>,
    pub last: Option<String>,
}

impl Traffic {
    /// The time from the earliest request to the latest.
    pub fn span(&self) -> std::time::Duration {
        let time = |text: &Option<String>| text.as_ref()?.parse::<jiff::Timestamp>().ok();
        let ends = time(&self.first).zip(time(&self.last));
        ends.map(|(first, last)| last.duration_since(first).unsigned_abs()).unwrap_or_default()
    }
}
