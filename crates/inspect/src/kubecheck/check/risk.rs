//! A finding as an assessment shows it: ranked by its harm, in sentences that need no heading, and with the
//! field that causes it.

use super::finding::{Change, Code, Edit, Finding, Fix, Severity};
use super::rules::is_ready_when_sealed;
use super::server::{Election, Server};
use crate::kubecheck::resources::{items, number};
use vaultquake_input::configcheck::{Event, Harm};

/// At this limit a server stands still for 80 ms of every 100 ms under load.
const CORES_MIN: f64 = 0.2;

/// What an assessment knows beyond the objects of the servers.
#[derive(Clone, Copy)]
pub struct Usage {
    pub is_unsealed_by_hand: bool,
    /// Whether clients use the service that selects only the leader.
    pub uses_leader_service: bool,
    /// Whether whole kinds of objects may have been left out, as in the output of `kubectl get`.
    pub is_excerpt: bool,
}

pub struct Risk {
    /// It has an object, and no place yet.
    pub finding: Finding,
    /// A path in the server's container, in its pod or in the `spec` of the object. It may be missing there.
    pub field: &'static str,
    /// The keys of the official charts that would fix it.
    pub keys: Vec<String>,
    /// The line of the configuration that would.
    pub line: Option<usize>,
}

impl Risk {
    /// `None` for what does no harm with this usage, and for what an assessment finds on any platform.
    pub(super) fn new(server: &Server, usage: Usage, found: Finding) -> Option<Self> {
        let harm = harm(server, usage, &found)?;
        let code = match (found.code, harm) {
            (Code::InjectorNotRedundant, Harm::Outage) => Code::SingleInjector,
            (code, _) => code,
        };
        let mut what = format!("{} {}", sentence(&found.what), sentence(&found.reason));
        // These have many possible causes.
        if matches!(
            code,
            Code::FileNotMounted
                | Code::ReadTwice
                | Code::RegistrationFails
                | Code::RegistrationForbidden
                | Code::ProbeNeverPasses
                | Code::TlsMismatch
                | Code::SameIdentity
                | Code::PodSecurity
        ) {
            what += &format!(" Seen: {}.", found.seen);
        }
        if code == Code::NoBudget && usage.is_excerpt {
            what += " None is among these objects; if the cluster has one, add it to them.";
        }
        // The leader's service sends nothing to a sealed pod, so there a drill would show no harm.
        let is_shown =
            matches!(code, Code::NoReadiness | Code::ReadyWhenSealed) && !usage.uses_leader_service;
        let line = found.fix.changes.iter().find_map(|change| match change {
            Change::Configure { edit: Edit::Described { line, .. }, .. } => *line,
            _ => None,
        });
        let advice = match code {
            // The fix has the name of the release, which an assessment may only have assumed.
            Code::NoAntiAffinity => format!(
                "Require anti-affinity between the servers' pods by `kubernetes.io/hostname`. {}",
                advice(&Fix { changes: Vec::new(), ..found.fix.clone() })
            ),
            _ => advice(&found.fix),
        };
        Some(Self {
            field: field(code),
            keys: found.fix.changes.iter().map(|change| change.key().to_owned()).collect(),
            line,
            finding: Finding {
                object: found.object,
                shown_by: match code {
                    Code::LivenessTooTight => Some(Event::LeaderHung),
                    Code::CertificateNotReloaded => Some(Event::CertificateEnds),
                    _ => {
                        if is_shown {
                            Some(Event::NodeSealed)
                        } else {
                            None
                        }
                    }
                },
                ..Finding::of_harm(code, harm, what).advising(advice)
            },
        })
    }
}

/// The harm of a finding that restarts servers, if nobody has to unseal them afterwards.
pub fn harm_with_unsealer(code: Code) -> Option<Harm> {
    match code {
        Code::NoBudget | Code::BudgetTooLarge | Code::LivenessOfStandby | Code::LivenessWithoutLeader => {
            Some(Harm::Outage)
        }
        Code::LivenessOfSealed | Code::RollingUpdate => Some(Harm::LessReserve),
        _ => None,
    }
}

