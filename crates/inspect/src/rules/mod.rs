//! The typed facts of a deployment, and the rules that judge them.
//!
//! * **Each code has one file** in `catalogue/`, from which the reference and SARIF's help are generated.
//! * **A rule sees no text of a file.** The module `intake` has the files, and depends on this one.
//! * **A finding is as certain as the weakest fact that its rule has read.** Only the context opens a fact,
//!   and it notes each guess.

mod balancer_wording;
mod catalogue;
mod context;
pub mod details;
pub mod facts;
mod on_upgrade;
pub mod running;
mod uncertain;

pub use catalogue::{check, guesses_of, rule};
pub use context::{Check, Context, Rule};
pub use on_upgrade::OnUpgrade;
pub use uncertain::Uncertain;

use facts::*;
use vaultquake_input::configcheck::location::{Located, SourceLocation};
use vaultquake_input::configcheck::{Code, Event, Finding, Harm};
