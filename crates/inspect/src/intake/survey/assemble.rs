//! Makes a deployment of a cluster and its files. What the running cluster has told counts first, then what
//! the user states, then what was read in the files, and then the guesses.

use super::clusters::{Cluster, Site};
use super::companions::Companions;
use super::recognise::{DetectedKind, File};
use super::scopes::Scopes;
use super::share::{choices, is_sheet_of, nearness};
use super::{hints, hosts, servers, statements};
use crate::intake::deployed::Deployed;
use crate::intake::lists::retain_distinct;
use crate::intake::location::{PRODUCTION, Root};
use crate::intake::platform::literal_name;
use crate::intake::running::Record;
use crate::intake::server::{self, Node};
use crate::intake::stated::is_promises_file;
use crate::intake::{
    Code, FileRole, MentioningFile, UnreadFile, client_path, from_cluster, operations, release,
};
use crate::intake::{
    Deployment, Fact, Facts, Monitoring, PromisesFile, SHAMIR, ServerSetup, Tree, may_share_a_disk,
};
use crate::rules::details::Property;
use std::collections::{BTreeSet, HashSet};
use std::mem::{discriminant, take};
use vaultquake_input::InputError;
use vaultquake_input::configcheck::Release;
use vaultquake_model::rehearsal::platform::Platform;

const REDUNDANCY_ZONE: &str = "autopilot_redundancy_zone";

/// What all deployments of a survey share.
#[derive(Clone, Copy)]
pub struct Context<'c> {
    pub root: &'c Root,
    pub scopes: &'c Scopes,
    pub tree: &'c Tree,
    pub record: Option<&'c Record>,
    /// The release for which the rules run, in place of today's.
    pub upgraded_to: Option<&'c Release>,
}

/// `files` are those that no reference has led to, and that are nearer to this cluster than to any other.
pub fn assemble(
    name: String,
    mut cluster: Cluster,
    files: Vec<&File>,
    context: Context,
) -> Result<Deployment, InputError> {
    if let Some(record) = context.record {
        let today = Context { record: None, upgraded_to: None, ..context };
        let of_files = with_facts(name.clone(), cluster.clone(), files.clone(), today)?;
        cluster.deployed.operations.details.disagreements = from_cluster::disagreements(record, &of_files);
        from_cluster::complete(record, &mut cluster.deployed);
    }
    with_facts(name, cluster, files, context)
}

