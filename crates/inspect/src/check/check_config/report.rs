//! The result of `check` as text, JSON and SARIF.

use crate::check::options::CheckOptions;
use crate::check::sarif;
use serde_json::{Value, json};
use vaultquake_core::accept_file::AcceptedFinding;
use vaultquake_core::exit::Exit;
use vaultquake_input::ConfigText;
use vaultquake_input::configcheck::{Checked, Finding, Release, Severity, Trial, Uncertainty, Unverified};
use vaultquake_model::counted;

pub struct Report<'o> {
    pub options: &'o CheckOptions,
    pub release: Release,
    pub checked: Checked,
    pub trial: Trial,
    pub stale: Vec<AcceptedFinding>,
}

impl Report<'_> {
    fn problems(&self) -> usize {
        self.checked.findings.iter().filter(|it| it.is_problem()).count()
    }

    /// The text alone shows only about half of the mistakes for which a server refuses to start. So the check
    /// is incomplete without the server's result, unless the user has asked for the text only.
    fn is_incomplete(&self) -> bool {
        match self.trial {
            Trial::Undecided(_) => true,
            Trial::NoServer if !self.options.text_only => {
                self.checked.unverified.iter().any(|value| value.uncertainty == Uncertainty::NeedsServer)
            }
            _ => false,
        }
    }

    pub fn exit(&self) -> Exit {
        match self.problems() {
            0 if self.is_incomplete() => Exit::Inconclusive,
            0 => Exit::Pass,
            _ => Exit::Failed,
        }
    }

    pub fn describe(&self) -> String {
        let findings = self.checked.findings.iter().map(Finding::to_string);
        let remarks = self.remarks().into_iter().map(|(_, remark)| remark + "\n");
        findings.chain(remarks).chain([self.headline()]).collect()
    }

    fn remarks(&self) -> Vec<(Severity, String)> {
        let unknown = self.checked.unknown.iter().map(|it| format!("unknown: {it}"));
        let notes =
            unknown.chain(self.describe_unverified()).chain([format!("server: {}", self.describe_trial())]);
        let stale = self.stale.iter().map(|entry| (Severity::Warning, entry.stale_remark()));
        notes.map(|note| (Severity::Note, note)).chain(stale).collect()
    }

    /// One line for each reason.
    fn describe_unverified(&self) -> Vec<String> {
        let value = |it: &Unverified| format!("{} ({}:{})", it.name, it.file.display(), it.line);
        let line = |values: &[Unverified]| {
            let names: Vec<_> = values.iter().map(value).collect();
            format!("not verified: {}: {}", names.join(", "), values[0].uncertainty.reason())
        };
        self.checked.unverified.chunk_by(|a, b| a.uncertainty == b.uncertainty).map(line).collect()
    }

    fn describe_trial(&self) -> String {
        match &self.trial {
            Trial::Accepted => {
                "started in a sandbox, was initialised and unsealed, and became active".to_owned()
            }
            Trial::Refused => "refused the configuration in a sandbox".to_owned(),
            Trial::Skipped => "not started, because the text already shows an error".to_owned(),
            Trial::NoServer if self.options.text_only => "not started, because of --text-only".to_owned(),
            Trial::NoServer => format!(
                "not started, because {} is not on this machine; name its program with `--server \
                 PRODUCT=PATH`, or run `vaultquake server install {}`",
                self.release,
                self.release.spec()
            ),
            Trial::Undecided(reason) => format!("no result: {reason}"),
        }
    }

    fn headline(&self) -> String {
        let release = self.release;
        let values = self.checked.values;
        let unverified = if values.undecided > 0 {
            let verb = if values.undecided == 1 { "is" } else { "are" };
            Some(format!("{} of {} {verb} not verified", values.undecided, counted(values.total(), "value")))
        } else {
            None
        };
        let has_allowed =
            self.checked.findings.iter().any(|it| it.severity != Severity::Note && it.accepted.is_some());
        let (found, link) = match (self.problems(), &self.trial) {
            (0, _) if has_allowed => ("Only allowed problems".to_owned(), "and"),
            (0, Trial::Undecided(_)) => {
                ("No result from the server, and no error in the text".to_owned(), "and")
            }
            (0, _) if unverified.is_some() => ("No error or warning".to_owned(), "but"),
            (0, _) => ("No problem found".to_owned(), ""),
            (count, _) => (counted(count as u64, "problem"), "and"),
        };
        let unverified = unverified.map(|clause| format!(", {link} {clause}")).unwrap_or_default();
        let guessed = match self.options.server {
            Some(_) => "",
            None => " That server is a guess: name yours, as in `--server vault@1.21.4`.",
        };
        let incomplete = if self.exit() == Exit::Inconclusive {
            " The check is inconclusive without the server's result. Use --text-only to check only the text."
        } else {
            ""
        };
        format!("{found} for {release}{unverified}.{guessed}{incomplete}")
    }

    pub fn as_sarif(&self) -> Value {
        sarif::log(&self.checked.findings, &self.remarks())
    }

    pub fn as_json(&self, texts: &[ConfigText]) -> Value {
        let unverified = |Unverified { file, line, name, uncertainty }: &Unverified| json!({ "file": file.to_string_lossy(), "line": line, "option": name.trim_matches('`'), "why": uncertainty.reason() });
        let result = match self.trial {
            Trial::Accepted => "accepted",
            Trial::Refused => "refused",
            Trial::NoServer | Trial::Skipped => "not-started",
            Trial::Undecided(_) => "undecided",
        };
        json!({
            "headline": self.headline(),
            "server": self.release.spec(),
            "server_guessed": self.options.server.is_none(),
            "files": texts.iter().map(|file| file.path.to_string_lossy()).collect::<Vec<_>>(),
            "problems": self.problems(),
            "findings": self.checked.findings.iter().map(Finding::as_json).collect::<Vec<_>>(),
            "unknown": self.checked.unknown,
            "stale": self.stale.iter().map(AcceptedFinding::as_json).collect::<Vec<_>>(),
            "values": self.checked.values,
            "unverified": self.checked.unverified.iter().map(unverified).collect::<Vec<_>>(),
            "start": { "result": result, "what": self.describe_trial() },
        })
    }
}
