//! Tests with releases from a real server on 127.0.0.1. No other address is contacted.

mod host;
mod openbao;

use super::fetch::Fetcher;
use super::{Layout, ReleaseError};
use crate::server::options::VaultReleases;
use crate::server::{Origin, Product, ProvisionOptions, ServerBinary, ServerError, platform, provision};
use host::{Host, Reply};
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::{RootCertStore, ServerConfig};
use sha2::{Digest, Sha256};
use std::fs;
use std::io::Write;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use zip::write::SimpleFileOptions;

const LIST: &str = "1.21.1/vault_1.21.1_SHA256SUMS";

fn file(version: &str) -> String {
    Layout::new(Product::Vault, version, &platform()).unwrap().archive
}

fn zip(name: &str, says: &str) -> Vec<u8> {
    let mut zip = zip::ZipWriter::new(std::io::Cursor::new(Vec::new()));
    zip.start_file(name, SimpleFileOptions::default()).unwrap();
    write!(zip, "#!/bin/sh\necho ran >\"$0.executed\"\necho '{says}'\n").unwrap();
    zip.finish().unwrap().into_inner()
}

fn list_of(zip: &[u8], version: &str) -> Vec<u8> {
    let hash = hex::encode(Sha256::digest(zip));
    format!("{}  vault_{version}_plan9_386.zip\n{hash}  {}\n", "0".repeat(64), file(version)).into_bytes()
}

/// A host with a release, and a machine with an empty cache.
struct World {
    host: Host,
    root: tempfile::TempDir,
    zip: Vec<u8>,
    silence_max: Duration,
}

impl World {
    fn new() -> Self {
        let host = Host::start();
        let zip = zip("vault", "Vault v1.21.1 (0)");
        host.put(LIST, Reply::Whole(list_of(&zip, "1.21.1")));
        let root = tempfile::tempdir().unwrap();
        fs::create_dir(root.path().join("bin")).unwrap();
        let world = Self { host, root, zip, silence_max: Duration::from_secs(20) };
        world.put_zip(Reply::Whole);
        world
    }

    fn put_zip(&self, reply: impl Fn(Vec<u8>) -> Reply) {
        self.host.put(&format!("1.21.1/{}", file("1.21.1")), reply(self.zip.clone()));
    }

    fn options(&self) -> ProvisionOptions {
        let releases =
            VaultReleases { address: self.host.address.clone(), key: None, silence_max: self.silence_max };
        ProvisionOptions {
            cache: self.root.path().join("cache"),
            search_path: self.root.path().join("bin").into(),
            allow_unpinned: false,
            pins: Vec::new(),
            releases,
        }
    }

    /// Provisions a version. Also returns everything that was reported to `progress`.
    fn provision(&self, version: &str) -> (Result<ServerBinary, ServerError>, String) {
        let mut heard = String::new();
        let spec = format!("vault@{version}").parse().unwrap();
        let got = provision(&spec, &self.options(), &mut |line| heard += &format!("{line}\n"));
        (got, heard)
    }

    fn installed(&self, version: &str) -> PathBuf {
        self.root.path().join(format!("cache/servers/vault/{version}/vault"))
    }

    fn downloads(&self) -> PathBuf {
        self.root.path().join("cache/downloads")
    }

    /// Checks that provisioning fails, installs nothing and leaves nothing behind.
    fn refused(&self, version: &str) -> ReleaseError {
        let (got, heard) = self.provision(version);
        let Err(ServerError::Release(error)) = got else { panic!("{got:?}: {heard}") };
        assert!(!self.installed(version).exists());
        self.assert_clean(version);
        error
    }

    fn assert_clean(&self, version: &str) {
        let names = |folder: &Path| -> Vec<String> {
            let entries = fs::read_dir(folder).into_iter().flatten();
            entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect()
        };
        assert_eq!(names(&self.downloads()), Vec::<String>::new());
        let slot = names(self.installed(version).parent().unwrap());
        assert!(
            slot.iter().all(|name| ["vault", "vault.sha256", "lock"].contains(&name.as_str())),
            "{slot:?}"
        );
    }
}

