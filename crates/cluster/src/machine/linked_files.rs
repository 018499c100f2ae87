//! Finds the dynamic linker and the libraries of a program, so that an image can contain them.

use std::fs::File;
use std::io::{self, Read};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::process::Command;

/// The folder of the libraries in an image.
pub const LIBRARIES: &str = "lib";

#[derive(Debug, thiserror::Error)]
pub enum LinkError {
    #[error(
        "{path} needs a dynamic linker or libraries that this machine lacks; use a static build \
         (`openbao@VERSION` and `vault@VERSION` are), or an image of your own with `--server image:REF`"
    )]
    NotStatic { path: String },
    #[error("cannot read {path}: {source}")]
    Read { path: String, source: io::Error },
}

/// Each file with its name in the image. A static program has none. Nor has a file that is not in the ELF
/// format, which the engine refuses.
pub fn linked_files(binary: &Path) -> Result<Vec<(String, PathBuf)>, LinkError> {
    let path = binary.display().to_string();
    let linker = linker(binary).map_err(|source| LinkError::Read { path: path.clone(), source })?;
    let Some(linker) = linker else { return Ok(Vec::new()) };
    let listed = Command::new(&linker).arg("--list").arg(binary).output().ok();
    let listed = listed.filter(|listed| listed.status.success()).ok_or(LinkError::NotStatic { path })?;
    let mut files = vec![(linker.trim_start_matches('/').to_owned(), PathBuf::from(&linker))];
    // A line is `libc.so.6 => /lib/libc.so.6 (0x7f00)`.
    for line in String::from_utf8_lossy(&listed.stdout).lines() {
        if let Some((name, rest)) = line.trim().split_once(" => ")
            && let Some((file, _address)) = rest.rsplit_once(" (")
            && !name.contains('/')
        {
            files.push((format!("{LIBRARIES}/{name}"), PathBuf::from(file)));
        }
    }
    Ok(files)
}

fn linker(binary: &Path) -> io::Result<Option<String>> {
    const PATH_MAX: usize = 4096;
    let file = File::open(binary)?;
    // The program headers come right after the ELF header.
    let mut head = Vec::new();
    (&file).take(4096).read_to_end(&mut head)?;
    let Some((offset, len)) = linker_segment(&head) else { return Ok(None) };
    let mut name = vec![0; len.min(PATH_MAX)];
    file.read_exact_at(&mut name, offset as u64)?;
    Ok(Some(String::from_utf8_lossy(&name).trim_end_matches('\0').to_owned()))
}

/// The offset and length of the segment PT_INTERP in a 64-bit little-endian ELF file.
fn linker_segment(head: &[u8]) -> Option<(usize, usize)> {
    const PT_INTERP: usize = 3;
    let number = |at: usize, len: usize| -> Option<usize> {
        let bytes = head.get(at..at.checked_add(len)?)?;
        Some(bytes.iter().rev().fold(0, |sum, byte| sum << 8 | usize::from(*byte)))
    };
    if !head.starts_with(b"\x7fELF\x02\x01") {
        return None;
    }
    let table = number(32, 8)?;
    let size = number(54, 2)?;
    let count = number(56, 2)?;
    let mut headers = (0..count).map(|index| table.saturating_add(index * size));
    let at = headers.find(|at| number(*at, 4) == Some(PT_INTERP))?;
    Some((number(at + 8, 8)?, number(at + 32, 8)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_dynamic_program_has_its_linker_and_its_libraries() {
        let files = linked_files(&std::env::current_exe().unwrap()).unwrap();
        assert!(files[0].0.contains("/ld-") && files[0].1.ends_with(&files[0].0), "{files:?}");
        assert!(files.iter().any(|(name, file)| name.starts_with("lib/libc.") && file.exists()), "{files:?}");
    }

    #[test]
    fn a_program_whose_linker_is_missing_is_refused() {
        let folder = tempfile::tempdir().unwrap();
        let files = |content: &[u8]| {
            std::fs::write(folder.path().join("bao"), content).unwrap();
            linked_files(&folder.path().join("bao"))
        };
        let mut elf = vec![0; 64 + 2 * 56];
        elf[..6].copy_from_slice(b"\x7fELF\x02\x01");
        elf[32] = 64;
        elf[54] = 56;
        elf[56] = 2;
        assert!(files(&elf).unwrap().is_empty());
        elf[120] = 3;
        elf[120 + 8] = 176;
        elf[120 + 32] = 9;
        elf.extend(b"/missing\0");
        assert!(matches!(files(&elf), Err(LinkError::NotStatic { .. })));
        assert!(files(&elf[..60]).unwrap().is_empty() && files(b"#!/bin/sh\n").unwrap().is_empty());
    }
}
