//! Servers in the services of Compose and Swarm, and in the jobs of Nomad.
//!
//! Each format becomes a list of containers. A container is a server only if its command leads to `vault
//! server`.

mod cluster;
mod companions;
mod compose;
mod container;
mod nomad;
mod project;
mod route;
mod server;
mod start_failures;
#[cfg(test)]
mod tests;

pub use compose::toolboxes;

use crate::intake::deployed::Deployed;
use crate::intake::tree::Tree;

pub fn find(tree: &Tree) -> Vec<Deployed> {
    compose::stacks(tree).iter().chain(&nomad::stacks(tree)).flat_map(cluster::deployed).collect()
}
