//! `vaultquake kube-hook`: the ready-made hooks for pods. Attach files start it.

use super::connect::runtime;
use super::node_hooks::host_hook;
use crate::exit::Exit;
use crate::frontend::{errln, outln};
use crate::options::KubeHookOptions;
use std::env::var;
use std::path::{Path, PathBuf};
use vaultquake_kubernetes::api::{KubeApi, KubeError};
use vaultquake_kubernetes::hook::{Order, Owner, run};
use vaultquake_kubernetes::pod_hosts_file::refresh;

pub fn hook(options: &KubeHookOptions) -> Exit {
    let runtime = match runtime() {
        Ok(runtime) => runtime,
        Err((exit, why)) => {
            errln!("{why}");
            return exit;
        }
    };
    match runtime.block_on(done(options)) {
        Ok(evidence) => {
            outln!("{evidence}");
            // Without the file, the output still has it.
            let _ = var("VQ_EVIDENCE").map(|file| std::fs::write(file, evidence));
            Exit::Pass
        }
        Err(error) => {
            errln!("{error}");
            if error.is_code(403) {
                errln!(
                    "the account of this run lacks the right. `vaultquake kube role SCENARIO` prints all that a scenario needs, for \
                     `kubectl apply -f -`"
                );
            }
            Exit::Trouble
        }
    }
}

async fn done(options: &KubeHookOptions) -> Result<String, KubeError> {
    let api = KubeApi::open(options.context.as_deref(), &options.namespace).await?;
    let (cluster_id, version) =
        (var("VQ_CLUSTER_ID").unwrap_or_default(), var("VQ_VERSION").unwrap_or_default());
    let owner = var("VAULTQUAKE_POD").ok().zip(var("VAULTQUAKE_POD_UID").ok());
    let owner = owner.map(|(pod, uid)| Owner { pod, uid });
    let order = Order {
        pod: &options.pod,
        cluster_id: &cluster_id,
        version: &version,
        image: options.image.as_deref(),
        nodes: &options.nodes,
        chaos_mesh: options.chaos_mesh,
        undo_after_s: var("VQ_UNDO_AFTER_S").ok().and_then(|seconds| seconds.parse().ok()),
        owner,
    };
    let addresses = var("VQ_ADDRESSES").ok().map(PathBuf::from);
    let folder = addresses.as_deref().and_then(Path::parent).unwrap_or(Path::new("."));
    let evidence = match options.hook.as_str() {
        "lose-host" | "heal-host" => host_hook(&api, options, &cluster_id, folder).await?,
        hook => run(&api, hook, &order).await?,
    };
    // The run may be dead, and then nobody else writes the new address of the pod.
    if let Some(file) = &addresses {
        refresh(&api, file).await?;
    }
    Ok(evidence)
}
