//! `rotate-audit`: does what a log rotation does. The node's audit file is renamed, and SIGHUP tells the
//! server to open a new one. There is nothing to heal. The supervisor of a host can name another rotation.

use super::per_node::{NodeFault, PerNode};
use super::{Applied, EVERY, FaultContext, FaultError, Injected, JointFault};
use crate::observe::forwards;
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;
use tokio::fs;
use vaultquake_client::wait_until;
use vaultquake_cluster::backend::{Ability, Signal};
use vaultquake_model::{LogRotation, NodeId};

pub struct RotateAudit;

struct RotateOnNode;

/// A server opens its files again within milliseconds of the signal.
const REOPENED_WITHIN: Duration = Duration::from_secs(10);

/// Stands for the time in which logrotate syncs the copy of a large file, before it truncates the original.
const COPY_SYNCED_AFTER: Duration = Duration::from_secs(1);

/// An audit file and its new name.
struct Rotated {
    from: PathBuf,
    to: PathBuf,
    bytes: u64,
}

impl JointFault for RotateAudit {
    fn needs(&self) -> Vec<Ability> {
        RotateOnNode.needs().to_vec()
    }

    /// Leaves out standbys that forward every request: they write no entry, so a rotation could show no
    /// effect.
    async fn inject(&self, context: &FaultContext, id: &str, nodes: &[NodeId]) -> Injected {
        let mut auditing = Vec::new();
        let mut left_out = Vec::new();
        for node in nodes {
            match context.client(node) {
                _ if own_rotation(context, node) == Some(LogRotation::Stop) => auditing.push(node.clone()),
                Ok(client) if forwards(&client.with_token(&context.access.root_token)).await => {
                    left_out.push(format!("{node} forwards every request and writes no audit entries"));
                }
                _ => auditing.push(node.clone()),
            }
        }
        if auditing.is_empty() {
            return Injected { hit: Vec::new(), applied: Err(left_out.join("; ")) };
        }
        let mut injected = PerNode(RotateOnNode).inject(context, id, &auditing).await;
        if let Ok(applied) = &mut injected.applied {
            applied.evidence.extend(left_out.iter().flat_map(|reason| ["; ", reason]));
        }
        injected
    }
}

impl NodeFault for RotateOnNode {
    fn needs(&self) -> &'static [Ability] {
        &[Ability::RotateAudit]
    }

    async fn inject(&self, context: &FaultContext, node: &NodeId) -> Result<Applied, FaultError> {
        let files = context.cluster.files(node).audit;
        if files.is_empty() {
            return Err(FaultError::NotApplicable(format!("{node} has no audit file that could be rotated")));
        }
        if let Some(rotation) = own_rotation(context, node) {
            return rotate_without_reopening(context, node, rotation, &files).await;
        }
        let mut rotated = Vec::new();
        for file in files {
            match rename(&file).await {
                Ok(done) => rotated.push(done),
                Err(error) => {
                    give_back(&rotated).await;
                    return Err(FaultError::NotApplicable(format!(
                        "cannot rename {}: {error}",
                        file.display()
                    )));
                }
            }
        }
        let signal = match context.signal(node, Signal::Reopen).await {
            Ok(signal) => signal,
            Err(error) => {
                // The server keeps writing to the open file, whatever its name is.
                give_back(&rotated).await;
                return Err(error);
            }
        };
        let mut evidence = vec![format!("{node}: {}", signal.evidence)];
        for file in &rotated {
            let grown = grows(context, node, &file.from).await?;
            let took_ms = context.journal.now_ms() - signal.at_ms;
            evidence.push(format!(
                "{} was renamed to {} with {} bytes, and the new file has {grown} after {took_ms:.0} ms",
                name(&file.from),
                name(&file.to),
                file.bytes
            ));
        }
        Ok(Applied { at_ms: signal.at_ms, evidence: evidence.join(", ") })
    }
}

fn own_rotation(context: &FaultContext, node: &NodeId) -> Option<LogRotation> {
    context.cluster.supervised(node)?.supervisor.log_rotation
}

async fn rotate_without_reopening(
    context: &FaultContext,
    node: &NodeId,
    rotation: LogRotation,
    files: &[PathBuf],
) -> Result<Applied, FaultError> {
    if rotation == LogRotation::Stop {
        let stopped = context.signal(node, Signal::Stop).await?;
        context.stays_down(node, "the log rotation stopped it, and its unit does not restart it".to_owned());
        return Ok(stopped);
    }
    let at_ms = context.journal.now_ms();
    let mut evidence = format!("{node} got no signal");
    for file in files {
        let cannot = |error| FaultError::Failed(format!("cannot rotate {}: {error}", file.display()));
        let done = set_aside(file, rotation).await.map_err(cannot)?;
        evidence += &format!(", {} was {done}", name(file));
    }
    Ok(Applied { at_ms, evidence })
}

