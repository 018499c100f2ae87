//! Every command that takes credentials gets unique secrets, and must leave none of them in its output
//! folder, the cache, the temporary folder, its state folder or its output. That holds after a pass, a
//! failure, Ctrl-C, and SIGKILL followed by `clean`. The tests on Kubernetes are in `kubernetes`, which has
//! the cluster.

mod markers;

pub use markers::{Ending, Marked, files_below};

use crate::attach::fixture::{Testbed, runtime};
use crate::docker::engine::docker_engine;
use crate::group::Group;
use crate::harness::{fast, find_runs, processes_with, vaultquake, wait_for};
use crate::live::restore_drill::FAST;
use libtest_mimic::Failed;
use std::fs;
use std::time::Duration;
use vaultquake_client::Client;
use vaultquake_cluster::backend::attach::nodes_of;
use vaultquake_cluster::server::ServerBinary;
use vaultquake_model::{HeaderText, HookName};
use vaultquake_test_support::default_server;

pub fn run_all(group: &mut Group) {
    let on_cluster = |name, test: fn(&Testbed, Ending) -> Result<(), Failed>| {
        group.trial(name, default_server, move |server: ServerBinary| {
            let mut testbed = Testbed::up(&server.path)?;
            let outcome = Ending::ALL.into_iter().try_for_each(|ending| test(&testbed, ending));
            testbed.down();
            outcome
        })
    };
    let with_application = |backend| Ending::ALL.into_iter().try_for_each(|it| application(backend, it));
    let trials = vec![
        group.trial("none_from_an_application_on_processes", default_server, move |_| {
            with_application("process")
        }),
        group.trial("none_from_an_application_on_docker", docker_engine, move |_| with_application("docker")),
        on_cluster("none_from_an_attach_file", attach_file),
        on_cluster("none_from_a_token_in_the_environment", token_in_the_environment),
        on_cluster("none_from_the_keys_of_a_snapshot", keys_of_a_snapshot),
    ];
    group.share_machine(trials);
}

const WITH_APPLICATION: &str = "\
name: leaks
summary: Made by a test.
blueprint: alphapulse
nodes: 1
server: { performance_multiplier: 1 }
load:
  - { workload: request, method: POST, path: sys/tools/hash, body: { input: BODY }, route: leader, rate: 2/s }
warm_up: 1s
recovery: { hold: 1s }
expect: [server-sound]
shows: [app-credential-logged]
";

/// It prints what it reads, its password, a variable of the job, and its own credentials.
const APPLICATION: &str = r#"
echo "$VAULT_TOKEN $VAULT_SECRET_ID" >issued
"$1" read -field=data -format=json kv/data/shop
echo "connecting with $DB_PASSWORD and $DEPLOY_TOKEN"
env
# The name of the test's folder is in the command lines of a worker and of a daemon.
sh -c 'sleep 600; :' "$PWD/worker" &
(setsid sh -c 'sleep 600; :' "$PWD/daemon" &)
touch ready
[ "$2" != Failure ] || { sleep 2; exit 1; }
sleep 600
"#;

