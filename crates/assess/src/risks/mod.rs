//! The risks of a deployment, the worst first: what the drills have shown, and what the files alone show.
//!
//! A risk is a cause, so several drills can show the same one. The order depends on the kind of harm, and
//! then on the outage in a month. A person's time outweighs what differs between two runs, so the same files
//! give the same order.

mod dead_voters;
mod failed_files;
mod foreseen;
mod measured;
mod monitoring;

pub use dead_voters::removal_of_voters;

use crate::assessment::{Forecast, Risk};
use crate::variant::Variant;
use crate::violations;
use crate::words::listed;
use vaultquake_core::accept_file::AcceptedFinding;
use vaultquake_input::configcheck::Severity;
use vaultquake_inspect::intake::{Code, Finding, Harm, SourceLocation};
use vaultquake_inspect::rules::guesses_of;

/// The findings that only make a failover longer.
const SLOW_BY_FILES: [Code; 2] = [Code::SlowFailover, Code::BalancerChecksSlowly];

pub fn client_risk(id: &str) -> String {
    format!("client-{id}")
}

/// Merges what the drills have measured with what the files show. `others` are the risks of the backup, of
/// growth and of the calendar.
pub fn risks(variant: &Variant, forecast: &Forecast, mut others: Vec<Risk>) -> Vec<Risk> {
    let mut risks = measured::risks(variant, forecast);
    risks.extend(failed_files::risks(variant));
    risks.extend(monitoring::risks(variant));
    let sheet = variant.deployment.facts.sheet();
    risks.iter_mut().chain(&mut others).for_each(|risk| risk.rest_on(guesses_of(risk.code, &sheet)));
    let measured_count = risks.len();
    for finding in &variant.deployment.findings {
        let has_run = forecast.events.iter().any(|cost| Some(cost.event) == finding.shown_by);
        let read = Risk::from(finding);
        if let Some(risk) = risks[..measured_count]
            .iter_mut()
            .find(|risk| !foreseen::stands_alone(&read, variant) && explains(&read, risk))
        {
            add_locations(risk, &read.locations);
            if read.harm <= risk.harm {
                risk.stands_for.push(finding.clone());
            }
            risk.causes.push(read.what);
            risk.advice = read.advice;
        } else if read.code == Code::SlowFailover && has_run {
            // The finding only estimates a time that the drill has measured.
        } else if let Some(risk) = risks[measured_count..]
            .iter_mut()
            .find(|risk| risk.what == read.what && risk.guesses == read.guesses)
        {
            add_locations(risk, &read.locations);
        } else {
            let alike = risks.iter().filter(|risk| risk.code == read.code).count();
            let id = if alike == 0 { read.id.clone() } else { format!("{}#{}", read.id, alike + 1) };
            risks.push(Risk { id, ..read });
        }
    }
    risks.extend(others);
    dead_voters::add_evidence(&mut risks, variant, forecast);
    foreseen::add_evidence(&mut risks, variant, forecast);
    violations::add_to_risks(&mut risks, &variant.violations);

    risks.iter_mut().for_each(|risk| warn_of_edit(risk, variant));
    sort(&mut risks);
    risks
}

/// Advice about a boot script says what applying it does to running nodes.
fn warn_of_edit(risk: &mut Risk, variant: &Variant) {
    let notes = &variant.deployment.operations.notes;
    let warning = risk.locations.iter().find_map(|location| notes.edit_warning(location));
    // The advice of `NodesGoTogether` is about the same effect, and edits no script.
    if let (Some(advice), Some(warning)) = (&mut risk.advice, warning)
        && risk.code != Code::NodesGoTogether
    {
        *advice = format!("{advice} {warning}");
    }
}

fn sort(risks: &mut [Risk]) {
    let rank = |risk: &Risk| (risk.accepted.is_some(), !risk.is_grave(), risk.harm);
    risks.sort_by(|a, b| rank(a).cmp(&rank(b)).then(b.month_s.total_cmp(&a.month_s)));
}

/// Marks each risk that an entry of the accept file covers, and returns the entries that cover none.
pub fn accept<'e>(risks: &mut [Risk], entries: &'e [AcceptedFinding]) -> Vec<&'e AcceptedFinding> {
    let mut stale: Vec<_> = entries.iter().collect();
    for risk in risks.iter_mut() {
        let finding = risk.as_finding();
        let covers = |entry: &AcceptedFinding| {
            risk.stands_for.iter().chain([&finding]).any(|finding| entry.covers(finding))
        };
        stale.retain(|entry| !covers(entry));
        risk.accepted = entries.iter().find(|entry| covers(entry)).map(|entry| entry.reason.clone());
    }
    sort(risks);
    stale
}

/// Whether a risk that was read in the files is the cause of a measured one: its drill has shown that risk,
/// and both are about the same file.
fn explains(read: &Risk, measured: &Risk) -> bool {
    let shares_a_file = read
        .locations
        .iter()
        .any(|location| measured.locations.iter().any(|other| location.file == other.file));
    let is_shown = read.shown_by.is_some_and(|event| measured.events.contains(&event))
        || (read.code, measured.code) == (Code::SealWithoutToken, Code::FileDoesNotWork);
    let fits = SLOW_BY_FILES.contains(&read.code) == (measured.code == Code::SlowFailover);
    // A grave finding must not disappear into a lesser risk.
    is_shown && shares_a_file && fits && (measured.is_grave() || !read.is_grave())
}

impl From<&Finding> for Risk {
    fn from(finding: &Finding) -> Self {
        Self {
            id: finding.code.name().to_owned(),
            code: finding.code,
            harm: finding.harm,
            what: finding.what.clone(),
            causes: Vec::new(),
            locations: finding.locations(),
            events: Vec::new(),
            evidence: Vec::new(),
            month_s: 0.0,
            advice: Some(finding.fix.to_string()).filter(|advice| !advice.is_empty()),
            question: question(&finding.guesses),
            guesses: finding.guesses.clone(),
            accepted: None,
            stands_for: Vec::new(),
            object: finding.object.clone(),
            shown_by: finding.shown_by,
            is_safety_violation: false,
        }
    }
}

fn question(guesses: &[String]) -> Option<String> {
    if guesses.is_empty() {
        None
    } else {
        Some(format!("Is it true that {}?", listed(guesses.iter().cloned(), "and")))
    }
}

fn add_locations(risk: &mut Risk, locations: &[SourceLocation]) {
    for location in locations {
        if !risk.locations.contains(location) {
            risk.locations.push(location.clone());
        }
    }
}

impl Risk {
    pub fn new(code: Code, harm: Harm, what: String) -> Self {
        Self::from(&Finding::of_harm(code, harm, what))
    }

    fn rest_on(&mut self, guesses: Vec<String>) {
        self.question = question(&guesses);
        self.guesses = guesses;
    }

    pub fn as_finding(&self) -> Finding {
        let mut finding = Finding::of_harm(self.code, self.harm, self.describe()).at(self.locations.clone());
        if self.question.is_some() {
            finding.severity = Severity::Note;
        }
        finding.fix.advice.clone_from(&self.advice);
        Finding {
            object: self.object.clone(),
            accepted: self.accepted.clone(),
            reason: self.causes.join(" "),
            ..finding
        }
    }

    pub fn at(mut self, locations: impl IntoIterator<Item = SourceLocation>) -> Self {
        add_locations(&mut self, &locations.into_iter().collect::<Vec<_>>());
        self
    }

    pub fn advising(self, advice: &str) -> Self {
        Self { advice: Some(advice.to_owned()), ..self }
    }
}

#[cfg(test)]
mod tests;
