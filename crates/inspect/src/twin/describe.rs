//! Settles each part of a twin. A flag counts first, then the cluster's record, a statement in
//! `vaultquake.yaml`, the snapshot, the other files, and last a blueprint. Only the seal is always that of
//! the snapshot, because no other opens its data.

use super::claim::Claim;
use super::equipment::Equipment;
use super::fit::Twin;
use super::hosts::{GivenFile, GivenHost, Owner, hosts, process_differences};
use super::ingress::Ingress;
use super::non_voters;
use super::origins::Origins;
use super::product::TeamServer;
use super::rates::faults_of_pods;
use super::sources::Sources;
use super::timing::{election_s, switch_s};
use crate::intake::running::Record;
use crate::intake::{
    self as intake, Code, Configuration, Deployment, Fact, FactName, Facts, Harm, SHAMIR, SourceLocation,
};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use vaultquake_cluster::snapshot::SnapshotSeen;
use vaultquake_core::cluster_description::server_named;
use vaultquake_core::error::{CommandError, usage};
use vaultquake_core::options::DEFAULT_SERVER;
use vaultquake_model::error::{Context, Result};
use vaultquake_model::{
    AuditDevice, AuditKind, BalancerKind, Bound, Comparison, ConfigFile, FileDifference, Fill, NodeId,
    Objective, ObjectiveId, Span, Storage, TrafficSource, TwinSettings, Unit, Version, bail, counted,
};
use vaultquake_scenario::{ClusterData, ClusterSpec, FailoverTiming, Voters};

const VOTERS_MAX: u8 = 9;
/// Fewer entries change no time that a run measures.
const FILLED_MIN: u32 = 1_000;
/// Every run fills its cluster anew.
const FILLED_MAX: Fill = Fill { leases: 20_000, entities: 5_000, mounts: 500, ..Fill::EMPTY };
const RECORD: &str = "the record";
const SNAPSHOT: &str = "the snapshot";

struct Description<'d> {
    sources: &'d Sources,
    snapshot: Option<&'d SnapshotSeen>,
    facts: Facts,
    spec: ClusterSpec,
    origins: Origins,
    differences: Vec<FileDifference>,
}

impl Sources {
    /// `snapshot` is what was read of the one that the flags name.
    pub fn describe(
        &self,
        snapshot: Option<&SnapshotSeen>,
        traffic: Option<TrafficSource>,
    ) -> Result<Twin, CommandError> {
        self.describe_on(Equipment::of_this_machine, snapshot, traffic).context("--like").map_err(usage)
    }

    pub(super) fn describe_on(
        &self,
        equipment: impl Fn() -> Equipment,
        snapshot: Option<&SnapshotSeen>,
        traffic: Option<TrafficSource>,
    ) -> Result<Twin> {
        let is_whole = self.flags.like.is_given();
        if !is_whole && self.config.is_none() && snapshot.is_none() {
            return Ok(Twin::default());
        }
        let mut twin = Description::new(self, snapshot);
        let runnable = self.deployment.as_ref().map(|deployment| twin.runnable(deployment));
        if is_whole {
            twin.voters()?;
        }
        let mut untested_route = None;
        if let Some(deployment) = &runnable {
            let deployment = &Deployment { facts: twin.facts.clone(), ..deployment.clone() };
            let hosts = twin.files(deployment);
            if is_whole {
                twin.sites(deployment, &hosts)?;
            }
            untested_route = twin.route(deployment, &equipment());
            twin.operations(deployment);
            twin.remarks(deployment);
            twin.broken_parts(deployment);
            twin.origins.has_guessed_audit = twin.spec.audit.is_none() && self.blueprint.is_none();
        }
        twin.short_forms();
        twin.data(traffic);
        let unseal_takes = twin.seal();
        let Description { mut spec, origins, differences, .. } = twin;
        spec.twin = if is_whole {
            Some(TwinSettings { unseal_takes, differences, ..TwinSettings::default() })
        } else {
            None
        };
        let alert_rules = self.deployment.as_ref().and_then(|deployment| deployment.rules.clone());
        Ok(Twin { spec, origins: Some(origins), untested_route, alert_rules })
    }

