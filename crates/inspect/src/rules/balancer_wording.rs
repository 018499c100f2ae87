//! The advice for a balancer, in that balancer's terms.

use crate::rules::BalancerProgram;
use crate::rules::details::{Balancer, BalancerKind};

pub(super) struct Wording {
    /// As it begins a sentence.
    pub name: String,
    /// Follows the name, if every node gets requests.
    pub unchecked: &'static str,
    /// How to leave sealed nodes.
    pub check: &'static str,
    /// How to notice a change sooner, without dropping a leader that is only slow.
    pub quicker: &'static str,
    pub with_tls: &'static str,
    pub without_tls: &'static str,
}

impl Wording {
    pub fn of(balancer: &Balancer) -> Self {
        match &balancer.kind {
            BalancerKind::Program(program) => Self::of_program(*program),
            BalancerKind::Other(name) => Self::of_other(name),
        }
    }

    fn of_program(program: BalancerProgram) -> Self {
        match program {
            BalancerProgram::Haproxy => Self {
                name: "HAProxy".to_owned(),
                unchecked: "has a server without a health check",
                check: "Check every server with `option httpchk GET /v1/sys/health` and `http-check expect \
                        status 200`, and with `check-ssl` if the listener has TLS.",
                quicker: "Use `inter 5s fastinter 1s downinter 1s fall 2 rise 1`. Do not shorten `inter` \
                          further: it is also a timeout, which a slow leader would miss.",
                with_tls: "Add `check-ssl` to each server, with `ca-file` or `verify none`.",
                without_tls: "Remove `ssl` and `check-ssl` from the servers, or give the listener TLS.",
            },
            BalancerProgram::Nginx => Self {
                name: "nginx".to_owned(),
                unchecked: "does not try the next node after a status of 503",
                check: "Use a balancer with health checks. `http_503` in `proxy_next_upstream` helps GET \
                        and PUT, but not POST. Do not add `timeout` or `non_idempotent` there, which repeat \
                        writes.",
                quicker: "Set `fail_timeout=5s`.",
                ..Self::general()
            },
        }
    }

    /// `name` is a noun phrase, such as `an AWS network load balancer`.
    fn of_other(name: &str) -> Self {
        let lower = name.to_lowercase();
        let is = |word| lower.contains(word);
        let general = Self { name: subject(name), ..Self::general() };
        if is("aws") {
            Self {
                check: "In `health_check`, ask for `/v1/sys/health?standbyok=true&perfstandbyok=true` with \
                        the listener's protocol, and accept only 200. First give a scaling group \
                        `health_check_type = \"EC2\"`, or it replaces every sealed node.",
                quicker: "In `health_check`, set `interval = 10`, `timeout = 5` and both thresholds to 2. \
                          First give a scaling group `health_check_type = \"EC2\"`, or it replaces a node \
                          that restarts.",
                ..general
            }
        } else if is("azure") {
            Self {
                check: "Let the probe ask for `/v1/sys/health?standbyok=true&perfstandbyok=true` with the \
                        listener's protocol. A scale set must not repair instances by that probe, or it \
                        replaces every sealed node.",
                quicker: "Give the probe an interval of 5 s and a threshold of 2, unless a scale set repairs \
                          instances by it.",
                ..general
            }
        } else if is("google") {
            Self {
                check: "Set `request_path = \"/v1/sys/health?standbyok=true&perfstandbyok=true\"` in a check \
                        with the listener's protocol. Give `auto_healing_policies` another check, or they \
                        replace every sealed node.",
                quicker: "Set `check_interval_sec = 5`, `timeout_sec = 5` and both thresholds to 2, in a \
                          check that `auto_healing_policies` do not use.",
                ..general
            }
        } else if is("traefik") {
            Self {
                check: "Give the service a `healthCheck` with the listener's `scheme` and the `path` \
                        `/v1/sys/health?standbyok=true&perfstandbyok=true`.",
                quicker: "In `healthCheck`, set `interval: 6s` and `timeout: 5s`.",
                ..general
            }
        } else if is("kubernetes") || is("openshift") {
            Self {
                check: "Send clients to the service that selects the leader. Or give the pods a readiness \
                        probe that sealed ones fail, and the clients' service `publishNotReadyAddresses: \
                        false`.",
                quicker: "In the readiness probe, set `periodSeconds: 5`, `timeoutSeconds: 3`, \
                          `failureThreshold: 2` and `successThreshold: 1`. Leave the liveness probe as it \
                          is.",
                ..general
            }
        } else {
            general
        }
    }

    fn general() -> Self {
        Self {
            name: String::new(),
            unchecked: "sends requests to every node, whatever its state",
            check: "Check `/v1/sys/health?standbyok=true&perfstandbyok=true` with the listener's protocol, \
                    and accept only 200. Nothing may replace or restart nodes by that check.",
            quicker: "Check every 5 s with a timeout of 5 s, and drop a node after 2 failures. Nothing may \
                      replace or restart nodes by that check.",
            with_tls: "Set the protocol of the health check to HTTPS.",
            without_tls: "Set the protocol of the health check to HTTP, or give the listener TLS.",
        }
    }
}

fn subject(name: &str) -> String {
    if let Some(("a" | "an", rest)) = name.split_once(' ') {
        return format!("The {rest}");
    }
    let mut letters = name.chars();
    letters.next().into_iter().flat_map(char::to_uppercase).chain(letters).collect()
}
