//! `vaultquake kube` and the hidden commands for pods. Their library is optional, because it depends on many
//! others.

use crate::cli::args::{Command, KubeCommand};
use vaultquake_core::exit::Exit;
#[cfg(feature = "kubernetes")]
pub use vaultquake_kubernetes::command::run;

#[cfg(feature = "kubernetes")]
pub fn kube(command: Command) -> Exit {
    use vaultquake_kubernetes::command as kubernetes;
    match command {
        Command::Kube { command: KubeCommand::Check(args) } => kubernetes::check(&args),
        Command::Kube { command: KubeCommand::Clean { location, drain } } => {
            kubernetes::clean(&location, &drain)
        }
        Command::Kube { command: KubeCommand::Role { scenarios, place: location, node, features } } => {
            kubernetes::role(&scenarios, &location, &node, &features)
        }
        Command::KubeHook(args) => kubernetes::hook(&args),
        Command::KubeRunner => kubernetes::runner(),
        Command::KubePreflight => kubernetes::preflight(),
        Command::KubeRelay { pod } => kubernetes::relay(&pod),
        Command::KubePack { folder } => kubernetes::pack(&folder),
        _ => unreachable!("not a command for Kubernetes"),
    }
}

#[cfg(not(feature = "kubernetes"))]
pub fn kube(command: Command) -> Exit {
    match command {
        Command::Kube { command: KubeCommand::Check(args) } => {
            vaultquake_inspect::check::check_deployment::check(&args, &|| Err(missing()))
        }
        _ => missing().report(),
    }
}

#[cfg(not(feature = "kubernetes"))]
pub fn run(_: &vaultquake_core::options::RunOptions) -> Exit {
    missing().report()
}

#[cfg(not(feature = "kubernetes"))]
fn missing() -> vaultquake_core::error::CommandError {
    let reason = "this program was built without Kubernetes; build it in a checkout with \
               `cargo install --path . --features kubernetes`";
    vaultquake_core::error::usage(reason)
}
