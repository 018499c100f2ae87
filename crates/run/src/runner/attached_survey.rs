//! What an attached cluster is: the product of each node, its storage, and what the token may read of its
//! health. A scenario that could not be judged or undone there is refused. Only reads.

use super::RunError;
use reqwest::Method;
use serde_json::Value;
use std::time::Duration;
use vaultquake_client::{Client, Response, wait_until};
use vaultquake_cluster::backend::attach::AttachCluster;
use vaultquake_cluster::backend::{Cluster, HealthSource};
use vaultquake_model::error::Result;
use vaultquake_model::{
    AttachSource, FaultKind, InvariantId, NodeId, Product, Scenario, Server, Span, bail, enterprise_edition,
};

const DECIDED_WITHIN: Duration = Duration::from_secs(15);
const EVERY: Duration = Duration::from_millis(500);
pub(super) const AUTOPILOT_CONFIGURATION: &str = "sys/storage/raft/autopilot/configuration";
const RAFT_CONFIGURATION: &str = "sys/storage/raft/configuration";
const HA_STATUS: &str = "sys/ha-status";
const POLICY: &str = "give the token the policy that `vaultquake attach policy` prints";
/// The servers accept no shorter `dead_server_last_contact_threshold`.
const EARLIEST_REMOVAL: Duration = Duration::from_secs(60);
const TAKE_NODES_AWAY: [FaultKind; 11] = {
    use FaultKind::{Downgrade, Drain, Evict, Isolate, Kill, LoseHost, Pause, Restart, Seal, Stop, Upgrade};
    [Kill, Stop, Pause, Seal, Isolate, Evict, Drain, LoseHost, Restart, Upgrade, Downgrade]
};

/// When autopilot removes a node that is away.
#[derive(Clone, Copy)]
enum Removal {
    Never,
    After(Duration),
    /// Autopilot's configuration could not be read.
    Unknown,
}

pub(super) struct Survey {
    /// The body of each node's `sys/health`.
    health: Vec<(NodeId, Value)>,
    /// `None` for Raft.
    storage: Option<String>,
    pub source: HealthSource,
    described_by: AttachSource,
    /// Whether Enterprise's automated upgrade migration is off; `None` if that could not be read.
    migration_disabled: Option<bool>,
    removal: Removal,
    /// The path that lists the members, if the token may not read it.
    refused_list: Option<&'static str>,
}

impl Survey {
    pub async fn take(cluster: &AttachCluster, token: &str) -> Result<Self, RunError> {
        let mut health = Vec::new();
        let mut active = None;
        for node in cluster.nodes() {
            let client = Client::new(&node.endpoint)?;
            let body = client.call(Method::GET, "sys/health", None).await?.body;
            if active.is_none() || body["standby"] == false {
                active = Some(client.with_token(token));
            }
            health.push((node.id.clone(), body));
        }
        let active = active.ok_or_else(|| RunError::SetUp("the attach file names no node".to_owned()))?;
        let storage = cluster.shared_storage().map(str::to_owned);
        let mut source = HealthSource::Autopilot;
        let mut refused_list = None;
        if !read(&active, "sys/storage/raft/autopilot/state").await?.body["data"]["voters"].is_array() {
            let lists_standbys = read(&active, HA_STATUS).await?.body["data"]["nodes"].is_array();
            source = HealthSource::Nodes { lists_standbys, needs_majority: storage.is_none() };
            // Only Raft's own list has the voters that are down.
            let list = if storage.is_none() { RAFT_CONFIGURATION } else { HA_STATUS };
            if read(&active, list).await?.status == 403 {
                refused_list = Some(list);
            }
        }
        let configuration = read(&active, AUTOPILOT_CONFIGURATION).await?.body["data"].take();
        let migration_disabled = configuration["disable_upgrade_migration"].as_bool();
        let removal = if storage.is_none() { removal(&configuration, health.len()) } else { Removal::Never };
        Ok(Self {
            health,
            storage,
            source,
            described_by: cluster.source(),
            migration_disabled,
            removal,
            refused_list,
        })
    }

