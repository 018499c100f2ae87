//! Reads a release of an official chart, and turns into guesses what rests on values that are not seen.

use super::chart::{HelmRelease, REPLICAS, Values};
use super::objects::is_unevaluated;
use super::workload;
use crate::intake::deployed::Deployed;
use crate::intake::yaml_tree::Node;
use crate::intake::{Code, Fact, FileRole, Finding, Harm, SourceLocation, UnreadFile};
use crate::kubecheck::check::Risk;
use crate::rules::details::Property;
use std::mem::take;
use vaultquake_model::bail;
use vaultquake_model::error::Result;

pub const NO_REPLICAS: &str = "no server runs with 0 replicas; give the files of a running deployment";
/// The charts since this one have a schema for their values.
const WITH_SCHEMA: [u64; 3] = [0, 12, 0];
/// They choose the configuration and the number of servers.
const MODE: [&str; 5] =
    ["global.enabled", "server.enabled", "server.dev.enabled", "server.ha.enabled", "server.ha.raft.enabled"];
const ROUTE: [&str; 8] = [
    "global.tlsDisable",
    "server.gateway",
    "server.httproute",
    "server.ingress",
    "server.readinessProbe",
    "server.route",
    "server.service",
    "ui",
];

/// `beside` may have the objects of other applications too. It fails if the release runs no server.
pub fn of_release(release: &HelmRelease, beside: &[Node]) -> Result<Deployed> {
    let values = Values::new(release);
    if values.replicas() == 0 {
        bail!("{}: {NO_REPLICAS}", values.root.location_of(REPLICAS));
    }
    let has_mode = values.is_ha()
        || values.is_on("server.dev.enabled")
        || uncertainty_of(release, &values, &MODE).is_some()
        || values.root.flag("server.standalone.enabled") != Some(false);
    let has_server = has_mode && runs_servers(&values.root);
    let companions = values.companions();
    let objects: Vec<_> = companions.iter().chain(beside).collect();
    let read = || workload::read(&values.stateful_set(), &objects, &|risk| in_values(release, &values, risk));
    let Some(mut deployed) = has_server.then(read).flatten() else {
        bail!(
            "{}: with these values the chart runs no server; give the files of a running deployment",
            release.location
        )
    };
    deployed.by = "a Helm release";
    deployed.location = release.location.clone();
    for file in &mut deployed.files {
        if has_file(&release.values, &file.path) {
            file.taken_for = FileRole::HelmValues;
        }
    }
    deployed.files.dedup();
    if values.default_tag().is_some() {
        let version = deployed.facts.version.value().cloned();
        deployed.facts.version =
            version.map_or(Fact::Unknown, |version| release.chart_version.clone().map(|_| version));
    }
    if release.values.at("server.image.tag").is_none() {
        deployed
            .operations
            .details
            .observations
            .retain(|observation| observation.property != Property::UnpinnedVersion);
    }
    let key = values.configuration_key();
    if values.refuses_configuration() {
        let what =
            format!("The chart cannot be installed, because `{key}` is a structure where it needs a text.");
        let finding =
            Finding::of_harm(Code::BadValue, Harm::DoesNotStart, what).at([values.root.location_of(key)]);
        deployed
            .findings
            .push(finding.advising("Write the same configuration as HCL or JSON, after `config: |`."));
    }
    if !values.chart.is_before(WITH_SCHEMA) {
        deployed.findings.extend(values.mistyped().map(|key| wrong_type(&values, key)));
    }
    if !values.has(key) && !values.is_on("server.dev.enabled") {
        deployed
            .assumptions
            .push(format!("The values have no `{key}`, so the servers have the chart's configuration."));
    }
    if let Some(known) = values.chart.newer_than() {
        deployed.assumptions.push(format!(
            "Your chart is newer than {known}, the newest that Vaultquake knows. Its values were read as {known} \
             reads them."
        ));
    }
    add_uncertainties(release, &values, &mut deployed);
    Ok(deployed)
}

/// A release may install only the injector or the CSI provider.
pub fn runs_servers(values: &Node) -> bool {
    let external = ["global.externalVaultAddr", "global.externalBaoAddr", "injector.externalVaultAddr"];
    values.flag("server.enabled").or(values.flag("global.enabled")) != Some(false)
        && external.iter().all(|key| values.text(key).is_none())
}

fn wrong_type(values: &Values, key: &str) -> Finding {
    let needed = if key == REPLICAS { "a whole number" } else { "`true` or `false`" };
    let what = format!("The chart cannot be installed, because `{key}` is not {needed} without quotes.");
    Finding::of_harm(Code::BadValue, Harm::DoesNotStart, what)
        .at([values.root.location_of(key)])
        .advising("Correct it, after `helm get values` has shown what the running release has.")
}

