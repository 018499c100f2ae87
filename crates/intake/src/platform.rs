//! The settings of machines, disks and engines that are a risk by themselves, whichever tool makes them.

use crate::terraform::Value;
use crate::{Code, Finding, Harm, Place};
use vaultquake_model::fits_glob;

pub struct Hazard {
    code: Code,
    harm: Harm,
    /// Patterns for `key=value`, in lower case.
    settings: &'static str,
    what: &'static str,
    advice: &'static str,
}

const MOVE_STORE: &str = "Move the store to a persistent SSD, one node at a time and after a snapshot.";

pub const MACHINES: [Hazard; 2] = [
    Hazard {
        code: Code::PreemptibleMachines,
        harm: Harm::Outage,
        settings: "*type=spot *priority=spot *lifecycle=spot *provisioning*=spot *preemptible=true \
                   *spot=true spot_price=*",
        what: "The servers run on spot machines, which the cloud can take back all at once.",
        advice: "Move the servers to regular machines, one at a time.",
    },
    Hazard {
        code: Code::BurstableMachines,
        harm: Harm::LessReserve,
        settings: "*type=t2.* *type=t3.* *type=t3a.* *type=t4g.* *type=e2-micro *type=e2-small \
                   *type=e2-medium *type=f1-micro *type=g1-small *=standard_b*",
        what: "The servers run on burstable machines, whose processors can be throttled under a lasting \
               load.",
        advice: "Move the servers to machines with whole processors, one at a time.",
    },
];

/// They matter only for a store on the server's own disk.
pub const DISKS: [Hazard; 4] = [
    Hazard {
        code: Code::UnsuitableDisk,
        harm: Harm::LosesData,
        settings: "disk_type=local-ssd",
        what: "The store is on a local SSD, which is emptied when its machine stops.",
        advice: MOVE_STORE,
    },
    Hazard {
        code: Code::UnsuitableDisk,
        harm: Harm::LessReserve,
        settings: "*type=pd-standard *type=st1 *type=sc1 volume_type=standard *=standard_lrs",
        what: "The store is on a spinning disk. Raft waits for it at each write, and a stall can cost the \
               leader.",
        advice: MOVE_STORE,
    },
    Hazard {
        code: Code::UnsuitableDisk,
        harm: Harm::LessReserve,
        settings: "provisioner=*nfs* provisioner=efs.* provisioner=file* provisioner=smb.*",
        what: "The store is on a network file system, which is slow for Raft and can fail for all nodes at \
               once.",
        advice: MOVE_STORE,
    },
    Hazard {
        code: Code::VolumeCannotFollow,
        harm: Harm::LessReserve,
        settings: "provisioner=*local-path provisioner=*no-provisioner provisioner=*hostpath*",
        what: "The store is on the disk of one machine, so its pod cannot move, and it is lost with that \
               machine.",
        advice: MOVE_STORE,
    },
];

pub const ENGINES: [Hazard; 4] = [
    Hazard {
        code: Code::SecretsExpire,
        harm: Harm::LessReserve,
        settings: "delete_version_after=*",
        what: "`delete_version_after` also deletes the newest version, so a secret that nobody rewrites \
               disappears.",
        advice: "Unless that is meant, set it to 0, and write each secret again.",
    },
    Hazard {
        code: Code::SecretsUnrecoverable,
        harm: Harm::LessReserve,
        settings: "max_versions=1",
        what: "Only one version of each secret is kept, so an overwrite cannot be undone.",
        advice: "Raise `max_versions`.",
    },
    Hazard {
        code: Code::SecretsUnrecoverable,
        harm: Harm::LessReserve,
        settings: "deletion_allowed=true",
        what: "One request can delete this key, and nothing that it has encrypted can be read after that.",
        advice: "Set `deletion_allowed` to false.",
    },
    Hazard {
        code: Code::LeasesGrow,
        harm: Harm::LessReserve,
        settings: "generate_lease=true",
        what: "Each certificate of this role leaves a lease, and each new leader has to load them all.",
        advice: "Turn `generate_lease` off, unless certificates are revoked through their leases.",
    },
];

/// The finding of the hazard that a setting is.
pub fn finding(hazards: &[Hazard], key: &str, value: &str, place: &Place) -> Option<Finding> {
    if matches!(value, "" | "0" | "0s" | "0h") {
        return None;
    }
    let setting = format!("{key}={value}").to_lowercase();
    let hazard =
        hazards.iter().find(|own| own.settings.split_whitespace().any(|own| fits_glob(own, &setting)))?;
    Some(Finding::of_harm(hazard.code, hazard.harm, hazard.what).at([place.clone()]).advising(hazard.advice))
}

pub fn unpinned_version(place: &Place) -> Finding {
    let what =
        "The version is not pinned, so a new node can start with a newer one than the others, unplanned.";
    Finding::of_harm(Code::VersionNotPinned, Harm::LessReserve, what)
        .at([place.clone()])
        .advising("Pin the newest version that a node runs now, because a downgrade is not supported.")
}

/// One entry for each of the arguments that is set.
pub fn of_arguments(kinds: &[Hazard], arguments: &Value, paths: &str) -> Vec<Option<Finding>> {
    let judge = |path: &str, value: Value| {
        let text = value.text().filter(|_| value.any_doubt().is_none())?;
        finding(kinds, path.rsplit('.').next()?, &text, value.place.as_deref()?)
    };
    paths
        .split_whitespace()
        .flat_map(|path| arguments.all(path).into_iter().map(move |own| judge(path, own)))
        .collect()
}
