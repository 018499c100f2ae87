//! A certificate authority for one run. Its private key is never written to disk, so nobody can sign with it
//! later.

use crate::fingerprint;
use rcgen::{
    BasicConstraints, Certificate, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair,
    KeyUsagePurpose, PKCS_ECDSA_P256_SHA256, date_time_ymd,
};
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};
use std::{fs, io};
use vaultquake_model::record::put_whole;

pub struct RunCa {
    issuer: CertifiedIssuer<'static, KeyPair>,
    folder: PathBuf,
}

/// Where a node's certificate and key are.
#[derive(Clone)]
pub struct NodeCertificate {
    pub cert_file: PathBuf,
    pub key_file: PathBuf,
}

/// Each part is in PEM.
#[derive(Clone)]
pub struct Identity {
    pub certificate: String,
    pub key: String,
    pub ca: String,
}

/// Whether a certificate is valid now or has expired.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Validity {
    Now,
    /// It was valid for one day and expired a minute ago.
    Over,
}

const OVER_SINCE: Duration = Duration::from_secs(60);
const A_DAY: Duration = Duration::from_secs(24 * 3600);

/// A key on P-256. The library's default is P-384, which does not fit ES256 and makes handshakes slower.
pub fn new_key() -> Result<KeyPair, rcgen::Error> {
    KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256)
}

impl RunCa {
    pub fn create(folder: &Path) -> io::Result<Self> {
        fs::create_dir_all(folder)?;
        let mut params = CertificateParams::default();
        params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
        params.distinguished_name.push(DnType::CommonName, "vaultquake run CA");
        let key = new_key().map_err(io::Error::other)?;
        let issuer = CertifiedIssuer::self_signed(params, key).map_err(io::Error::other)?;
        fs::write(folder.join("ca.pem"), issuer.pem())?;
        Ok(Self { issuer, folder: folder.to_owned() })
    }

    pub fn ca_file(&self) -> PathBuf {
        self.folder.join("ca.pem")
    }

    /// A certificate for the node's name and for the address under which clients and the other nodes reach
    /// it.
    pub fn issue(&self, node: &str, address: IpAddr) -> io::Result<NodeCertificate> {
        self.issue_in(&self.folder, node, address)
    }

    /// Like `issue`, but into a folder that exists already.
    pub fn issue_in(&self, folder: &Path, node: &str, address: IpAddr) -> io::Result<NodeCertificate> {
        let files = NodeCertificate {
            cert_file: folder.join(format!("{node}.pem")),
            key_file: folder.join(format!("{node}.key")),
        };
        self.renew(&files, node, address, Validity::Now)?;
        Ok(files)
    }

    /// Replaces the certificate and the key in these files. Returns the fingerprint of the new certificate.
    pub fn renew(
        &self,
        files: &NodeCertificate,
        node: &str,
        address: IpAddr,
        validity: Validity,
    ) -> io::Result<String> {
        let mut names = vec!["localhost".to_owned(), address.to_string(), node.to_owned()];
        // A balancer or a recorder on this machine shows it too.
        if !address.is_loopback() {
            names.push("127.0.0.1".to_owned());
        }
        let (certificate, key) = self.sign(node, names, validity)?;
        put_whole(&files.cert_file, certificate.pem().as_bytes(), 0o644)?;
        put_whole(&files.key_file, key.serialize_pem().as_bytes(), 0o600)?;
        Ok(fingerprint(certificate.der()))
    }

    /// A certificate for these names and addresses, for a server or a client.
    pub fn identity(&self, names: &[String]) -> io::Result<Identity> {
        let subject = names.first().map_or("", String::as_str);
        let (certificate, key) = self.sign(subject, names.to_vec(), Validity::Now)?;
        Ok(Identity { certificate: certificate.pem(), key: key.serialize_pem(), ca: self.issuer.pem() })
    }

    fn sign(
        &self,
        subject: &str,
        names: Vec<String>,
        validity: Validity,
    ) -> io::Result<(Certificate, KeyPair)> {
        let mut params = CertificateParams::new(names).map_err(io::Error::other)?;
        params.distinguished_name.push(DnType::CommonName, subject);
        // Python refuses a certificate without it.
        params.use_authority_key_identifier_extension = true;
        if validity == Validity::Over {
            let now = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).map_err(io::Error::other)?;
            params.not_after = date_time_ymd(1970, 1, 1) + now - OVER_SINCE;
            params.not_before = params.not_after - A_DAY;
        }
        let key = new_key().map_err(io::Error::other)?;
        Ok((params.signed_by(&key, &self.issuer).map_err(io::Error::other)?, key))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::net::Ipv4Addr;
    use std::os::unix::fs::PermissionsExt;
    use x509_parser::extensions::ParsedExtension;
    use x509_parser::pem::Pem;

    const HERE: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);

    #[test]
    fn a_certificate_names_the_key_of_its_authority() {
        let folder = tempfile::tempdir().unwrap();
        let identity = RunCa::create(folder.path()).unwrap().identity(&["n1".to_owned()]).unwrap();
        let pem = |text: &str| Pem::iter_from_buffer(text.as_bytes()).next().unwrap().unwrap();
        let issued = pem(&identity.certificate);
        let issued = issued.parse_x509().unwrap();
        let authority = pem(&identity.ca);
        let authority = authority.parse_x509().unwrap();
        let named = issued.extensions().iter().find_map(|extension| match extension.parsed_extension() {
            ParsedExtension::AuthorityKeyIdentifier(named) => named.key_identifier.as_ref(),
            _ => None,
        });
        let named = ParsedExtension::SubjectKeyIdentifier(named.expect("it names a key").clone());
        assert!(authority.extensions().iter().any(|extension| *extension.parsed_extension() == named));
    }

    #[test]
    fn renewal_replaces_certificate_and_key_and_keeps_the_key_private() {
        let folder = tempfile::tempdir().unwrap();
        let ca = RunCa::create(folder.path()).unwrap();
        let files = ca.issue("n1", HERE).unwrap();
        let read = || {
            let read = |path: &Path| fs::read_to_string(path).unwrap();
            (read(&files.cert_file), read(&files.key_file))
        };
        let before = read();
        let mut given = Vec::new();
        for validity in [Validity::Over, Validity::Now] {
            given.push(ca.renew(&files, "n1", HERE, validity).unwrap());
            let pem = Pem::iter_from_buffer(read().0.as_bytes()).next().unwrap().unwrap();
            assert_eq!(&fingerprint(&pem.contents), given.last().unwrap());
            assert_eq!(pem.parse_x509().unwrap().validity().is_valid(), validity == Validity::Now);
        }
        assert_ne!(given[0], given[1]);
        let after = read();
        assert!(before.0 != after.0 && before.1 != after.1);
        assert_eq!(fs::metadata(&files.key_file).unwrap().permissions().mode() & 0o777, 0o600);
        let entries = fs::read_dir(folder.path()).unwrap();
        let mut left: Vec<_> = entries.map(|entry| entry.unwrap().file_name()).collect();
        left.sort();
        assert_eq!(left, ["ca.pem", "n1.key", "n1.pem"], "no other file is left");
    }
}
