//! The typed facts of a deployment, and the rules that judge them.
//!
//! * **Each code has one file** in `rules/`, from which the reference and SARIF's help are generated.
//! * **A rule sees no text of a file.** The crate `intake` has the files, and depends on this one.
//! * **A finding is as certain as the weakest fact that its rule has read.** Only the context opens a fact,
//!   and it notes each guess.
//!
//! Internal: the library is the crate `vaultquake`.

mod balancer_wording;
mod context;
pub mod details;
pub mod facts;
mod on_upgrade;
mod rules;
pub mod running;
mod uncertain;

pub use context::{Check, Context, Rule};
pub use on_upgrade::OnUpgrade;
pub use rules::{check, guesses_of, rule};
pub use uncertain::Uncertain;

use facts::*;
use vaultquake_configcheck::location::{Located, SourceLocation};
use vaultquake_configcheck::{Code, Event, Finding, Harm};
