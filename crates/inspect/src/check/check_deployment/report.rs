//! The result of `kube check` as text, as JSON and as SARIF.

use crate::check::sarif;
use crate::kubecheck::check::Checked;
use crate::kubecheck::installation::Installation;
use serde_json::{Value, json};
use std::fmt::Write;
use vaultquake_core::accept_file::AcceptedFinding;
use vaultquake_core::exit::Exit;
use vaultquake_input::configcheck::{Finding, Severity};

pub struct Report<'r> {
    pub installation: Installation<'r>,
    pub checked: Checked,
    pub stale: Vec<AcceptedFinding>,
}

impl Report<'_> {
    fn problems(&self) -> usize {
        self.checked.findings.iter().filter(|it| it.is_problem()).count()
    }

    pub fn exit(&self) -> Exit {
        match (self.problems(), self.checked.not_checked.is_empty()) {
            (1.., _) => Exit::Failed,
            (0, true) => Exit::Pass,
            // What was not seen may be wrong.
            (0, false) => Exit::Inconclusive,
        }
    }

    fn remarks(&self) -> Vec<(Severity, String)> {
        let stale = self.stale.iter().map(|entry| (Severity::Warning, entry.stale_remark()));
        let unknown = self.checked.unknown.iter().map(|it| (Severity::Note, format!("unknown: {it}")));
        let not_checked =
            self.checked.not_checked.iter().map(|it| (Severity::Error, format!("not checked: {it}")));
        unknown.chain(not_checked).chain(stale).collect()
    }

    pub fn describe(&self) -> String {
        let it = &self.installation;
        let product = it.product.title();
        let pods = it.replicas();
        let plural = if pods == 1 { "" } else { "s" };
        let mut text = format!(
            "{product} {} in namespace {}: {pods} pod{plural}, image {}\n",
            it.name(),
            it.namespace(),
            it.image()
        );
        for (number, finding) in (1..).zip(&self.checked.findings) {
            let _ = write!(text, "\n{number}. {finding}");
        }
        text.push('\n');
        text.extend(self.remarks().into_iter().map(|(_, remark)| remark + "\n"));
        text += &match (self.problems(), self.exit()) {
            (0, Exit::Inconclusive) => "no problem was found, but the check is incomplete".to_owned(),
            (0, _) if self.checked.findings.iter().any(|it| it.accepted.is_some()) => {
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

    pub fn as_json(&self) -> Value {
        let it = &self.installation;
        json!({
            "product": it.product.name(),
            "statefulset": it.name(),
            "namespace": it.namespace(),
            "replicas": it.replicas(),
            "image": it.image(),
            "problems": self.problems(),
            "findings": self.checked.findings.iter().map(Finding::as_json).collect::<Vec<_>>(),
            "unknown": self.checked.unknown,
            "not_checked": self.checked.not_checked,
            "stale": self.stale.iter().map(AcceptedFinding::as_json).collect::<Vec<_>>(),
        })
    }

    pub fn as_sarif(&self) -> Value {
        sarif::log(&self.checked.findings, &self.remarks())
    }
}
