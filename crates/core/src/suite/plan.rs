//! Decides which scenarios of a suite run tonight, and in which order. Starts nothing.

use super::shards::Split;
use crate::accept_file::today;
use crate::load_scenarios::{LoadedScenario, load_scenarios_with};
use crate::options::Shard;
use jiff::civil::Date;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::Duration;
use vaultquake_input::configcheck::Release;
use vaultquake_model::error::{Context, Result};
use vaultquake_model::{
    FaultKind, Group, LeftOut, LeftOutFor, NightHistory, Product, Suite, SuiteItem, SuitePolicy, UpgradePair,
    bail,
};
use vaultquake_scenario::{estimated_duration, find_named, load_suite_and_policy};

/// The built-in scenario of each fault that can be an event of its own.
const OF_EVENTS: [(FaultKind, &str); 2] =
    [(FaultKind::Evict, "kubernetes/pod-evicted"), (FaultKind::LoseHost, "kubernetes/node-lost")];

const OF_PARTITIONS: &str = "partition/leader-isolated";

/// The night for which the rotation and the seeds are determined.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Night {
    pub number: u64,
    pub first_seed: u64,
}

impl Night {
    /// The night of a date, by default today. A seed without a date also counts as the number of the night.
    pub fn new(seed: Option<u64>, date: Option<Date>) -> Self {
        if let (Some(seed), None) = (seed, date) {
            return Self { number: seed, first_seed: seed };
        }
        let date = date.unwrap_or_else(today);
        let days = date.since(Date::constant(1970, 1, 1)).map_or(0, |span| span.get_days());
        let figures =
            [(i64::from(date.year()), 1_000_000), (date.month().into(), 10_000), (date.day().into(), 100)];
        // 2026-11-23 begins with seed 2026112300, so each night has its own seeds and a seed shows its night.
        let first_seed: i64 = figures.iter().map(|(figure, weight)| figure * weight).sum();
        let number = |value: i64| u64::try_from(value).unwrap_or(0);
        Self { number: number(days.into()), first_seed: seed.unwrap_or(number(first_seed)) }
    }
}

/// One planned run.
#[derive(Clone)]
pub struct SuiteEntry {
    pub item: SuiteItem,
    pub planned: LoadedScenario,
    pub seed: u64,
    /// Estimated duration.
    pub estimate: Duration,
    /// Whether it upgrades to a version that nobody has named, and that this machine may not get.
    pub has_guessed_upgrade: bool,
}

pub struct Plan {
    pub suite: Suite,
    pub policy: SuitePolicy,
    /// The first scenario of the suite, even if it does not run tonight. Its blueprint has the promises of
    /// the night.
    pub first: Option<LoadedScenario>,
    pub night: Night,
    pub tonight: Vec<SuiteEntry>,
    /// Runs that are scheduled for another night.
    pub left_out: Vec<LeftOut>,
    /// The runs left out that may run if time is left: each scenario before any gets a second backend or
    /// version, and first those whose turn is furthest away.
    pub spare: Vec<SuiteEntry>,
    /// Number of nights in a full rotation.
    pub nights: u64,
    /// With `--shard`, `tonight` has only the runs of that shard.
    pub split: Option<Split>,
}

impl Plan {
    /// Runs that take turns change places, so that those come first that have not run for the longest time.
    /// Otherwise a night that is too short would always leave out the same ones. Upgrades keep their places,
    /// because every night is to have one.
    pub fn prefer_overdue(&mut self, history: &NightHistory) {
        if !self.policy.uses_spare_time {
            return;
        }
        let last_run =
            |entry: &SuiteEntry| history.items.get(&entry.item.to_string()).map(|item| item.last_run);
        let rotates = |entry: &SuiteEntry| {
            let mut after_benchmark = self.suite.groups.iter().skip(1);
            after_benchmark.any(|group| group.name == entry.item.group && group.a_night.is_some())
        };
        for entries in
            self.tonight.split_mut(|entry| !rotates(entry) || entry.planned.scenario.replaces_versions())
        {
            entries.sort_by_cached_key(last_run);
        }
        self.spare.sort_by_cached_key(last_run);
    }
}

/// A suite with its scenarios. Every night can be planned from it.
#[derive(Clone)]
pub struct LoadedSuite {
    pub policy: SuitePolicy,
    has_guessed_upgrade: bool,
    /// The names of scenarios that give a figure only together.
    in_one_shard: BTreeSet<String>,
    suite: Suite,
    groups: Vec<Vec<(SuiteItem, LoadedScenario)>>,
}

