//! Certificates, read by libraries that are not the server's. The result is JSON that a case can check.

use crate::{CaseError, Checked};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, UnixTime};
use serde_json::{Value, json};
use webpki::{
    BorrowedCertRevocationList, CertRevocationList, EndEntityCert, KeyUsage, RevocationCheckDepth,
    RevocationOptionsBuilder, UnknownStatusPolicy, anchor_from_trusted_cert,
};
use x509_parser::prelude::*;

/// The data came from the server, so an error in it is a difference from the document.
fn bad(what: &str, reason: impl std::fmt::Display) -> CaseError {
    CaseError::differs(format!("{what} that other programs can read"), format!("{what}: {reason}"))
}

fn der(pem: &str) -> Checked<CertificateDer<'static>> {
    CertificateDer::from_pem_slice(pem.as_bytes()).map_err(|error| bad("a certificate", error))
}

/// Reads the fields of a certificate.
pub fn read(pem: &str) -> Checked<Value> {
    let der = der(pem)?;
    let (_, certificate) = parse_x509_certificate(&der).map_err(|error| bad("a certificate", error))?;
    let common: Vec<_> =
        certificate.subject().iter_common_name().filter_map(|name| name.as_str().ok()).collect();
    let alternative =
        certificate.subject_alternative_name().map_err(|error| bad("alternative names", error))?;
    let alternative = alternative.iter().flat_map(|names| &names.value.general_names);
    let alternative: Vec<_> = alternative
        .map(|name| match name {
            GeneralName::DNSName(name) => (*name).to_owned(),
            other => other.to_string(),
        })
        .collect();
    let from = certificate.validity().not_before;
    let to = certificate.validity().not_after;
    Ok(json!({
        "serial": serial(certificate.raw_serial()),
        "subject": certificate.subject().to_string(),
        "issuer": certificate.issuer().to_string(),
        "common_names": common,
        "alternative_names": alternative,
        "not_before_s": from.timestamp(),
        "not_after_s": to.timestamp(),
        "authority": certificate.is_ca(),
        "signed_by_itself": certificate.verify_signature(None).is_ok(),
        "urls": urls(&certificate),
    }))
}

/// The URLs of the CA certificate and of the revocation list in a certificate.
fn urls(certificate: &X509Certificate<'_>) -> Vec<String> {
    let mut urls = Vec::new();
    let mut add = |name: &GeneralName<'_>| {
        if let GeneralName::URI(url) = name {
            urls.push((*url).to_owned());
        }
    };
    for extension in certificate.extensions() {
        match extension.parsed_extension() {
            ParsedExtension::AuthorityInfoAccess(access) => {
                access.accessdescs.iter().for_each(|one| add(&one.access_location));
            }
            ParsedExtension::CRLDistributionPoints(points) => {
                for point in points.points.iter().filter_map(|point| point.distribution_point.as_ref()) {
                    if let DistributionPointName::FullName(names) = point {
                        names.iter().for_each(&mut add);
                    }
                }
            }
            _ => {}
        }
    }
    urls
}

/// Whether a client that trusts only `root` accepts the first certificate of `chain` from a server called
/// `name`. The server sends the rest of the chain too, and the client holds the revocation list `revoked`.
pub fn judged_by_client(chain: &[&str], root: &str, name: &str, revoked: Option<&[u8]>) -> Checked<Value> {
    let root = der(root)?;
    let anchor = anchor_from_trusted_cert(&root).map_err(|error| bad("a CA certificate", error))?;
    let chain = chain.iter().map(|pem| der(pem)).collect::<Checked<Vec<_>>>()?;
    let Some((leaf, others)) = chain.split_first() else {
        return Err(CaseError::broken("a chain without a certificate"));
    };
    let leaf = EndEntityCert::try_from(leaf).map_err(|error| bad("a certificate", error))?;
    let list = match revoked {
        Some(bytes) => {
            let list = BorrowedCertRevocationList::from_der(bytes);
            Some(CertRevocationList::from(list.map_err(|error| bad("a revocation list", error))?))
        }
        None => None,
    };
    let lists: Vec<_> = list.iter().collect();
    let options = RevocationOptionsBuilder::new(&lists).ok().map(|options| {
        let strict = options.with_depth(RevocationCheckDepth::EndEntity);
        strict.with_status_policy(UnknownStatusPolicy::Deny).build()
    });
    let judged = leaf
        .verify_for_usage(
            webpki::ALL_VERIFICATION_ALGS,
            &[anchor],
            others,
            UnixTime::now(),
            KeyUsage::server_auth(),
            options,
            None,
        )
        .map(drop)
        .and_then(|()| match name.try_into() {
            Ok(name) => leaf.verify_is_valid_for_subject_name(&name),
            Err(_) => Err(webpki::Error::MalformedDnsIdentifier),
        });
    Ok(match judged {
        Ok(()) => json!({ "taken": true }),
        // Only the name of the error, because its details contain the certificate.
        Err(error) => {
            let debug = format!("{error:?}");
            let word: String = debug.chars().take_while(|c| c.is_ascii_alphanumeric()).collect();
            json!({ "taken": false, "why": word })
        }
    })
}

