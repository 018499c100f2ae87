//! The weaknesses of a balancer's file.

use crate::balancer::{Behaviour, Check};
use crate::{Balancer, BalancerProgram, Event, Harm, Weakness};
use vaultquake_model::Span;

/// Twice the time that an election takes with the server's defaults.
const SLOW: Span = Span::from_secs(20);
const AVOIDS_LONG: Span = Span::from_secs(60);

pub(super) fn weaknesses(balancer: &Balancer, behaviour: &Behaviour, nodes: u8) -> Vec<Weakness> {
    let mut found = Vec::new();
    let mut add = |code, harm, line, event, what: String, advice: &str| {
        let places = vec![balancer.source.place(line)];
        found.push(Weakness { code, harm, what, places, advice: advice.to_owned(), shown_by: Some(event) });
    };
    let Behaviour { drops_after, returns_after, line, first_server_line, .. } = *behaviour;
    let (name, is_haproxy) = match balancer.program {
        BalancerProgram::Haproxy => ("HAProxy", true),
        BalancerProgram::Nginx => ("nginx", false),
    };
    if let Some(count) = behaviour.count().filter(|count| *count < usize::from(nodes)) {
        let what = format!(
            "{name} lists {count} of the {nodes} nodes, so it has no way to a leader among the others."
        );
        add(
            "balancer-lacks-nodes",
            Harm::Outage,
            first_server_line,
            Event::LeaderLost,
            what,
            "List every node.",
        );
    }
    if nodes == 1 || behaviour.count() == Some(1) {
        return found;
    }
    let unseen = match behaviour.check {
        Check::None if is_haproxy => Some(("balancer-without-check", "has a server without a health check")),
        Check::None => Some(("balancer-without-check", "does not try the next node after a status of 503")),
        Check::Tcp => Some(("balancer-checks-only-tcp", "only checks that a node accepts connections")),
        Check::PassesSealed => {
            Some(("balancer-passes-sealed", "has a health check that a sealed node passes"))
        }
        Check::DropsSealed => None,
    };
    if let Some((code, why)) = unseen {
        let what = format!("{name} {why}, so a sealed node keeps getting requests, which fail.");
        let advice = match is_haproxy {
            true => {
                "Check every server with `option httpchk GET /v1/sys/health`, and let no status of a sealed node pass."
            }
            false => {
                "Proxy HTTP with `proxy_next_upstream error timeout http_503`, or use a balancer with health checks."
            }
        };
        add(code, Harm::Outage, line, Event::NodeSealed, what, advice);
    }
    if is_haproxy && drops_after.max(returns_after) >= SLOW {
        let what = format!(
            "{name} needs up to {drops_after} to drop a dead node, and {returns_after} to take a new one."
        );
        let advice = "Check more often, such as with `inter 1s fall 2 rise 1`.";
        add("balancer-checks-slowly", Harm::Outage, first_server_line, Event::LeaderLost, what, advice);
    }
    if !is_haproxy && returns_after >= AVOIDS_LONG {
        let what = format!(
            "{name} avoids a node for {returns_after} after it failed, also when it is the last one."
        );
        add(
            "balancer-avoids-nodes-long",
            Harm::Outage,
            line,
            Event::AllRestart,
            what,
            "Set `fail_timeout=5s`.",
        );
    }
    found
}
