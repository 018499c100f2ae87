//! `--seal`: decides from the snapshot whether the sandbox needs its one opening, and checks the KMS before anything starts.

use crate::error::{CommandError, usage};
use std::ffi::OsString;
use std::path::Path;
use vaultquake_cluster::sandbox::{KmsRelay, OperatorSeal};
use vaultquake_model::bail;
use vaultquake_model::error::{Context, Result};

/// The seal of a cluster that unseals itself.
pub struct AutoSeal {
    pub relay: KmsRelay,
    /// The environment variables with its credentials, which the sandbox does not inherit.
    pub secret_variables: Vec<OsString>,
}

/// Reads the stanza for a snapshot whose seal is of type `kind`; `None` if it is opened with unseal keys.
pub fn read(kind: &str, file: Option<&Path>) -> Result<Option<OperatorSeal>> {
    match (kind, file) {
        ("shamir", None) => Ok(None),
        ("shamir", Some(_)) => {
            Err("--seal: the cluster of the snapshot is opened with unseal keys and needs no KMS; leave --seal out".into())
        }
        _ if !OperatorSeal::SUPPORTED.contains(&kind) => bail!(
            "--snapshot: its cluster unseals itself with the seal `{kind}`. The sandbox lets only requests out that it \
             can read and limit to one key, and can do that for {}. Rehearse with the snapshot of a cluster that was \
             migrated to one of these, or to unseal keys (`operator unseal -migrate`)",
            OperatorSeal::SUPPORTED.join(", ")
        ),
        (_, None) => bail!(
            "--snapshot: its cluster unseals itself with the seal `{kind}`, so the copy needs the key of that seal. Add \
             --seal FILE with the `seal` stanza of your servers, and pass the recovery keys with --keys.{}",
            match kind {
                "static" => "",
                _ => " The sandbox then gets one opening, through which only that key of your KMS can be used",
            }
        ),
        (_, Some(file)) => OperatorSeal::read(file, kind).map(Some).context("--seal"),
    }
}

impl AutoSeal {
    /// Makes sure that the KMS can be used.
    pub fn check(seal: OperatorSeal, progress: &dyn Fn(&str)) -> Result<Self, CommandError> {
        let variables = std::env::vars_os().filter(|(_, value)| seal.is_secret(&value.to_string_lossy()));
        let secret_variables = variables.map(|(name, _)| name).collect();
        if let Some(address) = seal.address() {
            progress(&format!("the sandbox gets one opening, to the key of the seal at {address}"));
        }
        if !seal.unused().is_empty() {
            let unused = seal.unused().join(", ");
            progress(&format!(
                "--seal: the relay does not use {unused}, so it may reach the KMS in another way than your servers do"
            ));
        }
        let relay = KmsRelay::new(seal).map_err(no_relay)?;
        relay.check().map_err(|failure| match failure.is_refusal() {
            true => usage(format!("--seal: {failure}")),
            false => CommandError::setup(format!("--seal: {failure}")),
        })?;
        Ok(Self { relay, secret_variables })
    }
}

pub fn no_relay(error: std::io::Error) -> CommandError {
    CommandError::setup(format!("cannot start the relay to the KMS: {error}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_snapshot_decides_whether_a_stanza_is_needed() {
        let why = |kind, file: Option<&str>| read(kind, file.map(Path::new)).err().unwrap().to_string();
        assert!(read("shamir", None).unwrap().is_none());
        assert!(why("shamir", Some("a.hcl")).contains("leave --seal out"));
        assert!(why("transit", None).contains("Add --seal FILE"));
        assert!(why("gcpckms", None).contains("can do that for transit, awskms, static"));
        assert!(why("awskms", Some("/none/a.hcl")).starts_with("--seal: there is no such file"));
    }
}
