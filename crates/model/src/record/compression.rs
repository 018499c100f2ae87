//! The compressed history of a long run: one Zstandard frame for each batch of lines. The frames are independent of
//! each other, so the file can be read while it grows and after a SIGKILL, and `zstdcat` reads it too.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;
use zstd::bulk::Compressor;
use zstd::zstd_safe::CParameter;

/// The fastest regular level. Higher ones make a history hardly smaller, because most of it is numbers and digests.
const LEVEL: i32 = 1;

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

/// Opens a file of the run folder as text. A name that ends in `.zst` is decompressed, and a frame that is cut off
/// reads as a last line that is cut off.
pub fn open_text(path: &Path) -> io::Result<Box<dyn Read + Send>> {
    let file = File::open(path)?;
    // The decoder takes an empty file for a frame that is cut off.
    if !is_compressed(path) || file.metadata()?.len() == 0 {
        return Ok(Box::new(file));
    }
    Ok(Box::new(UntilCut(Some(zstd::Decoder::new(file)?))))
}

/// `None` after the end.
struct UntilCut<R>(Option<R>);

impl<R: Read> Read for UntilCut<R> {
    fn read(&mut self, room: &mut [u8]) -> io::Result<usize> {
        let Some(decoder) = self.0.as_mut().filter(|_| !room.is_empty()) else { return Ok(0) };
        match decoder.read(room) {
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => {
                // The text so far may end with a whole line. The beginning of another one shows that more was written.
                self.0 = None;
                room[0] = b'{';
                Ok(1)
            }
            other => other,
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
