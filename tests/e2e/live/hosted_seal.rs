//! The seal in a user's file finds its KMS under the production name, unless that is the name of a node.

use crate::harness::{FAST_STEADY, Finished, Running, finish, place, result, vaultquake};
use std::fs;
use vaultquake_cluster::hosts::lacks_namespaces;
use vaultquake_model::Verdict;

const CONFIG: &str = include_str!("../../../examples/deployment/server.hcl");

fn run(config: &str) -> Finished {
    let place = tempfile::tempdir_in(place("hosted-seal")).unwrap().keep();
    fs::write(place.join("scenario.yaml"), FAST_STEADY).unwrap();
    fs::write(place.join("server.hcl"), config).unwrap();
    let mut command = vaultquake();
    command.current_dir(&place).args(["run", "scenario.yaml", "--config", "server.hcl", "--out", "out"]);
    finish(Running::start(&place, &mut command))
}

pub fn needs_a_kms_outside_the_cluster() {
    if let Some(why) = lacks_namespaces() {
        return eprintln!("skipped: {why}");
    }
    let sound = run(CONFIG);
    assert_eq!(result(&sound.folder).verdict, Verdict::Pass, "{}", sound.ended.stderr);
    assert!(fs::read_to_string(sound.folder.journal()).unwrap().contains("A local KMS responded"));
    let said = run(&CONFIG.replace("kms.example", "bao-1.example")).ended.stderr;
    assert!(said.contains("does not start") && said.contains("Error configuring seal"), "{said}");
}
