//! The phases of a run.

use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Phase {
    Setup,
    WarmUp,
    Steady,
    Fault,
    Recovery,
    Collect,
}

impl Phase {
    pub const ALL: [Phase; 6] =
        [Phase::Setup, Phase::WarmUp, Phase::Steady, Phase::Fault, Phase::Recovery, Phase::Collect];

    pub fn name(self) -> &'static str {
        match self {
            Phase::Setup => "setup",
            Phase::WarmUp => "warm-up",
            Phase::Steady => "steady",
            Phase::Fault => "fault",
            Phase::Recovery => "recovery",
            Phase::Collect => "collect",
        }
    }
}
