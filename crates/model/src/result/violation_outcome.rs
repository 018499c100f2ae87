//! Which violations are safety violations. A new code is one unless it is listed here.

use crate::{CheckOutcome, Violation, ViolationCode};

impl ViolationCode {
    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|code| code.name() == name)
    }

    /// Whether it says only that something was late, unavailable or wasteful. All others are about safety.
    pub fn is_about_service(self) -> bool {
        use ViolationCode::*;
        matches!(
            self,
            StaleRead
                | NodesAgreedLate
                | RaftIndexBehind
                | ClientNotRecovered
                | ClientExited
                | ClientRepeats
                | AppLeaseLost
                | AppTokenLost
                | AppCertificateLost
                | AppRenewalRefused
                | AppFalseSuccess
                | AppStuck
                | AppCredentialLogged
                | AppLockedOut
                | AppExited
                | AppUnhealthy
                | AppNotServed
                | AppRetryStorm
                | AppPileUp
                | AppNotStarted
                | ValidCertificateRefused
                | StormLoginsUnserved
                | StormLeasesRemain
                | NodeNotServing
                | OtherNodeNotServing
                | FailedDuringRenewal
                | SettingNotReplicated
                | MemoryLeak
                | GoroutineLeak
                | OpenFileLeak
                | DiskLeak
                | LeaseLeak
                | StaticPasswordRejected
                | StaticPasswordNotRotated
                | RepairFailed
                | UnexplainedErrors
                | UnexplainedElection
                | UnexplainedNodeDown
                | ActionWrongStatus
                | ActionFailed
                | ExpectationNotMet
                | ExpectationNoLongerMet
        )
    }
}

impl Violation {
    /// `None` in results from before codes, and for a code of a later version.
    pub fn typed_code(&self) -> Option<ViolationCode> {
        self.code().and_then(ViolationCode::from_name)
    }

    /// A violation whose code is not known counts as a safety violation.
    pub fn outcome(&self) -> CheckOutcome {
        let is_about_service =
            self.details.is_only_late || self.typed_code().is_some_and(ViolationCode::is_about_service);
        if is_about_service && !self.details.is_forbidden_access {
            CheckOutcome::Missed
        } else {
            CheckOutcome::Violated
        }
    }

    /// Whether it is a known finding, or the policy has applied another excuse.
    pub fn is_excused(&self) -> bool {
        self.known.is_some() || self.details.excused_by.is_some()
    }
}