    /// No node may be disturbed unless each is known to belong to this cluster, the cluster is known to have
    /// no other voter, and autopilot is known to keep the node meanwhile.
    pub fn check_nothing_is_unknown(&self, scenario: &Scenario) -> Result<()> {
        let id_of = |health: &Value| health["cluster_id"].as_str().unwrap_or_default().to_owned();
        if let Some((node, _)) = self.health.iter().find(|(_, health)| id_of(health).is_empty()) {
            bail!(
                "no fault is started, because {node} reports no cluster id in sys/health and may belong to \
                 another cluster: use an address that leads straight to the unsealed node"
            );
        }
        if let Some([(one, _), (other, _)]) =
            self.health.array_windows().find(|[one, other]| id_of(&one.1) != id_of(&other.1))
        {
            bail!("no fault is started, because {one} and {other} belong to different clusters: remove one");
        }
        if let Some(path) = self.refused_list {
            bail!(
                "no fault is started, because the token may not read {path}, so the cluster may have members \
                 that the run does not know: {POLICY}, in the root namespace"
            );
        }
        if let (Removal::Unknown, Some(away)) = (self.removal, longest_absence(scenario))
            && away.0 >= EARLIEST_REMOVAL
        {
            bail!(
                "no fault is started, because a node would be away for {away}, and the token cannot read in \
                 {AUTOPILOT_CONFIGURATION} whether autopilot would remove it meanwhile: {POLICY}, or keep \
                 each fault below {}",
                Span(EARLIEST_REMOVAL)
            );
        }
        Ok(())
    }

    /// What the report must say about how health was judged.
    pub fn remark(&self) -> Option<String> {
        let HealthSource::Nodes { lists_standbys, .. } = self.source else { return None };
        let reason = match &self.storage {
            Some(storage) => format!("the storage is {storage}, which has no autopilot"),
            None => "autopilot cannot be read with this token".to_owned(),
        };
        Some(if lists_standbys {
            format!("{reason}: health is taken from sys/health and sys/ha-status")
        } else {
            format!(
                "{reason}: health is taken from sys/health and a request through each node; without \
                 sys/ha-status it is not known whether the run knows every node"
            )
        })
    }

    /// `to` is the version for upgrades, and `may_move` is `allow_move` of the attach file.
    pub fn check(&self, scenario: &Scenario, to: Option<&Server>, may_move: bool) -> Result<()> {
        let upgrades = scenario.replaces_versions();
        let required = scenario.storage();
        let found = self.storage.as_deref().unwrap_or("raft");
        if !required.is_raft() && required.name() != found {
            bail!("the scenario is for {required}, and the storage of this cluster is {found}");
        }
        if let Some(storage) = &self.storage {
            let lacks = format!("only Raft has snapshots, and the storage of this cluster is {storage}");
            if upgrades {
                bail!("an upgrade begins with a snapshot for its rollback, but {lacks}");
            }
            if scenario.expects(InvariantId::SnapshotEqual.name()) {
                bail!("`snapshot-equal` cannot be judged: {lacks}; remove it from `expect`");
            }
        }
        if let (Removal::After(limit), Some(away)) = (self.removal, longest_absence(scenario))
            && away.0 >= limit
        {
            bail!(
                "a node would be away for {away}, but autopilot removes it from the cluster after {}, which \
                 no hook can undo: shorten `heal_after`, or `lasts` of random faults",
                Span(limit)
            );
        }
        if !upgrades {
            return Ok(());
        }
        let Some(to) = to else { return Ok(()) };
        self.health
            .iter()
            .try_for_each(|(id, health)| check_upgrade(id, health, to, may_move, self.described_by))?;
        if !self.health.iter().any(|(_, body)| is_enterprise(body)) {
            return Ok(());
        }
        match self.migration_disabled {
            Some(true) => Ok(()),
            Some(false) => bail!(
                "automated upgrade migration is on, so autopilot would change the voters and the leader \
                 while nodes are replaced: set `disable_upgrade_migration` to true in \
                 {AUTOPILOT_CONFIGURATION} first"
            ),
            None => bail!(
                "it is not known whether automated upgrade migration is off: let the token read \
                 {AUTOPILOT_CONFIGURATION}"
            ),
        }
    }
}

/// The longest time for which the scenario keeps a node from its peers.
fn longest_absence(scenario: &Scenario) -> Option<Span> {
    let steps = scenario.timeline.iter().filter(|step| TAKE_NODES_AWAY.contains(&step.fault));
    let random = scenario
        .random
        .iter()
        .filter(|random| random.faults.iter().any(|(kind, _)| TAKE_NODES_AWAY.contains(kind)));
    steps.filter_map(|step| step.heal_after).chain(random.map(|random| random.lasts.to)).max()
}

