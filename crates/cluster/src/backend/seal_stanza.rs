//! The part of a node's configuration with which it unseals itself.

use std::io;
use std::net::Ipv4Addr;
use std::path::Path;
use vaultquake_model::record::put_whole;

/// The keeper of the key of a cluster's seal. Like the keys, it has no `Debug`, so that it cannot be printed.
#[derive(Clone)]
pub enum SealStanza {
    /// The transit engine of another server on this machine.
    Transit {
        port: u16,
        /// May encrypt and decrypt with this key, and nothing else.
        token: String,
        mount: String,
        key: String,
    },
    /// A program on this machine that implements the API of AWS KMS.
    Aws { port: u16, key: String },
    /// A file in the folder of each node.
    Static { key: [u8; 32] },
}

/// The file in which a node keeps the key of a static seal.
const KEY_FILE: &str = "seal.key";

impl SealStanza {
    /// Returns the stanza for the node with this folder, and writes the files that the stanza names. `host`
    /// is the address of this machine, as the node reaches it.
    pub fn place(&self, folder: &Path, host: Ipv4Addr) -> io::Result<String> {
        Ok(match self {
            // The token never expires, so it needs no renewal.
            SealStanza::Transit { port, token, mount, key } => format!(
                "seal \"transit\" {{\n  address = \"http://{host}:{port}\"\n  token = \"{token}\"\n  \
                 disable_renewal = \"true\"\n  key_name = \"{key}\"\n  mount_path = \"{mount}/\"\n}}"
            ),
            SealStanza::Aws { port, key } => aws_stanza(&format!("http://{host}:{port}"), key),
            SealStanza::Static { key } => {
                let file = folder.join(KEY_FILE);
                put_whole(&file, key, 0o600)?;
                let path = format!("file://{}", file.display());
                format!("seal \"static\" {{\n  current_key_id = \"first\"\n  current_key = {path:?}\n}}")
            }
        })
    }
}

/// The stanza in the documented form. A local program accepts any access key.
pub fn aws_stanza(endpoint: &str, key: &str) -> String {
    format!(
        "seal \"awskms\" {{\n  region = \"us-east-1\"\n  kms_key_id = \"{key}\"\n  endpoint = \
         \"{endpoint}\"\n  access_key = \"testing\"\n  secret_key = \"testing\"\n}}"
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::PermissionsExt;

    #[test]
    fn the_key_of_a_static_seal_is_in_a_private_file_of_the_node() {
        let folder = tempfile::tempdir().unwrap();
        let text = SealStanza::Static { key: [7; 32] }.place(folder.path(), Ipv4Addr::LOCALHOST).unwrap();
        let file = folder.path().join("seal.key");
        assert!(text.contains(&format!("file://{}", file.display())), "{text}");
        assert_eq!(std::fs::read(&file).unwrap(), [7; 32]);
        assert_eq!(std::fs::metadata(&file).unwrap().permissions().mode() & 0o777, 0o600);
    }

    #[test]
    fn the_stanza_contains_the_address_at_which_nodes_reach_this_machine() {
        let token = "s.x".to_owned();
        let mount = "transit".to_owned();
        let key = "autounseal".to_owned();
        let stanza = SealStanza::Transit { port: 7, token, mount, key };
        let text = stanza.place(Path::new("/nowhere"), Ipv4Addr::new(172, 30, 0, 1)).unwrap();
        assert!(
            text.contains("address = \"http://172.30.0.1:7\"") && text.contains("mount_path = \"transit/\"")
        );
        let stanza = SealStanza::Aws { port: 8, key: "alias/k".to_owned() };
        let text = stanza.place(Path::new("/nowhere"), Ipv4Addr::new(172, 30, 0, 1)).unwrap();
        assert!(
            text.contains("endpoint = \"http://172.30.0.1:8\"") && text.contains("kms_key_id = \"alias/k\"")
        );
    }
}