    /// For the drills of an assessment. Their files contain the cluster, so this twin only knows where its
    /// parts come from.
    pub fn describe_drills(deployment: &Deployment, equipment: &Equipment) -> Twin {
        let mut deployment = deployment.clone();
        // Drills run the clients, and the assessment names the files that it could not use.
        deployment.clients = Default::default();
        deployment.not_understood = Default::default();
        let sources = Self {
            deployment: Some(deployment.clone()),
            record: deployment.running.clone(),
            ..Self::default()
        };
        let mut twin = Description::new(&sources, None);
        twin.origins.is_of_drills = true;
        twin.origins.voters =
            twin.claims(&twin.facts.nodes, None).into_iter().flatten().next().map(|claim| claim.source);
        twin.files(&deployment);
        if twin.route(&deployment, equipment).is_some() {
            twin.origins.stand_in("clients that find a new leader at once");
        }
        twin.remarks(&deployment);
        twin.origins.stand_in("made-up data and requests");
        Twin { origins: Some(twin.origins), ..Twin::default() }
    }

    fn name(&self) -> String {
        let deployment = self.deployment.as_ref();
        let in_files =
            deployment.into_iter().flat_map(|deployment| deployment.server.configurations.iter().flatten());
        let in_files = in_files.filter_map(|source| {
            vaultquake_input::Hcl::parse(&source.text).ok()?.get("cluster_name")?.text()
        });
        let names = [
            deployment.and_then(|deployment| deployment.twin.cluster_name.clone()),
            self.record.as_ref().map(|record| record.name.clone()),
            in_files.into_iter().find(|name| !name.contains("${")),
            deployment.map(|deployment| deployment.name.clone()),
            self.blueprint.as_ref().map(|(_, blueprint)| blueprint.name.clone()),
            self.flags
                .copy
                .snapshot
                .iter()
                .chain(&self.flags.config)
                .next()
                .map(|path| format!("the cluster of {}", file_name(path))),
        ];
        names.into_iter().flatten().find(|name| !name.is_empty()).unwrap_or_else(|| "your cluster".into())
    }
}

impl<'d> Description<'d> {
    fn new(sources: &'d Sources, snapshot: Option<&'d SnapshotSeen>) -> Self {
        let facts =
            sources.deployment.as_ref().map(|deployment| deployment.facts.clone()).unwrap_or_default();
        let mut twin = Self {
            sources,
            snapshot,
            facts,
            spec: Default::default(),
            origins: Default::default(),
            differences: Default::default(),
        };
        twin.origins.settled.name = sources.name();
        twin.origins.settled.overruled.clone_from(&sources.overruled);
        let stated_sites = sources.deployment.as_ref().and_then(|deployment| deployment.twin.sites.as_ref());
        twin.origins.sites = stated_sites
            .map(|stated| format!("{}:{}", file_name(&stated.location.file), stated.location.line));
        twin.origins.zones = twin.facts.zones.value().copied();
        twin.server();
        twin
    }

    /// What the record or a statement says, the snapshot, and what the files say, in the order in which they
    /// count.
    fn claims<T: Clone>(&self, fact: &Fact<T>, of_snapshot: Option<T>) -> [Option<Claim<T>>; 2] {
        let of_snapshot = of_snapshot.map(|value| Claim::new(value, SNAPSHOT));
        let short = |location: &SourceLocation| format!("{}:{}", file_name(&location.file), location.line);
        match fact {
            // The paths of the API have no lines.
            Fact::Read(value, location) if location.line == 0 => {
                [Some(Claim::new(value.clone(), RECORD)), of_snapshot]
            }
            Fact::Stated(value, location) => [Some(Claim::new(value.clone(), short(location))), of_snapshot],
            Fact::Read(value, location) => [of_snapshot, Some(Claim::new(value.clone(), short(location)))],
            Fact::Guessed(..) | Fact::Unknown => [of_snapshot, None],
        }
    }

