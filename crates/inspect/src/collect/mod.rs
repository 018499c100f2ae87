//! Makes the record of a running cluster, from its API, from a bundle of `vault debug`, and from its
//! Prometheus.
//!
//! * **It only reads.** Every request to the cluster goes through `reader`, which sends nothing but GET, and
//!   keeps the limits.
//! * **A refused path makes a fact unknown,** and is no error.
//! * **No response is stored.** `responses` takes named fields, because others can hold secrets.

mod bundle;
mod certificates;
mod cluster;
mod history;
mod members;
mod reader;
mod responses;
mod roles;

pub use bundle::read_bundle;
pub use cluster::{Target, collect};
pub use history::{Prometheus, add_history};
pub use reader::{REQUESTS_MAX, REQUESTS_PER_SECOND};

/// The smallest policy with which every fact is known.
pub const POLICY: &str = include_str!("policy.hcl");