fn has_file(node: &Node, path: &std::path::Path) -> bool {
    node.location.file == path || node.children().any(|child| has_file(child, path))
}

/// Why what these keys decide is not certain.
fn uncertainty_of(release: &HelmRelease, values: &Values, keys: &[&str]) -> Option<String> {
    let unevaluated = unevaluated(values, keys).map(|key| format!("`{key}` could not be evaluated"));
    let mistyped =
        values.mistyped().find(|key| overlaps(key, keys)).map(|key| format!("`{key}` has the wrong type"));
    release.hidden_values.clone().or(unevaluated).or(mistyped)
}

fn unevaluated<'v>(values: &'v Values, keys: &[&str]) -> Option<&'v String> {
    values.unevaluated.iter().find(|key| overlaps(key, keys))
}

fn overlaps(release_name: &str, keys: &[&str]) -> bool {
    let is_below = |inner: &str, outer: &str| format!("{inner}.").starts_with(&format!("{outer}."));
    keys.iter().any(|key| is_below(release_name, key) || is_below(key, release_name))
}

fn add_uncertainties(release: &HelmRelease, values: &Values, deployed: &mut Deployed) {
    fn weaken<T>(fact: &mut Fact<T>, reason: Option<String>) {
        *fact = reason.as_deref().into_iter().fold(take(fact), Fact::made_uncertain);
    }
    if uncertainty_of(release, values, &MODE).is_some() {
        // Which services exist is then not certain.
        deployed.findings.retain(|finding| finding.code != Code::NoListener);
    }
    let of = |keys: &[&str]| uncertainty_of(release, values, keys);
    let facts = &mut deployed.facts;
    weaken(&mut facts.version, of(&["server.image"]));
    weaken(&mut facts.nodes, of(&[REPLICAS]).or(of(&MODE)));
    weaken(&mut facts.zones, of(&[REPLICAS, "server.affinity"]).or(of(&MODE)));
    weaken(&mut facts.route, of(&ROUTE).or(of(&MODE)));
    if of(&[values.configuration_key()]).or(of(&MODE)).is_some() {
        deployed.configurations.iter_mut().flatten().for_each(|text| text.is_uncertain = true);
    }
    if release.hidden_values.is_some() {
        let notes = &mut deployed.operations.notes;
        let is_of_values = |location: &SourceLocation| has_file(&release.values, &location.file);
        if notes.unsealer.location().is_some_and(is_of_values) {
            weaken(&mut notes.unsealer, release.hidden_values.clone());
        }
        for job in notes.backups.iter_mut().filter(|job| is_of_values(&job.schedule.location)) {
            job.uncertainty.get_or_insert("some values of the release are not seen");
        }
    }
    // No statement of a fact can take the place of these.
    let unstatable = [
        "server.affinity",
        "server.dataStorage",
        "server.ha.disruptionBudget",
        "server.livenessProbe",
        "server.updateStrategyType",
    ];
    if let Some(key) = unevaluated(values, &unstatable).or(unevaluated(values, &MODE)) {
        let reason = format!("`{key}` could not be evaluated; give the output of `helm template`");
        deployed.unread.push(UnreadFile { path: values.root.location_of(key).file, reason });
    }
}

/// Points a finding at the value that causes it. `None` if a value that is not seen may fix it.
fn in_values(release: &HelmRelease, values: &Values, risk: Risk) -> Option<Finding> {
    let Risk { mut finding, keys, .. } = risk;
    let keys: Vec<_> = keys.iter().map(String::as_str).collect();
    let written =
        keys.iter().filter(|key| !key.ends_with(".config")).filter_map(|key| release.values.at(key));
    let written: Vec<_> = written.map(|node| node.location.clone()).collect();
    let is_name_known = values.namespace.is_some() && !is_unevaluated(&values.full_name);
    if unevaluated(values, &[&keys[..], &MODE].concat()).is_some()
        || release.hidden_values.is_some() && written.is_empty() && finding.harm != Harm::LessReserve
        || finding.code == Code::JoinNamesNoPod && !is_name_known
    {
        return None;
    }
    let ignored = values.chart.ignored_keys().find(|key| keys.iter().any(|path| path.starts_with(key)));
    if let Some((key, known)) = ignored.zip(values.chart.newer_than()) {
        finding.guesses.push(format!("your chart ignores `{key}`, as {known} does"));
    } else if let Some((key, advice)) = ignored.zip(finding.fix.advice.as_mut()) {
        *advice += &format!(" Only a newer chart reads `{key}`.");
    }
    Some(if written.is_empty() { finding } else { finding.at(written) })
}
