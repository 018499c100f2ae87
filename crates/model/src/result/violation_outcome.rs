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
                | StormLoginsUnserved
                | StormLeasesRemain
                | NodeNotServing
                | FailedDuringRenewal
                | SettingNotReplicated
                | MemoryLeak
                | GoroutineLeak
                | OpenFileLeak
                | DiskLeak
                | LeaseLeak
                | StaticPasswordRejected
                | StaticPasswordNotRotated
                | ActionWrongStatus
                | ActionFailed
                | ExpectationNotMet
                | ExpectationNoLongerMet
        )
    }
}

impl Violation {
    /// A violation whose code is not known counts as a safety violation.
    pub fn outcome(&self) -> CheckOutcome {
        let is_about_service =
            self.code().and_then(ViolationCode::from_name).is_some_and(ViolationCode::is_about_service);
        if is_about_service && !self.details.is_forbidden_access {
            CheckOutcome::Missed
        } else {
            CheckOutcome::Violated
        }
    }
}
