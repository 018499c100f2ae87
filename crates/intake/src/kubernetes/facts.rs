//! What values and manifests alike say about the servers' pods. The rules know only this.

use crate::yaml_tree::Node;
use crate::{Place, Placed, Readiness, Source};
use std::path::PathBuf;
use vaultquake_model::{Product, Span};

pub(super) struct Facts {
    /// The server's configuration. Empty in dev mode.
    pub sources: Vec<Source>,
    /// Whether a part of the configuration is in a Secret or another file that was not given.
    pub has_hidden_config: bool,
    /// Whether the chart appends `disable_mlock = true`.
    pub disables_mlock: bool,
    pub product: Option<Product>,
    pub version: Option<String>,
    pub dev_mode: Option<Place>,
    pub replicas: Placed<u8>,
    /// The container's variables. One from a Secret or from the pod has an empty value.
    pub environment: Vec<Placed<(String, String)>>,
    /// With the place at which one is added.
    pub mounts: Placed<Vec<Mount>>,
    pub deletes_claims: Option<Place>,
    /// How many pods may be evicted at once. `None` without a budget.
    pub budget: Placed<Option<u8>>,
    pub spread: Placed<Spread>,
    pub readiness: Placed<Option<Probe>>,
    /// Liveness and startup probes, after whose failure the container is restarted.
    pub restarting_probes: Vec<Placed<Probe>>,
    pub rolling_update: Option<Place>,
    /// What leads clients to the service that selects only the leader.
    pub active_service: Option<Place>,
    pub publishes_not_ready: Option<Place>,
    pub grace_seconds: Placed<u64>,
    pub pre_stop_seconds: u64,
    /// A single injector whose failure stops the creation of pods.
    pub blocking_injector: Option<Place>,
    pub memory_limit: Option<Placed<f64>>,
    pub cpu_limit: Option<Placed<f64>>,
    pub audit_volume: Option<Placed<PathBuf>>,
    pub rotates_logs: bool,
    pub assumptions: Vec<String>,
}

impl Facts {
    /// A variable of Vault, or its twin of OpenBao.
    pub fn variable(&self, name: &str) -> Option<Placed<&str>> {
        let is_it = |own: &str| own.strip_prefix("VAULT_").or(own.strip_prefix("BAO_")) == Some(name);
        let found = self.environment.iter().rev().find(|variable| is_it(&variable.value.0))?;
        Some(Placed { value: &found.value.1, place: found.place.clone() })
    }
}

pub(super) struct Mount {
    pub path: PathBuf,
    /// Whether its files outlive the pod.
    pub is_durable: bool,
    pub place: Place,
}

/// Reads `volumeMounts`. One that is not among the `volumes` is a claim of the StatefulSet.
pub(super) fn mounts(mounts: &[Node], volumes: &[Node]) -> Vec<Mount> {
    let read = |mount: &Node| {
        let volume = volumes.iter().find(|volume| volume.text("name") == mount.text("name"));
        let passing = ["emptyDir", "ephemeral", "configMap", "secret", "projected"];
        Some(Mount {
            path: mount.text("mountPath")?.into(),
            is_durable: volume.is_none_or(|volume| passing.iter().all(|kind| volume.get(kind).is_none())),
            place: volume.unwrap_or(mount).place.clone(),
        })
    };
    mounts.iter().filter_map(read).collect()
}

/// Whether two servers can be placed on one node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Spread {
    Required,
    Preferred,
    Free,
}