fn with_facts(
    name: String,
    mut cluster: Cluster,
    mut files: Vec<&File>,
    Context { scopes, tree, record, upgraded_to, .. }: Context,
) -> Result<Deployment, InputError> {
    let version_in_files = cluster.deployed.facts.version.clone();
    files.sort_by_key(|file| {
        std::cmp::Reverse((file.location.environment().is_some(), nearness(&file.location, &cluster.site)))
    });
    let own_sheets: Vec<_> = files.extract_if(.., |file| is_sheet_of(&file.location, &name)).collect();
    let others = other_environments(&cluster.site, &mut files);
    files.splice(..0, own_sheets);
    let stated = files.iter().filter_map(|file| file.promises().cloned()).reduce(PromisesFile::or);
    let mut stated = stated.unwrap_or_default();
    stated.facts = from_cluster::overrule(stated.facts, record.map(from_cluster::facts).unwrap_or_default());
    if cluster.is_plain {
        add_environment(&mut cluster.deployed, &files);
    }
    statements::apply(&stated, &mut cluster, tree)?;
    let mut facts = take(&mut cluster.deployed.facts);
    let nodes = servers::settle(&mut cluster, &mut facts, &stated.facts)?;
    let Cluster { site, mut deployed, is_plain, uncertainty } = cluster;
    let installed = take(&mut deployed.installed);
    let variables = take(&mut deployed.variables);
    let found = take(&mut deployed.hosts);
    let mut deployment = begin(name, deployed, facts, &nodes);
    deployment.aliases = choices(&site).into();
    deployment.version_in_files = version_in_files;
    deployment.promises = stated.promises.clone();
    crate::intake::stated::add_objectives(&mut deployment, files.iter().filter_map(|file| file.source()));
    deployment.twin = stated.twin.clone();
    let unmarked = files
        .iter()
        .filter_map(|file| file.source())
        .filter(|source| is_promises_file(&source.file, &source.text));
    deployment.assumptions.extend(unmarked.map(|source| {
        format!(
            "{} is not about this cluster. To use its targets, rename it to vaultquake.yaml or name it in the command.",
            source.file.display()
        )
    }));

    let trusts_loose = is_plain && uncertainty.is_none() && !files.iter().any(|file| file.is_foreign());
    let shown =
        Companions { installed: &installed, loose: &files, trusts_loose, tree }.add_to(&mut deployment);
    deployment.unread.extend(statements::contradicted(&deployment.facts, &shown));
    let mut facts = take(&mut deployment.facts);
    if deployment.is_on_kubernetes {
        // These guesses are better than those from the pods alone.
        facts.zones = deployment.operations.notes.pool_zones.clone().or(facts.zones);
        if !facts.audit.is_known() {
            facts.audit = shown.audit.clone().or(facts.audit);
        }
    }
    facts = facts.or(shown);
    if is_plain {
        facts = facts.or(hints::release(&site, &files, scopes));
    }
    facts.product = facts.product.or(hints::product(&site, &nodes[0]));
    if facts.product.value().is_none() {
        let taken = deployment.files.iter().filter_map(|file| tree.get(&file.path));
        let mentioning =
            files.iter().filter(|file| file.observation.is_some()).filter_map(|file| file.source());
        facts.product = hints::started_product(taken.chain(&installed).chain(mentioning));
    }
    deployment.facts = facts;
    complete_facts(&mut deployment, &nodes, &stated.facts, is_plain);
    deployment.facts.safeguards.clone_from(&stated.facts.safeguards);
    deployment.running = record.cloned();
    if let Some(release) = upgraded_to {
        deployment.facts.product = Fact::Stated(release.product, deployment.location.clone());
        deployment.facts.version = Fact::Stated(release.version_and_edition(), deployment.location.clone());
    }
    add_details(&mut deployment, &nodes, tree);
    let mut beside: Vec<_> = installed.iter().collect();
    if is_plain {
        beside.extend(files.iter().filter_map(|file| file.source()));
    }
    deployment.server.hosts = hosts::hosts(&deployment, &nodes, found, &beside);
    crate::intake::non_voters::settle(&mut deployment);
    name_unit(&mut deployment);
    operations::add_upkeep(&mut deployment, &nodes, tree);
    add_image_finding(&mut deployment, &nodes, upgraded_to);
    add_findings(&mut deployment, &nodes, &variables);
    if let Some(release) = upgraded_to {
        deployment.upgrade_hazards = crate::intake::upgrade::hazards(&deployment, &nodes, tree, release);
    }
    account_for(&mut deployment, &files, &others, &stated);
    Ok(deployment)
}

/// A configuration that serves several environments gets the files of only one, and that is production if it
/// has any. Returns the files of the others.
fn other_environments<'f>(site: &Site, files: &mut Vec<&'f File>) -> Vec<&'f File> {
    let (mut marked, shared): (Vec<&File>, Vec<&File>) =
        files.iter().partition(|file| file.location.environment().is_some());
    let has_production = marked.iter().any(|file| file.location.environment() == Some(PRODUCTION));
    marked.retain(|file| is_recognised(file) || file.observation.is_some());
    let all: BTreeSet<_> = marked.iter().filter_map(|file| file.location.environment()).collect();
    // Beside `haproxy.cfg`, a `dev/haproxy.cfg` is not the one in use.
    let shared: HashSet<_> = shared.iter().map(|file| discriminant(&file.kind)).collect();
    let is_variant = marked.iter().any(|file| shared.contains(&discriminant(&file.kind)));
    let only = if all.len() == 1 && !is_variant { all.first().copied() } else { None };
    let chosen = site.environment().or(has_production.then_some(PRODUCTION)).or(only);
    files
        .extract_if(.., |file| file.location.environment().is_some_and(|name| Some(name) != chosen))
        .collect()
}

fn is_recognised(file: &File) -> bool {
    !matches!(file.kind, DetectedKind::Text { .. } | DetectedKind::Other)
}