    fn server(&mut self) {
        let written = self.snapshot.iter().flat_map(|seen| &seen.versions);
        let newest = written.max_by_key(|text| Version::parse(text).map(|version| version.numbers)).cloned();
        let version = self.origins.settle("the version", self.claims(&self.facts.version, newest));
        let server = TeamServer::new(&self.facts, version);
        let of_cluster = server.release().map_or(DEFAULT_SERVER.to_owned(), |release| release.spec());
        self.spec.server = Some(self.sources.flags.server.clone().unwrap_or(of_cluster));
        let members = self.sources.record.iter().flat_map(Record::voters);
        for member in members.filter(|member| member.is_alive != Some(false)) {
            if let Some(other) = member.version.as_ref().filter(|other| Some(*other) != server.number()) {
                self.origins.stand_in(format!("the same version for {}, which runs {other}", member.id));
            }
        }
        self.origins.server = server;
    }

    /// Leaves the non-voters out if the server has none.
    fn runnable(&mut self, deployment: &Deployment) -> Deployment {
        let count = deployment.facts.non_voter_count();
        if count == 0 || !server_named(self.spec.server.as_deref().unwrap_or_default()).lacks_non_voters() {
            return deployment.clone();
        }
        let reduced = deployment.without_non_voters();
        self.facts.nodes.clone_from(&reduced.facts.nodes);
        self.facts.non_voters = Fact::Unknown;
        self.origins.stand_in(non_voters::left_out(count));
        reduced
    }

    fn voters(&mut self) -> Result<()> {
        let Sources { record, blueprint, .. } = self.sources;
        let of_blueprint =
            blueprint.as_ref().map(|(path, blueprint)| Claim::new(blueprint.nodes, file_name(path)));
        let non_voters = self.facts.non_voter_count();
        let of_snapshot = self.snapshot.and_then(|seen| seen.voters?.checked_add(non_voters));
        let claims = self.claims(&self.facts.nodes, of_snapshot);
        let settled = self.origins.settle("the nodes", claims.into_iter().chain([of_blueprint]));
        let all = settled.as_ref().map_or(self.facts.node_count(), |claim| claim.value);
        self.origins.voters = settled.map(|claim| claim.source);
        if !(1..=VOTERS_MAX).contains(&all) {
            bail!(
                "the cluster has {all} nodes, and a twin has at most {VOTERS_MAX}; state fewer as `nodes` in vaultquake.yaml, without a record"
            );
        }
        let dead = record.iter().filter(|record| record.is_raft()).flat_map(Record::dead_voters);
        self.origins.dead_voters = dead.map(|voter| voter.id.clone()).collect();
        let dead = self.origins.dead_voters.len();
        let voters = all.saturating_sub(non_voters).max(1);
        if dead * 2 >= voters.into() {
            bail!(
                "{dead} of the record's {voters} voters are dead, so the cluster has no quorum; collect it again once it serves"
            );
        }
        for voter in record.iter().flat_map(Record::voters).filter(|voter| voter.is_alive.is_none()) {
            self.origins.stand_in(format!("a living node for {}, whose health is unknown", voter.id));
        }
        self.facts.nodes = Fact::guessed(all, "the twin has so many");
        self.spec.voters = Some(Voters { all, dead: dead as u8 });
        Ok(())
    }

