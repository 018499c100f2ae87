//! What a certificate in a response says.

use serde_json::{Value, json};
use std::net::Ipv4Addr;
use x509_parser::extensions::{GeneralName, ParsedExtension};
use x509_parser::oid_registry::OID_PKCS1_RSASSAPSS;
use x509_parser::pem::parse_x509_pem;
use x509_parser::prelude::X509Certificate;

fn read(text: &str, reader: fn(&X509Certificate) -> Value) -> Option<Value> {
    if !text.starts_with("-----BEGIN CERTIFICATE-") {
        return None;
    }
    let (_, pem) = parse_x509_pem(text.as_bytes()).ok()?;
    Some(reader(&pem.parse_x509().ok()?))
}

/// For comparing two servers. A certificate differs in every run, but most of what it says does not.
pub fn fields(text: &str) -> Option<Value> {
    read(text, |certificate| {
        let validity = certificate.validity();
        let mut fields = json!({
            "certificate subject": certificate.subject().to_string(),
            "certificate signature": certificate.signature_algorithm.algorithm.to_id_string(),
            "certificate lifetime": validity.not_after.timestamp() - validity.not_before.timestamp(),
        });
        for extension in certificate.extensions() {
            fields[format!("certificate extension {}", extension.oid)] =
                format!("{:?}", extension.parsed_extension()).into();
        }
        fields
    })
}

/// For the laws. `reproduction/cluster.sh` takes the same from `openssl x509 -text`.
pub fn summary(text: &str) -> Option<Value> {
    read(text, |certificate| {
        let mut words = vec![certificate.subject().to_string()];
        if certificate.signature_algorithm.algorithm == OID_PKCS1_RSASSAPSS {
            words.push("RSASSA PSS".into());
        }
        words.extend(
            certificate
                .extensions()
                .iter()
                .flat_map(|extension| extension_words(extension.parsed_extension())),
        );
        let constraints = certificate.basic_constraints().ok().flatten();
        json!({
            "text": squeezed(&words.join(",")),
            "not_before": certificate.validity().not_before.timestamp(),
            "not_after": certificate.validity().not_after.timestamp(),
            "path_length": constraints.and_then(|constraints| constraints.value.path_len_constraint),
        })
    })
}

fn extension_words(extension: &ParsedExtension) -> Vec<String> {
    let name = |name: &GeneralName| match name {
        GeneralName::IPAddress([a, b, c, d]) => Ipv4Addr::new(*a, *b, *c, *d).to_string(),
        other => other.to_string(),
    };
    match extension {
        ParsedExtension::SubjectAlternativeName(names) => names.general_names.iter().map(name).collect(),
        ParsedExtension::NameConstraints(names) => {
            let subtrees = names.permitted_subtrees.iter().chain(&names.excluded_subtrees).flatten();
            subtrees.map(|subtree| name(&subtree.base)).collect()
        }
        ParsedExtension::KeyUsage(usage) => vec![usage.to_string()],
        ParsedExtension::ExtendedKeyUsage(usage) => {
            let named = [
                (usage.server_auth, "server auth"),
                (usage.client_auth, "client auth"),
                (usage.code_signing, "code signing"),
            ];
            let named = named.into_iter().filter(|(is_set, _)| *is_set).map(|(_, name)| name.to_owned());
            named.chain(usage.other.iter().map(|oid| oid.to_id_string())).collect()
        }
        ParsedExtension::CertificatePolicies(policies) => {
            policies.iter().map(|policy| policy.policy_id.to_id_string()).collect()
        }
        _ => Vec::new(),
    }
}

/// In lower case and without spaces, because a request says `DigitalSignature` for "Digital Signature".
pub fn squeezed(text: &str) -> String {
    text.to_lowercase().replace(' ', "")
}

#[cfg(test)]
mod tests {
    use super::*;
    use vaultquake_client::ClientCertificate;

    #[test]
    fn a_summary_has_the_names_and_only_the_usages_that_are_set() {
        let (_, pem) = ClientCertificate::self_signed("Client.test").unwrap();
        let summary = summary(&pem).unwrap();
        let has = |word| summary["text"].as_str().unwrap().contains(word);
        assert!(has("client.test") && has("clientauth") && !has("serverauth"), "{summary}");
    }
}
