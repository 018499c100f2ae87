//! Moves the live half of a run into a container beside its nodes. The run folder comes back, and is judged
//! here.

mod inside;
mod messages;
mod needs;
mod outside;

pub use inside::serve;
pub use outside::run_beside_nodes;
