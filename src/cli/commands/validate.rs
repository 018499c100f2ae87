//! `vaultquake validate`: checks each file with the code that reads it for a command. Connects to nothing,
//! and never prints a secret.

use super::tools::AllTools;
use crate::cli::args::ValidateArgs;
use std::collections::BTreeSet;
use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};
use vaultquake_client::describe_pem;
use vaultquake_cluster::backend::attach::tls_of;
use vaultquake_cluster::snapshot::look_into;
use vaultquake_conform::Divergences;
use vaultquake_core::accept_file::AcceptFile;
use vaultquake_core::cli::args::CoreCommand;
use vaultquake_core::exit::Exit;
use vaultquake_core::frontend::{errln, outln};
use vaultquake_core::load_scenarios::{LoadedScenario, load_scenarios};
use vaultquake_core::options::{LikeOptions, RunOptions, ServerChoice, Shard};
use vaultquake_core::suite;
use vaultquake_input::client_path::parse_secrets;
use vaultquake_input::{
    Hcl, is_token, read_password, read_text, read_token, read_unseal_keys, read_unseal_or_recovery_keys,
    typed_stanzas,
};
use vaultquake_inspect::intake::running::Record;
use vaultquake_inspect::intake::{describe_objectives, is_promises_file, read_promises};
use vaultquake_model::error::{Error, Result};
use vaultquake_model::{AttachFile, TLS_NOT_VERIFIED};
use vaultquake_rehearse::kms::OperatorSeal;
use vaultquake_scenario::plan::Detail;
use vaultquake_scenario::{self as scenario, FileKind};

/// What a valid file is, or its errors.
type Checked = Result<String>;

/// `seed`, `date` and `shard` choose the runs of a suite, and `seed` the random faults of a scenario.
pub fn validate(args: &ValidateArgs) -> Exit {
    let ValidateArgs { ref paths, seed, date, shard, ref like, ref env } = *args;
    if !like.is_empty() {
        let like = LikeOptions { like: like.clone(), env: env.clone() };
        let paths = paths.clone();
        let server = ServerChoice::of_the_twin();
        let plan = RunOptions { paths, seed, date, shard, like, server, plan: true, ..RunOptions::default() };
        return vaultquake_core::cli::commands::dispatch(CoreCommand::Run(plan.into()), &AllTools);
    }
    let files = match scenario::find_named(paths).and_then(|paths| scenario::find_files(&paths)) {
        Ok(files) => files,
        Err(errors) => {
            errln!("{errors}");
            return Exit::Usage;
        }
    };
    if shard.is_some() && !files.iter().any(|path| scenario::is_suite(path)) {
        errln!("vaultquake: --shard plans only a suite, and none was named: remove --shard");
        return Exit::Usage;
    }
    let validate_one = |path: &PathBuf| -> Result<()> {
        if let Some(what) = read_text(path).ok().and_then(|text| check_by_text(path, &text)) {
            outln!("{}", valid(path, what.map_err(error)?));
            return Ok(());
        }
        // Helm values and manifests have keys that Vaultquake's own files have too.
        let is_of_kubernetes = |text: String| {
            text.lines().any(|line| ["apiVersion:", "global:"].iter().any(|key| line.starts_with(key)))
        };
        let kind = FileKind::detect(path)
            .filter(|kind| *kind == FileKind::Rules || !read_text(path).is_ok_and(is_of_kubernetes));
        let checked =
            kind.map_or_else(|| check_other(path, seed), |kind| check_yaml(path, kind, seed, date, shard));
        outln!("{}", checked?);
        for warning in kind.map(|_| scenario::invisible_characters(path)).unwrap_or_default() {
            errln!("warning: {warning}");
        }
        Ok(())
    };
    let validated = files.iter().map(|path| validate_one(path).inspect_err(|errors| errln!("{errors}")));
    let exits: Vec<_> = validated.map(|result| result.map_or(Exit::Usage, |()| Exit::Pass)).collect();
    let as_json = |(path, exit): (&PathBuf, &Exit)| serde_json::json!({ "file": path.to_string_lossy(), "valid": *exit == Exit::Pass });
    vaultquake_core::frontend::print_json(&files.iter().zip(&exits).map(as_json).collect::<Vec<_>>());
    Exit::worst(exits)
}

/// The files that their text alone gives away. `None` for any other.
fn check_by_text(path: &Path, text: &str) -> Option<Checked> {
    if is_promises_file(path, text) {
        let read = read_promises(path).map_err(Error::from);
        return Some(read.map(|_| "the promises of a deployment, for `assess`".to_owned()));
    }
    if Record::is_one(text) {
        let read = Record::parse(path, text).map_err(Error::from);
        return Some(read.map(|_| "the facts of a running cluster, for `assess`".to_owned()));
    }
    if begins_with_api_path(text) {
        return Some(match parse_secrets(text) {
            Ok(secrets) => Ok(format!("secrets for --app-secrets (paths: {})", secrets.len())),
            Err(it) => Err(format!("{}:{}: {}; {}", path.display(), it.line, it.reason, it.help).into()),
        });
    }
    Some(describe_objectives(path, text)?.map_err(Error::from))
}

