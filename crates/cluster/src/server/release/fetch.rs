//! Downloads the files of one version over HTTP: small files into memory, and the package into a file.
//! Downloads have a time limit, and block like everything in this module.

use super::ReleaseError;
use crate::machine::Sha256;
use reqwest::redirect::Policy;
use reqwest::{Client, Response, Url};
use rustls::RootCertStore;
use std::fs::File;
use std::io::{self, Write};
use std::time::{Duration, Instant};
use tokio::runtime::Runtime;
use vaultquake_client::external_http;

const CONNECT_WITHIN: Duration = Duration::from_secs(20);
/// Enough for 200 MB at 0.8 Mbit/s.
const ALL_WITHIN: Duration = Duration::from_secs(2000);
const TICK_EVERY: Duration = Duration::from_secs(5);
/// A list of hashes has 2 to 20 kB.
const SMALL_LEN_MAX: usize = 1 << 20;
/// Mirrors may redirect to the place where they keep their files.
const REDIRECTS_MAX: usize = 5;

pub(super) struct Fetcher {
    runtime: Runtime,
    http: Client,
    folder: Url,
    silence_max: Duration,
}

/// The reason why a package was not saved.
pub(super) enum Stopped {
    Fetching(ReleaseError),
    Writing(io::Error),
}

/// The certificate authorities that this machine trusts. As for most programs, `SSL_CERT_FILE` and
/// `SSL_CERT_DIR` can name others.
pub(super) fn public_roots() -> Result<RootCertStore, ReleaseError> {
    let found = rustls_native_certs::load_native_certs();
    let mut roots = RootCertStore::empty();
    let (added, _) = roots.add_parsable_certificates(found.certs);
    match added {
        0 => {
            let reason = found.errors.first().map(|error| format!(" ({error})")).unwrap_or_default();
            Err(ReleaseError::NoRoots { why: reason })
        }
        _ => Ok(roots),
    }
}

impl Fetcher {
    /// `folder` is the address of the folder with all files, and ends with a slash.
    pub fn new(folder: Url, roots: RootCertStore, silence_max: Duration) -> Result<Self, ReleaseError> {
        let failed = |reason: &dyn std::fmt::Display| ReleaseError::Network {
            url: shown(&folder),
            why: reason.to_string(),
        };
        let mut builder = external_http::client(roots)
            .map_err(|error| failed(&error))?
            .redirect(Policy::limited(REDIRECTS_MAX))
            // From https we also follow no redirect to http, where anybody on the way could change the file.
            .https_only(folder.scheme() == "https")
            .connect_timeout(CONNECT_WITHIN)
            .read_timeout(silence_max)
            .timeout(ALL_WITHIN)
            .user_agent(concat!("vaultquake/", env!("CARGO_PKG_VERSION")));
        if is_this_machine(&folder) {
            // A proxy would look for this address on its own machine.
            builder = builder.no_proxy();
        }
        let http = builder.build().map_err(|error| failed(&external_http::reason(&error)))?;
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        let runtime = runtime.map_err(|error| failed(&error))?;
        Ok(Self { runtime, http, folder, silence_max })
    }

    /// The address of a file, without secrets.
    pub fn shown(&self, name: &str) -> String {
        shown(&self.folder) + name
    }

    /// The host and the port. Reports name no more of the address, because its path may contain a token.
    pub fn host(&self) -> String {
        let port = self.folder.port().map(|port| format!(":{port}")).unwrap_or_default();
        format!("{}{port}", self.folder.host_str().unwrap_or_default())
    }

    /// Dropping the runtime would wait for a name look-up that has had no answer.
    pub fn close(self) {
        self.runtime.shutdown_background();
    }

    /// `within` covers everything from the name look-up to the last byte.
    pub fn small_file(&self, name: &str, within: Duration) -> Result<Vec<u8>, ReleaseError> {
        let content = async {
            let mut response = self.request(name).await?;
            let mut content = Vec::new();
            while let Some(chunk) = response.chunk().await.map_err(|error| self.failed(name, error))? {
                content.extend_from_slice(&chunk);
                if content.len() > SMALL_LEN_MAX {
                    let reason = format!("it is larger than {} KiB", SMALL_LEN_MAX >> 10);
                    return Err(ReleaseError::Network { url: self.shown(name), why: reason });
                }
            }
            Ok(content)
        };
        let late = |_| ReleaseError::Network {
            url: self.shown(name),
            why: format!("no answer within {within:.0?}"),
        };
        self.runtime.block_on(async { tokio::time::timeout(within, content).await.map_err(late)? })
    }

    /// Returns as soon as the download begins.
    pub fn large_file<'a>(&'a self, name: &'a str) -> Result<PendingDownload<'a>, ReleaseError> {
        let answer = self.runtime.block_on(self.request(name))?;
        Ok(PendingDownload { len: answer.content_length(), fetcher: self, name, answer })
    }

    async fn request(&self, name: &str) -> Result<Response, ReleaseError> {
        let url = self.folder.join(name);
        let url =
            url.map_err(|error| ReleaseError::Network { url: self.shown(name), why: error.to_string() })?;
        let response = self.http.get(url).send().await.map_err(|error| self.failed(name, error))?;
        match response.status() {
            status if status.is_success() => Ok(response),
            status => Err(ReleaseError::Refused { url: self.shown(name), status }),
        }
    }

    fn failed(&self, name: &str, error: reqwest::Error) -> ReleaseError {
        let reason = if error.is_timeout() && !error.is_connect() {
            format!(
                "nothing came for {:.0?}, or not all of it within {} min",
                self.silence_max,
                ALL_WITHIN.as_secs() / 60
            )
        } else {
            external_http::reason(&error)
        };
        ReleaseError::Network { url: self.shown(name), why: reason }
    }
}

/// A file whose download has begun.
pub(super) struct PendingDownload<'a> {
    /// The length that the server announced.
    pub len: Option<u64>,
    fetcher: &'a Fetcher,
    name: &'a str,
    answer: Response,
}

impl PendingDownload<'_> {
    /// Writes the file and returns its SHA-256. Calls `tick` every five seconds with the number of bytes so
    /// far.
    pub fn write_to(mut self, file: &mut File, tick: &mut dyn FnMut(u64)) -> Result<String, Stopped> {
        let Fetcher { runtime, .. } = self.fetcher;
        let mut hasher = Sha256::default();
        let mut arrived = 0;
        let mut tick_at = Instant::now() + TICK_EVERY;
        runtime.block_on(async {
            loop {
                let chunk = self.answer.chunk().await;
                let chunk =
                    chunk.map_err(|error| Stopped::Fetching(self.fetcher.failed(self.name, error)))?;
                let Some(chunk) = chunk else { return Ok(hasher.hex()) };
                hasher.update(&chunk);
                // Blocking on the disk is fine, because nothing else runs in this runtime.
                file.write_all(&chunk).map_err(Stopped::Writing)?;
                arrived += chunk.len() as u64;
                if Instant::now() >= tick_at {
                    tick(arrived);
                    tick_at += TICK_EVERY;
                }
            }
        })
    }
}

/// The address without the name and password that a private mirror may need.
fn shown(url: &Url) -> String {
    let mut url = url.clone();
    let _ = url.set_username("");
    let _ = url.set_password(None);
    url.into()
}

fn is_this_machine(url: &Url) -> bool {
    let host = url.host_str().unwrap_or_default().trim_matches(['[', ']']);
    host == "localhost" || host.parse::<std::net::IpAddr>().is_ok_and(|address| address.is_loopback())
}