/// Whether the certificate and the key match, so that a TLS server can use them.
pub fn belong_together(certificate: &str, private_key: &str) -> Checked<Value> {
    let certificate = der(certificate)?;
    let (_, certificate) =
        parse_x509_certificate(&certificate).map_err(|error| bad("a certificate", error))?;
    let key = PrivateKeyDer::from_pem_slice(private_key.as_bytes())
        .map_err(|_| bad("a private key", "it cannot be parsed"))?;
    let key = rustls::crypto::ring::sign::any_supported_type(&key)
        .map_err(|_| bad("a private key", "its type is unknown"))?;
    let public = key.public_key().ok_or_else(|| CaseError::broken("a key without a public key"))?;
    Ok(json!({ "match": public.as_ref() == certificate.public_key().raw }))
}

/// Which of these certificates are on the revocation list, and whether `authority` signed the list.
pub fn read_revocation_list(der_bytes: &[u8], authority: &str, serials: &[&str]) -> Checked<Value> {
    let authority = der(authority)?;
    let (_, authority) =
        parse_x509_certificate(&authority).map_err(|error| bad("a CA certificate", error))?;
    let (_, list) = parse_x509_crl(der_bytes).map_err(|error| bad("a revocation list", error))?;
    let listed: Vec<_> = list.iter_revoked_certificates().map(|one| serial(one.raw_serial())).collect();
    let names: Vec<_> = serials.iter().map(|serial| listed.iter().any(|listed| listed == serial)).collect();
    let signed = list.verify_signature(authority.public_key()).is_ok();
    Ok(json!({ "names": names, "signed_by_authority": signed }))
}

/// A serial number in the server's format. DER adds a zero byte before numbers that would otherwise be
/// negative, which is removed here.
fn serial(bytes: &[u8]) -> String {
    let bytes = bytes.strip_prefix(&[0]).unwrap_or(bytes);
    bytes.iter().map(|byte| format!("{byte:02x}")).collect::<Vec<_>>().join(":")
}

#[cfg(test)]
mod tests {
    use super::*;
    use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, IsCa, KeyPair, KeyUsagePurpose};

    fn authority() -> CertifiedIssuer<'static, KeyPair> {
        let mut params = CertificateParams::default();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
        CertifiedIssuer::self_signed(params, KeyPair::generate().unwrap()).unwrap()
    }

    #[test]
    fn a_certificate_is_judged_by_its_issuer_name_and_key() {
        let ours = authority();
        let others = authority();
        let key = KeyPair::generate().unwrap();
        let other_key = KeyPair::generate().unwrap();
        let mut params = CertificateParams::new(vec!["a.example".to_owned()]).unwrap();
        params.extended_key_usages = vec![rcgen::ExtendedKeyUsagePurpose::ServerAuth];
        let leaf = params.signed_by(&key, &ours).unwrap().pem();
        let judged = |root: &str, name| judged_by_client(&[&leaf], root, name, None).unwrap();
        assert_eq!(judged(&ours.pem(), "a.example"), json!({ "taken": true }));
        assert_eq!(judged(&ours.pem(), "b.example")["why"], "CertNotValidForName");
        // A CA with the same name and another key.
        assert_eq!(judged(&others.pem(), "a.example")["why"], "InvalidSignatureForPublicKey");
        assert_eq!(belong_together(&leaf, &key.serialize_pem()).unwrap()["match"], true);
        assert_eq!(belong_together(&leaf, &other_key.serialize_pem()).unwrap()["match"], false);
        let seen = read(&leaf).unwrap();
        assert_eq!((&seen["alternative_names"], &seen["authority"]), (&json!(["a.example"]), &json!(false)));
        assert!(matches!(read("no certificate"), Err(CaseError::Differs { .. })));
    }
}
