//! Issues and signs with each PKI role: a name that it allows, and what it may refuse.

use super::Engine;
use crate::replay::compared_server::{Server, for_each};
use crate::replay::request::{MADE_UP, Operation, Request, filled, first_filled, strings, text};
use rcgen::{BasicConstraints, CertificateParams, DistinguishedName, DnType, IsCa, KeyPair, SanType};
use serde_json::{Value, json};
use std::collections::btree_map::{BTreeMap, Entry};
use std::net::Ipv4Addr;
use x509_parser::extensions::GeneralName;
use x509_parser::pem::parse_x509_pem;

const FOREIGN: &str = "outside.vaultquake.invalid";
/// Reserved for documentation.
const ADDRESS: Ipv4Addr = Ipv4Addr::new(192, 0, 2, 1);
/// The number of issued certificates whose names are read, so that their hashes are recognised in a log.
const CERTIFICATES_MAX: usize = 2_000;

pub(super) async fn find(engine: &mut Engine<'_>) {
    let mut keys = Keys::default();
    for (name, role) in engine.settings("roles").await {
        let names = allowed_names(&role);
        let common_name = names.first().cloned().unwrap_or_else(|| format!("{MADE_UP}.invalid"));
        let body = json!({ "common_name": common_name });
        let issue = Request::using(Operation::Update, engine.path(&format!("issue/{name}")), body);
        let only_signs = role["key_type"] == "any";
        if !only_signs {
            engine.objects.add(issue.clone());
        }
        let key = keys.for_role(engine.server, &engine.mount.path, &role).await;
        if let Some(key) = key
            && !common_name.contains("{{")
        {
            engine.objects.add_all(signing(&engine.mount.path, &name, &common_name, key));
        }
        if !only_signs {
            engine.objects.add_all(limits(&issue, &role, &names));
        }
    }
    if let Some(key) = keys.for_role(engine.server, &engine.mount.path, &json!({ "key_type": "any" })).await {
        engine.objects.add_all(authorities(engine.path("root/sign-intermediate"), key));
    }
    for path in ["ca/pem", "ca_chain", "crl/pem", "cert/ca"] {
        engine.objects.add(Request::bare(Operation::Read, engine.path(path)));
    }
    read_subjects(engine).await;
}

/// One name for each allowed domain. Templates are resolved for each client.
pub fn allowed_names(role: &Value) -> Vec<String> {
    let needs_subdomain = role["allow_bare_domains"] != true && role["allow_subdomains"] == true;
    let name = |domain: String| {
        if needs_subdomain && !domain.contains('*') { format!("{MADE_UP}.{domain}") } else { filled(&domain) }
    };
    let mut names: Vec<String> = strings(&role["allowed_domains"]).into_iter().map(name).collect();
    if names.is_empty() && role["allow_any_name"] != true && role["allow_localhost"] == true {
        names.push("localhost".to_owned());
    }
    names
}

fn limits(issue: &Request, role: &Value, names: &[String]) -> Vec<Request> {
    let mut limits = vec![
        issue.varied("for a foreign name", json!({ "common_name": FOREIGN })),
        issue.varied("with an IP address", json!({ "ip_sans": ADDRESS.to_string() })),
        issue.varied("with a foreign URI", json!({ "uri_sans": format!("spiffe://{FOREIGN}/a") })),
        issue.varied("for a hundred years", json!({ "ttl": "876000h" })),
        issue.habit(
            "with a dot after the name",
            json!({ "common_name": format!("{}.", text(&issue.body["common_name"])) }),
        ),
    ];
    for (number, name) in (1..).zip(names).skip(1).filter(|(_, name)| name.contains("{{")) {
        limits.push(issue.varied(format!("for allowed domain {number}"), json!({ "common_name": name })));
    }
    if let Some(domain) = strings(&role["allowed_domains"]).first() {
        limits
            .push(issue.varied("for a wildcard", json!({ "common_name": format!("*.{}", filled(domain)) })));
    }
    if let Some(uri) = first_filled(&role["allowed_uri_sans"]) {
        limits.push(issue.varied("with an allowed URI", json!({ "uri_sans": uri })));
    }
    limits
}

