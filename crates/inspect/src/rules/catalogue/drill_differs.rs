//! The rule `drill-differs`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "The drills could not follow a part of your files.",
    explanation: "If that part can change a result, the verdict is at best undecided.",
    example: "MemoryMax=512M",
    advice: "Check that part by other means, and accept the difference with your reason.",
    checks: &[Check::External(&[])],
};
