//! Before the load, everything that the scenario does to nodes of an attached cluster is tested on one
//! follower. No other node is touched until this one is healed. While a node is up, no API call can prove
//! that its unseal keys and its start hook work.
//!
//! Pods, which are the nodes with a hook `evict`, differ in two ways. A drain is tested as an eviction,
//! because it also moves the pods of others, and the follower's host may be one that must not be drained. And
//! an upgrade that begins with a follower is its own test, because a pod that is stopped may come back with
//! the new version already.
//!
//! A test that fails ends the run. The fault would fail in the same way, and the load would have run for
//! nothing.

use super::RunError;
use crate::fault::{STANDBYS_CANNOT, of_step};
use crate::watchdog::undo_so_far;
use reqwest::Method;
use std::time::{Duration, Instant};
use vaultquake_client::{Client, wait_until};
use vaultquake_cluster::backend::attach::AttachCluster;
use vaultquake_cluster::backend::{Ability, Cluster, Credentials, HostFault, Hosts, Node, Signal};
use vaultquake_cluster::bootstrap::{self, HEALTH_CHECK, wait_until_healthy};
use vaultquake_model::error::{Error, Result};
use vaultquake_model::record::RunFolder;
use vaultquake_model::{FaultKind, HookName, NodeId, Scenario, Step, Target, bail};

pub(super) struct HookPreflight<'a> {
    pub cluster: &'a AttachCluster,
    pub folder: &'a RunFolder,
    /// A client of the leader.
    pub operator: &'a Client,
    pub token: &'a str,
    pub leader: &'a NodeId,
}

/// A way to disturb a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum HookFault {
    Stop,
    Kill,
    Pause,
    Seal,
    Isolate,
    ShiftClock,
    Evict,
    Drain,
    LoseHost,
}

const SEALED_WITHIN: Duration = Duration::from_secs(5);
const SERVES_WITHIN: Duration = Duration::from_secs(60);
const LOOK_EVERY: Duration = Duration::from_millis(50);
/// The host undoes the fault by itself after this time. The evidence for the fault and its heal comes before.
const UNDO_AFTER: Duration = Duration::from_secs(180);
/// Far more than the error of any clock that is synchronised.
const SHIFT_S: i64 = 60;

impl HookFault {
    /// Each fault stands with the ability that a step needs for it.
    const ALL: [(HookFault, Ability); 9] = [
        (HookFault::Stop, Ability::Stop),
        (HookFault::Kill, Ability::Kill),
        (HookFault::Pause, Ability::Pause),
        (HookFault::Seal, Ability::Unseal),
        (HookFault::Isolate, Ability::Isolate),
        (HookFault::ShiftClock, Ability::ShiftClock),
        (HookFault::Evict, Ability::Evict),
        (HookFault::Drain, Ability::Drain),
        (HookFault::LoseHost, Ability::LoseHost),
    ];

    /// The hook that disturbs the node, and the one that heals it.
    fn hooks(self) -> &'static [HookName] {
        match self {
            HookFault::Stop => &[HookName::Stop, HookName::Start],
            HookFault::Kill => &[HookName::Kill, HookName::Start],
            HookFault::Pause => &[HookName::Pause, HookName::Resume],
            HookFault::Seal => &[],
            HookFault::Isolate => &[HookName::Isolate, HookName::HealIsolate],
            HookFault::ShiftClock => &[HookName::ShiftClock, HookName::HealClock],
            HookFault::Evict => &[HookName::Evict, HookName::Start],
            HookFault::Drain => &[HookName::Drain, HookName::HealDrain],
            HookFault::LoseHost => &[HookName::LoseHost, HookName::HealHost],
        }
    }

    fn done(self) -> &'static str {
        match self {
            HookFault::Stop => "stopped",
            HookFault::Kill => "killed",
            HookFault::Pause => "paused",
            HookFault::Seal => "sealed",
            HookFault::Isolate => "isolated",
            HookFault::ShiftClock => "given a wrong clock",
            HookFault::Evict => "evicted",
            HookFault::Drain => "drained",
            HookFault::LoseHost => "left without its host",
        }
    }
}