#[cfg(test)]
pub fn expand_suite(path: &Path, night: Night) -> Result<Plan> {
    LoadedSuite::read(path, &[])?.plan(night, None)
}

impl LoadedSuite {
    /// # Errors
    /// All errors in the suite and its scenarios, formatted for the terminal.
    pub fn read(path: &Path, rules: &[PathBuf]) -> Result<Self> {
        let (suite, policy) = load_suite_and_policy(path)?;
        let groups = suite.groups.iter().map(|group| items(group, rules)).collect::<Result<_, _>>();
        let groups = groups.explain(|error| format!("{}: {error}", path.display()))?;
        Ok(Self { suite, policy, groups, has_guessed_upgrade: false, in_one_shard: BTreeSet::new() })
    }

    pub fn has_upgrade(&self) -> bool {
        self.groups.iter().flatten().any(|(_, planned)| planned.scenario.replaces_versions())
    }

    /// Makes every upgrade one of the server under test: to `to`, or else to the newest known release of its
    /// product.
    pub fn upgrade_from(&mut self, server: &str, product: Product, to: Option<String>) {
        self.has_guessed_upgrade = to.is_none();
        let pair =
            UpgradePair { from: server.into(), to: to.unwrap_or_else(|| Release::newest(product).spec()) };
        for items in &mut self.groups {
            let mut seen = BTreeSet::new();
            items.retain_mut(|(item, planned)| {
                item.upgrade = if planned.scenario.replaces_versions() { Some(pair.clone()) } else { None };
                seen.insert(item.to_string())
            });
        }
    }

    /// Runs the groups that name a release of another product on the server under test.
    pub fn keep_to(&mut self, product: Product) {
        for (item, _) in self.groups.iter_mut().flatten() {
            item.server.take_if(|server| !server.starts_with(product.name()));
        }
    }

    /// Measures each fault that has a rate once a night, after the benchmark.
    pub fn add_events(&mut self, faults_per_month: &[(FaultKind, f64)]) -> Result<()> {
        let happens = |kind| faults_per_month.iter().any(|(other, rate)| *other == kind && *rate > 0.0);
        let names = OF_EVENTS.iter().filter(|(kind, _)| happens(*kind)).map(|(_, name)| PathBuf::from(name));
        let names: Vec<_> = names.collect();
        if names.is_empty() {
            return Ok(());
        }
        let Some(benchmark) = self.suite.groups.first() else { return Ok(()) };
        let scenarios = find_named(&names)?;
        let group =
            Group { name: "kubernetes".into(), scenarios, repeat: 1, a_night: None, ..benchmark.clone() };
        self.groups.insert(1, items(&group, &[])?);
        self.suite.groups.insert(1, group);
        Ok(())
    }

    /// The month is charged with the benchmark and the events, and a latency pools the benchmark's runs. So
    /// they stay in one shard.
    pub fn keep_measures_together(&mut self) {
        let of_events = OF_EVENTS.iter().map(|(_, path)| *path).chain([OF_PARTITIONS]);
        let events = of_events.filter_map(|path| path.rsplit('/').next()).map(str::to_owned);
        let benchmark = self.groups.first().into_iter().flatten().map(|(item, _)| item.scenario.clone());
        self.in_one_shard = benchmark.chain(events).collect();
    }

    pub fn plan(self, night: Night, shard: Option<Shard>) -> Result<Plan> {
        match shard {
            Some(shard) => self.in_shard(night, shard),
            None => Ok(self.in_night(night)),
        }
    }

