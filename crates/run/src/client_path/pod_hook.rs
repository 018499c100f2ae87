//! The hook `run-applications`, which creates and watches pods for the run. It removes them when its input
//! ends, so also after this process was killed.

use super::pod::Pod;
use std::collections::BTreeMap;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader, Lines};
use tokio::process::{Child, ChildStdin, ChildStdout, Command};
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::time::timeout;
use vaultquake_cluster::tasks::spawn;
use vaultquake_input::read_text;
use vaultquake_model::error::Result;
use vaultquake_model::{PodCommand, PodReport, PodStatus};

/// Several requests to Kubernetes, each of which may take 15 s.
const RESPONDS_WITHIN: Duration = Duration::from_secs(75);

pub(super) struct PodHook {
    /// `None` ends the hook's input.
    commands: UnboundedSender<Option<PodCommand>>,
    slots: Arc<Mutex<Slots>>,
    child: Mutex<Option<Child>>,
    log: PathBuf,
}

#[derive(Default)]
struct Slots {
    pods: BTreeMap<u8, Arc<Pod>>,
    /// Why the hook reports no more.
    ended: Option<String>,
}

/// As whom the pods log in.
pub(super) struct PodAccount {
    pub namespace: String,
    pub name: String,
    pub api_url: String,
}

impl PodHook {
    pub async fn start(
        command: &str,
        program: &Path,
        log: PathBuf,
        files: Vec<(String, String)>,
    ) -> Result<(Self, PodAccount)> {
        let mut shell = Command::new("sh");
        shell.args(["-c", command]).env("VQ_PROGRAM", program).stdin(Stdio::piped()).stdout(Stdio::piped());
        // A Ctrl-C must not end it before it has removed the pods.
        shell.process_group(0);
        let mut child = shell.stderr(File::create(&log)?).spawn()?;
        let (input, output) = child.stdin.take().zip(child.stdout.take()).expect("both are pipes");
        let (commands, queued) = unbounded_channel();
        let mut reports = BufReader::new(output).lines();
        spawn(write_commands(queued, input));
        let hook = Self { commands, slots: Arc::default(), child: Mutex::new(Some(child)), log };
        hook.send(PodCommand::Prepare { files });
        let Ok(Some(PodReport::Prepared { namespace, account, api_url })) =
            timeout(RESPONDS_WITHIN, next_report(&mut reports)).await
        else {
            return Err(hook.close().await.err().unwrap_or_else(|| last_words(&hook.log).into()));
        };
        spawn(dispatch(reports, hook.slots.clone(), hook.log.clone()));
        Ok((hook, PodAccount { namespace, name: account, api_url }))
    }

    pub fn create(&self, pod: &Arc<Pod>, config: &str) {
        let mut slots = self.slots.lock().unwrap();
        if let Some(reason) = &slots.ended {
            return lose(pod, reason);
        }
        let slot = (1..=u8::MAX).find(|slot| !slots.pods.contains_key(slot)).expect("clients have few pods");
        slots.pods.insert(slot, pod.clone());
        self.send(PodCommand::Start { slot, config: config.to_owned(), keeps_running: pod.number == 0 });
    }

    /// Afterwards the pod has its last log, or is lost.
    pub async fn remove(&self, pod: &Arc<Pod>) {
        if let Some((&slot, _)) = self.slots.lock().unwrap().pods.iter().find(|(_, it)| Arc::ptr_eq(it, pod))
        {
            self.send(PodCommand::Remove { slot });
        }
        if timeout(RESPONDS_WITHIN, pod.until_gone()).await.is_err() {
            lose(pod, "Kubernetes did not respond when it was to be removed");
        }
    }

    /// Waits until the hook has removed everything.
    pub async fn close(&self) -> Result<()> {
        let _ = self.commands.send(None);
        let Some(mut child) = self.child.lock().unwrap().take() else { return Ok(()) };
        match timeout(RESPONDS_WITHIN, child.wait()).await {
            Ok(Ok(status)) if status.success() => Ok(()),
            Ok(_) => Err(last_words(&self.log).into()),
            Err(_) => {
                Err(format!("Kubernetes did not respond within {} s", RESPONDS_WITHIN.as_secs()).into())
            }
        }
    }

    fn send(&self, command: PodCommand) {
        // If the hook has ended, `dispatch` tells the pods.
        let _ = self.commands.send(Some(command));
    }
}

fn lose(pod: &Pod, reason: &str) {
    pod.update(PodStatus::Lost { reason: reason.to_owned() });
    pod.update(PodStatus::Gone);
}

async fn write_commands(mut queued: UnboundedReceiver<Option<PodCommand>>, mut input: ChildStdin) {
    while let Some(Some(command)) = queued.recv().await {
        let line = serde_json::to_string(&command).expect("model types serialise") + "\n";
        if input.write_all(line.as_bytes()).await.is_err() {
            break;
        }
    }
}

async fn next_report(reports: &mut Lines<BufReader<ChildStdout>>) -> Option<PodReport> {
    serde_json::from_slice(reports.next_line().await.ok()??.as_bytes()).ok()
}

async fn dispatch(mut reports: Lines<BufReader<ChildStdout>>, slots: Arc<Mutex<Slots>>, log: PathBuf) {
    while let Some(PodReport::Pod { slot, status }) = next_report(&mut reports).await {
        let pods = &mut slots.lock().unwrap().pods;
        let pod = if status == PodStatus::Gone { pods.remove(&slot) } else { pods.get(&slot).cloned() };
        if let Some(pod) = pod {
            pod.update(status);
        }
    }
    let reason = format!("the command that watches the pods ended: {}", last_words(&log));
    let mut slots = slots.lock().unwrap();
    std::mem::take(&mut slots.pods).values().for_each(|pod| lose(pod, &reason));
    slots.ended = Some(reason);
}

/// The hook is a command of Vaultquake, whose messages hold no secret.
fn last_words(log: &Path) -> String {
    let text = read_text(log).unwrap_or_default();
    let last = text.lines().rfind(|line| !line.trim().is_empty()).unwrap_or("it gave no reason");
    last.trim_start_matches("vaultquake: ").to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_model::record::Journal;

    async fn hook(script: &str, folder: &Path) -> Result<PodHook> {
        PodHook::start(script, Path::new(""), folder.join("log"), Vec::new()).await.map(|(hook, _)| hook)
    }

    #[tokio::test]
    async fn a_hook_that_fails_gives_its_reason_and_its_pods_are_lost() {
        let folder = tempfile::tempdir().unwrap();
        let refused = hook("echo 'vaultquake: forbidden' >&2; exit 3", folder.path()).await;
        assert_eq!(refused.err().unwrap().to_string(), "forbidden");

        let script = r#"read -r _; echo '{"prepared":{"namespace":"n","account":"a","api_url":"u"}}'; read -r _
            echo '{"pod":{"slot":1,"status":{"started":{"ago_ms":0}}}}'; echo gone >&2"#;
        let hook = hook(script, folder.path()).await.unwrap();
        let journal = Journal::create(&folder.path().join("journal"), std::time::Instant::now()).unwrap();
        for number in [1, 2] {
            let pod = Arc::new(Pod::requested("app", number, Some("f1"), &journal));
            hook.create(&pod, "");
            pod.until_gone().await;
            assert!(pod.state().lost.as_ref().unwrap().ends_with("ended: gone"));
            assert_eq!(pod.state().started.is_some(), number == 1);
        }
    }
}
