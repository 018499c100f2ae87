//! What the finding of a rule means for an upgrade.

use crate::rules::Harm;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OnUpgrade {
    /// Neither the upgrade nor the rollback makes it matter more.
    Unrelated,
    /// The rehearsal shows its effect, or looks for it in the cluster's record.
    Rehearsed,
    /// The steps of the plan work in spite of it.
    HandledBySteps,
    /// The plan names it above its steps.
    Caution,
    /// A restarted or replaced node meets it. It bars GO if its harm is grave, and else is a caution.
    Bars,
    /// The same for a cluster whose nodes all stop.
    BarsWayBack,
    /// The same, but the steps for a scaling group suspend what causes it.
    BarsUnlessSuspended,
    /// The steps rely on its absence, however small its harm is on other days.
    BarsAlways,
}

impl OnUpgrade {
    pub fn bars(self, harm: Harm, has_steps_for_group: bool) -> bool {
        match self {
            Self::BarsAlways => true,
            Self::BarsUnlessSuspended if has_steps_for_group => false,
            Self::Bars | Self::BarsWayBack | Self::BarsUnlessSuspended => harm <= Harm::NeedsPerson,
            Self::Unrelated | Self::Rehearsed | Self::HandledBySteps | Self::Caution => false,
        }
    }

    /// Whether the plan names a finding that does not bar GO.
    pub fn cautions(self) -> bool {
        matches!(self, Self::Caution | Self::Bars | Self::BarsWayBack | Self::BarsUnlessSuspended)
    }

    /// For the reference. `None` if there is nothing to say.
    pub(crate) fn in_words(self) -> Option<&'static str> {
        match self {
            Self::Unrelated | Self::Rehearsed | Self::HandledBySteps => None,
            Self::Caution => Some("the plan names it"),
            Self::Bars | Self::BarsWayBack => Some("it prevents a GO if an outage would last"),
            Self::BarsUnlessSuspended => Some(
                "it prevents a GO, unless the plan replaces the machines, because those steps suspend it",
            ),
            Self::BarsAlways => Some("it prevents a GO"),
        }
    }
}
