//! Refuses requests that would change what the checkers account for. They know nothing of a `request`, and
//! would blame the server for what it did.

use vaultquake_model::{Blueprint, Engine, Load};

/// They are faults, or undo what other loads were given.
const DISTURBING: [&str; 12] = [
    "sys/seal",
    "sys/step-down",
    "sys/storage/",
    "sys/raw",
    "sys/rotate",
    "sys/rekey",
    "sys/remount",
    "sys/audit/",
    "sys/leases/revoke",
    "sys/revoke",
    "auth/token/revoke",
    "auth/token/tidy",
];

/// The message and the help for a request to `path`; `None` if it may be sent.
pub(super) fn conflict(
    path: &str,
    changes: bool,
    blueprint: &Blueprint,
    loads: &[Load],
) -> Option<(String, &'static str)> {
    let kv = blueprint.kv().map_or("", |(path, _)| path);
    let path = path.replace("{prefix}", "").replace("{mount}", kv);
    let mounts = blueprint.in_use().map(|mount| format!("sys/mounts/{}", mount.path));
    let mut in_use = mounts.chain([format!("sys/auth/{}", blueprint.approle.mount)]);
    let removes_a_mount = in_use.any(|mount| mount == path.trim_end_matches('/'));
    if changes && (removes_a_mount || DISTURBING.iter().any(|start| path.starts_with(start))) {
        let help = "use a fault or an action of the `timeline`, which the verdict takes into account";
        return Some(("this request would disturb the cluster or the other loads".to_owned(), help));
    }
    blueprint.in_use().find_map(|mount| {
        let below = path.strip_prefix(&mount.path)?.strip_prefix('/')?;
        let is_loaded = loads.iter().any(|load| load.workload.engine() == Some(mount.engine.name()));
        let is_below = |starts: &[&str]| starts.iter().any(|start| below.starts_with(start));
        let is_of_load = below.contains("{path}") || below.split('/').any(|part| part.starts_with("vq-"));
        let (what, help) = match mount.engine {
            Engine::Kv(_) if changes && (is_of_load || below == "config") => {
                ("secrets", "write to other names, such as `{mount}/data/tenants/{tenant}/app-{key}`")
            }
            Engine::Transit { .. } if changes && is_loaded && is_below(&["keys/", "restore"]) => {
                ("key", "use `transit.rotate`, or a mount of its own in `setup`")
            }
            Engine::Pki(_) if changes && is_loaded && !is_below(&["issue/", "sign/"]) => {
                ("certificates", "use `pki.revoke`, or a mount of its own in `setup`")
            }
            Engine::Database(_) if changes || is_below(&["creds/"]) => ("roles", "use `database.creds`"),
            _ => return None,
        };
        Some((format!("this request would change the {what} that the checkers account for"), help))
    })
}
