//! `assess` on the example deployment, with real servers, a real HAProxy and a real Agent.

use crate::client_path::installed;
use crate::group::Group;
use crate::harness::{RUN_WITHIN, Running, place, processes_with, vaultquake};
use libtest_mimic::Failed;
use serde_json::Value;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

const SECRET: &str = "hvs.TOKENOFTHEKMSTOKENOFTHEKMS";
/// No snapshot is restored, so it stays unknown whether the data would survive the loss of all nodes.
const ACCEPTED: &str = "accept: [{ code: total-loss-unknown, reason: We restore a backup every month. }]";
const RANKS: &str = "an_agent_that_exits_ranks_first_and_gets_a_patch_without_a_secret";
const SHEET_ALONE: &str = "a_sheet_alone_is_on_track_only_behind_a_health_check";
const WITH_FIX: &str = "a_patched_deployment_is_on_track_and_undoing_the_patch_is_worse";
const TUTORIAL: &str = "the_commands_of_the_tutorial_work";
const EXAMPLE: &str = "the_commands_of_the_assess_tutorial_work";

pub fn run_all(group: &mut Group) {
    group.prefer_threads(1);
    let trials = vec![
        group.trial(RANKS, installed, |()| ranks()),
        group.trial(SHEET_ALONE, installed, |()| sheet_alone()),
        group.trial(WITH_FIX, installed, |()| fixes()),
        group.trial(TUTORIAL, installed, |()| crate::tutorial::commands_work("tutorial")),
        group.trial(EXAMPLE, installed, |()| crate::tutorial::commands_work("assess-example")),
    ];
    // A neighbour's drills would excuse the Agent's exit, which `RANKS` has to see several times.
    group.run_or_share(group.only_weekly(trials, &[RANKS, WITH_FIX, TUTORIAL, EXAMPLE]), &[SHEET_ALONE]);
}

/// A copy of the example that fails over quickly, and that suffers only a lost standby and a restart of all
/// nodes.
fn write_deployment(folder: &Path) -> Result<(), Failed> {
    let example = Path::new(env!("CARGO_MANIFEST_DIR")).join("examples/deployment");
    fs::create_dir_all(folder.join("shop"))?;
    let raft = "storage \"raft\" {\n  performance_multiplier = 1\n  autopilot_reconcile_interval = \"3s\"";
    let seal = format!("seal \"transit\" {{\n  token = \"{SECRET}\"");
    for name in ["server.hcl", "haproxy.cfg", "shop/agent.hcl"] {
        let text = fs::read_to_string(example.join(name))?;
        let text = text.replace("storage \"raft\" {", raft).replace("seal \"transit\" {", &seal);
        let text = text.replace("num_retries = 5", "num_retries = 2");
        fs::write(folder.join(name), text.replace("inter 5s fall 3 rise 2", "inter 1s fall 2 rise 1"))?;
    }
    Ok(fs::write(folder.join("vaultquake.yaml"), sheet("unseal: seal\naudit: [file, file]\n"))?)
}

/// States what the example's other files do not show. Of the events it leaves a lost standby and a restart of
/// all nodes.
fn sheet(more: &str) -> String {
    let never = "leader-lost leader-hung kms-away power-loss rolling-restart partition disk-full slow-link \
                 leader-slow";
    let rates: String = never.split(' ').map(|event| format!("  {event}: 0\n")).collect();
    format!(
        "slo: 99.95\nserver: openbao@2.7.2\nzones: 3\nrestarts: true\nbackup_every: 1h\n\
         monitoring: {{ pages_after: 1m }}\nevents_per_month:\n{rates}{more}"
    )
}

/// The folder of the assessment, and its result.
fn assess(directory: &Path, out: &str, arguments: &[&str], code: i32) -> Result<(PathBuf, Value), Failed> {
    let mut command = vaultquake();
    command.current_dir(directory).arg("assess").args(arguments).args(["--out", out]);
    let ended = Running::start(directory, &mut command).end(3 * RUN_WITHIN);
    ended.expect_code(code);
    assert!(!ended.all().contains(SECRET));
    let folder = fs::read_dir(directory.join(out))?.next().ok_or("no folder was written")??.path();
    let result = serde_json::from_slice(&fs::read(folder.join("assessment.json"))?)?;
    Ok((folder, result))
}

