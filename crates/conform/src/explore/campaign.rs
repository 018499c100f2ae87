//! Shares the time out among sequences, confirmations and shrinking, on several clusters side by side.

use crate::explore::case::Case;
use crate::explore::cluster::Launcher;
use crate::explore::coverage::CoverageTally;
use crate::explore::description::Description;
use crate::explore::differences::Differences;
use crate::explore::generator::{Generator, Repertoire};
use crate::explore::invariant::Invariant;
use crate::explore::player::{Player, Responses};
use crate::explore::reproduction::{self, narrative};
use crate::explore::response::redacted;
use crate::explore::result::{Exploration, Finding, ServerResult, Suspicion, SuspicionStatus, verdict};
use crate::explore::rota::{Turn, rota};
use crate::explore::session::{Knowledge, Session};
use crate::explore::vocabulary::{Area, VOCABULARY};
use crate::explore::{known, sequence, shrink};
use rand::SeedableRng;
use rand::rngs::ChaCha12Rng;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, MutexGuard};
use std::time::{Duration, Instant};
use vaultquake_model::error::Result;
use vaultquake_model::{Server, bail, fits_glob};

/// Shares of the time: when new findings begin to be shrunk, when known ones do, and when the last sequence
/// begins.
const SHRINK_NEW_FROM: f64 = 0.3;
const SHRINK_KNOWN_FROM: f64 = 0.6;
const EXPLORE_UNTIL: f64 = 0.85;
/// For confirming the last suspicions.
const OVERTIME: Duration = Duration::from_secs(30);
/// A suspicion that this many cases did not confirm is not tried again.
const CASES_MAX: usize = 3;
const PROGRESS_EVERY: Duration = Duration::from_secs(30);

#[derive(Serialize, Deserialize)]
pub struct Plan {
    /// One server, or two to compare.
    pub subjects: Vec<Subject>,
    /// All areas if it is empty.
    pub areas: Vec<String>,
    pub seed: u64,
    pub time: Duration,
    pub clusters: usize,
    pub folder: PathBuf,
    pub command: String,
}

#[derive(Serialize, Deserialize)]
pub struct Subject {
    pub server: Server,
    pub program: PathBuf,
    /// Globs for the ids of accepted findings, each with its reason.
    pub accepted: Vec<(String, String)>,
}

impl Subject {
    fn excuse(&self, id: &str, vanishes_without: impl FnOnce(&str) -> bool) -> Option<String> {
        let accepted = self.accepted.iter().find(|(pattern, _)| fits_glob(pattern, id));
        let accepted = accepted.map(|(_, reason)| format!("accepted: {reason}"));
        accepted.or_else(|| known::cause(id, &self.server, vanishes_without).map(str::to_owned))
    }
}

/// A description, and what is drawn from it.
struct Api {
    description: Description,
    repertoires: Vec<Repertoire>,
    knowledge: Knowledge,
}

impl Api {
    fn new(description: Description, areas: &[&'static Area]) -> Self {
        let repertoires = areas.iter().map(|area| Repertoire::new(area, &description)).collect();
        Self { description, repertoires, knowledge: Knowledge::default() }
    }
}

struct Confirmed {
    server: usize,
    case: Case,
    evidence: Responses,
    known: Option<String>,
    is_shrunk: bool,
    on_other_server: Option<bool>,
}

#[derive(Default)]
struct Record {
    sequences: usize,
    tally: CoverageTally,
    /// The outcome of each case that was tried for an id.
    suspicions: BTreeMap<String, Vec<SuspicionStatus>>,
    errors: Vec<String>,
}

#[derive(Default)]
struct CampaignState {
    records: Vec<Record>,
    to_shrink: Vec<Confirmed>,
    finished: Vec<Confirmed>,
    differences: Differences,
}

struct Campaign<'a> {
    plan: &'a Plan,
    progress: &'a (dyn Fn(&str) + Sync),
    began: Instant,
    apis: Vec<Api>,
    /// What two servers have in common.
    shared: Option<Api>,
    /// It repeats, with other requests.
    rota: Vec<Turn>,
    next: AtomicUsize,
    state: Mutex<CampaignState>,
}

