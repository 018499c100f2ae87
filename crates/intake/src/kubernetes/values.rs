//! The facts that follow from values of the charts hashicorp/vault-helm and openbao/openbao-helm, with their defaults.

use super::facts::{self, Facts, Mount, Probe, Spread, UNSEALED};
use super::releases::Release;
use super::template;
use crate::yaml_tree::Node;
use crate::{Place, Placed, Source};
use vaultquake_model::Product;

/// The period in seconds and the failure threshold of both probes.
const PROBE_DEFAULTS: (u8, u8) = (5, 2);

struct Values<'v> {
    root: &'v Node,
    /// The product whose chart it is. The image may be the other one's.
    chart: Product,
    is_ha: bool,
    is_raft: bool,
}

pub(super) fn facts(release: &Release) -> Facts {
    let root = &release.values;
    let of_image = root.text("server.image.repository").and_then(facts::product_of);
    let of_paths = [Product::OpenBao, Product::Vault].into_iter().find(|it| {
        let folder = format!("\"/{}/data", it.name());
        ["server.ha", "server.standalone"]
            .iter()
            .filter_map(|key| root.at(key))
            .any(|it| it.mentions(&folder))
    });
    let of_keys = root.get("snapshotAgent").map(|_| Product::OpenBao);
    let chart = release.product.or(of_image).or(of_paths).or(of_keys).unwrap_or(Product::Vault);
    let values = Values {
        root,
        chart,
        is_ha: root.is_on("server.ha.enabled"),
        is_raft: root.is_on("server.ha.raft.enabled"),
    };

    let mut assumptions =
        vec![format!("What the values do not set is as in the official chart of {}.", chart.title())];
    let dev_mode = values.place_if(root.is_on("server.dev.enabled"), "server.dev.enabled");
    let replicas = match values.is_ha && dev_mode.is_none() {
        true => values.placed(root.number("server.ha.replicas").unwrap_or(3), "server.ha.replicas"),
        false => values.placed(1, "server.ha.enabled"),
    };
    let sources = if dev_mode.is_some() { Vec::new() } else { vec![values.configuration(&mut assumptions)] };
    let pre_stop = root.at("server.preStop").filter(|hook| !hook.items().is_empty());
    let affinity = root.at("server.affinity");
    let spread = affinity.map_or(Spread::Required, |_| {
        Spread::from_rules(affinity, root.at("server.topologySpreadConstraints"))
    });
    let retention = "server.persistentVolumeClaimRetentionPolicy.whenDeleted";
    let publishes = "server.service.publishNotReadyAddresses";
    Facts {
        sources,
        has_hidden_config: root.text("server.extraArgs").is_some_and(|args| args.contains("-config")),
        disables_mlock: of_image.unwrap_or(chart) == Product::Vault,
        product: of_image.or(Some(chart)),
        version: root.text("server.image.tag").and_then(facts::version_of),
        dev_mode,
        environment: values.environment(),
        mounts: values.placed(values.mounts(of_paths), "server.dataStorage.enabled"),
        deletes_claims: values.place_if(root.text(retention) == Some("Delete"), retention),
        budget: values.budget(replicas.value),
        replicas,
        spread: values.placed(spread, "server.affinity"),
        readiness: values.readiness(),
        restarting_probes: values.liveness().into_iter().collect(),
        rolling_update: values.place_if(
            root.text("server.updateStrategyType") == Some("RollingUpdate"),
            "server.updateStrategyType",
        ),
        active_service: values.active_service(),
        publishes_not_ready: values.place_if(root.flag(publishes) != Some(false), publishes),
        grace_seconds: values.grace_seconds(),
        pre_stop_seconds: pre_stop.map_or(root.number("server.preStopSleepSeconds").unwrap_or(5), |hook| {
            facts::sleep_seconds(&hook.words())
        }),
        blocking_injector: values.blocking_injector(),
        memory_limit: facts::quantity(root.at("server.resources.limits.memory")),
        cpu_limit: facts::quantity(root.at("server.resources.limits.cpu")),
        audit_volume: root.is_on("server.auditStorage.enabled").then(|| {
            let folder = values.mount_path("auditStorage", &format!("/{}/audit", chart.name()));
            values.placed(folder.into(), "server.auditStorage.enabled")
        }),
        rotates_logs: root.mentions("rotate"),
        assumptions,
    }
}

