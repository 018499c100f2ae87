//! The facts and the findings of a StatefulSet or a Deployment with servers.

use super::objects::{POD, command, is_unevaluated, kind, may_be_in, namespace, referred, server_container};
use super::{alerts, configuration, jobs, monitors, route};
use crate::intake::deployed::Deployed;
use crate::intake::yaml_tree::Node;
use crate::intake::{
    AuditDevice, Code, Fact, FileRole, Finding, Harm, Located, Route, SourceLocation, Unsealer, operations,
    release,
};
use crate::kubecheck::check::{Risk, Server, Usage, Zones, inspect, risks};
use crate::kubecheck::installation::Installation;
use crate::kubecheck::resources::{self, Resources, selects};
use k8s_openapi::api::core::v1::PodSpec;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use serde_json::{Value, json};
use std::mem::take;
use vaultquake_model::{Product, Version};

/// No fact is wrong and no risk is made up if these fields of the workload cannot be read.
const DISPENSABLE: [&str; 8] = [
    "/metadata",
    "/status",
    "/spec/replicas",
    "/annotations",
    "/tolerations",
    "/imagePull",
    "/resources",
    "/nodeSelector",
];

/// If one of these is read only in part, no rule may say that what it grants is missing.
const GRANTING: [&str; 5] = ["Role", "RoleBinding", "ClusterRole", "ClusterRoleBinding", "NetworkPolicy"];

struct Workload<'w> {
    object: &'w Node,
    container: &'w Node,
    objects: &'w [&'w Node],
    server: &'w Server<'w>,
}

/// `adapt` gets each risk with its place in the objects. `None` if the workload runs no server.
pub fn read(object: &Node, objects: &[&Node], adapt: &dyn Fn(Risk) -> Option<Finding>) -> Option<Deployed> {
    if object.number("spec.replicas") == Some(0) {
        return None;
    }
    let container = server_container(object)?;
    let by = if kind(object) == "Deployment" { "a Deployment" } else { Deployed::STATEFUL_SET };
    let mut deployed = Deployed { is_on_kubernetes: true, ..Deployed::new(by, object.location.clone()) };
    let mut resources = Resources::default();
    let mut left_out = resources.add_untyped(as_stateful_set(object, container));
    left_out.retain(|field| !DISPENSABLE.iter().any(|part| field.contains(part)));
    let is_near = |other: &&&Node| may_be_in(other, namespace(object)) && server_container(other).is_none();
    for other in objects.iter().filter(is_near).filter(|other| !is_encrypted(other)) {
        let is_whole =
            resources.add_untyped(as_json(other)).iter().all(|field| field.starts_with("/metadata"));
        let has_placeholder = ["subjects", "roleRef", "rules"]
            .iter()
            .filter_map(|key| other.get(key))
            .any(|field| is_unevaluated(&field.plain_text()));
        if !is_whole || has_placeholder {
            resources.unread.extend(GRANTING.into_iter().filter(|granting| *granting == kind(other)));
        }
    }
    deployed.take(&object.location.file, FileRole::KubernetesObjects);
    deployed.facts.restarts = Fact::Read(true, object.location.clone());
    super::stateful_set::add(object, container, &mut deployed);
    let set = if left_out.contains(&String::new()) { None } else { resources.stateful_sets.first() };
    if let Some(installation) = set.and_then(|set| Installation::new(&resources, set)) {
        inspect(&installation, |server| {
            Workload { object, container, objects, server }.add_to(&mut deployed, adapt)
        });
    }
    if let Some(field) = left_out.first() {
        let reason = format!(
            "`{}` of the servers' workload could not be evaluated; give the output of `kubectl get -o yaml`, \
             `helm template` or `kustomize build`",
            field.trim_start_matches('/').replace('/', ".")
        );
        deployed.leave(&object.location.file, reason);
        deployed.findings.retain(|finding| finding.harm == Harm::LessReserve);
        for observation in &mut deployed.operations.details.observations {
            observation.location.mark_uncertain("the rest of the pod does not change that");
        }
        deployed.facts.route =
            take(&mut deployed.facts.route).made_uncertain("a part of the pod could not be evaluated");
        deployed.configurations.iter_mut().flatten().for_each(|text| text.is_uncertain = true);
    }
    Some(deployed)
}