/// To be called in the sandbox. Writes the scripts and scenarios of the findings into the plan's folder.
pub fn explore(plan: &Plan, progress: &(dyn Fn(&str) + Sync)) -> Result<Exploration> {
    let began = Instant::now();
    let is_chosen = |area: &&Area| plan.areas.is_empty() || plan.areas.contains(&area.name);
    let areas: Vec<_> = VOCABULARY.areas.iter().filter(is_chosen).collect();
    let launchers = |worker: usize| -> Vec<_> {
        plan.subjects
            .iter()
            .zip(2 * worker..)
            .map(|(subject, number)| Launcher::new(&subject.program, number, began + plan.time + OVERTIME))
            .collect()
    };
    let mut workers: Vec<_> = (0..plan.clusters).map(launchers).collect();
    let apis = workers[0].iter_mut().map(|launcher| Ok(Api::new(Description::fetch(launcher)?, &areas)));
    let apis = apis.collect::<Result<Vec<_>>>()?;
    let shared =
        apis.get(1).map(|second| Api::new(apis[0].description.shared_with(&second.description), &areas));
    let rota =
        rota(&apis.iter().chain(&shared).map(|api| &api.repertoires[..]).collect::<Vec<_>>(), plan.seed);
    if rota.is_empty() {
        bail!("the server has no operation in these areas");
    }
    let state = Mutex::new(CampaignState {
        records: apis.iter().map(|_| Record::default()).collect(),
        ..CampaignState::default()
    });
    let campaign = Campaign { plan, progress, began, apis, shared, rota, next: AtomicUsize::new(0), state };
    std::thread::scope(|scope| {
        let campaign = &campaign;
        let threads: Vec<_> = workers
            .iter_mut()
            .zip([true, false].into_iter().cycle())
            .map(|(launchers, shrinks_early)| scope.spawn(move || campaign.work(launchers, shrinks_early)))
            .collect();
        let mut reported = Instant::now();
        while !threads.iter().all(|thread| thread.is_finished()) {
            std::thread::sleep(Duration::from_millis(100));
            if reported.elapsed() > PROGRESS_EVERY {
                reported = Instant::now();
                let sequences: usize = campaign.state().records.iter().map(|record| record.sequences).sum();
                progress(&format!(
                    "{sequences} sequences in {} of {} s",
                    began.elapsed().as_secs(),
                    plan.time.as_secs()
                ));
            }
        }
    });
    campaign.finish(&areas)
}

