//! What in the servers' pods loses data or breaks availability.

use super::facts::{Facts, Spread, State};
use super::settings::Settings;
use crate::{AuditDevice, Event, Harm, Operations, Place, Weakness};
use vaultquake_configcheck::Code;

/// Half of the limit that the official charts give as an example.
const MEMORY_MIN: f64 = 128.0 * 1024.0 * 1024.0;
/// At this limit a server stands still for 80 ms of every 100 ms under load.
const CORES_MIN: f64 = 0.2;

struct Rules<'f> {
    facts: &'f Facts,
    settings: &'f Settings,
    replicas: u8,
    /// Whether it is certain that a server stays sealed until a person comes.
    is_unsealed_by_hand: bool,
    found: Vec<Weakness>,
}

pub(super) fn weaknesses(facts: &Facts, settings: &Settings, operations: &Operations) -> Vec<Weakness> {
    let is_unsealed_by_hand =
        settings.is_complete && !settings.has_seal && operations.unseals_by_script.is_none();
    let mut rules =
        Rules { facts, settings, replicas: facts.replicas.value, is_unsealed_by_hand, found: Vec::new() };
    if let Some(place) = &facts.dev_mode {
        let what =
            "The server runs in dev mode and keeps its store in memory, so every restart loses all secrets.";
        rules.add(
            Code::DevMode.name(),
            Harm::LosesData,
            &[place],
            what,
            "Turn dev mode off, and use Raft on volumes.",
        );
        return rules.found;
    }
    rules.store();
    rules.members();
    rules.restarts();
    rules.schemes();
    rules.stops();
    rules.resources(operations);
    rules.clients();
    if rules.replicas > 1 {
        rules.readiness();
        rules.budget();
        rules.placement();
    }
    rules.found.sort_by_key(|weakness| weakness.harm);
    rules.found
}

