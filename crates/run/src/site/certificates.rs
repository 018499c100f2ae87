//! Puts certificates and keys where the files expect them.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use vaultquake_client::certificates::Identity;
use vaultquake_cluster::hosts::Host;
use vaultquake_input::configcheck::{EditedFile, STAND_IN_SECRET};
use vaultquake_input::{Attribute, Hcl};
use vaultquake_model::FileDifference;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Pem {
    Certificate,
    Key,
    Ca,
}

/// What the options expect in each file.
pub type CertificatePaths = BTreeMap<String, BTreeSet<Pem>>;

pub fn certificate_paths(options: &[&Attribute]) -> CertificatePaths {
    let mut paths = CertificatePaths::new();
    for option in options {
        let (name, Some(path)) = (option.name(), option.value.text()) else { continue };
        let name =
            name.trim_start_matches("tls_").trim_start_matches("leader_").trim_start_matches("client_");
        let (path, part) = match name.trim_end_matches("_file") {
            _ if path.contains("-----") || option.name() == "key" => continue,
            "cert" => (path, Pem::Certificate),
            "key" => (path, Pem::Key),
            "ca" | "ca_cert" => (path, Pem::Ca),
            "ca_path" => (format!("{path}/ca.pem"), Pem::Ca),
            _ => continue,
        };
        paths.entry(path).or_default().insert(part);
    }
    paths
}

pub fn provide(host: &Host, identity: &Identity, paths: &CertificatePaths) -> io::Result<()> {
    let text = |part| match part {
        Pem::Certificate => &*identity.certificate,
        Pem::Key => &identity.key,
        Pem::Ca => &identity.ca,
    };
    paths.iter().try_for_each(|(path, expected)| {
        host.files.write(path, content(path, expected).into_iter().map(text).collect::<String>())
    })
}

/// Replaces the certificates and keys in the text itself. A path in their place stays.
pub fn replace_inline(file: &mut EditedFile, hcl: &Hcl, identity: &Identity) {
    let parts = hcl.descendants().into_iter().filter_map(|option| {
        let name = option.name();
        let text = option.value.text()?;
        let pem = match name.trim_end_matches("_bytes") {
            name if name.ends_with("client_key") && text.contains(STAND_IN_SECRET) => &identity.key,
            name if name.ends_with("_file") || !text.contains("-----BEGIN") => return None,
            _ if text.contains("PRIVATE KEY") => &identity.key,
            name if name.ends_with("ca_cert") => &identity.ca,
            _ => &identity.certificate,
        };
        Some((option.value_span.clone(), serde_json::Value::from(&**pem).to_string()))
    });
    let done = "Certificates and keys in the text were replaced by those of the run.";
    file.replace(parts.collect(), FileDifference::minor(done, "whether yours are valid"));
}

/// A file holds what its name says, or else what is expected of it. So options with each other's files do not
/// work.
fn content(path: &str, expected: &BTreeSet<Pem>) -> Vec<Pem> {
    let name = path.rsplit('/').next().unwrap_or(path).to_lowercase();
    let words: Vec<_> = name.trim_end_matches(".pem").split(['.', '-', '_']).collect();
    let is_only = |part| expected.iter().eq([&part]);
    match words[..] {
        [.., "key" | "privkey"] if is_only(Pem::Certificate) || is_only(Pem::Ca) => vec![Pem::Key],
        [.., "crt" | "cert" | "fullchain"] if is_only(Pem::Key) => vec![Pem::Certificate],
        _ => expected.iter().copied().collect(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_that_were_swapped_stay_swapped() {
        let written = |cert: &str, key: &str| {
            let hcl = Hcl::parse(&format!("tls_cert_file = \"{cert}\"\ntls_key_file = \"{key}\"")).unwrap();
            content(cert, &certificate_paths(&hcl.descendants())[cert])
        };
        assert_eq!(written("/a.crt", "/a.key"), [Pem::Certificate]);
        assert_eq!(written("/a-key.pem", "/a.pem"), [Pem::Key]);
        assert_eq!(written("/both.pem", "/both.pem"), [Pem::Certificate, Pem::Key]);
    }
}
