//! The server's side of TLS with an optional client certificate. Like Vault's listener, it accepts any
//! certificate whose key the client has, and leaves it to the login whether that certificate is trusted.

use rustls::client::danger::HandshakeSignatureValid;
use rustls::crypto::{self, WebPkiSupportedAlgorithms};
use rustls::pki_types::pem::{self, PemObject};
use rustls::pki_types::{CertificateDer, UnixTime};
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::{CertificateError, DigitallySignedStruct, DistinguishedName, Error, SignatureScheme};
use x509_parser::certificate::X509Certificate;

/// The certificates and CAs with which a client may log in.
#[derive(Debug)]
pub struct ClientTrust(Vec<CertificateDer<'static>>);

impl ClientTrust {
    pub fn from_pem(text: &str) -> Result<Self, pem::Error> {
        CertificateDer::pem_slice_iter(text.as_bytes()).collect::<Result<_, _>>().map(Self)
    }

    /// Whether the chain leads from its first certificate to a trusted one, and is valid now up to there.
    pub fn trusts(&self, chain: &[CertificateDer]) -> bool {
        let trusted: Vec<_> = self.0.iter().filter_map(parse).collect();
        let mut previous: Option<X509Certificate> = None;
        for der in chain {
            let Some(certificate) = parse(der) else { return false };
            let is_linked = previous.is_none_or(|previous| has_issued(&certificate, &previous));
            if !is_linked || !certificate.validity().is_valid() {
                return false;
            }
            if self.0.contains(der) || trusted.iter().any(|issuer| has_issued(issuer, &certificate)) {
                return true;
            }
            previous = Some(certificate);
        }
        false
    }
}

fn parse<'d>(der: &'d CertificateDer) -> Option<X509Certificate<'d>> {
    x509_parser::parse_x509_certificate(der).ok().map(|(_, certificate)| certificate)
}

fn has_issued(issuer: &X509Certificate, certificate: &X509Certificate) -> bool {
    issuer.is_ca() && certificate.verify_signature(Some(issuer.public_key())).is_ok()
}

fn algorithms() -> WebPkiSupportedAlgorithms {
    crate::crypto_provider().signature_verification_algorithms
}

impl ClientCertVerifier for ClientTrust {
    fn client_auth_mandatory(&self) -> bool {
        false
    }

    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        &[]
    }

    fn verify_client_cert(
        &self,
        _: &CertificateDer,
        _: &[CertificateDer],
        _: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        Ok(ClientCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        crypto::verify_tls12_signature(message, certificate, signature, &algorithms())
    }

    /// It takes only the key, because rustls refuses the certificates of version 1 that `openssl x509`
    /// writes.
    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let certificate = parse(certificate).ok_or(CertificateError::BadEncoding)?;
        let key = certificate.public_key().raw.into();
        crypto::verify_tls13_signature_with_raw_key(message, &key, signature, &algorithms())
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        algorithms().supported_schemes()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::certificates::{RunCa, Validity};
    use std::net::Ipv4Addr;

    #[test]
    fn only_a_valid_certificate_of_the_file_or_of_its_ca_is_trusted() {
        let folder = tempfile::tempdir().unwrap();
        let [ca, other_ca] = ["a", "b"].map(|name| RunCa::create(&folder.path().join(name)).unwrap());
        let [own, sibling, foreign] = [&ca, &ca, &other_ca].map(|ca| ca.identity(&["shop".into()]).unwrap());
        let trusts = |file: &str, chain: &str| {
            ClientTrust::from_pem(file).unwrap().trusts(&ClientTrust::from_pem(chain).unwrap().0)
        };
        assert!(trusts(&own.certificate, &own.certificate));
        assert!(!trusts(&own.certificate, &sibling.certificate));
        assert!(trusts(&own.ca, &sibling.certificate));
        assert!(!trusts(&own.ca, &foreign.certificate));
        assert!(!trusts(&own.ca, &(foreign.certificate + &own.certificate)));

        let files = ca.issue("old", Ipv4Addr::LOCALHOST.into()).unwrap();
        ca.renew(&files, "old", Ipv4Addr::LOCALHOST.into(), Validity::Over).unwrap();
        assert!(!trusts(&own.ca, &std::fs::read_to_string(files.cert_file).unwrap()));
    }
}
