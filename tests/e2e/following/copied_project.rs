//! Copies of a Compose project, while the project itself runs on the same engine.

use super::clients::Clients;
use super::shell::blocks;
use super::{Cluster, is_of_leader};
use crate::harness::{RUN_WITHIN, Running, signal, wait_for};
use libtest_mimic::Failed;
use reqwest::Method;
use serde_json::json;
use std::fs;
use std::net::TcpListener;
use std::process::Command;

const AUDIT_FOLDER: &str = "/var/log/audit";
/// Its load is light, because other tests share the machine.
const SCENARIO: &str = "name: light-leader-kill
summary: Made by a test.
blueprint: alphapulse
warm_up: 1s
steady: 3s
load: [{ workload: kv2.write, route: leader, rate: 10/s }]
timeline: [{ at: 0s, kill: leader, heal_after: 50s, heal_on_failover: true }]
recovery: { hold: 3s }
expect: [no-lost-writes]
";

/// The output of a script that must succeed. In it, `$project` is the name of the team's Compose project, and
/// `$production` is the filter for its parts.
fn sh(cluster: &Cluster, script: &str) -> String {
    let project = format!("vq-following-{}", cluster.folder.file_name().unwrap().display());
    let mut bash = Command::new("bash");
    bash.env("production", format!("--filter=label=com.docker.compose.project={project}"));
    let ended =
        bash.env("project", project).args(["-ec", script]).current_dir(&cluster.folder).output().unwrap();
    assert!(ended.status.success(), "{script}: {}", String::from_utf8_lossy(&ended.stderr));
    String::from_utf8_lossy(&ended.stdout).trim().to_owned()
}

/// The team's containers, volumes, networks, images and files.
pub fn state_of(cluster: &Cluster) -> String {
    let of_container = "{{.Id}} {{.Image}} {{.State.StartedAt}} {{.State.Status}} {{json .NetworkSettings}}";
    let script = format!(
        "docker ps -aq $production | sort | xargs -r docker inspect --format '{of_container}'
         docker volume ls -q $production | sort | xargs -r docker volume inspect
         docker network ls -q $production | sort | xargs -r docker network inspect --format '{{{{json .Containers}}}}'
         docker images --format '{{{{.Repository}}}}:{{{{.Tag}}}} {{{{.ID}}}}' \"$project/*/*\" | sort
         find infra -printf '%p %m %u %i %T@\\n' | sort"
    );
    sh(cluster, &script)
}

pub fn beside_production() -> Result<(), Failed> {
    let cluster = Cluster::up("compose", "beside-production");
    let clients = cluster.clients();
    let production = state_of(&cluster);
    a_killed_copy_had_no_route_and_is_removed(&cluster, &clients)?;
    a_scenario_runs_on_a_copy(&cluster);
    assert_eq!(state_of(&cluster), production);
    let mounts = clients.request(Method::GET, "sys/mounts", None)["data"].to_string();
    assert!(!mounts.contains("vaultquake") && !mounts.contains("vq-"), "{mounts}");
    an_audit_folder_on_no_volume_stops_the_upgrade(&cluster, &clients);
    Ok(())
}

