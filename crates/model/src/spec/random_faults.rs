//! Random faults: what may be drawn, how often, and with which probabilities.

use crate::names::names;
use crate::{FaultKind, Span, Target, When};
use serde::{Deserialize, Serialize};

/// The random faults that a scenario may have in place of a timeline.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RandomFaults {
    /// New faults start for this long after the first one.
    pub lasting: Span,
    /// The time from the start of one fault to the start of the next. It is longer when the cluster has not
    /// recovered by then.
    pub every: SpanRange,
    /// The time from injection to heal.
    pub lasts: SpanRange,
    /// The faults that may be drawn, with their weights.
    pub faults: Vec<(FaultKind, u16)>,
    /// The targets that may be drawn, with their weights.
    pub targets: Vec<(Target, u16)>,
    pub quorum: Quorum,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct SpanRange {
    pub from: Span,
    pub to: Span,
}

/// Whether faults may take away the majority of the nodes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Quorum {
    /// Each fault leaves a majority, and the next one starts only after the cluster has recovered.
    #[default]
    Keep,
    /// The next fault starts as soon as there is a leader.
    MayBreak,
}

impl Quorum {
    names!(Keep = "keep", MayBreak = "may-break");

    /// What each fault waits for before it starts.
    pub fn when(self) -> When {
        match self {
            Quorum::Keep => When::Whole,
            Quorum::MayBreak => When::Led,
        }
    }
}

impl RandomFaults {
    /// The kinds that can be drawn.
    pub const POSSIBLE: &[FaultKind] = &[
        FaultKind::Kill,
        FaultKind::Stop,
        FaultKind::Pause,
        FaultKind::Restart,
        FaultKind::StepDown,
        FaultKind::Seal,
        FaultKind::Isolate,
        FaultKind::CannotHear,
        FaultKind::CannotSpeak,
        FaultKind::Bridge,
        FaultKind::FillAudit,
        FaultKind::FillData,
        FaultKind::Disconnect,
        FaultKind::Clock,
        FaultKind::PowerLoss,
        FaultKind::FailDisk,
        FaultKind::Corrupt,
    ];
}
