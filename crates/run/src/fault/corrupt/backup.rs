//! Snapshots as backups: whether that of a damaged leader has the damage, and whether a damaged one is
//! restored.

use super::injection::Injection;
use crate::fault::leadership::is_leader;
use crate::fault::{Applied, FaultContext};
use crate::snapshot::SNAPSHOT;
use flate2::read::GzDecoder;
use std::fs::File;
use std::io::{self, Read, Seek};
use std::time::Duration;
use vaultquake_client::ClientError;
use vaultquake_cluster::machine::blocking;
use vaultquake_cluster::snapshot::look_into;
use vaultquake_model::error::Result;
use vaultquake_model::{DamageEvent, DamageProbe, NodeId, Symptom, bail};

/// Enough for many GB.
const WITHIN: Duration = Duration::from_secs(30 * 60);
const PIECE_BYTES: u64 = 256 << 10;

/// A snapshot with valid checksums, in a file without a name in the node's private folder.
async fn take(context: &FaultContext, leader: &NodeId) -> Result<File> {
    let client = context.operator(leader)?;
    let mut file = tempfile::tempfile_in(context.store(leader)?.data.join(".."))?;
    client.get_file(SNAPSHOT, &mut file, WITHIN).await?;
    if !is_leader(&client).await? {
        bail!("{leader} stopped leading during its snapshot");
    }
    defect(&file).await?.map_or(Ok(file), |defect| Err(defect.into()))
}

/// Why the snapshot does not match its checksums. Leaves the file at its start.
async fn defect(file: &File) -> io::Result<Option<String>> {
    let mut file = file.try_clone()?;
    blocking(move || {
        file.rewind()?;
        let defect = look_into(&file).err();
        file.rewind().map(|()| defect)
    })
    .await
}

pub(super) async fn inspect(context: &FaultContext, injection: &Injection) -> Result<DamageEvent> {
    let file = take(context, &injection.node).await?;
    let intact = injection.secret.ciphertext.clone();
    Ok(DamageEvent::BackedUp { is_intact: blocking(move || contains(GzDecoder::new(file), &intact)).await? })
}

fn contains(mut stream: impl Read, wanted: &[u8]) -> io::Result<bool> {
    let mut window = Vec::new();
    while stream.by_ref().take(PIECE_BYTES).read_to_end(&mut window)? > 0 {
        if memchr::memmem::find(&window, wanted).is_some() {
            return Ok(true);
        }
        window.drain(..window.len().saturating_sub(wanted.len()));
    }
    Ok(false)
}

/// The restore is forced, as after a disaster, because that has the fewest checks.
pub(super) async fn restore_damaged(context: &FaultContext, injection: &Injection) -> Result<Applied> {
    let Injection { node, secret, corruption, .. } = injection;
    let client = context.operator(node)?;
    let file = secret.with_other_value(&client, take(context, node)).await?;
    let length = file.metadata()?.len();
    // The entries are in the middle of the archive.
    let (offset, evidence) = injection.damage(&file, length / 4..length / 4 * 3)?;
    let defect =
        defect(&file).await?.ok_or_else(|| format!("the {evidence}, but its contents are the same"))?;
    injection.record(node, DamageEvent::Injected { corruption: *corruption, offset, digest: None });
    let at_ms = context.journal.now_ms();
    let symptoms =
        match client.post_file("sys/storage/raft/snapshot-force", file, WITHIN, Box::new(|_| {})).await {
            Ok(_) => Ok(Vec::new()),
            // A refusal for another reason, such as a lost leadership, shows nothing.
            Err(ClientError::Refused { status, errors, .. }) if errors.contains("snapshot file") => {
                Ok(vec![Symptom::RestoreRefused(format!(
                    "{status}: {}",
                    errors.split_whitespace().collect::<Vec<_>>().join(" ")
                ))])
            }
            Err(error) => Err(error.into()),
        };
    let monitored = symptoms.map(|symptoms| DamageEvent::Monitored { symptoms });
    injection.record_probe(node, DamageProbe::Monitoring, monitored);
    Ok(Applied { at_ms, evidence: format!("the {evidence} ({defect}); {node} was asked to restore it") })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_is_found_across_two_pieces() {
        let stream = [&vec![0; PIECE_BYTES as usize - 2][..], b"value"].concat();
        assert!(contains(&stream[..], b"value").unwrap() && !contains(&stream[..], b"valve").unwrap());
    }
}
