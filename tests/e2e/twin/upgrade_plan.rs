//! `rehearse --to` without a snapshot: each way to upgrade ends in the steps that ran.

use super::team::Team;
use crate::harness::{RUN_WITHIN, Running, find_runs, finish, place, result, vaultquake};
use crate::live::copied::{FROM, TO};
use libtest_mimic::Failed;
use std::fs;
use vaultquake_model::rehearsal::{RehearsalReport, TurnKind};
use vaultquake_model::{BalancerHandling, RollbackMethod};

fn rehearse(team: &Team, options: &[&str], exit_codes: &[i32]) -> Result<(RehearsalReport, String), Failed> {
    let ended = team.start(&[&["rehearse", "--to", TO], options].concat()).end(3 * RUN_WITHIN);
    assert!(ended.code.is_some_and(|code| exit_codes.contains(&code)), "{}", ended.all());
    let folder = find_runs(&team.place).pop().ok_or("no run")?;
    let read = |name| fs::read_to_string(folder.root().join(name));
    Ok((serde_json::from_str(&read("copy.json")?)?, read("copy.md")?))
}

/// A dead voter bars GO, and the steps are those for afterwards. Once 2.7 has led, 2.6 never becomes active.
pub fn in_place() -> Result<(), Failed> {
    let team = Team::new("plan-in-place", "raft", "shamir");
    team.add_haproxy("inter 2s fall 3 rise 2");
    team.add_record(Some("kv3"), 0);
    team.state("unseal_takes: 4s\n");
    let (sheet, page) = rehearse(&team, &["--from", "openbao@2.6.2"], &[1])?;
    assert!(sheet.copy.headline.contains("`kv3` is dead"), "{page}");
    let plan = sheet.plan.ok_or("no plan")?;
    let tried: Vec<_> = plan.procedure.trials.iter().map(|trial| trial.handling).collect();
    assert_eq!(tried, [BalancerHandling::Ignore, BalancerHandling::Wait]);
    assert!(plan.procedure.undo.is_some(), "{page}");
    let [by_program, by_snapshot] = &plan.procedure.rollbacks[..] else { return Err(page.into()) };
    assert!(
        by_program.error.as_ref().is_some_and(|it| it.contains("response wrapping policy")),
        "{by_program:?}"
    );
    assert_eq!((by_snapshot.by, &by_snapshot.error), (RollbackMethod::Snapshot, &None));
    assert_eq!(plan.cluster.nodes[1].balancer_server, "vault/kv2");
    Ok(())
}

pub fn by_new_machines() -> Result<(), Failed> {
    let team = Team::new("plan-replacement", "raft", "static");
    team.state("upgrade_by: replacement\n");
    team.use_default_timing();
    // Other tests can keep the machine too busy for GO.
    let (sheet, page) = rehearse(&team, &[], &[0, 2])?;
    let plan = sheet.plan.ok_or("no plan")?;
    let kinds: Vec<_> = plan.procedure.turns.iter().map(|turn| turn.kind).collect();
    assert_eq!(kinds, [TurnKind::Join, TurnKind::Retire].repeat(3));
    assert!(page.contains("remove_peer kv1") && !page.contains("Key share"), "{page}");
    assert!(page.contains("Add --snapshot") && plan.instructions.rollbacks.len() == 2, "{page}");
    let judged = result(&find_runs(&team.place)[0]);
    assert!(
        judged
            .invariants
            .iter()
            .any(|row| row.id == "served-through-every-node" && row.gating && row.checked > 0)
    );
    Ok(())
}

pub fn of_one_pod() -> Result<(), Failed> {
    let team = Team::new("plan-one-pod", "raft", "shamir");
    team.state("upgrade_by: pods\nnodes: 1\nunseal_takes: 3s\n");
    let (sheet, page) = rehearse(&team, &[], &[0, 2])?;
    assert!(page.contains("delete pod \"$STATEFULSET\"-0") && page.contains("--replicas=0"), "{page}");
    assert!(sheet.plan.ok_or("no plan")?.outages[0].longest_ms > 3e3, "{page}");
    Ok(())
}

