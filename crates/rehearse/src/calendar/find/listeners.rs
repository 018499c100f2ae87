//! The dates of the certificates that the listeners of a server configuration name.

use super::search::{Search, usage_in_bundle};
use crate::calendar::certificate::{Certificate, der_blocks};
use crate::calendar::subject::Found;
use crate::sandbox::ListenerFile;
use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use vaultquake_input::{read_server_config, typed_stanzas};
use vaultquake_model::EndingKind::Listener;
use vaultquake_model::error::Result;
use vaultquake_model::rehearsal::EndingUsage::Configured;

const FILE_BYTES_MAX: u64 = 4 << 20;

/// Reads the certificates outside the sandbox, which never gets a key that is in the same file.
pub fn listener_files(config: &[PathBuf]) -> Result<Vec<ListenerFile>> {
    let mut files = BTreeMap::new();
    for file in read_server_config(config)? {
        for (_, listener) in typed_stanzas(&file.hcl.entries(), "listener")? {
            for (option, is_client_ca) in [("tls_cert_file", false), ("tls_client_ca_file", true)] {
                let named = listener.get(option).and_then(|value| value.text());
                let Some(path) = named.filter(|it| !it.is_empty() && !listener.is_on("tls_disable")) else {
                    continue;
                };
                // The working directory of the server is not known.
                let beside = file.path.parent().unwrap_or(Path::new("")).join(&path);
                let certificates = read(&beside).or_else(|| read(path.as_ref()));
                files.insert(path.clone(), ListenerFile { path, is_client_ca, certificates });
            }
        }
    }
    Ok(files.into_values().collect())
}

/// `None` if there is no such file, and empty if it cannot be read.
fn read(path: &Path) -> Option<Vec<Vec<u8>>> {
    match path.metadata() {
        Err(error) if error.kind() == ErrorKind::NotFound => None,
        Ok(about) if about.is_file() && about.len() <= FILE_BYTES_MAX => {
            Some(std::fs::read(path).map(|pem| der_blocks(&pem)).unwrap_or_default())
        }
        _ => Some(Vec::new()),
    }
}

pub fn find(search: &Search, issuers: &[Certificate]) {
    let Some(files) = &search.plan.listeners else {
        let reason = "Without it, the certificates of the listeners are unknown, and max_lease_ttl is taken to \
                   be 32 days.";
        return search.uncovered("--config", reason);
    };
    for ListenerFile { path, is_client_ca, certificates } in files {
        let Some(blocks) = certificates else {
            search.uncovered(path, "A listener names this file, which is not on this machine.");
            continue;
        };
        let bundle = search.or_unread(Certificate::from_blocks(blocks), path);
        let add = |end, usage| {
            let found = Found::new(Listener, path, end, usage);
            search.add_counted(found.computed("the copy has a certificate of its own"));
        };
        if *is_client_ca {
            bundle.iter().for_each(|it| add(it.end(&[]), usage_in_bundle(it, &bundle, Configured)));
        } else if let Some(leaf) = bundle.first() {
            add(leaf.end(&bundle).min(leaf.end(&[&bundle, issuers].concat())), Configured);
        }
    }
}
