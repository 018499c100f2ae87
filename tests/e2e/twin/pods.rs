//! The leader's service of a chart, which also has the pods that are not ready, in the events of its pods.

use super::team::Team;
use crate::harness::{Finished, finish, place, result};
use crate::live::copied::FROM;
use libtest_mimic::Failed;
use serde_json::Value;
use std::fs;

pub const VALUES: &str = r#"injector: { enabled: false }
server:
  image: { repository: openbao/openbao }
  preStopSleepSeconds: 1
  ha:
    enabled: true
    raft:
      enabled: true
      config: |
        listener "tcp" {
          address = "[::]:8200"
          tls_disable = 1
        }
        storage "raft" {
          path = "/openbao/data"
          performance_multiplier = 1
          autopilot_reconcile_interval = "3s"
        }
        service_registration "kubernetes" {}
"#;

/// What new connections met in the last three seconds before the heal.
struct BeforeTheHeal {
    served: usize,
    failed: usize,
    evidence: String,
}

fn before_the_heal(
    name: &str,
    fault: &str,
    heal_after_s: u32,
    next_step: &str,
) -> Result<BeforeTheHeal, Failed> {
    let team = Team { place: place(&format!("twin-pods-{name}")) };
    fs::create_dir_all(team.place.join("infra"))?;
    team.write("infra/values.yaml", VALUES);
    team.write("infra/vaultquake.yaml", &format!("kind: deployment\nserver: {FROM}\nroute: leader\n"));
    team.write(
        "scenario.yaml",
        &format!(
            "name: pods\nsummary: Made by a test.\nblueprint: alphapulse\nwarm_up: 1s\nsteady: 3s\n\
             load: [{{ workload: kv2.read, route: leader, rate: 2/s }}, {{ workload: kv2.write, route: leader, rate: 2/s }}]\n\
             timeline: [{{ at: 0s, {fault}: leader, heal_after: {heal_after_s}s }}, {next_step}]\n\
             recovery: {{ hold: 2s }}\nexpect: [no-lost-writes]\n"
        ),
    );
    let Finished { ended, folder, .. } = finish(team.start(&["run", "scenario.yaml"]));
    ended.expect_code(0);

    let fault = result(&folder).faults.remove(0);
    let heal_us = (fault.requested_ms + f64::from(heal_after_s) * 1e3) * 1e3;
    let history = fs::read_to_string(folder.history())?;
    let mut requests = history.lines().map(serde_json::from_str).collect::<Result<Vec<Value>, _>>()?;
    requests.retain(|it| it["route"] == "service:balancer" && it["op"] == "kv2.read");
    requests
        .retain(|it| it["due_us"].as_f64().is_some_and(|due_us| (heal_us - 3e6..heal_us).contains(&due_us)));
    // The heal sets free the requests that hang at a lost machine.
    let was_served = |it: &&Value| {
        it["outcome"] == "ok" && it["done_us"].as_f64().is_some_and(|done_us| done_us < heal_us)
    };
    let served = requests.iter().filter(was_served).count();
    Ok(BeforeTheHeal { served, failed: requests.len() - served, evidence: fault.evidence })
}

pub fn replaced_at_once(fault: &str) -> Result<(), Failed> {
    let BeforeTheHeal { served, failed, evidence } = before_the_heal(fault, fault, 18, "")?;
    assert!(evidence.contains("started again"), "{evidence}");
    assert!(served > 4 * failed, "{failed} reads failed, and {served} were served");
    Ok(())
}

pub fn kept_away_for_a_later_step() -> Result<(), Failed> {
    let later = "{ at: 20s, pause: follower, heal_after: 1s, when: whole }";
    let BeforeTheHeal { served, failed, evidence } = before_the_heal("kept-away", "kill", 18, later)?;
    assert!(!evidence.contains("started again"), "{evidence}");
    assert!(served > 4 * failed, "{failed} reads failed, and {served} were served");
    Ok(())
}

pub fn lost_machine() -> Result<(), Failed> {
    let BeforeTheHeal { served, failed, .. } = before_the_heal("lost", "lose-host", 25, "")?;
    assert!(4 * served.min(failed) > served + failed, "{failed} reads failed, and {served} were served");
    Ok(())
}
