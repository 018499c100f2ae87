//! Shortens the log of a node in a long run. Of the older part, only the lines about leadership stay in the
//! file, because they are judged. The whole part goes into a compressed file, of which the newest ones are
//! kept.

use flate2::Compression;
use flate2::write::GzEncoder;
use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, Read, Seek, SeekFrom, Take, Write};
use std::path::PathBuf;
use vaultquake_cluster::backend::while_logs_rest;
use vaultquake_model::{Defect, DefectSearch, LEADERSHIP_MESSAGES};

pub(super) const PARTS_KEPT: u64 = 16;

pub(super) struct NodeLog {
    pub path: PathBuf,
    /// The length of the beginning of the file, which is shortened already.
    kept: u64,
    parts: u64,
}

impl NodeLog {
    pub fn new(path: PathBuf) -> Self {
        Self { path, kept: 0, parts: 0 }
    }

    /// Where the older part ends, if the log has grown by more than `limit`. A message begins there, so no
    /// panic is cut in two. The newest lines stay, because they say why a server ended.
    pub fn end_of_older_part(&self, limit: u64) -> io::Result<Option<u64>> {
        let length = fs::metadata(&self.path).map_or(0, |about| about.len());
        if length <= self.kept + limit {
            return Ok(None);
        }
        let mut at = length - limit / 16;
        let mut tail = self.part(at, length)?;
        loop {
            at += tail.skip_until(b'\n')? as u64;
            match tail.fill_buf()?.first() {
                None => return Ok(None),
                // A time, or a message in JSON.
                Some(b'0'..=b'9' | b'{') => return Ok(Some(at)),
                Some(_) => {}
            }
        }
    }

    pub fn older_part(&self, end: u64) -> io::Result<BufReader<Take<File>>> {
        self.part(self.kept, end)
    }

    fn part(&self, from: u64, to: u64) -> io::Result<BufReader<Take<File>>> {
        let mut file = File::open(&self.path)?;
        file.seek(SeekFrom::Start(from))?;
        Ok(BufReader::new(file.take(to - from)))
    }

    fn beside(&self, ending: &str) -> PathBuf {
        self.path.with_file_name(format!("{}.{ending}", super::find_files::name(&self.path)))
    }

    /// Removes the older part. `note` gets its defects before it is gone.
    pub fn shorten(&mut self, end: u64, note: impl FnOnce(Vec<Defect>)) -> io::Result<()> {
        self.parts += 1;
        let mut packed =
            GzEncoder::new(File::create(self.beside(&format!("{}.gz", self.parts)))?, Compression::fast());
        let mut shorter = File::create(self.beside("part"))?;
        if self.kept == 0 {
            let rest = format!("the newest {PARTS_KEPT} of the removed parts are in the .gz files");
            writeln!(
                shorter,
                "Vaultquake has shortened older parts to their lines about leadership; {rest}."
            )?;
        }
        io::copy(&mut self.part(0, self.kept)?, &mut shorter)?;
        let mut older = self.older_part(end)?;
        let mut line = Vec::new();
        let mut search = DefectSearch::default();
        while older.read_until(b'\n', &mut line)? > 0 {
            packed.write_all(&line)?;
            let text = String::from_utf8_lossy(&line);
            search.take(&text);
            if LEADERSHIP_MESSAGES.iter().any(|message| text.contains(message)) {
                shorter.write_all(&line)?;
            }
            line.clear();
        }
        packed.finish()?;
        note(search.found());
        self.kept = shorter.stream_position()?;
        while_logs_rest(|| {
            io::copy(&mut self.part(end, u64::MAX)?, &mut shorter)?;
            fs::rename(self.beside("part"), &self.path)
        })?;
        if let Some(oldest) = self.parts.checked_sub(PARTS_KEPT) {
            // There is no part 0, and a person may have moved the others.
            let _ = fs::remove_file(self.beside(&format!("{oldest}.gz")));
        }
        Ok(())
    }
}
