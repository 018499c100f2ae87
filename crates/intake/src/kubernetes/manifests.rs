//! The facts that rendered manifests show: the servers' StatefulSet or Deployment, and the objects around it.

use super::facts::{self, Facts, LISTENS, Probe, Spread};
use crate::yaml_tree::Node;
use crate::{Place, Placed, Source};
use std::path::Path;
use vaultquake_model::bail;
use vaultquake_model::error::Result;
use vaultquake_model::input::Hcl;

/// The period in seconds and the failure threshold that Kubernetes gives a probe.
const PROBE_DEFAULTS: (u8, u8) = (10, 3);
const ROUTES: [&str; 5] = ["Ingress", "Route", "HTTPRoute", "TLSRoute", "IngressRoute"];

/// Whether the object is the servers', or says something about them that `facts` reads.
pub(super) fn is_relevant(object: &Node) -> bool {
    let is_of_server = object.get("metadata").is_some_and(|it| it.mentions("vault") || it.mentions("bao"));
    match object.text("kind").unwrap_or_default() {
        "ConfigMap" => {
            files(object).any(|(_, file)| file.text.contains("listener") && file.text.contains("storage"))
        }
        "Service" | "PodDisruptionBudget" | "MutatingWebhookConfiguration" => is_of_server,
        kind if ROUTES.contains(&kind) => is_of_server,
        _ => server_container(object).is_some() || is_injector(object),
    }
}

pub(super) fn has_server(objects: &[Node]) -> bool {
    objects.iter().any(|object| server_container(object).is_some())
}

/// A route of the team's own to the service that the charts make for the leader.
pub(super) fn route_to_leader(objects: &[Node]) -> Option<Place> {
    let leads_there = |spec: &&Node| spec.mentions("vault-active") || spec.mentions("bao-active");
    let routes = objects.iter().filter(|object| is_route(object));
    routes.filter_map(|route| route.get("spec")).find(leads_there).map(|spec| spec.place.clone())
}

fn is_route(object: &Node) -> bool {
    object.text("kind").is_some_and(|kind| ROUTES.contains(&kind))
}

fn is_injector(object: &Node) -> bool {
    object.text("kind") == Some("Deployment") && object.mentions("AGENT_INJECT_VAULT_ADDR")
}

fn command(container: &Node) -> String {
    ["command", "args"].iter().filter_map(|key| container.get(key)).map(|it| it.words() + " ").collect()
}

/// The name and the tag of the container's image.
fn image(container: &Node) -> (&str, &str) {
    let image = container.text("image").unwrap_or_default().rsplit('/').next().unwrap_or_default();
    image.split_once([':', '@']).unwrap_or((image, ""))
}

fn server_container(object: &Node) -> Option<&Node> {
    let is_workload = matches!(object.text("kind"), Some("StatefulSet" | "Deployment"));
    object.list("spec.template.spec.containers").iter().filter(|_| is_workload).find(|container| {
        let (command, name) = (command(container), image(container).0);
        let is_official =
            ["vault", "vault-enterprise", "openbao", "openbao-ubi", "openbao-hsm-ubi"].contains(&name);
        command.contains("vault server")
            || command.contains("bao server")
            || is_official && command.split_whitespace().next().is_none_or(|first| first == "server")
    })
}

fn files(object: &Node) -> impl Iterator<Item = (&str, &Source)> {
    let data = object.get(if object.text("kind") == Some("Secret") { "stringData" } else { "data" });
    data.into_iter()
        .flat_map(Node::entries)
        .filter_map(|(name, node)| Some((name.as_str(), node.as_source()?)))
}

struct Workload<'o> {
    objects: &'o [Node],
    object: &'o Node,
    container: &'o Node,
}

