//! After everything has ended: searches the servers' logs for defects of the servers.

use super::defects::{LogStart, note_defects};
use super::{NodeRemains, RunFiles};
use std::fs::File;
use std::io::{self, BufRead, BufReader};
use vaultquake_cluster::machine::blocking;
use vaultquake_model::error::{Context, Result};
use vaultquake_model::record::Journal;
use vaultquake_model::{Defect, DefectSearch, Event, LogsRead, Unread};

/// Writes every defect to the journal. Returns whether one of them ended a server. Lines from before
/// `started_at` are ignored, because an attached cluster may have run for long.
pub async fn look_through_logs(
    remains: &RunFiles,
    started_at: jiff::Timestamp,
    journal: &Journal,
) -> io::Result<bool> {
    search_logs(remains, started_at.into(), journal).await
}

/// The same for a run whose clocks may be behind.
pub(crate) async fn search_logs(remains: &RunFiles, start: LogStart, journal: &Journal) -> io::Result<bool> {
    let remains = remains.clone();
    let journal = journal.clone();
    blocking(move || {
        let mut read = LogsRead::default();
        let mut broke_down = false;
        for node in &remains.nodes {
            let found = match defects_of(node) {
                Ok(found) => found,
                Err(reason) => {
                    read.unread.push(Unread { node: node.id.clone(), reason: reason.into(), absent: false });
                    continue;
                }
            };
            read.nodes.push(node.id.clone());
            broke_down |= note_defects(&node.id, found, start, &journal);
        }
        journal.write(Event::LogsRead(read));
        Ok(broke_down)
    })
    .await
}

fn defects_of(node: &NodeRemains) -> Result<Vec<Defect>> {
    let path = node.files.log.as_ref().ok_or("the path of the server log is not known")?;
    let mut log = File::open(path).map(BufReader::new).context("its log")?;
    let mut search = DefectSearch::default();
    let mut line = Vec::new();
    while log.read_until(b'\n', &mut line).context("its log")? > 0 {
        search.take(&String::from_utf8_lossy(&line));
        line.clear();
    }
    Ok(search.found())
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Instant;
    use vaultquake_cluster::backend::NodeFiles;
    use vaultquake_model::{Entry, NodeId};

    #[tokio::test]
    async fn only_panics_during_this_run_are_reported() {
        let folder = tempfile::tempdir().unwrap();
        let node = |name: &str, log: Option<&str>| {
            let path = folder.path().join(format!("{name}.log"));
            let log = log.map(|text| {
                std::fs::write(&path, text).unwrap();
                path
            });
            let files = NodeFiles { log, ..NodeFiles::default() };
            NodeRemains { id: NodeId::new(name), url: String::new(), files }
        };
        let panic = "panic: failed to store data\n\ngoroutine 1 [running]:\n";
        let old = format!("2026-11-22T03:00:00.000Z [INFO]  core: before\n{panic}");
        let new = format!("2026-11-22T03:00:07.000Z [INFO]  core: now\n{panic}");
        let scan = async |nodes| {
            let remains = RunFiles { nodes, kv_mount: String::new(), stored: String::new() };
            let path = folder.path().join("journal.jsonl");
            let journal = Journal::create(&path, Instant::now()).unwrap();
            let started_at = "2026-11-22T03:00:05Z".parse().unwrap();
            let broke_down = look_through_logs(&remains, started_at, &journal).await.unwrap();
            let text = std::fs::read_to_string(&path).unwrap();
            std::fs::remove_file(path).unwrap();
            let events =
                text.lines().map(|line| serde_json::from_slice::<Entry>(line.as_bytes()).unwrap().event);
            (broke_down, events.collect::<Vec<_>>())
        };
        let (broke_down, events) = scan(vec![node("n1", Some(&old)), node("n2", None)]).await;
        let [Event::LogsRead(read)] = &events[..] else { panic!("{events:?}") };
        assert!(!broke_down && read.nodes == [NodeId::new("n1")]);
        assert_eq!(read.unread[0].reason, "the path of the server log is not known");
        let (broke_down, events) = scan(vec![node("n1", Some(&new))]).await;
        let [Event::ServerDefect(defect), Event::LogsRead(_)] = &events[..] else { panic!("{events:?}") };
        assert!(broke_down && defect.after_ms == Some(2_000.0), "{defect:?}");
    }
}
