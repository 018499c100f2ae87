//! What a run records: its settings, its journal, its requests, and what it saw on the nodes.

pub(crate) mod application;
pub(crate) mod certificate;
pub(crate) mod client_delivery;
pub(crate) mod crash_log;
pub(crate) mod credential_life;
pub(crate) mod damage;
pub(crate) mod file_scan;
pub(crate) mod foreign_response;
pub(crate) mod inventory;
pub(crate) mod isolation_probe;
pub(crate) mod journal;
pub(crate) mod link_probe;
pub(crate) mod node_agreement;
pub(crate) mod node_exit;
pub(crate) mod operation;
pub(crate) mod product;
pub(crate) mod replicas;
pub(crate) mod run_info;
pub(crate) mod settings_change;
pub(crate) mod traffic;
pub(crate) mod upgrade;
pub(crate) mod usage;
