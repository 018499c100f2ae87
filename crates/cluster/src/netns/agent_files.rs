//! Finds the files that an agent needs in a container of its own, where nothing else of this machine exists.

use super::nft_command::find_nft;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use tokio::process::Command;
use vaultquake_model::bail;
use vaultquake_model::error::Result;

/// The absolute paths of this program, of `nft`, and of the libraries of both.
pub async fn agent_files(exe: &Path) -> Result<Vec<PathBuf>, String> {
    let nft = find_nft().ok_or("nft is not installed; install nftables (Debian: apt install nftables)")?;
    let output = Command::new("ldd").arg(exe).arg(&nft).output().await;
    let output = output.map_err(|error| format!("cannot tell which libraries nft needs: ldd: {error}"))?;
    let mut files = libraries(&String::from_utf8_lossy(&output.stdout))?;
    files.extend([exe.to_owned(), nft]);
    Ok(files.into_iter().collect())
}

/// The paths in what `ldd` prints.
fn libraries(printed: &str) -> Result<BTreeSet<PathBuf>> {
    if let Some(line) = printed.lines().find(|line| line.contains("not found")) {
        bail!("a library is missing: {}", line.trim());
    }
    // Lines with a library are indented. They contain a name, usually `=>` and a path, and the address at
    // which it is loaded.
    let lines = printed.lines().filter(|line| line.starts_with(char::is_whitespace));
    Ok(lines
        .flat_map(str::split_whitespace)
        .filter(|word| word.starts_with('/'))
        .map(PathBuf::from)
        .collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_libraries_and_the_linker_once() {
        let printed = "/usr/sbin/nft:\n\tlinux-vdso.so.1 (0x00007f)\n\tlibc.so.6 => /lib/libc.so.6 \
                       (0x00007f)\n\t/lib64/ld-linux-x86-64.so.2 (0x00007f)\n/bin/x:\n\tlibc.so.6 => \
                       /lib/libc.so.6 (0x00007f)\n";
        let found = libraries(printed).unwrap();
        assert_eq!(found, ["/lib/libc.so.6", "/lib64/ld-linux-x86-64.so.2"].map(PathBuf::from).into());
        assert!(libraries("\tlibmnl.so.0 => not found\n").unwrap_err().to_string().contains("libmnl"));
    }
}
