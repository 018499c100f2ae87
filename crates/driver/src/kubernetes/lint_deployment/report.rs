//! The result of `kube check` as text, as JSON and as SARIF.

use super::accepted_findings::Accepted;
use super::values_file::ValuesFile;
use crate::exit::Exit;
use crate::sarif::{self, Entry, Level};
use serde_json::{Value, json};
use std::fmt::Write;
use std::path::Path;
use vaultquake_kubernetes::check::{Change, Checked, Finding, Severity};
use vaultquake_kubernetes::installation::Installation;

pub struct Report<'r> {
    pub installation: Installation<'r>,
    pub checked: Checked,
    pub accepted: Vec<Accepted>,
}

impl Report<'_> {
    fn reason(&self, finding: &Finding) -> Option<&str> {
        self.accepted.iter().find(|entry| entry.covers(finding)).map(|entry| entry.reason.as_str())
    }

    fn problems(&self) -> usize {
        self.checked
            .findings
            .iter()
            .filter(|it| it.severity != Severity::Note && self.reason(it).is_none())
            .count()
    }

    fn stale(&self) -> impl Iterator<Item = &Accepted> {
        self.accepted
            .iter()
            .filter(|entry| !self.checked.findings.iter().any(|finding| entry.covers(finding)))
    }

    pub fn exit(&self) -> Exit {
        match (self.problems(), self.checked.not_checked.is_empty()) {
            (1.., _) => Exit::Failed,
            (0, true) => Exit::Pass,
            // What was not seen may be wrong.
            (0, false) => Exit::Inconclusive,
        }
    }

    fn remarks(&self) -> Vec<(Level, String)> {
        let stale = self.stale().map(|entry| {
            let text =
                format!("stale: line {} of --accept, {}, matches no finding", entry.line, entry.code.name());
            (Level::Warning, text)
        });
        let unknown = self.checked.unknown.iter().map(|it| (Level::Note, format!("unknown: {it}")));
        let not_checked =
            self.checked.not_checked.iter().map(|it| (Level::Error, format!("not checked: {it}")));
        unknown.chain(not_checked).chain(stale).collect()
    }

    /// The lines below the heading of a finding, each with its label.
    fn details(&self, finding: &Finding) -> Vec<(&'static str, String)> {
        let Finding { why, seen, mend, .. } = finding;
        let last = match self.reason(finding) {
            Some(reason) => ("accepted", reason.to_owned()),
            None => ("mend", mend.to_string()),
        };
        [("why", why.clone()), ("seen", seen.clone()), last]
            .into_iter()
            .filter(|(_, it)| !it.is_empty())
            .collect()
    }

    pub fn in_words(&self) -> String {
        let it = &self.installation;
        let (product, pods) = (it.product.title(), it.replicas());
        let plural = if pods == 1 { "" } else { "s" };
        let mut text = format!(
            "{product} {} in namespace {}: {pods} pod{plural}, image {}\n",
            it.name(),
            it.namespace(),
            it.image()
        );
        for (number, finding) in (1..).zip(&self.checked.findings) {
            let Finding { code, severity, object, what, .. } = finding;
            let severity = if self.reason(finding).is_some() { "accepted" } else { severity.name() };
            let _ = writeln!(text, "\n{number}. {what} ({severity}) [{} {object}]", code.name());
            for (label, detail) in self.details(finding) {
                let _ = writeln!(text, "   {label:4}  {}", detail.replace('\n', "\n         "));
            }
        }
        text.push('\n');
        text.extend(self.remarks().into_iter().map(|(_, remark)| remark + "\n"));
        text += &match (self.problems(), self.exit()) {
            (0, Exit::Inconclusive) => "no problem was found, but the check is incomplete".to_owned(),
            (0, _) if self.stale().count() < self.accepted.len() => {
                "nothing was found beyond what is accepted".to_owned()
            }
            (0, _) => "nothing was found that will go wrong".to_owned(),
            (1, _) => "1 problem".to_owned(),
            (count, _) => format!("{count} problems"),
        };
        if !self.checked.unknown.is_empty() {
            let unknown = vaultquake_model::counted(self.checked.unknown.len() as u64, "question");
            let _ = write!(text, "; the objects leave {unknown} undecided, listed as unknown");
        }
        // Names come from the objects, and must not control the terminal.
        text.replace(|it: char| it.is_control() && it != '\n', "\u{fffd}")
    }

    /// The values if they are named, otherwise the file of the objects, otherwise the template of the chart.
    fn place<'p>(
        &'p self,
        finding: &Finding,
        file: Option<&'p Path>,
        values: Option<&'p ValuesFile>,
    ) -> Option<(&'p Path, usize)> {
        let origin = self.installation.resources.origin(finding.object.kind, &finding.object.name);
        match (values, file) {
            (Some(values), _) => Some((&values.path, values.line_of(finding))),
            (None, Some(file)) => Some((file, origin.map_or(1, |origin| origin.line))),
            (None, None) => Some((Path::new(origin?.template.as_ref()?), 1)),
        }
    }

    pub fn as_json(&self, file: Option<&Path>, values: Option<&ValuesFile>) -> Value {
        let finding = |finding: &Finding| {
            let place = self.place(finding, file, values);
            json!({
                "code": finding.code.name(),
                "severity": finding.severity.name(),
                "object": finding.object.to_string(),
                "accepted": self.reason(finding),
                "file": place.map(|(path, _)| path.to_string_lossy()),
                "line": place.map(|(_, line)| line),
                "what": finding.what,
                "why": finding.why,
                "seen": finding.seen,
                "mend": finding.mend.to_string(),
                "values": finding.mend.values(),
                "changes": finding.mend.changes.iter().map(Change::as_json).collect::<Vec<_>>(),
                "advice": finding.mend.advice,
            })
        };
        let stale = |it: &Accepted| json!({ "code": it.code.name(), "object": it.object, "line": it.line });
        let it = &self.installation;
        json!({
            "product": it.product.name(),
            "statefulset": it.name(),
            "namespace": it.namespace(),
            "replicas": it.replicas(),
            "image": it.image(),
            "problems": self.problems(),
            "findings": self.checked.findings.iter().map(finding).collect::<Vec<_>>(),
            "unknown": self.checked.unknown,
            "not_checked": self.checked.not_checked,
            "stale": self.stale().map(stale).collect::<Vec<_>>(),
        })
    }

    pub fn as_sarif(&self, file: Option<&Path>, values: Option<&ValuesFile>) -> Value {
        let entries = self.checked.findings.iter().map(|finding| {
            let details =
                self.details(finding).into_iter().map(|(label, detail)| format!("\n{label}: {detail}"));
            Entry {
                code: finding.code.name(),
                level: match finding.severity {
                    Severity::Outage => Level::Error,
                    Severity::Risk => Level::Warning,
                    Severity::Note => Level::Note,
                },
                message: format!("{}.{}", finding.what, details.collect::<String>()),
                file: self.place(finding, file, values),
                object: Some(finding.object.to_string()),
                accepted: self.reason(finding),
            }
        });
        sarif::log(&entries.collect::<Vec<_>>(), &self.remarks())
    }
}
