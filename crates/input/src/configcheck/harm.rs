//! What a finding does to a deployment.

use schemars::JsonSchema;
use serde::Serialize;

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