fn application(backend: &str, ending: Ending) -> Result<(), Failed> {
    let mut marked = Marked::new(backend, ending);
    let body = format!("{}abc", marked.credential("the body of a request"));
    let steady = if matches!(ending, Ending::Pass | Ending::Failure) { "2s" } else { "60s" };
    marked.write("scenario.yaml", &format!("{}steady: {steady}\n", WITH_APPLICATION.replace("BODY", &body)));
    let value = marked.printed("the value of --app-secrets");
    marked.write("secrets.yaml", &format!("kv/data/shop: {{ word: {value} }}"));
    marked.write("shop.sh", APPLICATION);
    let mut command = vaultquake();
    command.args(["run", "scenario.yaml", "-vv", "--out", "out", "--backend", backend]);
    command.args(["--app-secrets", "secrets.yaml", "--app"]);
    command.arg(format!(
        "DB_PASSWORD={} sh shop.sh {{server}} {ending:?}",
        marked.printed("the password in --app")
    ));
    command
        .arg("--probe")
        .arg(format!("test -e ready || false --token {}", marked.credential("the token in --probe")));
    command.env("DEPLOY_TOKEN", marked.printed("a variable of the job"));
    let directory = marked.directory.clone();
    marked.run(&mut command, |marked| marked.has_written(r#""phase":"steady""#));
    let is_left = || !processes_with(&format!("{}/", directory.display())).is_empty();
    wait_for("the end of the application's processes", Duration::from_secs(10), || {
        (!is_left()).then_some(())
    });
    if ending != Ending::Kill {
        let log = fs::read_to_string(find_runs(&directory)[0].private().join("clients/shop/log"))?;
        assert!(log.contains("connecting with (secret) and (secret)"), "{log}");
    }
    Ok(())
}

fn with_credentials(name: &str, testbed: &Testbed, ending: Ending) -> Marked {
    let mut marked = Marked::new(name, ending);
    marked.credentials_in(&testbed.file.token_file);
    marked.credentials_in(testbed.file.unseal_keys_file.as_ref().unwrap());
    marked
}

/// The timing of servers that already run cannot be changed.
fn attached_scenario(timeline: &str) -> String {
    fast(timeline).replace("server: { performance_multiplier: 1 }\n", "")
}

/// The hook that kills a node prints the token, the keys and a password of its own. The signals come while
/// the leader is down, and the cluster must be healed all the same.
fn attach_file(testbed: &Testbed, ending: Ending) -> Result<(), Failed> {
    let before = testbed.snapshot()?;
    let mut marked = with_credentials("attach-file", testbed, ending);
    let mut file = testbed.file.clone();
    file.headers.insert("X-Gate".into(), HeaderText(marked.credential("a header")));
    let files =
        [&file.token_file, file.unseal_keys_file.as_ref().unwrap()].map(|path| path.display().to_string());
    let password = marked.credential("the password in a hook");
    let prints = format!("SSH_PASSWORD={password} printenv SSH_PASSWORD; cat {}", files.join(" "));
    for node in &mut file.nodes {
        let kill = node.hooks.get_mut(&HookName::Kill).unwrap();
        *kill = format!("{prints}; {}", if ending == Ending::Failure { "false" } else { kill.as_str() });
    }
    marked.write("cluster.yaml", &serde_json::to_string(&file)?);
    let heal_after = if ending == Ending::Pass { "2s" } else { "60s" };
    marked.write(
        "scenario.yaml",
        &attached_scenario(&format!("{{ at: 0s, kill: leader, heal_after: {heal_after} }}")),
    );
    let mut command = vaultquake();
    command.args([
        "run",
        "scenario.yaml",
        "-vv",
        "--out",
        "out",
        "--backend",
        "attach",
        "--cluster",
        "cluster.yaml",
    ]);
    marked.run(&mut command, |marked| marked.has_written("fault_applied"));
    testbed.is_whole()?;
    assert_eq!(testbed.snapshot()?, before);
    Ok(())
}

/// Each command fails if its token is one that the cluster does not know.
fn token_in_the_environment(testbed: &Testbed, ending: Ending) -> Result<(), Failed> {
    let before = testbed.snapshot()?;
    let address = &testbed.file.nodes[0].api_addr;
    let ca = testbed.file.ca_cert.as_ref().unwrap().display();
    let has_made_something = |marked: &Marked| {
        files_below(&marked.out()).iter().any(|file| file.ends_with("made.jsonl") && has_content(file))
    };
    let long = [
        "run scenario.yaml --backend attach --out out".to_owned(),
        format!("conform kv2/cas kv2/metadata --addr {address} --ca-cert {ca} --token-file token --out out"),
    ];
    // These end within a moment, so no signal could reach them in the middle. Some go on without a valid
    // token, so they fail at a closed port.
    let queried = if ending == Ending::Failure { "https://127.0.0.1:1" } else { address };
    let short = [
        format!("assess --cluster {queried} --plan --out out"),
        format!("attach init --addr {queried} --out out/cluster.yaml"),
        format!("blueprint from-cluster --addr {queried} --out out/blueprint.yaml"),
    ];
    let short = short.iter().take_while(|_| matches!(ending, Ending::Pass | Ending::Failure));
    for line in long.iter().chain(short) {
        let words: Vec<_> = line.split(' ').collect();
        let mut marked = with_credentials(words[0], testbed, ending);
        let token = match ending {
            Ending::Failure => marked.credential("an unknown token"),
            _ => fs::read_to_string(&testbed.file.token_file)?.trim().to_owned(),
        };
        marked.write("token", &token);
        marked.write("scenario.yaml", &attached_scenario(""));
        fs::create_dir(marked.out())?;
        let mut command = vaultquake();
        command.args(words).arg("-vv").env("VAULT_TOKEN", token).env("VAULT_ADDR", address);
        marked.run(command.env("VAULT_CACERT", ca.to_string()), has_made_something);
        assert_eq!(testbed.snapshot()?, before);
    }
    Ok(())
}

fn has_content(file: &std::path::Path) -> bool {
    file.metadata().is_ok_and(|about| about.len() > 0)
}

fn keys_of_a_snapshot(testbed: &Testbed, ending: Ending) -> Result<(), Failed> {
    let marked = with_credentials("snapshot", testbed, ending);
    let token = fs::read_to_string(&testbed.file.token_file)?;
    let operator = Client::new(&nodes_of(&testbed.file)?[0].endpoint)?.with_token(token.trim());
    let snapshot = runtime().block_on(operator.get_bytes("sys/storage/raft/snapshot"))?;
    fs::write(marked.directory.join("prod.snap"), snapshot)?;
    marked.write("server.hcl", FAST);
    // The drill fails if the restore takes longer than this.
    let rto = if ending == Ending::Failure { "1s" } else { "15m" };
    let mut command = vaultquake();
    command.args(["rehearse", "--restore", "-vv", "--snapshot", "prod.snap", "--config", "server.hcl"]);
    command.args(["--from", "openbao@2.7.2", "--rto", rto, "--out", "out", "--keys"]);
    command.arg(testbed.file.unseal_keys_file.as_ref().unwrap());
    marked
        .run(&mut command, |marked| files_below(&marked.out()).iter().any(|file| file.ends_with("vault.db")));
    Ok(())
}
