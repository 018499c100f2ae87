//! The requests of the workloads, one file for each. `factory` says which file sends which workload.

mod approle_login;
pub mod database;
pub mod driver_trait;
pub mod factory;
pub mod isolation_probe;
pub mod kv1_read;
pub mod kv1_write;
mod kv2_cas;
mod kv2_contended_cas;
mod kv2_metadata;
pub mod kv2_read;
mod kv2_remove;
pub mod kv2_write;
mod pki_issue;
mod pki_revoke;
pub(crate) mod plan;
pub mod program;
pub mod request;
mod secret_owner;
mod static_credentials;
mod transit_decrypt;
mod transit_encrypt;
mod transit_rewrap;
mod transit_rotate;
mod transit_shared;
