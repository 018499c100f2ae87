//! Removes what killed runs left on this machine and on its container engine. Never touches anything of a
//! live run, or anything without Vaultquake's name or label.

mod docker_leftovers;
mod namespace_leftovers;
mod run_folders;

pub use docker_leftovers::clean_engine;
pub use namespace_leftovers::OwnedNamespace;
pub use run_folders::{clean_out, clean_run, is_run};

use vaultquake_run::cleanup::{CleanError, Cleaned};
