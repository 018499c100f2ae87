//! The rules for scenarios and blueprints, one file for each topic. Each turns raw values into the model, or
//! reports errors.

pub(crate) mod abort;
pub(crate) mod action;
pub(crate) mod alert;
pub(crate) mod application;
pub(crate) mod application_keys;
pub(crate) mod assertion;
pub(crate) mod audit;
pub(crate) mod blueprint;
pub(crate) mod certificate;
pub(crate) mod client_path;
mod corruption;
pub(crate) mod database;
pub(crate) mod expect;
pub(crate) mod fill;
pub(crate) mod link;
pub(crate) mod load;
pub(crate) mod maintenance;
pub(crate) mod members;
pub(crate) mod mount;
pub(crate) mod non_voters;
pub(crate) mod objective;
pub(crate) mod overrides;
pub(crate) mod program;
pub(crate) mod random;
mod request;
mod request_conflicts;
pub(crate) mod resource_fault;
pub(crate) mod rule;
pub(crate) mod seal;
pub(crate) mod service_level;
pub(crate) mod sites;
pub(crate) mod storage;
pub(crate) mod target;
pub(crate) mod timeline;
pub(crate) mod token_ttl;
