//! The fault of each drill, or why a deployment gets none.
//!
//! A fault lasts well beyond the longest time that the files allow for a failover. So requests that still
//! fail when it is healed show that the service does not return by itself.

use super::choice::{Choice, Fault, at, healed_after, node, step};
use super::{DrillSetting, storage, upkeep};
use vaultquake_input::client_path::KubernetesService;
use vaultquake_inspect::intake::{AuditDevice, Code, Deployment, Event, Route, Unsealer, share_a_folder};
use vaultquake_inspect::twin::Ingress;
use vaultquake_inspect::twin::timing::{election_s, switch_s};
use vaultquake_model::{
    Between, FaultKind, Impairment, LinkFault, ResourceFault, Shape, Span, Step, Target, Workload,
};

/// A longer fault would take too much of the time limit.
const HOLD_MAX_S: u64 = 150;
const JITTER_MAX_S: u64 = 15;
/// A client that gives up later than this is not waited for.
const CLIENT_PATIENCE_MAX_S: u64 = 60;
/// An alert rule needs this long to fire and to be judged.
const FOR_ALERTS_S: u64 = 25;
/// Beyond the 30 s for which sample configurations keep metrics, after which a sealed node's alert can end.
const FOR_SEALED_ALERTS_S: u64 = 45;

/// At least this long lies between the start of the last node and the steady phase.
const SETUP_AND_WARM_UP_S: u64 = 3;

/// A slow leader responds after up to this time.
const SLOW_RESPONSE: Span = Span::from_secs(2);

const OR_LEAVE_OUT: &str = "a rate of 0 in vaultquake.yaml leaves it out";

/// How long the parts of a deployment may take. Variants that are compared share one, so that their faults
/// are alike.
#[derive(Clone, Copy, Default)]
pub struct Timing {
    election_s: u64,
    balancer_s: u64,
    client_patience_s: u64,
    start_limit_s: u64,
    tight_probe_s: u64,
}

impl Timing {
    pub fn longest<'d>(deployments: impl IntoIterator<Item = &'d Deployment>) -> Self {
        let all: Vec<_> = deployments.into_iter().collect();
        let longest =
            |time_s: fn(&Deployment) -> Option<u64>| all.iter().copied().filter_map(time_s).fold(0, u64::max);
        let exits = all.iter().flat_map(|side| &side.clients).flat_map(|client| &client.exits_after);
        let exits_s = exits.map(|exit| exit.value.0.as_secs());
        Self {
            tight_probe_s: longest(tight_probe_s),
            start_limit_s: longest(start_limit_s),
            election_s: longest(|side| (side.facts.node_count() > 1).then(|| election_s(side))),
            balancer_s: longest(|side| Some(switch_s(side))),
            client_patience_s: exits_s.filter(|exit_s| *exit_s <= CLIENT_PATIENCE_MAX_S).fold(0, u64::max),
        }
    }

    /// The load before a fault that costs a Raft cluster its leader. A node that has just started waits three
    /// times as long for an election, during its first three to six timeouts. After five of them, that no
    /// longer prolongs a failover.
    pub(super) fn before_election(self) -> Span {
        Span::from_secs(self.election_s.saturating_sub(SETUP_AND_WARM_UP_S))
    }

    /// The time for the recovery after a fault.
    pub(super) fn recovery(self) -> Span {
        Span::from_secs((self.election_s + self.balancer_s + 20).clamp(45, HOLD_MAX_S))
    }
}

/// When a server without its KMS has used up its starts, if it does so soon. It exits after 3 to 9 s.
fn start_limit_s(deployment: &Deployment) -> Option<u64> {
    let policy = deployment.server.hosts.first()?.process.supervisor.restart.as_ref()?;
    let starts = u64::from(policy.starts?);
    let [least_s, most_s] = [3, 9].map(|run_s| starts.saturating_mul(policy.delay.0.as_secs() + run_s));
    if most_s <= HOLD_MAX_S && policy.within.is_none_or(|period| least_s < period.0.as_secs()) {
        Some(most_s)
    } else {
        None
    }
}

/// The stall after which a liveness probe that is too tight has surely ended the server.
fn tight_probe_s(deployment: &Deployment) -> Option<u64> {
    deployment.findings_of(Code::LivenessTooTight).next()?;
    let probe = deployment.server.hosts.first()?.process.supervisor.liveness_probe.as_ref()?;
    Some(probe.period.max(probe.timeout).0.as_secs().saturating_mul(u64::from(probe.failures) + 2))
}

