//! Clusters in Kubernetes: `vaultquake kube`, and `run --backend kubernetes`.

mod address_watcher;
mod attach_file;
mod check;
mod clean;
mod connect;
mod hook;
mod node_hooks;
mod pod_entrypoint;
mod pod_launcher;
mod recover;
mod role;

pub use check::check;
pub use clean::clean;
pub use hook::hook;
pub use pod_entrypoint::{pack, relay, runner};
pub use role::role;

use crate::exit::Exit;
use crate::frontend::errln;
use crate::options::{LoadFrom, RunOptions};

pub fn run(options: &RunOptions) -> Exit {
    let done = match options.kube.load_from {
        LoadFrom::Here if options.kube.features.runners() > 1 => {
            Err((Exit::Usage, "--runners counts pods; remove it, or remove --load-from here".to_owned()))
        }
        LoadFrom::Here => attach_file::run_here(options),
        LoadFrom::Pod => pod_launcher::in_pod(options),
    };
    done.unwrap_or_else(|(exit, why)| {
        errln!("vaultquake: {why}");
        exit
    })
}
