//! A real cluster behind proxies that respond like Enterprise: what is refused, and a leader kill without
//! autopilot.

use super::enterprise_proxy::{self, Mode, Shared};
use super::fixture::{ENDS_WITHIN, LEADER_KILL, Servers, UPGRADE};
use crate::harness::{events, find_runs, place, result};
use libtest_mimic::Failed;
use std::path::PathBuf;
use std::sync::Arc;
use vaultquake_model::Event;

pub fn is_understood(vault: PathBuf) -> Result<(), Failed> {
    let servers = Servers::with_raft(&place("enterprise"), &vault)?;
    let shared = Arc::new(Shared::default());
    let proxy = |url: &String| servers.runtime.block_on(enterprise_proxy::start(url.clone(), shared.clone()));
    servers.describe(&servers.urls.iter().map(proxy).collect::<Vec<_>>())?;
    for (mode, scenario, arguments, expected) in [
        (Mode::DrSecondary, LEADER_KILL, &[][..], "is a disaster recovery secondary"),
        (Mode::Zones, LEADER_KILL, &[], "1 non-voter that may be promoted"),
        (Mode::Enterprise, UPGRADE, &["--to", "vault@2.0.2"], "write --to vault@2.0.2+ent"),
        (Mode::Enterprise, UPGRADE, &["--to", "vault@2.0.2+ent"], "automated upgrade migration is on"),
        (Mode::Restricted, UPGRADE, &["--to", "vault@2.0.2+ent"], "not known whether automated upgrade"),
        (Mode::Restricted, LEADER_KILL, &[], "may not read sys/storage/raft/configuration"),
        (Mode::Old, UPGRADE, &["--to", "openbao@2.7.2"], "the nodes are vault and would become openbao"),
    ] {
        *shared.mode.lock().unwrap() = mode;
        servers.refuses(scenario, arguments, expected);
    }

    *shared.mode.lock().unwrap() = Mode::OnlyMembers;
    servers.run(LEADER_KILL, &[]).end(ENDS_WITHIN).expect_code(0);
    let folder = &find_runs(&servers.place)[0];
    let result = result(folder);
    assert_eq!(result.server.all()[0].version, "2.0.1+ent");
    assert!(
        result.overrides.iter().any(|line| line.contains("autopilot cannot be read")),
        "{:?}",
        result.overrides
    );
    assert!(!events(folder).iter().any(|event| matches!(event, Event::Health { status: 473, .. })));
    assert!(std::fs::read_to_string(folder.history())?.contains("\"status\":412"));
    Ok(())
}
