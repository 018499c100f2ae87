//! When a certificate, or the best chain above it, expires.

use super::time::unix_time;
use jiff::Timestamp;
use vaultquake_model::rehearsal::EndingCause;
use x509_parser::extensions::ParsedExtension;
use x509_parser::pem::Pem;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Certificate {
    /// The common name, or else the whole subject.
    pub name: String,
    pub not_before: Timestamp,
    pub not_after: Timestamp,
    pub is_ca: bool,
    subject: String,
    issuer: String,
    key: Vec<u8>,
    key_id: Option<Vec<u8>>,
    authority_key_id: Option<Vec<u8>>,
}

/// The certificates of a PEM text in DER, without its keys. Empty if a block is damaged.
pub fn der_blocks(pem: &[u8]) -> Vec<Vec<u8>> {
    let blocks: Vec<_> = Pem::iter_from_buffer(pem).collect::<Result<_, _>>().unwrap_or_default();
    blocks.into_iter().filter(|block| block.label == "CERTIFICATE").map(|block| block.contents).collect()
}

impl Certificate {
    /// `None` if there is none, or one cannot be parsed.
    pub fn from_pem(pem: &str) -> Option<Vec<Self>> {
        Self::from_blocks(&der_blocks(pem.as_bytes()))
    }

    pub fn from_blocks(blocks: &[Vec<u8>]) -> Option<Vec<Self>> {
        blocks.iter().map(|der| Self::from_der(der)).collect::<Option<Vec<_>>>().filter(|all| !all.is_empty())
    }

    fn from_der(der: &[u8]) -> Option<Self> {
        let (_, parsed) = x509_parser::parse_x509_certificate(der).ok()?;
        let subject = parsed.subject().to_string();
        let common_name = parsed.subject().iter_common_name().find_map(|name| name.as_str().ok());
        let mut certificate = Self {
            name: common_name.unwrap_or(&subject).to_owned(),
            not_before: unix_time(parsed.validity().not_before.timestamp()),
            not_after: unix_time(parsed.validity().not_after.timestamp()),
            is_ca: parsed.is_ca(),
            subject,
            key: parsed.public_key().raw.to_vec(),
            issuer: parsed.issuer().to_string(),
            ..Self::default()
        };
        for extension in parsed.extensions() {
            match extension.parsed_extension() {
                ParsedExtension::SubjectKeyIdentifier(id) => certificate.key_id = Some(id.0.to_vec()),
                ParsedExtension::AuthorityKeyIdentifier(authority) => {
                    certificate.authority_key_id = authority.key_identifier.as_ref().map(|id| id.0.to_vec());
                }
                _ => {}
            }
        }
        Some(certificate)
    }

    pub fn is_issued_by(&self, other: &Self) -> bool {
        let ids = self.authority_key_id.as_ref().zip(other.key_id.as_ref());
        self.issuer == other.subject && ids.is_none_or(|(named, candidate)| named == candidate)
    }

    /// Whether it is an authority, and `other` has the same subject and key, and lives longer.
    pub fn is_renewed_by(&self, other: &Self) -> bool {
        self.is_ca
            && (&self.subject, &self.key) == (&other.subject, &other.key)
            && other.not_after > self.not_after
    }

    /// When it stops being valid, and why. Each step of the chain takes the issuer that lives longest.
    pub fn end(&self, issuers: &[Self]) -> (Timestamp, EndingCause) {
        let first = self.chain(issuers).min_by_key(|link| link.not_after).unwrap_or(self);
        let subject = first.name.clone();
        let cause =
            if first == self { EndingCause::Certificate { subject } } else { EndingCause::Chain { subject } };
        (first.not_after, cause)
    }

    /// The issuer at the top of its chain, if that is not among the `issuers`.
    pub fn missing_root<'c>(&'c self, issuers: &'c [Self]) -> Option<&'c str> {
        self.chain(issuers).last().filter(|top| !top.is_issued_by(top)).map(|top| top.issuer.as_str())
    }

    fn chain<'c>(&'c self, issuers: &'c [Self]) -> impl Iterator<Item = &'c Self> {
        let above = move |link: &&'c Self| {
            let candidates =
                issuers.iter().filter(|issuer| link.is_issued_by(issuer) && !link.is_issued_by(link));
            candidates.max_by_key(|issuer| issuer.not_after)
        };
        // Authorities can sign each other.
        std::iter::successors(Some(self), above).take(issuers.len() + 1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_chain_ends_with_its_first_link_unless_that_was_issued_again() {
        let new = |name: &str, issuer: &str, end| Certificate {
            name: name.into(),
            subject: name.into(),
            issuer: issuer.into(),
            not_after: unix_time(end),
            ..Certificate::default()
        };
        let leaf = new("leaf", "middle", 30);
        let mut issuers = vec![new("middle", "root", 40)];
        assert_eq!(leaf.missing_root(&issuers), Some("root"));
        issuers.push(new("root", "root", 20));
        assert_eq!(leaf.end(&issuers), (unix_time(20), EndingCause::Chain { subject: "root".into() }));
        issuers.push(new("root", "middle", 50));
        assert_eq!(leaf.end(&issuers).0, unix_time(30));
    }
}