/// The chart's rules as one group.
pub(super) fn alert_rules(root: &Node) -> Option<Source> {
    let section = root.at("serverTelemetry.prometheusRules").filter(|section| section.is_on("enabled"))?;
    let rules = section.get("rules").filter(|rules| !rules.items().is_empty())?;
    let groups = serde_json::json!([{ "name": "chart", "rules": rules.to_json() }]);
    Some(implied(&rules.place, format!("groups: {groups}\n")))
}

/// A text that follows from what stands at a place, and is not written there.
pub(super) fn implied(place: &Place, text: String) -> Source {
    Source { file: place.file.clone(), first_line: place.line, indent: 0, text, is_editable: false }
}

impl Values<'_> {
    fn placed<T>(&self, value: T, path: &str) -> Placed<T> {
        Placed { value, place: self.root.place_of(path) }
    }

    fn place_if(&self, condition: bool, path: &str) -> Option<Place> {
        condition.then(|| self.root.place_of(path))
    }

    fn mount_path(&self, storage: &str, default: &str) -> String {
        self.root.text(&format!("server.{storage}.mountPath")).unwrap_or(default).to_owned()
    }

    fn configuration(&self, assumptions: &mut Vec<String>) -> Source {
        let name = self.chart.name();
        let (key, storage) = match (self.is_raft, self.is_ha) {
            (true, _) => ("server.ha.raft.config", format!("\"raft\" {{\n  path = \"/{name}/data\"")),
            (_, true) => (
                "server.ha.config",
                format!("\"consul\" {{\n  path = \"{name}\"\n  address = \"HOST_IP:8500\""),
            ),
            _ => ("server.standalone.config", format!("\"file\" {{\n  path = \"/{name}/data\"")),
        };
        if let Some(source) = self.root.at(key).and_then(Node::as_source) {
            if source.text.contains("{{") {
                assumptions.push(format!(
                    "The templates in `{key}` have stand-ins, and of each condition the first branch is taken."
                ));
            }
            return template::fill(source, Some(self.root));
        }
        assumptions
            .push(format!("The values have no `{key}`, so the servers have the chart's configuration."));
        let listener = "tls_disable = 1\n  address = \"[::]:8200\"\n  cluster_address = \"[::]:8201\"";
        let registration =
            if self.is_ha || self.is_raft { "service_registration \"kubernetes\" {}\n" } else { "" };
        let text = format!(
            "ui = true\nlistener \"tcp\" {{\n  {listener}\n}}\nstorage {storage}\n}}\n{registration}"
        );
        implied(&self.root.place_of(key), text)
    }

    fn environment(&self) -> Vec<Placed<(String, String)>> {
        let variable = |name: &str, value: Option<&str>, place: Place| Placed {
            value: (name.to_owned(), value.unwrap_or_default().to_owned()),
            place,
        };
        let own = |name: &str, key: &str| variable(name, self.root.text(key), self.root.place_of(key));
        let mut all = vec![
            own("VAULT_API_ADDR", "server.ha.apiAddr"),
            own("VAULT_CLUSTER_ADDR", "server.ha.clusterAddr"),
        ];
        if self.root.is_on("server.ha.raft.setNodeId") {
            all.push(variable("VAULT_RAFT_NODE_ID", None, self.root.place_of("server.ha.raft.setNodeId")));
        }
        let plain = self.root.at("server.extraEnvironmentVars").map_or(&[][..], Node::entries);
        all.extend(plain.iter().map(|(name, node)| variable(name, node.as_text(), node.place.clone())));
        let secret = self.root.list("server.extraSecretEnvironmentVars").iter();
        all.extend(secret.filter_map(|it| Some(variable(it.text("envName")?, None, it.place.clone()))));
        all
    }

    /// `of_paths` is the chart whose default folder the configuration uses. It counts, because the chart is only inferred.
    fn mounts(&self, of_paths: Option<Product>) -> Vec<Mount> {
        let mut mounts =
            facts::mounts(self.root.list("server.volumeMounts"), self.root.list("server.volumes"));
        let has_data =
            self.root.flag("server.dataStorage.enabled") != Some(false) && (self.is_raft || !self.is_ha);
        let has_audit = self.root.is_on("server.auditStorage.enabled");
        for (is_on, storage, folder) in
            [(has_data, "dataStorage", "data"), (has_audit, "auditStorage", "audit")]
        {
            let path =
                self.mount_path(storage, &format!("/{}/{folder}", of_paths.unwrap_or(self.chart).name()));
            let place = self.root.place_of(&format!("server.{storage}.mountPath"));
            mounts.extend(is_on.then(|| Mount { path: path.into(), is_durable: true, place }));
        }
        mounts
    }

    fn budget(&self, replicas: u8) -> Placed<Option<u8>> {
        let (enabled, key) =
            ("server.ha.disruptionBudget.enabled", "server.ha.disruptionBudget.maxUnavailable");
        if self.root.flag(enabled) == Some(false) {
            return self.placed(None, enabled);
        }
        // The chart takes 0 for a value that is not set.
        let set =
            self.root.text(key).filter(|text| *text != "0").and_then(|text| facts::pod_count(text, replicas));
        self.placed(Some(set.unwrap_or(replicas.saturating_sub(1) / 2)), key)
    }

    fn probe(&self, name: &str, path: Option<&str>) -> Probe {
        let timing = self.root.at(&format!("server.{name}"));
        let is_of_api = timing.and_then(|it| it.text("port")).is_none_or(|port| port == "8200");
        let uses_tls = is_of_api.then(|| self.root.flag("global.tlsDisable") == Some(false));
        Probe::new(path, uses_tls, timing, PROBE_DEFAULTS)
    }

    fn readiness(&self) -> Placed<Option<Probe>> {
        let (enabled, key) = ("server.readinessProbe.enabled", "server.readinessProbe.path");
        if self.root.flag(enabled) == Some(false) {
            return self.placed(None, enabled);
        }
        let mut probe = self.probe("readinessProbe", self.root.text(key).or(Some(UNSEALED)));
        // The command `status` asks the address of this variable.
        let variables = self.root.at("server.extraEnvironmentVars");
        let has_address = variables.is_some_and(|it| it.get("VAULT_ADDR").or(it.get("BAO_ADDR")).is_some());
        probe.uses_tls = probe.uses_tls.filter(|_| self.root.text(key).is_some() || !has_address);
        self.placed(Some(probe), key)
    }

    fn liveness(&self) -> Option<Placed<Probe>> {
        let section = self.root.at("server.livenessProbe").filter(|section| section.is_on("enabled"))?;
        Some(match section.get("execCommand").filter(|command| !command.items().is_empty()) {
            Some(command) => Placed {
                value: Probe::new(
                    Probe::path_of_command(&command.words()),
                    None,
                    Some(section),
                    PROBE_DEFAULTS,
                ),
                place: command.place.clone(),
            },
            None => Placed {
                value: self.probe("livenessProbe", section.text("path").or(Some(UNSEALED))),
                place: section.place_of("path"),
            },
        })
    }

    fn grace_seconds(&self) -> Placed<u64> {
        let key = "server.terminationGracePeriodSeconds";
        let set = self.root.number(key).map(|seconds| self.placed(seconds, key));
        set.unwrap_or_else(|| self.placed(10, "server.preStopSleepSeconds"))
    }

    fn active_service(&self) -> Option<Place> {
        let routes = ["ingress", "route", "httproute", "gateway.httpRoute", "gateway.tlsRoute"];
        let mut routes = routes.iter().filter_map(|key| self.root.get("server")?.at(key));
        let route = routes.find(|route| route.is_on("enabled") && route.flag("activeService") != Some(false));
        let exposed_ui = self.root.get("ui").filter(|ui| {
            let is_exposed = ui.text("serviceType").is_some_and(|kind| kind != "ClusterIP");
            ui.is_on("enabled")
                && is_exposed
                && (ui.is_on("activeVaultPodOnly") || ui.is_on("activeOpenbaoPodOnly"))
        });
        let injector = self.root.at("injector.extraEnvironmentVars.AGENT_INJECT_VAULT_ADDR");
        let user = route.or(exposed_ui).or(injector.filter(|address| address.mentions("-active")));
        user.filter(|_| self.is_ha).map(|user| user.place_of("activeService"))
    }

    fn blocking_injector(&self) -> Option<Place> {
        // The older `injector.failurePolicy` has no effect, because this key has a default.
        let key = "injector.webhook.failurePolicy";
        let is_on = self.root.flag("injector.enabled").or(self.root.flag("global.enabled")) != Some(false);
        let is_single = self.root.number::<u32>("injector.replicas").unwrap_or(1) == 1;
        self.place_if(is_on && is_single && self.root.text(key) == Some("Fail"), key)
    }
}
