//! Attached nodes that are upgraded by a hook.

use super::fixture::{Testbed, check, events, run_upgrading, runtime, scenario};
use libtest_mimic::Failed;
use std::collections::BTreeSet;
use std::os::unix::fs::symlink;
use vaultquake_client::Client;
use vaultquake_cluster::backend::attach::nodes_of;
use vaultquake_cluster::server::ServerBinary;
use vaultquake_model::{Event, FaultKind, HookName, Server, Span, Target};

pub fn by_their_hook(from: &ServerBinary, to: &ServerBinary) -> Result<(), Failed> {
    let directory = tempfile::tempdir()?;
    let program = directory.path().join("server");
    symlink(&from.path, &program)?;
    let mut testbed = Testbed::up(&program)?;
    let upgraded = || {
        let mut file = testbed.file.clone();
        for node in &mut file.nodes {
            let stop = &node.hooks[&HookName::Stop];
            // Every node starts once after this, so a single symbolic link is enough for all of them.
            let hook = format!("ln -sfn '{}' '{}' && {stop}", to.path.display(), program.display());
            node.hooks.insert(HookName::Upgrade, hook);
        }
        check(versions(&testbed)? == BTreeSet::from([from.version.clone()]), || {
            "it is not the old one".into()
        })?;
        let before = testbed.snapshot()?;
        // No pause before the restart: a server closes its port within milliseconds, but a leader's process
        // ends up to a second later.
        let mut scenario = scenario(FaultKind::Upgrade, 0);
        let step = &mut scenario.timeline[0];
        step.target = Target::Each;
        step.rest = Some(Span::from_secs(1));
        let folder = testbed.run_folder();
        let to_server = Server { product: to.product.to_string(), version: to.version.clone() };
        run_upgrading(&file, scenario, folder.clone(), Some(to_server))?;
        let seen = events(&folder);
        let count = |fits: fn(&Event) -> bool| seen.iter().filter(|event| fits(event)).count();
        let applied = count(|event| matches!(event, Event::FaultApplied { .. }));
        let healed = count(|event| matches!(event, Event::Healed { .. }));
        let lost = count(|event| matches!(event, Event::HarnessError { .. }));
        check((applied, healed, lost) == (3, 3, 0), || format!("{applied}, {healed}, {lost}: {seen:?}"))?;
        check(versions(&testbed)? == BTreeSet::from([to.version.clone()]), || {
            "it is not the new one".into()
        })?;
        testbed.is_whole()?;
        let after = testbed.snapshot()?;
        check(before == after, || format!("left: {:?}", after.symmetric_difference(&before)))
    };
    let result = upgraded();
    testbed.down();
    result
}

/// The versions that the nodes report.
fn versions(testbed: &Testbed) -> Result<BTreeSet<String>, Failed> {
    let nodes = nodes_of(&testbed.file)?;
    runtime().block_on(async {
        let mut versions = BTreeSet::new();
        for node in &nodes {
            let response = Client::new(&node.endpoint)?.get("sys/seal-status").await?;
            versions.extend(response.body["version"].as_str().map(str::to_owned));
        }
        Ok(versions)
    })
}