fn has_impatient_check(deployment: &Deployment) -> bool {
    let timeout = match deployment.facts.route.value() {
        Some(Route::Balanced { check, .. }) => check.as_ref().map(|check| check.timeout),
        Some(Route::Leader) => deployment
            .facts
            .leader_service
            .as_ref()
            .and_then(|service| Some(service.readiness.as_ref()?.timeout)),
        _ => deployment.balancer.as_ref().and_then(|balancer| balancer.check_timeout),
    };
    timeout.is_some_and(|timeout| timeout < SLOW_RESPONSE)
}

pub fn choose(event: Event, deployment: &Deployment, setting: &DrillSetting) -> Choice {
    if deployment.promises.events_per_month.get(&event) == Some(&0.0) {
        Choice::NotNeeded("your file gives it a rate of 0")
    } else if event == Event::LeaderSlow && !has_impatient_check(deployment) {
        Choice::NotNeeded("no health check gives up in less than 2 s")
    } else {
        of_event(event, deployment, setting)
    }
}

/// The choice for an event, whatever its rate is.
pub fn of_event(event: Event, deployment: &Deployment, setting: &DrillSetting) -> Choice {
    use Choice::{Impossible, NotNeeded};
    use FaultKind::{Evict, FillAudit, FillData, Isolate, Kill, LoseHost, Pause, PowerLoss, Restart, Seal};
    let Timing { election_s, balancer_s, client_patience_s, start_limit_s, tight_probe_s } = setting.timing;
    let is_raft = storage(deployment).is_raft();
    let is_single = deployment.facts.voter_count() == 1;
    let seal = deployment.server.config.seal.as_deref();
    let keeps_data = deployment.facts.keeps_data_on_nodes();
    let has_rules = deployment.rules.is_some() && setting.equipment.has_prometheus;
    let least_s = if has_rules { FOR_ALERTS_S } else { 15 };
    let held = |step: Step, seconds: u64| Fault::held(step, seconds.clamp(least_s, HOLD_MAX_S));
    let failover_s = election_s + balancer_s + 10;
    // Otherwise every run would meet the balancer's checks at the same moment.
    let jitter = Span::from_secs((balancer_s / 4).clamp(1, JITTER_MAX_S));
    let failover = |step: Step| held(Step { jitter, ..step }, failover_s);
    let service = Ingress::of(deployment, &setting.equipment).kubernetes_service();
    let lacks_hosts = setting.equipment.lacks_namespaces.as_ref();
    let no_small_disk = if setting.equipment.is_root {
        None
    } else {
        lacks_hosts.map(|reason| format!("it needs root or hosts of its own, and {reason}; {OR_LEAVE_OUT}"))
    };

    Choice::Run(match event {
        Event::MachineLost | Event::PodDeleted if service.is_none() => {
            return NotNeeded("no service of Kubernetes leads to the nodes of the drills");
        }
        Event::NodeSealed
        | Event::Partition
        | Event::FollowerLost
        | Event::SlowLink
        | Event::LeaderSlow
        | Event::MachineLost
        | Event::PodDeleted
            if is_single =>
        {
            let has_others = deployment.facts.node_count() > 1;
            return NotNeeded(if has_others { "there is only one voter" } else { "there is only one node" });
        }
        Event::Takeover | Event::DeadVoters | Event::DeadVotersRemoved => {
            return NotNeeded("it has a cluster of its own");
        }
        Event::LeaderLost => failover(step(Kill, Target::Leader)),
        Event::LeaderHung => {
            held(Step { jitter, ..step(Pause, Target::Leader) }, failover_s.max(tight_probe_s))
        }
        Event::MachineLost => held(
            step(LoseHost, Target::Leader),
            failover_s.max(KubernetesService::NODE_GRACE.0.as_secs() + 15),
        ),
        Event::PodDeleted => {
            let pre_stop_s = service.map_or(0, |service| service.pre_stop.0.as_secs());
            held(step(Evict, Target::Leader), pre_stop_s + failover_s)
        }
        Event::ZoneLost => match deployment.facts.nodes_in_largest_zone() {
            None => return NotNeeded("the zones are not known"),
            Some(0 | 1) => return NotNeeded("a zone has one node, so a lost leader shows it"),
            Some(nodes) if nodes == deployment.facts.voter_count() => {
                return NotNeeded("one zone has all nodes, so a restart of all shows it");
            }
            Some(nodes) => {
                let followers = std::iter::repeat_n(Target::Follower, usize::from(nodes) - 1);
                failover(step(Kill, Target::Several([Target::Leader].into_iter().chain(followers).collect())))
            }
        },
        Event::NodesReplaced => return upkeep::nodes_replaced(deployment, election_s + 10),
        Event::NodeAway => return upkeep::node_away(deployment),
        Event::LogRotated => return upkeep::log_rotated(deployment),
        Event::CertificateEnds => return upkeep::certificate_ends(deployment),
        Event::SealTokenEnds => return upkeep::seal_token_ends(deployment),
        Event::Partition if is_raft => failover(step(Isolate, Target::Leader)),
        Event::Partition => {
            let mut cut = step(Isolate, Target::Leader);
            cut.link.iter_mut().for_each(|link| link.between = Between::Storage);
            failover(cut)
        }
        Event::FollowerLost => held(step(Kill, Target::Follower), balancer_s + 10),
        Event::NodeSealed if seal.is_some() => return NotNeeded("the nodes unseal themselves"),
        Event::NodeSealed if deployment.facts.unseal.value() == Some(&Unsealer::Program) => {
            return NotNeeded("a program unseals the nodes");
        }
        Event::NodeSealed => held(
            step(Seal, Target::Follower),
            (balancer_s + 10).max(if has_rules { FOR_SEALED_ALERTS_S } else { 0 }),
        ),
        Event::AllRestart => held(step(Kill, Target::All), client_patience_s + 10),
        Event::RollingRestart | Event::Rollout => {
            Fault::held(step(Restart, if is_single { Target::Leader } else { Target::Each }), 1)
        }
        Event::KmsAway if matches!(seal, None | Some("static")) => return NotNeeded("the seal needs no KMS"),
        Event::KmsAway => {
            let mut fault = held(step(Kill, Target::Kms), start_limit_s.max(20));
            fault.steps.push(at(step(Restart, Target::All), 1));
            fault
        }
        Event::StorageAway if keeps_data => return NotNeeded("the nodes keep the data themselves"),
        Event::StorageAway if is_raft => {
            return Impossible(format!(
                "the storage `{}` cannot run here, so Raft stands in for it",
                deployment.facts.storage_type()
            ));
        }
        Event::PowerLoss if is_raft && !keeps_data => return NotNeeded("the nodes keep no data"),
        // A storage that acknowledges too early loses only the writes of its last moment.
        Event::StorageAway => {
            Fault { load: Some((Workload::Kv2Write, 20.0)), ..held(step(Kill, Target::Storage), 20) }
        }
        Event::PowerLoss => match &setting.equipment.lacks_loop_disks {
            Some(reason) if lacks_hosts.is_some() || !is_raft => {
                return Impossible(format!("{reason}; {OR_LEAVE_OUT}"));
            }
            _ => held(step(PowerLoss, if is_raft { Target::All } else { Target::Storage }), 0),
        },
        Event::DiskFull if !keeps_data => return NotNeeded("the nodes keep no data"),
        Event::DiskFull => match no_small_disk {
            Some(reason) => return Impossible(reason),
            None => held(step(FillData, Target::Leader), failover_s),
        },
        Event::SlowLink => held(slow_link(is_raft), 0),
        // The first leader stalls again and again, so that it responds after up to 2 s.
        Event::LeaderSlow => {
            let stall = healed_after(step(Pause, node(1)), SLOW_RESPONSE.0.as_secs());
            Fault::new(vec![Step { times: 12, every: Span::from_ms(2_250), ..stall }], 27)
        }
        Event::AuditBlocked => {
            let Some(devices) = deployment.facts.audit.value() else {
                return Impossible("the audit devices are not known".to_owned());
            };
            match devices.iter().map(|device| &device.value).collect::<Vec<_>>()[..] {
                [] => return NotNeeded("there is no audit device"),
                [AuditDevice::Socket] => held(step(Kill, Target::Collector), 20),
                ref all if all.iter().all(|device| **device == AuditDevice::Syslog) => {
                    return Impossible(format!("no drill can stop this machine's syslog; {OR_LEAVE_OUT}"));
                }
                // Logins fill the collector's buffer.
                ref several if several.contains(&&AuditDevice::Socket) => Fault {
                    load: Some((Workload::ApproleLogin, 15.0)),
                    ..held(step(Pause, Target::Collector), 30)
                },
                _ if share_a_folder(devices) => {
                    if let Some(reason) = no_small_disk {
                        return Impossible(reason);
                    }
                    held(step(FillAudit, Target::Leader), failover_s.min(30))
                }
                _ => return NotNeeded("a full disk does not stop all audit devices, and none is a socket"),
            }
        }
    })
}

/// The leader's links to its peers, or those of all nodes to another storage.
fn slow_link(is_raft: bool) -> Step {
    if !is_raft {
        let strain = Some(ResourceFault::SlowAnswers { delay: Span::from_ms(10) });
        return Step { strain, ..step(FaultKind::Degrade, Target::Storage) };
    }
    let impairment = Impairment { delay: Span::from_ms(100), ..Impairment::default() };
    let link = LinkFault { shape: Shape::Every, between: Between::Peers, impairment, flap: None };
    Step { link: Some(link), ..step(FaultKind::Degrade, Target::Leader) }
}
