//! `vaultquake kube-hook`: the ready-made hooks for pods. Attach files start it.

use super::application_hook::applications;
use super::connect::runtime;
use super::node_hooks::host_hook;
use std::env::var;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use vaultquake_driver::error::CommandError;
use vaultquake_driver::exit::Exit;
use vaultquake_driver::frontend::{errln, outln};
use vaultquake_driver::options::KubeHookOptions;
use vaultquake_kubernetes::api::{KubeApi, KubeError};
use vaultquake_kubernetes::hook::{Order, Owner, image_of_upgrade, permit, run, servers_in, set_of};
use vaultquake_kubernetes::image_trial::{self, TrialFailure, Wanted};
use vaultquake_kubernetes::pod_hosts_file::refresh;
use vaultquake_model::HookName;

/// The rest of the hook's time is for the pod that ends.
const IMAGE_TRIED_WITHIN: Duration = Duration::from_secs(12);

pub fn hook(options: &KubeHookOptions) -> Exit {
    if options.hook == HookName::RunApplications.name() {
        return applications(options.context.as_deref(), &options.namespace, &options.pod);
    }
    let runtime = match runtime() {
        Ok(runtime) => runtime,
        Err(CommandError { exit, why: reason, .. }) => {
            errln!("{reason}");
            return exit;
        }
    };
    match runtime.block_on(done(options)) {
        Ok(evidence) => {
            outln!("{evidence}");
            // Without the file, the output still has it.
            if let Ok(file) = var("VQ_EVIDENCE") {
                let _ = std::fs::write(file, evidence);
            }
            Exit::Pass
        }
        Err(error) => {
            errln!("{error}");
            if error.is_code(403) {
                errln!(
                    "the account of this run lacks the right. `vaultquake kube role SCENARIO` prints all \
                     that a scenario needs, for `kubectl apply -f -`"
                );
            }
            Exit::Trouble
        }
    }
}

async fn done(options: &KubeHookOptions) -> Result<String, KubeError> {
    let api = KubeApi::open(options.context.as_deref(), &options.namespace).await?;
    let cluster_id = var("VQ_CLUSTER_ID").unwrap_or_default();
    let version = var("VQ_VERSION").unwrap_or_default();
    let owner = var("VAULTQUAKE_POD").ok().zip(var("VAULTQUAKE_POD_UID").ok());
    let owner = owner.map(|(pod, uid)| Owner { pod, uid });
    let order = Order {
        pod: &options.pod,
        cluster_id: &cluster_id,
        version: &version,
        image: options.image.as_deref(),
        nodes: &options.nodes,
        deletes_emptydir_data: options.delete_emptydir_data,
        chaos_mesh: options.chaos_mesh,
        undo_after_s: var("VQ_UNDO_AFTER_S").ok().and_then(|seconds| seconds.parse().ok()),
        spent: Duration::ZERO,
        owner,
    };
    let addresses = var("VQ_ADDRESSES").ok().map(PathBuf::from);
    let folder = addresses.as_deref().and_then(Path::parent).unwrap_or(Path::new("."));
    let evidence = match options.hook.as_str() {
        "lose-host" | "heal-host" => host_hook(&api, options, &cluster_id, folder).await?,
        // In a runner pod, the command outside has tried the image.
        "upgrade" if order.owner.is_none() => {
            let began = Instant::now();
            let remark = try_image(&api, &order).await?;
            run(&api, "upgrade", &Order { spent: began.elapsed(), ..order }).await? + &remark
        }
        hook => run(&api, hook, &order).await?,
    };
    // The run may be dead, and then nobody else writes the new address of the pod.
    if let Some(file) = &addresses {
        refresh(&api, file).await?;
    }
    Ok(evidence)
}

/// An attach file has no earlier moment to try the image of an upgrade. A hook cannot wait for a slow
/// registry, so only an image that is known to be wrong is refused. Returns the end of the evidence.
async fn try_image(api: &KubeApi, order: &Order<'_>) -> Result<String, KubeError> {
    permit(api, order.cluster_id).await?;
    let set = set_of(api, order.pod).await?;
    let servers = servers_in(&set)?;
    let image = image_of_upgrade(&servers, order.image, order.version)?;
    if servers.image() == image.to_string() {
        return Ok(String::new());
    }
    let wanted = Wanted { image: &image, product: None, version: order.version };
    match image_trial::run(api, &servers, &wanted, IMAGE_TRIED_WITHIN).await {
        Ok(_) => Ok(String::new()),
        Err(failure @ TrialFailure::NotTried(_)) => Ok(format!("; {failure}")),
        Err(failure) => {
            Err(KubeError::failed(&format!("the StatefulSet {} is not changed", servers.name()), failure))
        }
    }
}