#[test]
fn a_version_is_downloaded_once_and_then_used_from_the_cache() {
    let world = World::new();
    let (first, heard) = world.provision("1.21.1");
    let first = first.unwrap();
    assert_eq!(
        (first.product, first.version.as_str(), first.origin),
        (Product::Vault, "1.21.1", Origin::Installed)
    );
    assert_eq!(first.path, world.installed("1.21.1"));
    assert_eq!(fs::metadata(&first.path).unwrap().permissions().mode() & 0o777, 0o755);
    assert!(first.is_official());
    assert!(first.provenance().contains("downloaded from the mirror 127.0.0.1:"), "{}", first.provenance());
    assert!(heard.contains("signature was not checked: VAULTQUAKE_VAULT_KEY"), "{heard}");
    assert_eq!(world.host.asked(), ["vault_1.21.1_SHA256SUMS".to_owned(), file("1.21.1")]);
    world.assert_clean("1.21.1");

    let (second, _) = world.provision("1.21.1");
    assert_eq!(second.unwrap(), ServerBinary { origin: Origin::Cache, ..first.clone() });
    assert_eq!(world.host.asked(), [""; 0]);
    fs::write(&first.path, "poison").unwrap();
    let (third, heard) = world.provision("1.21.1");
    assert_eq!(third.unwrap(), first);
    assert!(heard.contains("was changed after it was downloaded"), "{heard}");
}

#[test]
fn an_enterprise_version_has_its_plus_in_every_name() {
    let world = World::new();
    world.host.put("1.21.1+ent/vault_1.21.1+ent_SHA256SUMS", Reply::Whole(list_of(&world.zip, "1.21.1+ent")));
    world.host.put(&format!("1.21.1+ent/{}", file("1.21.1+ent")), Reply::Whole(world.zip.clone()));
    assert_eq!(world.provision("1.21.1+ent").0.unwrap().version, "1.21.1+ent");
}

#[test]
fn a_package_with_another_hash_is_neither_unpacked_nor_kept() {
    let mut world = World::new();
    world.zip = zip("vault", "Vault v1.21.1 (evil)");
    world.put_zip(Reply::Whole);
    let error = world.refused("1.21.1");
    assert!(matches!(error, ReleaseError::Damaged { .. }), "{error}");
    assert!(error.to_string().contains("neither unpacked nor executed"), "{error}");
}

#[test]
fn the_error_names_the_file_that_the_host_lacks() {
    let world = World::new();
    let error = world.refused("1.99.0").to_string();
    assert!(error.contains("1.99.0/vault_1.99.0_SHA256SUMS: the server answers 404"), "{error}");
    let list = format!("{}  vault_1.21.1_plan9_386.zip\n", "0".repeat(64));
    world.host.put(LIST, Reply::Whole(list.into()));
    assert!(matches!(world.refused("1.21.1"), ReleaseError::NoBuild { .. }));
    world.host.put(LIST, Reply::Whole("<html>Log in</html>".into()));
    assert!(matches!(world.refused("1.21.1"), ReleaseError::NoList { .. }));
    world.host.put(LIST, Reply::Whole(list_of(&world.zip, "1.21.1")));
    world.host.remove(&format!("1.21.1/{}", file("1.21.1")));
    assert!(matches!(world.refused("1.21.1"), ReleaseError::Refused { .. }));
}

#[test]
fn a_file_with_the_right_hash_may_still_be_no_package() {
    let mut world = World::new();
    for (zip, reason) in [(b"no zip".to_vec(), "zip"), (zip("other", ""), "there is no vault in it")] {
        world.host.put(LIST, Reply::Whole(list_of(&zip, "1.21.1")));
        world.zip = zip;
        world.put_zip(Reply::Whole);
        let error = world.refused("1.21.1");
        assert!(
            matches!(&error, ReleaseError::Package { why: message } if message.contains(reason)),
            "{error}"
        );
    }
}

#[test]
fn a_host_may_be_slow_but_not_silent() {
    let world = World { silence_max: Duration::from_millis(600), ..World::new() };
    world.put_zip(Reply::Stuck);
    let error = world.refused("1.21.1").to_string();
    assert!(error.contains("nothing came for 600ms") && error.contains("VAULTQUAKE_VAULT_MIRROR"), "{error}");
    world.put_zip(Reply::CutOff);
    let error = world.refused("1.21.1");
    assert!(matches!(error, ReleaseError::Network { .. }), "{error}");
    // This takes 800 ms in total.
    world.put_zip(Reply::Slow);
    world.provision("1.21.1").0.unwrap();
}

#[test]
fn the_error_names_an_unreachable_host_and_the_alternatives() {
    let world = World::new();
    let mut options = world.options();
    // Nothing can listen on port 0.
    options.releases.address = "http://me:secret@127.0.0.1:0/vault/".to_owned();
    let error = provision(&"vault@1.21.1".parse().unwrap(), &options, &mut |_| {}).unwrap_err();
    assert!(error.is_missing());
    let error = error.to_string();
    for part in ["http://127.0.0.1:0/vault/1.21.1/", "VAULTQUAKE_VAULT_MIRROR=", "vault=/path/to/vault"] {
        assert!(error.contains(part) && !error.contains("secret"), "{error}");
    }
}

