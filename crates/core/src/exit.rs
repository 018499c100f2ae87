//! Exit codes. They are a public contract: each reason has its own code.

use std::process::ExitCode;
use vaultquake_cluster::server::ServerError;
use vaultquake_model::Verdict;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exit {
    Pass,
    /// An objective or invariant failed.
    Failed,
    /// Inconclusive, or nothing was judged.
    Inconclusive,
    /// The setup or the harness failed, or a scenario was skipped under `--deny-skips`.
    Trouble,
    /// Invalid arguments or an invalid scenario.
    Usage,
    Interrupted,
}

impl Exit {
    pub fn code(self) -> u8 {
        match self {
            Exit::Pass => 0,
            Exit::Failed => 1,
            Exit::Inconclusive => 2,
            Exit::Trouble => 3,
            Exit::Usage => 64,
            Exit::Interrupted => 130,
        }
    }

    /// The meaning of a code with which another process of this program ended.
    pub fn of_code(code: i32) -> Option<Exit> {
        let all =
            [Exit::Pass, Exit::Failed, Exit::Inconclusive, Exit::Trouble, Exit::Usage, Exit::Interrupted];
        all.into_iter().find(|exit| i32::from(exit.code()) == code)
    }

    /// The exit code for several scenarios: 3 before 1 before 2 before 0. An interruption comes before all of
    /// them.
    pub fn worst(exits: impl IntoIterator<Item = Exit>) -> Exit {
        let order =
            [Exit::Interrupted, Exit::Usage, Exit::Trouble, Exit::Failed, Exit::Inconclusive, Exit::Pass];
        let rank = |exit: &Exit| order.iter().position(|other| other == exit);
        exits.into_iter().min_by_key(rank).unwrap_or(Exit::Inconclusive)
    }
}

impl From<Verdict> for Exit {
    fn from(verdict: Verdict) -> Self {
        match verdict {
            Verdict::Pass => Exit::Pass,
            Verdict::Fail => Exit::Failed,
            Verdict::Inconclusive => Exit::Inconclusive,
        }
    }
}

impl From<&ServerError> for Exit {
    fn from(error: &ServerError) -> Self {
        match error {
            // No machine can run this version, so the command has to change (another version, a path,
            // --allow-unpinned).
            ServerError::UnknownVersion { .. } => Exit::Usage,
            _ => Exit::Trouble,
        }
    }
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> Self {
        ExitCode::from(exit.code())
    }
}

#[cfg(test)]
mod tests {
    use super::Exit::*;
    use super::*;

    #[test]
    fn a_harness_error_is_worse_than_failure_inconclusive_and_pass() {
        assert_eq!(Exit::worst([Pass, Inconclusive, Failed, Trouble]), Trouble);
        assert_eq!(Exit::worst([Pass, Inconclusive, Failed]), Failed);
        assert_eq!(Exit::worst([Pass, Inconclusive]), Inconclusive);
        assert_eq!(Exit::worst([Pass, Pass]), Pass);
        assert_eq!(Exit::worst([]), Inconclusive);
        assert_eq!(Exit::worst([Trouble, Interrupted]), Interrupted);
    }
}
