//! The result of `check` as text, JSON and SARIF.

use crate::options::CheckOptions;
use crate::sarif::{self, Entry, Level};
use crate::shell::shell_quote;
use serde_json::{Value, json};
use std::fmt::Write;
use vaultquake_configcheck::{Checked, Finding, Release, Severity, Trial, Unverified};
use vaultquake_model::counted;
use vaultquake_model::input::ConfigText;

pub struct Report<'o> {
    pub options: &'o CheckOptions,
    pub release: Release,
    pub checked: Checked,
    pub trial: Trial,
}

impl Report<'_> {
    fn is_allowed(&self, finding: &Finding) -> bool {
        self.options.allow.iter().any(|code| code == finding.code.name())
    }

    pub fn problems(&self) -> usize {
        let counts = |finding: &&Finding| finding.severity != Severity::Note && !self.is_allowed(finding);
        self.checked.findings.iter().filter(counts).count()
    }

    /// The command that shows the finding on a cluster with this configuration.
    fn command(&self, finding: &Finding) -> Option<String> {
        let mut command = format!("vaultquake run {}", finding.scenario?);
        for path in &self.options.paths {
            let _ = write!(command, " --config {}", shell_quote(&path.to_string_lossy()));
        }
        let server = self.options.server.clone().unwrap_or_else(|| self.release.spec());
        Some(format!("{command} --server {}", shell_quote(&server)))
    }

    pub fn in_words(&self) -> String {
        let mut text = String::new();
        for finding @ Finding { code, severity, file, line, what, mend, .. } in &self.checked.findings {
            let severity = if self.is_allowed(finding) { "allowed" } else { severity.name() };
            let _ = writeln!(
                text,
                "{}:{line}: {severity}[{}]: {what}\n  mend: {mend}",
                file.display(),
                code.name()
            );
            text.extend(self.command(finding).map(|command| format!("  see it: {command}\n")));
        }
        text.extend(self.checked.unknown.iter().map(|unknown| format!("unknown: {unknown}\n")));
        text.extend(self.unverified_in_words().iter().map(|line| format!("{line}\n")));
        format!("{text}server: {}\n{}", self.trial_in_words(), self.headline())
    }

    /// One line for each reason.
    fn unverified_in_words(&self) -> Vec<String> {
        let value = |it: &Unverified| format!("{} ({}:{})", it.name, it.file.display(), it.line);
        let line = |values: &[Unverified]| {
            let names: Vec<_> = values.iter().map(value).collect();
            format!("not verified: {}: {}", names.join(", "), values[0].doubt.reason())
        };
        self.checked.unverified.chunk_by(|a, b| a.doubt == b.doubt).map(line).collect()
    }

    fn trial_in_words(&self) -> String {
        match &self.trial {
            Trial::Accepted => {
                "started in a sandbox, was initialised and unsealed, and became active".to_owned()
            }
            Trial::Refused => "refused the configuration in a sandbox".to_owned(),
            Trial::Skipped => "not started, because the text already shows an error".to_owned(),
            Trial::NoServer if self.options.text_only => "not started, because of --text-only".to_owned(),
            Trial::NoServer => format!(
                "not started, because {} is not on this machine; name its program with `--server PRODUCT=PATH`, or \
                 run `vaultquake server install {}`",
                self.release,
                self.release.spec()
            ),
            Trial::Undecided(why) => format!("no result: {why}"),
        }
    }

    fn headline(&self) -> String {
        let (release, values) = (self.release, self.checked.values);
        let unverified = (values.undecided > 0).then(|| {
            let verb = if values.undecided == 1 { "is" } else { "are" };
            format!("{} of {} {verb} not verified", values.undecided, counted(values.total(), "value"))
        });
        let has_allowed =
            self.checked.findings.iter().any(|it| it.severity != Severity::Note && self.is_allowed(it));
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
        format!("{found} for {release}{unverified}.{guessed}")
    }

    pub fn as_sarif(&self) -> Value {
        let entries = self.checked.findings.iter().map(|finding| Entry {
            code: finding.code.name(),
            level: match finding.severity {
                Severity::Error => Level::Error,
                Severity::Warning => Level::Warning,
                Severity::Note => Level::Note,
            },
            message: format!("{}\nmend: {}", finding.what, finding.mend),
            file: Some((&finding.file, finding.line)),
            object: None,
            accepted: self.is_allowed(finding).then_some("allowed with --allow"),
        });
        let unknown = self.checked.unknown.iter().map(|it| format!("unknown: {it}"));
        let notes =
            unknown.chain(self.unverified_in_words()).chain([format!("server: {}", self.trial_in_words())]);
        sarif::log(&entries.collect::<Vec<_>>(), &notes.map(|note| (Level::Note, note)).collect::<Vec<_>>())
    }

    pub fn as_json(&self, texts: &[ConfigText]) -> Value {
        let finding = |finding: &Finding| {
            json!({
                "code": finding.code.name(),
                "severity": finding.severity.name(),
                "allowed": self.is_allowed(finding),
                "file": finding.file.to_string_lossy(),
                "line": finding.line,
                "what": finding.what,
                "mend": finding.mend,
                "scenario": finding.scenario,
                "command": self.command(finding),
            })
        };
        let unverified = |Unverified { file, line, name, doubt }: &Unverified| json!({ "file": file.to_string_lossy(), "line": line, "option": name.trim_matches('`'), "why": doubt.reason() });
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
            "findings": self.checked.findings.iter().map(finding).collect::<Vec<_>>(),
            "unknown": self.checked.unknown,
            "values": self.checked.values,
            "unverified": self.checked.unverified.iter().map(unverified).collect::<Vec<_>>(),
            "start": { "result": result, "what": self.trial_in_words() },
        })
    }
}
