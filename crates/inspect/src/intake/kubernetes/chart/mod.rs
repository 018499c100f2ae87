//! Makes of values the objects that hashicorp/vault-helm and openbao/openbao-helm would render, as far as a
//! fact or a rule depends on them. Each field has the place of the value that decides it.

mod servers;
mod values;
mod versions;

pub use values::{HelmRelease, REPLICAS, Values};

use crate::intake::yaml_tree::Node;
use serde_json::{Value, json};
use vaultquake_model::Product;

/// The first chart whose snapshot agent uses the service of the leader.
const SNAPSHOTS_OF_LEADER: [u64; 3] = [0, 23, 5];

impl Values {
    /// All objects but the StatefulSet.
    pub fn companions(&self) -> Vec<Node> {
        let mut all = vec![self.config_map()];
        all.extend([self.services(), self.routes(), self.rights(), self.injector()].concat());
        all.extend(self.budget().into_iter().chain(self.snapshot_agent()).chain(self.monitor()));
        if self.is_on("server.networkPolicy.enabled") {
            let servers = json!({ "matchLabels": self.labels() });
            let spec = json!({ "podSelector": servers, "ingress": "=server.networkPolicy.ingress" });
            all.push(self.object("NetworkPolicy", "", "server.networkPolicy", json!({ "spec": spec })));
        }
        let rules = "serverTelemetry.prometheusRules.rules";
        let switches =
            ["serverTelemetry.prometheusRules.enabled", "global.serverTelemetry.prometheusOperator"];
        if self.has(rules) && switches.iter().any(|key| self.is_on(key)) {
            let group = json!({ "name": self.full_name, "rules": format!("={rules}") });
            all.push(self.object("PrometheusRule", "", rules, json!({ "spec": { "groups": [group] } })));
        }
        let extra = self.root.at("extraObjects").into_iter().flat_map(Node::children);
        all.extend(extra.map(|object| self.parse(object).unwrap_or_else(|| object.clone())));
        all
    }

    fn service_labels(&self, suffix: &str) -> Value {
        let mut labels = self.release_labels();
        if matches!(suffix, "-active" | "-internal") {
            labels[format!("{}{suffix}", self.chart.product.name())] = "true".into();
        }
        labels
    }

    fn monitor(&self) -> Option<Node> {
        let key = "serverTelemetry.serviceMonitor";
        let default = self.service_labels(if self.is_ha() { "-active" } else { "-internal" });
        let value = |name: &str, default: Value| self.or(&format!("{key}.{name}"), default);
        let mut endpoint = json!({
            "port": self.scheme(), "scheme": self.scheme(),
            "path": "/v1/sys/metrics", "params": { "format": ["prometheus"] },
            "interval": "30s", "scrapeTimeout": "10s", "tlsConfig": { "insecureSkipVerify": true },
        });
        let keys = if self.chart.product == Product::OpenBao {
            "port scheme bearerTokenFile"
        } else {
            "metricRelabelings"
        };
        for name in keys.split(' ').chain(["interval", "scrapeTimeout", "tlsConfig", "authorization"]) {
            endpoint[name] = value(name, endpoint[name].clone());
        }
        let spec =
            json!({ "selector": { "matchLabels": value("matchLabels", default) }, "endpoints": [endpoint] });
        let is_on =
            self.is_on(&format!("{key}.enabled")) || self.is_on("global.serverTelemetry.prometheusOperator");
        if is_on { Some(self.object("ServiceMonitor", "", key, json!({ "spec": spec }))) } else { None }
    }