/// No other file has a first key such as `secret/data/shop`.
fn begins_with_api_path(text: &str) -> bool {
    let mut lines = text.lines().filter(|line| !line.trim().is_empty() && !line.starts_with(['#', '-']));
    let key = lines.next().and_then(|line| line.split_once(':')).map(|(key, _)| key);
    key.is_some_and(|key| key.contains('/') && !key.starts_with('/') && !key.contains([' ', '=']))
}

/// `-v` shows the whole plan.
fn detail() -> Detail {
    if tracing::enabled!(tracing::Level::INFO) { Detail::Full } else { Detail::Outline }
}

fn valid(path: &Path, what: impl std::fmt::Display) -> String {
    format!("{}: valid, {what}", path.display())
}

fn error(cause: impl Into<Error>) -> Error {
    cause.into().context("error")
}

/// Reads it as `run` does, with its known findings.
fn check_scenario(path: &Path, seed: Option<u64>) -> Checked {
    let planned = load_scenarios(&[path.to_owned()], None)?;
    check_runs(planned.iter().map(|planned| (planned, seed.or(planned.scenario.seed).unwrap_or(1))))?;
    let describe = |LoadedScenario { scenario, .. }: &LoadedScenario| {
        format!("{}\n{}: valid, a scenario", scenario::plan::describe_in(detail(), scenario), scenario.name)
    };
    Ok(planned.iter().map(describe).collect())
}

/// Prints the warnings of these scenarios with their seeds, and returns what their runs would refuse.
fn check_runs<'p>(runs: impl Iterator<Item = (&'p LoadedScenario, u64)>) -> Result<()> {
    let mut warnings = BTreeSet::new();
    let mut errors = BTreeSet::new();
    for (planned, seed) in runs {
        warnings.extend(planned.warnings(seed));
        errors.extend(planned.refusal(seed));
    }
    warnings.iter().for_each(|warning| errln!("{warning}"));
    if errors.is_empty() { Ok(()) } else { Err(errors.into_iter().collect::<Vec<_>>().join("\n").into()) }
}

fn check_yaml(
    path: &Path,
    kind: FileKind,
    seed: Option<u64>,
    date: Option<jiff::civil::Date>,
    shard: Option<Shard>,
) -> Checked {
    let listed = |what: &str, entries: usize| valid(path, format!("a list of {what} (entries: {entries})"));
    match kind {
        FileKind::Scenario => return check_scenario(path, seed).map(|plan| plan + "\n"),
        FileKind::Suite => {
            let (description, tonight) = suite::preview(path, seed, date, shard, detail())?;
            check_runs(tonight.iter().map(|(planned, seed)| (planned, *seed)))?;
            Ok(description)
        }
        FileKind::Blueprint => scenario::load_blueprint(path)
            .map(|it| valid(path, format!("the blueprint `{}` (nodes: {})", it.name, it.nodes))),
        FileKind::Attach => return check_attach(path, &scenario::load_attach_file(path)?),
        FileKind::KnownFindings => {
            scenario::load_known_findings(path).map(|it| listed("known findings", it.len()))
        }
        FileKind::KnownDivergences => {
            scenario::read_yaml_with(path, Divergences::check).map(|count| listed("known divergences", count))
        }
        FileKind::Rules => scenario::load_rules(&[path.to_owned()]).map(|it| {
            let alerts = it.alerts.len();
            let recordings = it.extras.recordings.len();
            let counted = format!("rules for Prometheus (alerts: {alerts}, recording rules: {recordings})");
            valid(path, counted + "; `run --rules` shows whether their functions and metrics exist")
        }),
        FileKind::AcceptedDifferences => AcceptFile::read(path, Some(&vaultquake_conform::command::names()))
            .map(|it| {
                let findings = it.findings.len()
                    + it.violations.len()
                    + it.cases.len()
                    + it.checks.len()
                    + it.explored.len()
                    + it.endings.len();
                let what = if findings == 0 { "accepted differences" } else { "accepted findings" };
                listed(what, findings + it.differences.len())
            }),
    }
    .map_err(Into::into)
}

