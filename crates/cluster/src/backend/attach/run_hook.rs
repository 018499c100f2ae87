//! Runs the shell commands of an attach file. Their output may contain secrets, so it is saved only after
//! they are masked, and no error quotes it. Only the terminal may show its last lines. Whether a hook may run
//! is decided before.

use super::intent_log::HookProcess;
use crate::machine::own_program;
use rustix::process::{Pid, Signal, kill_process_group};
use std::fs::{self, File, OpenOptions};
use std::io::{self, BufReader, BufWriter};
use std::os::fd::AsRawFd;
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::PathBuf;
use std::process::Stdio;
use std::time::{Duration, Instant};
use tokio::io::AsyncWriteExt;
use tokio::process::Command;
use vaultquake_input::kind_of;
use vaultquake_model::error::{Context, Error, Result};
use vaultquake_model::record::RecordError;
use vaultquake_model::secret_scan::Mask;
use vaultquake_model::{HookName, NodeId, bail};

/// The folder for the output of a run's hooks, in its private folder.
pub const HOOK_LOGS: &str = "hook-logs";
/// A hook that takes longer is killed.
pub const HOOK_WITHIN: Duration = Duration::from_secs(30);
/// A hook that heals may take this many times longer, because it may wait for a machine or a volume.
const HEALS_LONGER: u32 = 6;
const LAST_LINES: usize = 5;
const EVIDENCE_CHARS_MAX: usize = 300;

#[derive(Clone)]
pub struct HookRunner {
    /// The folder for the output of hooks.
    folder: PathBuf,
    /// The folder in which all hooks run, because their commands may contain relative paths.
    hooks_in: PathBuf,
    /// What hooks find in their environment, beside VQ_NODE and VQ_PEERS. The last value of a variable
    /// counts.
    variables: Vec<(&'static str, String)>,
    within: Duration,
    mask: Mask,
}

impl HookRunner {
    pub fn new(folder: PathBuf, hooks_in: PathBuf, version: String, mask: Mask) -> Self {
        let mut variables = vec![("VQ_VERSION", version)];
        // Some ready-made hooks are commands of this program.
        variables
            .extend(own_program().ok().map(|program| ("VQ_PROGRAM", program.to_string_lossy().into_owned())));
        Self { folder, hooks_in, variables, within: HOOK_WITHIN, mask }
    }

    /// The same runner, with one more variable for its hooks or another value for one.
    pub fn with(&self, name: &'static str, value: impl ToString) -> Self {
        let mut runner = self.clone();
        runner.variables.push((name, value.to_string()));
        runner
    }

