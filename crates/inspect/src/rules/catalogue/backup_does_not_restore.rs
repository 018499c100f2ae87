//! The rule `backup-does-not-restore`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LosesData,
    on_upgrade: OnUpgrade::Rehearsed,
    summary: "The snapshot did not restore.",
    explanation: "`assess` restores it with your keys to a new cluster in a sandbox.",
    example: "{\"errors\":[\"permission denied\"]}   # the content of raft.snap",
    advice: "Take a new snapshot now, and test it with `rehearse --restore`.",
    checks: &[Check::External(&[])],
};
