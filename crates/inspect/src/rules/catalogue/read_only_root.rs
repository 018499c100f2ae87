//! The rule `read-only-root`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::DoesNotStart,
    on_upgrade: OnUpgrade::Bars,
    summary: "The root file system is read-only, and `/tmp` has no volume.",
    explanation: "The charts' start command writes the configuration there.",
    example: "readOnlyRootFilesystem: true",
    advice: "Mount an `emptyDir` at `/tmp`.",
    checks: &[Check::External(&[FactName::Configuration])],
};
