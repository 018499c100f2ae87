//! `vaultquake kube-hook`: the ready-made hooks for pods. Attach files start it.

use super::application_hook::applications;
use super::connect::runtime;
use super::fault_preflight::TRIED_IMAGE;
use super::node_hooks::host_hook;
use crate::api::{KubeApi, KubeError};
use crate::hook::{Order, Owner, image_of_upgrade, permit, run, servers_in, set_of};
use crate::image_trial::{self, TrialFailure, Wanted};
use crate::pod_hosts_file::refresh;
use std::env::var;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use vaultquake_core::error::CommandError;
use vaultquake_core::exit::Exit;
use vaultquake_core::frontend::{errln, outln};
use vaultquake_core::options::KubeHookOptions;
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
            try_image(&api, &order, folder).await?;
            run(&api, "upgrade", &Order { spent: began.elapsed(), ..order }).await?
        }
        hook => run(&api, hook, &order).await?,
    };
    // The run may be dead, and then nobody else writes the new address of the pod.
    if let Some(file) = &addresses {
        refresh(&api, file).await?;
    }
    Ok(evidence)
}

/// An attach file has no earlier moment to try the image of an upgrade. The change is for good, so an image
/// that could not be tried is refused too.
async fn try_image(api: &KubeApi, order: &Order<'_>, folder: &Path) -> Result<(), KubeError> {
    permit(api, order.cluster_id).await?;
    let set = set_of(api, order.pod).await?;
    let servers = servers_in(&set)?;
    let image = image_of_upgrade(&servers, order.image, order.version)?;
    let was_tried = std::fs::read_to_string(folder.join(TRIED_IMAGE)).is_ok_and(|it| it == image.to_string());
    if was_tried || servers.image() == image.to_string() {
        return Ok(());
    }
    let wanted = Wanted { image: &image, product: None, version: order.version };
    let Err(failure) = image_trial::run(api, &servers, &wanted, IMAGE_TRIED_WITHIN).await else {
        return Ok(());
    };
    let way_out = match failure {
        TrialFailure::NotTried(_) => {
            "; use `--backend kubernetes`, which waits longer for the image, or put it into the chart's values \
             first if you know that it is right"
        }
        TrialFailure::Unfit(_) | TrialFailure::Interrupted => "",
    };
    let unchanged = format!("the StatefulSet {} is not changed", servers.name());
    Err(KubeError::failed(&unchanged, format!("{failure}{way_out}")))
}