#[test]
fn an_earlier_download_is_used_only_if_its_hash_is_right() {
    let world = World::new();
    let left = world.downloads().join("vault-1.21.1.zip");
    fs::create_dir_all(world.downloads()).unwrap();
    fs::write(world.downloads().join("vault-1.21.1.part-x"), "half").unwrap();
    fs::write(&left, &world.zip[..50]).unwrap();
    let (got, heard) = world.provision("1.21.1");
    assert!(got.is_ok() && heard.contains("damaged: removed, downloading it again"), "{heard}");
    world.assert_clean("1.21.1");
    fs::remove_file(world.installed("1.21.1")).unwrap();
    fs::write(&left, &world.zip).unwrap();
    world.host.asked();
    world.provision("1.21.1").0.unwrap();
    assert_eq!(world.host.asked(), ["vault_1.21.1_SHA256SUMS"]);
    world.assert_clean("1.21.1");
}

#[test]
fn a_redirect_of_a_mirror_is_followed() {
    let world = World::new();
    let other = Host::start();
    other.put("blob", Reply::Whole(world.zip.clone()));
    world.put_zip(|_| Reply::Moved(format!("{}/blob", other.address)));
    world.provision("1.21.1").0.unwrap();
    assert_eq!(other.asked(), ["blob"]);
}

#[test]
fn https_takes_a_certificate_that_this_machine_trusts() {
    let made = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
    let certificate: CertificateDer<'static> = made.cert.der().clone();
    let key = PrivateKeyDer::try_from(made.signing_key.serialize_der()).unwrap();
    let config = ServerConfig::builder_with_provider(vaultquake_client::crypto_provider());
    let config = config.with_safe_default_protocol_versions().unwrap().with_no_client_auth();
    let host = Host::with_tls(Arc::new(config.with_single_cert(vec![certificate.clone()], key).unwrap()));
    let plain = Host::start();
    plain.put("1.0.0/list", Reply::Whole("changed".into()));
    host.put("1.0.0/list", Reply::Whole("abc".into()));
    host.put("1.0.0/moved", Reply::Moved(format!("{}/1.0.0/list", plain.address)));

    let releases = VaultReleases::at(host.address.replace("127.0.0.1", "localhost"));
    let fetched = |roots, name| {
        let fetcher =
            Fetcher::new(releases.folder(Product::Vault, "1.0.0").unwrap(), roots, Duration::from_secs(20));
        fetcher.unwrap().small_file(name, Duration::from_secs(20))
    };
    let mut roots = RootCertStore::empty();
    roots.add(certificate).unwrap();
    assert_eq!(fetched(roots.clone(), "list").unwrap(), b"abc");
    let error = fetched(RootCertStore::empty(), "list").unwrap_err().to_string();
    assert!(error.contains("UnknownIssuer"), "{error}");
    // A redirect from https to http is not followed.
    let error = fetched(roots, "moved").unwrap_err();
    assert!(matches!(error, ReleaseError::Network { .. }), "{error}");
    assert_eq!(plain.asked(), [""; 0]);
}

#[test]
fn the_environment_names_a_mirror_and_a_key() {
    let from_variables = |mirror: &str, key: &str| {
        VaultReleases::from_variables(Product::Vault, Some(mirror.into()), Some(key.into()))
    };
    let none = from_variables("", "");
    assert_eq!((none.address.as_str(), none.key), ("https://releases.hashicorp.com/vault", None));
    let both = from_variables("http://127.0.0.1:0/a/", "/k.asc");
    assert_eq!(both.folder(Product::Vault, "1.0.0").unwrap().as_str(), "http://127.0.0.1:0/a/1.0.0/");
    assert_eq!(both.key, Some("/k.asc".into()));
    for (mirror, reason) in [
        ("mirror.example/vault", "relative URL"),
        ("ftp://mirror.example/vault", "neither with http://"),
        ("https://me:secret@mirror.example/vault?x=1", "can follow"),
    ] {
        let error = from_variables(mirror, "").folder(Product::Vault, "1.0.0").unwrap_err().to_string();
        assert!(
            error.contains(reason) && error.contains("/VERSION/") && !error.contains("secret"),
            "{error}"
        );
    }
}
