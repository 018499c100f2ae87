//! The rule `server-start-limit`.

use super::*;

pub const RULE: Rule = Rule {
    harm: Harm::LessReserve,
    on_upgrade: OnUpgrade::Unrelated,
    summary: "systemd gives up on a server whose KMS or storage is away.",
    explanation: "Such a server exits at once, and a few quick starts reach the limit of its unit.",
    example: "StartLimitIntervalSec=60\nStartLimitBurst=3",
    advice: "Set `StartLimitIntervalSec=0` under `[Unit]`, and `RestartSec=5` under `[Service]`.",
    checks: &[Check::One(check)],
};

/// About as long as a server runs before it exits because its seal or its storage is away.
const FAILED_START: Span = Span::from_secs(1);

fn check(context: &Context) -> Option<Finding> {
    if context.restarts() != Some(true) {
        return None;
    }
    let limit = context.details.server_start_limit.as_ref()?;
    let time = limit.value.gives_up_after(FAILED_START)?;
    let needed = match context.storage() {
        // A server waits for Consul.
        "raft" | "file" | "pebbledb" | "inmem" | "consul" | "" => {
            context.seal().filter(|seal| !matches!(*seal, SHAMIR | "static")).and(Some("KMS"))?
        }
        _ => "storage",
    };
    let what = format!(
        "A server that starts while its {needed} is away exits, and after about {time} systemd stops \
         starting it."
    );
    Some(context.report(what, &limit.location))
}
