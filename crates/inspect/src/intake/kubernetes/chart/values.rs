//! The values of a release, with those defaults of the official charts that bear on a fact or a rule.

use super::versions::Chart;
use crate::intake::go_template;
use crate::intake::kubernetes::objects::{UNKNOWN, build, is_empty, is_unevaluated};
use crate::intake::kubernetes::stand_ins::UNDECIDED;
use crate::intake::yaml_tree::{self, Node};
use crate::intake::{Fact, Source, SourceLocation};
use serde_json::{Value, json};
use vaultquake_input::client_path::is_in;
use vaultquake_model::Product;

/// Under these keys the charts have defaults, of which only some are known here.
const SECTIONS: [&str; 7] = ["global", "server", "injector", "ui", "csi", "serverTelemetry", "snapshotAgent"];
/// The switches that are on by default.
const ON: &str = "\
    global.enabled global.tlsDisable server.dataStorage.enabled server.ha.disruptionBudget.enabled \
    server.readinessProbe.enabled server.service.enabled server.service.active.enabled \
    server.service.standby.enabled server.service.publishNotReadyAddresses server.serviceAccount.create \
    server.serviceAccount.serviceDiscovery.enabled ui.publishNotReadyAddresses \
    server.ingress.activeService server.route.activeService server.httproute.activeService \
    server.gateway.httpRoute.activeService server.gateway.tlsRoute.activeService";
/// The switches that are off, or follow `global.enabled`.
const OTHER_SWITCHES: &str = "\
    server.enabled server.dev.enabled server.ha.enabled server.ha.raft.enabled injector.enabled \
    server.livenessProbe.enabled server.auditStorage.enabled server.ingress.enabled ui.enabled \
    server.route.enabled server.httproute.enabled server.gateway.httpRoute.enabled \
    server.gateway.tlsRoute.enabled snapshotAgent.enabled server.ha.raft.setNodeId";
/// The only switches that the charts' schemas allow to be texts.
const MAY_BE_TEXT: &str = "\
    injector.enabled server.auditStorage.enabled server.dataStorage.enabled server.enabled ui.enabled \
    snapshotAgent.enabled";
pub const REPLICAS: &str = "server.ha.replicas";
/// The keys whose value is either a structure, or a text with a template that renders one.
const TEMPLATED: [&str; 6] = [
    "server.affinity",
    "server.topologySpreadConstraints",
    "server.nodeSelector",
    "server.statefulSet.securityContext.pod",
    "server.statefulSet.securityContext.container",
    "injector.webhook.objectSelector",
];

/// A release of an official chart. A scalar that could not be evaluated contains `${…}`.
pub struct HelmRelease {
    /// The product whose chart it is. The image may be the other one's.
    pub product: Product,
    pub chart_version: Fact<String>,
    pub name: String,
    pub namespace: Option<String>,
    /// The merged values, without the chart's defaults.
    pub values: Node,
    pub location: SourceLocation,
    /// Why some values are not seen, as a clause.
    pub hidden_values: Option<String>,
}

pub struct Values {
    /// The user's values with the defaults. A default has the location of its nearest parent in the file.
    pub root: Node,
    pub chart: Chart,
    /// The keys whose defaults stand in for what could not be evaluated.
    pub unevaluated: Vec<String>,
    pub full_name: String,
    pub namespace: Option<String>,
    name: String,
    instance: String,
}

impl Values {
    pub fn new(release: &HelmRelease) -> Self {
        let chart = Chart::new(release.product, release.chart_version.value().map(String::as_str));
        let mut given = release.values.clone();
        chart.ignored_keys().for_each(|key| remove(&mut given, key));
        let name = given.text("nameOverride").unwrap_or(chart.product.name()).to_owned();
        let instance = release.name.clone();
        let joined = if instance.contains(&name) { instance.clone() } else { format!("{instance}-{name}") };
        let namespace = given.text("global.namespace").or(release.namespace.as_deref());
        let mut values = Self {
            root: given.clone(),
            chart,
            unevaluated: Vec::new(),
            full_name: given.text("fullnameOverride").map_or(joined, str::to_owned),
            namespace: namespace.filter(|namespace| !is_unevaluated(namespace)).map(str::to_owned),
            name,
            instance,
        };
        for (key, default) in values.defaults().as_object().into_iter().flatten() {
            values.add_default(key, default);
        }
        OTHER_SWITCHES.split(' ').for_each(|key| values.add_default(key, &Value::Null));
        if chart.ignored_keys().any(|key| key == "injector.webhook") {
            remove(&mut values.root, "injector.webhook");
        }
        for key in TEMPLATED {
            if let Some(parsed) = values.root.at(key).and_then(|node| values.parse(node)) {
                values.root.set(key, parsed);
            }
        }
        values
    }

