//! `vaultquake conform`.

mod column;
mod existing_server;
mod explore;
pub mod options;
mod service;

use crate as conformance;
use crate::command::options::{ConformFormat, ConformOptions};
use crate::{Case, Divergences, Limits, Proof, ServerUnderTest, SubjectChoice, SubjectError, matching};
use column::Column;
use std::sync::Arc;
use std::time::Instant;
use vaultquake_cluster::machine::{self, FileLock};
use vaultquake_cluster::server::ProvisionOptions;
use vaultquake_cluster::services::{self, Installation};
use vaultquake_core::accept_file::{AcceptFile, ConformNames};
use vaultquake_core::error::CommandError;
use vaultquake_core::exit::Exit;
use vaultquake_core::finish_folder::finish_folder;
use vaultquake_core::frontend::{errln, outln, wants_colour};
use vaultquake_core::interrupts::Interrupts;
use vaultquake_core::options::{Backend, ServerChoice, command_line};
use vaultquake_core::progress_output::{Console, TaskConsole};
use vaultquake_core::runtime::until_stopped;
use vaultquake_core::server_under_test::server_binary;
use vaultquake_core::writable_folders::check_out;
use vaultquake_docker::server_image::in_containers;
use vaultquake_model::error::Result;
use vaultquake_model::record::RunFolder;
use vaultquake_model::{
    Blueprint, CaseOutcome, CaseResult, CaseStatus, ConformanceResult, Server, ServerConformance, Verdict,
};
use vaultquake_report as report;
use vaultquake_run::folder_secrets::mask_logs;
use vaultquake_run::runner::{BackendChoice, Stop};
use vaultquake_run::watchdog;
use vaultquake_scenario::find_blueprint;

/// The blueprint for topology, TLS and audit devices. Each case sets up its own engines and policies.
const BLUEPRINT: &str = "alphapulse";

pub fn conform(args: &ConformOptions) -> Exit {
    if args.exploration.explore {
        return explore::explore(args).unwrap_or_else(CommandError::report);
    }
    let cases = matching(service::catalogue(args), &args.filter);
    if cases.is_empty() {
        errln!(
            "vaultquake: no case has {} in its id; `vaultquake conform --list` lists all cases",
            args.filter.join(" or ")
        );
        return Exit::Usage;
    }
    if args.list {
        for case in &cases {
            outln!("{:50} {}", case.id, case.meaning);
        }
        return Exit::Pass;
    }
    judge(args, &cases, &Console::new()).unwrap_or_else(CommandError::report)
}

/// The cases and laws that an accept file can name.
pub fn names() -> ConformNames {
    let cases = crate::all().into_iter().chain(crate::config_service::cases());
    let laws = crate::explore::Invariant::ALL.iter().map(|invariant| invariant.name());
    ConformNames { cases: cases.map(|case| case.id).collect(), laws: laws.collect() }
}

