//! The roles in which the code under test starts this program again: watchdog, owner and harness.

use super::fixture::{check, run, runtime, scenario, up_request};
use libtest_mimic::Failed;
use std::ffi::OsString;
use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;
use vaultquake_client::{Client, Endpoint, TlsMaterial};
use vaultquake_cluster::bootstrap::Quiet;
use vaultquake_machine::up::{Down, UpFolder, detach, down, own, state_root};
use vaultquake_model::record::RunFolder;
use vaultquake_model::{AttachFile, FaultKind, Target};
use vaultquake_run::runner::Stop;
use vaultquake_run::watchdog;

/// `None` if the program was started to run the tests.
pub fn play(words: &[String]) -> Option<ExitCode> {
    let words: Vec<_> = words.iter().map(String::as_str).collect();
    let done = match words[..] {
        ["watchdog", folder] => return Some(watchdog::main(Path::new(folder))),
        ["up", "--owner", name] => {
            let folder = UpFolder::at(&state_root(), name).unwrap();
            runtime().block_on(own(&folder, &Quiet)).map_err(|error| error.to_string())
        }
        ["harness", file, target, folder] => {
            let file: AttachFile = serde_json::from_slice(&std::fs::read(file).unwrap()).unwrap();
            let mut scenario = scenario(FaultKind::Kill, 60);
            scenario.timeline[0].target = Target::from(target);
            let ended = run(&file, scenario, RunFolder::at(folder));
            ended.map(drop).map_err(|error| error.to_string())
        }
        _ => return None,
    };
    Some(match done {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("{error}");
            ExitCode::FAILURE
        }
    })
}

/// Sets XDG_STATE_HOME until it is dropped, so that later tests see the previous value.
struct StateHome(Option<OsString>);

impl StateHome {
    fn set(folder: &Path) -> Self {
        let previous = std::env::var_os("XDG_STATE_HOME");
        Self::write(Some(folder.into()));
        Self(previous)
    }

    fn write(value: Option<OsString>) {
        // SAFETY: the tests run one at a time, and no other thread of this process reads the environment
        // meanwhile.
        unsafe {
            match value {
                Some(value) => std::env::set_var("XDG_STATE_HOME", value),
                None => std::env::remove_var("XDG_STATE_HOME"),
            }
        }
    }
}

impl Drop for StateHome {
    fn drop(&mut self) {
        Self::write(self.0.take());
    }
}

pub fn detached_starts_and_stops(binary: &Path) -> Result<(), Failed> {
    let home = tempfile::tempdir()?;
    let _state_home = StateHome::set(home.path());
    let root = state_root();
    let folder = UpFolder::at(&root, "play")?;
    let exe = std::env::current_exe()?;
    let stop = Stop::default();
    let up = detach(&exe, &folder, &up_request(binary), &stop)?;
    let again = detach(&exe, &folder, &up_request(binary), &stop).unwrap_err().to_string();
    check(again.contains("is already up"), || again.clone())?;
    let token = std::fs::read_to_string(&up.token_file)?;
    check(!up.to_string().contains(token.trim()), || "the token is printed".into())?;
    let tls = TlsMaterial::from_files(up.ca_file.as_deref().ok_or("no CA")?, None)?;
    let client = Client::new(&Endpoint::new(&up.endpoints[0].1, Some(&tls))?)?.with_token(token.trim());
    runtime().block_on(client.get("auth/token/lookup-self"))?;
    let gone = down(&root, None)?;
    check(gone == ("play".to_owned(), Down::Ended), || format!("{gone:?}"))?;
    check(!folder.root().exists(), || "its folder is still there".into())?;
    let responses = runtime().block_on(async {
        tokio::time::timeout(Duration::from_secs(2), client.get("sys/seal-status")).await
    });
    check(!matches!(responses, Ok(Ok(_))), || "a node still answers".into())
}
