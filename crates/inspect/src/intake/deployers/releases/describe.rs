//! Has the facts of a server read, and turns those into guesses that rest on a step which was not evaluated.

use super::beside::{self, Neighbour};
use super::bundle::KUBECTL_GET;
use super::files::ReleaseFiles;
use super::follow::{FoundReleases, StartKind};
use super::server::{Form, HelmServer};
use crate::intake::deployed::Deployed;
use crate::intake::kubernetes::{self, HelmRelease};
use crate::intake::yaml_tree::Node;
use crate::intake::{Code, Configuration, Fact, Facts, FileRole, Harm, Source, operations};
use vaultquake_model::rehearsal::platform::{Applier, HelmInstall, Platform, StatefulSet};

pub fn deployed(server: &HelmServer, found: &FoundReleases, files: &ReleaseFiles) -> Deployed {
    let origin = &server.origin;
    let neighbours = beside::neighbours(server, found, files);
    let nodes = |is_wanted: fn(&&Neighbour) -> bool| -> Vec<Node> {
        neighbours.iter().filter(is_wanted).map(|neighbour| neighbour.object.node.clone()).collect()
    };
    let all = nodes(|_| true);
    let release = if let Form::Release(release) = &server.form { Some(release) } else { None };
    let base = release.and_then(|release| release.likely_base.as_ref());
    let mut deployed = read(server, base, &all);
    let is_taken = |neighbour: &&Neighbour| {
        deployed.files.iter().any(|file| file.path == neighbour.object.node.location.file)
    };
    let taken: Vec<_> = neighbours.iter().filter(is_taken).collect();
    let mut left = Vec::new();
    if let Some(Neighbour { object, uncertainty: Some(reason) }) =
        taken.iter().copied().chain(&neighbours).find(|neighbour| neighbour.uncertainty.is_some())
    {
        let certain = read(server, base, &nodes(|neighbour| neighbour.uncertainty.is_none()));
        // Alert rules that are left here are read later, as files that nothing refers to.
        let is_left = |source: &mut Source| certain.installed.iter().all(|sure| sure.file != source.file);
        left.extend(deployed.installed.extract_if(.., is_left).map(|source| source.file));
        if origin.gaps.is_empty()
            && let Some(code) = disputed(&deployed, &certain)
        {
            let reason = format!(
                "the risk `{}` is open, because {reason}; give the output of `{KUBECTL_GET}`",
                code.name(),
            );
            deployed.findings.retain(|finding| finding.code != code);
            deployed.leave(&object.node.location.file, reason);
        }
        for observation in &mut deployed.operations.details.observations {
            if !certain.operations.details.observations.contains(observation) {
                observation.location.mark_uncertain("that object is applied to this cluster");
            }
        }
        mark_uncertain(&mut deployed, certain, reason);
    }
    if let Some(base) = base {
        let reason = format!("only its name suggests that {} is installed too", base.location.file.display());
        mark_uncertain(&mut deployed, read(server, None, &all), &reason);
    }
    if let Some(release) = release.filter(|release| !release.is_identified)
        && base
            .into_iter()
            .chain([&release.values])
            .all(|values| values.text("server.image.repository").is_none())
    {
        let reason = "the values have the keys of the official chart, and name no image";
        deployed.facts.product = Fact::guessed(release.product, reason);
    }
    if let Some(gap) = origin.gaps.first() {
        mark_uncertain(&mut deployed, Deployed::new("", origin.location.clone()), &gap.value);
    }
    if let Some(gap) = origin.gaps.first().or(release.and_then(|release| release.hidden.as_ref())) {
        let reason = format!(
            "{}; run `{} > {}` and assess that file with these, but do not commit it, as it may hold secrets",
            gap.value,
            origin.command,
            server.output_name(files)
        );
        deployed.leave(&gap.location.file, reason);
    }
    if let Some(output) = server.output {
        let output = found.starts[output].file.source.file.display();
        deployed.assumptions.push(format!(
            "{output} is read in the place of {}, and is up to date.",
            origin.location.file.display()
        ));
    }
    let start = &found.starts[origin.start];
    if start.kind == StartKind::Script {
        // It may go on to enable audit devices or to write roles.
        operations::read_all(
            &[],
            std::slice::from_ref(start.file.source),
            files.tree,
            &mut deployed.operations,
        );
    }
    for path in origin.files.iter().chain(taken.iter().flat_map(|neighbour| &neighbour.object.origin.files)) {
        deployed.take_if_new(path, taken_for(path, files));
    }
    deployed.files.retain(|file| !left.contains(&file.path));
    let is_copy = start.file.name == "Chart.yaml" && !origin.gaps.is_empty() && release.is_some();
    let is_for_tests = start.kind == StartKind::Script
        && release.is_some_and(|release| release.values.is_on("server.dev.enabled"));
    deployed.is_example |=
        is_copy && origin.unit.is_none() || is_for_tests || files.is_example(&start.file.path);
    deployed.location = origin.location.clone();
    deployed.environment.clone_from(&server.environment);
    if let Some(Platform::Kubernetes(set)) = &mut deployed.platform {
        add_applier(server, set);
    }
    if let Some(release) = release.filter(|release| release.hidden.is_none() && origin.gaps.is_empty()) {
        let mut values = base.cloned().unwrap_or_else(|| Node::empty_map(&origin.location));
        values.merge(release.values.clone());
        let is_mounted = |object: &&Node| matches!(super::files::kind(object), "Secret" | "ConfigMap");
        deployed.helm_install = Some(HelmInstall {
            product: release.product,
            chart_version: release.version.known().cloned(),
            name: server.name.clone(),
            values: values.to_typed_json(),
            objects: all.iter().filter(is_mounted).map(Node::to_typed_json).collect(),
        });
    }
    deployed
}

