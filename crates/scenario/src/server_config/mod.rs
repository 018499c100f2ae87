//! Makes the configuration of the user's servers safe to start on this machine, where they get no hosts of
//! their own.
//!
//! * **Only what is known to be harmless reaches a node.** Any other option is left out and listed, so an
//!   option that a later server adds cannot call out either. The nodes' file is written anew; no text of the
//!   user is copied.
//! * **Mistakes stay.** An option keeps its place, its spelling and its repetitions, so that the server
//!   ignores or refuses it as the user's server does. Nothing is added that would hide such a refusal, such
//!   as `disable_mlock`.
//! * **The configuration decides,** also where it says nothing: a scenario's faster timing would give a pass
//!   that is not true of the user's cluster.

mod describe;
mod filter;
mod fit_scenario;
mod hosts;
mod merge_files;
mod read;
mod supervisor;
#[cfg(test)]
mod tests;

pub use describe::describe_config;
pub use fit_scenario::fit_config_to_copy;
pub(crate) use fit_scenario::{put_in_place, tune};
pub(crate) use hosts::hosts;
pub use read::{ConfigError, StanzaError, adapt as adapt_config, read_config};
