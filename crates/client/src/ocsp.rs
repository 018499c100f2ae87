//! Asks a PKI mount about one certificate with OCSP (RFC 6960), as a TLS client does.

use crate::{LoadClient, request};
use hyper::header::{CONTENT_TYPE, HeaderValue};
use sha2::{Digest, Sha256};
use std::time::Duration;
use x509_parser::asn1_rs::{Any, BitString, FromDer, Integer, Null, OctetString, Sequence, Tag, ToDer};
use x509_parser::num_bigint::BigInt;
use x509_parser::oid_registry::OID_NIST_HASH_SHA256;
use x509_parser::prelude::{AlgorithmIdentifier, X509Certificate};
use x509_parser::verify::verify_signature;

/// The tag of the status `revoked`.
const REVOKED: Tag = Tag(1);

/// Whether the response says that the certificate is revoked, and the authority has signed it. `None` if the
/// request failed. `serial` is in the server's format, such as `39:dd:2e`.
pub async fn is_revoked(
    client: &LoadClient,
    mount: &str,
    authority_der: &[u8],
    serial: &str,
    within: Duration,
) -> Option<bool> {
    let (_, authority) = X509Certificate::from_der(authority_der).ok()?;
    let serial = BigInt::parse_bytes(serial.replace(':', "").as_bytes(), 16)?.to_signed_bytes_be();
    let mut request = request("POST", &format!("{mount}/ocsp"), None, question(&authority, &serial)?.into());
    request.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("application/ocsp-request"));
    let response = client.send(request, within).await.ok().filter(|response| response.status == 200)?;
    Some(signed_status(&response.body, &authority, &serial) == Some(REVOKED))
}

fn question(authority: &X509Certificate, serial: &[u8]) -> Option<Vec<u8>> {
    let hash = |bytes: &[u8]| OctetString::new(&Sha256::digest(bytes)).to_der_vec().ok();
    let certificate_id = sequence(&[
        sequence(&[OID_NIST_HASH_SHA256.to_der_vec().ok()?, Null {}.to_der_vec().ok()?])?,
        hash(authority.subject().as_raw())?,
        hash(&authority.public_key().subject_public_key.data)?,
        Integer::new(serial).to_der_vec().ok()?,
    ])?;
    let list = sequence(&[sequence(&[certificate_id])?])?;
    sequence(&[sequence(&[list])?])
}

fn sequence(fields: &[Vec<u8>]) -> Option<Vec<u8>> {
    Sequence::new(fields.concat().into()).to_der_vec().ok()
}

/// `None` unless the response is about this certificate and has the authority's signature.
fn signed_status(response: &[u8], authority: &X509Certificate, serial: &[u8]) -> Option<Tag> {
    let [_status, wrapped] = fields(response)?;
    let [_kind, basic] = fields(value(wrapped)?.data)?;
    let [signed, algorithm, signature] = fields(value(basic)?.data)?;
    let (_, algorithm) = AlgorithmIdentifier::from_der(algorithm).ok()?;
    let (_, signature) = BitString::from_der(signature).ok()?;
    verify_signature(authority.public_key(), &algorithm, &signature, signed).ok()?;
    let [_responder, _time, responses] = fields(signed)?;
    let [first] = fields(responses)?;
    let [certificate_id, status] = fields(first)?;
    let [_algorithm, _name, _key, number] = fields(certificate_id)?;
    (value(number)?.data == serial).then_some(value(status)?.tag())
}

fn value(der: &[u8]) -> Option<Any<'_>> {
    Any::from_der(der).ok().map(|(_, value)| value)
}

/// The first fields of a sequence, each with its header.
fn fields<const N: usize>(sequence: &[u8]) -> Option<[&[u8]; N]> {
    let mut rest = value(sequence)?.data;
    let mut fields = [rest; N];
    for field in &mut fields {
        let (after, _) = Any::from_der(rest).ok()?;
        *field = rest.split_off(..rest.len() - after.len())?;
    }
    Some(fields)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use rcgen::{CertificateParams, KeyPair, SigningKey};
    use x509_parser::oid_registry::OID_SIG_ECDSA_WITH_SHA256;

    const SERIAL: [u8; 2] = [0x39, 0xdd];
    const NULL: [u8; 2] = [5, 0];

    fn authority() -> (Vec<u8>, KeyPair) {
        let key = crate::certificates::new_key().unwrap();
        (CertificateParams::default().self_signed(&key).unwrap().der().to_vec(), key)
    }

    /// The fields that are not read are null.
    fn response(status: Tag, key: &KeyPair) -> Vec<u8> {
        let of = |fields: &[Vec<u8>]| sequence(fields).unwrap();
        let id = of(&[NULL.repeat(3), Integer::new(&SERIAL).to_der_vec().unwrap()]);
        let signed = of(&[NULL.repeat(2), of(&[of(&[id, vec![0x80 | status.0 as u8, 0]])])]);
        let signature = BitString::new(0, &key.sign(&signed).unwrap()).to_der_vec().unwrap();
        let basic = of(&[signed, of(&[OID_SIG_ECDSA_WITH_SHA256.to_der_vec().unwrap()]), signature]);
        of(&[NULL.to_vec(), of(&[of(&[NULL.to_vec(), OctetString::new(&basic).to_der_vec().unwrap()])])])
    }

    fn status(response: &[u8], authority: &[u8], serial: &[u8]) -> Option<Tag> {
        signed_status(response, &X509Certificate::from_der(authority).unwrap().1, serial)
    }

    #[test]
    fn a_status_counts_only_with_the_right_serial_number_and_signature() {
        let [(own, key), (other, _)] = [authority(), authority()];
        let revoked = response(REVOKED, &key);
        assert_eq!(status(&revoked, &own, &SERIAL), Some(REVOKED));
        assert_eq!(status(&response(Tag(0), &key), &own, &SERIAL), Some(Tag(0)));
        assert_eq!([status(&revoked, &other, &SERIAL), status(&revoked, &own, &[0x39])], [None, None]);
    }

    proptest! {
        #[test]
        fn no_changed_byte_turns_a_good_certificate_into_a_revoked_one(at: prop::sample::Index, byte: u8) {
            let (own, key) = authority();
            let mut changed = response(Tag(0), &key);
            *at.get_mut(&mut changed) = byte;
            prop_assert_ne!(status(&changed, &own, &SERIAL), Some(REVOKED));
        }
    }
}
