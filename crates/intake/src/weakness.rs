//! What the files alone show to be wrong. No drill has shown it.

use crate::{Event, Place};
use schemars::JsonSchema;
use serde::Serialize;

/// The number of leases at which the servers begin to warn.
pub const LEASES_MAX: f64 = 256_000.0;

/// The worst come first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Harm {
    /// Acknowledged writes or the whole store can be lost.
    LosesData,
    /// A server does not start, or the servers do not form one cluster.
    DoesNotStart,
    /// After an ordinary event, clients have no service until a person acts.
    NeedsPerson,
    /// The RTO or the RPO is missed.
    BreaksPromise,
    /// An ordinary event causes an outage that ends by itself, or makes one longer.
    Outage,
    /// An outage pages nobody, or pages late.
    Unnoticed,
    /// The deployment has less reserve than it seems to have.
    LessReserve,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Weakness {
    /// Never changes. Where `check` or `kube check` has a code for the same finding, it is that one.
    pub code: &'static str,
    pub harm: Harm,
    /// One sentence that says what will happen.
    pub what: String,
    pub places: Vec<Place>,
    /// One sentence that says what to change.
    pub advice: String,
    /// The event whose drill can show it. The drill's result then takes its place.
    pub shown_by: Option<Event>,
}