/// Autopilot removes nodes only while `min_quorum` of them remain.
fn removal(configuration: &Value, nodes: usize) -> Removal {
    let keeps_all = configuration["min_quorum"].as_u64().is_some_and(|quorum| quorum >= nodes as u64);
    if configuration["cleanup_dead_servers"] == false || keeps_all {
        return Removal::Never;
    }
    let threshold = configuration["dead_server_last_contact_threshold"].as_str().unwrap_or_default();
    threshold
        .parse::<jiff::SignedDuration>()
        .map_or(Removal::Unknown, |limit| Removal::After(limit.unsigned_abs()))
}

fn is_enterprise(health: &Value) -> bool {
    health["enterprise"] == true || health["version"].as_str().and_then(enterprise_edition).is_some()
}

/// A node changes its product only if its owner allows it, because there is no way back once the new one has
/// led.
fn check_upgrade(
    id: &NodeId,
    health: &Value,
    to: &Server,
    may_move: bool,
    source: AttachSource,
) -> Result<()> {
    let version = health["version"].as_str().unwrap_or_default();
    let product = if version.is_empty() { None } else { Product::from_health(health) };
    let Some(now) = product.map(Product::name) else {
        bail!(
            "{id} does not report its product and version in sys/health, so an upgrade could neither be \
             checked nor known to be safe: use the address of a listener without `redact_version`"
        );
    };
    if now == Product::OpenBao.name() && to.product != now {
        bail!(
            "{id} is openbao and would become {}, which finds none of its mounts in a store of OpenBao",
            to.product
        );
    }
    if now != to.product && !may_move {
        bail!(
            "the nodes are {now} and would become {}, which only a snapshot can undo: rehearse it on a \
             cluster that Vaultquake starts, or {}",
            to.product,
            source
                .pick("write `allow_move: true` into the attach file", "name the new image with --to-image")
        );
    }
    match enterprise_edition(version) {
        Some(edition) if now == to.product && enterprise_edition(&to.version) != Some(edition) => {
            let number = to.version.split('+').next().unwrap_or_default();
            Err(format!(
                "{id} is Vault Enterprise {version}, and {} is another edition: write --to \
                 vault@{number}+{edition}",
                to.version
            )
            .into())
        }
        _ => Ok(()),
    }
}