    fn in_night(&self, night: Night) -> Plan {
        let mut tonight = Vec::new();
        let mut left_out = Vec::new();
        let mut spare = Vec::new();
        let mut nights = 1;
        for (group, items) in self.suite.groups.iter().zip(&self.groups) {
            let count = items.len();
            nights = nights.max(group.nights(count));
            for (index, (item, planned)) in items.iter().enumerate() {
                let entry = |repetition: u16| SuiteEntry {
                    item: item.clone(),
                    planned: planned.clone(),
                    seed: night.first_seed.saturating_add(repetition.into()),
                    estimate: estimated_duration(&planned.scenario, item.backend).0,
                    has_guessed_upgrade: self.has_guessed_upgrade && item.upgrade.is_some(),
                };
                let turn = group.turn_in(index, count, night.number);
                let reason = match turn {
                    0 => {
                        tonight.extend((0..group.repeat).map(entry));
                        continue;
                    }
                    1 => "it is scheduled for tomorrow night".to_owned(),
                    later => format!("it is scheduled in {later} nights"),
                };
                left_out.push(LeftOut { item: item.clone(), reason: LeftOutFor::Rotation, why: reason });
                if self.policy.uses_spare_time {
                    spare.push((turn, entry(0)));
                }
            }
        }
        let (tonight, left_out) = each_once(tonight, left_out);
        spare.retain(|(_, entry)| left_out.iter().any(|left| left.item == entry.item));
        let mut seen: BTreeSet<_> = tonight.iter().map(|entry| entry.item.scenario.clone()).collect();
        let rank = |(turn, entry): (u64, SuiteEntry)| {
            ((!seen.insert(entry.item.scenario.clone()), Reverse(turn)), entry)
        };
        let mut spare: Vec<_> = spare.into_iter().map(rank).collect();
        spare.sort_by_key(|(rank, _)| *rank);
        Plan {
            suite: self.suite.clone(),
            policy: self.policy,
            first: self.groups.iter().flatten().next().map(|(_, planned)| planned.clone()),
            night,
            tonight,
            left_out,
            spare: spare.into_iter().map(|(_, entry)| entry).collect(),
            nights,
            split: None,
        }
    }

    /// Shards have no rotation, so the date changes only their seeds.
    fn in_shard(mut self, night: Night, shard: Shard) -> Result<Plan> {
        self.suite.groups.iter_mut().for_each(|group| group.a_night = None);
        let mut plan = self.in_night(night);
        // Runs that could get the same folder name stay together, so that the shards' folders can be copied
        // into one.
        let name = |entry: &SuiteEntry| {
            let is_together = self.in_one_shard.contains(&entry.item.scenario);
            if is_together { None } else { Some((entry.item.scenario.clone(), entry.seed)) }
        };
        let mut work = BTreeMap::<_, Duration>::new();
        plan.tonight.iter().for_each(|entry| *work.entry(name(entry)).or_default() += entry.estimate);
        let numbers = shard.assign(&work.values().copied().collect::<Vec<_>>())?;
        let number_of: BTreeMap<_, _> = work.into_keys().zip(numbers).collect();
        let mut items = vec![Vec::new(); usize::from(shard.count)];
        plan.tonight.retain(|entry| {
            let number = number_of[&name(entry)];
            items[usize::from(number) - 1].push(entry.item.clone());
            number == shard.number
        });
        Ok(Plan { split: Some(Split { shard, items }), ..plan })
    }
}

/// If two groups contain the same run, it runs once a night with the same seed. Runs of tonight are not
/// listed as left out.
fn each_once(tonight: Vec<SuiteEntry>, left_out: Vec<LeftOut>) -> (Vec<SuiteEntry>, Vec<LeftOut>) {
    let of =
        |item: &SuiteItem| (item.scenario.clone(), item.backend, item.server.clone(), item.upgrade.clone());
    let mut runs = BTreeSet::new();
    let tonight: Vec<SuiteEntry> =
        tonight.into_iter().filter(|entry| runs.insert((of(&entry.item), entry.seed))).collect();
    let mut listed: BTreeSet<_> = runs.into_iter().map(|(of, _)| of).collect();
    let left_out = left_out.into_iter().filter(|left| listed.insert(of(&left.item))).collect();
    (tonight, left_out)
}

