//! The calendar of a cluster: what ends on which day if nobody acts. It contains no token, accessor or secret
//! id.

use crate::rehearsal::{CopyServer, ResponseSeen};
use crate::{EndingKind, Provenance, UsedExcuse, Verdict};
use jiff::Timestamp;
use jiff::civil::Date;
use jiff::tz::TimeZone;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

pub const CALENDAR_VERSION: u32 = 1;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Calendar {
    pub version: u32,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub twin: Option<Provenance>,
    /// Only a pass is GO.
    pub verdict: Verdict,
    pub headline: String,
    pub scope: CalendarScope,
    /// What ends and is not replaced, in the order of time.
    pub entries: Vec<CalendarEntry>,
    /// What would end, but is renewed or replaced.
    pub routine: Vec<CalendarEntry>,
    pub gaps: Vec<CalendarGap>,
    #[serde(default)]
    pub excuses: Vec<UsedExcuse>,
}

/// What a calendar was made from.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct CalendarScope {
    pub server: CopyServer,
    pub cluster_id: String,
    pub snapshot_taken_at: Timestamp,
    pub began_at: Timestamp,
    pub until: Timestamp,
    /// The first and the last request of the audit logs.
    pub logged: Option<[Timestamp; 2]>,
    /// Also counts what ends later or never.
    pub examined: BTreeMap<EndingKind, u64>,
    pub clock_moves: u64,
    pub took_ms: f64,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct CalendarEntry {
    /// The same in every calendar of the cluster, as long as the day stays.
    pub id: String,
    pub date: Date,
    pub verdict: Verdict,
    pub what: String,
    /// What is known of its use, as a sentence.
    pub evidence: String,
    pub advice: String,
    pub act_by: Date,
    /// The reason from `--accept`.
    pub accepted: Option<String>,
    #[serde(flatten)]
    pub ending: Ending,
}

/// One thing that ends, or several alike that end on the same day. The times and the proof are those of the
/// first.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Ending {
    pub kind: EndingKind,
    /// The path of the API, with the namespace. For a listener, its file.
    pub path: String,
    pub clients: BTreeSet<String>,
    pub count: u64,
    /// Tells a token, a lease or a secret id from others of its client.
    pub created_at: Option<Timestamp>,
    pub at: Timestamp,
    pub cause: EndingCause,
    pub usage: EndingUsage,
    pub proof: EndingProof,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "kebab-case")]
pub enum EndingCause {
    /// Its time is over, and nothing extends it.
    Ttl,
    MaxTtl {
        limit: TtlLimit,
        max_ttl_s: i64,
        renewed_every_s: Option<i64>,
    },
    /// It is revoked with a token above it, which belongs to this client.
    Parent {
        client: String,
    },
    /// An estimate from the rate in the audit log.
    Uses {
        left: i64,
    },
    OutlivesIssuer {
        issuer_ends: Timestamp,
        ttl_s: i64,
    },
    Certificate {
        subject: String,
    },
    /// A certificate above its own expires first.
    Chain {
        subject: String,
    },
    Rotation,
}

/// Where a max TTL is set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum TtlLimit {
    Explicit,
    Role,
    Mount,
    System,
}

/// Whether a client depends on the thing when it ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum EndingUsage {
    InUse,
    /// The configuration of the cluster depends on it.
    Configured,
    /// There is no audit log, and such a thing is usually replaced by hand.
    Presumed,
    /// The audit log is missing or does not suffice.
    Unknown,
    /// A client uses this or another one of the same role.
    Ambiguous,
    /// An audit log that suffices shows no use.
    Unused,
    /// It had ended when the snapshot was taken, and nothing shows a use.
    Past,
    /// Its client renews it, and no limit ends that in time.
    Renewed,
    /// Its client logs in again, or fetches new ones.
    Reissued,
    /// Another one has taken its place.
    Replaced,
    /// A client that did not replace it would fail every day.
    ShortLived,
    /// A person logs in through a browser.
    Interactive,
    /// A key whose old versions stay usable.
    KeepsVersions,
}

impl EndingUsage {
    pub fn is_routine(self) -> bool {
        self >= Self::Past
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "kebab-case")]
pub enum EndingProof {
    /// `request` says what was sent, and with which credential.
    Proven {
        request: String,
        worked_at: Timestamp,
        failed_at: Timestamp,
        response: ResponseSeen,
    },
    Computed {
        why: String,
    },
    /// The copy did not behave as computed.
    Contradicted {
        how: String,
    },
}

/// What a calendar does not cover.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct CalendarGap {
    /// A pass if no calendar could cover it, or if it is accepted.
    pub verdict: Verdict,
    /// A path of the API or of a file, or an option.
    pub path: String,
    pub why: String,
    pub accepted: Option<String>,
}

/// All days of a calendar are in UTC.
pub fn utc_date(time: Timestamp) -> Date {
    time.to_zoned_datetime(TimeZone::UTC).date()
}
