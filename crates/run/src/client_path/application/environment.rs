//! The variables through which an unchanged application finds the cluster, its CA and its login.

use super::access::Access;
use crate::client_path::setting::ClientEnvironment;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use std::collections::HashSet;
use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};
use vaultquake_cluster::server::NO_CALLS_OUT;
use vaultquake_input::client_path::{CA_FILE, ROLE_ID_FILE, SECRET_ID_FILE};
use vaultquake_model::error::{Context, Result};

pub type Variables = Vec<(String, OsString)>;

/// OpenSSL, curl, Python and Node.js do not know VAULT_CACERT.
const BUNDLE_VARIABLES: [&str; 4] =
    ["SSL_CERT_FILE", "CURL_CA_BUNDLE", "REQUESTS_CA_BUNDLE", "NODE_EXTRA_CA_CERTS"];
const BUNDLE_FILE: &str = "ca-bundle.pem";

/// Adds the token of one start.
pub fn with_token(variables: &Variables, token: &str) -> Variables {
    let names = ["VAULT_TOKEN", "BAO_TOKEN", "SPRING_CLOUD_VAULT_TOKEN"];
    variables.iter().cloned().chain(names.map(|name| (name.to_owned(), token.into()))).collect()
}

pub fn variables(
    setting: &ClientEnvironment,
    access: &Access,
    address: &str,
    folder: &Path,
) -> Result<Variables> {
    let mut variables = Variables::new();
    let mut set = |name: &str, value: &dyn AsRef<std::ffi::OsStr>| {
        variables.push((name.to_owned(), value.as_ref().to_owned()));
    };
    let ca_file = folder.join(CA_FILE);
    for prefix in ["VAULT", "BAO"] {
        set(&format!("{prefix}_ADDR"), &address);
        set(&format!("{prefix}_CACERT"), &ca_file);
        set(&format!("{prefix}_ROLE_ID"), &access.logins.role_id);
        set(&format!("{prefix}_SECRET_ID"), &access.logins.secret_id);
    }
    set("VQ_ROLE_ID_FILE", &folder.join(ROLE_ID_FILE));
    set("VQ_SECRET_ID_FILE", &folder.join(SECRET_ID_FILE));
    set("VQ_APPROLE_MOUNT", &setting.approle_mount());

    // Spring Cloud Vault reads none of those. These replace the address in the application's own files.
    set("SPRING_CLOUD_VAULT_URI", &address);
    set("SPRING_CLOUD_VAULT_SSL_TRUSTSTORE", &format!("file:{}", ca_file.display()));
    set("SPRING_CLOUD_VAULT_SSL_TRUSTSTORETYPE", &"PEM");
    set("SPRING_CLOUD_VAULT_APPROLE_ROLEID", &access.logins.role_id);
    set("SPRING_CLOUD_VAULT_APPROLE_SECRETID", &access.logins.secret_id);
    set("SPRING_CLOUD_VAULT_APPROLE_APPROLEPATH", &setting.approle_mount());

    let bundle = write_bundle(&ca_file).context("its bundle of CAs cannot be written")?;
    for name in BUNDLE_VARIABLES {
        set(name, &bundle);
    }
    let direct = std::env::var("no_proxy").or(std::env::var("NO_PROXY")).unwrap_or_default();
    for name in ["NO_PROXY", "no_proxy"] {
        set(name, &format!("127.0.0.1,{direct}"));
    }
    for (name, value) in NO_CALLS_OUT {
        set(name, &value);
    }
    for (name, value) in setting.database.iter().flat_map(|database| database.variables()) {
        set(name, &value);
    }
    Ok(variables)
}

/// Most of the variables replace the CAs that a program trusts. So the bundle also has those of this machine
/// and of the user's own variables, and the application still reaches its other services.
fn write_bundle(ca_file: &Path) -> std::io::Result<PathBuf> {
    let mut bundle = fs::read_to_string(ca_file)?;
    for certificate in rustls_native_certs::load_native_certs().certs {
        bundle += "\n-----BEGIN CERTIFICATE-----\n";
        // 48 bytes fill a line of PEM.
        for line in certificate.chunks(48) {
            bundle += &(STANDARD.encode(line) + "\n");
        }
        bundle += "-----END CERTIFICATE-----\n";
    }
    let users_files = BUNDLE_VARIABLES.into_iter().filter_map(std::env::var_os);
    for text in users_files.filter_map(|file| fs::read_to_string(file).ok()) {
        bundle += &format!("\n{}", text.trim_start_matches('\u{feff}'));
    }
    let path = ca_file.with_file_name(BUNDLE_FILE);
    fs::write(&path, without_repeats(&bundle))?;
    Ok(path)
}

/// The variables often all name the CAs of the machine. OpenSSL parses the whole bundle at each start of a
/// program, so every copy would slow the application down.
fn without_repeats(pem: &str) -> String {
    const BEGIN: &str = "\n-----BEGIN ";
    let mut seen = HashSet::new();
    let mut distinct = String::new();
    for block in format!("\n{pem}").split(BEGIN).skip(1) {
        let content = block.split_once("-----END ").map_or(block, |(content, _)| content);
        if seen.insert(content.split_whitespace().collect::<String>()) {
            distinct += BEGIN;
            distinct += block;
        }
    }
    distinct
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bundle_has_each_certificate_once_however_it_is_wrapped() {
        let block =
            |label: &str, content: &str| format!("-----BEGIN {label}-----\n{content}\n-----END {label}-----");
        let first = block("CERTIFICATE", "AAAA\nBBBB");
        let again = block("CERTIFICATE", "AAAABBBB").replace('\n', "\r\n");
        let second = block("CERTIFICATE", "CCCC");
        let with_trust = block("TRUSTED CERTIFICATE", "CCCC");
        let bundle = format!("{first}\n{second}\n{again}\n# A comment\n{with_trust}\n{first}");
        assert_eq!(without_repeats(&bundle), format!("\n{first}\n{second}\n{with_trust}"));
    }
}
