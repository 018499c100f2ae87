//! The result of a check.

use super::mend::{Change, Edit, Mend};
use crate::resources::{Object, name};
use std::fmt;
use vaultquake_configcheck::Code as ConfigCode;

/// How bad a finding is. The worst come first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Severity {
    /// Clients are cut off, or data is lost.
    Outage,
    /// The cluster has less reserve than it seems to have, or needs a person.
    Risk,
    /// Good to know before a change. It does not count as a problem.
    Note,
}

impl Severity {
    pub fn name(self) -> &'static str {
        match self {
            Self::Outage => "outage",
            Self::Risk => "risk",
            Self::Note => "note",
        }
    }
}

macro_rules! codes {
    ($($code:ident $name:literal,)*) => {
        /// The kind of a finding. Pipelines match its name, so a name never changes.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Code {
            $($code,)*
            /// Found by the rules of `vaultquake check`.
            Configuration(ConfigCode),
        }

        impl Code {
            pub fn all() -> impl Iterator<Item = Self> {
                [$(Self::$code),*].into_iter().chain(ConfigCode::ALL.iter().copied().map(Self::Configuration))
            }

            pub fn name(self) -> &'static str {
                match self {
                    $(Self::$code => $name,)*
                    Self::Configuration(code) => code.name(),
                }
            }
        }
    };
}

codes! {
    NotReadyAddresses "not-ready-addresses",
    NoRegistration "no-registration",
    RegistrationForbidden "registration-forbidden",
    RegistrationFails "registration-fails",
    LabelsOfTheOtherProduct "labels-of-the-other-product",
    LabelsAfterAMove "labels-after-a-move",
    SnapshotFromStandby "snapshot-from-standby",
    DevMode "dev-mode",
    FileNotMounted "file-not-mounted",
    ReadOnlyRoot "read-only-root",
    PlaceholderLeft "placeholder-left",
    MlockDenied "mlock-denied",
    NoLicence "no-licence",
    UnsealedByHand "unsealed-by-hand",
    NoVolume "no-volume",
    SharedVolume "shared-volume",
    StoreFolderMissing "store-folder-missing",
    VolumeCannotFollow "volume-cannot-follow",
    TooFewReplicas "too-few-replicas",
    NoLeaderElection "no-leader-election",
    SameIdentity "same-identity",
    JoinNamesNoPod "join-names-no-pod",
    ClusterPortDenied "cluster-port-denied",
    TlsMismatch "tls-mismatch",
    NoListener "no-listener",
    ProbeNeverPasses "probe-never-passes",
    LivenessOfStandby "liveness-of-standby",
    LivenessOfSealed "liveness-of-sealed",
    NoReadiness "no-readiness",
    ReadyWhenSealed "ready-when-sealed",
    StandbyNotReady "standby-not-ready",
    GraceTooShort "grace-too-short",
    NoBudget "no-budget",
    BudgetOfNone "budget-of-none",
    BudgetTooLarge "budget-too-large",
    SeveralBudgets "several-budgets",
    RollingUpdate "rolling-update",
    OldRevision "old-revision",
    NotReady "not-ready",
    SealedButReady "sealed-but-ready",
    NoAntiAffinity "no-anti-affinity",
    NoSpareNode "no-spare-node",
    NoMemoryRequest "no-memory-request",
    CpuLimit "cpu-limit",
    PodSecurity "pod-security",
    Quota "quota",
    LimitRange "limit-range",
}

/// The object that a finding is about.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Subject {
    pub kind: &'static str,
    pub name: String,
}

impl<K: Object> From<&K> for Subject {
    fn from(object: &K) -> Self {
        Self { kind: K::KIND, name: name(object).to_owned() }
    }
}

impl fmt::Display for Subject {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.kind, self.name)
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    pub code: Code,
    pub severity: Severity,
    pub object: Subject,
    /// What will happen.
    pub what: String,
    pub why: String,
    /// Where it was seen.
    pub seen: String,
    /// The line of the configuration, if it is about one.
    pub line: Option<usize>,
    pub mend: Mend,
}

impl Finding {
    pub(super) fn why(&mut self, why: impl Into<String>) -> &mut Self {
        self.why = why.into();
        self
    }

    pub(super) fn seen(&mut self, seen: impl Into<String>) -> &mut Self {
        self.seen = seen.into();
        self
    }

    pub(super) fn line(&mut self, line: usize) -> &mut Self {
        self.line = Some(line);
        self
    }

    pub(super) fn mend(&mut self, mend: Mend) {
        if let Some(Change::Configure { edit: Edit::Described { line: Some(line), .. }, .. }) =
            mend.changes.first()
        {
            self.line = Some(*line);
        }
        self.mend = mend;
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Checked {
    /// The worst come first.
    pub findings: Vec<Finding>,
    /// What the objects can never show, such as the content of a Secret; one phrase each.
    pub unknown: Vec<String>,
    /// What should have been seen and was not, so that the check is incomplete.
    pub not_checked: Vec<String>,
}

impl Checked {
    pub(super) fn add(
        &mut self,
        severity: Severity,
        code: Code,
        object: impl Into<Subject>,
        what: impl Into<String>,
    ) -> &mut Finding {
        let (index, object, what) = (self.findings.len(), object.into(), what.into());
        let (why, seen, mend) = Default::default();
        self.findings.push(Finding { code, severity, object, what, why, seen, line: None, mend });
        &mut self.findings[index]
    }
}
