//! Logins with certificates that we sign: one that a role allows, and one for each of its restrictions that
//! is not met.

use super::{login, renewal};
use crate::replay::read_access_config::{Role, Survey};
use crate::replay::request::{MADE_UP, Request, filled, first_filled, strings};
use rcgen::{
    BasicConstraints, CertificateParams, CertifiedIssuer, CustomExtension, DistinguishedName, DnType,
    ExtendedKeyUsagePurpose, IsCa, KeyPair, KeyUsagePurpose, SanType, date_time_ymd,
};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use vaultquake_client::ClientCertificate;
use vaultquake_client::certificates::new_key;
use vaultquake_model::error::{Error, Result};
use x509_parser::pem::parse_x509_pem;

/// Each restriction with a value that it does not allow.
const RESTRICTIONS: [(&str, &str); 7] = [
    ("allowed_names", "other.invalid"),
    ("allowed_common_names", "other.invalid"),
    ("allowed_dns_sans", "other.invalid"),
    ("allowed_email_sans", "other@other.invalid"),
    ("allowed_uri_sans", "spiffe://other.invalid/a"),
    ("allowed_organizational_units", "Other"),
    ("allowed_organizations", "Other"),
];

pub(super) struct Authority {
    /// One for each certificate that roles trust, so that the same roles overlap as in the cluster.
    trusted: BTreeMap<String, CertifiedIssuer<'static, KeyPair>>,
    foreign: CertifiedIssuer<'static, KeyPair>,
}

impl Authority {
    pub fn new(survey: &Survey) -> Result<Self> {
        let issuer = |name: &str| {
            let mut params = CertificateParams::default();
            params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
            params.key_usages = vec![KeyUsagePurpose::KeyCertSign];
            params.distinguished_name.push(DnType::CommonName, name);
            new_key().and_then(|key| CertifiedIssuer::self_signed(params, key)).map_err(Error::from)
        };
        let theirs: BTreeSet<&str> = survey.roles.values().filter_map(Role::certificate).collect();
        let ours = theirs
            .into_iter()
            .enumerate()
            .map(|(at, pem)| Ok((pem.to_owned(), issuer(&format!("{MADE_UP}-{at}"))?)));
        Ok(Self { trusted: ours.collect::<Result<_>>()?, foreign: issuer("foreign")? })
    }

    pub fn stand_in(&self, role: &Role) -> Option<&CertifiedIssuer<'static, KeyPair>> {
        self.trusted.get(role.certificate()?)
    }

    /// `None` for a role that trusts only one certificate.
    pub fn issue(&self, role: &Role, common_name: &str) -> Option<ClientCertificate> {
        if !is_authority(&role.settings["certificate"]) {
            return None;
        }
        let issuer = self.stand_in(role)?;
        let key = new_key().ok()?;
        let mut params = params(&role.name, &role.settings);
        params.distinguished_name.push(DnType::CommonName, common_name);
        shown(params.signed_by(&key, issuer).ok()?.pem(), &key)
    }

    /// The certificate that the role has to trust, and the logins.
    pub fn logins(&self, role: &Role) -> Option<(String, Vec<Request>)> {
        let key = new_key().ok()?;
        let other_key = new_key().ok()?;
        let allowed = params(&role.name, &role.settings);
        let ours = self.stand_in(role)?;
        let issued = allowed.signed_by(&key, ours).ok()?.pem();
        let trusted = if is_authority(&role.settings["certificate"]) { ours.pem() } else { issued.clone() };
        let right = Request { certificate: shown(issued, &key), ..login(role, json!({ "name": role.name })) };
        let showing = |request: Request, params: &CertificateParams, key: &KeyPair, issuer| {
            Some(Request { certificate: shown(params.signed_by(key, issuer).ok()?.pem(), key), ..request })
        };
        let mut next = allowed.clone();
        next.not_before = date_time_ymd(2000, 1, 1);
        let renewal = renewal(role, &right);
        let mut logins = vec![
            right.clone(),
            showing(
                right.varied("with a certificate of another authority", Value::Null),
                &allowed,
                &other_key,
                &self.foreign,
            )?,
            showing(right.habit("with a certificate that was issued again", Value::Null), &next, &key, ours)?,
            showing(renewal.habit("with the next certificate", Value::Null), &next, &other_key, ours)?,
        ];
        let wrong = RESTRICTIONS.iter().map(|(name, other)| (*name, json!([other])));
        for (name, other) in wrong.chain([("required_extensions", Value::Null)]) {
            if !strings(&role.settings[name]).is_empty() {
                let mut settings = role.settings.clone();
                settings[name] = other;
                let request = right.varied(format!("with a certificate outside of {name}"), Value::Null);
                logins.push(showing(request, &params(&role.name, &settings), &other_key, ours)?);
            }
        }
        Some((trusted, logins))
    }
}

/// A role trusts either an authority or one certificate of a client.
fn is_authority(pem: &Value) -> bool {
    let pem = pem.as_str().and_then(|pem| parse_x509_pem(pem.as_bytes()).ok());
    pem.is_none_or(|(_, pem)| pem.parse_x509().ok().is_none_or(|certificate| certificate.is_ca()))
}

fn shown(certificate: String, key: &KeyPair) -> Option<ClientCertificate> {
    ClientCertificate::from_pem(certificate.as_bytes(), key.serialize_pem().as_bytes()).ok()
}

/// A certificate that these settings allow.
fn params(role: &str, settings: &Value) -> CertificateParams {
    let allowed = |name: &str| first_filled(&settings[name]);
    let mut params = CertificateParams::default();
    // With these it has the identifiers of both keys, as real certificates do.
    params.is_ca = IsCa::ExplicitNoCa;
    params.use_authority_key_identifier_extension = true;
    params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth];
    params.distinguished_name = DistinguishedName::new();
    let common_name = allowed("allowed_common_names").or(allowed("allowed_names"));
    for (kind, value) in [
        (DnType::CommonName, common_name.or(Some(format!("{MADE_UP}-{role}")))),
        (DnType::OrganizationalUnitName, allowed("allowed_organizational_units")),
        (DnType::OrganizationName, allowed("allowed_organizations")),
    ] {
        value.into_iter().for_each(|value| params.distinguished_name.push(kind.clone(), value));
    }
    let ascii = |name: &str| allowed(name)?.try_into().ok();
    let names = [
        ascii("allowed_dns_sans").map(SanType::DnsName),
        ascii("allowed_email_sans").map(SanType::Rfc822Name),
        ascii("allowed_uri_sans").map(SanType::URI),
    ];
    params.subject_alt_names = names.into_iter().flatten().collect();
    params.custom_extensions =
        strings(&settings["required_extensions"]).iter().filter_map(|text| extension(text)).collect();
    params
}

/// From `OID:VALUE`.
fn extension(required: &str) -> Option<CustomExtension> {
    const UTF8_STRING: u8 = 0x0c;
    let (oid, value) = required.split_once(':')?;
    let oid: Vec<u64> = oid.split('.').map(|number| number.parse().ok()).collect::<Option<_>>()?;
    let value = filled(value);
    // Longer values need another form of the length.
    let length = u8::try_from(value.len()).ok().filter(|length| *length < 0x80)?;
    Some(CustomExtension::from_oid_content(&oid, [&[UTF8_STRING, length], value.as_bytes()].concat()))
}