/// The variables that the files beside a configuration may set for its server.
fn add_environment(deployed: &mut Deployed, files: &[&File]) {
    for source in files.iter().filter(|file| file.observation.is_some()).filter_map(|file| file.source()) {
        let mentions = release::mentions(&source.text);
        deployed.variables.extend(mentions.variables);
        if let Some((seal, line)) = mentions.seal.filter(|(seal, _)| *seal != SHAMIR) {
            let reason = format!("{} sets it, and the server may get that variable", source.location(line));
            deployed.facts.seal = take(&mut deployed.facts.seal).or(Fact::guessed(seal.to_owned(), reason));
            deployed.take(&source.file, FileRole::ServerEnvironment);
        }
    }
}

fn begin(name: String, deployed: Deployed, facts: Facts, nodes: &[Node]) -> Deployment {
    let node = &nodes[0];
    let sources = |node: &Node| node.texts.iter().map(|text| text.source.clone()).collect();
    let of_templates = nodes.iter().flat_map(|node| &node.texts).flat_map(|text| text.assumptions.clone());
    let without_reader = if deployed.is_on_kubernetes {
        Platform::Other(format!("{} of another chart", deployed.by))
    } else {
        Platform::Machines { unit: None }
    };
    Deployment {
        platform: deployed.platform.unwrap_or(without_reader),
        images: deployed.images,
        helm_install: deployed.helm_install,
        immutable_fields: deployed.immutable_fields,
        version_in_files: Fact::Unknown,
        upgrade_hazards: Vec::new(),
        name,
        aliases: Vec::new(),
        deployed_by: deployed.by,
        location: deployed.location,
        is_example: deployed.is_example,
        is_on_kubernetes: deployed.is_on_kubernetes,
        files: deployed.files,
        unread: deployed.unread,
        not_understood: Vec::new(),
        assumptions: of_templates.chain(deployed.assumptions).collect(),
        server: ServerSetup {
            hosts: Vec::new(),
            configurations: nodes.iter().map(sources).collect(),
            config: node.config.clone(),
            storage_location: node.storage.location.clone(),
            seal_location: node.seal_location(),
        },
        facts,
        findings: deployed.findings,
        balancer: None,
        clients: Vec::new(),
        rules: None,
        operations: deployed.operations,
        audit_logs: Vec::new(),
        snapshots: Vec::new(),
        keys: None,
        promises: Default::default(),
        twin: Default::default(),
        running: None,
    }
}

/// A unit is installed under the name of its file, or of its template without the last ending.
fn name_unit(deployment: &mut Deployment) {
    let location = deployment.server.hosts[0].process.location.as_ref();
    let file = location.map_or("", |location| crate::intake::tree::file_name(&location.file));
    if let Platform::Machines { unit } = &mut deployment.platform
        && let Some((name, _)) = file.split_once(".service")
    {
        *unit = literal_name(name);
    }
}

/// The facts that follow from the others.
fn complete_facts(deployment: &mut Deployment, nodes: &[Node], stated: &Facts, is_plain: bool) {
    let facts = &mut deployment.facts;
    let mut count = server::count(nodes, deployment.balancer.as_ref());
    if !is_plain || !facts.configuration.is_known() {
        count = count.made_uncertain("nothing shows how many servers are deployed");
    }
    deployment
        .unread
        .extend(statements::contradicted(stated, &Facts { nodes: count.clone(), ..Facts::default() }));
    facts.nodes = take(&mut facts.nodes).or(count);
    if facts.node_count() == 1 {
        facts.zones = facts.nodes.clone();
    }
    facts.unseal = servers::unsealer(facts);
    facts.audit = servers::audit_devices(facts, &nodes[0]);
    if facts.audit.value().is_some_and(|devices| may_share_a_disk(devices)) {
        facts.audit =
            take(&mut facts.audit).made_uncertain("nothing shows that the files are on different disks");
    }
    let audit = Facts { audit: stated.audit.clone(), ..Facts::default() };
    deployment.unread.extend(statements::contradicted(&audit, facts));
    *facts = audit.or(take(facts));
    if deployment.rules.is_none() && facts.monitoring.value() == Some(&Monitoring::Rules) {
        let reason = "it refers to alert rules, and no rule file that can be used was found; add that file";
        let location = take(&mut facts.monitoring).location().cloned();
        deployment
            .unread
            .extend(location.map(|location| UnreadFile { path: location.file, reason: reason.to_owned() }));
    }
}

