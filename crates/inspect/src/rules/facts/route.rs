//! How the requests of clients reach the nodes. One description fits the balancers of the clouds, a service
//! of Kubernetes and Traefik.

use std::ops::RangeInclusive;
use vaultquake_model::Span;

#[derive(Clone, Debug, PartialEq)]
pub enum Route {
    /// There is no balancer: clients know every node, and find the leader themselves.
    Direct,
    /// The servers announce their leader, as to the `-active` service of Kubernetes or to
    /// `active.vault.service.consul`.
    Leader,
    /// The user's own HAProxy or nginx, whose file runs in the drills.
    Program(BalancerProgram),
    /// A balancer that cannot run here. The drills run behind one that has the same health check.
    Balanced {
        /// A noun phrase, such as `an AWS network load balancer`.
        name: String,
        /// `None` if every node gets requests, whatever its state.
        check: Option<HealthCheck>,
    },
}

/// It selects the pods that have labelled themselves as active. One that hangs or is dead keeps its label.
#[derive(Clone, Debug, PartialEq)]
pub struct LeaderService {
    /// `None` if it also has the pods that are not ready.
    pub readiness: Option<HealthCheck>,
    /// Whether an ingress chooses a pod for each request.
    pub balances_requests: bool,
}

/// What decides when the pods of the servers enter and leave the endpoints of a service.
#[derive(Clone, Debug, PartialEq)]
pub struct Pods {
    /// The route that their services give. A statement can replace it as the route of the deployment.
    pub route: Option<Route>,
    /// From the start of a container until its first readiness probe.
    pub initial_delay: Span,
    /// From the deletion of a pod until its server is stopped.
    pub pre_stop: Span,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BalancerProgram {
    Haproxy,
    Nginx,
}

#[derive(Clone, Debug, PartialEq)]
pub struct HealthCheck {
    pub protocol: CheckProtocol,
    /// With its query. It is empty for TCP.
    pub path: String,
    /// The statuses with which a node passes.
    pub statuses: Vec<RangeInclusive<u16>>,
    pub interval: Span,
    pub timeout: Span,
    /// The number of failed checks in a row after which a node gets no more requests.
    pub unhealthy_after: u32,
    pub healthy_after: u32,
    /// Whether all nodes get requests while none passes.
    pub fails_open: bool,
    /// Whether the connections to a node stop carrying requests once it is dropped. They do behind a balancer
    /// of HTTP.
    pub closes_connections: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CheckProtocol {
    Tcp,
    Http,
    Https,
}

impl HealthCheck {
    /// The longest time until a node that hangs gets no more requests.
    pub fn drops_after(&self) -> Span {
        Span(self.interval.0.saturating_mul(self.unhealthy_after).saturating_add(self.timeout.0))
    }

    /// The longest time until a node that has begun to pass gets requests.
    pub fn returns_after(&self) -> Span {
        Span(self.interval.0.saturating_mul(self.healthy_after))
    }
}
