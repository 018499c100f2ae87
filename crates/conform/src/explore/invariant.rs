//! The names of the invariants, which reports call laws. `invariants` has their checks.

use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Invariant {
    Responds,
    Ends,
    Survives,
    NodesAgree,
    RefusalChangesNothing,
    TakesEffect,
    ReadsBack,
    Lists,
    Namespaces,
    Serializable,
    Spelling,
}

impl Invariant {
    pub const ALL: [Self; 11] = [
        Self::Responds,
        Self::Ends,
        Self::Survives,
        Self::NodesAgree,
        Self::RefusalChangesNothing,
        Self::TakesEffect,
        Self::ReadsBack,
        Self::Lists,
        Self::Namespaces,
        Self::Serializable,
        Self::Spelling,
    ];

    pub fn name(self) -> &'static str {
        self.describe().0
    }

    pub fn sentence(self) -> &'static str {
        self.describe().1
    }

    fn describe(self) -> (&'static str, &'static str) {
        match self {
            Self::Responds => {
                ("responds", "No request makes the server panic, hang or fail without a reason.")
            }
            Self::Ends => ("ends", "What was deleted, revoked or used up, or has expired, is gone."),
            Self::Survives => {
                ("survives", "A restart, a failover, a restore, a reload and a move change nothing.")
            }
            Self::NodesAgree => ("nodes-agree", "A standby responds as the leader does."),
            Self::RefusalChangesNothing => ("refusal-changes-nothing", "A refused write changes nothing."),
            Self::TakesEffect => ("takes-effect", "What was accepted takes effect."),
            Self::ReadsBack => {
                ("reads-back", "What was accepted reads back, and a patch changes nothing else.")
            }
            Self::Lists => {
                ("lists", "Exactly what exists is listed, and a page is a part of the whole list.")
            }
            Self::Namespaces => {
                ("namespaces", "A new namespace is like the root, and leaves the root alone.")
            }
            Self::Serializable => ("serializable", "Two racing requests end as one of their orders would."),
            Self::Spelling => ("spelling", "What is refused is also refused in another spelling."),
        }
    }
}