/// Also checks the files that it names. Missing ones are no error, because secrets often exist only where the
/// runs are.
fn check_attach(path: &Path, file: &AttachFile) -> Checked {
    let is_there = |key: &str, named: &Path| {
        if !named.exists() {
            errln!(
                "warning: {}: the file of `{key}` does not exist here, and is not checked",
                path.display()
            );
        }
        named.exists()
    };
    let mut errors = Vec::new();
    type Check = fn(&Path) -> Option<vaultquake_input::InputError>;
    let secrets: [(&str, Option<&PathBuf>, Check); 3] = [
        ("token_file", Some(&file.token_file), |path| read_token(path).err()),
        ("unseal_keys_file", file.unseal_keys_file.as_ref(), |path| read_unseal_keys(path).err()),
        ("password_file", file.postgres.as_ref().map(|it| &it.password_file), |path| {
            read_password(path).err()
        }),
    ];
    for (key, named, check) in secrets {
        let reason = named.filter(|named| is_there(key, named)).and_then(|named| check(named));
        errors.extend(reason.map(|reason| format!("{key}: {reason}")));
    }
    let tls =
        [("ca_cert", &file.ca_cert), ("client_cert", &file.client_cert), ("client_key", &file.client_key)];
    if !tls.map(|(key, named)| named.as_ref().is_none_or(|named| is_there(key, named))).contains(&false) {
        errors.extend(tls_of(file).err().map(|reason| reason.to_string()));
    }
    if file.tls_skip_verify {
        errln!("warning: {}: {TLS_NOT_VERIFIED}", path.display());
    }
    if !errors.is_empty() {
        let errors: Vec<_> =
            errors.iter().map(|reason| format!("error: {}: {reason}", path.display())).collect();
        return Err(errors.join("\n").into());
    }
    let faults = if file.disposable.is_some() { "allowed" } else { "not allowed without `disposable`" };
    let nodes = file.nodes.len();
    let services = file.services.len();
    Ok(valid(path, format!("an attach file (nodes: {nodes}, services: {services}; faults are {faults})")))
}

/// The files that servers and their tools write. What is none of them is read as a scenario, for its error
/// message.
fn check_other(path: &Path, seed: Option<u64>) -> Checked {
    let text = read_text(path).unwrap_or_default();
    let seal = Hcl::parse(&text).ok().and_then(|config| {
        let kinds = typed_stanzas(&config.entries(), "seal").ok()?.into_iter().map(|(kind, _)| kind);
        Some(kinds.collect::<Vec<_>>()).filter(|kinds| !kinds.is_empty())
    });
    let is_yaml = path.extension().is_some_and(|ending| ending == "yaml" || ending == "yml");
    let has_stanza = |name: &str| {
        text.lines().any(|line| line.trim_start_matches([' ', '\t', '{', '"', '\u{feff}']).starts_with(name))
    };
    let described = vaultquake_inspect::intake::describe(path, &text);
    let is_server_config = !is_yaml
        && described.is_none()
        && (has_stanza("storage") || has_stanza("backend \"") || text.contains("\"storage\""));
    let what = if is_server_config && vaultquake_auditlog::check(&[path.to_owned()]).is_err() {
        let errors = vaultquake_inspect::check::check_config::errors_in_text(path).map_err(error)?;
        if !errors.is_empty() {
            return Err(errors.join("\n").into());
        }
        "a server configuration, by its text; `vaultquake check` also finds risks, and asks a real server"
            .to_owned()
    } else if text.contains("-----BEGIN ") && !is_yaml && described.is_none() {
        describe_pem(path).map_err(error)?.to_owned()
    } else if !is_yaml && let Some(kinds) = seal {
        let read: Vec<_> = kinds.iter().map(|kind| OperatorSeal::read(path, kind)).collect();
        if let (false, Some(Err(reason))) = (read.iter().any(Result::is_ok), read.into_iter().next()) {
            return Err(error(reason));
        }
        "a `seal` stanza for `rehearse --seal`; other settings in the file are not read".to_owned()
    } else if let Ok(keys) = read_unseal_or_recovery_keys(path) {
        format!("a file of unseal or recovery keys (keys: {})", keys.len())
    } else if read_token(path).is_ok_and(|token| is_token(&token)) {
        "a token file".to_owned()
    } else if !is_yaml && vaultquake_auditlog::check(&[path.to_owned()]).is_ok() {
        "an audit log, by its beginning".to_owned()
    } else if let Some(described) = described {
        described.map_err(error)?.to_owned()
    } else if let Some(snapshot) = gzip_file(path) {
        look_into(snapshot).map_err(|reason| error(format!("{}: {reason}", path.display())))?;
        "a snapshot whose checksums are right".to_owned()
    } else if text.is_empty() && describe_pem(path).is_ok() {
        "a certificate".to_owned()
    } else {
        scenario::load_scenario(path).map_err(|mut errors| {
            // A file of unknown kind may hold secrets.
            if !is_yaml {
                errors.diagnostics.iter_mut().for_each(|it| it.source_line.clear());
            }
            let of_keys =
                if text.contains(" Key 1:") { read_unseal_or_recovery_keys(path).err() } else { None };
            of_keys.map_or(errors.into(), error)
        })?;
        return check_scenario(path, seed);
    };
    Ok(valid(path, what))
}

fn gzip_file(path: &Path) -> Option<File> {
    let mut magic = [0; 2];
    File::open(path).ok()?.read_exact(&mut magic).ok().filter(|()| magic == [0x1f, 0x8b])?;
    File::open(path).ok()
}