fn is_encrypted(object: &Node) -> bool {
    object.get("sops").is_some()
}

fn as_json(object: &Node) -> Value {
    let mut json = object.to_json();
    if let Some(own) = json.pointer_mut("/metadata/namespace") {
        *own = json!(namespace(object));
    }
    json
}

/// The rules know servers only as a StatefulSet, and find their container by its name.
fn as_stateful_set(object: &Node, container: &Node) -> Value {
    let mut set = as_json(object);
    if kind(object) == "Deployment" {
        set["kind"] = "StatefulSet".into();
        set["spec"]["updateStrategy"] = json!({ "type": "OnDelete" });
    }
    set["apiVersion"] = Value::Null;
    if object.text("spec.replicas").is_some_and(is_unevaluated) {
        set["spec"]["replicas"] = 3.into();
    }
    let mut rendered = container.to_json();
    let is_openbao = command(container).contains("bao server") || container.text("name") == Some("openbao");
    rendered["name"] = if is_openbao { "openbao" } else { "vault" }.into();
    let others =
        object.list("spec.template.spec.containers").iter().filter(|other| !std::ptr::eq(*other, container));
    set["spec"]["template"]["spec"]["containers"] =
        [rendered].into_iter().chain(others.map(Node::to_json)).collect();
    set
}