    fn defaults(&self) -> Value {
        let product = self.chart.product.name();
        let servers = json!({ "matchLabels": self.labels() });
        let rule = json!({ "topologyKey": "kubernetes.io/hostname", "labelSelector": servers });
        let apart = json!({ "requiredDuringSchedulingIgnoredDuringExecution": [rule] });
        let others = json!({ "key": "component", "operator": "NotIn", "values": ["webhook"] });
        let mut defaults = json!({
            "injector.failurePolicy": "Ignore",
            "injector.replicas": 1,
            "injector.webhook.failurePolicy": "Ignore",
            "injector.webhook.objectSelector": { "matchExpressions": [others] },
            "server.affinity": { "podAntiAffinity": apart },
            "server.auditStorage.mountPath": format!("/{product}/audit"),
            "server.dataStorage.mountPath": format!("/{product}/data"),
            "server.ha.replicas": 3,
            "server.image.repository": if product == "vault" { "hashicorp/vault" } else { "openbao/openbao" },
            "server.livenessProbe.initialDelaySeconds": 60,
            "server.livenessProbe.path": "/v1/sys/health?standbyok=true",
            "server.networkPolicy.ingress": [{ "ports": [{ "port": 8200 }, { "port": 8201 }] }],
            "server.preStopSleepSeconds": 5,
            "server.readinessProbe.initialDelaySeconds": 5,
            "server.service.port": 8200,
            "server.service.targetPort": 8200,
            "server.terminationGracePeriodSeconds": 10,
            "server.updateStrategyType": "OnDelete",
            "snapshotAgent.schedule": "*/15 * * * *",
            "ui.externalPort": 8200,
            "ui.targetPort": 8200,
        });
        for (key, number) in
            [("port", 8200), ("periodSeconds", 5), ("failureThreshold", 2), ("timeoutSeconds", 3)]
        {
            defaults[format!("server.readinessProbe.{key}")] = number.into();
            defaults[format!("server.livenessProbe.{key}")] = number.into();
        }
        ON.split(' ').for_each(|key| defaults[key] = true.into());
        defaults
    }

    /// As in Helm, a `null` of the user's removes the default.
    fn add_default(&mut self, key: &str, default: &Value) {
        let mut paths = key.match_indices('.').map(|(end, _)| &key[..end]).chain([key]);
        let is_placeholder = |text: &str| {
            (is_unevaluated(text) || text.starts_with(['$', '<'])) && !text.trim().contains('\n')
        };
        let hidden = paths.find(|path| self.root.text(path).is_some_and(is_placeholder));
        // These two keep their placeholder, because their readers can use the rest of the text.
        let hidden =
            hidden.filter(|path| !["server.image.repository", "snapshotAgent.schedule"].contains(path));
        if hidden.is_some() || self.root.at(key).is_none() {
            self.root.set(key, Node::from_json(default, &self.root.location_of(key)));
        }
        self.unevaluated.extend(hidden.map(str::to_owned));
    }

    /// The structure for which a template stands. `None` if the node is no text.
    pub fn parse(&self, node: &Node) -> Option<Node> {
        let source = self.render(node.as_source().filter(|source| !source.text.is_empty())?);
        let value = match yaml_tree::documents(&source) {
            Ok(mut documents) if !source.text.contains(UNDECIDED) => {
                documents.pop().map_or(yaml_tree::Value::Null, |document| document.value)
            }
            _ => Node::from_text(UNKNOWN, &node.location).value,
        };
        Some(Node { location: node.location.clone(), value })
    }

