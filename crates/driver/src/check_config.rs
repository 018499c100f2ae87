//! `vaultquake check`: reads a server's configuration, applies the rules, and prints the findings.

use crate::error::{CommandError, usage};
use crate::exit::Exit;
use crate::frontend::outln;
use crate::options::{CheckFormat, ServerChoice};
use crate::sarif::{self, Entry, Level};
use crate::server_under_test::server_binary;
use crate::shell::shell_quote;
use serde_json::{Value, json};
use std::fmt::Write;
use std::path::PathBuf;
use vaultquake_cluster::server::ServerSpec;
use vaultquake_configcheck::{Checked, Finding, Release, Severity, check_texts};
use vaultquake_model::Server;
use vaultquake_model::input::{ConfigText, read_server_config_texts};

pub use vaultquake_configcheck::Code;

pub struct CheckOptions {
    pub paths: Vec<PathBuf>,
    /// Without one, the product is guessed from the files.
    pub server: Option<String>,
    /// The names of the codes that do not count.
    pub allow: Vec<String>,
    pub format: CheckFormat,
}

/// # Errors
/// The server or a file cannot be used.
pub fn check(options: &CheckOptions) -> Result<Exit, CommandError> {
    let texts = read_server_config_texts(&options.paths).map_err(usage)?;
    let release = options.server.as_deref().map_or_else(|| Ok(guess(&texts)), release_of)?;
    let checked = check_texts(&texts, &release).map_err(usage)?;
    let report = Report { options, release, checked };
    match options.format {
        CheckFormat::Text => outln!("{}", report.in_words()),
        CheckFormat::Json => outln!("{:#}", report.as_json(&texts)),
        CheckFormat::Sarif => outln!("{:#}", report.as_sarif()),
    }
    Ok(if report.problems() == 0 { Exit::Pass } else { Exit::Failed })
}

fn release_of(server: &str) -> Result<Release, CommandError> {
    let (product, version) = match server.parse().map_err(|error| usage(format!("--server: {error}")))? {
        ServerSpec::Version { product, version } => (product, version),
        ServerSpec::Image { .. } => {
            return Err(usage("--server: name the image's version, such as vault@1.21.4"));
        }
        ServerSpec::OnPath { .. } | ServerSpec::Binary { .. } => {
            let choice = ServerChoice { server: server.to_owned(), allow_unpinned: false };
            let binary = server_binary(&choice, &mut |_| {})?;
            (binary.product, binary.version)
        }
    };
    let release = Release::of(&Server { product: product.to_string(), version: version.clone() });
    release.ok_or_else(|| usage(format!("--server: `{version}` is not a version such as 1.21.4")))
}

/// The newest Vault, unless the files mention OpenBao or do not mention Vault.
fn guess(texts: &[ConfigText]) -> Release {
    let mentions = |word: &str| {
        let name =
            |file: &ConfigText| file.path.file_name().unwrap_or_default().to_string_lossy().to_lowercase();
        texts.iter().any(|file| name(file).contains(word) || file.text.contains(word))
    };
    Release::newest(!mentions("bao") && mentions("vault"))
}

struct Report<'o> {
    options: &'o CheckOptions,
    release: Release,
    checked: Checked,
}

impl Report<'_> {
    fn is_allowed(&self, finding: &Finding) -> bool {
        self.options.allow.iter().any(|code| code == finding.code.name())
    }

    fn problems(&self) -> usize {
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

    fn in_words(&self) -> String {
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
        let problems = match self.problems() {
            0 => "No problem found".to_owned(),
            1 => "1 problem".to_owned(),
            count => format!("{count} problems"),
        };
        let guessed = match self.options.server {
            Some(_) => "",
            None => " That server is a guess: name yours, as in `--server vault@1.21.4`.",
        };
        format!("{text}{problems} for {}.{guessed}", self.release)
    }

    fn as_sarif(&self) -> Value {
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
        let unknown = self.checked.unknown.iter().map(|it| (Level::Note, format!("unknown: {it}")));
        sarif::log(&entries.collect::<Vec<_>>(), &unknown.collect::<Vec<_>>())
    }

    fn as_json(&self, texts: &[ConfigText]) -> Value {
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
        json!({
            "server": self.release.spec(),
            "server_guessed": self.options.server.is_none(),
            "files": texts.iter().map(|file| file.path.to_string_lossy()).collect::<Vec<_>>(),
            "problems": self.problems(),
            "findings": self.checked.findings.iter().map(finding).collect::<Vec<_>>(),
            "unknown": self.checked.unknown,
        })
    }
}
