//! Run folders on their way out of a runner pod or container, as one compressed archive.

use flate2::Compression;
use flate2::read::GzDecoder;
use flate2::write::GzEncoder;
use std::io::{self, Read, Write};
use std::path::Path;

/// Packs everything below a folder.
pub fn pack(folder: &Path, to: impl Write) -> io::Result<()> {
    let mut archive = tar::Builder::new(GzEncoder::new(to, Compression::fast()));
    archive.follow_symlinks(false);
    if folder.is_dir() {
        archive.append_dir_all(".", folder)?;
    }
    archive.into_inner()?.finish()?.flush()
}

/// Unpacks into a folder. Nothing is written outside it.
pub fn unpack(packed: impl Read, folder: &Path) -> io::Result<()> {
    let mut archive = tar::Archive::new(GzDecoder::new(packed));
    archive.set_preserve_permissions(true);
    archive.unpack(folder)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::PermissionsExt;

    #[test]
    fn folders_arrive_as_they_were() {
        let from = tempfile::tempdir().unwrap();
        let to = tempfile::tempdir().unwrap();
        let private = from.path().join("run/private");
        std::fs::create_dir_all(&private).unwrap();
        std::fs::set_permissions(&private, std::fs::Permissions::from_mode(0o700)).unwrap();
        std::fs::write(private.join("token"), "x").unwrap();
        let mut packed = Vec::new();
        pack(from.path(), &mut packed).unwrap();
        unpack(&packed[..], to.path()).unwrap();
        let private = to.path().join("run/private");
        assert_eq!(std::fs::metadata(&private).unwrap().permissions().mode() & 0o777, 0o700);
        assert_eq!(std::fs::read(private.join("token")).unwrap(), b"x");
    }
}
