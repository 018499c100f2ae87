//! Checks a server's certificate by the rules of Go, which `vault` and `bao` follow. The TLS library is
//! stricter in three points: it refuses a server's certificate that says `CA:TRUE`, as those of
//! `openssl req -x509` do, it does not trust a certificate for being in the file of trusted ones, and it
//! ignores wildcards of two labels, such as `*.vault-internal`. Dates, names and purposes are checked in all
//! cases.

use crate::p521_signatures::ALGORITHMS;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{verify_server_cert_signed_by_trust_anchor, verify_server_name};
use rustls::crypto::{verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::{
    AlgorithmIdentifier, CertificateDer, InvalidSignature, ServerName, SignatureVerificationAlgorithm,
    UnixTime,
};
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, DigitallySignedStruct, Error, RootCertStore, SignatureScheme};
use std::sync::{Arc, Mutex};
use x509_parser::extensions::GeneralName;
use x509_parser::oid_registry::OID_X509_EXT_BASIC_CONSTRAINTS;

/// The certificates that a user trusts.
#[derive(Debug)]
pub(super) struct Trusted {
    roots: RootCertStore,
    certificates: Vec<CertificateDer<'static>>,
}

impl Trusted {
    pub fn new(certificates: Vec<CertificateDer<'static>>) -> Self {
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(certificates.iter().cloned());
        Self { roots, certificates }
    }

    pub fn is_empty(&self) -> bool {
        self.roots.is_empty()
    }

    fn check_chain(
        &self,
        shown: &CertificateDer,
        between: &[CertificateDer],
        now: UnixTime,
    ) -> Result<(), Error> {
        let copy = WithoutCaFlag::parse(shown);
        let parsed = ParsedCertificate::try_from(copy.as_ref().map_or(shown, |copy| &copy.certificate))?;
        if self.certificates.iter().any(|trusted| trusted == shown) {
            // The library checks dates and purposes before it looks for an issuer.
            return match verify_server_cert_signed_by_trust_anchor(
                &parsed,
                &RootCertStore::empty(),
                &[],
                now,
                &[],
            ) {
                Err(Error::InvalidCertificate(CertificateError::UnknownIssuer)) => Ok(()),
                checked => checked,
            };
        }
        let of_original = |algorithm: &&'static _| OfOriginal { algorithm: *algorithm, copy: copy.as_ref() };
        let algorithms: Vec<OfOriginal> = ALGORITHMS.all.iter().map(of_original).collect();
        let algorithms: Vec<&dyn SignatureVerificationAlgorithm> =
            algorithms.iter().map(|algorithm| algorithm as _).collect();
        verify_server_cert_signed_by_trust_anchor(&parsed, &self.roots, between, now, &algorithms)
    }
}

/// A copy of a certificate with `CA:FALSE`, on which the library makes all of its other checks.
#[derive(Debug)]
struct WithoutCaFlag<'c> {
    certificate: CertificateDer<'static>,
    /// The part that the issuer signed, in the original and in the copy.
    signed: &'c [u8],
    changed: Vec<u8>,
}

impl<'c> WithoutCaFlag<'c> {
    /// `None` unless the certificate says `CA:TRUE`.
    fn parse(original: &'c [u8]) -> Option<Self> {
        const SEQUENCE: u8 = 0x30;
        const BOOLEAN: u8 = 1;
        let offset = |part: &[u8]| part.as_ptr().addr() - original.as_ptr().addr();
        let (_, parsed) = x509_parser::parse_x509_certificate(original).ok()?;
        let constraints = parsed.get_extension_unique(&OID_X509_EXT_BASIC_CONSTRAINTS).ok()??.value;
        let [SEQUENCE, _, BOOLEAN, 1, 0xFF, ..] = constraints else { return None };
        let mut bytes = original.to_vec();
        bytes[offset(constraints) + 4] = 0;
        let signed: &[u8] = parsed.tbs_certificate.as_ref();
        let signed = offset(signed)..offset(signed) + signed.len();
        Some(Self {
            changed: bytes[signed.clone()].to_vec(),
            signed: &original[signed],
            certificate: bytes.into(),
        })
    }
}

