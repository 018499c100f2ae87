//! What will go wrong with a cluster of Vault or OpenBao in Kubernetes, judged from its objects alone. The rules only read, so
//! they also work on a saved `kubectl get -o yaml` and on the output of `helm template`.
//!
//! A rule that lacks an object says so. It never reports what it did not see.

mod clients;
mod disruption;
mod placement;
mod server;

use crate::discover_cluster::Layout;
use std::fmt::Write;

/// How bad a finding is. The worst come first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Weight {
    /// Clients are cut off, or data is lost.
    Outage,
    /// The cluster has less reserve than it seems to have, or needs a person.
    Risk,
    /// Good to know before a change. It does not count as a problem.
    Note,
}

impl Weight {
    pub fn name(self) -> &'static str {
        match self {
            Weight::Outage => "outage",
            Weight::Risk => "risk",
            Weight::Note => "note",
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    /// A short name, for tests and scripts.
    pub rule: &'static str,
    pub weight: Weight,
    /// What will happen.
    pub what: String,
    pub why: &'static str,
    /// Where it was seen.
    pub seen: String,
    /// The line of the chart's values, or the command, that fixes it.
    pub mend: String,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Checked {
    /// The worst come first.
    pub findings: Vec<Finding>,
    /// What could not be looked at, and why; one sentence each.
    pub unknown: Vec<String>,
}

type Rule = fn(&Layout, &mut Checked);

const RULES: [Rule; 14] = [
    clients::not_ready_addresses,
    clients::labels_of_the_other_product,
    disruption::budget,
    disruption::sealed_pods,
    disruption::update_strategy,
    disruption::old_revisions,
    placement::replicas,
    placement::anti_affinity,
    placement::volumes,
    placement::resources,
    server::seal,
    server::retry_join,
    server::probes,
    server::grace,
];

/// Applies every rule.
pub fn check(layout: &Layout) -> Checked {
    let mut checked = Checked::default();
    RULES.iter().for_each(|rule| rule(layout, &mut checked));
    checked.findings.sort_by_key(|finding| finding.weight);
    checked.unknown.sort();
    checked.unknown.dedup();
    checked
}

impl Checked {
    /// Whether something will go wrong.
    pub fn has_trouble(&self) -> bool {
        self.findings.iter().any(|finding| finding.weight != Weight::Note)
    }

    /// For people.
    pub fn in_words(&self, layout: &Layout) -> String {
        let mut text = format!(
            "{} {} in namespace {}: {} pods, image {}\n",
            layout.product.name(),
            layout.name(),
            layout.namespace(),
            layout.replicas(),
            layout.image()
        );
        for (number, finding) in (1..).zip(&self.findings) {
            let Finding { weight, what, why, seen, mend, .. } = finding;
            let mend = mend.replace('\n', "\n         ");
            let _ = write!(
                text,
                "\n{number}. {what} ({})\n   why   {why}\n   seen  {seen}\n   mend  {mend}\n",
                weight.name()
            );
        }
        if !self.has_trouble() {
            text += "\nnothing was found that will go wrong\n";
        }
        for unknown in &self.unknown {
            let _ = write!(text, "\nnot checked: {unknown}");
        }
        text.trim_end().to_owned()
    }
}

#[cfg(test)]
mod tests;
