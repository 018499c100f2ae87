//! The program on a real HashiCorp Vault: `VAULTQUAKE_VAULT=/path/to/vault cargo e2e vault::`. Without this
//! variable the tests are ignored. This does not count as a skip, because not every machine can have Vault.

use crate::group::Group;
use libtest_mimic::{Completion, Failed, Trial};
use std::ffi::OsString;
use std::path::Path;
use std::process::{Command, Output};

const VAULT: &str = "VAULTQUAKE_VAULT";

type Test = fn(&Vault) -> Result<(), Failed>;

pub fn run_all(group: &mut Group) {
    // The tests wait for the machine anyway.
    group.prefer_threads(1);
    let vault = std::env::var_os(VAULT);
    let tests: [(&str, Test); 3] = [
        ("a_leader_kill_passes_with_every_audit_row_decided", leader_kill),
        ("conform_finds_nothing_new", conform),
        ("a_server_that_does_not_start_is_quoted", refused),
    ];
    let trials = tests.map(|(name, test)| {
        let vault = vault.clone().map(Vault);
        // `--include-ignored` must not run them without a Vault.
        Trial::ignorable_test(group.full_name(name), move || match &vault {
            Some(vault) => test(vault).map(|()| Completion::Completed),
            None => Ok(Completion::ignored_with(format!("{VAULT} is not set"))),
        })
    });
    group.run(trials.into());
}

struct Vault(OsString);

impl Vault {
    /// Runs `vaultquake ARGUMENTS --server vault=…`. The reports go to the build folder.
    fn vaultquake(&self, arguments: &[&str]) -> Result<Output, Failed> {
        let mut server = OsString::from("vault=");
        server.push(&self.0);
        let reports = Path::new(env!("CARGO_TARGET_TMPDIR")).join("vault");
        let mut command = Command::new(env!("CARGO_BIN_EXE_vaultquake"));
        command.args(arguments).arg("--server").arg(server).arg("--out").arg(reports);
        Ok(command.current_dir(env!("CARGO_MANIFEST_DIR")).output()?)
    }
}

fn text(output: &Output) -> String {
    format!("{}{}", String::from_utf8_lossy(&output.stderr), String::from_utf8_lossy(&output.stdout))
}

fn leader_kill(vault: &Vault) -> Result<(), Failed> {
    let output = vault.vaultquake(&["run", "scenarios/failover/leader-kill-fast.yaml"])?;
    let said = text(&output);
    let row = |name: &str| said.lines().find(|line| line.trim_start().starts_with(name)).unwrap_or_default();
    let decided = ["audit.coverage", "audit.fields", "audit-complete", "no-plaintext"];
    match output.status.success() && decided.iter().all(|name| row(name).ends_with("pass")) {
        true => Ok(()),
        false => Err(Failed::from(said)),
    }
}

fn conform(vault: &Vault) -> Result<(), Failed> {
    let output = vault.vaultquake(&["conform"])?;
    if output.status.success() { Ok(()) } else { Err(Failed::from(text(&output))) }
}

fn refused(vault: &Vault) -> Result<(), Failed> {
    let output = vault.vaultquake(&["run", "scenarios/seals/static-restart.yaml"])?;
    let said = text(&output);
    match said.contains("static") && said.contains("unsupported") {
        true => Ok(()),
        false => Err(Failed::from(said)),
    }
}