    /// Returns the hosts, in the order of the twin's nodes.
    fn files(&mut self, deployment: &Deployment) -> Vec<GivenHost> {
        let has_files = self.facts.configuration.value() == Some(&Configuration::Files);
        let mut given = hosts(deployment, Owner::Server);
        given.truncate(self.facts.node_count().into());
        given.sort_by_key(|host| self.origins.dead_voters.iter().any(|id| host.is_member(id)));
        let living = usize::from(self.facts.node_count()) - self.origins.dead_voters.len();
        let places = non_voters::places(deployment, &given, living).into_iter();
        self.spec.non_voters = places.map(|index| NodeId(format!("n{}", index + 1))).collect();
        // A blueprint says more than the server's defaults do.
        if !has_files
            && self.sources.blueprint.is_some()
            && !self.facts.storage.is_known()
            && !self.facts.seal.is_known()
        {
            return Vec::new();
        }
        let files: Vec<_> = given.iter().flat_map(|host| &host.files).collect();
        self.differences.extend(
            files.iter().copied().flat_map(GivenFile::differences).chain(process_differences(&given)),
        );
        self.origins.files =
            if has_files { Some(file_names(files.iter().map(|file| &file.source.file))) } else { None };
        let runs_image = self.spec.server.as_ref().is_some_and(|server| server.starts_with("image:"));
        self.origins.has_image = !runs_image && given.iter().any(|given| given.has_image());
        self.spec.hosts = given.iter().map(|host| host.node_host()).collect();
        self.spec.is_rewritten = deployment.twin.rewrite == Some(true);
        self.spec.config = Some(deployment.server.config.clone());
        given
    }

    fn sites(&mut self, deployment: &Deployment, hosts: &[GivenHost]) -> Result<()> {
        let Some(stated) = &deployment.twin.sites else { return Ok(()) };
        let zones = self.facts.zones.value().copied();
        let sites = super::sites::with_node_ids(&stated.value, hosts, self.facts.node_count(), zones);
        let SourceLocation { file, line } = &stated.location;
        self.spec.sites = Some(sites.context(&format!("{}:{line}", file.display()))?);
        Ok(())
    }

    /// Returns why no load can take it.
    fn route(&mut self, deployment: &Deployment, equipment: &Equipment) -> Option<String> {
        match Ingress::of(deployment, equipment) {
            Ingress::Direct if self.facts.route.is_known() => {
                self.origins.yours("clients without a balancer")
            }
            Ingress::Direct | Ingress::AssumedService => {
                self.origins.stand_in("clients that find a new leader at once (`route`)")
            }
            Ingress::UserSupplied { name, file, kind } => {
                self.origins.route = Some(format!("{name} with {}", file_name(&file.source.file)));
                self.differences.extend(file.differences());
                self.spec.balancer = Some(kind);
            }
            Ingress::StandIn { name, rule, text } => {
                self.origins.route = Some(format!("an HAProxy that {rule}, for {name}"));
                let config = ConfigFile { path: "stand-in.cfg".into(), text };
                self.spec.balancer = Some(BalancerKind::HaproxyConfig { config, section: None });
            }
            Ingress::Untested(reason) => return Some(reason),
        }
        None
    }

    fn operations(&mut self, deployment: &Deployment) {
        let spec = &mut self.spec;
        let operations = &deployment.operations;
        let storage = deployment.server.config.storage();
        let election = Span::from_secs(election_s(deployment));
        let switch = Span::from_secs(switch_s(deployment));
        spec.timing = FailoverTiming { election, switch };
        spec.promised_failover = deployment.promises.failover;
        spec.promises = objectives(&deployment.promises);
        spec.failures_per_month =
            deployment.promises.events_per_month.get(&intake::Event::LeaderLost).copied();
        spec.partitions_per_month =
            deployment.promises.events_per_month.get(&intake::Event::Partition).copied();
        spec.faults_per_month = faults_of_pods(deployment, spec.balancer.as_ref());
        spec.autopilot = match operations.autopilot() {
            Some(known) if storage.is_raft() => known.value.clone(),
            _ => Default::default(),
        };
        spec.asynchronous_commit = storage == Storage::Postgresql
            && operations.synchronous_commit.as_ref().is_some_and(|on| !on.value);
        spec.audit = self.facts.audit.known().map(|devices| {
            let has = |kind| {
                devices.iter().any(|device| {
                    (device.value == intake::AuditDevice::Socket) == (kind == AuditKind::Socket)
                })
            };
            let kinds = [(AuditKind::File, "audit"), (AuditKind::Socket, "collector")]
                .into_iter()
                .filter(|(kind, _)| has(*kind));
            kinds.map(|(kind, name)| AuditDevice { kind, name: name.into() }).collect()
        });
    }

