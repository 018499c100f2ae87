//! The phases of a run.

use crate::names::names;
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
    names!(
        Setup = "setup",
        WarmUp = "warm-up",
        Steady = "steady",
        Fault = "fault",
        Recovery = "recovery",
        Collect = "collect"
    );
}
