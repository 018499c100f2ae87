//! The laws for applications. They know no library, and see only what the recorder wrote.
//!
//! * **Only time in which its route served counts** against an application.
//! * **Short TTLs are ours.** A lease that ends during an outage would have survived it with its real TTL, so
//!   the application gets its time to recover. A lease that ends on a healthy cluster would end with any TTL.
//! * **A law that was never put to the test is undecided.**

pub mod backs_off;
pub mod keeps_credentials;
mod life;
pub mod logs_in_again;
pub mod no_pile_up;
pub mod recovers;
pub mod starts;
#[cfg(test)]
mod tests;

use super::{Checked, line, sentences, violation};
use crate::facts::Facts;
use life::Life;
use vaultquake_model::{Entry, Verdict, ViolationCode};

pub fn has_data(facts: &Facts) -> bool {
    !facts.run.info.scenario.deployment.client_path.applications.is_empty()
}

/// What a law finds in one application. Each text follows the application's name.
#[derive(Default)]
struct Findings {
    /// How often the law was put to the test.
    tested: u64,
    violations: Vec<(ViolationCode, String, Vec<String>)>,
    undecided: Option<String>,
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

/// `untested` says why an application may not have been put to the test.
fn judge(facts: &Facts, untested: &str, invariant: fn(&Life, &mut Findings)) -> Checked {
    let mut checked = 0;
    let mut violations = Vec::new();
    let mut uncertainties = Vec::new();
    let mut notes = Vec::new();
    for life in Life::all(facts) {
        let mut found = Findings::default();
        let id = life.id;
        match life.is_bypassed {
            true => found.undecided = Some("was redirected to an address that has no recorder".into()),
            false if !life.requests.iter().any(|it| it.request.is_served()) => {
                found.undecided = Some("was never served".into())
            }
            false => invariant(&life, &mut found),
        }
        let is_untested = found.tested == 0 && found.violations.is_empty();
        let uncertainty =
            found.undecided.or(is_untested.then(|| format!("was not put to the test: {untested}")));
        checked += found.tested.max(found.violations.len() as u64);
        uncertainties.extend(uncertainty.map(|what| format!("{id} {what}")));
        notes.extend(found.note.map(|what| format!("{id} {what}")));
        violations.extend(
            found
                .violations
                .into_iter()
                .map(|(code, what, evidence)| violation(code, format!("{id} {what}"), evidence)),
        );
    }
    let coverage =
        if uncertainties.is_empty() && checked > 0 { Verdict::Pass } else { Verdict::Inconclusive };
    Checked { checked, coverage, note: sentences(uncertainties.into_iter().chain(notes)), violations }
}