    /// What the survey has overruled, guessed or left out.
    fn remarks(&mut self, deployment: &Deployment) {
        let overruled = &mut self.origins.settled.overruled;
        for file in &deployment.unread {
            overruled.extend(
                file.contradiction()
                    .map(|both| format!("in {}, {both}, which counts", file_name(&file.path))),
            );
        }
        for finding in deployment.findings.iter().filter(|finding| finding.code == Code::ClusterDiffers) {
            // Either a fact or an option differs, and options run as the files have them.
            let is_a_fact = self
                .facts
                .sheet()
                .iter()
                .any(|row| finding.what.contains(&format!("`{}`", row.fact.describe().label)));
            let winner = if is_a_fact { "the record counts" } else { "the files count" };
            let both = finding.what.trim_end_matches('.').replacen("The", "the", 1);
            overruled.push(format!("{both} ({winner})"));
        }
        overruled.dedup();
        let decisive = [FactName::Storage, FactName::Seal, FactName::Configuration, FactName::Route];
        let mut guessed = self.facts.sheet();
        guessed.retain(|row| row.reason.is_some() && decisive.contains(&row.fact));
        if !guessed.is_empty() {
            let keys: Vec<_> = guessed.iter().map(|row| format!("`{}`", row.fact.describe().key)).collect();
            self.origins.stand_in(format!("guesses for {}", keys.join(", ")));
        }
        let unread =
            deployment.unread.iter().filter(|file| file.contradiction().is_none()).map(|file| &file.path);
        let clients = deployment.clients.iter().map(|client| &client.source.file);
        let unused: BTreeSet<_> =
            unread.chain(clients).chain(deployment.not_understood.iter().map(|file| &file.path)).collect();
        if !unused.is_empty() {
            let files = counted(unused.len() as u64, "other file");
            self.origins.stand_in(format!("defaults in place of {files} (`assess --plan` has the names)"));
        }
    }

    /// A twin has no image, volume or pod, so it can start where the team's cluster cannot.
    fn broken_parts(&mut self, deployment: &Deployment) {
        let fatal =
            deployment.findings.iter().filter(|it| it.harm == Harm::DoesNotStart && it.guesses.is_empty());
        let named = |finding: &intake::Finding| match &finding.location {
            Some((file, line)) => format!("`{}` at {}:{line}", finding.code.name(), file_name(file)),
            None => format!("`{}`", finding.code.name()),
        };
        let found = fatal.map(named).collect::<Vec<_>>().join(", ");
        if !found.is_empty() {
            self.origins
                .stand_in(format!("possibly working parts for broken ones (`assess --plan` finds {found})"));
        }
    }

    fn short_forms(&mut self) {
        if let Some(config) = &self.sources.config {
            let replaced = self.origins.files.replace(file_names(&self.sources.flags.config));
            self.origins
                .settled
                .overruled
                .extend(replaced.map(|files| format!("--config counts, not {files}")));
            self.spec.config = Some(config.clone());
            self.spec.hosts = Vec::new();
        }
        if let Some((path, _)) = &self.sources.blueprint {
            self.origins.yours(format!("the engines and policies of {}", file_name(path)));
            self.spec.blueprint = Some(path.clone());
        }
    }

