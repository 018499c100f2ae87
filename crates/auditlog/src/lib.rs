//! Reads audit logs of Vault and OpenBao as people have them, and sums them up as distinct requests.
//!
//! A file passes through `decompress` (compression, encoding), `line_splitter`, `line_formats` (prefixes,
//! container logs) and `entry_fields` (what the fields mean). `request_counter` counts the requests, with
//! what `request_body` keeps of their parameters. `line_counts` accounts for every line, and `activity` tells
//! idle time from the rest.
//!
//! Internal: the library is the crate `vaultquake`.

mod activity;
mod arrivals;
mod credential_history;
mod decompress;
mod documents;
mod entry_fields;
mod error;
mod line_counts;
mod line_formats;
mod line_splitter;
mod observations;
mod reader;
mod request_body;
mod request_counter;
#[cfg(test)]
mod testing;
#[cfg(test)]
mod tests;
mod traffic_summary;
mod wrappers;

pub use activity::ActiveTime;
pub use arrivals::{ARRIVALS_MAX, Arrival};
pub use credential_history::{
    CREDENTIALS_MAX, CredentialHistory, CredentialUse, Fingerprint, LoginCertificate, Occurrences, PathUse,
};
pub use error::{Cause, LogError};
pub use line_counts::{LineCounts, LineKind};
pub use observations::{Observation, Observations, ObservedToken};
pub use reader::{check, read, read_credentials, read_sighted, read_timed};
pub use traffic_summary::{
    DISTINCT_MAX, ITEMS_MAX, Identity, IssuedTokens, LoggedOutcome, Operation, Request, Traffic, UNKNOWN,
};
