//! `vaultquake kube-hook`: the ready-made hooks for pods. Attach files start it.

use super::args::KubeHook;
use super::host::host_hook;
use super::look::runtime;
use crate::cli::exit::Exit;
use crate::cli::out::{say, tell};
use std::env::var;
use std::path::{Path, PathBuf};
use vaultquake_kubernetes::addresses::refresh;
use vaultquake_kubernetes::api::{KubeApi, KubeError};
use vaultquake_kubernetes::hook::{Order, Owner, run};

pub fn hook(args: &KubeHook) -> Exit {
    let runtime = match runtime() {
        Ok(runtime) => runtime,
        Err((exit, why)) => {
            tell!("{why}");
            return exit;
        }
    };
    match runtime.block_on(done(args)) {
        Ok(evidence) => {
            say!("{evidence}");
            // Without the file, the output still has it.
            let _ = var("VQ_EVIDENCE").map(|file| std::fs::write(file, evidence));
            Exit::Pass
        }
        Err(error) => {
            tell!("{error}");
            if error.is_code(403) {
                tell!(
                    "the account of this run lacks the right. `vaultquake kube role SCENARIO` prints all that a scenario needs, for \
                     `kubectl apply -f -`"
                );
            }
            Exit::Trouble
        }
    }
}

async fn done(args: &KubeHook) -> Result<String, KubeError> {
    let api = KubeApi::open(args.context.as_deref(), &args.namespace).await?;
    let (cluster_id, version) =
        (var("VQ_CLUSTER_ID").unwrap_or_default(), var("VQ_VERSION").unwrap_or_default());
    let owner = var("VAULTQUAKE_POD").ok().zip(var("VAULTQUAKE_POD_UID").ok());
    let owner = owner.map(|(pod, uid)| Owner { pod, uid });
    let order = Order {
        pod: &args.pod,
        cluster_id: &cluster_id,
        version: &version,
        image: args.image.as_deref(),
        nodes: &args.nodes,
        chaos_mesh: args.chaos_mesh,
        undo_after_s: var("VQ_UNDO_AFTER_S").ok().and_then(|seconds| seconds.parse().ok()),
        owner,
    };
    let addresses = var("VQ_ADDRESSES").ok().map(PathBuf::from);
    let folder = addresses.as_deref().and_then(Path::parent).unwrap_or(Path::new("."));
    let evidence = match args.hook.as_str() {
        "lose-host" | "heal-host" => host_hook(&api, args, &cluster_id, folder).await?,
        hook => run(&api, hook, &order).await?,
    };
    // The run may be dead, and then nobody else writes the new address of the pod.
    if let Some(file) = &addresses {
        refresh(&api, file).await?;
    }
    Ok(evidence)
}
