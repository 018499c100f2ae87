//! `vaultquake check`: reads a server's configuration, applies the rules, lets the server judge it, and
//! prints the findings.

mod report;
mod sandboxed_server;
mod server_output;

use crate::check::options::{CheckFormat, CheckOptions};
use report::Report;
use sandboxed_server::SandboxedServer;
use std::path::PathBuf;
use vaultquake_cluster::server::{ProvisionOptions, ServerSpec, at_hand};
use vaultquake_core::accept_file::AcceptFile;
use vaultquake_core::error::{CommandError, usage};
use vaultquake_core::exit::Exit;
use vaultquake_core::frontend::outln;
use vaultquake_core::options::ServerChoice;
use vaultquake_core::server_under_test::server_binary;
use vaultquake_core::shell::shell_quote;
use vaultquake_input::configcheck::host::Host;
use vaultquake_input::configcheck::{Release, verify};
use vaultquake_input::{ConfigText, read_server_config_texts};
use vaultquake_model::Product;

pub use sandboxed_server::sandbox;
use vaultquake_input::configcheck::{Code, Finding, Fix, Severity, listener_read_twice};

/// # Errors
/// The server or a file cannot be used.
pub fn check(options: &CheckOptions) -> Result<Exit, CommandError> {
    let mut accepted = AcceptFile::from_option(options.accept.as_deref())?;
    // The other entries are for `kube check`, and so not stale.
    accepted.findings.retain(|entry| entry.object.is_none() && Code::CONFIGURATION.contains(&entry.code));
    let texts = read_server_config_texts(&options.paths).map_err(usage)?;
    let (release, named) = options.server.as_deref().map_or_else(|| Ok((guess(&texts), None)), release_of)?;
    let program = if options.text_only { None } else { named.or_else(|| program_at_hand(&release)) };
    let server = program.map(|program| SandboxedServer { program });
    let host = server.as_ref().map(|server| server as &dyn Host);
    let (mut checked, trial) = verify(&texts, &release, host).map_err(usage)?;
    checked.findings.splice(..0, read_twice(&options.paths, &texts, release.product));
    for finding in &mut checked.findings {
        finding.command = finding.scenario.map(|scenario| command(scenario, options, &release));
        let is_allowed = options.allow.iter().any(|code| code == finding.code.name());
        finding.accepted = if is_allowed { Some("allowed with --allow".to_owned()) } else { None };
    }
    let report = Report { options, release, stale: accepted.apply(&mut checked.findings), checked, trial };
    match options.format {
        CheckFormat::Text => outln!("{}", report.describe()),
        CheckFormat::Json => outln!("{:#}", report.as_json(&texts)),
        CheckFormat::Sarif => outln!("{:#}", report.as_sarif()),
    }
    Ok(report.exit())
}

/// `texts` has each file once, however many of the paths lead to it.
fn read_twice(paths: &[PathBuf], texts: &[ConfigText], product: Product) -> Vec<Finding> {
    let arguments: Vec<_> = paths.iter().filter_map(|path| std::path::absolute(path).ok()).collect();
    let of_file = |ConfigText { path, text, .. }: &ConfigText| {
        let line = listener_read_twice(product, &arguments, &std::path::absolute(path).ok()?, text)?;
        let what = "two of the paths lead to this listener, so a server that gets them all does not start";
        Some(Finding {
            location: Some((path.clone(), line)),
            fix: Fix::by_hand("name the file or its folder, and only once"),
            ..Finding::new(Severity::Error, Code::ReadTwice, what.to_owned())
        })
    };
    texts.iter().filter_map(of_file).collect()
}

/// The errors that the text of a configuration shows, each with its place.
pub fn errors_in_text(path: &std::path::Path) -> vaultquake_model::error::Result<Vec<String>> {
    let texts = read_server_config_texts(&[path.to_owned()])?;
    let (checked, _) = verify(&texts, &guess(&texts), None)?;
    let errors = checked.findings.iter().filter(|it| it.severity == Severity::Error);
    Ok(errors.map(ToString::to_string).collect())
}

/// The command that runs a scenario on a cluster with this configuration.
fn command(scenario: &str, options: &CheckOptions, release: &Release) -> String {
    let paths: Vec<_> = options.paths.iter().map(|path| shell_quote(&path.to_string_lossy())).collect();
    let server = options.server.clone().unwrap_or_else(|| release.spec());
    format!(
        "vaultquake run {scenario} --config {} --server {}",
        paths.join(" --config "),
        shell_quote(&server)
    )
}

/// The release, and its program if `server` names one.
fn release_of(server: &str) -> Result<(Release, Option<PathBuf>), CommandError> {
    let (product, version, program) =
        match server.parse().map_err(|error| usage(format!("--server: {error}")))? {
            ServerSpec::Version { product, version } => (product, version, None),
            ServerSpec::Image { .. } => {
                return Err(usage("--server: name the image's version, such as vault@1.21.4"));
            }
            ServerSpec::OnPath { .. } | ServerSpec::Binary { .. } => {
                let choice = ServerChoice { server: server.to_owned(), allow_unpinned: false };
                let binary = server_binary(&choice, &mut |_| {})?;
                (binary.product, binary.version, Some(binary.path))
            }
        };
    let release = Release::new(product, &version);
    let release =
        release.ok_or_else(|| usage(format!("--server: `{version}` is not a version such as 1.21.4")))?;
    Ok((release, program))
}

fn program_at_hand(release: &Release) -> Option<PathBuf> {
    Some(at_hand(release.product, &release.version_and_edition(), &ProvisionOptions::from_env().ok()?)?.path)
}

/// The newest Vault, unless the files mention OpenBao or do not mention Vault.
fn guess(texts: &[ConfigText]) -> Release {
    let mentions = |word: &str| {
        let name =
            |file: &ConfigText| file.path.file_name().unwrap_or_default().to_string_lossy().to_lowercase();
        texts.iter().any(|file| name(file).contains(word) || file.text.contains(word))
    };
    Release::newest(if !mentions("bao") && mentions("vault") { Product::Vault } else { Product::OpenBao })
}