fn judge(args: &ConformOptions, cases: &[Case], terminal: &Arc<Console>) -> Result<Exit, CommandError> {
    let progress = &mut |text: &str| terminal.line(text);
    let divergences = divergences(AcceptFile::for_conform(args.accept.as_deref(), &names())?)?;
    check_out(&args.out).map_err(CommandError::setup)?;
    let runtime =
        tokio::runtime::Builder::new_multi_thread().enable_all().build().map_err(CommandError::setup)?;
    let columns = columns(args, &runtime, progress)?;
    let blueprint = find_blueprint(BLUEPRINT).map_err(CommandError::setup)?;
    let options = ProvisionOptions::from_env()?;
    let postgres = match &args.addr {
        _ if service::is_about_a_service(&args.service) => {
            Err("PostgreSQL, which cases for services do not use".to_owned())
        }
        None => services::fetch_or_find(&options, progress).map_err(|error| error.to_string()),
        Some(_) => Err("PostgreSQL that the server can reach".to_owned()),
    };
    let _machine =
        machine::lock::exclusive(&mut |holder| terminal.line(holder)).map_err(CommandError::setup)?;
    let started_at = jiff::Timestamp::now();
    let folder = RunFolder::create(&args.out, started_at, "conform", u64::from(std::process::id()))
        .map_err(CommandError::setup)?;
    let _lock = FileLock::try_acquire(&folder.lock()).map_err(CommandError::setup)?;
    let interrupts = Interrupts::listen()?;
    let stop = Stop::default();
    let Some(_registered) = interrupts.register(&stop) else { return Ok(Exit::Interrupted) };

    let began = Instant::now();
    let request =
        Request { args, cases, blueprint: &blueprint, postgres: &postgres, divergences: &divergences };
    let mut servers = Vec::new();
    let mut proofs = Vec::new();
    let several = columns.len() > 1;
    let whole = folder.clone();
    for (number, column) in columns.into_iter().enumerate() {
        let at =
            if several { folder.root().join(format!("server-{}", number + 1)) } else { folder.root().into() };
        let folder = RunFolder::make(at).map_err(CommandError::setup)?;
        let part =
            terminal.part(several.then(|| format!("{} {}", column.server.product, column.server.version)));
        let is_existing = column.record.is_some();
        column.record.iter().try_for_each(|record| record.write(&folder)).map_err(CommandError::setup)?;
        // Containers, and mounts on an existing server, would outlive a kill of this process.
        let watchdog = if is_existing || args.backend == Backend::Docker {
            let program = machine::own_program().map_err(CommandError::setup)?;
            Some(watchdog::spawn(&program, &whole).map_err(CommandError::setup)?)
        } else {
            None
        };
        let outcome = runtime.block_on(request.column(column, &folder, &part, &stop));
        // After an error the watchdog is not released, and so tries to remove what is left.
        if outcome.is_ok() {
            if is_existing {
                watchdog::note_undone(&folder).map_err(CommandError::setup)?;
            }
            watchdog.into_iter().for_each(watchdog::Watchdog::release);
        }
        args.service.config_service_command.iter().for_each(|line| folder.mask().add_command(line));
        mask_logs(&folder);
        finish_folder(&folder).map_err(CommandError::setup)?;
        match outcome? {
            Some((server, proof)) => {
                servers.push(server);
                proofs.extend(proof);
            }
            None => return Ok(Exit::Interrupted),
        }
    }
    if args.prove {
        return Ok(report_proofs(&proofs));
    }
    let result = ConformanceResult {
        version: ConformanceResult::VERSION,
        started_at,
        duration_ms: began.elapsed().as_secs_f64() * 1e3,
        verdict: ConformanceResult::verdict_of(&servers),
        command: command_line::for_shell("conform", args),
        servers,
    };
    write_reports(&result, args.format, &folder).map_err(CommandError::setup)?;
    Ok(exit_of(&result, args.deny_skips))
}

struct Request<'a> {
    args: &'a ConformOptions,
    cases: &'a [Case],
    blueprint: &'a Blueprint,
    postgres: &'a Result<Installation, String>,
    divergences: &'a Divergences,
}

