//! A certificate with its key, by which a client logs in.

use crate::certificates::new_key;
use rcgen::{CertificateParams, DnType, ExtendedKeyUsagePurpose};
use rustls::client::ResolvesClientCert;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use std::sync::Arc;
use vaultquake_model::error::Result;

#[derive(Clone)]
pub struct ClientCertificate(Arc<SingleCertAndKey>);

impl ClientCertificate {
    pub fn from_pem(certificate: &[u8], key: &[u8]) -> Result<Self> {
        let chain = vec![CertificateDer::from_pem_slice(certificate)?];
        let key = PrivateKeyDer::from_pem_slice(key)?;
        let certified = CertifiedKey::from_der(chain, key, &crate::crypto_provider())?;
        Ok(Self(Arc::new(certified.into())))
    }

    /// A new one, and its PEM for the server that is to trust it.
    pub fn self_signed(name: &str) -> Result<(Self, String)> {
        let mut params = CertificateParams::new([name.to_owned()])?;
        params.distinguished_name.push(DnType::CommonName, name);
        params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth];
        // With these it has the identifier of its key, by which servers recognise a trusted certificate.
        params.is_ca = rcgen::IsCa::ExplicitNoCa;
        params.use_authority_key_identifier_extension = true;
        let key = new_key()?;
        let pem = params.self_signed(&key)?.pem();
        Ok((Self::from_pem(pem.as_bytes(), key.serialize_pem().as_bytes())?, pem))
    }

    pub(crate) fn resolver(&self) -> Arc<dyn ResolvesClientCert> {
        self.0.clone()
    }
}
