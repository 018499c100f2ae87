//! Whether containers share this process's files, users and network. If not, a run needs a runner container.

use super::address::Address;
use super::runner_context::RunnerContext;
use bollard::models::SystemInfo;
use std::fs;
use std::os::unix::fs::MetadataExt;
use tokio::net::UnixStream;
use vaultquake_model::bail;
use vaultquake_model::error::Result;

const OVERRIDE: &str = "VAULTQUAKE_DOCKER_RUNNER";

/// Why a run needs a runner container. `None` if it needs none.
pub(super) async fn reason_for_runner(address: &Address, info: &SystemInfo) -> Result<Option<&'static str>> {
    Ok(match &*std::env::var(OVERRIDE).unwrap_or_default() {
        _ if RunnerContext::current().is_some() => None,
        "never" => None,
        "always" => Some("VAULTQUAKE_DOCKER_RUNNER says so"),
        "" if has_option(info, "rootless") => Some("the engine is rootless"),
        "" if has_option(info, "userns") => Some("the engine maps users"),
        "" => match address {
            Address::Tcp(_) => Some("the engine is reached over TCP"),
            Address::Socket(path) => {
                let peer = UnixStream::connect(path).await.ok().and_then(|it| it.peer_cred().ok()?.pid());
                // A forwarded socket ends in a process of this machine.
                let own_name = fs::read_to_string("/proc/sys/kernel/hostname").unwrap_or_default();
                let is_here = info.name.as_deref() == Some(own_name.trim())
                    && peer.is_some_and(|pid| network_and_root(&pid.to_string()) == network_and_root("self"));
                if is_here { None } else { Some("the engine has a network or files of its own") }
            }
        },
        _ => bail!("{OVERRIDE} must be `always` or `never`"),
    })
}

pub(super) fn has_option(info: &SystemInfo, name: &str) -> bool {
    let mut parts = info.security_options.iter().flatten().flat_map(|option| option.split(','));
    parts.any(|part| part.strip_prefix("name=") == Some(name))
}

/// Identifies the network and the root folder of a process by files that every user may read, unlike those in
/// `ns/`.
fn network_and_root(pid: &str) -> Option<(u64, String)> {
    let mounts = fs::read_to_string(format!("/proc/{pid}/mountinfo")).ok()?;
    let root = mounts
        .lines()
        .map(|line| line.split(' ').collect::<Vec<_>>())
        .rfind(|fields| fields.get(4) == Some(&"/"))?;
    Some((fs::metadata(format!("/proc/{pid}/net/dev")).ok()?.ino(), root[2..4].concat()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn only_a_plain_engine_of_this_machine_is_local() {
        let folder = tempfile::tempdir().unwrap();
        let _listener = tokio::net::UnixListener::bind(folder.path().join("s")).unwrap();
        let here = fs::read_to_string("/proc/sys/kernel/hostname").unwrap();
        for (name, option, is_apart) in [
            (here.trim(), "name=seccomp,profile=default", false),
            (here.trim(), "name=rootless", true),
            (here.trim(), "name=userns", true),
            ("docker-desktop", "", true),
        ] {
            let info = SystemInfo {
                name: Some(name.into()),
                security_options: Some(vec![option.into()]),
                ..SystemInfo::default()
            };
            let reason = reason_for_runner(&Address::Socket(folder.path().join("s")), &info).await.unwrap();
            assert_eq!(reason.is_some(), is_apart, "{name} {option}");
        }
    }
}
