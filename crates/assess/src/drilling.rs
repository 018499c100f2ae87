//! The part of an assessment that has a laboratory: runs the drills, tries fixes or the user's change, and
//! writes the page.

use crate::assessment::{Assessment, Change, Difference, Loss, Metric, Patch, Risk, TriedFix, VERSION};
use crate::bench::Bench;
use crate::change::{Reach, Side, judge_change, lost_backup};
use crate::comparison::PAIRS_MIN;
use crate::conclusion::Conclusion;
use crate::equipment::other_server;
use crate::experiments::{compare_change, try_fixes, unconfirmed_drills};
use crate::forecast::forecast;
use crate::options::AssessOptions;
use crate::plan::DrillSetting;
use crate::rehearsals::Rehearsals;
use crate::risks::{accept, removal_of_voters, risks};
use crate::sizes::Trial;
use crate::statements::Statements;
use crate::total_loss::{Evidence, Restore, has_seal_key};
use crate::variant::Variant;
use crate::{
    collecting, conclusion, differences, inputs, page, rollout, running, scope, takeover, trend,
    uncertainties, violations,
};
use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::Duration;
use vaultquake_cluster::services::OpeningAttempt;
use vaultquake_core::accept_file::AcceptedFinding;
use vaultquake_core::frontend::{outln, print_json, wants_colour};
use vaultquake_inspect::check::options::CheckFormat;
use vaultquake_inspect::intake::running::RECORD_FILE;
use vaultquake_inspect::intake::{Deployment, Edit, Event, SourceLocation};
use vaultquake_model::error::Result;
use vaultquake_model::record::RunFolder;

const KEY_DRILL: Duration = Duration::from_secs(15);
const PATCH: &str = "fixes.patch";

/// The risks, without those of the restore drill and the calendar.
pub fn risks_so_far(
    variant: &Variant,
    options: &AssessOptions,
    setting: &DrillSetting,
    accepted: &[AcceptedFinding],
) -> Vec<Risk> {
    risks_with(variant, Vec::new(), options, setting, accepted)
}

fn risks_with(
    variant: &Variant,
    of_change: Vec<Risk>,
    options: &AssessOptions,
    setting: &DrillSetting,
    accepted: &[AcceptedFinding],
) -> Vec<Risk> {
    let forecast = forecast(variant, options.slo);
    let mut statements = Statements::new(&variant.deployment, &forecast, &None, setting.traffic.as_ref());
    running::judge(variant, &forecast, &[], &mut statements);
    let mut all = risks(variant, &forecast, [of_change, statements.risks].concat());
    accept(&mut all, accepted);
    all
}

/// The risks that neither side has alone.
fn risks_of_change(old: &Variant, new: &Variant) -> Vec<Risk> {
    lost_backup(&old.deployment, &new.deployment).into_iter().chain(rollout::judge(old, new).risk()).collect()
}

pub struct Session<'s> {
    pub options: &'s AssessOptions,
    /// The paths of the user's files, without what was collected from a cluster.
    pub paths: Vec<PathBuf>,
    pub sizes: Vec<Trial>,
    /// The saved assessments of this deployment, the oldest first.
    pub earlier: Vec<trend::Saved>,
    pub bench: Bench,
    pub setting: DrillSetting,
    pub folder: PathBuf,
    /// As `--server` takes it.
    pub server: String,
    pub accepted: Vec<AcceptedFinding>,
}