/// A response with the data at `path`, or one that says that the cluster has none or the token may not read
/// it. Other errors are repeated, because they do not decide this.
async fn read(client: &Client, path: &str) -> Result<Response, RunError> {
    let what = format!("GET {path} gets a clear response");
    let response = wait_until(&what, DECIDED_WITHIN, EVERY, || async {
        let response = client.call(Method::GET, path, None).await.map_err(|error| error.to_string())?;
        match response.status {
            200..=299 | 400..=405 => Ok(response),
            status => Err(format!("status {status}: {}", response.errors())),
        }
    });
    Ok(response.await?)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;
    use vaultquake_model::testing::RunBuilder;
    use vaultquake_model::{Quorum, RandomFaults, SpanRange, Step, Target};

    fn survey(versions: &[&str]) -> Survey {
        let node = |(number, version)| {
            (NodeId(format!("n{number}")), json!({ "version": version, "cluster_id": "a" }))
        };
        let health = (1..).zip(versions).map(node).collect();
        Survey {
            health,
            storage: None,
            source: HealthSource::Autopilot,
            described_by: AttachSource::File,
            migration_disabled: Some(true),
            removal: Removal::Never,
            refused_list: None,
        }
    }

    fn refusal(survey: &Survey, to: &str, may_move: bool) -> String {
        let mut scenario = RunBuilder::new().build().info.scenario;
        scenario.timeline = vec![Step::plain(Span::default(), FaultKind::Upgrade, Target::Each, None)];
        let (product, version) = to.split_once('@').unwrap();
        let to = Server { product: product.into(), version: version.into() };
        survey.check(&scenario, Some(&to), may_move).err().map(String::from).unwrap_or_default()
    }

    #[test]
    fn an_upgrade_is_refused_unless_every_node_is_known_to_survive_it() {
        for (versions, to, may_move, reason) in [
            (&["1.15.6"][..], "openbao@2.7.2", false, "the nodes are vault and would become openbao"),
            (&["2.7.1", "1.15.6"], "openbao@2.7.2", false, "the nodes are vault"),
            (&["1.15.6"], "openbao@2.7.2", true, ""),
            (&["1.15.6"], "vault@2.0.1", false, ""),
            (&["2.0.0"], "vault@2.0.1", true, "n1 is openbao and would become vault"),
            (&["2.7.1", ""], "openbao@2.7.2", true, "n2 does not report its product"),
            (&["1.20.4+ent.hsm"], "vault@1.21.1", true, "write --to vault@1.21.1+ent.hsm"),
            (&["1.20.4+ent"], "vault@1.21.1+ent", false, ""),
        ] {
            let refused = refusal(&survey(versions), to, may_move);
            assert!(
                refused.contains(reason) && refused.is_empty() == reason.is_empty(),
                "{versions:?}: {refused}"
            );
        }
    }

    #[test]
    fn enterprise_is_upgraded_only_while_migration_is_known_to_be_off() {
        for (migration_disabled, reason) in [(Some(false), "migration is on"), (None, "let the token read")] {
            let survey = Survey { migration_disabled, ..survey(&["1.20.4+ent"]) };
            assert!(refusal(&survey, "vault@1.21.1+ent", false).contains(reason));
        }
        let community = Survey { migration_disabled: None, ..survey(&["1.20.4"]) };
        assert_eq!(refusal(&community, "vault@1.21.1", false), "");
    }

    #[test]
    fn no_node_is_taken_away_for_so_long_that_autopilot_removes_it() {
        for (cleanup, nodes, away_s, is_refused) in
            [(true, 5, 90, true), (true, 5, 30, false), (true, 3, 90, false), (false, 5, 90, false)]
        {
            let configuration = json!({ "cleanup_dead_servers": cleanup, "min_quorum": 3, "dead_server_last_contact_threshold": "1m0s" });
            let survey = Survey { removal: removal(&configuration, nodes), ..survey(&["2.0.1"]) };
            let mut scenario = RunBuilder::new().build().info.scenario;
            let heal_after = Some(Span::from_secs(away_s));
            scenario.timeline =
                vec![Step::plain(Span::default(), FaultKind::Kill, Target::Leader, heal_after)];
            assert_eq!(
                survey.check(&scenario, None, false).is_err(),
                is_refused,
                "{nodes} nodes, {away_s} s"
            );
        }
    }

    #[test]
    fn a_long_fault_is_refused_if_autopilot_cannot_be_read() {
        let survey = Survey { removal: removal(&Value::Null, 5), ..survey(&["2.0.1"]) };
        for (away_s, is_refused) in [(59, false), (60, true)] {
            let away = Span::from_secs(away_s);
            let mut planned = RunBuilder::new().build().info.scenario;
            planned.timeline.clear();
            let mut random = planned.clone();
            planned.timeline.push(Step::plain(
                Span::default(),
                FaultKind::Restart,
                Target::Leader,
                Some(away),
            ));
            let lasts = SpanRange { from: Span::from_secs(1), to: away };
            random.random = Some(RandomFaults {
                lasting: away,
                every: lasts,
                lasts,
                faults: vec![(FaultKind::Kill, 1)],
                targets: Vec::new(),
                quorum: Quorum::Keep,
            });
            for scenario in [planned, random] {
                let refusal = survey.check_nothing_is_unknown(&scenario).err().map(String::from);
                assert_eq!(refusal.is_some(), is_refused, "{away_s} s");
                assert!(refusal.is_none_or(|reason| reason.contains(AUTOPILOT_CONFIGURATION)));
            }
        }
    }

    #[test]
    fn every_node_must_show_the_same_cluster_id() {
        let refusal = |ids: [Option<&str>; 3]| {
            let mut survey = survey(&["2.0.1"; 3]);
            for ((_, health), id) in survey.health.iter_mut().zip(ids) {
                health["cluster_id"] = id.into();
            }
            survey
                .check_nothing_is_unknown(&RunBuilder::new().build().info.scenario)
                .err()
                .map(String::from)
                .unwrap_or_default()
        };
        assert_eq!(refusal([Some("a"); 3]), "");
        assert!(refusal([Some("a"), None, Some("a")]).contains("n2 reports no cluster id"));
        assert!(refusal([Some("a"), Some("a"), Some("b")]).contains("n2 and n3 belong to different"));
    }

    #[test]
    fn what_needs_a_snapshot_is_refused_without_raft() {
        let consul = Survey { storage: Some("consul".into()), ..survey(&["1.20.4"]) };
        assert!(refusal(&consul, "vault@1.21.1", false).contains("the storage of this cluster is consul"));
        let mut scenario = RunBuilder::new().expect(&["snapshot-equal"]).build().info.scenario;
        assert!(
            consul.check(&scenario, None, false).unwrap_err().to_string().contains("remove it from `expect`")
        );
        scenario.use_storage(vaultquake_model::Storage::Postgresql);
        assert!(
            consul
                .check(&scenario, None, false)
                .unwrap_err()
                .to_string()
                .contains("the scenario is for PostgreSQL")
        );
    }
}
