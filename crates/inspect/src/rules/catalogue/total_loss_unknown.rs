//! The rule `total-loss-unknown`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "It is not known whether the data would survive a rare event.",
    explanation: "A safeguard is unconfirmed, no recent snapshot was restored, or no drill can show the recovery.",
    example: "backup_every: 6h   # without a snapshot to restore",
    advice: "State your `safeguards`, and add a recent snapshot with its keys. Or test the recovery yourself, \
             and accept this finding with the `object` that `total-loss` takes.",
    checks: &[Check::External(&[])],
};
