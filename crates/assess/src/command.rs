//! The course of `vaultquake assess`: gets the facts, and shows the plan or opens the laboratory for it.

use crate::bench::Bench;
use crate::drilling::{Session, risks_so_far};
use crate::equipment::{Equipment, open_laboratory, server_candidates, state_server};
use crate::logged_growth::LoggedGrowth;
use crate::options::AssessOptions;
use crate::plan::{DrillSetting, Timing, storage};
use crate::sizes::{Capacity, trials};
use crate::variant::Variant;
use crate::{collecting, inputs, page, questions, trend, uncertainties};
use std::path::{Path, PathBuf};
use std::time::Instant;
use vaultquake_core::accept_file::AcceptFile;
use vaultquake_core::error::{CommandError, usage};
use vaultquake_core::exit::Exit;
use vaultquake_core::frontend::{errln, outln, print_json, wants_colour};
use vaultquake_core::interrupts::Interrupts;
use vaultquake_core::progress_output::{Console, reading};
use vaultquake_core::schedule::{BusyShare, Slots};
use vaultquake_core::writable_folders::check_out;
use vaultquake_inspect::check::options::CheckFormat;
use vaultquake_inspect::intake::{Deployment, Facts, UnreadFile};
use vaultquake_inspect::traffic;
use vaultquake_inspect::traffic::Rates;
use vaultquake_model::{Storage, Verdict, Version};
use vaultquake_run::runner::Stop;

pub fn assess(options: &AssessOptions) -> Result<Exit, CommandError> {
    if options.policy {
        print_json(&serde_json::json!({ "policy": vaultquake_inspect::collect::POLICY }));
        outln!("{}", vaultquake_inspect::collect::POLICY.trim_end());
        return Ok(Exit::Pass);
    }
    vaultquake_cluster::machine::keep_mounts_private();
    let console = Console::new();
    let accepted = AcceptFile::from_option(options.accept.as_deref())?.findings;
    let (record, paths) = collecting::record(options, &console)?;
    if let Some((record, path)) = record.as_ref().zip(options.collect.as_ref()) {
        collecting::write(record, path).map_err(usage)?;
        console.line(&format!(
            "wrote {}, which `vaultquake assess` takes in place of the cluster",
            path.display()
        ));
    }
    let survey = console.line_if_slow(&reading(&paths), || {
        vaultquake_inspect::intake::survey_with(&paths, &[], record.as_ref())
    });
    let survey = match (survey, &options.write) {
        (Ok(survey), _) => survey,
        (Err(error), Some(sheet)) if error.lacks_facts() => {
            print_json(&serde_json::json!({ "facts": Facts::default().sheet() }));
            return write_sheet(sheet, None);
        }
        (Err(error), _) => return Err(usage(inputs::refusal(&error, &options.paths))),
    };
    let (mut deployment, ignored) =
        inputs::choose(survey, &options.paths, options.env.as_deref()).map_err(usage)?;
    inputs::add_named_data(&mut deployment);
    if let Some(accept) = options.accept.as_ref().and_then(|path| path.canonicalize().ok()) {
        deployment.not_understood.retain(|file| file.path.canonicalize().is_ok_and(|path| path != accept));
    }
    if options.plan
        && let Some(spec) = options.server.as_deref()
    {
        let product = spec.split(['@', '=']).next().unwrap_or_default();
        let version = spec[product.len()..].strip_prefix('@').filter(|text| Version::parse(text).is_some());
        state_server(&mut deployment.facts, product, version);
    }
    let old = if options.against.is_empty() {
        None
    } else {
        Some(inputs::read(&options.against, options.env.as_deref(), &[]))
    };
    let mut old = old.transpose().map_err(|error| usage(format!("--against: {error}")))?.map(|(old, _)| old);
    let refused = old.as_ref().and_then(|old| vaultquake_inspect::intake::refused_change(old, &deployment));
    deployment.findings.extend(refused);
    let capacity = Capacity::of_this_machine(options.within.0, &options.out, storage(&deployment).is_raft());
    let sizes = record.as_ref().map(|record| trials(&record.size, &capacity)).unwrap_or_default();
    let setting = DrillSetting {
        takeover: sizes.first().copied(),
        equipment: Equipment::of_this_machine(),
        timing: Timing::longest(old.iter().chain([&deployment])),
        traffic: read_traffic(&mut deployment, &console),
    };
    let planned = Variant::new(None, deployment.clone(), &setting, PathBuf::new());
    let servers = server_candidates(options, &deployment.facts);
    let locations = options.jobs.map_or_else(|| Slots::of_this_machine(planned.plan.weight), Slots::at_most);
    let outline = page::Outline {
        variant: &planned,
        old_facts: old.as_ref().map(|old| old.facts.sheet()),
        ignored: ignored.len(),
        server: &servers[0],
        at_once: locations.now,
        is_verbose: vaultquake_core::shell::verbosity_flag().is_some(),
        growth: setting.traffic.as_ref().map(|log| LoggedGrowth::of(log).text),
        options,
        accepted: &accepted,
    };
    if options.plan || options.collect.is_some() {
        return show_plan(&outline, &setting);
    }
    errln!("{}", outline.before_drills());

    let interrupts = Interrupts::listen()?;
    check_out(&options.out).map_err(CommandError::setup)?;
    let started_at = jiff::Timestamp::now();
    let folder = new_folder(&options.out, started_at, &deployment.name);
    let needs_postgres = old.iter().chain([&deployment]).any(|side| storage(side) == Storage::Postgresql);
    let (laboratory, server) =
        open_laboratory(options, servers, needs_postgres, &folder.join("runs"), &console)?;
    if options.server.is_some() {
        for side in old.iter_mut().chain([&mut deployment]) {
            state_server(&mut side.facts, &laboratory.server().product, Some(&laboratory.server().version));
        }
    }
    // The time limit does not count the wait for another command.
    drop(console.lock_machine()?);
    if let Some(warning) = BusyShare::warning() {
        console.line(&warning);
    }
    let began = Instant::now();
    let bench = Bench {
        laboratory,
        console,
        interrupts: interrupts.clone(),
        deadline: began + options.within.0,
        slots: locations.into(),
    };
    // Between two runs too, a signal must leave time for the report.
    let _registered = interrupts.register(&Stop::default());
    let mut earlier = trend::find(&options.out, &|reason| bench.console.line(reason));
    earlier.retain(|saved| old.is_none() && saved.is_of(&deployment.name, record.as_ref()));
    let session = Session { options, paths, sizes, earlier, bench, setting, folder, server, accepted };
    let mut assessment = session.assess(deployment, old).map_err(CommandError::setup)?;
    assessment.left_aside = ignored;
    assessment.started_at = started_at.to_string();
    assessment.took_s = began.elapsed().as_secs_f64();
    session.publish(&mut assessment, &planned.deployment.location).map_err(CommandError::setup)?;
    let standing = assessment.change.as_ref().map_or(assessment.standing, |change| change.standing);
    Ok(if interrupts.caught() { Exit::Interrupted } else { Verdict::from(standing).into() })
}

