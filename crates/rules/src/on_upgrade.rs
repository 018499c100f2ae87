//! What the finding of a rule means for an upgrade.

use crate::Harm;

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
    /// The steps rely on its absence, however small its harm is on other days.
    BarsAlways,
}

impl OnUpgrade {
    pub fn bars(self, harm: Harm) -> bool {
        match self {
            Self::BarsAlways => true,
            Self::Bars | Self::BarsWayBack => harm <= Harm::NeedsPerson,
            Self::Unrelated | Self::Rehearsed | Self::HandledBySteps | Self::Caution => false,
        }
    }

    /// Whether the plan names a finding that does not bar GO.
    pub fn cautions(self) -> bool {
        matches!(self, Self::Caution | Self::Bars | Self::BarsWayBack)
    }

    /// For the reference. `None` if there is nothing to say.
    pub(crate) fn in_words(self) -> Option<&'static str> {
        match self {
            Self::Unrelated | Self::Rehearsed | Self::HandledBySteps => None,
            Self::Caution => Some("the plan names it"),
            Self::Bars | Self::BarsWayBack => Some("it prevents a GO if an outage would last"),
            Self::BarsAlways => Some("it prevents a GO"),
        }
    }
}
