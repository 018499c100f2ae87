//! What users write, after validation: scenarios, blueprints, suites and attach files.

pub(crate) mod action;
pub(crate) mod alert;
pub(crate) mod assertion;
pub(crate) mod attach;
pub(crate) mod blueprint;
pub(crate) mod blueprint_overrides;
pub(crate) mod link_quantity;
pub(crate) mod objective;
pub(crate) mod quantity;
pub(crate) mod random_faults;
pub(crate) mod scenario;
pub(crate) mod service_level;
pub(crate) mod suite;
pub(crate) mod workload;
