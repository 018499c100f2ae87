//! The facts on which each kind of finding rests. If one of them is a guess, the finding is only a question.

use super::name::FactName::{self, *};
use crate::Code;

pub fn rests_on(code: Code) -> &'static [FactName] {
    match code {
        Code::TooFewReplicas
        | Code::EvenVoters
        | Code::AutopilotRemovesNode
        | Code::ReplacedNodesVote
        | Code::NoFailover
        | Code::NoHighAvailability
        | Code::NoLeaderElection => &[Nodes, Storage],
        Code::NoRetryJoin | Code::SingleRetryJoin => &[Nodes, Configuration],
        Code::GroupReplacesStandbys => &[Route, Nodes],
        Code::GroupReplacesSealed => &[Route, Nodes, Seal, Unseal],
        Code::ZoneHoldsMajority => &[Nodes, Zones],
        Code::NoBudget | Code::RollingUpdate => &[Configuration, Unseal],
        Code::UnsealedByHand => &[Seal, Unseal],
        Code::LivenessOfSealed | Code::SealsDiffer | Code::SealTokenExpires => &[Seal],
        Code::KeyOnNodes | Code::KeyInOneRegion | Code::KeyUnprotected => &[Seal],
        Code::NodesGoTogether | Code::GroupReplacesLeaderless => &[Nodes],
        Code::NoVolume => &[Storage, Configuration],
        Code::SealWithoutToken => &[Seal, Configuration],
        Code::DiskFull => &[Storage],
        Code::ServerNotRestarted | Code::ServerStartLimit => &[Restarts],
        Code::BalancerCheckNeverPasses => &[Route, Configuration],
        Code::BalancerLacksNodes => &[Route, Nodes],
        Code::BalancerWithoutCheck
        | Code::BalancerChecksOnlyTcp
        | Code::BalancerPassesSealed
        | Code::BalancerChecksSlowly
        | Code::BalancerAvoidsNodesLong
        | Code::StaleReads
        | Code::BalancerDropsSlowLeader
        | Code::BalancerKeepsNode => &[Route],
        Code::SlowFailover | Code::CostlyEvent => &[Nodes, Storage, Configuration, Route],
        Code::SingleAuditDevice | Code::AuditOnStoreDisk | Code::AuditBlocked => &[Audit],
        Code::NoBackup
        | Code::BackupStopped
        | Code::BackupOfOneNode
        | Code::BackupOnStoreDisk
        | Code::BackupOverwritten
        | Code::BackupNeedsCluster
        | Code::RpoMissed => &[Backup],
        Code::OutagePagesNobody | Code::AlertWaitsLong => &[Monitoring],
        Code::MetricsRenamed
        | Code::AlertFiresWhenUnsealed
        | Code::MetricExpiresBeforeAlert
        | Code::MetricsNeedToken
        | Code::MetricsNotExported => &[Monitoring, Configuration],
        Code::LostWrites | Code::ServerBreaksDown => &[Product, Storage],
        Code::MlockUnset | Code::UnsupportedOption | Code::UnsupportedType => {
            &[Product, Version, Configuration]
        }
        Code::AuditNotRotated => &[Audit],
        code if !Code::ASSESSMENT.contains(&code) => &[Configuration],
        _ => &[],
    }
}
