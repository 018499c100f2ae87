//! Clusters in Kubernetes: `vaultquake kube`, and `run --backend kubernetes`.
//!
//! Their library is optional, because it depends on many others. Without it, these commands say how to get it.

#[cfg_attr(not(feature = "kubernetes"), expect(dead_code, reason = "the options are accepted all the same"))]
mod args;
#[cfg(feature = "kubernetes")]
mod attaching;
#[cfg(feature = "kubernetes")]
mod clean;
#[cfg(feature = "kubernetes")]
mod hook;
#[cfg(feature = "kubernetes")]
mod host;
#[cfg(feature = "kubernetes")]
mod in_pod;
#[cfg(feature = "kubernetes")]
mod inside;
#[cfg(feature = "kubernetes")]
mod look;
#[cfg(feature = "kubernetes")]
mod rescue;
#[cfg(feature = "kubernetes")]
mod role;

pub use args::{KubeCommand, KubeHook, KubeRun};

#[cfg(not(feature = "kubernetes"))]
use super::args::RunArgs;
use super::exit::Exit;
#[cfg(not(feature = "kubernetes"))]
use super::out::tell;

#[cfg(not(feature = "kubernetes"))]
fn missing() -> Exit {
    tell!(
        "vaultquake: this program was built without Kubernetes; install it with `cargo install --path . --features kubernetes`"
    );
    Exit::Usage
}

#[cfg(not(feature = "kubernetes"))]
pub fn kube(_: &KubeCommand) -> Exit {
    missing()
}

#[cfg(not(feature = "kubernetes"))]
pub fn hook(_: &KubeHook) -> Exit {
    missing()
}

#[cfg(not(feature = "kubernetes"))]
pub fn run(_: &RunArgs) -> Exit {
    missing()
}

#[cfg(not(feature = "kubernetes"))]
pub fn runner() -> Exit {
    missing()
}

#[cfg(not(feature = "kubernetes"))]
pub fn relay(_: &str) -> Exit {
    missing()
}

#[cfg(not(feature = "kubernetes"))]
pub fn pack(_: &std::path::Path) -> Exit {
    missing()
}

#[cfg(feature = "kubernetes")]
pub fn kube(command: &KubeCommand) -> Exit {
    match command {
        KubeCommand::Check { place, file } => look::check(place, file.as_deref()),
        KubeCommand::Clean { place, drain } => clean::clean(place, drain),
        KubeCommand::Role { scenarios, place, node, means } => role::role(scenarios, place, node, means),
    }
}

#[cfg(feature = "kubernetes")]
pub use attaching::run;
#[cfg(feature = "kubernetes")]
pub use hook::hook;
#[cfg(feature = "kubernetes")]
pub use inside::{pack, relay, runner};