/// Checks the signature of the copy against the bytes of the original.
#[derive(Debug)]
struct OfOriginal<'c> {
    algorithm: &'static dyn SignatureVerificationAlgorithm,
    copy: Option<&'c WithoutCaFlag<'c>>,
}

impl SignatureVerificationAlgorithm for OfOriginal<'_> {
    fn verify_signature(&self, key: &[u8], message: &[u8], signature: &[u8]) -> Result<(), InvalidSignature> {
        let message = self.copy.filter(|copy| copy.changed == message).map_or(message, |copy| copy.signed);
        self.algorithm.verify_signature(key, message, signature)
    }

    fn public_key_alg_id(&self) -> AlgorithmIdentifier {
        self.algorithm.public_key_alg_id()
    }

    fn signature_alg_id(&self) -> AlgorithmIdentifier {
        self.algorithm.signature_alg_id()
    }
}

/// Whether the certificate has `name` with a `*` in place of its first label. `None` if there is nothing to
/// compare.
fn has_wildcard_for(shown: &[u8], name: &ServerName) -> Option<bool> {
    let ServerName::DnsName(name) = name else { return None };
    let wildcard = format!("*.{}", name.as_ref().split_once('.').filter(|(_, rest)| !rest.is_empty())?.1);
    let (_, parsed) = x509_parser::parse_x509_certificate(shown).ok()?;
    let mut names = parsed.subject_alternative_name().ok()??.value.general_names.iter();
    Some(names.any(|name| matches!(name, GeneralName::DNSName(name) if name.eq_ignore_ascii_case(&wildcard))))
}

#[derive(Debug, Default)]
pub(super) struct Verifier {
    /// `None` accepts every server.
    pub trusted: Option<Arc<Trusted>>,
    /// The name that the certificate has to be for; `None` for the name that the client connects to.
    pub name: Option<ServerName<'static>>,
    /// Accepts an expired certificate, if it was valid until it expired.
    pub accepts_expired: bool,
    /// The certificate of the last handshake, whether it was accepted or not.
    pub shown: Mutex<Option<CertificateDer<'static>>>,
}

