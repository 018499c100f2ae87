//! The functions that the front page names, and the types that it takes to call them.

/// Judges a run.
pub mod analyse {
    pub use vaultquake_judge::verdict::{harness_failed, judge, picture};
}

/// Progress while a cluster is set up.
pub mod bootstrap {
    pub use vaultquake_cluster::bootstrap::{Progress, Quiet};
}

/// Compares two sets of runs.
pub mod compare {
    pub use vaultquake_judge::compare::compare;
}

/// Documented behaviour as test cases.
pub mod conformance {
    pub use vaultquake_client::Endpoint;
    pub use vaultquake_conform::{Case, Divergences, Limits, ServerUnderTest, SubjectChoice, all, run};
}

/// Scenarios, journals and results as plain data.
pub mod model {
    pub use vaultquake_model::{
        AttachFile, Blueprint, CaseResult, CaseStatus, Comparison, ConformanceResult, Event, FaultKind,
        InvariantRow, ObjectiveRow, PastRun, RunResult, Scenario, Server, ServerTuning, Verdict, Violation,
        Workload,
    };
}

/// Reads run folders.
pub mod record {
    pub use vaultquake_model::record::{RunFolder, SavedRun, find_past_runs, read_run};
}

/// Renders results.
pub mod report {
    pub use vaultquake_report::{conformance, html, junit, markdown, terminal};
}

/// Runs scenarios.
pub mod runner {
    use crate::library::{Error, Report, Run};
    pub use vaultquake_docker::Docker;
    pub use vaultquake_run::runner::{BackendChoice, Stop, StopReason};

    /// The same as [`Run::execute`]. [`Run::backend`] chooses the nodes.
    pub async fn run(run: Run) -> Result<Report, Error> {
        run.execute().await
    }
}

/// Reads the files that users write.
pub mod scenario {
    pub use vaultquake_scenario::{
        find_blueprint, load_attach_file, load_scenario, overrides, scenario_from_text,
    };

    /// What a run will do, in words.
    pub mod plan {
        pub use vaultquake_scenario::plan::describe;
    }
}

/// Finds or downloads servers.
pub mod server {
    pub use vaultquake_cluster::server::{ProvisionOptions, ServerBinary, ServerSpec, provision};
}

/// Starts the cluster of a blueprint, as `vaultquake up` does.
pub mod up {
    pub use vaultquake_machine::up::{UpCluster, UpError, UpFolder, UpRequest, run, state_root};
}