fn ranks() -> Result<(), Failed> {
    let directory = new_repository("ranks")?;
    write_deployment(&directory.join("infra"))?;
    let (folder, result) = assess(&directory, "reports", &["infra"], 1)?;
    apply_patch(&directory, &folder, &result)?;
    let worst = &result["risks"][0];
    assert_eq!(
        (&worst["id"], &worst["events"][0]),
        (&"client-shop".into(), &"all-restart".into()),
        "{result:#}"
    );
    assert_eq!(worst["events"].as_array().map(Vec::len), Some(1), "a lost standby does not stop the Agent");
    let undecided = result["undecided"].as_array().ok_or("nothing is undecided")?;
    assert!(
        matches!(&undecided[..], [only] if only.to_string().contains("total-loss-unknown")),
        "{undecided:?}"
    );
    assert!(folder.join(worst["evidence"][0].as_str().ok_or("no evidence")?).is_file());
    let restored = result["total_loss"]["without_seal_key"][4]["error"].to_string();
    assert!(restored.contains("failed to verify recovery key"), "{}", result["total_loss"]);

    let found = Command::new("grep").args(["-rlF", SECRET]).arg(&folder).output()?;
    assert_eq!(found.status.code(), Some(1), "{found:?}");
    assert!(vaultquake().arg("validate").arg(folder.join("drills")).output()?.status.success());
    assert_eq!(processes_with(&folder.display().to_string()), []);
    Ok(())
}

fn sheet_alone() -> Result<(), Failed> {
    let directory = place("sheet");
    fs::write(directory.join("accept.yaml"), ACCEPTED)?;
    let behind = |route: &str, out: &str, code: i32| {
        let facts = "  all-restart: 0\nnodes: 3\nstorage: raft\nseal: awskms\nconfig: defaults\naudit: none";
        fs::write(directory.join("vaultquake.yaml"), sheet(&format!("{facts}\nroute: {{ {route} }}\n")))?;
        assess(&directory, out, &["vaultquake.yaml", "--accept", "accept.yaml"], code)
            .map(|(_, result)| result)
    };
    let check = "check: https, path: /v1/sys/health, statuses: [200, 429], interval: 2s, unhealthy_after: 2";
    let checked = behind(check, "checked", 0)?;
    assert_eq!(checked["forecast"]["route"], "through your load balancer", "{checked:#}");
    assert!(checked["not_tested"].to_string().contains("10 kinds of events"), "{checked:#}");
    assert!(checked["total_loss"]["headline"].to_string().contains("You accept this."), "{checked:#}");
    let unchecked = behind("check: none", "unchecked", 1)?;
    assert_eq!(unchecked["risks"][0]["code"], "balancer-keeps-node", "{unchecked:#}");
    Ok(())
}

fn git(directory: &Path, arguments: &[&str]) -> Result<(), Failed> {
    assert!(Command::new("git").current_dir(directory).args(arguments).status()?.success(), "{arguments:?}");
    Ok(())
}

/// The paths of a patch begin at the root of the repository, which would otherwise be that of this project.
fn new_repository(name: &str) -> Result<PathBuf, Failed> {
    let directory = place(name);
    git(&directory, &["init", "--quiet"])?;
    Ok(directory)
}

fn apply_patch(directory: &Path, folder: &Path, result: &Value) -> Result<(), Failed> {
    assert_eq!(result["fixes"][0]["is_in_patch"], true, "{result:#}");
    let agent = directory.join("infra/shop/agent.hcl");
    let before = fs::read_to_string(&agent)?;
    git(directory, &["apply", &folder.join("fixes.patch").to_string_lossy()])?;
    assert_ne!(fs::read_to_string(agent)?, before);
    Ok(())
}

fn fixes() -> Result<(), Failed> {
    let directory = new_repository("fixes")?;
    write_deployment(&directory.join("infra"))?;
    write_deployment(&directory.join("before"))?;
    let (folder, result) = assess(&directory, "first", &["infra"], 1)?;
    apply_patch(&directory, &folder, &result)?;

    let (_, undone) = assess(&directory, "undone", &["before", "--against", "infra"], 1)?;
    assert_eq!(undone["change"]["new_risks"][0], "client-shop", "{undone:#}");
    fs::write(directory.join("accept.yaml"), ACCEPTED)?;
    assess(&directory, "patched", &["infra", "--accept", "accept.yaml"], 0).map(drop)
}
