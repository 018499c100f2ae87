//! Clusters in Kubernetes: `vaultquake kube`, and `run --backend kubernetes`.

mod address_watcher;
mod application_hook;
mod attach_file;
mod clean;
mod connect;
mod fault_preflight;
mod heal_after_pod_death;
mod hook_command;
mod lint_deployment;
mod node_hooks;
mod pod_entrypoint;
mod pod_launcher;
mod pod_preparation;
mod preflight;
mod preflight_plan;
mod print_role;

pub use clean::clean;
pub use hook_command::hook;
pub use lint_deployment::check;
pub use pod_entrypoint::{pack, preflight, relay, runner};
pub use print_role::role;

use vaultquake_core::error::{CommandError, usage};
use vaultquake_core::exit::Exit;
use vaultquake_core::options::{LoadFrom, RunOptions};

pub fn run(options: &RunOptions) -> Exit {
    let done = match options.kube.load_from {
        _ if options.accept.is_some() => {
            Err(usage("--accept does not work on Kubernetes; put a known-findings.yaml beside the scenario"))
        }
        _ if !options.rules.is_empty() => {
            Err(usage("--rules does not work on Kubernetes; use the backend `process`"))
        }
        LoadFrom::Here if options.kube.features.runners() > 1 => {
            Err(usage("--runners counts pods; remove it, or remove --load-from here"))
        }
        LoadFrom::Here if options.kube.runner_patch.is_some() => {
            Err(usage("--runner-patch changes a pod; remove it, or remove --load-from here"))
        }
        LoadFrom::Here => attach_file::run_here(options),
        LoadFrom::Pod => pod_launcher::in_pod(options),
    };
    done.unwrap_or_else(CommandError::report)
}