pub fn new_plugins() -> Result<(), Failed> {
    let team = Team::new("new-plugins", "raft", "shamir");
    let _original = team.add_snapshot(false);
    ["old", "new"].iter().try_for_each(|folder| fs::create_dir(team.place.join(folder)))?;
    let folder = format!(
        "read: sys/config/state/sanitized, data.plugin_directory: {:?}",
        team.place.join("new").canonicalize()?
    );
    team.write(
        "s.yaml",
        &format!(
            "name: plugins\nsummary: Made by a test.\nblueprint: alphapulse\nnodes: 1\nserver: {{ next_plugins: new }}\n\
             warm_up: 1s\nsteady: 3s\nload: [{{ workload: kv2.write, route: leader, rate: 10/s }}]\n\
             timeline: [{{ at: 0s, upgrade: each }}]\nexpect: [{{ {folder}, as: operator }}]\n"
        ),
    );
    let mut command = vaultquake();
    command.current_dir(&team.place).args(["run", "s.yaml", "--from", FROM, "--to", TO, "--out", "out"]);
    command.args(["--snapshot", "prod.snap", "--keys", "keys", "--plugins", "old"]);
    Running::start(&team.place, &mut command).end(RUN_WITHIN).expect_code(0);
    Ok(())
}

/// Then `--ready` compares that rehearsal with a cluster whose voters are others.
pub fn broken_new_files() -> Result<(), Failed> {
    let team = Team::new("plan-new-files", "raft", "shamir");
    fs::create_dir(team.place.join("next"))?;
    for name in ["kv1.hcl", "kv2.hcl", "kv3.hcl"] {
        let config = fs::read_to_string(team.place.join("infra").join(name))?;
        team.write(
            &format!("next/{name}"),
            &config.replace("tls_key_file", "tls_min_version = \"tls14\"\ntls_key_file"),
        );
    }
    let (sheet, page) = rehearse(&team, &["--to-files", "next"], &[1])?;
    assert!(sheet.copy.headline.contains("tls_min_version"), "{page}");
    assert!(sheet.plan.ok_or("no plan")?.instructions.steps.is_empty(), "{page}");

    let command = |arguments: &[&str], variables: &[(&str, &str)]| {
        let mut command = vaultquake();
        command.args(arguments).envs(variables.iter().copied()).env("XDG_STATE_HOME", &team.place);
        Running::start(&team.place, &mut command).end(RUN_WITHIN)
    };
    let up = command(&["up", "--detach", "--performance-multiplier", "1", "--server", FROM], &[]).all();
    let value =
        |label| up.lines().find_map(|line| line.trim().strip_prefix(label)).unwrap_or_default().trim();
    let token = fs::read_to_string(value("token file ")).unwrap_or_default();
    let variables =
        [("VAULT_ADDR", value("n1 ")), ("VAULT_CACERT", value("CA ")), ("VAULT_TOKEN", token.trim())];
    let ended =
        command(&["rehearse", "--ready", &find_runs(&team.place)[0].root().to_string_lossy()], &variables);
    command(&["down"], &[]).expect_code(0);
    ended.expect_code(1);
    let output = ended.all();
    assert!(output.contains("was not GO") && output.contains("Its voters are n1"), "{output}");
    Ok(())
}

pub fn drained_restart(handling: &str, has_errors: bool) -> Result<(), Failed> {
    let directory = place(&format!("restart-{handling}"));
    let scenario = include_str!("../../../examples/drained-restart.yaml");
    fs::write(
        directory.join("s.yaml"),
        scenario.replace("balancer: drain", &format!("balancer: {handling}")),
    )?;
    let run = finish(Running::start(
        &directory,
        vaultquake().current_dir(&directory).args(["run", "s.yaml", "--out", "out"]),
    ));
    let errors = result(&run.folder).objectives.into_iter().find(|row| row.id == "write.errors");
    assert_eq!(
        errors.and_then(|row| row.measured).map(|count| count > 0.0),
        Some(has_errors),
        "{}",
        run.ended.all()
    );
    Ok(())
}