impl Spread {
    /// Either may be a structure or, in values, a text.
    pub fn from_rules(affinity: Option<&Node>, constraints: Option<&Node>) -> Self {
        let parsed = affinity.and_then(Node::as_source).map(|text| super::template::fill(text, None));
        let parsed = parsed.and_then(|text| crate::yaml_tree::documents(&text).ok()?.pop());
        let rules = parsed.as_ref().or(affinity);
        let has = |kind: &str| {
            let path = format!("podAntiAffinity.{kind}DuringSchedulingIgnoredDuringExecution");
            rules.is_some_and(|it| {
                !it.list(&path).is_empty() || it.as_text().is_some_and(|it| it.contains(kind))
            })
        };
        let constraints = constraints.filter(|it| it.mentions("topologyKey"));
        if has("required") || constraints.is_some_and(|it| it.mentions("DoNotSchedule")) {
            Self::Required
        } else if has("preferred") || constraints.is_some() {
            Self::Preferred
        } else {
            Self::Free
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum State {
    Standby,
    Sealed,
}

pub(super) struct Probe {
    /// A request that fails when the probe does. `None` for a command that is not understood.
    pub path: Option<String>,
    /// `None` if it has no scheme, or uses another port than the API's.
    pub uses_tls: Option<bool>,
    pub period: Span,
    pub failure_threshold: u8,
    pub success_threshold: u8,
}

/// What the command `status` tests.
pub(super) const UNSEALED: &str = "/v1/sys/health?standbyok=true";
/// It passes whenever the server listens.
pub(super) const LISTENS: &str = "/v1/sys/seal-status";

impl Probe {
    /// `defaults` are the period in seconds and the failure threshold.
    pub fn new(
        path: Option<&str>,
        uses_tls: Option<bool>,
        timing: Option<&Node>,
        defaults: (u8, u8),
    ) -> Self {
        let number = |key: &str| timing.and_then(|it| it.number::<u8>(key)).filter(|number| *number > 0);
        Self {
            path: path.map(|path| format!("/{}", path.trim_start_matches('/'))),
            uses_tls,
            period: Span::from_secs(number("periodSeconds").unwrap_or(defaults.0).into()),
            failure_threshold: number("failureThreshold").unwrap_or(defaults.1),
            success_threshold: number("successThreshold").unwrap_or(1),
        }
    }

    pub fn path_of_command(command: &str) -> Option<&'static str> {
        let has = |word: &str| command.split_whitespace().any(|own| own.rsplit('/').next() == Some(word));
        if command.contains(['|', ';', '&', '\n']) {
            None
        } else if has("status") {
            Some(UNSEALED)
        } else {
            ["true", "pidof", "pgrep"].into_iter().any(has).then_some(LISTENS)
        }
    }

    /// `None` if it is not known.
    pub fn passes(&self, state: State) -> Option<bool> {
        let target = self.path.as_deref()?;
        let (path, query) = target.split_once('?').unwrap_or((target, ""));
        if path != "/v1/sys/health" {
            return [LISTENS, "/v1/sys/init"].contains(&path).then_some(true);
        }
        let value = |name: &str| query.split('&').find_map(|pair| pair.strip_prefix(name)?.strip_prefix('='));
        let code = match state {
            State::Standby
                if matches!(value("standbyok"), Some("1" | "t" | "T" | "true" | "True" | "TRUE")) =>
            {
                200
            }
            // Servers differ in what the parameter means without a value.
            State::Standby if query.split('&').any(|pair| pair == "standbyok") => return None,
            State::Standby => value("standbycode").map_or(Some(429), |code| code.parse().ok())?,
            State::Sealed => value("sealedcode").map_or(Some(503), |code| code.parse().ok())?,
        };
        Some((200..400).contains(&code))
    }

    pub fn as_readiness(&self) -> Readiness {
        Readiness {
            path: self.path.clone().unwrap_or_else(|| UNSEALED.into()),
            period: self.period,
            failure_threshold: self.failure_threshold,
            success_threshold: self.success_threshold,
        }
    }
}

/// A quantity of Kubernetes, such as `250m` or `1Gi`, in cores or bytes.
pub(super) fn quantity(node: Option<&Node>) -> Option<Placed<f64>> {
    let text = node?.as_text()?;
    let number = text.trim_end_matches(|c: char| c.is_ascii_alphabetic());
    let unit = match &text[number.len()..] {
        "" => 1.0,
        "m" => 1e-3,
        "k" => 1e3,
        "M" => 1e6,
        "G" => 1e9,
        "Ki" => 1024.0,
        "Mi" => 1_048_576.0,
        "Gi" => 1_073_741_824.0,
        _ => return None,
    };
    Some(Placed { value: number.parse::<f64>().ok()? * unit, place: node?.place.clone() })
}

/// A number of pods, or a percentage of them, which Kubernetes rounds up.
pub(super) fn pod_count(text: &str, replicas: u8) -> Option<u8> {
    let Some(percent) = text.strip_suffix('%') else { return text.parse().ok() };
    u8::try_from((u32::from(percent.parse::<u8>().ok()?) * u32::from(replicas)).div_ceil(100)).ok()
}

/// The wait of a hook such as `sleep 5 && kill 1`.
pub(super) fn sleep_seconds(command: &str) -> u64 {
    let after = command.split_once("sleep ").map_or("", |(_, after)| after.trim_start());
    after.split(|c: char| !c.is_ascii_digit()).next().and_then(|number| number.parse().ok()).unwrap_or(0)
}

pub(super) fn product_of(name: &str) -> Option<Product> {
    if name.contains("bao") {
        Some(Product::OpenBao)
    } else {
        name.contains("vault").then_some(Product::Vault)
    }
}

/// `1.21.4` of a tag such as `v1.21.4-ent`. A tag such as `1.21` moves, and names no version.
pub(super) fn version_of(tag: &str) -> Option<String> {
    let version = tag.trim_start_matches('v').split(['-', '+', '_', '@']).next()?;
    let parts: Vec<_> = version.split('.').collect();
    (parts.len() == 3 && parts.iter().all(|part| part.parse::<u32>().is_ok())).then(|| version.to_owned())
}