impl Rules<'_> {
    fn add(&mut self, code: &'static str, harm: Harm, places: &[&Place], what: &str, advice: &str) {
        let mut places: Vec<Place> = places.iter().map(|place| (*place).clone()).collect();
        places.dedup();
        self.found.push(Weakness {
            code,
            harm,
            what: what.into(),
            places,
            advice: advice.into(),
            shown_by: None,
        });
    }

    /// How many servers may be away while the others serve.
    fn spare(&self) -> u8 {
        self.replicas.saturating_sub(1) / if self.settings.is_raft { 2 } else { 1 }
    }

    fn store(&mut self) {
        let Some(store) = self.settings.store.as_ref().filter(|store| store.value.is_absolute()) else {
            return;
        };
        let mounts = &self.facts.mounts;
        let above = mounts.value.iter().filter(|mount| store.value.starts_with(&mount.path));
        let (cause, place) = match above.max_by_key(|mount| mount.path.components().count()) {
            Some(mount) if mount.is_durable => {
                if let Some(place) = &self.facts.deletes_claims {
                    let what = "Deleting the StatefulSet, as an uninstall does, also deletes every volume of the store.";
                    self.add(
                        "volumes-deleted",
                        Harm::LosesData,
                        &[place],
                        what,
                        "Set `whenDeleted` to `Retain`.",
                    );
                }
                return;
            }
            _ if store.value.to_string_lossy().contains(|c: char| c.is_ascii_uppercase()) => return,
            Some(mount) => ("on a volume that ends with its pod", &mount.place),
            None => ("on no volume", &mounts.place),
        };
        let effect = match self.replicas {
            1 => "all secrets are lost when the pod is replaced",
            _ => "a replaced pod comes back empty, and all secrets are lost when all pods are replaced",
        };
        let what = format!("The store is {cause}, so {effect}.");
        let advice =
            "Mount a persistent volume at the storage's `path`; in the charts that is `server.dataStorage`.";
        self.add(Code::NoVolume.name(), Harm::LosesData, &[place, &store.place], &what, advice);
    }

    fn members(&mut self) {
        let (replicas, place) = (self.replicas, &self.facts.replicas.place);
        if self.spare() == 0 {
            let what = match replicas {
                1 => "There is a single server, so every restart or drain of its pod is an outage.",
                _ => "Raft needs both of its two servers, so the loss of either is an outage.",
            };
            self.add(
                Code::TooFewReplicas.name(),
                Harm::Outage,
                &[place],
                what,
                "Run three servers, or five.",
            );
        } else if self.settings.is_raft && replicas.is_multiple_of(2) {
            let what = format!(
                "{replicas} voters bear no more losses than {}, and an even split has no leader.",
                replicas - 1
            );
            self.add("even-voters", Harm::LessReserve, &[place], &what, "Run an odd number of servers.");
        }
        // The start command replaces words in capitals, and Kubernetes replaces `$(NAME)`.
        let is_fixed =
            |id: &str| !id.is_empty() && !id.contains(|c: char| c.is_ascii_uppercase() || "${".contains(c));
        if let Some(id) = self.settings.node_id.as_ref().filter(|id| replicas > 1 && is_fixed(&id.value)) {
            let what = "All servers have the same `node_id`, so they cannot form one cluster.";
            let advice = "Remove it, and give each pod its name as id; in the charts that is `server.ha.raft.setNodeId`.";
            self.add(Code::SameIdentity.name(), Harm::DoesNotStart, &[&id.place], what, advice);
        }
    }

    fn restarts(&mut self) {
        let advice = "Let the probe request /v1/sys/health?standbyok=true&sealedcode=204&uninitcode=204.";
        let failing =
            |state| self.facts.restarting_probes.iter().find(|it| it.value.passes(state) == Some(false));
        let (of_standby, of_sealed) = (failing(State::Standby), failing(State::Sealed));
        if let Some(probe) = of_standby.filter(|_| self.replicas > 1) {
            let harm = if self.is_unsealed_by_hand { Harm::NeedsPerson } else { Harm::Outage };
            let what = "A standby fails the probe that restarts its container, so all standbys restart again and again.";
            self.add(Code::LivenessOfStandby.name(), harm, &[&probe.place], what, advice);
        }
        if let Some(probe) = of_sealed {
            let (harm, what) = match self.is_unsealed_by_hand {
                true => (
                    Harm::NeedsPerson,
                    "A probe restarts a sealed server, and so discards the key shares that people have entered.",
                ),
                false => (
                    Harm::LessReserve,
                    "A probe restarts a server that stays sealed, and the growing back-off delays its return.",
                ),
            };
            self.add(Code::LivenessOfSealed.name(), harm, &[&probe.place], what, advice);
        }
    }

    fn schemes(&mut self) {
        let listeners = &self.settings.listeners;
        let Some(listener) = listeners.first().filter(|_| self.settings.is_complete) else { return };
        let readiness = self.facts.readiness.value.iter().map(|probe| (probe, &self.facts.readiness.place));
        let mut probes =
            readiness.chain(self.facts.restarting_probes.iter().map(|it| (&it.value, &it.place)));
        let misfits = |uses_tls: bool| listeners.iter().all(|listener| listener.value != uses_tls);
        if let Some((_, place)) = probes.find(|(probe, _)| probe.uses_tls.is_some_and(misfits)) {
            let (probe, own) = if listener.value { ("HTTP", "HTTPS") } else { ("HTTPS", "HTTP") };
            let what = format!("A probe uses {probe} and the listener {own}, so the probe never passes.");
            let advice =
                "Give both the same scheme; in the charts `global.tlsDisable` sets that of the probes.";
            self.add(Code::TlsMismatch.name(), Harm::DoesNotStart, &[&listener.place, place], &what, advice);
        }
    }

    fn passes_sealed(&self) -> bool {
        self.facts.readiness.value.as_ref().is_none_or(|probe| probe.passes(State::Sealed) == Some(true))
    }

    fn readiness(&mut self) {
        let readiness = &self.facts.readiness;
        let advice = "Let the readiness probe request /v1/sys/health?standbyok=true.";
        if self.passes_sealed() {
            let code = if readiness.value.is_some() { Code::ReadyWhenSealed } else { Code::NoReadiness };
            let what = match self.facts.active_service {
                Some(_) => {
                    "A sealed pod counts as ready, so drains and updates go on while it cannot vote or serve."
                }
                None => {
                    "A sealed pod counts as ready, so it gets requests that it refuses, and drains go on."
                }
            };
            self.add(code.name(), Harm::Outage, &[&readiness.place], what, advice);
            // The leader's service sends nothing to a sealed pod, so there a drill would show no harm.
            if let Some(weakness) = self.found.last_mut().filter(|_| self.facts.active_service.is_none()) {
                weakness.shown_by = Some(Event::NodeSealed);
            }
        }
        if readiness.value.as_ref().is_some_and(|probe| probe.passes(State::Standby) == Some(false)) {
            let what = "Only the leader becomes ready, so a failover also waits for the probe, and a budget blocks drains.";
            self.add(Code::StandbyNotReady.name(), Harm::LessReserve, &[&readiness.place], what, advice);
        }
    }

    fn budget(&mut self) {
        let spare = self.spare();
        let harm = if self.is_unsealed_by_hand { Harm::NeedsPerson } else { Harm::Outage };
        let (code, harm, what) = match self.facts.budget.value {
            // No budget can help a cluster that needs all of its servers.
            _ if spare == 0 => return,
            None => (
                Code::NoBudget,
                harm,
                "No disruption budget covers the servers, so drains can evict all at once.".into(),
            ),
            Some(0) => (
                Code::BudgetOfNone,
                Harm::LessReserve,
                "The disruption budget refuses every eviction, so drains hang.".into(),
            ),
            Some(evictions) if evictions > spare => (
                Code::BudgetTooLarge,
                harm,
                format!(
                    "The disruption budget lets {evictions} of {} servers go at once, which stops the cluster.",
                    self.replicas
                ),
            ),
            Some(_) => return,
        };
        let advice = "Give the servers a disruption budget with `maxUnavailable: 1`.";
        self.add(code.name(), harm, &[&self.facts.budget.place], &what, advice);
    }

    fn placement(&mut self) {
        let (harm, what) = match self.facts.spread.value {
            Spread::Required => return,
            Spread::Preferred => (
                Harm::LessReserve,
                "The servers only prefer different nodes, so when nodes are short they share one, whose loss stops the cluster.",
            ),
            Spread::Free => {
                (Harm::Outage, "Nothing keeps the servers off one node, whose loss then stops the cluster.")
            }
        };
        let advice = "Require pod anti-affinity by `kubernetes.io/hostname`, as the charts do by default.";
        self.add(Code::NoAntiAffinity.name(), harm, &[&self.facts.spread.place], what, advice);
    }

    fn stops(&mut self) {
        let (grace, sleep) = (&self.facts.grace_seconds, self.facts.pre_stop_seconds);
        if grace.value <= sleep {
            let what = format!(
                "The wait of {sleep} s before a stop uses up the grace period of {} s, so a leader is killed before it hands over.",
                grace.value
            );
            let advice =
                "Make `terminationGracePeriodSeconds` at least 10 s longer than the wait in `preStop`.";
            self.add(Code::GraceTooShort.name(), Harm::Outage, &[&grace.place], &what, advice);
        }
        let Some(place) = &self.facts.rolling_update else { return };
        let (harm, what) = match self.is_unsealed_by_hand {
            true if self.passes_sealed() || self.spare() == 0 => (
                Harm::NeedsPerson,
                "Any change of the pods restarts all servers, and they stay sealed until people unseal them.",
            ),
            true => (
                Harm::LessReserve,
                "Any change of the pods restarts a server at once, and it stays sealed until people unseal it.",
            ),
            false if self.settings.is_raft && self.replicas > 1 => (
                Harm::LessReserve,
                "A rolling update replaces pods whichever leads, and does not wait until the last one has caught up.",
            ),
            false => return,
        };
        let advice = "Use the update strategy `OnDelete`, and replace the standbys before the leader.";
        self.add(Code::RollingUpdate.name(), harm, &[place], what, advice);
    }

    fn clients(&mut self) {
        let is_unregistered = self.settings.is_complete && !self.settings.is_registered;
        if let Some(place) = self.facts.active_service.as_ref().filter(|_| is_unregistered) {
            let what =
                "Clients use the leader's service, which stays empty because no server labels its pod.";
            let advice = "Add `service_registration \"kubernetes\" {}` to the configuration.";
            let config = self.facts.sources.first().map_or_else(|| place.clone(), |source| source.place(1));
            self.add(Code::NoRegistration.name(), Harm::DoesNotStart, &[place, &config], what, advice);
        }
        if let Some(place) = self.facts.publishes_not_ready.as_ref().filter(|_| self.replicas > 1) {
            let what =
                "The services keep pods that are not ready, so the pod of a lost node still gets requests.";
            let advice = "Set `publishNotReadyAddresses: false`; in the charts it is under `server.service`.";
            self.add(Code::NotReadyAddresses.name(), Harm::LessReserve, &[place], what, advice);
        }
        if let Some(place) = &self.facts.blocking_injector {
            let what = "While the only injector is away, Kubernetes creates none of the pods that its webhook covers.";
            self.add(
                "single-injector",
                Harm::Outage,
                &[place],
                what,
                "Run two injectors, with a disruption budget.",
            );
        }
    }

    fn resources(&mut self, operations: &Operations) {
        if let Some(limit) = self.facts.memory_limit.as_ref().filter(|limit| limit.value <= MEMORY_MIN) {
            let what = "The memory limit leaves a server almost no room, and one that exceeds it is killed.";
            let advice = "Raise the limit well above what the servers use at their peak.";
            self.add("small-memory-limit", Harm::Outage, &[&limit.place], what, advice);
        }
        if let Some(limit) = self.facts.cpu_limit.as_ref().filter(|limit| limit.value <= CORES_MIN) {
            let what =
                "Under load the CPU limit stops a server most of the time, so requests and heartbeats wait.";
            self.add(
                Code::CpuLimit.name(),
                Harm::LessReserve,
                &[&limit.place],
                what,
                "Remove the limit, and keep a request.",
            );
        }
        let Some(volume) = self.facts.audit_volume.as_ref().filter(|_| !self.facts.rotates_logs) else {
            return;
        };
        let is_on_it =
            |device: &AuditDevice| matches!(device, AuditDevice::File(it) if it.starts_with(&volume.value));
        if operations.audit_devices.iter().flatten().any(|device| is_on_it(&device.value)) {
            let what = "Nothing in these files rotates the log on the audit volume, and requests fail once no device can write.";
            let advice = "Rotate the log in a sidecar, and add a second audit device that writes to stdout.";
            self.add("audit-not-rotated", Harm::LessReserve, &[&volume.place], what, advice);
        }
    }
}
