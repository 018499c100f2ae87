//! Certificates and keys in the formats in which people save them: PEM, also with other text around it, or
//! DER.

use crate::certificate_verifier::{Trusted, Verifier};
use crate::endpoint_config_error::EndpointError;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use std::path::Path;
use std::sync::Arc;
use vaultquake_input::{InputError, Kind, decode, kind_of, read_bytes};

/// The first byte of every certificate and every key in DER: the tag of a sequence.
const DER: u8 = 0x30;

/// The file as text, in which each PEM block begins at the start of a line.
fn pem(path: &Path, bytes: &[u8]) -> Result<String, InputError> {
    let text = decode(bytes).map_err(|error| InputError::at(path, error.line, error.to_string()))?;
    Ok(text.lines().map(|line| line.trim().to_owned() + "\n").collect())
}

/// # Errors
/// The file cannot be read, or contains no certificate.
pub(super) fn certificates(path: &Path) -> Result<Vec<CertificateDer<'static>>, InputError> {
    let bytes = read_bytes(path)?;
    if bytes.first() == Some(&DER) {
        let certificate = CertificateDer::from(bytes);
        return if TlsMaterial::is_certificate(&certificate) {
            Ok(vec![certificate])
        } else {
            Err(InputError::new(path, "it is not a certificate in PEM or DER format"))
        };
    }
    let text = pem(path, &bytes)?;
    let found: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(text.as_bytes()).collect();
    match (found, kind_of(&text)) {
        (Ok(found), _) if !found.is_empty() => Ok(found),
        (Ok(_), Some(Kind::PrivateKey)) => {
            Err(InputError::new(path, "it contains a private key but no certificate"))
        }
        (Ok(_), _) => Err(InputError::new(path, "it contains no certificate in PEM or DER format")),
        // The parser's own message may quote the file.
        (Err(_), _) => Err(InputError::new(path, "its PEM data is damaged")),
    }
}

/// # Errors
/// The file cannot be read, or contains no usable private key.
pub(super) fn private_key(path: &Path) -> Result<PrivateKeyDer<'static>, InputError> {
    let bytes = read_bytes(path)?;
    let none = |reason: &str| InputError::new(path, reason);
    if bytes.first() == Some(&DER) {
        return PrivateKeyDer::try_from(bytes)
            .map_err(|_| none("it is not a private key in PEM or DER format"));
    }
    let text = pem(path, &bytes)?;
    if text.contains("ENCRYPTED") {
        return Err(none(
            "its key is encrypted with a passphrase; decrypt it with `openssl pkey -in FILE -out DECRYPTED`",
        ));
    }
    PrivateKeyDer::from_pem_slice(text.as_bytes())
        .map_err(|_| none("it contains no private key in PEM or DER format"))
}

/// The certificates of a file, or of all files in a folder that contain some.
fn trusted(path: &Path) -> Result<Trusted, InputError> {
    let found = match std::fs::read_dir(path) {
        Ok(files) => files.flatten().filter_map(|file| certificates(&file.path()).ok()).flatten().collect(),
        Err(_) => certificates(path)?,
    };
    let trusted = Some(Trusted::new(found)).filter(|trusted| !trusted.is_empty());
    trusted.ok_or_else(|| InputError::new(path, "it contains no usable certificate"))
}

fn client_key(path: &Path) -> Result<PrivateKeyDer<'static>, InputError> {
    let key = private_key(path)?;
    match crate::crypto_provider().key_provider.load_private_key(key.clone_key()) {
        Ok(_) => Ok(key),
        Err(_) => Err(InputError::new(
            path,
            "this kind of key is not supported for a client; use RSA with 2048 to 4096 bits, ECDSA on P-256 \
             or P-384, or Ed25519",
        )),
    }
}

/// Checks a PEM file, and says what it contains.
///
/// # Errors
/// It contains neither a usable certificate nor a usable key.
pub fn describe_pem(path: &Path) -> Result<&'static str, InputError> {
    match kind_of(&pem(path, &read_bytes(path)?)?) {
        Some(Kind::PrivateKey) => client_key(path).map(|_| "a private key"),
        _ => trusted(path).map(|_| "a file of certificates"),
    }
}

/// Certificates for TLS to every node of a cluster. Cheap to clone.
#[derive(Clone)]
pub struct TlsMaterial {
    /// `None` accepts every server.
    trusted: Option<Arc<Trusted>>,
    identity: Option<Arc<(Vec<CertificateDer<'static>>, PrivateKeyDer<'static>)>>,
}

/// The TLS versions that a client offers. The probe for `tls.min` offers one at a time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TlsVersions {
    Only12,
    Only13,
    All,
}

impl TlsMaterial {
    pub fn from_files(ca: &Path, client: Option<(&Path, &Path)>) -> Result<Self, EndpointError> {
        let trusted =
            trusted(ca).map_err(|reason| EndpointError::BadFile { what: "ca_cert", why: reason })?;
        Self::new(Some(trusted), client)
    }

    /// Accepts every server, as `VAULT_SKIP_VERIFY` does.
    pub fn unverified(client: Option<(&Path, &Path)>) -> Result<Self, EndpointError> {
        Self::new(None, client)
    }