    fn services(&self) -> Vec<Node> {
        let selector = |is_active: Option<bool>| {
            let mut labels = self.labels();
            if let Some(is_active) = is_active {
                labels[self.chart.product.active_label()] = is_active.into();
            }
            labels
        };
        let ports = |port, target| json!([{ "name": self.scheme(), "port": port, "targetPort": target }]);
        let service = |suffix: &str, is_active, address: Value, kind: Value, publishes: Value| {
            let spec = json!({
                "type": kind, "clusterIP": address, "publishNotReadyAddresses": publishes,
                "selector": selector(is_active),
                "ports": ports("=server.service.port", "=server.service.targetPort"),
            });
            let metadata = json!({ "annotations": "=server.service.annotations", "labels": self.service_labels(suffix) });
            self.object("Service", suffix, "server.service", json!({ "metadata": metadata, "spec": spec }))
        };
        let for_clients = |suffix: &str, is_active| {
            let [address, kind, publishes] = ["clusterIP", "type", "publishNotReadyAddresses"]
                .map(|key| format!("=server.service.{key}").into());
            service(suffix, is_active, address, kind, publishes)
        };
        let mut all = Vec::new();
        if self.is_on("server.service.enabled") {
            all.extend([
                for_clients("", None),
                service("-internal", None, "None".into(), Value::Null, true.into()),
            ]);
            for role in ["active", "standby"] {
                if self.is_ha() && self.is_on(&format!("server.service.{role}.enabled")) {
                    all.push(for_clients(&format!("-{role}"), Some(role == "active")));
                }
            }
        }
        if self.is_on("ui.enabled") {
            let only_leader = self.is_on("ui.activeVaultPodOnly") || self.is_on("ui.activeOpenbaoPodOnly");
            let spec = json!({
                "type": "=ui.serviceType",
                "publishNotReadyAddresses": "=ui.publishNotReadyAddresses",
                "selector": selector((only_leader && self.is_ha()).then_some(true)),
                "ports": ports("=ui.externalPort", "=ui.targetPort"),
            });
            let metadata = json!({ "annotations": "=ui.annotations" });
            all.push(self.object("Service", "-ui", "ui", json!({ "metadata": metadata, "spec": spec })));
        }
        all
    }

    /// All kinds get the same field for their service.
    fn routes(&self) -> Vec<Node> {
        let has_both = self.chart.product == Product::OpenBao && !self.chart.is_before([0, 16, 2]);
        let is_rendered = |kind: &str| match kind {
            "Route" => self.is_on("global.openshift"),
            "Ingress" => has_both || !self.is_on("global.openshift"),
            _ => true,
        };
        let kinds = [
            ("Ingress", "server.ingress"),
            ("Route", "server.route"),
            ("HTTPRoute", "server.httproute"),
            ("HTTPRoute", "server.gateway.httpRoute"),
            ("TLSRoute", "server.gateway.tlsRoute"),
        ];
        let route = |(kind, key): (&str, &str)| {
            let switch = format!("{key}.activeService");
            let suffix = if self.is_ha() && self.is_on(&switch) { "-active" } else { "" };
            let termination = self.root.text("server.route.tls.termination").unwrap_or("passthrough");
            let spec = json!({
                "to": { "name": format!("{}{suffix}", self.full_name) },
                "hosts": (["host", "hosts", "hostnames"].map(|field| format!("={key}.{field}"))),
                "tls": (kind == "Route").then_some(termination),
            });
            let metadata = json!({ "annotations": format!("={key}.annotations") });
            self.object(kind, "", &switch, json!({ "metadata": metadata, "spec": spec }))
        };
        kinds
            .into_iter()
            .filter(|(kind, key)| is_rendered(kind) && self.is_on(&format!("{key}.enabled")))
            .map(route)
            .collect()
    }

    fn rights(&self) -> Vec<Node> {
        let key = "server.serviceAccount";
        let mut all = Vec::new();
        if self.is_on("server.serviceAccount.create") {
            let account = json!({ "kind": "ServiceAccount", "metadata": { "name": self.account() } });
            all.push(Node::from_json(&account, &self.root.location_of(key)));
        }
        if self.is_ha() && self.is_on("server.serviceAccount.serviceDiscovery.enabled") {
            let rule = json!({ "apiGroups": ["*"], "resources": ["pods"], "verbs": ["get", "patch"] });
            let binding = json!({
                "roleRef": { "kind": "Role", "name": format!("{}-discovery-role", self.full_name) },
                "subjects": [{ "kind": "ServiceAccount", "name": self.account() }],
            });
            all.push(self.object("Role", "-discovery-role", key, json!({ "rules": [rule] })));
            all.push(self.object("RoleBinding", "-discovery-rolebinding", key, binding));
        }
        all
    }

