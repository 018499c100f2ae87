//! The real `gpgv` verifies releases of Vault that a mirror on 127.0.0.1 offers.

use axum::http::{StatusCode, Uri};
use std::collections::HashMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use vaultquake_cluster::server::{
    Origin, ProvisionOptions, ReleaseError, ServerBinary, ServerError, VaultReleases, find_in_path, provision,
};
use vaultquake_test_support::Unmet;

/// The list of a version that nobody has signed.
const LIST: &str = "1.21.1/vault_1.21.1_SHA256SUMS";
/// Signed with the key in `key.asc`. It contains the hash of `vault.zip` under the names of version 1.0.0.
const SIGNED_LIST: &[u8] = include_bytes!("signed/SHA256SUMS");
const SIGNATURE: &[u8] = include_bytes!("signed/SHA256SUMS.sig");
const SIGNED_ZIP: &[u8] = include_bytes!("signed/vault.zip");

fn signed(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/e2e/tools/signed").join(name)
}

fn file(version: &str) -> String {
    format!("vault_{version}_linux_{}.zip", if cfg!(target_arch = "aarch64") { "arm64" } else { "amd64" })
}

/// A mirror, and a machine with an empty cache, `gpgv` on its PATH and a required key.
pub struct Mirror {
    address: String,
    files: Arc<Mutex<HashMap<String, Vec<u8>>>>,
    requests: Arc<Mutex<Vec<String>>>,
    root: tempfile::TempDir,
    key: Option<PathBuf>,
    _server: tokio::runtime::Runtime,
}

impl Mirror {
    pub fn start() -> Result<Self, Unmet> {
        let gpgv = find_in_path("gpgv", &std::env::var_os("PATH").unwrap_or_default());
        let gpgv = gpgv.ok_or_else(|| Unmet::Missing("gpgv is not installed".to_owned()))?;
        let root = tempfile::tempdir().unwrap();
        fs::create_dir(root.path().join("bin")).unwrap();
        std::os::unix::fs::symlink(gpgv, root.path().join("bin/gpgv")).unwrap();
        let runtime = tokio::runtime::Runtime::new().unwrap();
        let listener = runtime.block_on(tokio::net::TcpListener::bind("127.0.0.1:0")).unwrap();
        let address = format!("http://{}", listener.local_addr().unwrap());
        let files: Arc<Mutex<HashMap<String, Vec<u8>>>> = Arc::default();
        let requests: Arc<Mutex<Vec<String>>> = Arc::default();
        let offered = files.clone();
        let seen = requests.clone();
        let router = axum::Router::new().fallback(move |uri: Uri| async move {
            seen.lock().unwrap().extend(uri.path().rsplit('/').next().map(str::to_owned));
            offered.lock().unwrap().get(&uri.path()[1..]).cloned().ok_or(StatusCode::NOT_FOUND)
        });
        runtime.spawn(axum::serve(listener, router).into_future());
        let mirror = Self { address, files, requests, root, key: Some(signed("key.asc")), _server: runtime };
        mirror.put(LIST, format!("{}  {}\n", "0".repeat(64), file("1.21.1")).as_bytes());
        mirror.put("1.0.0/vault_1.0.0_SHA256SUMS", SIGNED_LIST);
        mirror.put("1.0.0/vault_1.0.0_SHA256SUMS.sig", SIGNATURE);
        mirror.put(&format!("1.0.0/{}", file("1.0.0")), SIGNED_ZIP);
        Ok(mirror)
    }

    fn put(&self, name: &str, content: &[u8]) {
        self.files.lock().unwrap().insert(name.to_owned(), content.to_owned());
    }

    fn remove(&self, name: &str) {
        self.files.lock().unwrap().remove(name);
    }

    /// The files that were requested since the last call.
    fn take_requests(&self) -> Vec<String> {
        std::mem::take(&mut self.requests.lock().unwrap())
    }