fn add_applier(server: &HelmServer, set: &mut StatefulSet) {
    let origin = &server.origin;
    set.context.clone_from(&origin.context);
    match (&origin.applier, &server.form) {
        // Only of the official charts is it known which value has the tag.
        (Some(Applier::Helm(_)), Form::Object(_)) | (None, Form::Release(_)) => {
            set.applier = Applier::Unknown
        }
        (Some(applier), _) => set.applier = applier.clone(),
        (None, _) => {}
    }
    let has_own_name =
        matches!(&server.form, Form::Release(it) if it.values.get("fullnameOverride").is_some());
    if origin.is_loose && !has_own_name {
        set.name = None;
        set.headless_service = None;
    }
}

fn taken_for(path: &std::path::Path, files: &ReleaseFiles) -> FileRole {
    match files.get(path) {
        Some(file) if file.is_kustomization() => FileRole::Kustomization,
        Some(file) if file.name == "Chart.yaml" => FileRole::HelmChart,
        Some(file) if super::scripts::is_script(file) => FileRole::HelmScript,
        Some(file) if !file.is_data() => FileRole::ConfigMapContent,
        Some(file)
            if file.documents().iter().all(|node| node.get("kind").is_none() && node.items().is_empty()) =>
        {
            FileRole::HelmValues
        }
        _ => FileRole::KubernetesObjects,
    }
}

fn read(server: &HelmServer, base: Option<&Node>, beside: &[Node]) -> Deployed {
    let location = &server.origin.location;
    let mut unknown =
        Deployed { is_on_kubernetes: true, ..Deployed::new("a Helm release", location.clone()) };
    match &server.form {
        Form::Release(release) => {
            let mut values = base.cloned().unwrap_or_else(|| Node::empty_map(location));
            values.merge(release.values.clone());
            let release = HelmRelease {
                product: release.product,
                chart_version: release.version.clone(),
                name: server.name.clone(),
                namespace: server.namespace.clone(),
                values,
                location: location.clone(),
                hidden_values: release.hidden.as_ref().map(|reason| reason.value.clone()),
            };
            kubernetes::of_release(&release, beside).unwrap_or_else(|reason| {
                unknown.leave(&location.file, reason.to_string());
                Deployed { is_example: true, ..unknown }
            })
        }
        Form::Object(node) if node.number("spec.replicas") == Some(0) => {
            let location = node.location_of("spec.replicas");
            unknown.leave(&location.file, format!("{location}: {}", kubernetes::NO_REPLICAS));
            Deployed { by: "a workload", ..unknown }
        }
        Form::Object(node) => {
            let objects = [std::slice::from_ref(node), beside].concat();
            kubernetes::of_objects(&objects).pop().unwrap_or(Deployed { by: "a workload", ..unknown })
        }
        Form::OtherChart(product) => {
            unknown.facts.product =
                Fact::guessed(*product, format!("the release at {location} has that name"));
            unknown
        }
    }
}

/// The facts that would later be derived from the texts, where nothing is known of any doubt.
fn with_derived(deployed: &Deployed) -> Facts {
    let mut facts = deployed.facts.clone();
    if let Some(node) = deployed.first_node() {
        let location = &node.storage.location;
        if facts.seal.value().is_none() {
            facts.seal = node.seal(location.clone());
        }
        if facts.storage.value().is_none() {
            facts.storage = Fact::Read(node.storage.value.clone(), location.clone());
        }
    }
    let of_operations = operations::facts(&deployed.operations, facts.storage_type());
    facts.or(of_operations)
}

fn texts(deployed: &Deployed) -> Vec<&str> {
    deployed.texts().map(|text| &*text.source.text).collect()
}

/// A grave risk that only one of two readings has. Where their texts differ, it is a question anyway.
fn disputed(likely: &Deployed, certain: &Deployed) -> Option<Code> {
    let has = |reading: &Deployed, code| reading.findings.iter().any(|finding| finding.code == code);
    let grave = likely.findings.iter().chain(&certain.findings).filter(|finding| finding.harm < Harm::Outage);
    let code = grave.map(|finding| finding.code).find(|code| has(likely, *code) != has(certain, *code));
    if texts(likely) == texts(certain) { code } else { None }
}

/// Turns every fact into a guess that is not the same in what is certain.
fn mark_uncertain(deployed: &mut Deployed, certain: Deployed, reason: &str) {
    let likely = with_derived(deployed);
    let sure = with_derived(&certain);

    if texts(deployed) != texts(&certain) {
        deployed.facts.configuration = Fact::guessed(Configuration::Files, reason);
    }
    if differs(&likely.backup, &sure.backup)
        || differs(&likely.audit, &sure.audit)
        || differs(&likely.unseal, &sure.unseal)
    {
        deployed.operations = certain.operations;
    }
    macro_rules! doubt {
        ($($fact:ident)*) => {$(
            if differs(&likely.$fact, &sure.$fact) {
                deployed.facts.$fact = likely.$fact.made_uncertain(reason);
            }
        )*};
    }
    doubt!(product version nodes zones storage seal unseal route audit backup monitoring);
}

fn differs<T: PartialEq>(likely: &Fact<T>, sure: &Fact<T>) -> bool {
    likely.is_known() && likely.known() != sure.known()
}