/// Prints the trend of the assessments below a folder, and returns it as JSON. `None` if there is none.
pub fn show_trend(folder: &Path) -> Option<serde_json::Value> {
    let points = trend::points(&trend::find(folder, &|reason| errln!("vaultquake: {reason}")));
    points.first()?;
    outln!("{}\n", page::trend(&points, wants_colour()).trim());
    Some(serde_json::json!({ "assessments": points }))
}

fn show_plan(outline: &page::Outline, setting: &DrillSetting) -> Result<Exit, CommandError> {
    let page::Outline { variant, options, accepted, .. } = outline;
    let risks = risks_so_far(variant, options, setting, accepted);
    if matches!(options.format, CheckFormat::Sarif) {
        print_json(&page::sarif(
            &risks,
            &outline.total_loss().losses,
            &uncertainties::undecided(variant, &variant.plan.not_run),
            &variant.deployment.location,
        ));
    } else {
        print_json(&outline.json(&risks));
    }
    outln!("{}", outline.whole(&risks, wants_colour()).trim_end());
    options.write.as_ref().map_or(Ok(Exit::Pass), |sheet| write_sheet(sheet, Some(&variant.deployment)))
}

fn write_sheet(path: &Path, deployment: Option<&Deployment>) -> Result<Exit, CommandError> {
    questions::write_sheet(path, deployment).map_err(usage)?;
    outln!(
        "\nWrote {}.\nAnswer each OPEN question by removing the `#` of the lines that are true, and assess \
         this file with the others.",
        path.display()
    );
    Ok(Exit::Pass)
}

/// A log that cannot be used is named like any other file, and the assessment goes on without it.
fn read_traffic(deployment: &mut Deployment, console: &Console) -> Option<Rates> {
    let path = deployment.audit_logs.first()?.clone();
    let log = traffic::read_logs(&deployment.audit_logs, console).map_err(|error| error.why);
    let rates = log.and_then(|log| traffic::rates(&log).map_err(String::from));
    rates.map_err(|reason| deployment.unread.push(UnreadFile { path, reason })).ok()
}

fn new_folder(out: &Path, started_at: jiff::Timestamp, name: &str) -> PathBuf {
    let name = name.replace(|c: char| !c.is_ascii_alphanumeric(), "-");
    let name = format!("{}-assess-{name:.60}", started_at.strftime("%Y%m%dT%H%M%SZ"));
    let numbered = (2..).map(|number| out.join(format!("{name}.{number}")));
    std::iter::once(out.join(&name)).chain(numbered).find(|folder| !folder.exists()).unwrap_or_default()
}