impl Session<'_> {
    pub fn assess(&self, deployment: Deployment, old: Option<Deployment>) -> Result<Assessment> {
        std::fs::create_dir_all(self.folder.join("runs"))?;
        deployment
            .running
            .iter()
            .try_for_each(|record| collecting::write(record, &self.folder.join(RECORD_FILE)))?;
        let current = self.variant(None, deployment)?;
        let options = self.options;
        let deployment = &current.deployment;
        let rehearsals = Rehearsals {
            bench: &self.bench,
            options,
            deployment,
            server: &self.server,
            folder: &self.folder,
        };
        let restored = if old.is_none() { rehearsals.restore() } else { None };

        let lock = self.bench.console.lock_machine().map_err(|error| error.why)?;
        let mut fixes = Vec::new();
        let mut patch = None;
        let mut change = None;
        let mut of_change = Vec::new();
        let mut without_key = None;
        match old {
            Some(old) => {
                let mut old = self.variant(Some("old files"), old)?;
                old.plan.add_rollout(&old.deployment, deployment, &self.setting);
                old.plan.write(&old.folder)?;
                change = Some(self.compare_with(&old, &current));
                of_change = risks_of_change(&old, &current);
            }
            None => {
                without_key = std::thread::scope(|scope| {
                    let beside =
                        scope.spawn(|| has_seal_key(&deployment.facts).then(|| self.lose_seal_key()));
                    self.run_drills(&current);
                    beside.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
                });
                self.measure_takeover(&current)?;
                if !options.no_fixes {
                    (fixes, patch) = self.try_fixes(&current)?;
                    fixes.extend(removal_of_voters(&current));
                }
            }
        }
        drop(lock);
        let whole = restored.iter().flatten().find(|(report, _)| report.restore_ms.is_some());
        let calendar = whole.and_then(|(report, _)| rehearsals.calendar(&report.snapshot));

        let forecast = forecast(&current, options.slo);
        let mut statements = Statements::new(deployment, &forecast, &restored, self.setting.traffic.as_ref());
        statements.add_calendar(&calendar);
        let earlier: Vec<_> = self.earlier.iter().filter_map(trend::Saved::record).collect();
        let cluster = running::judge(&current, &forecast, &earlier, &mut statements);
        statements.risks.extend(of_change);
        let mut risks = risks(&current, &forecast, statements.risks);
        let differences = differences::list(&current, &self.accepted);
        let restore = restored.iter().flatten().find_map(|(report, _)| Restore::of(report));
        let total_loss =
            Evidence { variant: &current, restore, without_key }.judge().with_accepted(&self.accepted);
        let mut unused = accept(&mut risks, &self.accepted);
        unused.retain(|entry| {
            !total_loss.losses.iter().filter_map(Loss::as_finding).any(|loss| entry.covers(&loss))
        });
        for entry in unused {
            let mut listed = differences.iter().chain(change.iter().flat_map(|change| &change.untested));
            if !listed
                .any(|listed| listed.code == entry.code && listed.accepted.as_ref() == Some(&entry.reason))
            {
                self.bench.console.line(&entry.stale_remark());
            }
        }
        let not_run = current.not_run();
        let server = self.bench.laboratory.server();
        let mut undecided = uncertainties::undecided(&current, &not_run);
        undecided.extend(differences::uncertainty_of(&differences));
        undecided.extend(uncertainties::unmeasured(&current, &risks));
        undecided.extend(violations::uncertainties_of(&current.violations, &risks));
        undecided.extend(other_server(&deployment.facts, server, options.server.is_some()));
        undecided.extend(statements.undecided);
        undecided.extend(total_loss.uncertainty());
        let facts = deployment.facts.sheet();
        let mut excused = current.violations.excused();
        excused.extend(differences.iter().filter_map(Difference::acceptance));
        let Conclusion { standing, headline, excuses } =
            conclusion::conclude(&facts, &forecast, &risks, &total_loss, &undecided, excused);
        let other_version = deployment.facts.version.value().filter(|version| **version != server.version);
        let other_version = other_version
            .map(|version| format!("You run version {version}, and the drills ran on {}.", server.version));
        Ok(Assessment {
            version: VERSION,
            deployment: deployment.name.clone(),
            server: format!("{} {}", server.product, server.version),
            started_at: String::new(),
            took_s: 0.0,
            standing,
            headline,
            total_loss,
            tested: scope::tested(&current, &forecast, server),
            not_tested: scope::not_tested(&current, &not_run, server, whole.is_some()),
            twin: current.all_readings().find_map(|reading| reading.twin),
            facts,
            not_understood: deployment.not_understood.clone(),
            risks,
            statements: statements.all,
            undecided,
            excuses,
            differences,
            forecast,
            not_run,
            fixes,
            patch,
            change,
            cluster,
            since: None,
            files: deployment.files.clone(),
            left_aside: Vec::new(),
            missing: inputs::missing(deployment),
            limits: other_version.into_iter().chain(inputs::limits(deployment)).collect(),
        })
    }

    fn lose_seal_key(&self) -> Result<Vec<OpeningAttempt>> {
        self.bench.obstacle(KEY_DRILL).map_or(Ok(()), Err)?;
        self.bench.console.line("trying recovery keys on a server whose seal has lost its key");
        self.bench.laboratory.lose_seal_key()
    }

    /// Plans the drills of these files, and writes them.
    fn variant(&self, label: Option<&'static str>, deployment: Deployment) -> Result<Variant> {
        self.variant_in(&self.setting, label, deployment)
    }

    fn variant_in(
        &self,
        setting: &DrillSetting,
        label: Option<&'static str>,
        deployment: Deployment,
    ) -> Result<Variant> {
        let folder =
            label.map_or("drills".to_owned(), |label| format!("runs/drills-{}", label.replace(' ', "-")));
        let variant = Variant::new(label, deployment, setting, self.folder.join(folder));
        variant.plan.write(&variant.folder)?;
        Ok(variant)
    }

    /// Runs each drill, and twice more if chance may have decided its result.
    fn run_drills(&self, current: &Variant) {
        let of_voters = [Event::DeadVoters]
            .into_iter()
            .chain((!self.options.no_fixes).then_some(Event::DeadVotersRemoved));
        let unread = of_voters.chain(current.events()).filter(|event| current.readings(*event).is_empty());
        self.bench.run("drills", unread.map(|event| (current, event)));
        self.bench.run(
            "confirming",
            unconfirmed_drills(current).flat_map(|event| [(current, event); PAIRS_MIN - 1]),
        );
    }

    /// Each size runs alone, because loading a store takes the whole machine.
    fn measure_takeover(&self, current: &Variant) -> Result<()> {
        let mut runs = Vec::new();
        for (trial, label) in self.sizes.iter().zip([None, Some("smaller store"), Some("smallest store")]) {
            let setting = DrillSetting { takeover: Some(*trial), ..self.setting.clone() };
            let mut sized = self.variant_in(&setting, label, current.deployment.clone())?;
            sized.violations = current.violations.clone();
            self.bench.run(&format!("a takeover with {}", trial.fill.words()), [(&sized, Event::Takeover)]);
            let Some(reading) = sized.readings(Event::Takeover).pop() else {
                current.record(Event::Takeover, Err(sized.reason_not_run(Event::Takeover).into()));
                return Ok(());
            };
            current.record(Event::Takeover, Ok(reading.clone()));
            let Some(run) = takeover::measured(trial, &reading) else {
                let reason =
                    format!("a new leader did not finish loading in time; see {}", reading.run.display());
                current.record(Event::Takeover, Err(reason.into()));
                return Ok(());
            };
            runs.push(run);
        }
        if !runs.is_empty() {
            current.takeover.get_or_init(|| takeover::estimate(runs, &current.readings(Event::LeaderLost)));
        }
        Ok(())
    }

    fn risks(&self, variant: &Variant) -> Vec<Risk> {
        risks_so_far(variant, self.options, &self.setting, &self.accepted)
    }

    fn compare_with(&self, old: &Variant, new: &Variant) -> Change {
        let differs = !old.plan.has_same_files(&new.plan)
            || old.deployment.facts.unseal.value() != new.deployment.facts.unseal.value();
        if differs {
            let paired_events = new.events().chain([Event::LeaderLost; PAIRS_MIN - 1]);
            let pairs = paired_events.flat_map(|event| [(old, event), (new, event)]);
            self.bench.run("drills", [(old, Event::Rollout)].into_iter().chain(pairs));
        }
        rollout::confirm(&self.bench, old);
        let events: BTreeSet<_> = new.events().chain(Event::GUARDS).collect();
        let comparisons = if differs { Some(compare_change(&self.bench, [old, new], events)) } else { None };
        self.run_drills(new);
        new.violations.adopt_rollout(&old.violations);
        let new_risks =
            risks_with(new, risks_of_change(old, new), self.options, &self.setting, &self.accepted);
        let paths = [&self.options.against[..], &self.options.paths];
        let reach = Reach { variants: [old, new], paths, setting: &self.setting, accepted: &self.accepted };
        judge_change(
            &Side { variant: old, risks: &self.risks(old) },
            &Side { variant: new, risks: &new_risks },
            comparisons,
            reach.untested(differs),
        )
    }

    fn try_fixes(&self, current: &Variant) -> Result<(Vec<TriedFix>, Option<Patch>)> {
        let edited = |label, edits: &[Edit]| {
            let mut variant =
                self.variant(Some(label), inputs::edited(&current.deployment, &self.paths, edits)?)?;
            variant.takeover.clone_from(&current.takeover);
            variant.violations = current.violations.with_fix();
            Ok(variant)
        };
        let trials = try_fixes(&self.bench, current, &self.risks(current), edited)?;
        if trials.edits.is_empty() {
            return Ok((trials.fixes, None));
        }
        let Some((patched, is_exact)) = trials.patched else {
            return Ok((trials.fixes, None));
        };
        let apply_in = vaultquake_inspect::intake::patch_root(&trials.edits);
        let diff = vaultquake_inspect::intake::patch(&trials.edits, &apply_in)?;
        let folder = RunFolder::at(&self.folder);
        let written = if diff.has_secret {
            folder.make_state()?.write_secret(PATCH, diff.text.as_ref())?
        } else {
            folder.write_whole(PATCH, diff.text.as_ref())?
        };
        let not_tried: Vec<_> = patched
            .events()
            .filter(|event| {
                current.events().any(|drilled| drilled == *event)
                    && patched.values(*event, &Metric::Outage).1.is_empty()
            })
            .collect();
        let forecast =
            if is_exact && not_tried.is_empty() { Some(forecast(&patched, self.options.slo)) } else { None };
        let file = written.strip_prefix(&self.folder).unwrap_or(&written).to_owned();
        Ok((
            trials.fixes,
            Some(Patch { file, apply_in, side_effects: trials.side_effects, not_tried, forecast }),
        ))
    }

    pub fn publish(&self, assessment: &mut Assessment, deployment: &SourceLocation) -> Result<()> {
        if let Some(before) = self.earlier.last() {
            assessment.since = Some(trend::Saved::of(assessment)?.since(before));
        }
        let sarif =
            page::sarif(&assessment.risks, &assessment.total_loss.losses, &assessment.undecided, deployment);
        let folder = RunFolder::at(&self.folder);
        for (name, text) in [
            (trend::RESULT, serde_json::to_string_pretty(assessment)? + "\n"),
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
                .map(|path| vaultquake_core::shell::shell_quote(&path.to_string_lossy()));
            outln!("patch:  git -C {root} apply {file}");
        }
        outln!("drills: {}", self.folder.join("drills").display());
        Ok(())
    }
}
