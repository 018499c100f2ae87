//! The twin of a user's cluster: one description, made from all its sources, on which any scenario runs.
//!
//! 1. [`Sources::read`] reads what `--like` and its short forms name.
//! 2. [`Sources::describe`] settles each part of the cluster, and notes which source won.
//! 3. `load` reads a scenario for that cluster, and `fit` refuses what cannot run there.
//! 4. `place` chooses how the user's files run, and records what was the user's.
//!
//! Without any source a twin is empty, and a scenario runs on the cluster of its blueprint. `assess` writes
//! the hosts and the entrance of the same twin into its drills.

pub mod alerts;
mod claim;
mod copy_limits;
mod describe;
mod equipment;
pub mod files;
mod fit;
pub mod hosts;
mod ingress;
pub mod non_voters;
mod origins;
mod placeholders;
mod product;
#[cfg(test)]
mod product_tests;
mod rates;
#[cfg(test)]
mod shape_tests;
mod sites;
mod sources;
mod stand_in;
#[cfg(test)]
mod tests;
pub mod timing;
mod up;
mod upgrade;

pub use equipment::Equipment;
pub use fit::Twin;
pub use ingress::Ingress;
pub use product::runs;
pub use sources::{Sources, TwinFlags};
pub use stand_in::following_the_leader;
pub use up::up_request;
