//! `vaultquake conform --explore`. Drawn requests can name any address or file, so the servers run in a
//! sandbox.

use crate::command::options::{ConformFormat, ConformOptions};
use crate::explore::{Exploration, Plan, Subject, area_names, report};
use std::time::Duration;
use vaultquake_cluster::machine::{FileLock, free_memory_mib};
use vaultquake_cluster::sandbox::{SandboxSpec, sealed_off, set_up_rootfs};
use vaultquake_core::accept_file::AcceptFile;
use vaultquake_core::error::{CommandError, usage};
use vaultquake_core::exit::Exit;
use vaultquake_core::frontend::{errln, outln, wants_colour};
use vaultquake_core::interrupts::Interrupts;
use vaultquake_core::options::{ServerChoice, command_line};
use vaultquake_core::progress_output::Console;
use vaultquake_core::sandboxed_job;
use vaultquake_core::server_under_test::server_binary;
use vaultquake_core::writable_folders::check_out;
use vaultquake_model::Server;
use vaultquake_model::error::Result;
use vaultquake_model::record::RunFolder;

const IN_SANDBOX: &[&str] = &["conform", "--explore", "--in-sandbox"];
/// The empty folder on which the sandbox puts its file system together.
const MOUNT_POINT: &str = "sandbox";
const TIME_PER_SERVER: Duration = Duration::from_secs(600);
const TIME_MIN: Duration = Duration::from_secs(20);
const TIME_MAX: Duration = Duration::from_secs(24 * 3600);
/// A cluster mostly waits, for elections and for its standbys.
const CLUSTERS_PER_CORE: usize = 4;
/// Three nodes, and their stores in memory.
const MIB_PER_CLUSTER: u64 = 700;

pub fn explore(args: &ConformOptions) -> Result<Exit, CommandError> {
    if args.exploration.in_sandbox {
        return Ok(sandboxed_job::serve(IN_SANDBOX, args.exploration.inside, run_inside));
    }
    let areas = area_names();
    if args.list {
        outln!("{}", areas.join("\n"));
        return Ok(Exit::Pass);
    }
    if let Some(unknown) = args.filter.iter().find(|word| !areas.contains(&word.as_str())) {
        return Err(usage(format!(
            "there is no area {unknown:?} to explore; the areas are {}",
            areas.join(", ")
        )));
    }
    let time = args.exploration.length.map_or(TIME_PER_SERVER * args.server.len() as u32, |span| span.0);
    if !(TIME_MIN..=TIME_MAX).contains(&time) {
        return Err(usage("--for must be between 20s and 24h"));
    }
    if args.server.len() > 2 {
        return Err(usage("--explore compares at most two servers; run it once for each pair"));
    }
    let console = Console::new();
    check_out(&args.out).map_err(CommandError::setup)?;
    let subjects = subjects(args, &console)?;
    let _interrupts = Interrupts::listen()?;
    let _machine = console.lock_machine()?;
    let result = run(args, subjects, time, &console).map_err(CommandError::setup)?;
    Ok(result.verdict.into())
}

fn subjects(args: &ConformOptions, console: &Console) -> Result<Vec<Subject>, CommandError> {
    let accepted = AcceptFile::for_conform(args.accept.as_deref(), &super::names())?.explored;
    let subject = |server: &String| {
        let choice = ServerChoice { server: server.clone(), allow_unpinned: args.allow_unpinned };
        let binary = server_binary(&choice, &mut |text| console.line(text))?;
        let server = Server { product: binary.product.to_string(), version: binary.version };
        let matcher = vaultquake_model::ReleaseMatcher::new(&server, []);
        let accepted = accepted
            .iter()
            .filter(|(_, named, _)| matcher.find([(&*named.product, &*named.version)]).is_some());
        let accepted = accepted.map(|(id, _, reason)| (id.clone(), reason.clone())).collect();
        Ok(Subject { server, program: binary.path.canonicalize().map_err(CommandError::setup)?, accepted })
    };
    args.server.iter().map(subject).collect()
}

fn run(
    args: &ConformOptions,
    subjects: Vec<Subject>,
    time: Duration,
    console: &Console,
) -> Result<Exploration> {
    let mut command = command_line::for_shell("conform", args);
    let seed = args.exploration.seed.unwrap_or_else(|| {
        let seed = rand::random_range(0..1_000_000);
        command += &format!(" --seed {seed}");
        seed
    });
    let by_cores = CLUSTERS_PER_CORE * std::thread::available_parallelism().map_or(1, usize::from);
    let by_memory = free_memory_mib().map_or(usize::MAX, |free| (free / MIB_PER_CLUSTER) as usize);
    let clusters = by_cores.min(by_memory).clamp(1, args.jobs.into());
    let folder = RunFolder::create(&args.out, jiff::Timestamp::now(), "explore", seed)?;
    let _lock = FileLock::try_acquire(&folder.lock())?;
    let plan = Plan {
        subjects,
        areas: args.filter.clone(),
        seed,
        time,
        clusters,
        folder: folder.root().canonicalize()?,
        command,
    };
    console.line(&format!(
        "exploring for {} s with seed {seed}, on {clusters} clusters at a time",
        time.as_secs()
    ));
    std::fs::create_dir(plan.folder.join(MOUNT_POINT))?;
    let result = sandboxed_job::run(IN_SANDBOX, &plan);
    std::fs::remove_dir(plan.folder.join(MOUNT_POINT))?;
    let result: Exploration = result?;

    let reports = [
        (ConformFormat::Json, "exploration.json", serde_json::to_string_pretty(&result)?),
        (ConformFormat::Markdown, "summary.md", report::markdown(&result)),
        (ConformFormat::Junit, "junit.xml", report::junit(&result)),
        (ConformFormat::Html, "report.html", report::html(&result)),
    ];
    for (format, file, text) in reports {
        folder.write_whole(file, text.as_bytes())?;
        if format == args.format {
            outln!("{}", text.trim_end());
        }
    }
    if args.format == ConformFormat::Text {
        outln!("{}", report::terminal(&result, wants_colour()).trim_end());
        outln!("\nreport: {}", folder.root().join("report.html").display());
    }
    Ok(result)
}

fn run_inside(plan: Plan) -> Result<Exploration> {
    let readable = plan.subjects.iter().map(|subject| subject.program.clone()).collect();
    set_up_rootfs(&SandboxSpec {
        at: plan.folder.join(MOUNT_POINT),
        writable: vec![plan.folder.clone()],
        readable,
    })?;
    sealed_off()?;
    crate::explore::explore(&plan, &|line| errln!("{line}"))
}