    /// Also returns the progress messages.
    fn provision(&self, version: &str) -> (Result<ServerBinary, ServerError>, String) {
        let options = ProvisionOptions {
            cache: self.root.path().join("cache"),
            search_path: self.root.path().join("bin").into(),
            allow_unpinned: false,
            pins: Vec::new(),
            releases: VaultReleases { key: self.key.clone(), ..VaultReleases::at(&self.address) },
        };
        let spec = format!("vault@{version}").parse().unwrap();
        let mut progress = String::new();
        (provision(&spec, &options, &mut |line| progress += &format!("{line}\n")), progress)
    }

    fn installed(&self, version: &str) -> PathBuf {
        self.root.path().join(format!("cache/servers/vault/{version}/vault"))
    }

    /// Checks that provisioning fails, installs nothing and leaves no download behind.
    fn refused(&self, version: &str) -> ReleaseError {
        let (got, progress) = self.provision(version);
        let Err(ServerError::Release(error)) = got else { panic!("{got:?}: {progress}") };
        assert!(!self.installed(version).exists());
        assert_eq!(fs::read_dir(self.root.path().join("cache/downloads")).into_iter().flatten().count(), 0);
        error
    }
}

pub fn a_signature_is_verified_where_a_key_is_given(mirror: Mirror) {
    let (got, progress) = mirror.provision("1.0.0");
    assert_eq!(got.unwrap().origin, Origin::Installed, "{progress}");
    assert!(progress.contains("which is signed by the key in"), "{progress}");
    assert_eq!(mirror.provision("1.0.0").0.unwrap().origin, Origin::Cache);

    // The second name of the signature is tried too. Then there is no signature.
    fs::remove_file(mirror.installed("1.0.0")).unwrap();
    mirror.remove("1.0.0/vault_1.0.0_SHA256SUMS.sig");
    assert!(matches!(mirror.refused("1.0.0"), ReleaseError::Unsigned { .. }));
    mirror.put("1.0.0/vault_1.0.0_SHA256SUMS.72D7468F.sig", SIGNATURE);
    mirror.provision("1.0.0").0.unwrap();
}

pub fn nothing_is_downloaded_if_the_signature_is_invalid(mut mirror: Mirror) {
    let refused = |mirror: &Mirror, version: &str, expected: &str| {
        mirror.take_requests();
        let error = mirror.refused(version);
        assert!(
            matches!(&error, ReleaseError::BadSignature { why, .. } if why.contains(expected)),
            "{error}"
        );
        assert!(!mirror.take_requests().contains(&file(version)));
    };
    mirror.put(&format!("{LIST}.sig"), SIGNATURE);
    refused(&mirror, "1.21.1", "the signature does not match the list");
    mirror.put(&format!("{LIST}.sig"), b"<html>");
    refused(&mirror, "1.21.1", "no signature");
    mirror.key = Some(signed("other.asc"));
    refused(&mirror, "1.0.0", "it was made with another key");
    mirror.key = Some(signed("SHA256SUMS"));
    assert!(matches!(mirror.refused("1.0.0"), ReleaseError::Key { .. }));
    fs::remove_file(mirror.root.path().join("bin/gpgv")).unwrap();
    let error = mirror.refused("1.0.0");
    assert!(matches!(error, ReleaseError::GpgvMissing) && error.to_string().contains("apt install gpgv"));
}

pub fn a_program_without_a_verified_signature_is_downloaded_again_if_one_is_required(mut mirror: Mirror) {
    let key = mirror.key.take();
    mirror.provision("1.0.0").0.unwrap();
    mirror.key = key;
    let (got, progress) = mirror.provision("1.0.0");
    assert_eq!(got.unwrap().origin, Origin::Installed);
    assert!(progress.contains("downloaded without a verified signature"), "{progress}");
    assert_eq!(mirror.provision("1.0.0").0.unwrap().origin, Origin::Cache);
}