    /// The charts take 0 for a value that is not set.
    fn budget(&self) -> Option<Node> {
        let key = "server.ha.disruptionBudget.maxUnavailable";
        let away = match self.root.text(key).filter(|text| *text != "0") {
            _ if self.replicas() == 1 => json!(0),
            Some(text) => json!(text),
            None if self.is_on("server.ha.raft.redundancyZones.enabled") => json!(1),
            None => json!(self.replicas().saturating_sub(1) / 2),
        };
        let spec = json!({ "maxUnavailable": away, "selector": { "matchLabels": self.labels() } });
        let is_on = self.is_ha() && self.is_on("server.ha.disruptionBudget.enabled");
        if is_on { Some(self.object("PodDisruptionBudget", "", key, json!({ "spec": spec }))) } else { None }
    }

    /// The variables of a client of the service with this suffix.
    fn client_variables(&self, part: &str, name: &str, suffix: &str) -> Value {
        let port = self.root.text("server.service.port").unwrap_or_default();
        let address = format!("{}://{}{suffix}:{port}", self.scheme(), self.full_name);
        json!([{ "name": name, "value": address }, self.extra_variables(part)])
    }

    fn injector(&self) -> Vec<Node> {
        if !self.has_part("injector") {
            return Vec::new();
        }
        let suffix = "-agent-injector";
        let object = |kind, outline| self.object(kind, suffix, "injector", outline);
        let mut labels = self.labels();
        let name = &mut labels["app.kubernetes.io/name"];
        *name = format!("{}{suffix}", name.as_str().unwrap_or_default()).into();
        labels["component"] = "webhook".into();
        let container = json!({ "env": self.client_variables("injector", "AGENT_INJECT_VAULT_ADDR", "") });
        let template = json!({ "metadata": { "labels": labels }, "spec": { "containers": [container] } });
        let namespace = self.namespace.as_deref().unwrap_or("default");
        let newer_or_older = |field: &str| {
            let newer = format!("injector.webhook.{field}");
            if self.has(&newer) { format!("={newer}") } else { format!("=injector.{field}") }
        };
        let service = json!({ "name": format!("{}{suffix}", self.full_name), "namespace": namespace });
        let webhook = json!({
            "clientConfig": { "service": service },
            "failurePolicy": newer_or_older("failurePolicy"),
            "objectSelector": newer_or_older("objectSelector"),
            "namespaceSelector": newer_or_older("namespaceSelector"),
        });
        let mut all = vec![
            object(
                "Deployment",
                json!({ "spec": { "replicas": "=injector.replicas", "template": template } }),
            ),
            object("Service", json!({ "spec": { "selector": labels } })),
            object("MutatingWebhookConfiguration", json!({ "webhooks": [webhook] })),
        ];
        if self.has("injector.podDisruptionBudget") {
            all.push(object(
                "PodDisruptionBudget",
                json!({ "spec": { "selector": { "matchLabels": labels } } }),
            ));
        }
        all
    }

    fn snapshot_agent(&self) -> Option<Node> {
        let asks_leader = self.is_ha()
            && self.is_on("server.service.active.enabled")
            && !self.chart.is_before(SNAPSHOTS_OF_LEADER);
        let variables =
            self.client_variables("snapshotAgent", "BAO_ADDR", if asks_leader { "-active" } else { "" });
        let bucket = json!({ "name": "S3_URI", "value": "s3://snapshots" });
        let container = json!({ "image": "openbao/openbao-snapshot-agent", "env": [variables, bucket] });
        let job = json!({ "spec": { "template": { "spec": { "containers": [container] } } } });
        let outline = json!({ "spec": { "schedule": "=snapshotAgent.schedule", "jobTemplate": job } });
        if self.is_on("snapshotAgent.enabled") {
            Some(self.object("CronJob", "-snapshot", "snapshotAgent", outline))
        } else {
            None
        }
    }
}