    fn data(&mut self, traffic: Option<TrafficSource>) {
        let flags = &self.sources.flags;
        let size = self.sources.record.as_ref().map(|record| record.size).unwrap_or_default();
        let leases = Option::unwrap_or_default(size.leases);
        let entities = Option::unwrap_or_default(size.entities);
        let mounts = Option::unwrap_or_default(size.mounts);
        if let Some((seen, path)) = self.snapshot.zip(flags.copy.snapshot.as_ref()) {
            self.origins.yours(format!(
                "the data of {} ({:.1} MiB)",
                file_name(path),
                seen.bytes as f64 / 1_048_576.0
            ));
            if flags.copy.plugins.is_some() {
                self.origins.yours("the plugins");
            }
            let has_auto_unseal = seen.seal.as_ref().is_some_and(|seal| seal.kind != SHAMIR);
            self.spec.data = ClusterData::Snapshot { has_auto_unseal, traffic };
        } else if leases.max(entities) >= FILLED_MIN {
            let recorded = Fill { leases, entities, mounts, ..Fill::EMPTY };
            let fill = Fill {
                leases: leases.min(FILLED_MAX.leases),
                entities: entities.min(FILLED_MAX.entities),
                mounts: mounts.min(FILLED_MAX.mounts),
                ..recorded
            };
            let limit = if fill == recorded {
                "as many as you have".into()
            } else {
                format!("the most without a snapshot, for your {}", recorded.words())
            };
            self.origins.stand_in(format!("{} that are made up, {limit}", fill.words()));
            self.spec.data = ClusterData::Filled(fill);
        } else {
            self.origins.stand_in("made-up data");
        }
        if flags.audit_logs.is_empty() {
            self.origins.stand_in("made-up requests");
        } else {
            self.origins.yours(format!("the requests of {}", file_names(&flags.audit_logs)));
        }
    }

    /// Returns how long a node waits for key shares, if it needs any.
    fn seal(&mut self) -> Option<Span> {
        let of_snapshot = self.snapshot.and_then(|seen| Some(Claim::new(seen.seal.clone()?.kind, SNAPSHOT)));
        let of_files = self
            .spec
            .config
            .as_ref()
            .map(|config| Claim::new(config.seal.clone().unwrap_or(SHAMIR.into()), "the configuration"));
        let seal = self
            .origins
            .settle("the seal", [of_snapshot, of_files])
            .map(|claim| claim.value)
            .filter(|kind| kind != SHAMIR);
        if let Some(config) = &mut self.spec.config {
            config.seal.clone_from(&seal);
        }
        if self.sources.flags.copy.more_keys.unwrap.is_some()
            && let Some(kind) = seal.as_ref()
        {
            self.origins.stand_in(format!("a local key for your {kind} seal"));
        }
        let stated = self.sources.deployment.as_ref().and_then(|deployment| deployment.twin.unseal_takes);
        if stated.is_some()
            && let Some(kind) = seal.as_ref()
        {
            self.origins
                .settled
                .overruled
                .push(format!("the {kind} seal unseals the nodes, so `unseal_takes` does not count"));
        }
        if seal.is_none() { Some(stated.unwrap_or_default()) } else { None }
    }
}

fn objectives(promises: &intake::Promises) -> Vec<Objective> {
    let availability = promises.slo_percent.map(|value| Objective {
        id: ObjectiveId::Availability.name().into(),
        target: Bound { comparison: Comparison::AtLeast, value, unit: Unit::Percent },
        source: promises
            .slo_file
            .as_ref()
            .map_or(ClusterSpec::PROMISED_BY.into(), |file| format!("your {}", file_name(file))),
        words: None,
    });
    let latencies = promises.read_latency.iter().map(|(percentile, limit)| Objective {
        id: format!("read.{percentile}"),
        target: Bound { comparison: Comparison::AtMost, value: limit.as_ms(), unit: Unit::Ms },
        source: ClusterSpec::PROMISED_BY.into(),
        words: None,
    });
    availability.into_iter().chain(latencies).collect()
}

fn file_name(path: &Path) -> String {
    path.file_name().unwrap_or(path.as_os_str()).to_string_lossy().into_owned()
}

/// Such as `vault-1.hcl and 4 more files`.
fn file_names<'p>(paths: impl IntoIterator<Item = &'p PathBuf>) -> String {
    match paths.into_iter().collect::<BTreeSet<_>>().into_iter().collect::<Vec<_>>()[..] {
        [] => String::new(),
        [only] => file_name(only),
        [first, ref rest @ ..] => {
            format!("{} and {}", file_name(first), counted(rest.len() as u64, "more file"))
        }
    }
}
