//! The course of `vaultquake assess`: reads the files, runs the drills, tries fixes or the user's change, and writes the page.

use crate::assessment::{Assessment, Change, Forecast, Metric, Patch, Risk, TriedFix, VERSION};
use crate::bench::Bench;
use crate::change::{Side, judge_change};
use crate::comparison::PAIRS_MIN;
use crate::equipment::{Equipment, open_laboratory, other_product, server_candidates};
use crate::experiments::{compare_all, doubtful, try_fixes};
use crate::forecast::forecast;
use crate::options::AssessOptions;
use crate::plan::{Plan, Setting, Timing, storage};
use crate::rehearsals::{Rehearsals, Rehearsed};
use crate::risks::risks;
use crate::schedule::Places;
use crate::statements::Statements;
use crate::variant::Variant;
use crate::{conclusion, inputs, page};
use std::path::{Path, PathBuf};
use std::time::Instant;
use vaultquake_driver::error::{CommandError, usage};
use vaultquake_driver::exit::Exit;
use vaultquake_driver::frontend::{errln, outln, wants_colour};
use vaultquake_driver::interrupts::Interrupts;
use vaultquake_driver::progress_output::Console;
use vaultquake_driver::traffic::{self, Rates};
use vaultquake_driver::writable_folders::check_out;
use vaultquake_intake::{Deployment, Edit, UnreadFile};
use vaultquake_model::error::Result;
use vaultquake_model::record::RunFolder;
use vaultquake_model::{Product, RestoreReport, Storage, Verdict};
use vaultquake_run::runner::Stop;

const PATCH: &str = "fixes.patch";
const PRODUCT_UNKNOWN: &str =
    "The server is taken to be OpenBao, because no file shows the product; `--server vault` tests Vault.";

pub fn assess(options: &AssessOptions) -> Result<Exit, CommandError> {
    let console = Console::new();
    let (mut deployment, ignored) =
        inputs::read(&options.paths, options.env.as_deref(), &[]).map_err(usage)?;
    if options.server.is_none() && deployment.server.product.is_none() {
        deployment.assumptions.push(PRODUCT_UNKNOWN.to_owned());
    }
    let old =
        (!options.against.is_empty()).then(|| inputs::read(&options.against, options.env.as_deref(), &[]));
    let old = old.transpose().map_err(|error| usage(format!("--against: {error}")))?.map(|(old, _)| old);
    let mut setting = Setting {
        equipment: Equipment::of_this_machine(),
        timing: Timing::longest(old.iter().chain([&deployment])),
        traffic: read_traffic(&mut deployment, &console),
        is_vault: false,
    };
    let (plan, servers) = (Plan::new(&deployment, &setting), server_candidates(options, &deployment.server));
    let places = options.jobs.map_or_else(|| Places::of_this_machine(plan.weight), Places::at_most);
    let at_once = places.now;
    let outline = page::Outline {
        deployment: &deployment,
        plan: &plan,
        ignored: ignored.len(),
        server: &servers[0],
        at_once,
        slo_percent: options.slo,
    };
    if options.plan {
        let drills = Vec::from_iter(plan.drills.iter().map(|drill| drill.event));
        let planned = serde_json::json!({ "files": deployment.files, "drills": drills, "not_run": plan.not_run, "gaps": plan.gaps });
        vaultquake_driver::frontend::print_json(&planned);
        outln!("{}", outline.terminal(true, wants_colour()).trim_end());
        return Ok(Exit::Pass);
    }
    errln!("{}", outline.terminal(false, false));

    let interrupts = Interrupts::listen()?;
    check_out(&options.out).map_err(CommandError::setup)?;
    let started_at = jiff::Timestamp::now();
    let folder = new_folder(&options.out, started_at, &deployment.name);
    let needs_postgres = old.iter().chain([&deployment]).any(|it| storage(it) == Storage::Postgresql);
    let (laboratory, server) =
        open_laboratory(options, servers, needs_postgres, &folder.join("runs"), &console)?;
    setting.is_vault = laboratory.server().product == Product::Vault.to_string();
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
    let session = Session { options, bench, setting, folder, server };
    let mut assessment = session.assess(deployment, old).map_err(CommandError::setup)?;
    assessment.left_aside = ignored;
    (assessment.started_at, assessment.took_s) = (started_at.to_string(), began.elapsed().as_secs_f64());
    session.publish(&assessment).map_err(CommandError::setup)?;
    let standing = assessment.change.as_ref().map_or(assessment.standing, |change| change.standing);
    Ok(if interrupts.caught() { Exit::Interrupted } else { Verdict::from(standing).into() })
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
        match old {
            Some(old) => change = Some(self.compare_with(&self.variant(Some("old files"), old)?, &own)),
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

        let (forecast, mut statements) = self.findings(&own, &restored);
        statements.add_calendar(&calendar);
        let (risks, not_run, server) =
            (risks(&own, &forecast, statements.risks), own.not_run(), self.bench.laboratory.server());
        let mut undecided = conclusion::undecided(&own, &not_run);
        undecided.extend(other_product(deployment.server.product, server));
        undecided.extend(statements.undecided);
        let (standing, headline) = conclusion::conclude(&forecast, &risks, &undecided);
        let other_version = deployment.server.version.as_ref().filter(|version| **version != server.version);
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
            risks,
            statements: statements.all,
            undecided,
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

    fn forecast(&self, variant: &Variant) -> Forecast {
        forecast(variant, self.options.slo.or(variant.deployment.promises.slo_percent))
    }

    fn findings(&self, variant: &Variant, restored: &Rehearsed<RestoreReport>) -> (Forecast, Statements) {
        let (forecast, mut statements) = (self.forecast(variant), Statements::default());
        statements.add_backup(&variant.deployment, restored, self.setting.traffic.as_ref());
        statements.add_alerts(&variant.deployment, &forecast);
        self.setting.traffic.iter().for_each(|log| statements.add_growth(log));
        (forecast, statements)
    }

    fn risks(&self, variant: &Variant) -> Vec<Risk> {
        let (forecast, statements) = self.findings(variant, &None);
        risks(variant, &forecast, statements.risks)
    }

    fn compare_with(&self, old: &Variant, new: &Variant) -> Change {
        let differs = !old.plan.has_same_files(&new.plan);
        let comparisons = differs.then(|| compare_all(&self.bench, "comparing", [old, new], PAIRS_MIN));
        self.run_drills(new);
        judge_change(
            &Side { variant: old, risks: &self.risks(old) },
            &Side { variant: new, risks: &self.risks(new) },
            comparisons,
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
        let forecast = (is_exact && not_tried.is_empty()).then(|| self.forecast(&patched));
        let file = written.strip_prefix(&self.folder)?.to_owned();
        Ok((
            trials.fixes,
            Some(Patch { file, apply_in, side_effects: trials.side_effects, not_tried, forecast }),
        ))
    }

    fn publish(&self, assessment: &Assessment) -> Result<()> {
        let folder = RunFolder::at(&self.folder);
        for (name, text) in [
            ("assessment.json", serde_json::to_string_pretty(assessment)? + "\n"),
            (page::HTML, page::html(assessment)),
            ("summary.md", page::markdown(assessment)),
            ("junit.xml", page::junit(assessment)),
        ] {
            folder.write_whole(name, text.as_bytes())?;
        }
        outln!("\n{}", page::terminal(assessment, wants_colour()));
        vaultquake_driver::frontend::print_json(assessment);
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
