//! Where a cached binary came from. A file beside the binary records that, with the hash that it had then.
//!
//! The file has the hash in its first line. For a release, the second line says whether its checksums were
//! signed, and the third names the host.

use super::Product;
use std::path::{Path, PathBuf};
use std::{fs, io};

const SIGNED: &str = "signed";
const UNSIGNED: &str = "unsigned";

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Source {
    /// An archive whose hash was in the release's checksums. `host` is worded to follow "from".
    Release { host: String, is_signed: bool },
    /// The Python package, which somebody other than the makers publishes.
    Package,
}

pub(super) struct Record {
    pub sha256: String,
    pub source: Source,
}

/// Whether a cached binary was verified against the checksums of a release when it was downloaded.
pub fn is_from_release(product: Product, binary: &Path) -> bool {
    Record::read(product, binary).is_some_and(|record| record.source != Source::Package)
}

impl Record {
    pub fn path(binary: &Path) -> PathBuf {
        binary.with_extension("sha256")
    }

    pub fn read(product: Product, binary: &Path) -> Option<Self> {
        let text = fs::read_to_string(Self::path(binary)).ok()?;
        let mut lines = text.lines().map(str::trim);
        let sha256 = lines.next()?.to_owned();
        let source = match lines.next() {
            None if product.package().is_some() => Source::Package,
            signature => Source::Release {
                host: lines.next().unwrap_or("its makers or a mirror").to_owned(),
                is_signed: signature == Some(SIGNED),
            },
        };
        Some(Self { sha256, source })
    }

    pub fn write(&self, binary: &Path) -> io::Result<()> {
        let source = match &self.source {
            Source::Release { host, is_signed: true } => format!("{SIGNED}\n{host}\n"),
            Source::Release { host, is_signed: false } => format!("{UNSIGNED}\n{host}\n"),
            Source::Package => String::new(),
        };
        fs::write(Self::path(binary), format!("{}\n{source}", self.sha256))
    }
}