/// The ways in which the scenario may disturb nodes.
fn ways(scenario: &Scenario, are_pods: bool) -> Vec<HookFault> {
    let needs = |step: Step| match (step.fault, &step.target) {
        (FaultKind::Upgrade, Target::Each | Target::Follower) if are_pods => Vec::new(),
        (FaultKind::Drain, _) if are_pods => vec![Ability::Evict],
        _ => of_step(&step).needs(),
    };
    let needs: Vec<Vec<Ability>> = scenario.possible_steps().map(needs).collect();
    let is_used = |(way, ability): &(HookFault, Ability)| {
        let mut steps = needs.iter().filter(|needs| needs.contains(ability));
        // Other faults that need the unseal keys also start the node.
        steps.any(|needs| *way != HookFault::Seal || !needs.contains(&Ability::Start))
    };
    HookFault::ALL.into_iter().filter(is_used).map(|(way, _)| way).collect()
}

impl HookPreflight<'_> {
    /// Does nothing if the scenario disturbs no node.
    pub async fn run(
        &self,
        scenario: &Scenario,
        access: &Credentials,
        steps: &dyn bootstrap::Progress,
    ) -> Result<(), RunError> {
        let is_pod = |node: &Node| self.cluster.has_hooks(&node.id, HookFault::Evict.hooks());
        let mut ways = ways(scenario, self.cluster.nodes().iter().all(is_pod));
        // A node that unseals itself is never sealed, because it would stay sealed until its next start.
        ways.retain(|way| *way != HookFault::Seal || !access.opens_itself());
        if ways.is_empty() {
            return Ok(());
        }
        let began = Instant::now();
        for node in self.cluster.nodes() {
            let reached = self.cluster.reach(&node.id).await;
            reached.map_err(|error| {
                let reason =
                    format!("no fault is started, because the host of a node cannot be used: {error}");
                self.failed(&node.id, Some(HookName::Reach), reason)
            })?;
        }
        let ids = self.cluster.nodes().iter().map(|node| &node.id);
        let followers: Vec<&NodeId> = ids.filter(|id| *id != self.leader).collect();
        // A single node cannot be isolated.
        if followers.is_empty() && !ways.contains(&HookFault::Isolate) {
            steps.step(
                "no follower is available to test hooks and unseal keys: the first fault will show whether \
                 they work",
                began.elapsed(),
            );
            return Ok(());
        }
        for way in ways {
            let began = Instant::now();
            let has_hooks = |id: &&NodeId| self.cluster.has_hooks(id, way.hooks());
            let Some(id) = followers.iter().copied().find(has_hooks) else {
                let names: Vec<_> = way.hooks().iter().map(|hook| format!("`{}`", hook.name())).collect();
                return Err(RunError::SetUp(format!(
                    "no fault is started, because no follower has the hooks {}: they are tested on a \
                     follower first",
                    names.join(" and ")
                )));
            };
            self.test(id, way, access).await?;
            let what = format!("{id} was {} and healed: other nodes can be healed too", way.done());
            steps.step(&what, began.elapsed());
        }
        Ok(())
    }

    async fn test(&self, id: &NodeId, way: HookFault, access: &Credentials) -> Result<(), RunError> {
        let disturbed = self.disturb(id, way, access).await;
        // The follower is healed even after an error, because the hook may have done a part.
        let healed = self.bring_back(id).await;
        let (hook, reason) = match (disturbed, healed) {
            (Ok(()), Ok(())) => return Ok(()),
            (Err(reason), Ok(())) => {
                let reason = format!("no fault is started, because the test on a follower failed: {reason}");
                (way.hooks().first(), reason)
            }
            (Ok(()), Err(left)) => {
                let done = way.done();
                let reason = format!("{id} was {done} to test whether it comes back, but it did not: {left}");
                (way.hooks().last(), format!("{reason}\n  no other node was touched"))
            }
            (Err(reason), Err(left)) => {
                let reason = format!("the test on a follower failed: {reason}\n  {id} may need help: {left}");
                (way.hooks().first(), format!("{reason}\n  no other node was touched"))
            }
        };
        Err(self.failed(id, hook.copied(), reason))
    }

    /// The error with the last lines of the hook, and with a remedy if they show one.
    fn failed(&self, id: &NodeId, hook: Option<HookName>, reason: String) -> RunError {
        let last_lines = hook.map(|hook| self.cluster.last_lines(hook, id)).unwrap_or_default();
        let reason = match remedy(&last_lines) {
            Some(remedy) => format!("{reason}\n  {remedy}"),
            None => reason,
        };
        RunError::Trial { why: reason, last_lines }
    }

    async fn disturb(&self, id: &NodeId, way: HookFault, access: &Credentials) -> Result<()> {
        let disturbed = match way {
            HookFault::Stop => self.cluster.signal(id, Signal::Stop).await,
            HookFault::Kill => self.cluster.signal(id, Signal::Kill).await,
            HookFault::Pause => self.cluster.signal(id, Signal::Pause).await,
            HookFault::Seal => return self.seal(id, access).await,
            HookFault::Isolate => self.cluster.isolate(id, UNDO_AFTER).await,
            HookFault::ShiftClock => self.cluster.shift_clock(id, SHIFT_S, UNDO_AFTER).await,
            HookFault::Evict => self.cluster.evict(id).await,
            HookFault::Drain => self.cluster.take_host(id, HostFault::Drained).await,
            HookFault::LoseHost => self.cluster.take_host(id, HostFault::Lost).await,
        };
        disturbed.map(drop).map_err(Error::from)
    }

    async fn seal(&self, id: &NodeId, access: &Credentials) -> Result<()> {
        let node = self.cluster.node(id).ok_or_else(|| format!("there is no node {id}"))?;
        let client = Client::new(&node.endpoint)?;
        self.cluster.before_seal(id).await?;
        let response = client.with_token(&access.root_token).call(Method::PUT, "sys/seal", None).await?;
        if response.errors().contains(STANDBYS_CANNOT) {
            // A standby of Vault is sealed by a restart, as the fault does it.
            let can_stop = self.cluster.has_hooks(id, HookFault::Stop.hooks());
            let signal = if can_stop { Signal::Stop } else { Signal::Kill };
            self.cluster.signal(id, signal).await?;
            self.cluster.start(id).await?;
        } else if !response.is_success() {
            bail!("{id} answered {} to sys/seal: {}", response.status, response.errors());
        }
        let what = format!("{id} is sealed");
        let sealed = wait_until(&what, SEALED_WITHIN, LOOK_EVERY, || async {
            let status = client.get("sys/seal-status").await?;
            if status.body["sealed"] == true { Ok(()) } else { Err("unsealed".to_owned()) }
        });
        sealed.await.map_err(Error::from)
    }

    /// Heals the follower as the watchdog would do it, and waits until the cluster is healthy.
    async fn bring_back(&self, id: &NodeId) -> Result<()> {
        let undone = undo_so_far(self.folder, &mut |_| {}).await;
        if undone.trouble.is_empty() { self.serves(id).await } else { Err(undone.trouble.join("; ").into()) }
    }

    async fn serves(&self, id: &NodeId) -> Result<()> {
        let node = self.cluster.node(id).ok_or_else(|| format!("there is no node {id}"))?;
        let client = Client::new(&node.endpoint)?;
        let what = format!("{id} serves");
        let healthy = wait_until(&what, SERVES_WITHIN, LOOK_EVERY, || async {
            let response = client.call(Method::GET, HEALTH_CHECK, None).await?;
            if response.is_success() { Ok(()) } else { Err(format!("its health is {}", response.status)) }
        });
        healthy.await?;
        let whole = wait_until_healthy(self.cluster, self.operator, self.token, SERVES_WITHIN);
        whole.await.map_err(Error::from)
    }
}

