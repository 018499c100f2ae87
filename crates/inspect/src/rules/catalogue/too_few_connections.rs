//! The rule `too-few-connections`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::Outage,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "The servers may open more connections than PostgreSQL allows.",
    explanation: "Each server opens up to `max_parallel`, which is 128 by default.",
    example: "max_connections = 100",
    advice: "Lower the storage's `max_parallel`, or raise `max_connections`, which takes a restart of \
             PostgreSQL.",
    checks: &[Check::One(check)],
};

const MAX_PARALLEL: u32 = 128;

fn check(context: &Context) -> Option<Finding> {
    let limit = context.read(&context.details.database).max_connections.as_ref()?;
    if context.storage() != "postgresql" {
        return None;
    }
    let each = context.options().max_parallel.unwrap_or(MAX_PARALLEL);
    // Standbys hold few connections, so it takes a failover to need those of two servers.
    let (harm, wanted) = if limit.value < each {
        (Harm::Outage, each)
    } else {
        (Harm::LessReserve, each.saturating_mul(context.nodes().into()))
    };
    let what = format!(
        "The servers may open {wanted} connections, more than PostgreSQL allows, and requests beyond that \
         fail."
    );
    if limit.value < wanted { Some(context.report(what, &limit.location).with_harm(harm)) } else { None }
}
