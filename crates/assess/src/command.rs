//! The course of `vaultquake assess`: reads the files, runs the drills, tries fixes or the user's change, and writes the page.

use crate::assessment::{Assessment, Change, Metric, Patch, Risk, TriedFix, VERSION};
use crate::bench::Bench;
use crate::change::{Reach, Side, judge_change, lost_backup};
use crate::comparison::PAIRS_MIN;
use crate::equipment::{Equipment, open_laboratory, other_server, server_candidates, state_server};
use crate::experiments::{compare_all, doubtful, try_fixes};
use crate::forecast::forecast;
use crate::options::AssessOptions;
use crate::plan::{Setting, Timing, storage};
use crate::rehearsals::Rehearsals;
use crate::risks::{accept, risks};
use crate::schedule::Places;
use crate::statements::Statements;
use crate::variant::Variant;
use crate::{conclusion, differences, doubts, inputs, page, questions, rollout, scope};
use std::path::{Path, PathBuf};
use std::time::Instant;
use vaultquake_driver::accept_file::{AcceptFile, AcceptedFinding};
use vaultquake_driver::error::{CommandError, usage};
use vaultquake_driver::exit::Exit;
use vaultquake_driver::frontend::{errln, outln, print_json, wants_colour};
use vaultquake_driver::interrupts::Interrupts;
use vaultquake_driver::options::CheckFormat;
use vaultquake_driver::progress_output::Console;
use vaultquake_driver::traffic::{self, Rates};
use vaultquake_driver::writable_folders::check_out;
use vaultquake_intake::{Deployment, Edit, Event, Facts, Place, UnreadFile};
use vaultquake_model::error::Result;
use vaultquake_model::record::RunFolder;
use vaultquake_model::{Storage, Verdict, Version};
use vaultquake_run::runner::Stop;

const PATCH: &str = "fixes.patch";

pub fn assess(options: &AssessOptions) -> Result<Exit, CommandError> {
    vaultquake_cluster::machine::keep_mounts_private();
    let console = Console::new();
    let accepted = AcceptFile::from_option(options.accept.as_deref())?.findings;
    let survey = match (vaultquake_intake::survey(&options.paths, &[]), &options.write) {
        (Ok(survey), _) => survey,
        (Err(error), Some(sheet)) if error.lacks_facts() => {
            print_json(&serde_json::json!({ "facts": Facts::default().sheet() }));
            return write_sheet(sheet, None);
        }
        (Err(error), _) => return Err(usage(inputs::refusal(&error, &options.paths))),
    };
    let (mut deployment, ignored) =
        inputs::choose(survey, &options.paths, options.env.as_deref()).map_err(usage)?;
    if let Some(accept) = options.accept.as_ref().and_then(|path| path.canonicalize().ok()) {
        deployment.not_understood.retain(|file| file.path.canonicalize().is_ok_and(|path| path != accept));
    }
    if let Some(spec) = options.server.as_deref().filter(|_| options.plan) {
        let product = spec.split(['@', '=']).next().unwrap_or_default();
        let version = spec[product.len()..].strip_prefix('@').filter(|text| Version::parse(text).is_some());
        state_server(&mut deployment.facts, product, version);
    }
    let old =
        (!options.against.is_empty()).then(|| inputs::read(&options.against, options.env.as_deref(), &[]));
    let mut old = old.transpose().map_err(|error| usage(format!("--against: {error}")))?.map(|(old, _)| old);
    let setting = Setting {
        equipment: Equipment::of_this_machine(),
        timing: Timing::longest(old.iter().chain([&deployment])),
        traffic: read_traffic(&mut deployment, &console),
    };
    let planned = Variant::new(None, deployment.clone(), &setting, PathBuf::new());
    let servers = server_candidates(options, &deployment.facts);
    let places = options.jobs.map_or_else(|| Places::of_this_machine(planned.plan.weight), Places::at_most);
    let outline = page::Outline {
        variant: &planned,
        ignored: ignored.len(),
        server: &servers[0],
        at_once: places.now,
        options,
    };
    if options.plan {
        return show_plan(&outline, &setting, &accepted);
    }
    errln!("{}", outline.before_drills());

    let interrupts = Interrupts::listen()?;
    check_out(&options.out).map_err(CommandError::setup)?;
    let started_at = jiff::Timestamp::now();
    let folder = new_folder(&options.out, started_at, &deployment.name);
    let needs_postgres = old.iter().chain([&deployment]).any(|it| storage(it) == Storage::Postgresql);
    let (laboratory, server) =
        open_laboratory(options, servers, needs_postgres, &folder.join("runs"), &console)?;
    for own in old.iter_mut().chain([&mut deployment]).filter(|_| options.server.is_some()) {
        state_server(&mut own.facts, &laboratory.server().product, Some(&laboratory.server().version));
    }
    // The time limit does not count the wait for another command.
    drop(console.lock_machine()?);
    let began = Instant::now();
    let bench = Bench {
        laboratory,
        console,
        interrupts: interrupts.clone(),
        deadline: began + options.within.0,
        places: places.into(),
    };
    // Between two runs too, a signal must leave time for the report.
    let _registered = interrupts.register(&Stop::default());
    let session = Session { options, bench, setting, folder, server, accepted };
    let mut assessment = session.assess(deployment, old).map_err(CommandError::setup)?;
    assessment.left_aside = ignored;
    (assessment.started_at, assessment.took_s) = (started_at.to_string(), began.elapsed().as_secs_f64());
    session.publish(&assessment, &planned.deployment.place).map_err(CommandError::setup)?;
    let standing = assessment.change.as_ref().map_or(assessment.standing, |change| change.standing);
    Ok(if interrupts.caught() { Exit::Interrupted } else { Verdict::from(standing).into() })
}

