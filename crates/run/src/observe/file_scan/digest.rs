//! Checks the files of the nodes during a long run, so that they can be removed. Nothing is removed before it
//! was joined with the history, and searched for secrets and defects.
//!
//! What is found goes to the journal at once, because the harness may be killed before the end. Each such
//! event contains all earlier ones.

use super::RunFiles;
use super::find_files::name;
use super::follow_audit::AuditFollower;
use super::plaintext::Searching;
use super::shorten_log::NodeLog;
use crate::observe::defects::{LogStart, note_defects};
use std::fs::{self, File};
use std::io;
use vaultquake_model::record::Journal;
use vaultquake_model::secret_scan::RunSecrets;
use vaultquake_model::{Event, NodeId, Operation, PlaceKind, PlaintextSearch, Unread};

pub struct Digest {
    audit: AuditFollower,
    logs: Vec<(NodeId, NodeLog)>,
    searching: Searching<'static>,
    secrets: RunSecrets,
    /// How many issued secrets the search includes.
    issued: usize,
    started_at: LogStart,
    journal: Journal,
}

impl Digest {
    pub fn new(
        files: &RunFiles,
        secrets: &RunSecrets,
        started_at: impl Into<LogStart>,
        journal: Journal,
    ) -> io::Result<Self> {
        let logs = files
            .nodes
            .iter()
            .filter_map(|node| Some((node.id.clone(), NodeLog::new(node.files.log.clone()?))));
        let searching = Searching::new(files, secrets, &|| false)?;
        Ok(Self {
            audit: AuditFollower::new(files),
            logs: logs.collect(),
            searching,
            secrets: secrets.clone(),
            issued: 0,
            started_at: started_at.into(),
            journal,
        })
    }

    /// Also searches for these passwords and keys, which are all that the load has kept so far.
    pub fn look_for_issued(&mut self, issued: &[(&str, String)]) -> io::Result<()> {
        if issued.len() > self.issued {
            self.issued = issued.len();
            self.searching.look_for(&self.secrets.clone().with_issued(issued))?;
        }
        Ok(())
    }

    pub fn acknowledge(&mut self, operation: &Operation) {
        self.audit.acknowledge(operation);
    }

    /// To be called about once a second, after the operations that have ended.
    pub fn read_audit_files(&mut self, now_us: u64) {
        let listed = self.audit.listed_missing();
        self.audit.look(now_us);
        if self.audit.listed_missing() > listed {
            self.journal.write(Event::AuditRead(Box::new(self.audit.so_far())));
        }
    }

    /// Whether `rotate_audit_files` has something to do.
    pub fn needs_rotation(&self, limit: u64) -> bool {
        self.audit.has_read_files() || !self.audit.too_large(limit).is_empty()
    }

    /// Removes the audit files that were read, and renames those of more than `limit` bytes on the nodes that
    /// are ready for it. Returns the nodes that must reopen their files.
    pub fn rotate_audit_files(
        &mut self,
        limit: u64,
        is_ready: impl Fn(&NodeId) -> bool,
    ) -> io::Result<Vec<NodeId>> {
        for (node, path) in self.audit.take_read_files() {
            self.search(PlaceKind::Audit, &node, &name(&path), File::open(&path)?)?;
            fs::remove_file(path)?;
        }
        let mut nodes = self.audit.too_large(limit);
        nodes.retain(is_ready);
        nodes.iter().try_for_each(|node| self.audit.rename(node, limit))?;
        Ok(nodes)
    }

    /// Shortens the logs that have grown by more than `limit` bytes.
    pub fn shorten_logs(&mut self, limit: u64) -> io::Result<()> {
        for index in 0..self.logs.len() {
            let (node, log) = &self.logs[index];
            let Some(end) = log.end_of_older_part(limit)? else { continue };
            let node = node.clone();
            let file = name(&log.path);
            let older = log.older_part(end)?;
            self.search(PlaceKind::ServerLog, &node, &format!("a removed part of {file}"), older)?;
            self.logs[index].1.shorten(end, |defects| {
                note_defects(&node, defects, self.started_at, &self.journal);
            })?;
        }
        Ok(())
    }

    fn search(&mut self, kind: PlaceKind, node: &NodeId, file: &str, text: impl io::Read) -> io::Result<()> {
        let listed = self.searching.found.hits.len();
        self.searching.text(kind, Some(node), file, text)?;
        if self.searching.found.hits.len() > listed {
            let mut found = self.searching.found.clone();
            let reason = "the run did not reach its end, so only removed files were searched".to_owned();
            found.unread.push(Unread { node: node.clone(), reason, absent: false });
            self.journal.write(Event::PlaintextSearched(Box::new(found)));
        }
        Ok(())
    }

    /// After the last operation: completes the join. Returns the search of the removed files, which that of
    /// the remaining ones continues.
    pub fn finish(self, now_us: u64) -> PlaintextSearch {
        self.journal.write(Event::AuditRead(Box::new(self.audit.finish(now_us))));
        self.searching.found
    }
}