fn a_killed_copy_had_no_route_and_is_removed(cluster: &Cluster, clients: &Clients) -> Result<(), Failed> {
    let options = [cluster.back_up(clients), vec!["--to", &cluster.servers[1]]].concat();
    let running = cluster.start_rehearsal("killed", &options);
    let ours = format!("--filter label=vaultquake.pid={}", running.pid());
    let node = wait_for("a second node of the copy", RUN_WITHIN, || {
        Some(sh(cluster, &format!("docker ps -q {ours} --filter name=safe-b"))).filter(|id| !id.is_empty())
    });
    let listener = TcpListener::bind("0.0.0.0:0")?;
    let port = listener.local_addr()?.port();
    let inspect = |containers: &str, field: &str| {
        format!(
            "$(docker inspect --format '{{{{range .NetworkSettings.Networks}}}}{{{{.{field}}}}}{{{{end}}}}' {containers})"
        )
    };
    let connects = |from: &str, hosts: &str, port: u16| {
        sh(
            cluster,
            &format!(
                "for host in {hosts}; do ! docker exec {from} nc -w 2 $host {port} -e true || echo $host; done"
            ),
        )
    };
    let production = sh(cluster, "docker ps -q $production | head -n 1");
    let machine = inspect(&production, "Gateway");
    assert_ne!(connects(&production, &machine, port), "", "the probe works");
    assert_ne!(connects(&node, "safe-a", 8200), "", "the copy has its own nodes");
    let first_of_subnet = format!("$(sed 's/[0-9]*$/1/' <<<{})", inspect(&node, "IPAddress"));
    assert_eq!(connects(&node, &format!("{machine} {first_of_subnet}"), port), "");
    assert_eq!(connects(&node, &inspect(&production, "IPAddress"), 8200), "");

    let volumes = sh(
        cluster,
        &format!(
            "docker ps -aq {ours} | xargs docker inspect --format '{{{{range .Mounts}}}}{{{{.Name}}}} {{{{end}}}}' | xargs"
        ),
    );
    signal(running.pid(), "KILL");
    running.end(RUN_WITHIN);
    let left = format!(
        "docker ps -aq {ours}; docker network ls -q {ours}; docker volume ls -q {ours}
         for volume in {volumes}; do docker volume ls -q --filter name=$volume; done
         find killed -name '*snapshot*' -o -name state-folder"
    );
    wait_for("the removal of the copy", RUN_WITHIN, || sh(cluster, &left).is_empty().then_some(()));
    Ok(())
}

fn a_scenario_runs_on_a_copy(cluster: &Cluster) {
    fs::write(cluster.folder.join("kill.yaml"), SCENARIO).unwrap();
    let arguments = ["run", "kill.yaml", "--like", "infra", "--backend", "docker", "--out", "scenario"];
    let ended = Running::start(&cluster.folder, &mut cluster.command(&arguments)).end(2 * RUN_WITHIN);
    assert!(matches!(ended.code, Some(0 | 2)), "{}", ended.all());
    let result = cluster.read(cluster.newest_run("scenario").join("result.json"));
    let result: vaultquake_model::RunResult = serde_json::from_str(&result).unwrap();
    assert!(result.overrides.concat().contains("a copy of your Compose project"));
    assert!(!result.failovers.is_empty(), "{}", ended.all());
}

/// The folder exists only inside the running containers, so no new container can lead.
fn an_audit_folder_on_no_volume_stops_the_upgrade(cluster: &Cluster, clients: &Clients) {
    let make_folder = format!("mkdir -p {AUDIT_FOLDER} && chown 100 {AUDIT_FOLDER}");
    sh(cluster, &format!("docker ps -q $production | xargs -I ID docker exec -u 0 ID sh -c '{make_folder}'"));
    let device = json!({ "type": "file", "options": { "file_path": format!("{AUDIT_FOLDER}/audit.log") } });
    clients.request(Method::POST, "sys/audit/file", Some(device));
    let options = [cluster.back_up(clients), vec!["--to", &cluster.servers[1]]].concat();
    let ended = cluster.start_rehearsal("audit", &options).end(2 * RUN_WITHIN);
    ended.expect_code(1);
    let page = cluster.read(cluster.newest_run("audit").join("copy.md"));
    assert!(page.contains("cannot serve your snapshot"), "{page}");

    // Whoever follows the page in spite of that is stopped before the leader is touched.
    let mut shell = cluster.shell();
    let steps = blocks(&page, "");
    let first = steps.iter().position(|block| block.title.contains("Upgrade the standby")).unwrap();
    steps[..=first].iter().for_each(|block| shell.follow(block));
    let (has_succeeded, output) =
        shell.paste(steps.iter().find(|block| block.title.contains("Prove")).unwrap());
    assert!(!has_succeeded && output.contains("cannot write its audit log"), "{output}");
    assert!(!shell.paste(steps.iter().find(|block| is_of_leader(block)).unwrap()).0);
    clients.request(Method::GET, "secret/shop", None);
}