    /// Runs a hook to its end. The command starts only after `began` has recorded its process, so that it can
    /// always be found and killed after our death. The error says which hook failed and how, and where its
    /// output is.
    pub async fn run(
        &self,
        hook: HookName,
        command: &str,
        node: &NodeId,
        peers: &[NodeId],
        began_as: impl FnOnce(HookProcess) -> Result<(), RecordError>,
    ) -> Result<Duration> {
        let began = Instant::now();
        let name = format!("hook `{}` of {node}", hook.name());
        let (log, path) = self.output_file(hook, node).explain(|error| {
            format!("{name}: cannot create a file for its output in {}: {error}", self.folder.display())
        })?;
        let peers: Vec<_> = peers.iter().map(NodeId::as_str).collect();
        let cannot = |error: &Error| format!("{name} cannot be run in {}: {error}", self.hooks_in.display());
        // A file without a name, so that nothing unmasked is left even if we are killed.
        let output = tempfile::tempfile().explain(cannot)?;
        let mut child = Command::new("sh")
            // The shell waits for a line before it runs the command. If we die first, that line never comes.
            .args(["-c", r#"read -r go && exec sh -c "$0" </dev/null"#])
            .arg(command)
            .current_dir(&self.hooks_in)
            .env("VQ_NODE", node.as_str())
            .env("VQ_PEERS", peers.join(","))
            .env("VQ_EVIDENCE", path.with_extension("evidence"))
            .envs(self.variables.clone())
            .stdin(Stdio::piped())
            .stdout(output.try_clone().explain(cannot)?)
            .stderr(output.try_clone().explain(cannot)?)
            // In a process group of its own, the hook is killed with everything it started, and a Ctrl-C at
            // the terminal does not reach it.
            .process_group(0)
            .spawn()
            .explain(cannot)?;
        let group = child.id().and_then(|id| Pid::from_raw(id as i32));
        let mut gate = child.stdin.take();
        let let_go = async {
            let process = HookProcess::of(child.id().unwrap_or_default())?;
            began_as(process)?;
            Ok(gate.as_mut().ok_or("it has no standard input")?.write_all(b"go\n").await?)
        };
        let let_go: Result<()> = let_go.await;
        drop(gate);
        if let Err(error) = let_go {
            let _ = child.wait().await;
            return Err(error.explain(cannot));
        }
        let where_output = format!("its output is in {}", path.display());
        let within = if hook.heals() { self.within * HEALS_LONGER } else { self.within };
        tracing::info!("running {name}, at most {:.0} s", within.as_secs_f64());
        let ended = tokio::time::timeout(within, child.wait()).await;
        if ended.is_err() {
            if let Some(group) = group {
                let _ = kill_process_group(group, Signal::KILL);
            }
            let _ = child.wait().await;
        }
        self.mask.add_command(command);
        // A full disk must not turn a heal that has succeeded into a failure.
        let _ = self.save(&output, log);
        match ended {
            Ok(Ok(status)) if status.success() => Ok(began.elapsed()),
            Ok(Ok(status)) => bail!("{name} failed with {status}; {where_output}"),
            Ok(Err(error)) => {
                bail!("{name}: cannot tell how it ended: {error}; {where_output}")
            }
            Err(_) => bail!("{name} was killed after {} s; {where_output}", within.as_secs_f64()),
        }
    }

    /// The output is opened again, because a process that the hook has left may still write at its offset.
    fn save(&self, output: &File, log: File) -> io::Result<()> {
        let output = File::open(format!("/proc/self/fd/{}", output.as_raw_fd()))?;
        self.mask.masker()?.copy(BufReader::new(output), BufWriter::new(log))
    }

    /// The last lines of the latest output of this hook of the node.
    pub fn last_lines(&self, hook: HookName, node: &NodeId) -> Vec<String> {
        let output = self.latest(hook, node).and_then(|path| fs::read(path).ok()).unwrap_or_default();
        let lines = String::from_utf8_lossy(&output);
        let lines: Vec<String> = lines.lines().map(printable).filter(|line| !line.is_empty()).collect();
        lines[lines.len().saturating_sub(LAST_LINES)..].to_vec()
    }

    /// What the latest such hook of the node wrote into the file VQ_EVIDENCE: one line for the journal, with
    /// `; ` before it. Empty if it wrote none.
    pub fn evidence(&self, hook: HookName, node: &NodeId) -> String {
        let path = self.latest(hook, node).map(|path| path.with_extension("evidence"));
        let text = path.and_then(|path| fs::read(path).ok()).unwrap_or_default();
        let line = String::from_utf8_lossy(&text).lines().next().map(printable).unwrap_or_default();
        let line = self.mask.text(&line);
        if line.is_empty() {
            line
        } else {
            format!("; {}", line.chars().take(EVIDENCE_CHARS_MAX).collect::<String>())
        }
    }

    fn latest(&self, hook: HookName, node: &NodeId) -> Option<PathBuf> {
        let outputs = (1u32..).map(|number| self.output_path(hook, node, number));
        outputs.take_while(|path| path.exists()).last()
    }

    fn output_path(&self, hook: HookName, node: &NodeId, number: u32) -> PathBuf {
        let plain = |c: char| if c.is_ascii_alphanumeric() || "-_".contains(c) { c } else { '_' };
        let node: String = node.as_str().chars().map(plain).collect();
        self.folder.join(format!("{node}-{}-{number}.log", hook.name()))
    }

    fn output_file(&self, hook: HookName, node: &NodeId) -> io::Result<(File, PathBuf)> {
        fs::DirBuilder::new().recursive(true).mode(0o700).create(&self.folder)?;
        for number in 1u32.. {
            let path = self.output_path(hook, node, number);
            match OpenOptions::new().append(true).create_new(true).mode(0o600).open(&path) {
                Ok(file) => return Ok((file, path)),
                Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
                Err(error) => return Err(error),
            }
        }
        Err(io::ErrorKind::AlreadyExists.into())
    }
}

fn printable(line: &str) -> String {
    let mut words = line.split(|c: char| c.is_whitespace() || "=:'\",".contains(c));
    if words.any(|word| kind_of(word).is_some()) {
        "(hidden: this line may contain a secret)".to_owned()
    } else {
        line.chars().filter(|c| !c.is_control()).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::machine::poll_until;
    use std::path::Path;

    fn runner(folder: &Path) -> HookRunner {
        HookRunner {
            folder: folder.join("hooks"),
            hooks_in: folder.to_owned(),
            variables: vec![("VQ_VERSION", "2.7.2".into())],
            within: Duration::from_millis(500),
            mask: Mask::default(),
        }
    }

    async fn run(folder: &Path, command: &str) -> Result<Duration> {
        let peers = [NodeId::new("n2"), NodeId::new("n3")];
        runner(folder).run(HookName::Kill, command, &NodeId::new("n1"), &peers, |_| Ok(())).await
    }

    #[tokio::test]
    async fn a_hook_runs_in_its_folder_with_empty_input() {
        let folder = tempfile::tempdir().unwrap();
        run(folder.path(), "cat; touch here").await.unwrap();
        assert!(folder.path().join("here").exists());
    }

    #[tokio::test]
    async fn a_hook_that_cannot_be_recorded_never_starts() {
        let folder = tempfile::tempdir().unwrap();
        let full = RecordError { path: "intents".into(), source: io::ErrorKind::StorageFull.into() };
        let node = NodeId::new("n1");
        let ran = runner(folder.path()).run(HookName::Kill, "touch here", &node, &[], |_| Err(full)).await;
        assert!(ran.unwrap_err().to_string().contains("cannot write intents"));
        assert!(!folder.path().join("here").exists());
    }

    #[tokio::test]
    async fn another_process_can_kill_a_recorded_hook_and_nothing_else() {
        let folder = tempfile::tempdir().unwrap();
        let (sender, receiver) = std::sync::mpsc::channel();
        let node = NodeId::new("n1");
        let slow = HookRunner { within: HOOK_WITHIN, ..runner(folder.path()) };
        let began = Instant::now();
        let ran = slow.run(
            HookName::Kill,
            "touch begun; sleep 60; touch here",
            &node,
            &[],
            |process: HookProcess| {
                sender.send(process).unwrap();
                Ok(())
            },
        );
        let other = async {
            let has_begun = poll_until(Duration::from_secs(10), || folder.path().join("begun").exists());
            assert!(has_begun.await, "the hook does not begin");
            let process = receiver.recv().unwrap();
            // The same process id, but of a process that started later.
            assert!(!HookProcess { started_ticks: process.started_ticks + 1, ..process }.end());
            assert!(process.end());
        };
        let (ran, ()) = tokio::join!(ran, other);
        assert!(ran.unwrap_err().to_string().contains("signal: 9"));
        assert!(began.elapsed() < Duration::from_secs(20) && !folder.path().join("here").exists());
    }

    #[tokio::test]
    async fn a_hook_receives_its_node_its_peers_and_the_version() {
        let folder = tempfile::tempdir().unwrap();
        run(folder.path(), "echo $VQ_NODE $VQ_PEERS $VQ_VERSION; echo words >&2").await.unwrap();
        let output = fs::read_to_string(folder.path().join("hooks/n1-kill-1.log")).unwrap();
        assert_eq!(output, "n1 n2,n3 2.7.2\nwords\n");
    }

    #[tokio::test]
    async fn the_secrets_that_a_hook_prints_are_not_saved() {
        let folder = tempfile::tempdir().unwrap();
        run(folder.path(), "SSH_PASSWORD=hush-1 sh -c 'echo $SSH_PASSWORD s.madeUpMadeUpMadeUpMadeU'")
            .await
            .unwrap();
        let output = fs::read_to_string(folder.path().join("hooks/n1-kill-1.log")).unwrap();
        assert_eq!(output, "(secret) (secret)\n");
    }

    #[tokio::test]
    async fn a_hook_can_hand_in_one_line_of_evidence() {
        let folder = tempfile::tempdir().unwrap();
        let evidence = || runner(folder.path()).evidence(HookName::Kill, &NodeId::new("n1"));
        run(folder.path(), "echo not this").await.unwrap();
        assert_eq!(evidence(), "");
        run(folder.path(), "echo 'restarts: 1' > $VQ_EVIDENCE; echo more >> $VQ_EVIDENCE").await.unwrap();
        assert_eq!(evidence(), "; restarts: 1");
        run(folder.path(), "echo s.madeUpMadeUpMadeUpMadeU > $VQ_EVIDENCE").await.unwrap();
        assert!(evidence().contains("hidden"), "{}", evidence());
    }

    #[tokio::test]
    async fn an_error_names_the_hook_its_exit_code_and_its_log_without_quoting_the_log() {
        let folder = tempfile::tempdir().unwrap();
        let error = run(folder.path(), "echo hush; exit 7").await.unwrap_err();
        for part in ["hook `kill` of n1", "exit status: 7", "n1-kill-1.log"] {
            assert!(error.to_string().contains(part), "{error}");
        }
        assert!(!error.to_string().contains("hush"), "{error}");
    }

    #[tokio::test]
    async fn the_last_lines_are_those_of_the_latest_output() {
        let folder = tempfile::tempdir().unwrap();
        let lines = || runner(folder.path()).last_lines(HookName::Kill, &NodeId::new("n1"));
        assert!(lines().is_empty());
        run(folder.path(), "echo before").await.unwrap();
        run(folder.path(), "seq 9; echo; printf 'red\\033\\n' >&2").await.unwrap();
        assert_eq!(lines(), ["6", "7", "8", "9", "red"]);
    }

    #[tokio::test]
    async fn a_hook_that_hangs_is_killed_with_its_children() {
        let folder = tempfile::tempdir().unwrap();
        let error = run(folder.path(), "sleep 60 & echo $!; wait").await.unwrap_err();
        assert!(error.to_string().contains("was killed after 0.5 s"), "{error}");
        let output = fs::read_to_string(folder.path().join("hooks/n1-kill-1.log")).unwrap();
        let stat = format!("/proc/{}/stat", output.trim());
        // The process is gone, or is a zombie that nobody has reaped yet.
        let is_over = || !fs::read_to_string(&stat).is_ok_and(|text| !text.contains(") Z "));
        assert!(poll_until(Duration::from_secs(5), is_over).await, "the hook's child is still alive");
    }
}
