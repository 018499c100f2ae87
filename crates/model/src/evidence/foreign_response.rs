//! A response with wrong content. The load finds it itself where the history has no values. The record has
//! only numbers and names of the scenario, so no text of a response can reach the journal through it.

use crate::NodeId;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ForeignResponse {
    /// The workload, or the id of a client that runs for the whole scenario.
    pub receiver: String,
    /// Index into [`crate::Scenario::load`], if a load sent the request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub load: Option<u16>,
    /// The node or service that was asked, if that is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<NodeId>,
    pub content: ForeignContent,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ForeignContent {
    /// A value that was not written to the requested secret.
    Secret,
    /// A token of another role than earlier logins with the same role id got.
    Role,
    /// The request had to be denied, and got past the policies.
    NotDenied {
        status: u16,
        expected: u16,
    },
    /// A login or a renewal returned the policy `root`, or the operator's own token.
    RootToken,
    /// How many policies a token has beyond those of its role, and how many of them it lacks.
    Policies {
        extra: usize,
        missing: usize,
    },
    /// A token that never expires.
    NoTtl,
    LongerTtl {
        ttl_s: u64,
        allowed_s: u64,
    },
    /// A renewal gave a token less time than an earlier renewal had left it.
    ShortenedTtl {
        ttl_s: u64,
        left_s: u64,
    },
    /// The leader does not know the token that a login has just returned.
    UnknownToken,
    /// The leader has stored more policies or a longer TTL for a token than its login said.
    UnderstatedToken,
    /// A certificate came with a private key that is not its own.
    PrivateKey,
    /// A list has the name of a secret that the load wrote to another folder.
    NameOfOtherFolder,
    /// A list has a name that the load did not write.
    UnknownName,
    /// Subkeys or metadata of another secret, or with a value.
    Description,
    /// A success or a delivery without the secret.
    NoSecret,
}

impl ForeignResponse {
    /// So many of one kind prove the problem. More would only fill the journal.
    pub const RECORDED_MAX: usize = 100;
}
