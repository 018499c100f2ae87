//! What the pods depend on: their machines, their volumes, their image, and Secrets from the cluster itself.

use super::objects::{POD, is_unevaluated, kind, may_be_in, name, namespace};
use crate::intake::address::Address;
use crate::intake::deployed::Deployed;
use crate::intake::platform::{self, DISKS, MACHINES};
use crate::intake::yaml_tree::Node;
use crate::intake::{Code, Harm};
use crate::kubecheck::check::Server;
use crate::kubecheck::resources;
use crate::rules::details::{Observation, Property};

/// An object that fills a Secret from a server: its kind, and the fields that name the Secret and its source.
const WRITERS: [(&str, &str, &str); 5] = [
    ("Certificate", "spec.secretName", "spec.issuerRef.name"),
    ("ExternalSecret", "spec.target.name", "spec.secretStoreRef.name"),
    ("VaultStaticSecret", "spec.destination.name", ""),
    ("VaultDynamicSecret", "spec.destination.name", ""),
    ("VaultPKISecret", "spec.destination.name", ""),
];
/// Where a source names its server.
const ADDRESSES: [&str; 3] = ["spec.vault.server", "spec.provider.vault.server", "spec.address"];

pub fn add(server: &Server, workload: &Node, container: &Node, objects: &[&Node], deployed: &mut Deployed) {
    let Some(pod) = workload.at(POD) else { return };
    let observations = &mut deployed.operations.details.observations;
    observations.extend(machines(pod));
    observations.extend(storage_class(workload, objects).into_iter().flat_map(disks));
    if let Some(image) = container.text("image").filter(|image| !is_unevaluated(image))
        && (image.ends_with(":latest") || !image.contains(':'))
    {
        observations.push(Observation::new(Property::UnpinnedVersion, &container.location_of("image")));
    }
    let near = objects.iter().filter(|object| may_be_in(object, namespace(workload)));
    let renews = |object: &&Node| {
        kind(object) == "Certificate"
            && object.text("spec.secretName").is_some_and(|secret| uses_secret(pod, secret))
    };
    if near.clone().any(renews)
        && !objects.iter().any(|job| kind(job) == "CronJob" && job.mentions("kubectl"))
    {
        // cert-manager renews it unseen, so no person restarts the pods for it.
        let stale =
            deployed.findings.iter_mut().filter(|finding| finding.code == Code::CertificateNotReloaded);
        stale.for_each(|finding| finding.harm = Harm::NeedsPerson);
    }
    observations.extend(objects.iter().filter_map(|client| unrenewed_lease(client)));
    observations.extend(near.filter_map(|writer| needs_itself(writer, pod, server, objects)));
}

fn machines(pod: &Node) -> Vec<Observation> {
    let selected = pod.entries_at("nodeSelector").iter();
    let terms =
        pod.list("affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms");
    let only_term = if terms.len() == 1 { terms.first() } else { None };
    let rules = only_term.into_iter().flat_map(|term| term.list("matchExpressions"));
    let required = rules.filter_map(|rule| match (rule.text("operator")?, rule.list("values")) {
        ("In", [value]) => Some((rule.text("key")?, value)),
        _ => None,
    });
    let labels = selected.map(|(key, value)| (key.as_str(), value)).chain(required);
    labels
        .filter_map(|(key, value)| {
            platform::observation_of(&MACHINES, key, value.as_text()?, &value.location)
        })
        .collect()
}

/// The class of the store.
fn storage_class<'o>(workload: &Node, objects: &[&'o Node]) -> Option<&'o Node> {
    let claim =
        workload.list("spec.volumeClaimTemplates").iter().find(|claim| !name(claim).contains("audit"))?;
    let class = claim.text("spec.storageClassName")?;
    objects.iter().copied().find(|object| kind(object) == "StorageClass" && name(object) == class)
}

fn disks(class: &Node) -> impl Iterator<Item = Observation> {
    let settings = class.get("parameters").into_iter().chain([class]).flat_map(Node::entries);
    let deletes = if class.text("reclaimPolicy") != Some("Retain") {
        Some(Observation::new(Property::ClassDeletesVolumes, &class.location_of("reclaimPolicy")))
    } else {
        None
    };
    settings
        .filter_map(|(key, value)| platform::observation_of(&DISKS, key, value.as_text()?, &value.location))
        .chain(deletes)
}

fn uses_secret(node: &Node, secret: &str) -> bool {
    ["secretName", "secretRef.name", "secretKeyRef.name"].iter().any(|path| node.text(path) == Some(secret))
        || node.children().any(|child| uses_secret(child, secret))
}

fn needs_itself(writer: &Node, pod: &Node, server: &Server, objects: &[&Node]) -> Option<Observation> {
    let (_, target, source) = WRITERS.iter().find(|(known, ..)| *known == kind(writer))?;
    let secret =
        Some(writer.text(target).unwrap_or(name(writer))).filter(|secret| uses_secret(pod, secret))?;
    let is_source = |object: &&&Node| match *source {
        "" => kind(object) == "VaultConnection",
        field => Some(name(object)) == writer.text(field),
    };
    let is_own = |url: &&str| {
        let host = Address::of(url).host;
        let mut labels = host.split('.');
        let service = labels.next();
        server.services().into_iter().any(|other| Some(resources::name(other)) == service)
            && labels.next().is_none_or(|space| {
                Some(space) == server.set.metadata.namespace.as_deref().or(namespace(writer))
            })
    };
    let sources = objects.iter().filter(is_source);
    let urls: Vec<_> =
        sources.filter_map(|source| ADDRESSES.iter().find_map(|path| source.text(path))).collect();
    if urls.is_empty() || !urls.iter().all(is_own) {
        return None;
    }
    Some(Observation {
        name: secret.to_owned(),
        ..Observation::new(Property::SecretFromOwnCluster, &writer.location)
    })
}

fn unrenewed_lease(client: &Node) -> Option<Observation> {
    if kind(client) == "Job" {
        return None;
    }
    let annotations = client.at("spec.template.metadata.annotations")?;
    let is_on = |name: &str| {
        let mut all = annotations.entries().iter();
        all.find(|(key, value)| key.ends_with(name) && value.as_text() == Some("true"))
            .map(|(_, value)| value)
    };
    if is_on("/agent-inject-token").is_some() {
        return None;
    }
    let once = is_on("/agent-pre-populate-only")?;
    let is_dynamic = |path: &str| {
        path.contains("/creds/") && !["/data/", "secret/", "kv/"].iter().any(|part| path.contains(part))
    };
    if !annotations.plain_text().split_whitespace().any(is_dynamic) {
        return None;
    }
    Some(Observation {
        name: name(client).to_owned(),
        ..Observation::new(Property::UnrenewedCredentials, &once.location)
    })
}
