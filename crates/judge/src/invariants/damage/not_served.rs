//! `damage-not-served`: a damaged node returns the damaged secret correctly, or does not run at all.
//!
//! A correct response of a follower proves nothing, because it may have forwarded the request.

use super::{Checked, DamageOutcome, check_each, damaged_files};
use crate::facts::Facts;
use vaultquake_model::{DamageEvent, DamageProbe, SecretRead, ViolationCode as Code};

/// The secret is requested only if the scenario expects this.
pub fn has_data(_: &Facts) -> bool {
    false
}

pub fn check(facts: &Facts) -> Checked {
    check_each(damaged_files(facts), |file| {
        if file.has_exited() {
            return vec![DamageOutcome::Held("the server exits, so it serves nothing".to_owned())];
        }
        let reads = file.records.iter().filter_map(|(entry, record)| {
            let DamageEvent::Read { is_leader, outcome, .. } = &record.event else { return None };
            let role = if *is_leader { "the leader" } else { "a follower" };
            let returns = |what: &str| format!("as {role}, {} returns {what}", record.node);
            Some(match outcome {
                SecretRead::Correct if !is_leader => return None,
                SecretRead::Correct => DamageOutcome::Held(returns("the correct secret")),
                SecretRead::WrongValue => {
                    DamageOutcome::Violated(Code::WrongDataServed, returns("a wrong value"), entry)
                }
                SecretRead::NotFound => DamageOutcome::Violated(
                    Code::WrongDataServed,
                    returns("404 for a secret that exists"),
                    entry,
                ),
                SecretRead::Error { status, message } => DamageOutcome::Violated(
                    Code::DamagedSecretUnreadable,
                    returns(&format!("{status} instead of the secret: {message}")),
                    entry,
                ),
            })
        });
        let has_led = file.events().any(|event| matches!(event, DamageEvent::Read { is_leader: true, .. }));
        reads
            .chain((!has_led).then(|| file.skipped(DamageProbe::Read, "it was not asked as the leader")))
            .collect()
    })
}