pub(super) fn facts(objects: &[Node]) -> Result<Facts> {
    let mut servers: Vec<_> = objects
        .iter()
        .filter_map(|object| Some(Workload { objects, object, container: server_container(object)? }))
        .collect();
    servers.sort_by_key(|server| std::cmp::Reverse(server.replicas().value));
    let Some(server) = servers.first() else {
        bail!(
            "no StatefulSet or Deployment of a server is among these manifests; add it, or the chart's values"
        )
    };
    let (object, container) = (server.object, server.container);
    let mut assumptions = Vec::new();
    if servers.len() > 1 {
        assumptions
            .push(format!("Of several workloads with servers, the one at {} is assessed.", object.place));
    }
    let (sources, has_hidden_config) = server.configuration();
    let command = command(container);
    // The official images start a server in dev mode unless they get a command.
    let is_dev = command.trim().is_empty() || command.split_whitespace().any(|word| word == "-dev");
    if sources.is_empty() && !is_dev {
        bail!(
            "{}: the configuration of these servers is in none of the manifests; add the ConfigMap that they mount",
            container.place
        );
    }
    let (replicas, (name, tag)) = (server.replicas(), image(container));
    let volumes = object.list("spec.template.spec.volumes");
    let mounts = facts::mounts(container.list("volumeMounts"), volumes);
    let audit = mounts.iter().find(|mount| mount.path.ends_with("audit"));
    let pod = |key: &str| object.at("spec.template.spec")?.get(key);
    let placed = |path: &str| object.place_of(path);
    let retention = "spec.persistentVolumeClaimRetentionPolicy.whenDeleted";
    let grace = "spec.template.spec.terminationGracePeriodSeconds";
    let strategy = if object.text("kind") == Some("Deployment") {
        "spec.strategy.type"
    } else {
        "spec.updateStrategy.type"
    };
    let hook = container.at("lifecycle.preStop");
    Ok(Facts {
        sources,
        has_hidden_config,
        disables_mlock: false,
        product: facts::product_of(name),
        version: facts::version_of(tag),
        dev_mode: is_dev.then(|| container.place_of("args")),
        environment: server.environment(),
        audit_volume: audit.map(|mount| Placed { value: mount.path.clone(), place: mount.place.clone() }),
        mounts: Placed { value: mounts, place: container.place_of("volumeMounts") },
        deletes_claims: (object.text(retention) == Some("Delete")).then(|| placed(retention)),
        budget: server.budget(&replicas),
        replicas,
        spread: Placed {
            value: Spread::from_rules(pod("affinity"), pod("topologySpreadConstraints")),
            place: placed("spec.template.spec.affinity"),
        },
        readiness: Placed {
            value: container.get("readinessProbe").map(|probe| server.probe(probe)),
            place: container.place_of("readinessProbe.httpGet.path"),
        },
        restarting_probes: ["livenessProbe", "startupProbe"]
            .iter()
            .filter_map(|key| container.get(key))
            .map(|probe| Placed { value: server.probe(probe), place: probe.place_of("httpGet.path") })
            .collect(),
        rolling_update: object
            .text(strategy)
            .is_none_or(|it| it == "RollingUpdate")
            .then(|| placed(strategy)),
        active_service: server.active_service(),
        publishes_not_ready: server
            .services()
            .find(|it| it.is_on("spec.publishNotReadyAddresses") && it.text("spec.clusterIP") != Some("None"))
            .map(|service| service.place_of("spec.publishNotReadyAddresses")),
        grace_seconds: Placed { value: object.number(grace).unwrap_or(30), place: placed(grace) },
        pre_stop_seconds: hook.map_or(0, |hook| {
            hook.number("sleep.seconds").unwrap_or_else(|| facts::sleep_seconds(&hook.words()))
        }),
        blocking_injector: server.blocking_injector(),
        memory_limit: facts::quantity(container.at("resources.limits.memory")),
        cpu_limit: facts::quantity(container.at("resources.limits.cpu")),
        rotates_logs: objects.iter().any(|object| object.mentions("rotate")),
        assumptions,
    })
}

impl<'o> Workload<'o> {
    fn all(&self, kind: &'static str) -> impl Iterator<Item = &'o Node> {
        self.objects.iter().filter(move |object| object.text("kind") == Some(kind))
    }

    fn replicas(&self) -> Placed<u8> {
        Placed {
            value: self.object.number("spec.replicas").unwrap_or(1),
            place: self.object.place_of("spec.replicas"),
        }
    }

    /// The label of the leader counts as present, because a server writes it.
    fn is_selected_by(&self, selector: Option<&Node>) -> bool {
        let labels = self.object.at("spec.template.metadata.labels");
        selector.map_or(&[][..], Node::entries).iter().all(|(key, value)| {
            key.ends_with("-active") || labels.and_then(|it| it.get(key)?.as_text()) == value.as_text()
        })
    }

    fn services(&self) -> impl Iterator<Item = &'o Node> {
        self.all("Service")
            .filter(|it| it.at("spec.selector").is_some() && self.is_selected_by(it.at("spec.selector")))
    }

