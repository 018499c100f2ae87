//! Servers, containers, network links and helpers: everything that is needed to start a cluster and set it up.

pub mod bootstrap;
pub mod cluster;
pub mod docker;
pub mod helper;
pub mod jwt;
pub mod laboratory;
pub mod launch;
pub mod machine;
pub mod netns;
pub mod proxy;
pub mod server;

use vaultquake_client::vault;
#[cfg(test)]
use vaultquake_model::testing;
use vaultquake_model::{input, model, record};
