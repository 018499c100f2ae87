//! The options of the core's commands, and those that several tools share. A field is a flag, and its
//! comment is the help. [`command_line`] writes them back.

mod application;
mod attach;
pub mod command_line;
mod kubernetes;
mod like;
mod run;
mod shard;
mod snapshot;
mod values;

pub use application::ApplicationOptions;
pub use attach::*;
pub use kubernetes::*;
pub use like::*;
pub use run::*;
pub use shard::*;
pub use snapshot::*;
pub use values::*;