/// What to do about a hook with this output; `None` if it shows no common mistake.
fn remedy(last_lines: &[String]) -> Option<&'static str> {
    let known = [
        (
            "Host key verification failed",
            "SSH does not know this host yet: log in to every host once by hand, or run \
             `ssh-keyscan HOST >> ~/.ssh/known_hosts` for each",
        ),
        (
            "Permission denied (",
            "SSH does not accept the user or the key: name the right ones with `user` and `key` beside \
             `use: systemd-over-ssh`",
        ),
        ("a password is required", "on every host the user needs `sudo` without a password"),
        (
            "No files found for",
            "set `unit` beside `use: systemd-over-ssh` to the name of the server's systemd unit",
        ),
    ];
    let is_shown = |phrase: &str| last_lines.iter().any(|line| line.contains(phrase));
    known.into_iter().find(|(phrase, _)| is_shown(phrase)).map(|(_, remedy)| remedy)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::watchdog::AttachRecord;
    use std::sync::Mutex;
    use vaultquake_cluster::backend::attach::testing::{CLUSTER_ID, FakeCluster};
    use vaultquake_cluster::backend::attach::{intents_file, open_intents};
    use vaultquake_model::testing::RunBuilder;
    use vaultquake_model::{AttachNode, Span};

    #[derive(Default)]
    struct Steps(Mutex<Vec<String>>);

    impl bootstrap::Progress for Steps {
        fn step(&self, step: &str, _: Duration) {
            self.0.lock().unwrap().push(step.to_owned());
        }
    }

    fn scenario(faults: &[FaultKind]) -> Scenario {
        let mut scenario = RunBuilder::new().build().info.scenario;
        let step =
            |kind: &FaultKind| Step::plain(Span::default(), *kind, Target::Leader, Some(Span::from_secs(1)));
        scenario.timeline = faults.iter().map(step).collect();
        scenario
    }

    /// A cluster whose second node is the first one under another name, with this hook of its own.
    fn with_a_follower(hook: HookName, command: &str) -> FakeCluster {
        let mut fake = FakeCluster::start();
        let mut second = AttachNode { id: NodeId::new("n2"), ..fake.file.nodes[0].clone() };
        second.hooks.insert(hook, command.to_owned());
        fake.file.nodes.push(second);
        fake
    }

    /// Tests what these faults need. `n1` leads.
    async fn tried(fake: &FakeCluster, faults: &[FaultKind]) -> (Result<(), RunError>, Vec<String>) {
        let folder = RunFolder::create(fake.folder.path(), jiff::Timestamp::UNIX_EPOCH, "trial", 1).unwrap();
        let hooks_in = fake.folder.path().to_owned();
        let record = AttachRecord {
            file: fake.file.clone(),
            hooks_in: hooks_in.clone(),
            cluster_id: Some(CLUSTER_ID.into()),
        };
        record.write(&folder).unwrap();
        let cluster = AttachCluster::attach(&fake.file, &folder.private(), &hooks_in, None).await.unwrap();
        let cluster = cluster.watched_by(Box::new(|| Ok(())));
        let operator = Client::new(&cluster.nodes()[0].endpoint).unwrap();
        let leader = fake.n1();
        let trial = HookPreflight {
            cluster: &cluster,
            folder: &folder,
            operator: &operator,
            token: "",
            leader: &leader,
        };
        let access = Credentials { threshold: 1, ..Credentials::default() };
        let steps = Steps::default();
        let done = trial.run(&scenario(faults), &access, &steps).await;
        let left = open_intents(&intents_file(&folder.private())).unwrap();
        assert!(left.is_empty() || done.is_err(), "{left:?}");
        (done, steps.0.into_inner().unwrap())
    }

    #[tokio::test]
    async fn one_follower_is_taken_down_and_brought_back_before_any_fault() {
        let fake = with_a_follower(HookName::Start, "rm down; touch started");
        let (done, steps) = tried(&fake, &[FaultKind::Kill]).await;
        done.unwrap();
        assert!(steps[0].starts_with("n2 was killed and healed"), "{steps:?}");
        assert!(fake.folder.path().join("started").exists() && !fake.down().exists());
    }

    #[tokio::test]
    async fn a_drain_is_tested_without_draining_the_host_of_a_follower() {
        let mut fake = with_a_follower(HookName::Drain, "touch drained; exit 1");
        for node in &mut fake.file.nodes {
            node.hooks.insert(HookName::Evict, "touch down".to_owned());
            node.hooks.insert(HookName::HealDrain, "true".to_owned());
        }
        let (done, steps) = tried(&fake, &[FaultKind::Drain, FaultKind::Evict]).await;
        done.unwrap();
        assert!(steps.len() == 1 && steps[0].starts_with("n2 was evicted and healed"), "{steps:?}");
        assert!(!fake.folder.path().join("drained").exists());
    }

    #[tokio::test]
    async fn the_error_names_the_lost_follower_and_how_to_start_it() {
        let fake = with_a_follower(HookName::Start, "exit 7");
        let (done, steps) = tried(&fake, &[FaultKind::Kill]).await;
        let reason = done.unwrap_err().to_string();
        for part in
            ["n2 was killed to test", "exit status: 7", "start it by hand", "no other node was touched"]
        {
            assert!(reason.contains(part), "{reason}");
        }
        assert!(steps.is_empty());
    }

    #[tokio::test]
    async fn a_hook_that_fails_ends_the_run_and_its_last_lines_show_the_remedy() {
        let ssh = "echo 'Host key verification failed.' >&2; exit 255";
        let fake = with_a_follower(HookName::Kill, ssh);
        let (done, steps) = tried(&fake, &[FaultKind::Kill]).await;
        let error = done.unwrap_err();
        assert_eq!(error.last_lines(), ["Host key verification failed."]);
        let reason = error.to_string();
        for part in ["no fault is started", "hook `kill` of n2", "exit status: 255", "ssh-keyscan"] {
            assert!(reason.contains(part), "{reason}");
        }
        // The journal gets this text, and a hook may print a secret.
        assert!(!reason.contains("verification failed") && steps.is_empty(), "{reason}");
    }

    #[tokio::test]
    async fn no_node_is_touched_if_the_host_of_one_cannot_be_reached() {
        let mut fake = with_a_follower(HookName::Kill, "touch killed");
        fake.file.nodes[0].hooks.insert(HookName::Reach, "exit 255".to_owned());
        let (done, steps) = tried(&fake, &[FaultKind::Kill]).await;
        let reason = done.unwrap_err().to_string();
        assert!(reason.contains("hook `reach` of n1 failed with exit status: 255"), "{reason}");
        assert!(steps.is_empty() && !fake.folder.path().join("killed").exists());
    }

    #[tokio::test]
    async fn a_follower_is_cut_off_and_healed_before_any_leader() {
        let fake = FakeCluster::of_three().await;
        let (done, steps) = tried(&fake, &[FaultKind::Isolate]).await;
        done.unwrap();
        assert!(steps[0].starts_with("n2 was isolated and healed"), "{steps:?}");
        assert!(!fake.folder.path().join("n2-cut").exists());
    }

    #[tokio::test]
    async fn a_leader_is_left_alone_if_no_follower_can_be_cut_off() {
        let mut fake = FakeCluster::of_three().await;
        for follower in &mut fake.file.nodes[1..] {
            follower.hooks.remove(&HookName::HealIsolate);
        }
        let (done, steps) = tried(&fake, &[FaultKind::Isolate]).await;
        let reason = done.unwrap_err().to_string();
        assert!(reason.contains("no follower has the hooks `isolate` and `heal-isolate`"), "{reason}");
        assert!(steps.is_empty() && !fake.folder.path().join("n1-cut").exists());
    }

    #[tokio::test]
    async fn everything_that_the_scenario_does_to_nodes_is_tested_and_nothing_else() {
        let fake = with_a_follower(HookName::Kill, "touch killed");
        let (done, steps) = tried(&fake, &[FaultKind::StepDown]).await;
        done.unwrap();
        assert!(steps.is_empty() && !fake.folder.path().join("killed").exists());
        for (faults, expected) in [
            (&[FaultKind::Seal][..], &[HookFault::Seal][..]),
            (&[FaultKind::Kill, FaultKind::Restart][..], &[HookFault::Stop, HookFault::Kill][..]),
            (&[FaultKind::Isolate, FaultKind::Pause][..], &[HookFault::Pause, HookFault::Isolate][..]),
            (&[FaultKind::CannotHear, FaultKind::Kill][..], &[HookFault::Kill][..]),
        ] {
            assert_eq!(ways(&scenario(faults), false), expected);
        }
    }

    #[test]
    fn no_pod_is_replaced_before_an_upgrade_that_begins_with_a_follower() {
        let mut upgrade = scenario(&[FaultKind::Upgrade]);
        assert_eq!(ways(&upgrade, true), [HookFault::Stop]);
        upgrade.timeline[0].target = Target::Each;
        assert_eq!((ways(&upgrade, true), ways(&upgrade, false)), (vec![], vec![HookFault::Stop]));
    }
}
