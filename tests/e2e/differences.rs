//! A run accounts for the lines of a user's file that did not run.

use crate::group::Group;
use crate::harness::{FAST_STEADY, Running, events, finish, place};
use crate::hosts::has_namespaces;
use libtest_mimic::Failed;
use std::fs;
use vaultquake_model::Event;

const SERVER: &str = r#"api_addr = "http://kv1.example.test:8200"
cluster_addr = "https://kv1.example.test:8201"
storage "raft" {
  path = "/opt/data"
  performance_multiplier = 1
  autopilot_reconcile_interval = "3s"
  retry_join { leader_api_addr = "http://kv1.example.test:8200" }
  retry_join { leader_api_addr = "http://kv2.example.test:8200" }
  retry_join { leader_api_addr = "http://kv3.example.test:8200" }
}
listener "tcp" {
  address = "0.0.0.0:8200"
  tls_disable = true
}
"#;

pub fn run_all(group: &mut Group) {
    let trial = group.trial("only_a_rewritten_file_has_lines_that_did_not_run", has_namespaces, |()| {
        assert!(lines_that_did_not_run(false)?.is_empty());
        assert_eq!(lines_that_did_not_run(true)?, [1, 2, 4, 7, 8, 9, 12]);
        Ok(())
    });
    group.share_machine(vec![trial]);
}

fn lines_that_did_not_run(rewrite: bool) -> Result<Vec<usize>, Failed> {
    let directory = place(&format!("rewrite-{rewrite}"));
    let config = directory.join("server.hcl");
    fs::write(&config, SERVER)?;
    let server = format!("config: {config:?}, rewrite: {rewrite}");
    let run =
        finish(Running::scenario(&directory, &FAST_STEADY.replace("performance_multiplier: 1", &server)));
    run.ended.expect_code(0);
    let page = fs::read_to_string(run.folder.root().join("report.html"))?;
    assert_eq!(page.contains("can change the result"), rewrite);
    let lines = events(&run.folder).into_iter().flat_map(|event| match event {
        Event::FileDiffers(difference) => difference.lines,
        _ => Vec::new(),
    });
    Ok(lines.collect())
}
