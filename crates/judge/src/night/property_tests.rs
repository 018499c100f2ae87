//! Worse evidence never gives a better night, whatever the earlier nights were. The runs are saved real ones.

use super::{Measured, NightEvidence, NightRun};
use crate::disruption::Disruption;
use crate::verdict::judge_and_picture;
use rand::rngs::ChaCha12Rng;
use rand::{RngExt, SeedableRng};
use std::sync::LazyLock;
use vaultquake_model::Verdict::{Fail, Inconclusive, Pass};
use vaultquake_model::record::{RunFolder, SavedRun, read_run};
use vaultquake_model::testing::kill_run;
use vaultquake_model::{
    FailOn, LeftOut, LeftOutFor, Objective, ObjectiveRow, RunResult, Span, SuiteBackend, SuiteEnd, SuiteItem,
    SuiteReport, SuiteRun, Verdict,
};

const CASES: u64 = 200;
/// The first is the benchmark.
const SCENARIOS: [&str; 3] = ["kill", "partition", "freeze"];
const MTTR: &str = "failover.mttr";
const PROMISED_S: f64 = 60.0;

/// As if its scenario expected only a row that none of these bugs breaks.
fn saved(name: &str) -> Measured {
    let path = format!("{}/../../tests/mutants/saved/{name}.zip", env!("CARGO_MANIFEST_DIR"));
    let folder = tempfile::tempdir().unwrap();
    zip::ZipArchive::new(std::fs::File::open(path).unwrap()).unwrap().extract(folder.path()).unwrap();
    let mut run = read_run(&RunFolder::at(folder.path())).unwrap();
    run.info.scenario.expect = vec!["single-leader".into()];
    measure(&run)
}

fn measure(run: &SavedRun) -> Measured {
    let (result, charts) = judge_and_picture(run);
    Measured::new(&run.info.scenario, run, result, &charts, &Default::default())
}

static CLEAN: LazyLock<Measured> = LazyLock::new(|| saved("clean-contended"));
static BUGS: LazyLock<[RunResult; 3]> = LazyLock::new(|| {
    ["read-from-the-past", "losing-cas-acknowledged", "secrets-swapped"].map(|name| saved(name).result)
});
/// No saved run promises a failover.
static FAILOVER: LazyLock<ObjectiveRow> = LazyLock::new(|| {
    let rows = measure(&kill_run().promise(MTTR, "< 60 s").build()).result.objectives;
    ObjectiveRow { source: "ours".into(), ..rows.into_iter().find(|row| row.id == MTTR).unwrap() }
});

/// What one run has seen.
#[derive(Clone, Debug)]
struct Sketch {
    scenario: &'static str,
    outage_s: f64,
    expects_failover: bool,
    is_valid: bool,
    is_overloaded: bool,
    side_by_side: u16,
    bug: Option<usize>,
}

fn item(scenario: &str) -> SuiteItem {
    SuiteItem {
        group: scenario.into(),
        scenario: scenario.into(),
        backend: SuiteBackend::Process,
        server: None,
        upgrade: None,
    }
}

impl Sketch {
    fn run(&self) -> NightRun {
        let mut measured = CLEAN.clone();
        measured.is_valid = self.is_valid;
        measured.is_overloaded = self.is_overloaded;
        measured.cost = Some(("leader".into(), Disruption { seconds: self.outage_s, lasting_share: 0.0 }));
        let result = &mut measured.result;
        result.control.side_by_side = self.side_by_side;
        let verdict = if self.outage_s < PROMISED_S { Pass } else { Fail };
        let gating = self.expects_failover;
        result.objectives =
            vec![ObjectiveRow { gating, verdict, measured: Some(self.outage_s), ..FAILOVER.clone() }];
        result.verdict = if self.is_valid { Pass } else { Inconclusive };
        if gating {
            result.verdict = result.verdict.max(verdict);
        }
        if let Some(bug) = self.bug.map(|number| &BUGS[number]) {
            result.invariants.clone_from(&bug.invariants);
            result.verdict = result.verdict.max(bug.verdict);
        }
        let listed = SuiteRun {
            item: item(self.scenario),
            seed: 1,
            verdict: Some(result.verdict),
            said: String::new(),
            folder: None,
            took_ms: 1.0,
        };
        NightRun { listed, measured: Some(measured), has_harness_failed: false }
    }

    fn has_seen_nothing(&self) -> bool {
        self.is_valid && self.bug.is_none() && self.outage_s < PROMISED_S
    }
}

fn sketch_night(random: &mut ChaCha12Rng, expects_failover: bool) -> Vec<Sketch> {
    let mut all = Vec::new();
    for scenario in SCENARIOS {
        let is_benchmark = scenario == SCENARIOS[0];
        let usual_s = [10.0, 10.0, 10.0, 25.0, 70.0][random.random_range(0..5)];
        for _ in 0..random.random_range(1..=if is_benchmark { 7 } else { 2 }) {
            let outage_s = if random.random_bool(0.05) { 120.0 } else { usual_s };
            all.push(Sketch {
                scenario,
                outage_s: outage_s * random.random_range(0.9..1.1),
                expects_failover,
                is_valid: random.random_bool(0.93),
                is_overloaded: random.random_bool(0.15),
                side_by_side: if is_benchmark { 1 } else { random.random_range(1..=2) },
                bug: if random.random_bool(0.01) { Some(random.random_range(0..BUGS.len())) } else { None },
            });
        }
    }
    all
}