impl Request<'_> {
    /// Starts one server, runs all cases against it and stops it. `None` if it was interrupted.
    async fn column(
        &self,
        column: Column,
        folder: &RunFolder,
        part: &TaskConsole,
        stop: &Stop,
    ) -> Result<Option<(ServerConformance, Vec<Proof>)>, CommandError> {
        let Some(subject) = self.subject(column, folder, part, stop).await? else { return Ok(None) };
        let subject = Arc::new(subject);
        let outcome = until_stopped(stop, self.run_cases(&subject, part)).await;
        subject.tear_down().await.map_err(CommandError::setup)?;
        Ok(outcome)
    }

    /// The server under test, or the service under test with the cluster behind it, if that is known.
    async fn subject(
        &self,
        column: Column,
        folder: &RunFolder,
        part: &TaskConsole,
        stop: &Stop,
    ) -> Result<Option<ServerUnderTest>, CommandError> {
        let service = service::choice(self.args)?;
        let Some(choice) = column.choice else {
            let service =
                service.ok_or_else(|| CommandError::setup("there is no server or service to test"))?;
            return ServerUnderTest::of_service(service, folder).await.map(Some).map_err(CommandError::setup);
        };
        let server = column.server;
        let postgres = self.postgres.clone();
        let prepared =
            ServerUnderTest::prepare(choice, server, self.blueprint, postgres, folder, part, stop.asked());
        let subject = match prepared.await {
            Ok(subject) => subject,
            Err(SubjectError::Interrupted) => return Ok(None),
            Err(error) => return Err(CommandError::setup(error)),
        };
        let Some(service) = service else { return Ok(Some(subject)) };
        match subject.with_service(service).await {
            Ok(subject) => Ok(Some(subject)),
            Err((subject, reason)) => {
                subject.tear_down().await.map_err(CommandError::setup)?;
                Err(CommandError::setup(reason))
            }
        }
    }

    async fn run_cases(
        &self,
        subject: &Arc<ServerUnderTest>,
        part: &TaskConsole,
    ) -> (ServerConformance, Vec<Proof>) {
        let limits =
            Limits { at_once: self.args.jobs.into(), case_within: service::case_within(&self.args.service) };
        let server = subject.server.clone();
        let backend = subject.backend.clone();
        if self.args.prove {
            let proven = |proof: &Proof| part.line(&proof_line(proof));
            let proofs = conformance::prove(subject, self.cases, limits, &proven).await;
            return (ServerConformance { server, backend, cases: Vec::new() }, proofs);
        }
        let finished = |case: &CaseResult| {
            let detail = match (case.standing(), &case.outcome) {
                (CaseStatus::Conforms | CaseStatus::KnownDivergence | CaseStatus::NotApplicable, _) => return,
                (_, CaseOutcome::Differs { documented, observed }) => {
                    format!(": documented {documented}; observed {observed}")
                }
                (_, CaseOutcome::NotJudged { missing: reason } | CaseOutcome::Broken { why: reason }) => {
                    format!(": {reason}")
                }
                _ => String::new(),
            };
            part.line(&format!("{}: {}{detail}", case.id, case.standing().words()));
        };
        let cases = conformance::run(subject, self.cases, self.divergences, limits, &finished).await;
        (ServerConformance { server, backend, cases }, Vec::new())
    }
}

fn columns(
    args: &ConformOptions,
    runtime: &tokio::runtime::Runtime,
    progress: &mut dyn FnMut(&str),
) -> Result<Vec<Column>, CommandError> {
    if let (Some(addr), Some(token_file)) = (&args.addr, &args.token_file) {
        return Ok(vec![runtime.block_on(existing_server::connect(args, addr, token_file, progress))?]);
    }
    if args.service.config_service.is_some() {
        let server = Server { product: "config-service".to_owned(), version: "unknown".to_owned() };
        return Ok(vec![Column { choice: None, server, record: None }]);
    }
    let column = |server: &String| {
        let choice = ServerChoice { server: server.clone(), allow_unpinned: args.allow_unpinned };
        if args.backend == Backend::Process {
            let binary = server_binary(&choice, progress)?;
            let server = Server { product: binary.product.to_string(), version: binary.version };
            Ok(Column { choice: Some(SubjectChoice::Process { binary: binary.path }), server, record: None })
        } else {
            let subject = in_containers(&choice, progress)?;
            let BackendChoice::Docker { image, program, .. } = subject.backend else {
                return Err(CommandError::setup("containers were requested"));
            };
            // An image that was named by the user comes without a binary for the servers beside the cluster.
            let binary = if choice.server.starts_with("image:") {
                None
            } else {
                Some(server_binary(&choice, &mut |_| {})?.path)
            };
            let choice = SubjectChoice::Docker { image, program, binary };
            Ok(Column { choice: Some(choice), server: subject.server, record: None })
        }
    };
    args.server.iter().map(column).collect()
}