    pub fn render(&self, source: &Source) -> Source {
        let product = self.chart.product.name();
        let namespace = self.namespace.as_deref().unwrap_or(UNKNOWN);
        let location = &self.root.location;
        let root = json!({ "Release": { "Name": self.instance, "Namespace": namespace }, "Chart": { "Name": product } });
        let mut root = Node::from_json(&root, location);
        root.set("Values", self.root.clone());
        let names = [
            ("name", &*self.name),
            ("fullname", &self.full_name),
            ("namespace", namespace),
            ("scheme", self.scheme()),
        ];
        let templates = Value::from_iter(names.map(|(name, text)| (format!("{product}.{name}"), text)));
        let chart =
            go_template::Chart { templates: &Node::from_json(&templates, location), sections: &SECTIONS };
        let mut rendered = go_template::render_in(Some(&chart), source, &root);
        if rendered.gap.is_some() {
            rendered.source.text.insert_str(0, UNDECIDED);
        }
        rendered.source
    }

    /// The keys whose values have a type that the charts' schemas refuse.
    pub fn mistyped(&self) -> impl Iterator<Item = &'static str> {
        let is_strict = |key: &&str| !is_in(MAY_BE_TEXT, key) && !key.contains(".gateway.");
        ON.split(' ').chain(OTHER_SWITCHES.split(' ')).filter(is_strict).chain([REPLICAS]).filter(|key| {
            let Some(node) = self.root.at(key).filter(|node| !is_empty(node)) else { return false };
            let fits = |text: &str| {
                if *key == REPLICAS { count(text).is_some() } else { self.root.flag(key).is_some() }
            };
            node.as_source().is_none_or(|scalar| scalar.is_quoted || !fits(&scalar.text))
        })
    }

    pub fn is_on(&self, key: &str) -> bool {
        self.root.is_on(key)
    }

    pub fn has(&self, key: &str) -> bool {
        self.root.at(key).is_some_and(|node| !is_empty(node))
    }

    /// A part of the chart, such as `injector`, follows `global.enabled` unless it has its own switch.
    pub fn has_part(&self, part: &str) -> bool {
        self.root.flag(&format!("{part}.enabled")).unwrap_or(self.is_on("global.enabled"))
    }

    pub fn is_ha(&self) -> bool {
        self.is_on("server.ha.enabled") && !self.is_on("server.dev.enabled")
    }

    pub fn replicas(&self) -> u32 {
        if self.is_ha() { self.root.text(REPLICAS).and_then(count).unwrap_or(3) } else { 1 }
    }

    pub fn scheme(&self) -> &'static str {
        if self.is_on("global.tlsDisable") { "http" } else { "https" }
    }

    pub fn account(&self) -> &str {
        let default = if self.is_on("server.serviceAccount.create") { &self.full_name } else { "default" };
        self.root.text("server.serviceAccount.name").unwrap_or(default)
    }

    /// The labels of the servers' pods.
    pub fn labels(&self) -> Value {
        let mut labels = self.release_labels();
        labels["component"] = "server".into();
        labels
    }

    pub fn release_labels(&self) -> Value {
        let instance = if is_unevaluated(&self.instance) { UNKNOWN } else { &self.instance };
        json!({ "app.kubernetes.io/name": self.name, "app.kubernetes.io/instance": instance })
    }

    /// An object whose name ends with `suffix`, at the location of `key`.
    pub fn object(&self, kind: &str, suffix: &str, key: &str, mut outline: Value) -> Node {
        outline["kind"] = kind.into();
        outline["metadata"]["name"] = format!("{}{suffix}", self.full_name).into();
        outline["metadata"]["namespace"] = json!(self.namespace);
        build(&outline, &self.root, &self.root.location_of(key))
    }
}

fn count(text: &str) -> Option<u32> {
    text.trim_end_matches(".0").parse().ok()
}

fn remove(node: &mut Node, path: &str) {
    let yaml_tree::Value::Map(entries) = &mut node.value else { return };
    match path.split_once('.') {
        Some((first, rest)) => {
            entries.iter_mut().filter(|(key, _)| key == first).for_each(|(_, child)| remove(child, rest))
        }
        None => entries.retain(|(key, _)| key != path),
    }
}
