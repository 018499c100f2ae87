//! Writes the HAProxy that stands in for a balancer that cannot run here.

use crate::intake::{CheckProtocol, HealthCheck, Pods};
use vaultquake_input::client_path::{FIXED_CHECK_MARK, KubernetesService, ReadinessProbe, STAND_IN_MARK};
use vaultquake_model::Span;

/// It does not retry, as the balancers of the clouds do not. Its first checks come soon, so that a drill can
/// start.
const HEAD: &str = "
global
  max-spread-checks 10s
defaults
  balance roundrobin
  retries 0
  timeout connect 5s
  timeout client 30s
  timeout server 30s
";

/// Only the leader passes it, and a new one within a second.
pub fn following_the_leader(nodes: u8) -> String {
    format!(
        "{STAND_IN_MARK}{HEAD}listen nodes
  option httpchk GET /v1/sys/health
  server-template n {nodes} - check inter 500ms fall 1 rise 1
"
    )
}

/// It has no health check, because the run tells it the endpoints. `readiness` is `None` if the service also
/// has the pods that are not ready.
pub fn kubernetes_service(
    nodes: u8,
    pods: &Pods,
    selects_active: bool,
    readiness: Option<&HealthCheck>,
    balances_requests: bool,
) -> String {
    let readiness = readiness.map(|check| ReadinessProbe {
        path: (check.protocol != CheckProtocol::Tcp).then(|| uri(&check.path)),
        initial_delay: pods.initial_delay,
        period: check.interval,
        timeout: check.timeout,
        failures: check.unhealthy_after,
        successes: check.healthy_after,
    });
    let service = KubernetesService { selects_active, readiness, pre_stop: pods.pre_stop }.to_comment();
    let mode = if balances_requests { "http" } else { "tcp" };
    format!("{STAND_IN_MARK}\n{service}{HEAD}listen nodes\n  mode {mode}\n  server-template n {nodes} -\n")
}

/// Without a check, every node gets requests. The check has the protocol of the nodes, unless it `is_fixed`.
pub fn balancing(nodes: u8, check: Option<&HealthCheck>, is_fixed: bool) -> String {
    let servers = format!("  server-template n {nodes} -");
    let Some(check) = check else { return format!("{STAND_IN_MARK}{HEAD}listen nodes\n{servers}\n") };
    let mut text = format!("{STAND_IN_MARK}{HEAD}");
    if is_fixed {
        text += &format!("{FIXED_CHECK_MARK}\n");
        if check.protocol == CheckProtocol::Https {
            text += "  default-server check-ssl verify none\n";
        }
    }
    if check.fails_open {
        // A connection that was opened while no node passed must not stay with its node.
        if check.closes_connections {
            text += "  mode http\n";
        }
        text += &format!(
            "frontend clients
  use_backend all if {{ nbsrv(nodes) eq 0 }}
  default_backend nodes
backend all
{servers}
backend nodes
"
        );
    } else {
        text += "listen nodes\n";
    }
    if check.protocol != CheckProtocol::Tcp {
        text += &format!("  option httpchk GET {}\n", uri(&check.path));
        let ranges: Vec<_> =
            check.statuses.iter().map(|range| format!("{}-{}", range.start(), range.end())).collect();
        if !ranges.is_empty() {
            text += &format!("  http-check expect status {}\n", ranges.join(","));
        }
    }
    let [interval, timeout] =
        [check.interval, check.timeout].map(|time| time.0.as_millis().clamp(100, 86_400_000));
    let [fall, rise] = [check.unhealthy_after, check.healthy_after].map(|checks| checks.clamp(1, 10_000));
    let closing = if check.closes_connections { " on-marked-down shutdown-sessions" } else { "" };
    text + &format!(
        "  timeout connect {timeout}ms
  timeout check {timeout}ms
{servers} check inter {interval}ms fall {fall} rise {rise}{closing}
"
    )
}

/// The longest time that it needs to drop a node or to take one. HAProxy counts an interval from the end of a
/// check.
pub fn switch_time(check: &HealthCheck) -> Span {
    let round = check.interval.0.saturating_add(check.timeout.0);
    Span(round.saturating_mul(check.unhealthy_after)).max(check.returns_after())
}

/// One word, with only the parameters that `sys/health` knows. Another one may be a secret.
fn uri(given: &str) -> String {
    let (path, query) = given.split_once('?').unwrap_or((given, ""));
    let is_known = |pair: &&str| {
        let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
        name.ends_with("standbyok") || name.ends_with("code") && value.parse::<u16>().is_ok()
    };
    let query = query.split('&').filter(is_known).collect::<Vec<_>>().join("&");
    let escaped = |byte: u8| {
        let is_plain = byte.is_ascii_alphanumeric() || b"/?&=_-.".contains(&byte);
        if is_plain { char::from(byte).to_string() } else { format!("%{byte:02X}") }
    };
    format!("/{}?{query}", path.trim_start_matches('/')).trim_end_matches('?').bytes().map(escaped).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_adds_no_line_and_no_secret() {
        assert_eq!(uri("/a\n  server \"$X\" #"), "/a%0A%20%20server%20%22%24X%22%20%23");
        assert_eq!(
            uri("/h?standbyok&token=hunter2&code=hunter2&sealedcode=204"),
            "/h?standbyok&sealedcode=204"
        );
        assert_eq!(uri(""), "/");
    }
}
