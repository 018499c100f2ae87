//! Reads the buckets of a bbolt database in the order of their keys. A damaged file is an error of the kind
//! `InvalidData`.

use std::fs::File;
use std::io::{self, ErrorKind};
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::path::Path;

pub const MAGIC_AND_VERSION: u64 = 2 << 32 | 0xED0C_DAED;
pub const BRANCH: u64 = 1;
pub const LEAF: u64 = 2;
/// The size of the header of a page, of an element and of a bucket.
pub const HEADER: usize = 16;
const DEPTH_MAX: usize = 32;
/// A page is as large as its few largest entries. A damaged header must not take all memory.
const PAGE_BYTES_MAX: u64 = 256 << 20;

pub fn malformed(what: impl Into<String>) -> io::Error {
    io::Error::new(ErrorKind::InvalidData, what.into())
}

/// The little-endian number of `size` bytes at `at`.
fn number(bytes: &[u8], at: usize, size: usize) -> io::Result<u64> {
    let mut number = [0; 8];
    number[..size]
        .copy_from_slice(bytes.get(at..at + size).ok_or_else(|| malformed("a page ends too early"))?);
    Ok(u64::from_le_bytes(number))
}

pub fn fnv1a(bytes: &[u8]) -> u64 {
    bytes
        .iter()
        .fold(0xcbf2_9ce4_8422_2325, |hash, byte| (hash ^ u64::from(*byte)).wrapping_mul(0x100_0000_01b3))
}

#[derive(Clone, Copy, PartialEq, Eq)]
struct Meta {
    page_size: u64,
    root: u64,
    transaction: u64,
}

impl Meta {
    fn at(file: &File, offset: u64) -> io::Result<Option<Self>> {
        let mut bytes = [0; 64];
        match file.read_exact_at(&mut bytes, offset + HEADER as u64) {
            Err(error) if error.kind() == ErrorKind::UnexpectedEof => return Ok(None),
            read => read?,
        }
        let field = |at| number(&bytes, at, 8);
        let meta = Self { page_size: number(&bytes, 8, 4)?, root: field(16)?, transaction: field(48)? };
        Ok((field(0)? == MAGIC_AND_VERSION && field(56)? == fnv1a(&bytes[..56])).then_some(meta))
    }

    /// Transactions write the first two pages in turn. Like bbolt, this takes the newer of those that are
    /// valid.
    fn newest(file: &File) -> io::Result<Self> {
        let mut valid: Vec<_> = Self::at(file, 0)?.into_iter().collect();
        for page_size in (9..=16).map(|shift| 1 << shift) {
            valid.extend(Self::at(file, page_size)?.filter(|meta| meta.page_size == page_size));
        }
        valid
            .into_iter()
            .max_by_key(|meta| meta.transaction)
            .ok_or_else(|| malformed("it has no valid meta page"))
    }
}

pub struct Database {
    file: File,
    length: u64,
    meta: Meta,
}

impl Database {
    pub fn open(path: &Path) -> io::Result<Self> {
        let file = File::open(path)?;
        Ok(Self { meta: Meta::newest(&file)?, length: file.metadata()?.len(), file })
    }

    /// Whether a running server has committed since the file was opened. It may then have reused the pages
    /// that were read.
    pub fn has_changed(&self) -> io::Result<bool> {
        Ok(Meta::newest(&self.file)? != self.meta)
    }

    /// A cursor at the first entry of the bucket whose key is not less than `from`; `None` if there is no
    /// such bucket.
    pub fn seek(&self, bucket: &str, from: &[u8]) -> io::Result<Option<Cursor<'_>>> {
        let buckets = Cursor::new(self, self.page(self.meta.root)?, bucket.as_bytes())?;
        let Some(entry) = buckets.entry().filter(|entry| entry.key == bucket.as_bytes()) else {
            return Ok(None);
        };
        let root = match number(entry.value, 0, 8)? {
            // A small bucket has its only page inline.
            0 => Page::new(
                entry.value.get(HEADER..).unwrap_or_default().to_vec(),
                entry.offset + HEADER as u64,
            )?,
            id => self.page(id)?,
        };
        Cursor::new(self, root, from).map(Some)
    }

    fn page(&self, id: u64) -> io::Result<Page> {
        let offset = id.saturating_mul(self.meta.page_size);
        let read = |pages: u64| {
            let size = pages.saturating_mul(self.meta.page_size);
            if offset.saturating_add(size) > self.length {
                return Err(malformed(format!("page {id} reaches beyond the end of the file")));
            }
            if size > PAGE_BYTES_MAX {
                return Err(io::Error::other(format!(
                    "page {id} is larger than {} MiB",
                    PAGE_BYTES_MAX >> 20
                )));
            }
            let mut bytes = vec![0; size as usize];
            self.file.read_exact_at(&mut bytes, offset).map(|()| bytes)
        };
        let first = read(1)?;
        if number(&first, 0, 8)? != id {
            return Err(malformed(format!("page {id} has a wrong header")));
        }
        let overflow = number(&first, 12, 4)?;
        Page::new(if overflow == 0 { first } else { read(1 + overflow)? }, offset)
    }
}

