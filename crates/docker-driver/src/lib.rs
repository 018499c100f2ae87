//! What commands do for `--backend docker` beside the nodes: the images of servers, and the runner container.
//!
//! Internal: the library is the crate `vaultquake`.

pub mod runner_container;
pub mod server_image;