fn show_plan(
    outline: &page::Outline,
    setting: &Setting,
    accepted: &[AcceptedFinding],
) -> Result<Exit, CommandError> {
    let page::Outline { variant, options, .. } = outline;
    let risks = risks_so_far(variant, options, setting, accepted);
    if matches!(options.format, CheckFormat::Sarif) {
        print_json(&page::sarif(
            &risks,
            &doubts::undecided(variant, &variant.plan.not_run),
            &variant.deployment.place,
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
        "\nWrote {}.\nAnswer each OPEN question by removing the `#` of one line, and assess this file with the others.",
        path.display()
    );
    Ok(Exit::Pass)
}

/// Without those of the restore drill and the calendar.
fn risks_so_far(
    variant: &Variant,
    options: &AssessOptions,
    setting: &Setting,
    accepted: &[AcceptedFinding],
) -> Vec<Risk> {
    let forecast = forecast(variant, options.slo);
    let statements = Statements::new(&variant.deployment, &forecast, &None, setting.traffic.as_ref());
    let mut all = risks(variant, &forecast, statements.risks);
    accept(&mut all, accepted);
    all
}

/// Those that neither side has alone.
fn risks_of_change(old: &Variant, new: &Variant) -> Vec<Risk> {
    lost_backup(&old.deployment, &new.deployment).into_iter().chain(rollout::judge(old, new).risk()).collect()
}

/// A log that cannot be used is named like any other file, and the assessment goes on without it.
fn read_traffic(deployment: &mut Deployment, console: &Console) -> Option<Rates> {
    let path = deployment.audit_logs.first()?.clone();
    let log = traffic::read_logs(&deployment.audit_logs, console).map_err(|error| error.why);
    let rates = log.and_then(|log| traffic::rates(&log).map_err(String::from));
    rates.map_err(|why| deployment.unread.push(UnreadFile { path, why })).ok()
}

fn new_folder(out: &Path, started_at: jiff::Timestamp, name: &str) -> PathBuf {
    let name = name.replace(|it: char| !it.is_ascii_alphanumeric(), "-");
    let name = format!("{}-assess-{name:.60}", started_at.strftime("%Y%m%dT%H%M%SZ"));
    let numbered = (2..).map(|number| out.join(format!("{name}.{number}")));
    std::iter::once(out.join(&name)).chain(numbered).find(|folder| !folder.exists()).unwrap_or_default()
}

struct Session<'s> {
    options: &'s AssessOptions,
    bench: Bench,
    setting: Setting,
    folder: PathBuf,
    /// As `--server` takes it.
    server: String,
    accepted: Vec<AcceptedFinding>,
}

impl Session<'_> {
    fn assess(&self, deployment: Deployment, old: Option<Deployment>) -> Result<Assessment> {
        std::fs::create_dir_all(self.folder.join("runs"))?;
        let own = self.variant(None, deployment)?;
        let (options, deployment) = (self.options, &own.deployment);
        let rehearsals = Rehearsals {
            bench: &self.bench,
            options,
            deployment,
            server: &self.server,
            folder: &self.folder,
        };
        let restored = if old.is_none() { rehearsals.restore() } else { None };

        let lock = self.bench.console.lock_machine().map_err(|error| error.why)?;
        let (mut fixes, mut patch, mut change) = (Vec::new(), None, None);
        let mut of_change = Vec::new();
        match old {
            Some(old) => {
                let mut old = self.variant(Some("old files"), old)?;
                old.plan.add_rollout(&old.deployment, deployment, &self.setting);
                old.plan.write(&old.folder)?;
                change = Some(self.compare_with(&old, &own));
                of_change = risks_of_change(&old, &own);
            }
            None => {
                self.run_drills(&own);
                if !options.no_fixes {
                    (fixes, patch) = self.try_fixes(&own)?;
                }
            }
        }
        drop(lock);
        let whole = restored.iter().flatten().find(|(report, _)| report.restore_ms.is_some());
        let calendar = whole.and_then(|(report, _)| rehearsals.calendar(&report.snapshot));

        let forecast = forecast(&own, options.slo);
        let mut statements = Statements::new(deployment, &forecast, &restored, self.setting.traffic.as_ref());
        statements.add_calendar(&calendar);
        statements.risks.extend(of_change);
        let mut risks = risks(&own, &forecast, statements.risks);
        let differences = differences::list(&own, &self.accepted);
        for entry in accept(&mut risks, &self.accepted) {
            let mut listed = differences.iter().chain(change.iter().flat_map(|change| &change.untested));
            if !listed.any(|own| own.code == entry.code && own.accepted.as_ref() == Some(&entry.reason)) {
                self.bench.console.line(&entry.stale_remark());
            }
        }
        let not_run = own.not_run();
        let server = self.bench.laboratory.server();
        let mut undecided = doubts::undecided(&own, &not_run);
        undecided.extend(differences::doubt(&differences));
        undecided.extend(doubts::unmeasured(&own, &risks));
        undecided.extend(other_server(&deployment.facts, server, options.server.is_some()));
        undecided.extend(statements.undecided);
        let facts = deployment.facts.sheet();
        let (standing, headline) = conclusion::conclude(&facts, &forecast, &risks, &undecided);
        let other_version = deployment.facts.version.value().filter(|version| **version != server.version);
        let other_version = other_version.map(|version| {
            format!("The files name version {version}, and the drills ran on {}.", server.version)
        });
        Ok(Assessment {
            version: VERSION,
            deployment: deployment.name.clone(),
            server: format!("{} {}", server.product, server.version),
            started_at: String::new(),
            took_s: 0.0,
            standing,
            headline,
            tested: scope::tested(&own, &forecast, server),
            not_tested: scope::not_tested(&own, &not_run, server, whole.is_some()),
            facts,
            not_understood: deployment.not_understood.clone(),
            risks,
            statements: statements.all,
            undecided,
            differences,
            forecast,
            not_run,
            fixes,
            patch,
            change,
            files: deployment.files.clone(),
            left_aside: Vec::new(),
            missing: inputs::missing(deployment),
            limits: other_version.into_iter().chain(inputs::limits(deployment)).collect(),
        })
    }

    /// Plans the drills of these files, and writes them.
    fn variant(&self, label: Option<&'static str>, deployment: Deployment) -> Result<Variant> {
        let folder =
            label.map_or("drills".to_owned(), |label| format!("runs/drills-{}", label.replace(' ', "-")));
        let variant = Variant::new(label, deployment, &self.setting, self.folder.join(folder));
        variant.plan.write(&variant.folder)?;
        Ok(variant)
    }

    /// Runs each drill, and twice more if chance may have decided its result.
    fn run_drills(&self, own: &Variant) {
        let unread = own.events().filter(|event| own.readings(*event).is_empty());
        self.bench.run("drills", unread.map(|event| (own, event)));
        self.bench.run("confirming", doubtful(own).flat_map(|event| [(own, event); PAIRS_MIN - 1]));
    }

    fn risks(&self, variant: &Variant) -> Vec<Risk> {
        risks_so_far(variant, self.options, &self.setting, &self.accepted)
    }

    fn compare_with(&self, old: &Variant, new: &Variant) -> Change {
        let differs = !old.plan.has_same_files(&new.plan)
            || old.deployment.facts.unseal.value() != new.deployment.facts.unseal.value();
        let pairs = new.events().flat_map(|event| [(old, event), (new, event)]);
        let pairs =
            pairs.chain([[(old, Event::LeaderLost), (new, Event::LeaderLost)]; PAIRS_MIN - 1].concat());
        self.bench.run("drills", [(old, Event::Rollout)].into_iter().chain(pairs).filter(|_| differs));
        rollout::confirm(&self.bench, old);
        let comparisons = differs.then(|| compare_all(&self.bench, "comparing", [old, new], PAIRS_MIN));
        self.run_drills(new);
        let mut new_risks = [risks_of_change(old, new), self.risks(new)].concat();
        accept(&mut new_risks, &self.accepted);
        let paths = [&self.options.against[..], &self.options.paths];
        let reach = Reach { variants: [old, new], paths, setting: &self.setting, accepted: &self.accepted };
        judge_change(
            &Side { variant: old, risks: &self.risks(old) },
            &Side { variant: new, risks: &new_risks },
            comparisons,
            reach.untested(differs),
        )
    }

    fn try_fixes(&self, own: &Variant) -> Result<(Vec<TriedFix>, Option<Patch>)> {
        let edited = |label, edits: &[Edit]| {
            let (deployment, _) = inputs::read(&self.options.paths, Some(&own.deployment.name), edits)?;
            self.variant(Some(label), deployment)
        };
        let trials = try_fixes(&self.bench, own, &self.risks(own), edited)?;
        let Some((patched, is_exact)) = trials.patched.filter(|_| !trials.edits.is_empty()) else {
            return Ok((trials.fixes, None));
        };
        let apply_in = vaultquake_intake::patch_root(&trials.edits);
        let diff = vaultquake_intake::patch(&trials.edits, &apply_in)?;
        let folder = RunFolder::at(&self.folder);
        let written = match diff.has_secret {
            true => RunFolder::make(&self.folder)?.write_secret(PATCH, diff.text.as_ref())?,
            false => folder.write_whole(PATCH, diff.text.as_ref())?,
        };
        let not_tried =
            Vec::from_iter(own.events().filter(|event| patched.values(*event, &Metric::Outage).1.is_empty()));
        let forecast = (is_exact && not_tried.is_empty()).then(|| forecast(&patched, self.options.slo));
        let file = written.strip_prefix(&self.folder)?.to_owned();
        Ok((
            trials.fixes,
            Some(Patch { file, apply_in, side_effects: trials.side_effects, not_tried, forecast }),
        ))
    }

    fn publish(&self, assessment: &Assessment, deployment: &Place) -> Result<()> {
        let sarif = page::sarif(&assessment.risks, &assessment.undecided, deployment);
        let folder = RunFolder::at(&self.folder);
        for (name, text) in [
            ("assessment.json", serde_json::to_string_pretty(assessment)? + "\n"),
            (page::HTML, page::html(assessment)),
            ("summary.md", page::markdown(assessment)),
            ("assessment.sarif", format!("{sarif:#}\n")),
            ("junit.xml", page::junit(assessment)),
        ] {
            folder.write_whole(name, text.as_bytes())?;
        }
        outln!("\n{}", page::terminal(assessment, wants_colour()));
        if matches!(self.options.format, CheckFormat::Sarif) {
            print_json(&sarif);
        } else {
            print_json(assessment);
        }
        outln!("page:   {}", self.folder.join(page::HTML).display());
        if let Some(patch) = &assessment.patch {
            let [root, file] = [patch.apply_in.clone(), std::path::absolute(self.folder.join(&patch.file))?]
                .map(|path| vaultquake_driver::shell::shell_quote(&path.to_string_lossy()));
            outln!("patch:  git -C {root} apply {file}");
        }
        outln!("drills: {}", self.folder.join("drills").display());
        Ok(())
    }
}
