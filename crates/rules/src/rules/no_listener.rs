//! The rule `no-listener`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::DoesNotStart,
    on_upgrade: OnUpgrade::Caution,
    summary: "A service, a route or Raft's address leads to no listener.",
    explanation: "The listener is on loopback or on another port, or the service does not exist.",
    example: "listener \"tcp\" { address = \"127.0.0.1:8200\" }",
    advice: "Let the listener and the service agree on the address and the port.",
    checks: &[Check::External(&[FactName::Configuration])],
};
