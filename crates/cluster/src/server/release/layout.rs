//! The names that the makers give to the files of a release.
//!
//! OpenBao's come from its `goreleaser` files and, since 2.6, from `scripts/release` in its repository.

use crate::server::Product;
use vaultquake_model::Version;

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Layout {
    /// The folder of the version, below the address of all releases.
    pub folder: String,
    pub checksums: String,
    /// Appended to the name of the checksums, each of these may name their signature.
    pub signature_endings: &'static [&'static str],
    pub archive: String,
}

impl Layout {
    /// `None` if the makers build nothing for this platform.
    pub fn new(product: Product, version: &str, platform: &str) -> Option<Self> {
        let (os, old_os) = match platform.split_once('-')?.0 {
            "linux" => ("linux", "Linux"),
            "macos" => ("darwin", "Darwin"),
            _ => return None,
        };
        let (arch, old_arch) = match platform.split_once('-')?.1 {
            "x86_64" => ("amd64", "x86_64"),
            "aarch64" => ("arm64", "arm64"),
            _ => return None,
        };
        if product == Product::Vault {
            return Some(Self {
                folder: version.to_owned(),
                checksums: format!("vault_{version}_SHA256SUMS"),
                // The second ending has the id of the key.
                signature_endings: &[".sig", ".72D7468F.sig"],
                archive: format!("vault_{version}_{os}_{arch}.zip"),
            });
        }
        let is_before = |series| Version::parse(version).is_some_and(|version| version.series() < series);
        let (checksums, archive) = if is_before((2, 6)) {
            let group = if os == "linux" || is_before((2, 2)) { os } else { "other" };
            (format!("checksums-{group}.txt"), format!("bao_{version}_{old_os}_{old_arch}.tar.gz"))
        } else {
            ("checksums.txt".to_owned(), format!("openbao_{version}_{os}_{arch}.tar.gz"))
        };
        Some(Self { folder: format!("v{version}"), checksums, signature_endings: &[".gpgsig"], archive })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn openbao_renamed_its_files_in_2_6() {
        for (version, platform, expected) in [
            ("2.0.0", "linux-x86_64", "checksums-linux.txt bao_2.0.0_Linux_x86_64.tar.gz"),
            ("2.1.1", "macos-aarch64", "checksums-darwin.txt bao_2.1.1_Darwin_arm64.tar.gz"),
            ("2.2.0", "macos-x86_64", "checksums-other.txt bao_2.2.0_Darwin_x86_64.tar.gz"),
            ("2.5.5", "linux-aarch64", "checksums-linux.txt bao_2.5.5_Linux_arm64.tar.gz"),
            ("2.6.0-beta1", "linux-x86_64", "checksums.txt openbao_2.6.0-beta1_linux_amd64.tar.gz"),
            ("2.7.4", "linux-aarch64", "checksums.txt openbao_2.7.4_linux_arm64.tar.gz"),
            ("2.10.0", "linux-x86_64", "checksums.txt openbao_2.10.0_linux_amd64.tar.gz"),
        ] {
            let layout = Layout::new(Product::OpenBao, version, platform).unwrap();
            assert_eq!(format!("{} {}", layout.checksums, layout.archive), expected);
            assert_eq!(layout.folder, format!("v{version}"));
        }
        assert_eq!(Layout::new(Product::OpenBao, "2.7.4", "linux-mips"), None);
    }
}
