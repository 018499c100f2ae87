//! Reads the audit files while the servers write them, and joins them with the operations of the last
//! seconds.
//!
//! A server writes its entries before it responds. So an operation that ended at some moment has its entries
//! within the lengths that the files had then. Each look notes these lengths, and reads up to those of `LAG`
//! looks before. By then every operation with an entry in that part has ended, so no entry has to be kept.

use super::RunFiles;
use super::audit::{Join, LINE_MAX};
use super::find_files::name;
use std::collections::VecDeque;
use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, Read, Seek, SeekFrom};
use std::os::unix::fs::MetadataExt;
use std::path::PathBuf;
use vaultquake_model::{AuditFileRead, AuditRead, NodeId, Operation, Unread};

/// Looks are at least a second apart, and the deadline of a request is 10 s.
pub(super) const LAG: usize = 15;
/// How long an entry may take to appear in a file that another machine writes.
const SLACK_US: u64 = 15_000_000;

pub(super) struct AuditFollower {
    join: Join,
    mount: String,
    devices: Vec<Device>,
    /// The times of the looks that were not read yet.
    looks_us: VecDeque<u64>,
    read_until_us: u64,
    unread: Vec<Unread>,
}

/// The files that have had one path.
struct Device {
    path: PathBuf,
    counted: AuditFileRead,
    /// The newest one is last.
    files: Vec<Followed>,
    rotations: u64,
    /// Why some of its entries may not have been read.
    error: Option<io::Error>,
}

struct Followed {
    file: File,
    inode: u64,
    offset: u64,
    /// The length at each look that was not read yet.
    lengths: VecDeque<u64>,
    /// The number of looks since another file took its path.
    replaced_for: usize,
    /// Its new name, if it was rotated here.
    renamed: Option<PathBuf>,
}

impl AuditFollower {
    /// Entries that exist already are skipped.
    pub fn new(files: &RunFiles) -> Self {
        let mut devices = Vec::<Device>::new();
        let mut unread = Vec::new();
        for node in &files.nodes {
            if node.files.audit.is_empty() {
                let reason = "the path of the audit files is not known".into();
                unread.push(Unread { node: node.id.clone(), reason, absent: false });
            }
            for path in &node.files.audit {
                // Nodes may share an audit file.
                if devices.iter().all(|device| device.path != *path) {
                    devices.push(Device::new(&node.id, path.clone()));
                }
            }
        }
        let mount = files.kv_mount.clone();
        Self { join: Join::default(), mount, devices, looks_us: VecDeque::new(), read_until_us: 0, unread }
    }

    pub fn acknowledge(&mut self, operation: &Operation) {
        if operation.sent_us < self.read_until_us {
            // The harness was held up, and its entries may have been read already.
            self.join.give_up(operation)
        } else {
            self.join.acknowledge(operation)
        }
    }

    /// All operations that have ended must be acknowledged first.
    pub fn look(&mut self, now_us: u64) {
        self.note_lengths(now_us);
        if self.looks_us.len() > LAG {
            self.read_oldest_look();
        }
    }

    fn note_lengths(&mut self, now_us: u64) {
        for device in &mut self.devices {
            let noted = device.note_lengths(self.looks_us.len());
            device.remember(noted);
        }
        self.looks_us.push_back(now_us);
    }

    fn read_oldest_look(&mut self) {
        let Some(look_us) = self.looks_us.pop_front() else { return };
        self.read_until_us = look_us;
        self.join.now_us = look_us;
        for device in &mut self.devices {
            let mut failed = Ok(());
            for followed in &mut device.files {
                failed = failed.and(followed.read(|line| {
                    device.counted.bytes += line.len() as u64 + 1;
                    self.join.take(line, &self.mount, &mut device.counted);
                }));
            }
            device.remember(failed);
            // Somebody else has rotated these.
            device.files.retain(|followed| followed.renamed.is_some() || !followed.is_read());
        }
        self.join.settle(look_us.saturating_sub(SLACK_US));
    }

    /// The nodes with an audit file of more than `limit` bytes.
    pub fn too_large(&self, limit: u64) -> Vec<NodeId> {
        let large = self.devices.iter().filter(|device| device.is_larger(limit));
        let mut nodes: Vec<_> = large.map(|device| device.counted.node.clone()).collect();
        nodes.dedup();
        nodes
    }

    /// Renames the large files of a node. It goes on writing to them until it is asked to reopen them.
    pub fn rename(&mut self, node: &NodeId, limit: u64) -> io::Result<()> {
        let is_due = |device: &&mut Device| device.counted.node == *node && device.is_larger(limit);
        for device in self.devices.iter_mut().filter(is_due) {
            device.rotations += 1;
            let to = device.path.with_file_name(format!("{}.{}", name(&device.path), device.rotations));
            fs::rename(&device.path, &to)?;
            device.files.last_mut().expect("it is large").renamed = Some(to);
        }
        Ok(())
    }

