//! What users write, after validation: scenarios, blueprints, suites and attach files.

pub(crate) mod action;
pub(crate) mod alert;
pub(crate) mod application_pods;
pub(crate) mod assertion;
pub(crate) mod attach;
pub(crate) mod blueprint;
pub(crate) mod blueprint_overrides;
mod borrowed_blueprint;
pub(crate) mod client_path;
pub(crate) mod deployment;
pub(crate) mod fill;
pub(crate) mod membership;
pub(crate) mod objective;
pub(crate) mod phase;
pub(crate) mod program;
pub(crate) mod promql;
pub(crate) mod random_faults;
pub(crate) mod request;
pub(crate) mod route;
pub(crate) mod rule_extras;
pub(crate) mod scenario;
pub(crate) mod server_config;
pub(crate) mod service_level;
pub(crate) mod step;
pub(crate) mod storage;
pub(crate) mod suite;
pub(crate) mod workload;
