//! Where the data of a server that stores it itself really lies.

use crate::kubecheck::check::finding::{Checked, Code, Fix};
use crate::kubecheck::check::process::environment::is_hidden;
use crate::kubecheck::check::process::mounts::{Mounted, absolute, is_claimed, mounted};
use crate::kubecheck::check::server::Server;
use crate::kubecheck::installation::Product;
use crate::kubecheck::resources::items;
use vaultquake_input::configcheck::{Address, Stanza};

const SAVE_FIRST: &str = "servers that run lose their data with their pods, so back it up first";

pub fn location(server: &Server, checked: &mut Checked) {
    let Some(storage) = server
        .config
        .last("storage")
        .filter(|it| ["raft", "file", "pebbledb"].iter().any(|kind| it.is(kind)))
    else {
        return;
    };
    let by_variable =
        if storage.is("raft") { server.process.variable("RAFT_PATH").map(str::to_owned) } else { None };
    let Some(path) = by_variable.or_else(|| storage.get("path")?.text()).filter(|path| !is_hidden(path))
    else {
        return checked.cannot_see("where the store lies, because its path cannot be seen");
    };
    let path = absolute(server, &path).display().to_string();
    let seen = match mounted(server, &path) {
        None => format!("no volume is mounted at {path}, the path of the store"),
        Some(it) if !it.is_writable() => {
            format!("{path} is on the volume {}, which is read-only", it.mount.name)
        }
        Some(Mounted { volume: Some(volume), .. })
            if volume.empty_dir.is_some() || volume.ephemeral.is_some() =>
        {
            format!("{path} is on the volume {}, which ends with its pod", volume.name)
        }
        Some(location) => return on_lasting_volume(server, storage, &path, &location, checked),
    };
    checked
        .error(
            Code::NoVolume,
            server.set,
            "A server cannot keep its data: it does not start, or loses it with its pod",
        )
        .reason("it stores its data itself, and not on a volume that it can write and that outlives the pod")
        .seen(seen)
        .fix(give_volume(server, &path));
}

/// The charts use it whenever `ha` is on and `raft` is not, whatever `server.ha.raft.config` says.
pub fn default_consul(server: &Server, checked: &mut Checked) {
    let address = server
        .config
        .last("storage")
        .filter(|it| it.is("consul"))
        .and_then(|it| Address::from_setting(it.get("address")?));
    if address.is_some_and(|it| server.process.environment.get("HOST_IP") == Some(&it.host)) {
        let what = "whether every node has the agent of Consul that the storage needs; for Raft, set \
                    server.ha.raft.enabled before the first start";
        checked.cannot_see(what);
    }
}

fn give_volume(server: &Server, path: &str) -> Fix {
    let mounts = items(&server.container.volume_mounts);
    if let Some(store_mount) = mounts.iter().find(|it| absolute(server, &it.mount_path).starts_with(path)) {
        let advice = format!(
            "take the mount {} out of server.volumeMounts, and use server.dataStorage for {path}",
            store_mount.name
        );
        return Fix::by_hand(advice).advise(SAVE_FIRST);
    }
    let fix = Fix::set("server.dataStorage.mountPath", path);
    if is_claimed(server, "data") {
        return fix.advise(SAVE_FIRST);
    }
    let fix = fix.and_set("server.dataStorage.enabled", true).advise(SAVE_FIRST);
    let fix = fix.advise(
        "an installed StatefulSet takes no new volume, so delete it with --cascade=orphan before `helm \
         upgrade`",
    );
    if server.is_chart_ha() {
        fix.advise(
            "the chart claims the volume only with server.ha.raft.enabled, and then reads \
             server.ha.raft.config",
        )
    } else {
        fix
    }
}

fn retention(server: &Server, checked: &mut Checked) {
    let Some(policy) = &server.spec.persistent_volume_claim_retention_policy else { return };
    let cases = [
        ("whenDeleted", &policy.when_deleted, "An uninstall", "the StatefulSet"),
        ("whenScaled", &policy.when_scaled, "Scaling to zero", "each pod that is scaled away"),
    ];
    let deleting: Vec<_> =
        cases.iter().filter(|(_, action, ..)| action.as_deref() == Some("Delete")).collect();
    let Some((field, _, event, owner)) = deleting.first() else { return };
    let key = |field: &str| format!("server.persistentVolumeClaimRetentionPolicy.{field}");
    let fix = Fix::set(&key(field), "Retain");
    checked
        .warn(Code::VolumesDeleted, server.set, format!("{event} deletes the store"))
        .reason(format!("the claims of its volumes are deleted together with {owner}"))
        .seen(format!("persistentVolumeClaimRetentionPolicy has {field}: Delete"))
        .fix(deleting[1..].iter().fold(fix, |fix, (other, ..)| fix.and_set(&key(other), "Retain")));
}

fn on_lasting_volume(
    server: &Server,
    storage: &Stanza,
    path: &str,
    location: &Mounted,
    checked: &mut Checked,
) {
    let Some(volume) = location.volume else {
        retention(server, checked);
        let is_prepared = server.has_sidecars() || server.process.does_more;
        let is_below = absolute(server, &location.mount.mount_path).as_os_str() != path;
        if server.product == Product::Vault && storage.is("raft") && is_below && !is_prepared {
            let text = format!("for a new cluster, set `path` to {}", location.mount.mount_path);
            checked
                .error(
                    Code::StoreFolderMissing,
                    server.holder_of(storage.at.path),
                    "A server with a new volume does not start",
                )
                .reason("Vault does not make the folder of its store")
                .seen(format!("the store is at {path}, and the volume at {}", location.mount.mount_path))
                .fix(server.edit_at(storage.at, text).advise(
                    "with data, keep the path, and make the folder in one of server.extraInitContainers",
                ));
        }
        return;
    };
    let fix = Fix::by_hand(format!(
        "give each pod its own volume with server.dataStorage, in place of {}",
        volume.name
    ));
    if volume.host_path.is_some() {
        checked
            .warn(
                Code::VolumeCannotFollow,
                server.set,
                "A pod that starts on another node does not find its data",
            )
            .reason("its store is a folder of the node")
            .seen(format!("{path} is on the hostPath volume {}", volume.name))
            .fix(fix.advise(SAVE_FIRST));
    } else if volume.persistent_volume_claim.is_none() && volume.nfs.is_none() {
        checked.cannot_see(format!("whether the volume {} outlives its pod", volume.name));
    } else if server.replicas() > 1
        && location.mount.sub_path_expr.is_none()
        && !path.contains(&server.pod_names()[0])
    {
        checked
            .error(Code::SharedVolume, server.set, "All servers use the same store")
            .reason(
                "each needs its own: Raft locks its files against a second server, and other storage is \
                 corrupted by one",
            )
            .seen(format!("{path} is on the volume {}, which is the same for every pod", volume.name))
            .fix(fix.advise(SAVE_FIRST));
    }
}
