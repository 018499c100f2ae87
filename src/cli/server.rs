//! `vaultquake server list`, `install` and `image`.

use std::fmt::Write;
use vaultquake_cluster::server::{
    ProvisionOptions, ServerBinary, ServerError, ServerSpec, is_from_release, list, platform, provision,
};
use vaultquake_core::error::CommandError;
use vaultquake_docker::engine::Image;
use vaultquake_docker::server_image::image_of;

/// The table of known and cached versions.
pub fn list_table(options: &ProvisionOptions) -> String {
    let mut table = format!("{:<10} {:<12} {:<8} cached\n", "product", "version", "hash");
    for listed in list(&options.cache, &options.pins) {
        let hash = match (listed.product, listed.pinned) {
            (_, true) => "known",
            (product, false) if listed.cached.as_ref().is_some_and(|path| is_from_release(product, path)) => {
                "listed"
            }
            _ => "unknown",
        };
        let cached = listed.cached.map_or("-".to_owned(), |path| path.display().to_string());
        let _ = writeln!(table, "{:<10} {:<12} {hash:<8} {cached}", listed.product, listed.version);
    }
    let _ = writeln!(
        table,
        "\n`known` hashes are pinned for {}, so pip can fetch these versions if the makers cannot be reached.\n\
         `listed` hashes were in the makers' checksums when the version was downloaded.\n\
         Download any release with `vaultquake server install openbao@VERSION` or `vault@VERSION`.",
        platform()
    );
    table
}

/// Finds or downloads each server in turn and prints its path. Stops at the first one that is not available.
pub fn install(
    specs: &[ServerSpec],
    options: &ProvisionOptions,
    progress: &mut dyn FnMut(&str),
) -> Result<String, ServerError> {
    let mut output = String::new();
    for spec in specs {
        let binary = provision(spec, options, progress)?;
        progress(&binary.provenance());
        let ServerBinary { product, version, path, sha256, origin } = binary;
        let path = path.display();
        let _ = writeln!(output, "{product} {version}: {path} ({origin})\n    SHA-256 {sha256}");
    }
    Ok(output)
}

/// Builds an image of each server in turn and prints its name. Stops at the first one that is not available.
pub fn make_images(
    specs: &[ServerSpec],
    options: &ProvisionOptions,
    progress: &mut dyn FnMut(&str),
) -> Result<String, CommandError> {
    let mut output = String::new();
    for spec in specs {
        let binary = provision(spec, options, progress)?;
        progress(&binary.provenance());
        let Image { name, id, is_new } = image_of(&binary, progress)?.image;
        let how = if is_new { "built now" } else { "already there" };
        let _ = writeln!(output, "{} {}: {name} ({how})\n    {id}", binary.product, binary.version);
    }
    Ok(output)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;
    use std::os::unix::fs::PermissionsExt;
    use vaultquake_cluster::server::{OFFICIAL, Pin, VaultReleases};

    fn options(cache: &std::path::Path) -> ProvisionOptions {
        let pin = Pin { platform: platform().leak(), ..OFFICIAL[0] };
        ProvisionOptions {
            cache: cache.to_owned(),
            search_path: "".into(),
            allow_unpinned: false,
            pins: vec![pin],
            // Nothing can listen on port 0.
            releases: VaultReleases::at("http://127.0.0.1:0/vault"),
        }
    }

    #[test]
    fn lists_known_and_cached_versions() {
        let cache = tempfile::tempdir().unwrap();
        for cached in ["openbao/2.9.0/bao", "vault/1.21.1/vault"] {
            let path = cache.path().join("servers").join(cached);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path.with_extension("sha256"), "00\n").unwrap();
            fs::write(path, "").unwrap();
        }
        let table = list_table(&options(cache.path()));
        let lines: Vec<&str> = table.lines().collect();
        assert_eq!(lines[1], "openbao    2.6.1        known    -");
        assert!(lines[2].starts_with("openbao    2.9.0        unknown  ") && lines[2].ends_with("/bao"));
        assert!(lines[3].starts_with("vault      1.21.1       listed   ") && lines[3].ends_with("/vault"));
    }

    #[test]
    fn installs_in_turn_and_stops_at_the_first_error() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("bao");
        fs::write(&path, "#!/bin/sh\necho 'OpenBao v2.7.2 (x)'\n").unwrap();
        fs::set_permissions(&path, fs::Permissions::from_mode(0o755)).unwrap();
        let good: ServerSpec = format!("openbao={}", path.display()).parse().unwrap();
        let options = options(folder.path());
        let output = install(std::slice::from_ref(&good), &options, &mut |_| {}).unwrap();
        assert!(
            output.starts_with(&format!("openbao 2.7.2: {} (given by its path)", path.display())),
            "{output}"
        );
        let bad = "image:x".parse().unwrap();
        assert!(install(&[good, bad], &options, &mut |_| {}).is_err());
    }
}
