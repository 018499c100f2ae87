//! What works at first and fails months later, because nothing tells the server to reopen its files.

use crate::kubecheck::check::finding::{Checked, Code, Fix};
use crate::kubecheck::check::process::mounts::{is_claimed, mounted};
use crate::kubecheck::check::server::Server;
use crate::kubecheck::resources::items;
use k8s_openapi::api::core::v1::Container;
use vaultquake_input::configcheck::options::may_reload_certificate;

/// The other containers that run beside the server.
fn sidecars<'s>(server: &Server<'s>) -> impl Iterator<Item = &'s Container> + use<'s> {
    let pod = server.pod_spec();
    let container_name = server.container_name();
    // Older versions of the API have no `restartPolicy`, which tells a sidecar from a container that ends.
    let lasting =
        items(&pod.init_containers).iter().filter(|it| serde_json::json!(it)["restartPolicy"] == "Always");
    pod.containers.iter().filter(move |it| it.name != container_name).chain(lasting)
}

/// Whether it has nothing but the audit volume, and a script of its own without a signal.
fn only_rotates(sidecar: &Container) -> bool {
    let script = [items(&sidecar.command), items(&sidecar.args)].concat().join(" ");
    matches!(items(&sidecar.volume_mounts), [mount] if mount.name.contains("audit"))
        && script.contains("sleep")
        && !["kill", "logrotate", ".sh"].iter().any(|word| script.contains(word))
}

pub fn certificates(server: &Server, checked: &mut Checked) {
    let may_signal = server.process.does_more
        || server.pod_spec().share_process_namespace == Some(true) && !sidecars(server).all(only_rotates);
    let stale = server.config.all("listener").filter(|it| it.is_on("tls_disable") == Some(false)).find_map(
        |listener| {
            let path = listener.get("tls_cert_file")?.text()?;
            let location = mounted(server, &path)?;
            let is_renewed = location
                .volume
                .is_some_and(|it| it.secret.is_some() || it.projected.is_some() || it.csi.is_some());
            let has_sub_path = location.mount.sub_path.is_some() || location.mount.sub_path_expr.is_some();
            let is_loaded = may_signal
                || listener
                    .settings()
                    .any(|it| may_reload_certificate(it.key, it.value, &server.parsed.release));
            if is_renewed && (has_sub_path || !is_loaded) {
                Some((path, has_sub_path, is_loaded))
            } else {
                None
            }
        },
    );
    let Some((path, has_sub_path, is_loaded)) = stale else { return };
    let causes = [
        (
            has_sub_path,
            "is mounted with subPath, which Kubernetes never updates",
            "mount the whole Secret as a folder in server.volumeMounts",
        ),
        (
            !is_loaded,
            "is read only at the start and on SIGHUP, which nothing in the pod sends",
            "send SIGHUP after each renewal, for example from one of server.extraContainers with \
             shareProcessNamespace",
        ),
    ];
    let (seen, advice): (Vec<_>, Vec<_>) =
        causes.into_iter().filter(|it| it.0).map(|it| (it.1, it.2)).unzip();
    checked
        .warn(
            Code::CertificateNotReloaded,
            server.set,
            "A renewed certificate is never served, so clients fail when the old one expires",
        )
        .reason(
            "a server keeps the certificate that it has loaded; `vaultquake run renewed-never-loaded` shows \
             the outage",
        )
        .seen(format!("{path} {}", seen.join(", and ")))
        .fix(Fix::by_hand(advice.join("; ")));
}

pub fn audit_volume(server: &Server, checked: &mut Checked) {
    let is_shared =
        |name: &str| sidecars(server).flat_map(|it| items(&it.volume_mounts)).any(|it| it.name == name);
    let has_size = |name: &str| {
        let mut volumes = items(&server.pod_spec().volumes).iter().filter(|it| it.name == name);
        is_claimed(server, name)
            || volumes.any(|it| it.persistent_volume_claim.is_some() || it.empty_dir.is_some())
    };
    let mut mounts = items(&server.container.volume_mounts).iter().filter(|it| it.name.contains("audit"));
    let Some(mount) = mounts.find(|it| has_size(&it.name) && !is_shared(&it.name)) else { return };
    if server.process.does_more {
        return checked
            .cannot_see(format!("whether the start command rotates the files in {}", mount.mount_path));
    }
    checked
        .warn(
            Code::AuditNotRotated,
            server.set,
            "The audit volume fills up, and then the server refuses requests",
        )
        .reason("a server never rotates its audit file, and serves nothing that it cannot log")
        .seen(format!("no other container mounts the volume {} at {}", mount.name, mount.mount_path))
        .fix(Fix::by_hand(
            "let one of server.extraContainers rotate the file and send SIGHUP, with shareProcessNamespace; \
             a device that logs to stdout needs neither",
        ));
}

/// The program in this image has the file capability, so the kernel refuses to start it without.
pub fn image_capability(server: &Server, checked: &mut Checked) {
    let image = server.image().split('@').next().unwrap_or_default();
    if image.ends_with("hashicorp/vault:2.0.1") && !server.may_lock_memory() {
        checked
            .error(
                Code::ImageNeedsCapability,
                server.set,
                "The server does not start: `operation not permitted`",
            )
            .reason(
                "the program in this image needs the capability IPC_LOCK, even with `disable_mlock` \
                 (hashicorp/vault#31977; read, not run)",
            )
            .seen(format!("the image is {image}, and the container does not add IPC_LOCK"))
            .fix(Fix::set("server.image.tag", "2.0.2"));
    }
}
