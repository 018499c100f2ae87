//! One request to one key, reduced to what matters for linearizability.

/// The end of a request with an unknown outcome. It may take effect at any time after it was sent, or never.
pub const OPEN: u64 = u64::MAX;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Step {
    pub kind: Kind,
    /// Microseconds on the run's clock.
    pub sent_us: u64,
    /// [`OPEN`] for an unknown outcome.
    pub done_us: u64,
    /// Its place in the history.
    pub at: u32,
}

/// The request and its response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// Stores `value` as the next version. `version` is the number from the response. `expected` is set for a
    /// check-and-set.
    Write {
        value: u64,
        version: Option<u64>,
        expected: Option<u64>,
    },
    /// A refused write, which certainly had no effect. `conflict` is the expected version, if the leader
    /// refused the write because another version was the newest.
    Refused {
        value: u64,
        conflict: Option<u64>,
    },
    /// The newest version and its value.
    Read {
        version: u64,
        value: u64,
    },
    /// The newest version is deleted or destroyed.
    ReadDeleted {
        version: u64,
    },
    /// No version exists.
    ReadNone,
    /// Deletes the version that is the newest at that moment. It can be undeleted.
    Delete,
    Undelete {
        version: u64,
    },
    Destroy {
        version: u64,
    },
}

impl Step {
    pub fn is_open(&self) -> bool {
        self.done_us == OPEN
    }

    /// The version that the response names as the newest.
    pub fn version(&self) -> Option<u64> {
        match self.kind {
            Kind::Write { version, .. } => version,
            Kind::Read { version, .. } | Kind::ReadDeleted { version } => Some(version),
            _ => None,
        }
    }

    /// The value that was sent or found.
    pub fn value(&self) -> Option<u64> {
        match self.kind {
            Kind::Write { value, .. } | Kind::Refused { value, .. } | Kind::Read { value, .. } => Some(value),
            _ => None,
        }
    }

    pub fn conflict(&self) -> Option<u64> {
        if let Kind::Refused { conflict, .. } = self.kind { conflict } else { None }
    }

    /// Whether it may have created any version.
    pub fn is_unanswered_plain_write(&self) -> bool {
        matches!(self.kind, Kind::Write { version: None, expected: None, .. })
    }

    /// Whether a history stays linearizable if this step is left out.
    pub fn only_observes(&self) -> bool {
        matches!(
            self.kind,
            Kind::Refused { .. } | Kind::Read { .. } | Kind::ReadDeleted { .. } | Kind::ReadNone
        )
    }

    /// Whether it deletes something, or shows a deletion.
    pub fn concerns_deletion(&self) -> bool {
        match self.kind {
            Kind::ReadDeleted { .. } | Kind::Delete | Kind::Undelete { .. } | Kind::Destroy { .. } => true,
            Kind::Write { .. } | Kind::Refused { .. } | Kind::Read { .. } | Kind::ReadNone => false,
        }
    }
}