fn signing(mount: &str, role: &str, name: &str, key: &KeyPair) -> Vec<Request> {
    let body = json!({ "common_name": name, "csr": csr(key, name, |_| {}) });
    let sign = Request::using(Operation::Update, format!("{mount}sign/{role}"), body);
    let verbatim =
        Request { path: format!("{mount}sign-verbatim/{role}"), ..sign.varied("", json!({ "ttl": "10m" })) };
    let with = |change: fn(&mut CertificateParams)| json!({ "csr": csr(key, name, change) });
    vec![
        sign.clone(),
        sign.varied(
            "for a foreign name",
            json!({ "common_name": FOREIGN, "csr": csr(key, FOREIGN, |_| {}) }),
        ),
        sign.varied(
            "with an IP address in the CSR",
            with(|csr| csr.subject_alt_names.push(SanType::IpAddress(ADDRESS.into()))),
        ),
        sign.habit(
            "with a serial number in the CSR",
            with(|csr| csr.distinguished_name.push(DnType::from_oid(&[2, 5, 4, 5]), "1")),
        ),
        verbatim.clone(),
        verbatim.habit(
            "with the CSR of an authority",
            with(|csr| csr.is_ca = IsCa::Ca(BasicConstraints::Unconstrained)),
        ),
    ]
}

/// An issuer may be meant to sign no authority, so none of these has to succeed.
fn authorities(path: String, key: &KeyPair) -> Vec<Request> {
    let body = json!({ "common_name": MADE_UP, "csr": csr(key, MADE_UP, |_| {}), "ttl": "10m" });
    let sign = Request::using(Operation::Update, path, body).varied("", Value::Null);
    let others = [
        sign.varied("for a hundred years", json!({ "ttl": "876000h" })),
        sign.habit("with a path length", json!({ "max_path_length": 1 })),
        sign.habit(
            "with name constraints",
            json!({ "permitted_dns_domains": [FOREIGN], "excluded_dns_domains": [format!("a.{FOREIGN}")] }),
        ),
    ];
    [sign].into_iter().chain(others).collect()
}

pub fn csr(key: &KeyPair, name: &str, change: fn(&mut CertificateParams)) -> Option<String> {
    let mut params = CertificateParams::default();
    params.distinguished_name = DistinguishedName::new();
    params.distinguished_name.push(DnType::CommonName, name);
    change(&mut params);
    params.serialize_request(key).ok()?.pem().ok()
}

/// The private keys of certificate requests, by the type and size that roles request.
#[derive(Default)]
pub struct Keys(BTreeMap<String, Option<KeyPair>>);

impl Keys {
    pub async fn for_role(&mut self, server: &Server, mount: &str, role: &Value) -> Option<&KeyPair> {
        let kind = match role["key_type"].as_str()? {
            "any" => json!({ "key_type": "ec", "key_bits": 256 }),
            key_type => json!({ "key_type": key_type, "key_bits": role["key_bits"] }),
        };
        match self.0.entry(kind.to_string()) {
            Entry::Occupied(known) => known.into_mut().as_ref(),
            Entry::Vacant(new) => new.insert(generate(server, mount, kind).await).as_ref(),
        }
    }
}

/// The engine makes the key, because `ring` cannot make one for RSA.
async fn generate(server: &Server, mount: &str, mut kind: Value) -> Option<KeyPair> {
    kind["private_key_format"] = "pkcs8".into();
    let made = server.write(&format!("{mount}intermediate/generate/exported"), kind).await?;
    let delete = Request::bare(Operation::Delete, format!("{mount}key/{}", made["data"]["key_id"].as_str()?));
    server.as_root(&delete).await;
    KeyPair::from_pem(made["data"]["private_key"].as_str()?).ok()
}

async fn read_subjects(engine: &mut Engine<'_>) {
    let mut serials = engine.server.list(&engine.path("certs")).await.unwrap_or_default();
    serials.truncate(CERTIFICATES_MAX);
    let names = for_each(&serials, async |serial| {
        let read = engine.server.read(&engine.path(&format!("cert/{serial}"))).await?;
        let (_, pem) = parse_x509_pem(read["certificate"].as_str()?.as_bytes()).ok()?;
        let certificate = pem.parse_x509().ok()?;
        let common = certificate.subject().iter_common_name().filter_map(|name| name.as_str().ok());
        let others = certificate.subject_alternative_name().ok().flatten();
        let others =
            others.iter().flat_map(|names| &names.value.general_names).filter_map(|name| match name {
                GeneralName::DNSName(name) | GeneralName::URI(name) | GeneralName::RFC822Name(name) => {
                    Some(*name)
                }
                _ => None,
            });
        Some(common.chain(others).map(str::to_owned).collect::<Vec<_>>())
    });
    let names = names.await;
    engine.objects.names.extend(names.into_iter().flatten().flatten().chain(serials));
}
