//! Servers, containers, network links and services: everything that is needed to start a cluster and set it
//! up.
//!
//! Internal: the library is the crate `vaultquake`.

pub mod backend;
pub mod bolt;
pub mod bootstrap;
pub mod crawl;

pub mod hosts;
pub mod jwt;
pub mod launch;
pub mod machine;
pub mod netns;
pub mod proxy;
pub mod sandbox;
pub mod server;
pub mod server_log;
pub mod services;
pub mod snapshot;
pub mod tasks;
