//! `vaultquake assess`: from the files of a deployment to its risks, a forecast for its SLO, and fixes that
//! were tried.
//!
//! `plan` writes ordinary scenarios, `bench` runs them, and the judge judges them. `reading` takes from each
//! result what clients felt. All that follows, from `forecast` to `page`, is a pure function of these
//! readings and the files.
//!
//! Internal: the library is the crate `vaultquake`.

mod assessment;
mod bench;
mod change;
mod collecting;
mod command;
mod comparison;
mod conclusion;
mod differences;
mod drilling;
mod equipment;
mod events;
mod experiments;
mod forecast;
mod inputs;
mod logged_growth;
pub mod options;
mod uncertainties;

mod page;
mod plan;
mod questions;
mod rates;
mod reading;
mod rehearsals;
mod risks;
mod rollout;
mod running;
mod scope;
mod sizes;
mod statements;
mod takeover;
mod total_loss;
mod trend;
mod variant;
mod violations;
mod words;

#[cfg(test)]
mod testing;

pub use assessment::schema;
pub use command::{assess, show_trend};

pub use vaultquake_inspect::intake::promises_schema;
