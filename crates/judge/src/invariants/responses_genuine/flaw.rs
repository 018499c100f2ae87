//! What can be concluded about one response.

pub enum Judgement {
    Genuine,
    /// Only a retry of its write by an Agent or a balancer explains it.
    Repeated,
    /// The secret was missing, on a node that may not have received it yet.
    PossiblyEarly,
    /// No request sent this value to the key. Only a look at all other keys shows whose it is.
    Unwritten(u64),
    Wrong(Flaw),
}

/// What is wrong with a response. `write`, `proof`, `deletion` and `undeletion` are places in the history.
#[derive(Clone, Copy)]
pub enum Flaw {
    Unwritten,
    OfAnotherKey {
        write: u32,
    },
    Rejected {
        write: u32,
    },
    /// The value was returned before its write was sent.
    FromTheFuture {
        write: u32,
    },
    /// The value belongs to `version`, as its write or an earlier read shows.
    OtherVersion {
        version: u64,
        proof: u32,
    },
    VersionTooHigh {
        highest: u64,
    },
    DeletedUnasked,
    /// The node had the secret, as an earlier write or read shows.
    Missing {
        proof: u32,
    },
    /// A success without the secret.
    Empty,
    /// The leader has the version although a standby acknowledged its deletion.
    DeletionIgnored {
        deletion: u32,
    },
    /// The leader says that the version is deleted although a standby acknowledged its undeletion.
    UndeletionIgnored {
        undeletion: u32,
    },
    /// A standby has the version long after its deletion.
    Deleted {
        deletion: u32,
    },
}

impl Flaw {
    /// Whether a request that the history lacks could explain it.
    pub fn may_be_a_gap_in_the_history(self) -> bool {
        matches!(
            self,
            Self::Unwritten
                | Self::VersionTooHigh { .. }
                | Self::DeletedUnasked
                | Self::DeletionIgnored { .. }
                | Self::UndeletionIgnored { .. }
                | Self::Deleted { .. }
        )
    }
}
