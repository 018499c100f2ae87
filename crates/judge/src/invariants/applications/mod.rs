//! The invariants for applications. They know no library, and see only what the recorder wrote.
//!
//! * **Only time in which its route served counts** against an application.
//! * **Short TTLs are ours.** A lease that ends during an outage would have survived it with its real TTL, so
//!   the application gets its time to recover. A lease that ends on a healthy cluster would end with any TTL.
//! * **An invariant that was never put to the test is undecided,** unless the recording shows that it is
//!   about something which the application does not do. Then it does not apply, and decides nothing. If
//!   the scenario does not expect it and has nothing that tests it, it has no data.

pub mod backs_off;
pub mod dependency;
pub mod hides_credentials;
mod jobs;
pub mod keeps_credentials;
mod life;
pub mod logs_in_again;
pub mod no_pile_up;
mod real_ttl;
pub mod recovers;
#[cfg(test)]
mod script;
pub mod starts;
#[cfg(test)]
mod tests;
#[cfg(test)]
mod tests_of_kinds;
#[cfg(test)]
mod tests_of_pace;
mod usage;

use super::{Checked, line, sentences, violation};
use crate::facts::Facts;
use life::Life;
use vaultquake_model::{Application, Entry, InvariantId, Verdict, ViolationCode};

pub fn has_data(facts: &Facts) -> bool {
    !facts.run.info.scenario.deployment.client_path.applications.is_empty()
}

/// What an invariant finds in one application. Each text follows the application's name.
#[derive(Default)]
struct Findings {
    /// How often it was put to the test.
    tested: u64,
    violations: Vec<(ViolationCode, String, Vec<String>)>,
    undecided: Option<String>,
    /// Whether it is inconclusive only because nothing tested it.
    is_untested: bool,
    note: Option<String>,
}

impl Findings {
    fn violate<'e>(
        &mut self,
        code: ViolationCode,
        what: String,
        evidence: impl IntoIterator<Item = &'e Entry>,
    ) {
        self.violations.push((code, what, evidence.into_iter().map(line).collect()));
    }
}

struct Invariant {
    id: InvariantId,
    judge: fn(&Life, &mut Findings),
    /// What the application does, so that the invariant does not apply to it.
    irrelevance_reason: fn(&Life) -> Option<String>,
    /// Why an application may not have been put to the test, with the way out.
    untested_reason: fn(&Life) -> &'static str,
}

impl Invariant {
    fn of(id: InvariantId) -> Option<Self> {
        match id {
            InvariantId::AppKeepsCredentials => Some(keeps_credentials::INVARIANT),
            InvariantId::AppLogsInAgain => Some(logs_in_again::INVARIANT),
            InvariantId::AppRecovers => Some(recovers::INVARIANT),
            InvariantId::AppBacksOff => Some(backs_off::INVARIANT),
            InvariantId::AppNoPileUp => Some(no_pile_up::INVARIANT),
            InvariantId::AppStarts => Some(starts::INVARIANT),
            InvariantId::AppHidesCredentials => Some(hides_credentials::INVARIANT),
            _ => None,
        }
    }

    fn irrelevance_reason(&self, life: &Life) -> Option<String> {
        if life.unjudgeable_reason().is_some() {
            return None;
        }
        (self.irrelevance_reason)(life)
    }

    fn findings(&self, life: &Life) -> Findings {
        if let Some(reason) = life.unjudgeable_reason() {
            return Findings { undecided: Some(reason.into()), ..Findings::default() };
        }
        if let Some(reason) = self.irrelevance_reason(life) {
            return Findings { note: Some(reason), ..Findings::default() };
        }
        let mut found = Findings::default();
        (self.judge)(life, &mut found);
        if found.tested == 0 && found.violations.is_empty() && found.undecided.is_none() {
            let has_ended_early = life.has_ended_before_any_outage();
            let reason = if has_ended_early { "it had ended before" } else { (self.untested_reason)(life) };
            found.is_untested = true;
            found.undecided = Some(format!("was not put to the test: {reason}"));
        }
        found
    }

    fn has_data(&self, facts: &Facts) -> bool {
        let is_tested =
            |life: Life| self.irrelevance_reason(&life).is_none() && !self.findings(&life).is_untested;
        Life::all(facts).any(is_tested)
    }

    fn check(&self, facts: &Facts) -> Checked {
        let needs_test = facts.run.info.scenario.expects(self.id.name());
        let mut checked = 0;
        let mut violations = Vec::new();
        let mut uncertainties = Vec::new();
        let mut notes = Vec::new();
        for life in Life::all(facts) {
            let found = self.findings(&life);
            let id = life.id;
            checked += found.tested.max(found.violations.len() as u64);
            let list = if found.is_untested && !needs_test { &mut notes } else { &mut uncertainties };
            list.extend(found.undecided.map(|what| format!("{id} {what}")));
            notes.extend(found.note.map(|what| format!("{id} {what}")));
            for (code, what, evidence) in found.violations {
                violations.push(violation(code, format!("{id} {what}"), evidence));
            }
        }
        let coverage =
            if uncertainties.is_empty() && checked > 0 { Verdict::Pass } else { Verdict::Inconclusive };
        Checked { checked, coverage, note: sentences(uncertainties.into_iter().chain(notes)), violations }
    }
}

/// Whether the invariant is about something that none of the applications does.
pub fn does_not_apply(id: InvariantId, facts: &Facts) -> bool {
    let Some(invariant) = Invariant::of(id) else { return false };
    let lives: Vec<_> = Life::all(facts).collect();
    !lives.is_empty() && lives.iter().all(|life| invariant.irrelevance_reason(life).is_some())
}

/// Whether the invariant must be decided. `app-recovers` applies to every application, so it takes the place
/// of an expected one that does not apply.
pub fn is_required(id: InvariantId, facts: &Facts) -> bool {
    let scenario = &facts.run.info.scenario;
    let is_dropped = |id: &InvariantId| scenario.expects(id.name()) && does_not_apply(*id, facts);
    if scenario.expects(id.name()) {
        return !is_dropped(&id);
    }
    id == InvariantId::AppRecovers && Application::INVARIANTS.iter().any(is_dropped)
}
