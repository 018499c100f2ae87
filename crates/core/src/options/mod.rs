//! The options of each command. A field is a flag, and its comment is the help. [`command_line`] writes them
//! back.

mod application;
mod assess;
mod attach;
mod check;
pub mod command_line;
mod conform;
mod kubernetes;
mod like;
mod rehearse;
mod run;
mod shard;
mod values;

pub use application::ApplicationOptions;
pub use assess::AssessOptions;
pub use attach::*;
pub use check::*;
pub use conform::*;
pub use kubernetes::*;
pub use like::*;
pub use rehearse::*;
pub use run::*;
pub use shard::*;
pub use values::*;
