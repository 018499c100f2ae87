//! One run from its first process to its last line in the journal: phases, signals, deadlines, teardown. It
//! decides when things happen; what they mean is judged afterwards, from the folder.
//!
//! * **A run that fails because a server broke down is judged.** It ends as aborted, never as a failure of
//!   the harness. What could not be compared without that server is named, and everything else is still
//!   checked.
//! * **An upgrade begins with a snapshot.** It is checked against its own list of digests. Without it no node
//!   is replaced.
//! * **A snapshot is verified by a restore.** `snapshot-equal` judges the snapshots of the timeline. If there
//!   are none, it takes one from the active node under load, after the faults. The same backend restores each
//!   into a new cluster, which opens with the keys of the first one. Every write that was acknowledged before
//!   the snapshot was requested must be there. Writes that were in flight may be there, and nothing else. An
//!   attached cluster gives no place to restore into, so the check is inconclusive if it is expected.
//! * **The first cluster ends before the restored one is queried.** A Vault node that was restored from a
//!   snapshot forwards requests to the leader that the snapshot names, until its own cluster has one.
//! * **`Front` puts a test's proxies in front of the nodes.** Tests plant bugs in this way, also where no
//!   attach file can help: a leader that is cut off, a full audit disk, a restored snapshot. Faults act on
//!   the real nodes, and only requests go through the proxies.

mod abort_monitor;
mod actions;
mod alerts;
mod attached_clients;
mod attached_members;
mod attached_services;
mod attached_survey;
mod attached_testbed;
mod backend_choice;
mod backend_limits;
mod before_upgrade;
mod blame_server;
mod collect_evidence;

mod copy_inspection;
mod disk_setup;
mod distances;
mod file_scan;
mod fill;
mod hook_preflight;
mod host_setup;
mod housekeeping;
mod idle_cluster;
mod leader_cache;
mod load_plan;
mod logged_traffic;
mod membership;
mod origin;
mod other_cluster;
mod phases;
mod pre_upgrade_snapshot;
mod progress;
mod recovery;
mod remote_runners;
mod replicas;
mod request_loads;
mod restart_trials;
mod restore;
mod rollback;
mod run_context;
mod run_error;
mod run_request;
mod scenario_limits;
mod scenario_secrets;
mod seal_setup;
mod sizing;
mod slow_steps;
mod stop_signal;
mod storage_setup;
mod testbed;
mod timeline;
mod token_renewal;
mod under_load;
mod upgrade_advice;

pub use crate::client_path::{NginxBuild, place_clients_in_pods, pod_command};
pub use backend_choice::{BackendChoice, Front};
pub use backend_limits::{first_lacking, refusal_on};
pub use idle_cluster::IdleCluster;
pub use membership::refusal_if_attached;
pub use phases::{RunEnd, run};
pub use progress::{ErrorBudget, Progress, RunStatus};
pub use run_error::RunError;
pub use run_request::RunRequest;
pub use scenario_limits::check_scenario;
pub use stop_signal::{Stop, StopReason};
pub use testbed::Testbed;

pub use vaultquake_cluster::backend::ParallelRuns;