    /// The files of mounted ConfigMaps and Secrets that configure a server, and whether there may be more.
    fn configuration(&self) -> (Vec<Source>, bool) {
        let command = command(self.container);
        let (mut sources, mut has_hidden) = (Vec::new(), false);
        for volume in self.object.list("spec.template.spec.volumes") {
            let (kind, name) = match (volume.text("configMap.name"), volume.text("secret.secretName")) {
                (Some(name), _) => ("ConfigMap", name),
                (_, Some(name)) => ("Secret", name),
                _ => continue,
            };
            let object = self.all(kind).find(|object| object.text("metadata.name") == Some(name));
            let is_config = |(name, file): &(&str, &Source)| {
                let has = |word: &str| file.text.contains(word);
                (name.ends_with(".hcl") || name.ends_with(".json"))
                    && ["listener", "storage", "seal ", "\"seal\":", "service_registration"]
                        .into_iter()
                        .any(has)
                    && !Hcl::parse(&file.text)
                        .is_ok_and(|it| it.get("auto_auth").or(it.get("path")).is_some())
            };
            let before = sources.len();
            sources
                .extend(object.into_iter().flat_map(files).filter(is_config).map(|(_, file)| file.clone()));
            let mounts = self.container.list("volumeMounts").iter();
            let mut paths = mounts
                .filter(|it| it.text("name") == volume.text("name"))
                .filter_map(|it| it.text("mountPath"));
            let is_read = |path: &str| {
                let mut given =
                    command.split("-config").skip(1).filter_map(|it| it.split([' ', '=', '\n', ';']).nth(1));
                given.any(|given| Path::new(given).starts_with(path) || Path::new(path).starts_with(given))
            };
            has_hidden |= sources.len() == before && paths.any(is_read);
        }
        let is_local =
            |it: &&Node| matches!(it.text("name"), Some("VAULT_LOCAL_CONFIG" | "BAO_LOCAL_CONFIG"));
        let local = self.container.list("env").iter().filter(is_local);
        sources.extend(local.filter_map(|it| it.get("value")?.as_source().cloned()));
        (sources, has_hidden || self.container.get("envFrom").is_some())
    }

    fn environment(&self) -> Vec<Placed<(String, String)>> {
        let read = |variable: &Node| {
            let value =
                (variable.text("name")?.to_owned(), variable.text("value").unwrap_or_default().to_owned());
            Some(Placed { value, place: variable.place.clone() })
        };
        self.container.list("env").iter().filter_map(read).collect()
    }

    fn budget(&self, replicas: &Placed<u8>) -> Placed<Option<u8>> {
        // Expressions are not evaluated, so such a budget is taken for the servers'.
        let budget = self
            .all("PodDisruptionBudget")
            .find(|it| self.is_selected_by(it.at("spec.selector.matchLabels")));
        let Some(budget) = budget else { return Placed { value: None, place: replicas.place.clone() } };
        let count = |key: &str| facts::pod_count(budget.text(key)?, replicas.value);
        let (evictions, key) = match count("spec.minAvailable") {
            Some(kept) => (Some(replicas.value.saturating_sub(kept)), "spec.minAvailable"),
            None => (count("spec.maxUnavailable"), "spec.maxUnavailable"),
        };
        Placed { value: evictions.or(Some(1)), place: budget.place_of(key) }
    }

    fn probe(&self, probe: &Node) -> Probe {
        let (path, uses_tls) = if let Some(request) = probe.get("httpGet") {
            let port = request.text("port");
            let named = self.container.list("ports").iter().find(|it| it.text("name") == port);
            let is_of_api = named.map_or(port, |it| it.text("containerPort")) == Some("8200");
            (request.text("path"), is_of_api.then(|| request.text("scheme") == Some("HTTPS")))
        } else if let Some(command) = probe.at("exec.command") {
            (Probe::path_of_command(&command.words()), None)
        } else {
            (probe.get("tcpSocket").map(|_| LISTENS), None)
        };
        Probe::new(path, uses_tls, Some(probe), PROBE_DEFAULTS)
    }

    fn active_service(&self) -> Option<Place> {
        let selects_leader = |service: &&Node| {
            let selector = service.at("spec.selector").map_or(&[][..], Node::entries);
            selector.iter().any(|(key, value)| key.ends_with("-active") && value.as_text() == Some("true"))
        };
        self.services().filter(selects_leader).find_map(|service| {
            let name = service.text("metadata.name")?;

            let uses_it = |object: &&Node| {
                (is_route(object) || is_injector(object))
                    && object.get("spec").is_some_and(|it| it.mentions(name))
            };
            Some(self.objects.iter().find(uses_it)?.place.clone())
        })
    }

    fn blocking_injector(&self) -> Option<Place> {
        let injector = self.objects.iter().find(|object| is_injector(object))?;
        let hooks = self.all("MutatingWebhookConfiguration").flat_map(|it| it.list("webhooks"));
        let mut hooks = hooks.filter(|hook| hook.mentions("agent-injector"));
        let hook = hooks.find(|hook| hook.text("failurePolicy") != Some("Ignore"))?;
        (injector.number::<u32>("spec.replicas").unwrap_or(1) == 1).then(|| hook.place_of("failurePolicy"))
    }
}