/// Writes the result in every format, and prints it in this one.
fn write_reports(result: &ConformanceResult, format: ConformFormat, folder: &RunFolder) -> Result<()> {
    let json = serde_json::to_string_pretty(result)?;
    let markdown = report::conformance::markdown(result);
    let junit = report::conformance::junit(result);
    let html = report::conformance::html(result);
    folder.write_whole("conformance.json", json.as_bytes())?;
    folder.write_whole("summary.md", markdown.as_bytes())?;
    folder.write_whole("junit.xml", junit.as_bytes())?;
    folder.write_whole("report.html", html.as_bytes())?;
    if result.verdict == Verdict::Pass {
        let _ = std::fs::remove_dir_all(folder.private().join("nodes"));
    }
    match format {
        ConformFormat::Text => {
            outln!("{}", report::conformance::terminal(result, wants_colour()).trim_end());
            outln!("report: {}", folder.root().join("report.html").display());
        }
        ConformFormat::Json => outln!("{json}"),
        ConformFormat::Junit => outln!("{junit}"),
        ConformFormat::Markdown => outln!("{}", markdown.trim_end()),
        ConformFormat::Html => outln!("{html}"),
    }
    Ok(())
}

fn exit_of(result: &ConformanceResult, deny_skips: bool) -> Exit {
    let any = |standing| result.servers.iter().any(|server| server.count(standing) > 0);
    if any(CaseStatus::Broken) || deny_skips && any(CaseStatus::NotJudged) {
        return Exit::Trouble;
    }
    match result.verdict {
        Verdict::Fail => Exit::Failed,
        Verdict::Pass if any(CaseStatus::Conforms) => Exit::Pass,
        _ => Exit::Inconclusive,
    }
}

fn proof_line(proof: &Proof) -> String {
    match (&proof.skipped, proof.missed.len()) {
        (Some(reason), _) => format!("{}: no answer to edit: {reason}", proof.case),
        (None, 0) => format!("{}: fails in all {} edited runs", proof.case, proof.edits),
        (None, missed) => {
            let list = proof.missed.join("\n    ");
            format!(
                "{}: not shown to fail in {missed} of {} edited runs:\n    {list}",
                proof.case, proof.edits
            )
        }
    }
}

/// A case that still passes after an edit is a defect of the case, not of the server.
fn report_proofs(proofs: &[Proof]) -> Exit {
    let edits: usize = proofs.iter().map(|proof| proof.edits).sum();
    let missed: usize = proofs.iter().map(|proof| proof.missed.len()).sum();
    let proven = proofs.iter().filter(|proof| proof.skipped.is_none() && proof.missed.is_empty()).count();
    let skipped = proofs.iter().filter(|proof| proof.skipped.is_some()).count();
    outln!(
        "{proven} of {} cases failed in every edited run ({edits} runs, {missed} passed or broke off); {skipped} \
         had no answer to edit",
        proofs.len()
    );
    match (missed, proven) {
        (1.., _) => Exit::Trouble,
        (0, 0) => Exit::Inconclusive,
        (0, _) => Exit::Pass,
    }
}

/// The built-in divergences and the accepted ones.
fn divergences(accepted: AcceptFile) -> Result<Divergences, CommandError> {
    let mut divergences = Divergences::committed().map_err(CommandError::setup)?;
    for (case, server, reason) in accepted.cases {
        divergences.accept(case, server, &reason);
    }
    Ok(divergences)
}

#[cfg(test)]
mod tests {
    use super::{Exit, Proof, report_proofs};

    #[test]
    fn proofs_that_were_all_skipped_prove_nothing() {
        let proof = |edits, skipped| Proof { case: "kv2/read", edits, missed: Vec::new(), skipped };
        assert_eq!(report_proofs(&[proof(0, Some("not applicable".into()))]), Exit::Inconclusive);
        assert_eq!(report_proofs(&[proof(3, None)]), Exit::Pass);
    }
}
