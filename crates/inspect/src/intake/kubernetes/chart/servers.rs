//! The StatefulSet of a release, and the configuration that its servers mount.

use super::values::Values;
use crate::intake::Source;
use crate::intake::kubernetes::monitors::SCRAPE;
use crate::intake::kubernetes::objects::{POD, UNKNOWN, build};
use crate::intake::kubernetes::stand_ins;
use crate::intake::yaml_tree::{self, Node};
use serde_json::{Value, json};
use vaultquake_model::Product;

const FILE: &str = "extraconfig-from-values.hcl";
/// Has what Vault's chart adds to the user's text, so that this stays as it is written.
const ADDED_FILE: &str = "added.hcl";
/// The start command replaces each of these words by the variable of that name.
const PLACEHOLDERS: [&str; 6] = ["HOST_IP", "POD_IP", "HOSTNAME", "API_ADDR", "TRANSIT_ADDR", "RAFT_ADDR"];

impl Values {
    /// Since 0.29.0, Vault's chart takes that of Raft even without `ha`.
    pub fn configuration_key(&self) -> &'static str {
        let ignores_mode = self.chart.product == Product::Vault && !self.chart.is_before([0, 29, 0]);
        if self.is_on("server.ha.raft.enabled") && (self.is_ha() || ignores_mode) {
            "server.ha.raft.config"
        } else if self.is_ha() {
            "server.ha.config"
        } else {
            "server.standalone.config"
        }
    }

    /// Whether the configuration is a structure where the chart needs a text.
    pub fn refuses_configuration(&self) -> bool {
        let is_structure = |key| self.root.at(key).is_some_and(|node| !node.entries().is_empty());
        let needs_text = self.chart.product == Product::Vault && !self.chart.is_before([0, 29, 0])
            || self.is_ha() && !is_structure("server.ha.config");
        needs_text && is_structure(self.configuration_key())
    }

    fn configuration(&self) -> Source {
        let key = self.configuration_key();
        let location = self.root.location_of(key);
        if let Some(given) = self.root.at(key)
            && self.has(key)
        {
            let as_json = || Source::implied(&location, format!("{:#}\n", given.to_json()));
            let source = given.as_source().map_or_else(as_json, |text| self.render(text));
            return Source { text: stand_ins::fill(&source.text), ..source };
        }
        let name = self.chart.product.name();
        let registration = "service_registration \"kubernetes\" {}\n";
        let storage = match key {
            "server.ha.raft.config" => format!("\"raft\" {{\n  path = \"/{name}/data\"\n}}\n{registration}"),
            "server.ha.config" => format!(
                "\"consul\" {{\n  path = \"{name}\"\n  address = \"HOST_IP:8500\"\n}}\n{registration}"
            ),
            _ => match self.chart.standalone_storage(self.root.text("server.image.tag")) {
                "file" => format!("\"file\" {{\n  path = \"/{name}/data\"\n}}\n"),
                other => format!("\"{other}\" {{\n  path = \"/{name}/data/{other}\"\n}}\n"),
            },
        };
        let listener = "tls_disable = 1\n  address = \"[::]:8200\"\n  cluster_address = \"[::]:8201\"";
        Source::implied(
            &location,
            format!("ui = true\nlistener \"tcp\" {{\n  {listener}\n}}\nstorage {storage}"),
        )
    }

    fn adds_mlock(&self) -> bool {
        let is_setting =
            |line: &str| line.contains("disable_mlock") && !line.trim_start().starts_with(['#', '/']);
        self.chart.product == Product::Vault && !self.configuration().text.lines().any(is_setting)
    }

    pub(super) fn config_map(&self) -> Node {
        let outline = json!({ "data": { ADDED_FILE: "disable_mlock = true\n" } });
        let mut map = self.object("ConfigMap", "-config", self.configuration_key(), outline);
        let location = map.location.clone();
        map.entry("data", &location).entry(FILE, &location).value =
            yaml_tree::Value::Text(self.configuration());
        map
    }

    pub fn stateful_set(&self) -> Node {
        let mut labels = self.labels();
        for (label, value) in self.root.entries_at("server.extraLabels") {
            labels[label] = value.to_json();
        }
        // With these, a webhook may add files to the pod, and Prometheus may scrape it.
        let is_written =
            |word: &&str| self.root.at("server.annotations").is_some_and(|all| all.mentions(word));
        let annotations = ["inject", SCRAPE].into_iter().filter(is_written).map(|word| (word, ""));
        let metadata = json!({ "labels": labels, "annotations": Value::from_iter(annotations) });
        let claims = self.claims().map(|name| {
            let class = format!("=server.{name}Storage.storageClass");
            let size = self.or(&format!("server.{name}Storage.size"), "10Gi".into());
            let mode = self.or(&format!("server.{name}Storage.accessMode"), "ReadWriteOnce".into());
            let resources = json!({ "requests": { "storage": size } });
            let spec = json!({ "storageClassName": class, "accessModes": [mode], "resources": resources });
            json!({ "metadata": { "name": name }, "spec": spec })
        });
        let spec = json!({
            "serviceName": format!("{}-internal", self.full_name),
            "updateStrategy": { "type": "=server.updateStrategyType" },
            "persistentVolumeClaimRetentionPolicy": "=server.persistentVolumeClaimRetentionPolicy",
            "selector": { "matchLabels": self.labels() },
            "template": { "metadata": metadata, "spec": self.pod() },
            "volumeClaimTemplates": claims.collect::<Vec<_>>(),
        });
        let mut set = self.object("StatefulSet", "", "server", json!({ "spec": spec }));
        let mut put = |field: &str, outline: Value, key: &str| {
            set.set(field, build(&outline, &self.root, &self.root.location_of(key)));
        };
        put(
            "spec.replicas",
            self.replicas().into(),
            if self.is_ha() { "server.ha.replicas" } else { "server.ha.enabled" },
        );
        let repository = self.root.text("server.image.repository").unwrap_or(UNKNOWN);
        let tag = self.root.text("server.image.tag").or(self.default_tag()).unwrap_or("latest");
        put(&format!("{POD}.containers[0].image"), format!("{repository}:{tag}").into(), "server.image.tag");
        set
    }

    /// `None` if the values have a tag. In Vault's chart, an empty one means `latest`.
    pub fn default_tag(&self) -> Option<&'static str> {
        let key = "server.image.tag";
        let takes_empty = self.chart.product == Product::OpenBao && !self.chart.is_before([0, 17, 0]);
        if self.root.at(key).is_none() || takes_empty && !self.has(key) {
            self.chart.default_tag()
        } else {
            None
        }
    }

    fn claims(&self) -> impl Iterator<Item = &'static str> {
        let has_store = !self.is_ha() || self.is_on("server.ha.raft.enabled");
        let names = has_store.then_some("data").into_iter().chain(["audit"]);
        names.filter(|name| self.is_on(&format!("server.{name}Storage.enabled")))
    }

    fn pod(&self) -> Value {
        let product = self.chart.product.name();
        let mut volumes =
            vec![json!({ "name": "config", "configMap": { "name": format!("{}-config", self.full_name) } })];
        let mut mounts = vec![json!({ "name": "config", "mountPath": format!("/{product}/config") })];
        volumes.push(json!({ "name": "home", "emptyDir": {} }));
        mounts.push(json!({ "name": "home", "mountPath": format!("/home/{product}") }));
        mounts
            .extend(self.claims().map(
                |name| json!({ "name": name, "mountPath": format!("=server.{name}Storage.mountPath") }),
            ));
        for extra in self.root.list("server.extraVolumes") {
            let (Some(kind), Some(object)) = (extra.text("type"), extra.text("name")) else { continue };
            let name = format!("userconfig-{object}");
            let folder = extra.text("path").map_or(format!("/{product}/userconfig"), str::to_owned);
            let field = if kind == "secret" { "secretName" } else { "name" };
            volumes.push(json!({ "name": name, kind: { field: object } }));
            mounts.push(json!({ "name": name, "readOnly": true, "mountPath": format!("{folder}/{object}") }));
        }
        let profile = if self.chart.product == Product::OpenBao {
            Some(json!({ "type": "RuntimeDefault" }))
        } else {
            None
        };
        let context = json!({ "runAsNonRoot": true, "runAsUser": 100, "seccompProfile": profile });
        json!({
            "affinity": "=server.affinity",
            "topologySpreadConstraints": "=server.topologySpreadConstraints",
            "nodeSelector": "=server.nodeSelector",
            "terminationGracePeriodSeconds": "=server.terminationGracePeriodSeconds",
            "serviceAccountName": self.account(),
            "shareProcessNamespace": "=server.shareProcessNamespace",
            "hostNetwork": "=server.hostNetwork",
            "securityContext": self.or("server.statefulSet.securityContext.pod", context),
            "volumes": [volumes, "=server.volumes", self.root.text("server.extraVolumes")],
            "initContainers": "=server.extraInitContainers",
            "containers": [self.container(&mounts), "=server.extraContainers"],
        })
    }

    pub(super) fn or(&self, key: &str, default: Value) -> Value {
        if self.has(key) { format!("={key}").into() } else { default }
    }

    fn container(&self, mounts: &[Value]) -> Value {
        let sleep = json!(["sleep", "=server.preStopSleepSeconds"]);
        let context = json!({ "allowPrivilegeEscalation": false });
        let status = json!([self.chart.product.binary(), "status"]);
        let status = if self.has("server.readinessProbe.path") { None } else { Some(status) };
        let command = "server.livenessProbe.execCommand";
        json!({
            "name": self.chart.product.name(),
            "command": ["sh", "-c", self.start_command()],
            "env": self.variables(),
            "resources": "=server.resources",
            "securityContext": self.or("server.statefulSet.securityContext.container", context),
            "volumeMounts": [mounts, "=server.volumeMounts"],
            "ports": [{ "name": self.scheme(), "containerPort": 8200 }, "=server.extraPorts"],
            "readinessProbe": self.probe("readiness", status),
            "livenessProbe": self.probe("liveness", self.has(command).then(|| format!("={command}").into())),
            "lifecycle": {
                "preStop": { "exec": { "command": self.or("server.preStop", sleep) } },
                "postStart": { "exec": { "command": "=server.postStart" } },
            },
        })
    }

    fn probe(&self, name: &str, command: Option<Value>) -> Option<Value> {
        let value = |key: &str| format!("=server.{name}Probe.{key}");
        let request =
            json!({ "path": value("path"), "port": value("port"), "scheme": self.scheme().to_uppercase() });
        let mut probe = command
            .map_or(json!({ "httpGet": request }), |command| json!({ "exec": { "command": command } }));
        for key in
            ["initialDelaySeconds", "periodSeconds", "timeoutSeconds", "failureThreshold", "successThreshold"]
        {
            probe[key] = value(key).into();
        }
        if self.is_on(&format!("server.{name}Probe.enabled")) { Some(probe) } else { None }
    }

    fn start_command(&self) -> String {
        let program = self.chart.product.binary();
        if self.is_on("server.dev.enabled") {
            return format!("{program} server -dev");
        }
        let folder = format!("/{}/config", self.chart.product.name());
        let copy = "/tmp/storageconfig.hcl";
        let edits =
            PLACEHOLDERS.map(|word| format!("test -n \"${word}\" && sed -i \"s|{word}|${word}|g\" {copy}\n"));
        let added = if self.adds_mlock() { format!("-config={folder}/{ADDED_FILE}") } else { String::new() };
        let more = self.root.text("server.extraArgs").unwrap_or_default();
        let more = if more.contains("${") { "`unknown`" } else { more };
        format!("cp {folder}/{FILE} {copy}\n{}{program} server -config={copy} {added} {more}", edits.concat())
    }

    fn variables(&self) -> Vec<Value> {
        let prefixed = |name: &str| format!("{}_{name}", self.chart.product.binary().to_uppercase());
        let field =
            |name: &str, path| json!({ "name": name, "valueFrom": { "fieldRef": { "fieldPath": path } } });
        let plain = |name: &str, value: Value| json!({ "name": name, "value": value });
        let api = |host: &str| Value::from(format!("{}://{host}:8200", self.scheme()));
        let cluster = format!("https://$(HOSTNAME).{}-internal:8201", self.full_name);
        let mut all = vec![
            field("HOST_IP", "status.hostIP"),
            field("POD_IP", "status.podIP"),
            field(&prefixed("K8S_POD_NAME"), "metadata.name"),
            field(&prefixed("K8S_NAMESPACE"), "metadata.namespace"),
            plain(&prefixed("ADDR"), api("127.0.0.1")),
            plain(&prefixed("API_ADDR"), self.or("server.ha.apiAddr", api("$(POD_IP)"))),
            plain(&prefixed("CLUSTER_ADDR"), self.or("server.ha.clusterAddr", cluster.into())),
        ];
        if self.is_on("server.ha.raft.enabled") && self.is_on("server.ha.raft.setNodeId") {
            all.push(field(&prefixed("RAFT_NODE_ID"), "metadata.name"));
        }
        if self.has("server.enterpriseLicense.secretName") {
            all.push(plain("VAULT_LICENSE_PATH", "/vault/license".into()));
        }
        all.extend(self.extra_variables("server"));
        all
    }

    /// A placeholder in the place of all of them stays in the list, where it is noticed.
    pub(super) fn extra_variables(&self, part: &str) -> Vec<Value> {
        let [plain, secret] =
            ["extraEnvironmentVars", "extraSecretEnvironmentVars"].map(|key| format!("{part}.{key}"));
        let of_plain = self.root.entries_at(&plain).iter().map(|(name, node)| {
            let value = self.or(&format!("{plain}.{name}"), node.plain_text().into());
            json!({ "name": name.replace('.', "_").to_uppercase(), "value": value })
        });
        let of_secrets = self.root.list(&secret).iter().map(|item| {
            let reference = json!({ "name": item.text("secretName"), "key": item.text("secretKey") });
            json!({ "name": item.text("envName"), "valueFrom": { "secretKeyRef": reference } })
        });
        of_plain.chain(of_secrets).chain([&plain, &secret].map(|key| json!(self.root.text(key)))).collect()
    }
}
