//! What an operator does about the load balancer while a node is down.

use super::allowed_targets;
use super::descriptor::{Descriptor, Effect, End};
use crate::Span;
use crate::names::names;
use serde::{Deserialize, Serialize};

pub static DRAIN_BALANCER: Descriptor = Descriptor {
    name: "drain-balancer",
    description: "\
        Takes the node out of the scenario's HAProxy, and closes its connections there. Other faults may \
        begin and end meanwhile. Healed after `heal_after`, by default 15s. Beside `balancers`, `drain` \
        means this.",
    example: "drain-balancer: follower",
    done: "taken out of the balancer",
    targets: &allowed_targets::ONE_NODE,
    effect: Effect::Unnoticed,
    end: End::Itself(Span::from_secs(15)),
    breaks: &[],
    options: &[],
};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum BalancerHandling {
    Ignore,
    /// The node stays down until the health check has taken it out.
    Wait,
    /// The node is taken out before it stops, and put back once it serves.
    Drain,
    /// The leader is restarted in each possible way before the load, and the shortest outage decides.
    Cheapest,
}

impl BalancerHandling {
    names!(Ignore = "ignore", Wait = "wait", Drain = "drain", Cheapest = "cheapest");
}

/// The commands of HAProxy's runtime API that drain a server. Servers are written `backend/server`.
#[derive(Clone)]
pub struct DrainCommands {
    pub server: String,
    /// A standby that is forced up meanwhile, because the health check admits no other node. It forwards to
    /// the leader.
    pub substitute: Option<String>,
}

impl DrainCommands {
    /// Between `take_out` and `close_connections`, for the requests that are under way.
    pub const GRACE: Span = Span::from_secs(1);

    pub fn take_out(&self) -> String {
        let forced = self
            .substitute
            .iter()
            .map(|other| format!("disable health {other}; set server {other} health up; "));
        format!("{}set server {} state maint", forced.collect::<String>(), self.server)
    }

    pub fn close_connections(&self) -> String {
        format!("shutdown sessions server {}", self.server)
    }

    pub fn put_back(&self) -> String {
        let released = self.substitute.iter().map(|other| format!("; enable health {other}"));
        format!("set server {} state ready{}", self.server, released.collect::<String>())
    }
}
