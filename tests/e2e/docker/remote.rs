//! Runs on an engine that has a network and files of its own, and is reached over TLS.

use crate::harness::{
    RUN_WITHIN, Running, fast, finish, long_kill, place, result, signal, vaultquake, wait_for,
};
use crate::live::copied::{FROM, TO};
use std::fs;
use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use tempfile::TempDir;
use vaultquake_cluster::server::ServerBinary;
use vaultquake_model::record::read_run;

const FILES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/engine");

struct RemoteEngine {
    script: Child,
    folder: TempDir,
    host: String,
}

impl RemoteEngine {
    fn start() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let mut command = Command::new(format!("{FILES}/remote"));
        let mut script =
            command.arg(folder.path()).stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        let host = BufReader::new(script.stdout.take().unwrap()).lines().next().expect("an engine").unwrap();
        Self { script, folder, host }
    }

    fn aim(&self, mut command: Command, arguments: &str) -> Command {
        command.envs([("DOCKER_HOST", &*self.host), ("DOCKER_TLS_VERIFY", "1"), ("DOCKER_BUILDKIT", "0")]);
        command.env("DOCKER_CERT_PATH", self.folder.path()).args(arguments.split_whitespace());
        command
    }

    fn docker(&self, arguments: &str) -> String {
        output(&mut self.aim(Command::new("docker"), arguments))
    }

    fn build(&self, tag: &str, server: &str, refusal: &str) {
        output(&mut self.aim(vaultquake(), &format!("server image {server}")));
        let base = self.docker(&format!("images --quiet vaultquake/{}-*", server.replace('@', ":")));
        let context = place(&format!("image-{tag}"));
        output(Command::new("cp").args(["-r", &format!("{FILES}/team/."), "/bin/busybox"]).arg(&context));
        let build = format!("build --tag team:{tag} --build-arg SERVER={base} --build-arg REFUSAL={refusal}");
        output(self.aim(Command::new("docker"), &build).arg(context));
    }

    fn run(&self, directory: &Path, scenario: &str, more: &str) -> Running {
        fs::write(directory.join("scenario.yaml"), scenario).unwrap();
        let arguments = format!("run scenario.yaml --backend docker --out out {more}");
        Running::start(directory, self.aim(vaultquake(), &arguments).current_dir(directory))
    }

    fn objects(&self) -> String {
        ["ps --all", "volume ls", "network ls --filter type=custom"]
            .map(|list| self.docker(&format!("{list} --quiet")))
            .concat()
    }
}

impl Drop for RemoteEngine {
    fn drop(&mut self) {
        // This closes its input.
        let _ = self.script.wait();
    }
}

fn output(command: &mut Command) -> String {
    let output = command.output().unwrap();
    assert!(output.status.success(), "{command:?}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

/// One test, because an engine takes long to get its images.
pub fn needs_only_the_api(_: &ServerBinary) {
    let engine = RemoteEngine::start();
    doctor_and_run_refuse_the_same(&engine);
    images_run_as_they_are(&engine);
    signals_leave_nothing_that_clean_does_not_remove(&engine);
}

fn doctor_and_run_refuse_the_same(engine: &RemoteEngine) {
    let reason = "a runner container lacks the privileges";
    let full = fast("{ at: 0s, fill-data: leader, heal_after: 5s }");
    engine.run(&place("refused"), &full, "").end(RUN_WITHIN).expect_stderr(&["unsupported", reason]);
    let doctor = output(&mut engine.aim(vaultquake(), "doctor"));
    assert!(doctor.contains(reason) && doctor.contains("reached over TCP"), "{doctor}");
}

fn images_run_as_they_are(engine: &RemoteEngine) {
    engine.build("old", FROM, "");
    engine.build("new", TO, "");
    let scenario = include_str!("../../engine/every-fault.yaml");
    let directory = place("every-fault");
    fs::write(directory.join("known-findings.yaml"), include_str!("../../engine/known-findings.yaml"))
        .unwrap();
    let run = finish(engine.run(&directory, scenario, "--from image:team:old --to image:team:new"));
    run.ended.expect_code(0);
    assert_eq!(result(&run.folder).faults.iter().filter(|fault| fault.applied_ms.is_some()).count(), 6);
    assert_eq!(read_run(&run.folder).unwrap().info.known_findings.len(), 1, "the runner got the file");
    let log = fs::read_to_string(run.folder.logs().join("n2.log")).unwrap();
    assert!(log.contains("entered as 100"), "{log}");

    engine.build("broken", TO, "unable-to-set-capabilities");
    let run = finish(engine.run(&place("broken"), &long_kill(), "--server image:team:broken"));
    run.ended.expect_code(3);
    run.ended.expect_stderr(&["unable-to-set-capabilities"]);
    let config = fs::read_to_string(run.folder.private().join("nodes/n1/server.hcl")).unwrap();
    assert!(config.contains("/openbao/plugins"));

    let container = engine.docker("create team:broken");
    for (name, script, last_words) in [
        ("shell-form", "entrypoint server", "unable-to-set-capabilities"),
        (
            "like-a-server",
            "echo Root Token: a; echo Error initializing; exit 1",
            "(secret) | Error initializing",
        ),
        ("lost-file", "bao server -config=/lost.hcl", "/lost.hcl"),
    ] {
        let change = format!(r#"ENTRYPOINT ["busybox", "sh", "-c", "{script}"]"#);
        output(engine.aim(Command::new("docker"), "commit --change").args([
            &change,
            container.trim(),
            &format!("team:{name}"),
        ]));
        let run = finish(engine.run(&place(name), &long_kill(), &format!("--server image:team:{name}")));
        run.ended.expect_code(3);
        run.ended.expect_stderr(&[last_words]);
    }
    engine.docker(&format!("rm {container}"));
    assert_eq!(engine.objects(), "");
}

fn signals_leave_nothing_that_clean_does_not_remove(engine: &RemoteEngine) {
    let under_load = |name: &str| {
        let run = engine.run(&place(name), &long_kill(), "");
        wait_for("the load", RUN_WITHIN, || run.stderr().contains("phase warm-up").then_some(()));
        run
    };
    let run = under_load("interrupted");
    signal(run.pid(), "INT");
    let run = finish(run);
    run.ended.expect_code(130);
    assert!(run.folder.root().join("report.html").is_file());
    assert_eq!(engine.objects(), "");

    let mut run = under_load("killed");
    let elsewhere = place("elsewhere");
    let clean = || output(engine.aim(vaultquake(), "clean").arg(&elsewhere));
    let has_load = || !engine.docker("ps --quiet --filter name=runner").is_empty();
    assert!(clean().contains("nothing was left") && has_load());
    let folder = run.folder();
    crate::harness::kill_watchdog(&folder);
    signal(run.pid(), "KILL");
    run.end(RUN_WITHIN);
    let on_another_engine = vaultquake().arg("clean").arg(folder.root()).output().unwrap();
    assert!(String::from_utf8_lossy(&on_another_engine.stderr).contains("may be left on the engine at"));
    wait_for("the end of the load", RUN_WITHIN / 10, || (!has_load()).then_some(()));
    let theirs = engine.docker("volume create vq-000000-runner");
    clean();
    assert_eq!(engine.objects(), theirs);
}
