//! Tries from the runner pod's shell whether any server can be reached. That takes seconds, and copying the
//! program may take minutes.

use super::{Runner, SAYS_WITHIN};
use std::net::SocketAddr;

/// Its arguments are addresses with their ports. It prints a line only if every attempt failed to connect, so
/// not without BusyBox. A network plugin may need some seconds to learn of a new pod.
const SCRIPT: &str = r#"
for server; do (
    for attempt in 1 2 3; do
        output=$(busybox nc -w 1 $server 2>&1 </dev/null) && exit
        case $output in *Usage*) exit ;; '' | *connect* | *'timed out'*) sleep 1 ;; *) exit ;; esac
    done
    echo "$KUBERNETES_SERVICE_HOST $KUBERNETES_SERVICE_PORT"
) & done; wait"#;

/// The pod reaches none of the servers.
#[derive(Debug, PartialEq, Eq)]
pub struct CutOff {
    /// Where the pod expects it.
    pub api_server: Option<SocketAddr>,
}

fn script(servers: &[SocketAddr]) -> String {
    let arguments: String = servers.iter().map(|it| format!(" '{} {}'", it.ip(), it.port())).collect();
    format!("set --{arguments}{SCRIPT}")
}

fn read(printed: &str, servers: usize) -> Option<CutOff> {
    if printed.lines().count() != servers {
        return None;
    }
    let (host, port) = printed.lines().next()?.split_once(' ')?;
    Some(CutOff {
        api_server: host.parse().ok().zip(port.parse().ok()).map(|(ip, port)| SocketAddr::new(ip, port)),
    })
}

impl Runner {
    /// `None` if it reaches one of them, and if that cannot be found out.
    pub async fn is_cut_off_from(&self, servers: &[SocketAddr]) -> Option<CutOff> {
        let ran = self.shell(&script(servers), None, SAYS_WITHIN).await.ok()?;
        read(&String::from_utf8_lossy(&ran.stdout), servers.len())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `nc` stands for BusyBox, and gets the port as `$5`.
    fn with(nc: &str) -> Option<CutOff> {
        let servers = ["192.0.2.1:1", "192.0.2.2:2"].map(|it| it.parse().unwrap());
        let script = format!("sleep() {{ :; }}; busybox() {{ {nc}; }}; {}", script(&servers));
        let mut shell = std::process::Command::new("sh");
        shell
            .args(["-c", &script])
            .envs([("KUBERNETES_SERVICE_HOST", "192.0.2.9"), ("KUBERNETES_SERVICE_PORT", "443")]);
        read(&String::from_utf8_lossy(&shell.output().unwrap().stdout), servers.len())
    }

    #[test]
    fn only_a_pod_that_fails_to_connect_to_every_server_is_cut_off() {
        for failure in ["", "nc: timed out", "nc: cannot connect to remote host"] {
            let cut_off = CutOff { api_server: "192.0.2.9:443".parse().ok() };
            assert_eq!(with(&format!("echo {failure}; false")), Some(cut_off));
        }
        for nc in
            ["[ $5 = 2 ]", "[ $attempt = 3 ]", "echo busybox: not found; false", "echo Usage: connect; false"]
        {
            assert_eq!(with(nc), None, "{nc}");
        }
    }
}