/// A team after up to three random nights.
struct Team {
    evidence: NightEvidence,
    nights: u64,
    expects_failover: bool,
}

impl Team {
    fn new(random: &mut ChaCha12Rng) -> Self {
        let promise = |(id, target): (&str, &str)| Objective {
            id: id.into(),
            target: target.parse().unwrap(),
            source: "ours".into(),
            words: None,
        };
        let evidence = NightEvidence {
            fail_on: if random.random_bool(0.85) { FailOn::News } else { FailOn::Failure },
            promises: [(MTTR, "< 60 s"), ("availability", ">= 99.99 %")].map(promise).into(),
            are_promises_own: random.random_bool(0.5),
            failures_per_month: random.random_range(1.0..8.0),
            benchmark: SCENARIOS[0].into(),
            ..NightEvidence::default()
        };
        let mut team = Self { evidence, nights: 0, expects_failover: random.random_bool(0.7) };
        for _ in 0..random.random_range(0..4) {
            team.live_through(&sketch_night(random, team.expects_failover));
        }
        team
    }

    /// A scenario without runs had no time to start.
    fn plan(&mut self, night: &[Sketch]) -> SuiteReport {
        self.evidence.runs = night.iter().map(Sketch::run).collect();
        let unstarted = SCENARIOS.into_iter().filter(|name| night.iter().all(|run| run.scenario != *name));
        SuiteReport {
            version: 1,
            suite: "nightly".into(),
            summary: String::new(),
            night: self.nights,
            first_seed: 1,
            within: Span::from_secs(60),
            server: "openbao".into(),
            started_at: jiff::Timestamp::UNIX_EPOCH,
            elapsed_ms: 1.0,
            end: SuiteEnd::Whole,
            runs: Vec::new(),
            left_out: unstarted
                .map(|name| LeftOut { item: item(name), reason: LeftOutFor::Budget, why: String::new() })
                .collect(),
        }
    }

    fn verdict(&mut self, night: &[Sketch]) -> Verdict {
        let suite = self.plan(night);
        self.evidence.judge(&suite).verdict.unwrap()
    }

    fn live_through(&mut self, night: &[Sketch]) {
        let suite = self.plan(night);
        let stored =
            serde_json::to_vec(&self.evidence.remember(&suite, &self.evidence.judge(&suite))).unwrap();
        self.evidence.history = serde_json::from_slice(&stored).unwrap();
        self.nights += 1;
    }
}

/// Each case has its number as its seed.
fn for_each_case(check: impl Fn(u64, &mut ChaCha12Rng, &mut Team, Vec<Sketch>)) {
    for seed in 0..CASES {
        let mut random = ChaCha12Rng::seed_from_u64(seed);
        let mut team = Team::new(&mut random);
        let night = sketch_night(&mut random, team.expects_failover);
        check(seed, &mut random, &mut team, night);
    }
}

#[test]
fn a_safety_violation_is_red_in_the_second_night_as_in_the_first() {
    for_each_case(|seed, random, team, mut night| {
        let index = random.random_range(0..night.len());
        night[index].bug = Some(random.random_range(0..BUGS.len()));
        assert_eq!(team.verdict(&night), Fail, "seed {seed}, first night");
        team.live_through(&night);
        assert_eq!(team.verdict(&night), Fail, "seed {seed}, second night");
    });
}

#[test]
fn a_longer_outage_never_improves_a_night() {
    for_each_case(|seed, random, team, night| {
        let before = team.verdict(&night);
        for index in 0..night.len() {
            let mut longer = night.clone();
            longer[index].outage_s *= random.random_range(1.0..10.0);
            assert!(team.verdict(&longer) >= before, "seed {seed}, run {index} of {longer:#?}");
        }
    });
}

#[test]
fn a_night_of_three_scenarios_never_passes_without_one_of_them() {
    for_each_case(|seed, random, team, mut night| {
        let scenario = SCENARIOS[random.random_range(0..SCENARIOS.len())];
        night.retain(|run| run.scenario != scenario);
        assert_ne!(team.verdict(&night), Pass, "seed {seed}, without {scenario}");
    });
}

/// A run that has seen something bad takes that with it. So does the outage of a run, unless it is the
/// shortest.
#[test]
fn removing_the_best_run_of_a_scenario_never_makes_a_night_pass() {
    for_each_case(|seed, _, team, night| {
        if team.verdict(&night) == Pass {
            return;
        }
        for (index, run) in night.iter().enumerate() {
            let is_shortest =
                night.iter().all(|other| other.scenario != run.scenario || other.outage_s >= run.outage_s);
            if run.has_seen_nothing() && is_shortest {
                let mut fewer = night.clone();
                fewer.remove(index);
                assert_ne!(team.verdict(&fewer), Pass, "seed {seed}, run {index} of {night:#?}");
            }
        }
    });
}