impl Workload<'_> {
    fn add_to(&self, deployed: &mut Deployed, adapt: &dyn Fn(Risk) -> Option<Finding>) {
        let Self { object, container, objects, server } = *self;
        self.add_release(deployed);
        deployed.facts.nodes = self.nodes();
        deployed.facts.zones = self.zones();
        deployed.facts.audit = self.audit();
        configuration::add(server, object, container, objects, deployed);
        deployed.hosts = super::pods::hosts(server, object, container, deployed);
        let ingresses = route::add(server, object, objects, deployed);
        jobs::add(server, object, &ingresses, objects, deployed);
        alerts::add(objects, deployed);
        monitors::add(server, object, objects, deployed);
        for budget in &server.resources.budgets {
            let referenced = referred(objects, object, "PodDisruptionBudget", resources::name(budget));
            if let Some(referenced) = referenced
                && budget.spec.iter().any(|spec| self.is_selected(&spec.selector))
            {
                deployed.take(&referenced.location.file, FileRole::KubernetesObjects);
            }
        }
        let unsealer = operations::facts(&deployed.operations, "raft").unseal;
        let usage = Usage {
            is_unsealed_by_hand: server.unseals_itself() == Some(false)
                && unsealer.value() != Some(&Unsealer::Program),
            uses_leader_service: deployed.facts.route.value() == Some(&Route::Leader),
            is_excerpt: object.at("metadata.uid").is_some() || server.services().is_empty(),
        };
        let lacks_label = |risk: &Risk| risk.finding.code == Code::LabelsOfTheOtherProduct;
        if server.product == Product::OpenBao
            && risks(server, Usage { uses_leader_service: true, ..usage }).iter().any(lacks_label)
        {
            deployed.operations.notes.image_without_label = Some(container.location_of("image"));
        }
        let is_uncertain = deployed.texts().any(|text| text.is_uncertain);
        for mut risk in risks(server, usage) {
            let rests_on_whole_text = matches!(
                risk.finding.code,
                Code::NoRegistration
                    | Code::NoListener
                    | Code::NoLicence
                    | Code::NoLeaderElection
                    | Code::RegistrationFails
            );
            if is_uncertain && rests_on_whole_text {
                continue;
            }
            let location = self.location_of(&risk, deployed);
            risk.finding = Finding { object: None, ..risk.finding.at([location]) };
            deployed.findings.extend(adapt(risk));
        }
        super::hazards::add(server, object, container, objects, deployed);
        deployed.findings.sort_by_key(|finding| finding.harm);
    }

    fn location_of(&self, risk: &Risk, deployed: &Deployed) -> SourceLocation {
        let subject = risk.finding.object.as_ref().filter(|subject| subject.kind != "StatefulSet");
        let other =
            subject.and_then(|subject| referred(self.objects, self.object, subject.kind, &subject.name));
        let text = deployed.texts().next();
        let is_in_text = other.is_some_and(|other| kind(other) == "ConfigMap")
            || risk.finding.code == Code::NoRegistration;
        if is_in_text && let Some(text) = text {
            return text.source.location(risk.line.unwrap_or(1));
        }
        if let Some(other) = other {
            return other.location_of(&format!("spec.{}", risk.field));
        }
        if risk.finding.code == Code::AuditNotRotated
            && let Some(folder) = self.audit_folder()
        {
            return folder.location.clone();
        }
        let first = risk.field.split('.').next().unwrap_or_default();
        let mut parts =
            [Some(self.container), self.object.at(POD), self.object.get("spec")].into_iter().flatten();
        parts.find(|part| part.get(first).is_some()).unwrap_or(self.object).location_of(risk.field)
    }

    fn add_release(&self, deployed: &mut Deployed) {
        let Self { server, container, .. } = self;
        let location = container.location_of("image");
        let image = server.image().split('@').next().unwrap_or_default();
        let last_part = image.rsplit('/').next().unwrap_or_default();
        let tag = last_part.split_once(':').map_or("", |(_, tag)| tag);
        let release = release::Release::of_package(server.product, last_part, tag);
        let version = if is_unevaluated(tag) { None } else { release.full_version() };
        let is_series =
            version.as_deref().and_then(Version::parse).is_some_and(|version| version.is_series());
        let mut version = version.map_or(Fact::Unknown, |version| Fact::Read(version, location.clone()));
        let mut product = Fact::Read(server.product, location);
        if is_series {
            version = version.made_uncertain("that tag moves with each patch release");
        }
        let lacks_image =
            |pod: &PodSpec| pod.containers.iter().all(|other| other.image != server.container.image);
        let has_old_pod = server.pods().into_iter().filter_map(|pod| pod.spec.as_ref()).any(lacks_image);
        let unofficial = if release::of_image(image).is_none() {
            Some("the image is none of the official ones")
        } else {
            None
        };
        if let Some(reason) = unofficial.or(has_old_pod.then_some("a pod runs another image")) {
            version = version.made_uncertain(reason);
            product = product.made_uncertain(reason);
        }
        deployed.facts.product = product;
        deployed.facts.version = version;
        deployed.facts.names_enterprise = release.is_enterprise;
    }

    fn nodes(&self) -> Fact<u8> {
        let location = self.object.location_of("spec.replicas");
        match self.object.text("spec.replicas").map_or(Ok(1), str::parse) {
            Ok(count) => Fact::Read(count, location),
            Err(_) => Fact::guessed(3, format!("the number at {location} could not be evaluated")),
        }
    }

    fn is_selected(&self, selector: &Option<LabelSelector>) -> bool {
        selector.as_ref().is_some_and(|selector| selects(selector, self.server.pod_labels()))
    }

    fn zones(&self) -> Fact<u8> {
        let location = |field: &str| self.object.location_of(&format!("{POD}.{field}"));
        match self.server.zones() {
            Zones::Limited { count, field } => Fact::Read(count, location(field)),
            Zones::OneEach => {
                self.nodes().known().map_or(Fact::Unknown, |nodes| Fact::Read(*nodes, location("affinity")))
            }
            Zones::Spread { .. } => {
                let reason = format!(
                    "{} spreads the pods over zones, of which most regions have three",
                    location("topologySpreadConstraints")
                );
                Fact::guessed(self.server.replicas().min(3) as u8, reason)
            }
            Zones::Open => Fact::Unknown,
        }
    }

    fn audit_folder(&self) -> Option<&Node> {
        let mut mounts = self.container.list("volumeMounts").iter();
        mounts.find(|mount| mount.text("name").is_some_and(|name| name.contains("audit")))?.get("mountPath")
    }

    fn audit(&self) -> Fact<Vec<Located<AuditDevice>>> {
        let Some(folder) = self.audit_folder() else { return Fact::Unknown };
        let device = Located {
            value: AuditDevice::File(folder.plain_text().into()),
            location: folder.location.clone(),
        };
        Fact::guessed(vec![device], format!("{} gives the servers a volume for audit logs", folder.location))
    }
}