    pub fn has_read_files(&self) -> bool {
        self.devices.iter().flat_map(|device| &device.files).any(Followed::is_read)
    }

    /// The renamed files that were read to their end, and that no server writes any more.
    pub fn take_read_files(&mut self) -> Vec<(NodeId, PathBuf)> {
        let mut read = Vec::new();
        for device in &mut self.devices {
            let paths = device.files.extract_if(.., |followed| followed.is_read()).flat_map(|it| it.renamed);
            read.extend(paths.map(|path| (device.counted.node.clone(), path)));
        }
        read
    }

    pub fn listed_missing(&self) -> usize {
        self.join.listed_missing()
    }

    /// What is decided so far.
    pub fn so_far(&self) -> AuditRead {
        let mut read = self.join.so_far();
        read.unread.clone_from(&self.unread);
        for Device { counted, files, error, .. } in &self.devices {
            let node = counted.node.clone();
            let file = &counted.file;
            let reason = match error {
                Some(error) => Some(format!("{file}: {error}")),
                None => {
                    if files.is_empty() {
                        Some(format!("{file}: there is no {file}"))
                    } else {
                        None
                    }
                }
            };
            read.unread.extend(reason.map(|reason| Unread { node, reason, absent: error.is_none() }));
            if !files.is_empty() {
                read.files.push(counted.clone());
            }
        }
        read
    }

    /// After the last operation.
    pub fn finish(mut self, now_us: u64) -> AuditRead {
        self.note_lengths(now_us);
        while !self.looks_us.is_empty() {
            self.read_oldest_look();
        }
        self.join.settle_all();
        self.so_far()
    }
}

impl Device {
    fn new(node: &NodeId, path: PathBuf) -> Self {
        let counted =
            AuditFileRead { node: node.clone(), file: name(&path), bytes: 0, entries: 0, broken: 0 };
        let mut device = Self { path, counted, files: Vec::new(), rotations: 0, error: None };
        let opened = device.note_lengths(0);
        device.remember(opened);
        for followed in &mut device.files {
            followed.offset = followed.lengths.pop_front().unwrap_or(0);
        }
        device
    }

    fn remember(&mut self, result: io::Result<()>) {
        self.error = self.error.take().or(result.err());
    }

    /// `earlier` is the number of looks that were not read yet.
    fn note_lengths(&mut self, earlier: usize) -> io::Result<()> {
        let opened = self.open_new_file(earlier);
        let newest = self.files.len().saturating_sub(1);
        for (index, followed) in self.files.iter_mut().enumerate() {
            followed.lengths.push_back(followed.file.metadata().map_or(followed.offset, |about| about.len()));
            followed.replaced_for += usize::from(index < newest);
        }
        opened
    }

    fn open_new_file(&mut self, earlier: usize) -> io::Result<()> {
        let file = match File::open(&self.path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
            file => file?,
        };
        let inode = file.metadata()?.ino();
        if self.files.iter().all(|followed| followed.inode != inode) {
            let lengths = vec![0; earlier].into();
            self.files.push(Followed { file, inode, offset: 0, lengths, replaced_for: 0, renamed: None });
        }
        Ok(())
    }

    fn is_larger(&self, limit: u64) -> bool {
        self.files.last().is_some_and(|last| last.renamed.is_none() && last.lengths.back() > Some(&limit))
    }
}

impl Followed {
    /// Calls `f` for each whole line up to the length at the oldest look.
    fn read(&mut self, mut f: impl FnMut(&[u8])) -> io::Result<()> {
        let length = self.lengths.pop_front().unwrap_or(self.offset);
        if length < self.offset {
            self.offset = 0;
            return Err(io::Error::other("it was truncated during the run; rotate it by renaming"));
        }
        self.file.seek(SeekFrom::Start(self.offset))?;
        let mut reader = BufReader::with_capacity(1 << 16, (&self.file).take(length - self.offset));
        // A kill may have cut off the last line, and nothing follows it in a file that was replaced.
        let is_final = self.replaced_for > LAG && self.lengths.back() == Some(&length);
        let mut line = Vec::new();
        loop {
            line.clear();
            let read = reader.by_ref().take(LINE_MAX).read_until(b'\n', &mut line)? as u64;
            if read == 0 || (!line.ends_with(b"\n") && read < LINE_MAX && !is_final) {
                return Ok(());
            }
            self.offset += read;
            f(line.strip_suffix(b"\n").unwrap_or(&line));
        }
    }

    fn is_read(&self) -> bool {
        self.replaced_for > LAG && self.lengths.back() == Some(&self.offset)
    }
}