/// For a TLS client outside this crate. Without certificates to trust, it accepts every server.
pub fn server_verifier(trusted: Option<Vec<CertificateDer<'static>>>) -> Arc<dyn ServerCertVerifier> {
    let trusted = trusted.map(|certificates| Arc::new(Trusted::new(certificates)));
    Arc::new(Verifier { trusted, name: None, accepts_expired: false, shown: Mutex::default() })
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        shown: &CertificateDer<'_>,
        between: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        _ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        *self.shown.lock().unwrap() = Some(shown.clone().into_owned());
        let Some(trusted) = &self.trusted else { return Ok(ServerCertVerified::assertion()) };
        match trusted.check_chain(shown, between, now) {
            Err(Error::InvalidCertificate(CertificateError::ExpiredContext { not_after, .. }))
                if self.accepts_expired =>
            {
                trusted.check_chain(shown, between, not_after)
            }
            checked => checked,
        }?;
        let name = self.name.as_ref().unwrap_or(name);
        verify_server_name(&ParsedCertificate::try_from(shown)?, name)
            .or_else(|error| has_wildcard_for(shown, name).filter(|has| *has).map(drop).ok_or(error))?;
        Ok(ServerCertVerified::assertion())
    }

    // The signature proves that the server owns its certificate. That says nothing if any certificate will
    // do, and the library cannot read some that Go can, such as those of version 1.
    fn verify_tls12_signature(
        &self,
        message: &[u8],
        shown: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        match self.trusted {
            Some(_) => verify_tls12_signature(message, shown, signed, &ALGORITHMS),
            None => Ok(HandshakeSignatureValid::assertion()),
        }
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        shown: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        match self.trusted {
            Some(_) => verify_tls13_signature(message, shown, signed, &ALGORITHMS),
            None => Ok(HandshakeSignatureValid::assertion()),
        }
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        ALGORITHMS.supported_schemes()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustls::pki_types::pem::PemObject;
    use std::time::Duration;

    /// Made by `make.sh` in their folder.
    fn certificate(name: &str) -> CertificateDer<'static> {
        let path = format!("{}/tests/certificates/{name}.pem", env!("CARGO_MANIFEST_DIR"));
        CertificateDer::from_pem_file(path).unwrap()
    }

    const YEAR: u64 = 365 * 24 * 3600;
    /// In 2070. The certificates are valid for a hundred years.
    const VALID: u64 = 100 * YEAR;

    fn check(trusted: &str, shown: &CertificateDer, name: &str, at: u64) -> Result<(), rustls::Error> {
        let trusted = Some(Arc::new(Trusted::new(vec![certificate(trusted)])));
        let name = name.try_into().unwrap();
        let at = UnixTime::since_unix_epoch(Duration::from_secs(at));
        Verifier { trusted, ..Verifier::default() }.verify_server_cert(shown, &[], &name, &[], at).map(drop)
    }

    const ACCEPTED_BY_GO: [(&str, &str); 6] = [
        ("self-signed", "self-signed"),
        ("p521-ca", "p521-sha256"),
        ("p521-ca", "p521-sha384"),
        ("p521-ca", "p521-sha512"),
        ("p521-ca", "issued-with-ca-flag"),
        ("p521-sha256", "p521-sha256"),
    ];

    #[test]
    fn what_go_accepts_is_accepted_for_its_name_and_time_only() {
        for (trusted, name) in ACCEPTED_BY_GO {
            let shown = certificate(name);
            assert_eq!(check(trusted, &shown, "vault.test", VALID), Ok(()), "{name}");
            for (trusted, host, at, reason) in [
                (trusted, "other.test", VALID, "NotValidForName"),
                (trusted, "vault.test", 200 * YEAR, "Expired"),
                (trusted, "vault.test", YEAR, "NotValidYet"),
            ] {
                let error = check(trusted, &shown, host, at).unwrap_err();
                assert!(format!("{error:?}").contains(reason), "{name}: {error}");
            }
        }
    }

    #[test]
    fn a_foreign_or_changed_certificate_is_refused() {
        // Each pair has the same name of the issuer, and another key.
        for (trusted, shown) in [
            ("self-signed", "self-signed-foreign"),
            ("p521-ca-foreign", "p521-sha512"),
            ("p521-ca-foreign", "issued-with-ca-flag"),
        ] {
            let error = check(trusted, &certificate(shown), "vault.test", VALID).unwrap_err();
            assert!(format!("{error:?}").contains("BadSignature"), "{shown}: {error}");
        }
        for (trusted, name) in ACCEPTED_BY_GO {
            let mut bytes = certificate(name).to_vec();
            let at = bytes.windows(10).rposition(|window| window == b"vault.test").unwrap();
            bytes[at..at + 5].copy_from_slice(b"other");
            assert!(check(trusted, &bytes.into(), "other.test", VALID).is_err(), "{name}");
        }
    }

    #[test]
    fn a_wildcard_of_two_labels_stands_for_one_label() {
        let shown = rcgen::generate_simple_self_signed(["*.vault-internal".to_owned()]).unwrap().cert;
        let trusted = Some(Arc::new(Trusted::new(vec![shown.der().clone()])));
        let verifier = Verifier { trusted, ..Verifier::default() };
        for (name, fits) in [
            ("vault-0.vault-internal", true),
            ("VAULT-0.Vault-Internal", true),
            ("vault-internal", false),
            ("a.vault-0.vault-internal", false),
            ("vault-0.other-internal", false),
        ] {
            let host = name.try_into().unwrap();
            let checked = verifier.verify_server_cert(shown.der(), &[], &host, &[], UnixTime::now());
            assert_eq!(checked.is_ok(), fits, "{name}");
        }
    }

    #[test]
    fn a_trusted_certificate_for_clients_is_not_one_for_a_server() {
        let error = check("for-clients", &certificate("for-clients"), "vault.test", VALID).unwrap_err();
        assert!(format!("{error:?}").contains("InvalidPurpose"), "{error}");
    }
}
