//! The rule `safety-violation`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::BreaksPromise,
    on_upgrade: OnUpgrade::Rehearsed,
    summary: "A drill saw a wrong answer, lost data, or access that should have been refused.",
    explanation: "Every drill is checked for these, whatever it measures. One run is enough, also on a busy \
                  machine.",
    example: "log_raw = true",
    advice: "Open the drill's report, which has the evidence. To accept it, name its row as `object`.",
    checks: &[Check::External(&[])],
};