impl Campaign<'_> {
    fn state(&self) -> MutexGuard<'_, CampaignState> {
        self.state.lock().unwrap()
    }

    fn time_at(&self, share: f64) -> Instant {
        self.began + self.plan.time.mul_f64(share)
    }

    fn is_past(&self, share: f64) -> bool {
        Instant::now() > self.time_at(share)
    }

    /// Shrinking mostly waits for clusters, so half of the workers do it beside the sequences.
    fn work(&self, launchers: &mut [Launcher], shrinks_early: bool) {
        while !self.is_past(1.0) {
            if (shrinks_early || self.is_past(EXPLORE_UNTIL))
                && let Some(finding) = self.next_to_shrink()
            {
                self.shrink(finding, launchers);
            } else if self.is_past(EXPLORE_UNTIL) {
                return;
            } else {
                let number = self.next.fetch_add(1, Ordering::Relaxed);
                let turn = self.rota[number % self.rota.len()];
                if let Err(error) = self.run_sequence(number, turn, launchers) {
                    self.state().records[turn.server].errors.push(redacted(&error.to_string()));
                }
            }
        }
    }

    fn run_sequence(
        &self,
        number: usize,
        Turn { server, area, theme, is_compared }: Turn,
        launchers: &mut [Launcher],
    ) -> Result<()> {
        let api = match &self.shared {
            Some(shared) if is_compared => shared,
            _ => &self.apis[server],
        };
        let repertoire = &api.repertoires[area];
        let began = Instant::now();
        let mut session = Session {
            player: Player::new(launchers[server].fresh(theme.topology())?),
            generator: Generator::new(
                repertoire,
                ChaCha12Rng::seed_from_u64(self.plan.seed.rotate_left(32) ^ number as u64),
            ),
            description: &api.description,
            knowledge: &self.apis[server].knowledge,
            namespace: None,
            steps: Vec::new(),
            set_up_until: None,
            diverged: Default::default(),
            suspects: Vec::new(),
            tally: CoverageTally::default(),
        };
        sequence::run(&mut session, theme, self.time_at(EXPLORE_UNTIL));
        let Session {
            player: Player { cluster, has_panicked, breakdown, responses, .. },
            steps,
            suspects,
            tally,
            ..
        } = session;
        drop(cluster);
        let name = &repertoire.area.name;
        tracing::info!(
            "sequence {number} ({name}, {theme:?}) had {} steps in {:.1?}",
            steps.len(),
            began.elapsed()
        );
        let mut state = self.state();
        let record = &mut state.records[server];
        record.sequences += 1;
        record.tally.add(tally);
        record.errors.extend(breakdown.map(|reason| format!("{name}: {}", redacted(&reason))));
        drop(state);
        for case in suspects {
            self.confirm(server, &case, has_panicked && case.invariant == Invariant::Responds, launchers);
        }
        if is_compared {
            let differences =
                Differences::measure(&steps, &responses, theme.topology(), launchers, self.time_at(1.0))?;
            self.state().differences.add(differences);
        }
        Ok(())
    }

    fn confirm(&self, server: usize, case: &Case, has_panicked: bool, launchers: &mut [Launcher]) {
        let id = case.id();
        let subject = &self.plan.subjects[server];
        let confirmed = &self.apis[server].knowledge.confirmed;
        let tried = self.state().records[server].suspicions.get(&id).map_or(0, Vec::len);
        if tried >= CASES_MAX {
            return;
        }
        let mut status =
            if has_panicked { SuspicionStatus::PanickedOnce } else { SuspicionStatus::NotReproduced };
        for mut case in shrink::guesses(case) {
            if confirmed.lock().unwrap().contains(&id) {
                return;
            }
            match (self.began.elapsed() < self.plan.time + OVERTIME)
                .then(|| case.reproduce(&mut launchers[server]))
            {
                Some(Ok(Some(evidence))) if confirmed.lock().unwrap().insert(id.clone()) => {
                    shrink::drop_unsent(&mut case, &evidence);
                    let known = subject.excuse(&id, |paths| {
                        shrink::without_refused(&case, paths)
                            .is_some_and(|rest| matches!(rest.reproduce(&mut launchers[server]), Ok(None)))
                    });
                    let word = if known.is_some() { "known" } else { "new" };
                    (self.progress)(&format!("{word} on {}: {id}", narrative::name(&subject.server)));
                    let other = launchers.get_mut(1 - server).and_then(|other| case.reproduce(other).ok());
                    let on_other_server = other.map(|evidence| evidence.is_some());
                    let finding =
                        Confirmed { server, case, evidence, known, is_shrunk: false, on_other_server };
                    return self.state().to_shrink.push(finding);
                }
                Some(Ok(_)) => {}
                Some(Err(_)) | None => status = status.max(SuspicionStatus::NotReplayed),
            }
        }
        self.state().records[server].suspicions.entry(id).or_default().push(status);
    }

    fn next_to_shrink(&self) -> Option<Confirmed> {
        let waiting = &mut self.state().to_shrink;
        let urgency = |finding: &Confirmed| {
            (finding.known.is_some(), finding.case.topology(), finding.case.steps.len())
        };
        let (index, next) = waiting.iter().enumerate().min_by_key(|(_, finding)| urgency(finding))?;
        let from = if next.known.is_some() { SHRINK_KNOWN_FROM } else { SHRINK_NEW_FROM };
        if self.is_past(from) { Some(waiting.remove(index)) } else { None }
    }

    fn shrink(&self, mut finding: Confirmed, launchers: &mut [Launcher]) {
        let ended = shrink::shrink(&mut finding.case, &mut |smaller| {
            if self.is_past(1.0) {
                return None;
            }
            let evidence = smaller.reproduce(&mut launchers[finding.server]);
            Some(evidence.ok().flatten().map(|evidence| finding.evidence = evidence).is_some())
        });
        shrink::drop_unsent(&mut finding.case, &finding.evidence);
        finding.is_shrunk = ended.is_some();
        self.state().finished.push(finding);
    }

    fn finish(self, areas: &[&Area]) -> Result<Exploration> {
        let Self { plan, apis, .. } = self;
        let CampaignState { records, to_shrink, mut finished, differences } =
            self.state.into_inner().unwrap();
        let mut servers = Vec::new();
        for ((record, api), subject) in records.into_iter().zip(&apis).zip(&plan.subjects) {
            let confirmed = api.knowledge.confirmed.lock().unwrap();
            let open = record
                .suspicions
                .into_iter()
                .filter(|(id, _)| !confirmed.contains(id) && subject.excuse(id, |_| false).is_none());
            servers.push(ServerResult {
                server: subject.server.clone(),
                sequences: record.sequences,
                coverage: record.tally.coverage(&api.description, areas),
                findings: Vec::new(),
                unconfirmed: open
                    .filter_map(|(id, tried)| Some(Suspicion { id, status: tried.into_iter().max()? }))
                    .collect(),
                errors: record.errors,
            });
        }
        finished.extend(to_shrink);
        finished.sort_by_key(|finding| {
            (finding.server, finding.known.is_some(), finding.case.invariant, finding.case.id())
        });
        for (Confirmed { server, case, evidence, known, is_shrunk, on_other_server }, number) in
            finished.into_iter().zip(1..)
        {
            let folder = format!("findings/{number}-{}", case.invariant.name());
            reproduction::write(&plan.folder.join(&folder), &case, &evidence, &servers[server].server)?;
            let observed = narrative::observation(&case, &evidence);
            let steps = narrative::steps(&case, &evidence);
            let finding = Finding {
                id: case.id(),
                invariant: case.invariant,
                observed,
                steps,
                is_shrunk,
                known,
                on_other_server,
                folder,
            };
            servers[server].findings.push(finding);
        }
        Ok(Exploration {
            version: 1,
            verdict: verdict(&servers),
            command: plan.command.clone(),
            seed: plan.seed,
            duration_s: self.began.elapsed().as_secs(),
            servers,
            comparison: apis
                .get(1)
                .map(|second| differences.grouped([&apis[0].description, &second.description], areas)),
        })
    }
}