struct Page {
    bytes: Vec<u8>,
    offset: u64,
    /// The elements that the cursor has not passed, the last one first.
    elements: Vec<Element>,
}

struct Element {
    key: Range<usize>,
    /// The value follows the key.
    value_end: usize,
    /// In a branch.
    child: Option<u64>,
    is_bucket: bool,
}

impl Page {
    fn new(bytes: Vec<u8>, offset: u64) -> io::Result<Self> {
        let invalid = || malformed(format!("the page at byte {offset} is invalid"));
        let kind = number(&bytes, 8, 2)?;
        let count = number(&bytes, 10, 2)? as usize;
        if kind != LEAF && (kind != BRANCH || count == 0) {
            return Err(invalid());
        }
        let element = |at: usize| {
            let field = |index: usize| number(&bytes, at + 4 * index, 4).map(|it| it as usize);
            let (flags, position, key_size, value_size, child) = match kind {
                LEAF => (field(0)?, field(1)?, field(2)?, field(3)?, None),
                _ => (0, field(0)?, field(1)?, 0, Some(number(&bytes, at + 8, 8)?)),
            };
            let key = at + position..at + position + key_size;
            let value_end = key.end + value_size;
            (value_end <= bytes.len())
                .then_some(Element { key, value_end, child, is_bucket: flags & 1 == 1 })
                .ok_or_else(invalid)
        };
        let elements = (1..=count).rev().map(|index| element(index * HEADER)).collect::<io::Result<_>>()?;
        Ok(Self { bytes, offset, elements })
    }
}

#[derive(Clone, Copy)]
pub struct Entry<'c> {
    pub key: &'c [u8],
    pub value: &'c [u8],
    /// Where the value begins in the file.
    pub offset: u64,
    /// The server finds no value under such a key.
    pub is_bucket: bool,
}

pub struct Cursor<'d> {
    database: &'d Database,
    /// From the root to the current leaf.
    path: Vec<Page>,
    /// The least key that may follow. A server would not find an entry whose key, or whose key in a branch,
    /// is out of order.
    lower_bound: Vec<u8>,
    /// A tree has each page once, so a damaged one ends when more than the file was read.
    bytes_left: u64,
}

impl<'d> Cursor<'d> {
    fn new(database: &'d Database, root: Page, from: &[u8]) -> io::Result<Self> {
        let mut cursor =
            Self { database, path: vec![root], lower_bound: Vec::new(), bytes_left: database.length };
        cursor.descend(from).map(|()| cursor)
    }

    /// `None` at the end.
    pub fn entry(&self) -> Option<Entry<'_>> {
        let Page { bytes, offset, elements } = self.path.last()?;
        let Element { key, value_end, is_bucket, .. } = elements.last()?;
        Some(Entry {
            key: &bytes[key.clone()],
            value: &bytes[key.end..*value_end],
            offset: offset + key.end as u64,
            is_bucket: *is_bucket,
        })
    }

    pub fn advance(&mut self) -> io::Result<()> {
        if let Some(leaf) = self.path.last_mut() {
            leaf.elements.pop();
        }
        self.descend(&[])
    }

    /// Goes on to the next element of a leaf whose key is not less than `from`.
    fn descend(&mut self, from: &[u8]) -> io::Result<()> {
        while let Some(page) = self.path.last_mut() {
            let Some(Element { key, child, .. }) = page.elements.last() else {
                self.path.pop();
                continue;
            };
            let key = &page.bytes[key.clone()];
            let child = *child;
            if key < &self.lower_bound[..] {
                return Err(malformed(format!("the page at byte {} has a key out of order", page.offset)));
            }
            key.clone_into(&mut self.lower_bound);
            if child.is_none() && key >= from {
                self.lower_bound.push(0);
                break;
            }
            page.elements.pop();
            let is_needed = page.elements.last().is_none_or(|next| &page.bytes[next.key.clone()] > from);
            if is_needed && let Some(child) = child {
                let page = self.database.page(child)?;
                let left = if self.path.len() < DEPTH_MAX {
                    self.bytes_left.checked_sub(page.bytes.len() as u64)
                } else {
                    None
                };
                self.bytes_left = left.ok_or_else(|| malformed("its pages form a loop"))?;
                self.path.push(page);
            }
        }
        Ok(())
    }
}