    fn new(trusted: Option<Trusted>, client: Option<(&Path, &Path)>) -> Result<Self, EndpointError> {
        let bad = |what| move |reason| EndpointError::BadFile { what, why: reason };
        let identity = match client {
            None => None,
            Some((cert, key)) => {
                let chain = certificates(cert).map_err(bad("client_cert"))?;
                Some(Arc::new((chain, client_key(key).map_err(bad("client_key"))?)))
            }
        };
        let material = Self { trusted: trusted.map(Arc::new), identity };
        if let (Some((_, key)), Err(_)) = (client, material.client_config(TlsVersions::All)) {
            return Err(bad("client_key")(InputError::new(key, "it does not match the client certificate")));
        }
        Ok(material)
    }

    /// The same trust in servers, with another client certificate.
    pub fn with_client_certificate(&self, cert: &Path, key: &Path) -> Result<Self, EndpointError> {
        Ok(Self { trusted: self.trusted.clone(), ..Self::unverified(Some((cert, key)))? })
    }

    pub(super) fn is_certificate(der: &CertificateDer<'static>) -> bool {
        rustls::RootCertStore::empty().add(der.clone()).is_ok()
    }

    /// For plain http, where no certificate is shown.
    pub(super) fn trusting_nobody() -> Self {
        Self { trusted: Some(Arc::new(Trusted::new(Vec::new()))), identity: None }
    }

    pub fn client_config(&self, versions: TlsVersions) -> Result<rustls::ClientConfig, rustls::Error> {
        self.config_with(Arc::new(self.verifier()), versions)
    }

    pub(super) fn config_with(
        &self,
        verifier: Arc<Verifier>,
        versions: TlsVersions,
    ) -> Result<rustls::ClientConfig, rustls::Error> {
        let offered: &[&rustls::SupportedProtocolVersion] = match versions {
            TlsVersions::Only12 => &[&rustls::version::TLS12],
            TlsVersions::Only13 => &[&rustls::version::TLS13],
            TlsVersions::All => rustls::ALL_VERSIONS,
        };
        let builder = rustls::ClientConfig::builder_with_provider(crate::crypto_provider())
            .with_protocol_versions(offered)?
            .dangerous()
            .with_custom_certificate_verifier(verifier);
        match &self.identity {
            None => Ok(builder.with_no_client_auth()),
            Some(identity) => builder.with_client_auth_cert(identity.0.clone(), identity.1.clone_key()),
        }
    }

    /// The verifier that checks server certificates in this configuration.
    pub(super) fn verifier(&self) -> Verifier {
        Verifier { trusted: self.trusted.clone(), ..Verifier::default() }
    }

    /// Whether the certificates of servers are checked.
    pub fn verifies(&self) -> bool {
        self.trusted.is_some()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::certificates::RunCa;
    use std::fs;
    use std::net::Ipv4Addr;

    #[test]
    fn certificates_and_keys_are_read_in_every_common_format() {
        let folder = tempfile::tempdir().unwrap();
        let ca = RunCa::create(folder.path()).unwrap();
        let node = ca.issue("n1", Ipv4Addr::LOCALHOST.into()).unwrap();
        let pem = fs::read_to_string(ca.ca_file()).unwrap();
        let expected = certificates(&ca.ca_file()).unwrap();
        let path = folder.path().join("saved");
        let utf16 = [0xFF, 0xFE].into_iter().chain(pem.encode_utf16().flat_map(u16::to_le_bytes)).collect();
        for bytes in [
            format!("\u{feff}{pem}").into_bytes(),
            pem.replace('\n', "\r\n").into_bytes(),
            format!("subject=CN = ours\nissuer=CN = ours\n{pem}").into_bytes(),
            pem.lines().map(|line| format!("  {line}\n")).collect::<String>().into_bytes(),
            expected[0].to_vec(),
            utf16,
        ] {
            fs::write(&path, bytes).unwrap();
            assert_eq!(certificates(&path).unwrap(), expected);
        }
        let key = private_key(&node.key_file).unwrap();
        fs::write(&path, key.secret_der()).unwrap();
        assert_eq!(private_key(&path).unwrap(), key);
    }

    #[test]
    fn an_error_says_what_the_file_contains_instead() {
        let folder = tempfile::tempdir().unwrap();
        let ca = RunCa::create(folder.path()).unwrap();
        let node = ca.issue("n1", Ipv4Addr::LOCALHOST.into()).unwrap();
        let reason = certificates(&node.key_file).unwrap_err().to_string();
        assert!(reason.contains("a private key but no certificate"), "{reason}");
        let reason = private_key(&node.cert_file).unwrap_err().to_string();
        assert!(reason.contains("no private key"), "{reason}");
        let path = folder.path().join("saved");
        fs::write(&path, [DER, 0x82, 1, 2]).unwrap();
        assert!(certificates(&path).is_err() && private_key(&path).is_err());
        fs::write(&path, "-----BEGIN CERTIFICATE-----\nhunter2").unwrap();
        let reason = certificates(&path).unwrap_err().to_string();
        assert!(reason.contains("damaged") && !reason.contains("hunter2"), "{reason}");
    }
}
