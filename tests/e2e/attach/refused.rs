//! What the safety guard prevents.

use super::fixture::{Testbed, check, events, run, runtime, scenario};
use libtest_mimic::Failed;
use vaultquake_cluster::backend::attach::AttachCluster;
use vaultquake_cluster::backend::{Ability, Cluster, Signal};
use vaultquake_model::{AttachFile, FaultKind};
use vaultquake_run::cleanup::{CleanError, clean_cluster};
use vaultquake_run::runner::RunError;

const ABILITIES: [Ability; 6] =
    [Ability::Kill, Ability::Stop, Ability::Pause, Ability::Start, Ability::Unseal, Ability::Operate];

/// The guard grants no ability and runs no hook, even if called directly, and nothing changes.
fn nothing_destructive(testbed: &Testbed, file: &AttachFile, word: &str) -> Result<(), Failed> {
    let folder = testbed.run_folder();
    let node = file.nodes[0].id.clone();
    runtime().block_on(async {
        let cluster = AttachCluster::attach(file, &folder.private(), folder.root(), None).await?;
        for ability in ABILITIES {
            let reason = cluster.lacks(ability).ok_or(format!("{ability:?} is granted"))?;
            check(reason.contains(word), || format!("{ability:?}: {reason}"))?;
        }
        for signal in [Signal::Kill, Signal::Stop, Signal::Pause] {
            let error = cluster.signal(&node, signal).await.expect_err("refused").to_string();
            check(error.contains(word), || format!("{signal:?}: {error}"))?;
        }
        let sealed = cluster.before_seal(&node).await.is_ok();
        check(!sealed, || "a seal was allowed".into())
    })?;
    check(!folder.private().join(vaultquake_cluster::backend::attach::HOOK_LOGS).exists(), || {
        "a hook was run".into()
    })?;
    match runtime().block_on(clean_cluster(file)) {
        Err(CleanError::Refused(reason)) => check(reason.contains(word), || reason.clone()),
        other => Err(format!("the cluster was cleaned: {other:?}").into()),
    }
}

pub fn without_disposable(testbed: &Testbed) -> Result<(), Failed> {
    let before = testbed.snapshot()?;
    let file = AttachFile { disposable: None, ..testbed.file.clone() };
    let id = testbed.file.disposable.clone().unwrap();
    nothing_destructive(testbed, &file, &format!("write `disposable: {id}`"))?;
    let folder = testbed.run_folder();
    match run(&file, scenario(FaultKind::Kill, 1), folder.clone()) {
        Err(RunError::Unsupported { backend: "attach", .. }) => {}
        other => return Err(format!("the run was not refused: {:?}", other.err()).into()),
    }
    check(before == testbed.snapshot()?, || "a refused run changed the cluster".into())?;
    // A load without a fault is allowed, and leaves nothing behind.
    let mut harmless = scenario(FaultKind::Kill, 1);
    harmless.timeline.clear();
    let folder = testbed.run_folder();
    run(&file, harmless, folder.clone())?;
    check(events(&folder).len() > 10, || "the run without a fault did nothing".into())?;
    let after = testbed.snapshot()?;
    check(before == after, || format!("left: {:?}", after.symmetric_difference(&before)))
}

pub fn with_another_id(testbed: &Testbed) -> Result<(), Failed> {
    let before = testbed.snapshot()?;
    let right = testbed.file.disposable.clone().unwrap();
    // A difference in upper and lower case is enough.
    for wrong in ["00000000-0000-0000-0000-000000000000".to_owned(), right.to_uppercase()] {
        let file = AttachFile { disposable: Some(wrong.clone()), ..testbed.file.clone() };
        nothing_destructive(testbed, &file, &format!("write `disposable: {right}`"))?;
        let mut harmless = scenario(FaultKind::Kill, 1);
        harmless.timeline.clear();
        match run(&file, harmless, testbed.run_folder()) {
            Err(RunError::SetUp(reason)) if reason.contains(&wrong) && reason.contains(&right) => {}
            other => return Err(format!("not refused as it should be: {:?}", other.err()).into()),
        }
    }
    let after = testbed.snapshot()?;
    check(before == after, || format!("left: {:?}", after.symmetric_difference(&before)))
}
