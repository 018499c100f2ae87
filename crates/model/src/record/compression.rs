//! The compressed history of a long run: one Zstandard frame for each batch of lines. The frames are
//! independent of each other, so the file can be read while it grows and after a SIGKILL, and `zstdcat` reads
//! it too.

use std::fs::File;
use std::io::{self, BufRead, BufReader, Read, Seek, SeekFrom, Take};
use std::path::Path;
use zstd::bulk::Compressor;
use zstd::stream::raw::{Decoder, Operation};
use zstd::zstd_safe::CParameter;

/// The fastest regular level. Higher ones make a history hardly smaller, because most of it is numbers and
/// digests.
const LEVEL: i32 = 1;
const BUFFER_BYTES: usize = 1 << 15;

pub(super) fn is_compressed(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension == "zst")
}

/// Compresses batches of lines, each into a frame with a checksum.
pub struct FrameEncoder(Compressor<'static>);

impl FrameEncoder {
    pub fn new() -> io::Result<Self> {
        let mut compressor = Compressor::new(LEVEL)?;
        compressor.set_parameter(CParameter::ChecksumFlag(true))?;
        Ok(Self(compressor))
    }

    pub fn frame(&mut self, lines: &[u8]) -> io::Result<Vec<u8>> {
        self.0.compress(lines)
    }
}

/// Opens a file of the run folder as text. A name that ends in `.zst` is decompressed, and a frame that is
/// cut off reads as a last line that is cut off.
pub fn open_text(path: &Path) -> io::Result<Box<dyn Read + Send>> {
    Ok(Box::new(Text::open(path)?))
}

/// A place from which a file can be read without what comes before it.
#[derive(Clone, Copy, Default)]
pub(super) struct Start {
    pub in_file: u64,
    pub in_text: u64,
}

/// The text of a plain or compressed file, up to the length that the file had when it was opened.
pub(super) struct Text {
    file: BufReader<Take<File>>,
    /// `None` for a plain file.
    decoder: Option<Decoder<'static>>,
    pub length: u64,
    pub position: Start,
    /// The last start at or before `position`.
    pub start: Start,
    is_in_frame: bool,
}

impl Text {
    pub fn open(path: &Path) -> io::Result<Self> {
        let file = File::open(path)?;
        let length = file.metadata()?.len();
        let decoder = is_compressed(path).then(Decoder::new).transpose()?;
        let file = BufReader::with_capacity(BUFFER_BYTES, file.take(length));
        Ok(Self {
            file,
            decoder,
            length,
            position: Start::default(),
            start: Start::default(),
            is_in_frame: false,
        })
    }

    /// The start that is nearest before `in_text`, if it is still known.
    pub fn start_before(&self, in_text: u64) -> Option<Start> {
        match self.decoder {
            None => Some(Start { in_file: in_text, in_text }),
            Some(_) => {
                if self.start.in_text <= in_text {
                    Some(self.start)
                } else {
                    None
                }
            }
        }
    }

    /// Moves to `in_text`, by way of `start` unless it is nearer already.
    pub fn seek(&mut self, start: Start, in_text: u64) -> io::Result<()> {
        if !(start.in_text..=in_text).contains(&self.position.in_text) {
            self.file.consume(self.file.buffer().len());
            self.file.get_mut().get_mut().seek(SeekFrom::Start(start.in_file))?;
            self.file.get_mut().set_limit(self.length - start.in_file);
            self.decoder.as_mut().map(Decoder::reinit).transpose()?;
            self.position = start;
            self.start = start;
            self.is_in_frame = false;
        }
        let skipped = in_text - self.position.in_text;
        io::copy(&mut self.take(skipped), &mut io::sink()).map(drop)
    }
}

impl Read for Text {
    fn read(&mut self, room: &mut [u8]) -> io::Result<usize> {
        loop {
            let (read, mut written) = match &mut self.decoder {
                _ if room.is_empty() => return Ok(0),
                None => self.file.read(room).map(|read| (read, read))?,
                Some(decoder) => {
                    let status = decoder.run_on_buffers(self.file.fill_buf()?, room)?;
                    self.file.consume(status.bytes_read);
                    if status.bytes_read + status.bytes_written > 0 {
                        self.is_in_frame = status.remaining > 0;
                    }
                    (status.bytes_read, status.bytes_written)
                }
            };
            if read + written == 0 && std::mem::take(&mut self.is_in_frame) {
                // The text so far may end with a whole line. The beginning of another one shows that more was
                // written.
                room[0] = b'{';
                written = 1;
            }
            self.position.in_file += read as u64;
            self.position.in_text += written as u64;
            if !self.is_in_frame {
                self.start = self.position;
            }
            if written > 0 || read == 0 {
                return Ok(written);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(bytes: &[u8]) -> io::Result<String> {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("history.jsonl.zst");
        std::fs::write(&path, bytes).unwrap();
        io::read_to_string(open_text(&path)?)
    }

    fn frames() -> [Vec<u8>; 2] {
        ["1\n2\n", "3\n4\n"].map(|lines| FrameEncoder::new().unwrap().frame(lines.as_bytes()).unwrap())
    }

    #[test]
    fn a_frame_that_is_cut_off_anywhere_is_a_line_that_is_cut_off() {
        let [first, second] = frames();
        assert_eq!(read(&[]).unwrap(), "");
        assert_eq!(read(&[&first[..], &second].concat()).unwrap(), "1\n2\n3\n4\n");
        for length in 1..second.len() {
            let text = read(&[&first, &second[..length]].concat()).unwrap();
            assert!(text.starts_with("1\n2\n") && !text.ends_with('\n'), "{length}: {text:?}");
        }
    }

    #[test]
    fn a_changed_byte_is_an_error() {
        let [mut first, second] = frames();
        let in_the_text = first.len() - 6;
        first[in_the_text] ^= 1;
        assert!(read(&[first, second].concat()).is_err());
    }
}