/// Every scenario with every pair of versions on every backend.
fn items(group: &Group, rules: &[PathBuf]) -> Result<Vec<(SuiteItem, LoadedScenario)>> {
    let planned = load_scenarios_with(&group.scenarios, None, rules)?;
    if !group.upgrades.is_empty() && !planned.iter().any(|planned| planned.scenario.replaces_versions()) {
        bail!("the group `{}` has `upgrades`, but none of its scenarios upgrades a node", group.name);
    }
    let mut items = Vec::new();
    for planned in planned {
        let pairs: Vec<Option<&UpgradePair>> =
            if planned.scenario.replaces_versions() && !group.upgrades.is_empty() {
                group.upgrades.iter().map(Some).collect()
            } else {
                vec![None]
            };
        for pair in pairs {
            items.extend(group.backends.iter().map(|backend| {
                let item = SuiteItem {
                    group: group.name.clone(),
                    scenario: planned.scenario.name.clone(),
                    backend: *backend,
                    server: group.server.clone(),
                    upgrade: pair.cloned(),
                };
                (item, planned.clone())
            }));
        }
    }
    Ok(items)
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;
    use std::sync::LazyLock;
    use vaultquake_cluster::backend::{Capability, capabilities};
    use vaultquake_model::SuiteBackend;
    use vaultquake_run::fault::of_step;
    use vaultquake_scenario::find_scenarios;

    /// Reading it takes a second, so the tests share it.
    static NIGHTLY: LazyLock<LoadedSuite> = LazyLock::new(|| {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../scenarios/nightly.yaml");
        LoadedSuite::read(&path, &[]).unwrap_or_else(|error| panic!("{error}"))
    });

    pub fn shipped(night: u64) -> Plan {
        NIGHTLY.in_night(Night { number: night, first_seed: 1 })
    }

    #[test]
    fn a_night_of_vault_runs_and_upgrades_only_vault() {
        let mut suite = NIGHTLY.clone();
        suite.keep_to(Product::Vault);
        suite.upgrade_from("vault@1.19.0", Product::Vault, Some("vault@1.21.4".into()));
        let plan = suite.in_night(Night { number: 1, first_seed: 1 });
        let items = plan
            .tonight
            .iter()
            .chain(&plan.spare)
            .map(|entry| entry.item.to_string())
            .collect::<Vec<_>>()
            .join("\n");
        assert!(
            items.contains("rolling on process, vault@1.19.0 → vault@1.21.4") && !items.contains("openbao@"),
            "{items}"
        );
        assert_eq!(plan.spare.len(), plan.left_out.len());
    }

    #[test]
    fn a_night_measures_the_events_that_have_a_rate() {
        let mut suite = NIGHTLY.clone();
        suite.add_events(&[(FaultKind::Evict, 0.0), (FaultKind::LoseHost, 0.1)]).unwrap();
        let plan = suite.in_night(Night { number: 1, first_seed: 1 });
        let added = plan.tonight.iter().filter(|entry| entry.item.group == "kubernetes");
        assert_eq!(added.map(|entry| &*entry.item.scenario).collect::<Vec<_>>(), ["node-lost"]);
        assert_eq!(plan.suite.groups[0].name, "benchmark");
    }

    #[test]
    fn one_shard_has_the_benchmark_and_the_events_of_the_month() {
        let mut suite = LoadedSuite::read(&vaultquake_scenario::shipped_suites()[0], &[]).unwrap();
        suite.add_events(&[(FaultKind::Evict, 1.0)]).unwrap();
        suite.keep_measures_together();
        let plan = suite.plan(Night::new(Some(1), None), Some("1/6".parse().unwrap())).unwrap();
        let shards = plan.split.unwrap().items;
        let names = ["leader-kill", "light-load", "leader-isolated", "pod-evicted"];
        let has_one = |items: &&Vec<SuiteItem>| items.iter().any(|item| names.contains(&&*item.scenario));
        assert_eq!(shards.iter().filter(has_one).count(), 1);
    }

    #[test]
    fn a_date_or_a_seed_selects_the_night() {
        let date = Date::constant(2026, 11, 23);
        assert_eq!(Night::new(None, Some(date)), Night { number: 20_780, first_seed: 2_026_112_300 });
        assert_eq!(Night::new(Some(7), Some(date)), Night { number: 20_780, first_seed: 7 });
        assert_eq!(Night::new(Some(7), None), Night { number: 7, first_seed: 7 });
        assert_eq!(Night::new(None, Some(Date::constant(1960, 1, 1))).number, 0);
    }

    #[test]
    fn every_night_fits_its_time_and_a_rotation_runs_every_scenario() {
        let nights = shipped(0).nights;
        assert_eq!(nights, 4);
        let mut seen = BTreeSet::new();
        for night in 20_780..20_780 + nights {
            let plan = shipped(night);
            let (run, left, takes) = plan.estimated_schedule();
            assert!(left.is_empty(), "night {night}: {} do not fit", left.len());
            assert!(takes <= plan.suite.within.0 && !run.is_empty());
            seen.extend(plan.tonight.iter().map(|entry| entry.planned.path.clone()));
        }
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../scenarios");
        // The suite's file gives the reasons.
        let elsewhere = [
            "migration",
            "storage",
            "kubernetes",
            "takeover/many-leases.yaml",
            "clients/agent-locked-out.yaml",
            "clients/applications.yaml",
        ]
        .map(|folder| root.join(folder));
        let mut all: BTreeSet<PathBuf> = find_scenarios(&[root]).unwrap().into_iter().collect();
        all.retain(|path| !elsewhere.iter().any(|folder| path.starts_with(folder)));
        let never: Vec<_> = all.difference(&seen).collect();
        assert!(never.is_empty(), "no night runs {never:?}: add them to scenarios/nightly.yaml");
    }

    #[test]
    fn nights_that_are_too_short_leave_out_other_runs_in_the_next_rotation() {
        let names =
            |entries: &[SuiteEntry]| entries.iter().map(|entry| entry.item.to_string()).collect::<Vec<_>>();
        let mut history = NightHistory::default();
        let mut planned = BTreeSet::new();
        for night in 0..2 * shipped(0).nights {
            let mut plan = shipped(night);
            let in_order = names(&plan.tonight);
            let fixed = plan.tonight.iter().position(|entry| entry.item.group == "recovery").unwrap();
            plan.prefer_overdue(&history);
            assert_eq!(names(&plan.tonight[..fixed]), in_order[..fixed]);
            for name in names(&plan.tonight[..in_order.len() * 2 / 3]) {
                history.items.entry(name).or_default().last_run = jiff::Timestamp::constant(night as i64, 0);
            }
            planned.extend(in_order);
        }
        planned.retain(|name| !history.items.contains_key(name));
        assert!(planned.is_empty(), "no night ran {planned:?}");
    }

    #[test]
    fn shards_share_all_runs_evenly_on_any_date() {
        let of = |number: u16, count| {
            let night = Night { number: number.into(), first_seed: 1 };
            NIGHTLY.clone().plan(night, Some(Shard { number, count })).unwrap()
        };
        let whole = of(1, 1);
        let halves = [of(1, 2), of(2, 2)];
        assert!(whole.left_out.is_empty() && whole.tonight.len() > shipped(0).tonight.len());
        let runs = |plans: &[Plan]| {
            let entries = plans.iter().flat_map(|plan| &plan.tonight);
            let mut runs: Vec<_> = entries.map(|entry| (entry.item.to_string(), entry.seed)).collect();
            runs.sort();
            runs
        };
        assert_eq!(runs(&halves), runs(&[whole]));
        let [a, b] = halves.map(|plan| plan.tonight.iter().map(|entry| entry.estimate).sum::<Duration>());
        assert!(a.abs_diff(b) < a / 20, "{a:?} {b:?}");
    }

    #[test]
    fn every_backend_supports_its_scenarios_in_the_shipped_suite() {
        let unable = |entry: &SuiteEntry| {
            let of = match entry.item.backend {
                SuiteBackend::Process => capabilities::of_process,
                SuiteBackend::Docker => capabilities::of_docker,
            };
            let mut needs = entry.planned.scenario.possible_steps().flat_map(|step| of_step(&step).needs());
            needs.find(|ability| matches!(of(*ability), Capability::No(_)))
        };
        for night in 0..shipped(0).nights {
            for entry in shipped(night).tonight {
                assert_eq!(unable(&entry), None, "{}", entry.item);
            }
        }
    }

    #[test]
    fn a_run_in_two_groups_runs_once_a_night() {
        for night in 0..9 {
            let plan = shipped(night);
            let of = |item: &SuiteItem| (item.scenario.clone(), item.backend, item.upgrade.clone());
            let runs: Vec<_> = plan.tonight.iter().map(|entry| (of(&entry.item), entry.seed)).collect();
            assert_eq!(runs.iter().collect::<BTreeSet<_>>().len(), runs.len());
            let runs_tonight =
                |left: &LeftOut| plan.tonight.iter().any(|entry| of(&entry.item) == of(&left.item));
            assert!(!plan.left_out.iter().any(runs_tonight));
        }
    }

    #[test]
    fn a_run_that_does_not_fit_is_left_out_and_a_shorter_one_still_runs() {
        let mut plan = shipped(0);
        let entry =
            |seconds| SuiteEntry { estimate: Duration::from_secs(seconds), ..plan.tonight[0].clone() };
        let entries = vec![entry(40), entry(90), entry(60)];
        plan.tonight = entries;
        plan.suite.within = vaultquake_model::Span::from_secs(100);
        let (run, left, takes) = plan.estimated_schedule();
        let starts: Vec<u64> = run.iter().map(|(start, _)| start.as_secs()).collect();
        assert_eq!((starts, left.len(), takes.as_secs()), (vec![0, 40], 1, 100));
    }
}
