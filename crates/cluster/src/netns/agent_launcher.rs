//! Starts a link agent in an existing network namespace of this machine. Needs root. The agent is our child
//! process.
//!
//! It can also start an agent in a temporary namespace, to find out what agents can do on this machine.

use super::agent_connection::{AgentLauncher, Connection, Pipe};
use async_trait::async_trait;
use rustix::thread::{LinkNameSpaceType, UnshareFlags, move_into_link_name_space, unshare_unsafe};
use std::fs::File;
use std::io;
use std::os::fd::AsFd;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::Arc;
use tokio::io::BufReader;
use tokio::process::Command;
use vaultquake_model::error::Result;

/// The network namespace of a process. It stays valid if the process ends and its id is reused.
pub struct NamespaceOf {
    namespace: Arc<File>,
    exe: PathBuf,
}

impl NamespaceOf {
    /// `exe` is the path of this program. Our own namespace is refused, because it belongs to the machine and
    /// not to a node.
    pub fn process(pid: u32, exe: &Path) -> Result<Self, String> {
        let path = format!("/proc/{pid}/ns/net");
        let open = || -> io::Result<(File, bool)> {
            let namespace = File::open(&path)?;
            let ours = std::fs::metadata("/proc/self/ns/net")?.ino() == namespace.metadata()?.ino();
            Ok((namespace, ours))
        };
        match open() {
            Ok((namespace, false)) => Ok(Self { namespace: Arc::new(namespace), exe: exe.to_owned() }),
            Ok((_, true)) => {
                Err(format!("process {pid} uses the network of this machine, which is never disturbed"))
            }
            Err(error) => Err(format!("cannot enter the network namespace {path}: {error}")),
        }
    }
}

#[async_trait]
impl AgentLauncher for NamespaceOf {
    async fn open(&self) -> Result<Pipe, String> {
        let namespace = self.namespace.clone();
        Ok(start(&self.exe, move || {
            move_into_link_name_space(namespace.as_fd(), Some(LinkNameSpaceType::Network))
        })?)
    }
}

struct Fresh<'a>(&'a Path);

#[async_trait]
impl AgentLauncher for Fresh<'_> {
    async fn open(&self) -> Result<Pipe, String> {
        // SAFETY: the child only leaves its network namespace, and it shares no memory with another process.
        Ok(start(self.0, || unsafe { unshare_unsafe(UnshareFlags::NEWNET) })?)
    }
}

/// Starts an agent in a temporary namespace, to check whether this machine can disturb links by packet. The
/// inner result is the means by which packets are held back, or the reason why they cannot be. Leaves nothing
/// behind.
pub async fn try_agent(exe: &Path) -> Result<Result<String, String>, String> {
    let (connection, abilities) = Connection::open(&Fresh(exe)).await?;
    connection.close().await;
    Ok(abilities.holds)
}

/// Starts `exe link-agent`. `enter` is called in the child and must neither allocate memory nor block.
pub(crate) fn start(
    exe: &Path,
    enter: impl Fn() -> rustix::io::Result<()> + Send + Sync + 'static,
) -> Result<Pipe> {
    let mut command = Command::new(exe);
    command.arg("link-agent").stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
    // A signal from the terminal to us must not end the agent, because we have to heal first.
    command.process_group(0);
    // SAFETY: between fork and exec only one system call is made and nothing is allocated.
    unsafe {
        command.pre_exec(move || enter().map_err(io::Error::from));
    }
    let mut child = command.spawn().map_err(|error| match error.kind() {
        io::ErrorKind::PermissionDenied => {
            format!("a node's network namespace may only be entered by root: {error}")
        }
        _ => format!("cannot start the link agent {}: {error}", exe.display()),
    })?;
    match (child.stdin.take(), child.stdout.take()) {
        (Some(input), Some(output)) => Ok(Pipe {
            input: Box::new(input),
            output: Box::new(BufReader::new(output)),
            keep: Box::new(child),
        }),
        _ => Err("the link agent has no pipes".into()),
    }
}