fn add_details(deployment: &mut Deployment, nodes: &[Node], tree: &Tree) {
    let mut setting = operations::ClusterSetting::of(deployment);
    server::describe_nodes(nodes, &mut setting.options, &mut deployment.assumptions);
    client_path::complete(deployment, &mut setting.options);
    operations::add_details(&deployment.facts, &mut deployment.operations, &setting, tree);
    operations::add_safeguards(deployment, &setting, tree);
    let ended_agent = client_path::ended_agent(deployment, tree);
    let details = &mut deployment.operations.details;
    details.saw(Property::AgentExitsAfterLogin, ended_agent.into_iter().flatten());
    let zoned = nodes.iter().filter(|node| node.location_of(REDUNDANCY_ZONE).is_some());
    details.redundancy_zones =
        zoned.map(|node| node.storage_option(REDUNDANCY_ZONE).map(|zone| zone.value)).collect();
}

/// For Kubernetes, the rules of `kube check` have already judged the image that the files name.
fn add_image_finding(deployment: &mut Deployment, nodes: &[Node], upgraded_to: Option<&Release>) {
    if upgraded_to.is_some() {
        deployment.findings.retain(|it| !matches!(it.code, Code::ImageNeedsCapability | Code::MlockDenied));
    } else if deployment.is_on_kubernetes {
        return;
    }
    let of_variable = deployment.server.hosts[0].process.variable("DISABLE_MLOCK").cloned();
    let locks_memory = nodes.iter().any(|node| match of_variable.clone().or(node.option("disable_mlock")) {
        Some(disabled) => !matches!(&*disabled, "true" | "True" | "1"),
        None => !node.is_uncertain() && deployment.facts.configuration.is_known(),
    });
    let tag = upgraded_to.map(|release| release.version_and_edition().replace('+', "-"));
    let mut judged = deployment.images.iter().filter(|image| match upgraded_to {
        Some(release) => image.product() == Some(release.product),
        None => !image.is_built,
    });
    let Some(mut failure) = judged.find_map(|image| image.failure(tag.as_deref(), locks_memory)) else {
        return;
    };
    if deployment.is_on_kubernetes && !deployment.facts.configuration.is_known() {
        failure.guesses.push("no value that is not among your files changes that".to_owned());
    }
    deployment.findings.push(failure);
}

fn add_findings(deployment: &mut Deployment, nodes: &[Node], variables: &BTreeSet<String>) {
    let mut found = server::findings(nodes, &deployment.facts, variables);
    // What deploys the server knows more about the same finding.
    found.retain(|finding| deployment.findings.iter().all(|other| other.code != finding.code));
    deployment.findings.extend(found);
    crate::intake::kubernetes::complete(deployment);
    deployment.run_rules();
    // What the running cluster has told comes first.
    deployment.findings.sort_by_key(|finding| finding.location.as_ref().is_none_or(|(_, line)| *line > 0));
    retain_distinct(&mut deployment.findings, |found| {
        (found.code, found.location.clone(), found.what.clone())
    });
    retain_distinct(&mut deployment.assumptions, String::clone);
}

/// Names every file that is about the server and was not taken, unless the user has reviewed it.
fn account_for(deployment: &mut Deployment, files: &[&File], others: &[&File], stated: &PromisesFile) {
    for file in others.iter().filter(|file| is_recognised(file)) {
        let reason = "its path names another environment; to use it, name only the files of that environment";
        deployment.leave(&file.path, reason);
    }
    retain_distinct(&mut deployment.unread, |file| (file.path.clone(), file.reason.clone()));
    let listed: BTreeSet<_> = deployment.listed_paths().collect();
    let mut left: Vec<_> = files.iter().chain(others).filter(|file| !listed.contains(&file.path)).collect();
    left.sort_by_key(|file| !file.is_foreign());
    let left = left
        .iter()
        .filter_map(|file| Some(MentioningFile { path: file.path.clone(), kind: file.observation?.kind() }));
    deployment.not_understood = left.collect();

    let unread = deployment.unread.extract_if(.., |file| stated.has_reviewed(&file.path));
    let mentioning = deployment.not_understood.extract_if(.., |file| stated.has_reviewed(&file.path));
    for path in
        unread.map(|UnreadFile { path, .. }| path).chain(mentioning.map(|file| file.path)).collect::<Vec<_>>()
    {
        deployment.take(&path, FileRole::Reviewed);
    }
}
