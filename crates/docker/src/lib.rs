//! Nodes and applications as containers, on Docker or Podman.
//!
//! Internal: the library is the crate `vaultquake`.

pub mod backend;
pub mod engine;
mod launch;
pub mod runner_container;
pub mod server_image;

pub use launch::{Docker, prepare_nodes};