fn harm(server: &Server, usage: Usage, found: &Finding) -> Option<Harm> {
    let of_restarts =
        usage.is_unsealed_by_hand.then_some(Harm::NeedsPerson).or(harm_with_unsealer(found.code));
    let has_spare = server.replicas() >= if server.election() == Election::Raft { 3 } else { 2 };
    let is_error = found.severity == Severity::Error;
    Some(match found.code {
        Code::CpuLimit => {
            let cores = number(server.container.resources.as_ref()?.limits.as_ref()?.get("cpu")?)?;
            (cores <= CORES_MIN).then_some(Harm::LessReserve)?
        }
        Code::ReadTwice => Harm::DoesNotStart,
        code if found.severity == Severity::Note || Code::CONFIGURATION.contains(&code) => return None,
        Code::UnsealedByHand | Code::ZoneHoldsMajority => return None,
        // No budget can help a cluster that needs all of its servers.
        Code::NoBudget | Code::BudgetOfNone | Code::BudgetTooLarge if !has_spare => return None,
        Code::NoBudget if usage.is_excerpt => Harm::Outage,
        Code::RegistrationForbidden if usage.is_excerpt && server.resources.role_bindings.is_empty() => {
            return None;
        }
        Code::NoReadiness | Code::ReadyWhenSealed if server.replicas() < 2 => return None,
        Code::NoRegistration | Code::RegistrationForbidden | Code::LabelsOfTheOtherProduct => {
            usage.uses_leader_service.then_some(Harm::DoesNotStart)?
        }
        Code::DevMode | Code::NoVolume | Code::VolumesDeleted | Code::NoLeaderElection => Harm::LosesData,
        Code::PodSecurity | Code::Quota | Code::LimitRange | Code::WebhookBlocksInjector => Harm::NeedsPerson,
        Code::NoBudget | Code::BudgetTooLarge | Code::LivenessOfStandby | Code::LivenessWithoutLeader => {
            of_restarts?
        }
        Code::LivenessOfSealed if is_error => of_restarts?,
        Code::RollingUpdate if !has_spare || is_ready_when_sealed(server) => of_restarts?,
        Code::NoAntiAffinity if !is_error && prefers_other_nodes(server) => Harm::LessReserve,
        Code::NoAntiAffinity
        | Code::TooFewReplicas
        | Code::NoReadiness
        | Code::ReadyWhenSealed
        | Code::SealedButReady
        | Code::GraceTooShort
        | Code::SmallMemoryLimit => Harm::Outage,
        // Policies add up, and those of a platform are seldom all among a team's files.
        Code::ClusterPortDenied if found.fix.changes.is_empty() => Harm::LessReserve,
        Code::NotReadyAddresses | Code::NotReady | Code::StoreFolderMissing => Harm::LessReserve,
        _ => found.harm,
    })
}

fn prefers_other_nodes(server: &Server) -> bool {
    let pod = server.pod_spec();
    let apart = pod.affinity.iter().filter_map(|affinity| affinity.pod_anti_affinity.as_ref());
    let mut preferred =
        apart.flat_map(|rules| items(&rules.preferred_during_scheduling_ignored_during_execution));
    preferred.any(|rule| server.is_selected_by(&rule.pod_affinity_term.label_selector))
        || items(&pod.topology_spread_constraints)
            .iter()
            .any(|rule| server.is_selected_by(&rule.label_selector))
}

fn field(code: Code) -> &'static str {
    match code {
        Code::DevMode | Code::ReadTwice => "args",
        Code::NoLicence | Code::ImageNeedsCapability => "image",
        Code::NoVolume | Code::FileNotMounted | Code::AuditNotRotated | Code::CertificateNotReloaded => {
            "volumeMounts"
        }
        Code::SharedVolume | Code::VolumeCannotFollow => "volumes",
        Code::VolumesDeleted => "persistentVolumeClaimRetentionPolicy.whenDeleted",
        Code::LivenessOfStandby | Code::LivenessOfSealed | Code::LivenessWithoutLeader => {
            "livenessProbe.httpGet.path"
        }
        Code::LivenessTooTight => "livenessProbe.failureThreshold",
        Code::NoReadiness | Code::ReadyWhenSealed | Code::StandbyNotReady => "readinessProbe.httpGet.path",
        Code::TlsMismatch | Code::ProbeNeverPasses => "readinessProbe",
        Code::ReadOnlyRoot | Code::PodSecurity => "securityContext",
        Code::SmallMemoryLimit => "resources.limits.memory",
        Code::CpuLimit => "resources.limits.cpu",
        Code::NoMemoryRequest => "resources",
        Code::GraceTooShort => "terminationGracePeriodSeconds",
        Code::NoAntiAffinity => "affinity",
        Code::RollingUpdate => "updateStrategy.type",
        Code::NotReadyAddresses => "publishNotReadyAddresses",
        Code::BudgetOfNone | Code::BudgetTooLarge => "maxUnavailable",
        Code::TooFewReplicas | Code::NoBudget | Code::InjectorNotRedundant | Code::SingleInjector => {
            "replicas"
        }
        _ => "",
    }
}

fn advice(fix: &Fix) -> String {
    let step = |change: &Change| match change {
        Change::Set { key, value } => format!("set `{key}: {value}`"),
        other => Fix::default().and(other.clone()).to_string().replace("\n  ", " "),
    };
    let remarks = fix.advice.iter().flat_map(|advice| advice.split("; ")).map(str::to_owned);
    fix.changes.iter().map(step).chain(remarks).map(|text| sentence(&text)).collect::<Vec<_>>().join(" ")
}

fn sentence(clause: &str) -> String {
    match clause.split_at_checked(1) {
        _ if clause.starts_with("kubectl ") => format!("Run `{clause}`."),
        Some((first, rest)) => format!("{}{rest}.", first.to_uppercase()),
        None => clause.to_owned(),
    }
}