/// Returns what was done. A copy stays uncompressed, so that its entries can be searched.
async fn set_aside(file: &Path, rotation: LogRotation) -> io::Result<String> {
    if rotation == LogRotation::Rename {
        return Ok(format!("renamed with {} bytes", rename(file).await?.bytes));
    }
    let bytes = fs::copy(file, free_name(file).await?).await?;
    if rotation == LogRotation::CopyTruncate {
        tokio::time::sleep(COPY_SYNCED_AFTER).await;
        fs::write(file, "").await?;
        return Ok(format!("copied with {bytes} bytes and truncated"));
    }
    fs::remove_file(file).await?;
    Ok(format!("copied with {bytes} bytes and removed"))
}

/// The first of `audit.log.1`, `audit.log.2` and so on.
async fn free_name(file: &Path) -> io::Result<PathBuf> {
    let mut number = 1;
    loop {
        let mut name = file.as_os_str().to_owned();
        name.push(format!(".{number}"));
        let to = PathBuf::from(name);
        if !fs::try_exists(&to).await? {
            return Ok(to);
        }
        number += 1;
    }
}

async fn rename(file: &Path) -> io::Result<Rotated> {
    let to = free_name(file).await?;
    fs::rename(file, &to).await?;
    let bytes = fs::metadata(&to).await?.len();
    Ok(Rotated { from: file.to_owned(), to, bytes })
}

/// Restores the old name where the server has not created a new file.
async fn give_back(rotated: &[Rotated]) {
    for Rotated { from, to, .. } in rotated {
        if !fs::try_exists(from).await.unwrap_or(true) {
            let _ = fs::rename(to, from).await;
        }
    }
}

/// Sends requests that must be audited until the new file contains an entry. Returns the size of the file.
async fn grows(context: &FaultContext, node: &NodeId, file: &Path) -> Result<String, FaultError> {
    let client = context.operator(node)?;
    let what = format!("{node} writes to a new {}", name(file));
    let grown = wait_until(&what, REOPENED_WITHIN, EVERY, || async {
        let response = client.get("auth/token/lookup-self").await;
        match fs::metadata(file).await {
            Ok(about) if about.len() > 0 && response.is_ok() => Ok(about.len()),
            Ok(about) => Err(format!("it has {} bytes", about.len())),
            Err(error) => Err(error.to_string()),
        }
    });
    Ok(format!("{} bytes", grown.await?))
}

fn name(path: &Path) -> String {
    path.file_name().unwrap_or_default().to_string_lossy().into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fault::testing::context;
    use vaultquake_client::testing::Scripted;

    #[tokio::test]
    async fn a_node_whose_audit_file_is_not_known_is_left_alone() {
        let server = Scripted::start(|_, _| None).await;
        let (context, _folder) = context(&[&server], None);
        match RotateOnNode.inject(&context, &NodeId::new("n1")).await {
            Err(FaultError::NotApplicable(reason)) => {
                assert!(reason.contains("n1 has no audit file"), "{reason}")
            }
            other => panic!("{:?}", other.map(|applied| applied.evidence)),
        }
    }

    #[tokio::test]
    async fn a_rotation_on_forwarding_standbys_alone_has_no_effect() {
        let server = Scripted::start(|_, _| Some((307, serde_json::Value::Null))).await;
        let (context, _folder) = context(&[&server], None);
        let injected = RotateAudit.inject(&context, "f1", &[NodeId::new("n1")]).await;
        assert_eq!(injected.applied.err().unwrap(), "n1 forwards every request and writes no audit entries");
    }

    #[tokio::test]
    async fn a_file_gets_the_first_free_name_and_can_get_its_old_name_back() {
        let folder = tempfile::tempdir().unwrap();
        let at = |name: &str| folder.path().join(name);
        std::fs::write(at("audit.log"), "entries").unwrap();
        std::fs::write(at("audit.log.1"), "older").unwrap();
        let rotated = rename(&at("audit.log")).await.unwrap();
        assert_eq!((rotated.bytes, &rotated.to), (7, &at("audit.log.2")));
        assert!(!at("audit.log").exists());
        let rotated = [rotated];
        give_back(&rotated).await;
        assert_eq!(std::fs::read_to_string(at("audit.log")).unwrap(), "entries");
        // A restarted server has created a new file, which must not be overwritten.
        let again = [rename(&at("audit.log")).await.unwrap()];
        std::fs::write(at("audit.log"), "newer").unwrap();
        give_back(&again).await;
        assert_eq!(std::fs::read_to_string(at("audit.log")).unwrap(), "newer");
        assert!(rename(&at("no.log")).await.is_err());
    }
}
