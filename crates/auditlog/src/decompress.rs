//! Opens a file as UTF-8 text, whatever its compression and encoding. The first bytes decide, never the name.

use crate::documents::{AsLines, is_document};
use crate::error::{Cause, quoted};
use encoding_rs::{UTF_16BE, UTF_16LE};
use encoding_rs_io::DecodeReaderBytesBuilder;
use std::cell::Cell;
use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, Cursor, Read};
use std::path::Path;

/// Where a signature is, the signature, the format, and the command that unpacks it whatever the file's name.
const REFUSED: [(usize, &[u8], &str, &str); 6] = [
    (0, b"\xfd7zXZ\0", "compressed with xz", "xz -dc > unpacked.log <"),
    (0, b"BZh", "compressed with bzip2", "bzip2 -dc > unpacked.log <"),
    (0, b"\x04\x22\x4d\x18", "compressed with lz4", "lz4 -dc > unpacked.log <"),
    (0, b"PK\x03\x04", "a zip archive", "unzip"),
    (257, b"ustar", "a tar archive", "tar -xf"),
    (0, b"LPKSHHRH", "a binary journal", "journalctl --all -o json > unpacked.log --file"),
];
const HEAD: u64 = 512;
/// A rotated log is sometimes compressed again for the transfer.
const LAYERS_MAX: usize = 3;
const BUFFER: usize = 256 << 10;

/// What the layers of readers note while the text is read.
#[derive(Default)]
pub(crate) struct Gauge {
    /// Bytes of the file itself.
    pub position: Cell<u64>,
    pub is_damaged: Cell<bool>,
}

type Bytes<'a> = Box<dyn Read + 'a>;

/// The length of a regular file. This comes before opening, because opening a pipe waits for its writer.
pub(crate) fn length(file: &Path) -> Result<u64, Cause> {
    let metadata = fs::metadata(file)?;
    if metadata.is_file() { Ok(metadata.len()) } else { Err(Cause::NotRegular) }
}

/// Reads no more than `length` bytes, because a server may still be writing to the file.
pub(crate) fn open<'a>(file: &Path, length: u64, gauge: &'a Gauge) -> Result<impl BufRead + use<'a>, Cause> {
    let (mut head, mut bytes) = peek(Counted(File::open(file)?.take(length), gauge))?;
    for _ in 0..LAYERS_MAX {
        (head, bytes) = match head[..] {
            [0x1f, 0x8b, ..] => peek(UntilDamage(flate2::read::MultiGzDecoder::new(bytes), gauge))?,
            // `pzstd` begins with a skippable frame.
            [0x28, 0xb5, 0x2f, 0xfd, ..] | [0x50..=0x5f, 0x2a, 0x4d, 0x18, ..] => {
                peek(UntilDamage(zstd::Decoder::new(bytes)?, gauge))?
            }
            _ => break,
        };
    }
    for (at, signature, format, command) in REFUSED {
        if head.get(at..).is_some_and(|rest| rest.starts_with(signature)) {
            return Err(Cause::Packed { format, command, file: quoted(file) });
        }
    }
    let encoding = match head[..] {
        [0xff, 0xfe, ..] | [1..=0xff, 0, 1..=0xff, 0, ..] => Some(UTF_16LE),
        [0xfe, 0xff, ..] | [0, 1..=0xff, 0, 1..=0xff, ..] => Some(UTF_16BE),
        _ => None,
    };
    // `>` writes UTF-16 in Windows PowerShell.
    if encoding.is_some() {
        (head, bytes) = peek(DecodeReaderBytesBuilder::new().encoding(encoding).build(bytes))?;
    }
    if is_document(&head) {
        bytes = Box::new(AsLines::new(BufReader::with_capacity(BUFFER, bytes)));
    }
    Ok(BufReader::with_capacity(BUFFER, bytes))
}

/// The first bytes, and a reader that still begins with them.
fn peek<'a>(mut bytes: impl Read + 'a) -> io::Result<(Vec<u8>, Bytes<'a>)> {
    let mut head = Vec::new();
    bytes.by_ref().take(HEAD).read_to_end(&mut head)?;
    Ok((head.clone(), Box::new(Cursor::new(head).chain(bytes))))
}

struct Counted<'a, R>(R, &'a Gauge);

impl<R: Read> Read for Counted<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.0.read(buffer)?;
        self.1.position.update(|position| position + count as u64);
        Ok(count)
    }
}

/// Takes an error of the decompressor for the end. An error of the disk stays an error.
struct UntilDamage<'a, R>(R, &'a Gauge);

impl<R: Read> Read for UntilDamage<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        match self.0.read(buffer) {
            Err(error) if error.raw_os_error().is_none() => {
                self.1.is_damaged.set(true);
                Ok(0)
            }
            result => result,
        }
    }
}
