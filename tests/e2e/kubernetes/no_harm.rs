//! Drains and upgrades that must be refused before anything changes, and a drain with no more than the
//! printed rights.

use super::fixture::{Layout, Testbed};
use super::scenario;
use crate::harness::{Ended, RUN_WITHIN, Running, find_runs, place, result};

const DRAIN: &str = "{ at: 0s, drain: leader, heal_after: 10s }";
const IMAGE: &str = "k get statefulset openbao --output 'jsonpath={.spec.template.spec.containers[0].image}'";

fn node_of(testbed: &Testbed, is_active: bool) -> String {
    testbed.shell(&format!(
        "k get pods --selector openbao-active={is_active} --output 'jsonpath={{.items[0].spec.nodeName}}'"
    ))
}

/// Runs what must end as a wrong command line, with these words, and leave the servers and the nodes as they
/// are.
fn expect_refusal(testbed: &Testbed, timeline: &str, options: &[&str], words: &[&str]) -> Ended {
    let state = "k get statefulsets,pods,nodes --output \
                 custom-columns=:.metadata.uid,:.metadata.generation,:.metadata.deletionTimestamp,:.spec.\
                 unschedulable";
    let directory = place("refused");
    let before = testbed.shell(state);
    let mut command = testbed.run(&scenario(&directory, timeline), &directory.join("out"));
    let ended = Running::start(&directory, command.args(options)).end(RUN_WITHIN);
    ended.expect_code(64);
    ended.expect_stderr(words);
    assert_eq!(testbed.shell(state), before);
    ended
}

pub fn refused_drains(testbed: &mut Testbed) {
    testbed.install(Layout::Chart);
    let before = testbed.before();
    let leader = node_of(testbed, true);
    let follower = node_of(testbed, false);
    expect_refusal(testbed, DRAIN, &["--drain", &follower], &[&format!("add --drain {leader}")]);
    expect_refusal(testbed, DRAIN, &["--drain", "node-0"], &["no such node"]);
    let spec =
        format!(r#"{{"spec":{{"nodeName":"{leader}","volumes":[{{"name":"notes","emptyDir":{{}}}}]}}}}"#);
    testbed.shell(&format!("k run bare --image localhost/pause:1 --overrides '{spec}'"));
    expect_refusal(
        testbed,
        DRAIN,
        &["--drain", &leader],
        &["replace these pods: openbao/bare", "volumes: openbao/bare"],
    );
    let options = ["--drain", &leader, "--delete-emptydir-data"];
    assert!(!expect_refusal(testbed, DRAIN, &options, &["openbao/bare"]).stderr.contains("emptyDir"));
    testbed.shell("k delete pod bare --now");
    testbed.wait_until_as(&before);
}

pub fn refused_images(testbed: &mut Testbed) {
    testbed.install(Layout::Chart);
    let before = testbed.before();
    let present = testbed.shell(IMAGE);
    for (image, reason) in [
        (None, "ErrImagePull"),
        (Some("localhost/openbao:9.9.9+ent"), "cannot contain `+`"),
        (Some("localhost/pause:1"), "executable file not found"),
        (Some(present.as_str()), "not OpenBao 9.9.9"),
    ] {
        let mut options = vec!["--to", "openbao@9.9.9"];
        options.extend(image.into_iter().flat_map(|image| ["--to-image", image]));
        expect_refusal(testbed, "{ at: 0s, upgrade: each }", &options, &["is not changed", reason]);
    }
    testbed.wait_until_as(&before);
}

pub fn drain_by_an_operator(testbed: &mut Testbed) {
    testbed.install(Layout::Chart);
    let before = testbed.before();
    let node = node_of(testbed, true);
    let directory = place("operator");
    let scenario = scenario(&directory, DRAIN);
    let kubeconfig = directory.join("kubeconfig");
    let roles = format!(
        "vaultquake kube role '{}' --context vaultquake-test --namespace openbao --runners 2 --drain {node}",
        scenario.display()
    );
    testbed.shell(&format!(
        "{roles} | k apply --filename -
         k create serviceaccount operator
         k create rolebinding operator --role vaultquake-operator --serviceaccount openbao:operator
         k create clusterrolebinding operator --clusterrole vaultquake-operator.openbao --serviceaccount openbao:operator
         token=$(k create token operator)
         sed \"s/client-certificate-data.* }} }}/token: $token }} }}/\" \"$KUBECONFIG\" > '{0}'
         ! grep client-key '{0}'",
        kubeconfig.display()
    ));
    let mut command = testbed.run_as(Some(&kubeconfig), &scenario, &directory.join("out"));
    let ended = Running::start(&directory, command.args(["--drain", &node])).end(RUN_WITHIN);
    testbed.shell(&format!(
        "{roles} | k delete --filename -; k delete serviceaccount,rolebinding,clusterrolebinding operator"
    ));
    ended.expect_code(0);
    let result = result(&find_runs(&directory).pop().unwrap());
    assert!(result.faults[0].evidence.contains(&format!("{node} is cordoned")), "{}", ended.all());
    // The server goes on for the 5 s of its preStop hook.
    let mttr = result.objectives.iter().find(|row| row.id == "failover.mttr").unwrap();
    let since_the_drain_s = result.failovers[0].phases_ms.first_write.unwrap() / 1e3;
    assert!(mttr.measured.unwrap() < since_the_drain_s - 2.0, "{mttr:?} after {since_the_drain_s} s");
    testbed.wait_until_as(&before);
}
