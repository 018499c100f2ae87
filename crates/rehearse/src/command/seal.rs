//! `--seal` and `--unwrap`: decides from the snapshot whether the sandbox needs its one opening, and checks
//! the KMS before anything starts.

use crate::kms::{KmsRelay, LocalKms, OperatorSeal};
use crate::wrapped_keys::{Rewrapped, WrappedKeys};
use std::ffi::OsString;
use std::path::Path;
use vaultquake_core::error::{CommandError, usage};
use vaultquake_core::options::SnapshotOptions;
use vaultquake_core::progress_output::Console;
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
        ("shamir", Some(_)) => Err("--seal: the cluster of the snapshot is opened with unseal keys and \
                                    needs no KMS; leave --seal out"
            .into()),
        _ if !OperatorSeal::SUPPORTED.contains(&kind) => bail!(
            "--snapshot: its cluster unseals itself with the seal `{kind}`, and --seal works only for {}. \
             Pass the recovery keys with --keys, and add {}",
            OperatorSeal::SUPPORTED.join(", "),
            unwrap_example(kind)
        ),
        (_, None) => bail!(
            "--snapshot: its cluster unseals itself with the seal `{kind}`, so the copy needs the key of \
             that seal. Add --seal FILE with the `seal` stanza of your servers, and pass the recovery keys \
             with --keys.{}",
            match kind {
                "static" => String::new(),
                _ => format!(
                    " The sandbox then gets one opening, through which only that key of your KMS can be \
                     used. It gets none with {}",
                    unwrap_example(kind)
                ),
            }
        ),
        (_, Some(file)) => OperatorSeal::read(file, kind).map(Some).context("--seal"),
    }
}

fn unwrap_example(kind: &str) -> String {
    let command = match kind {
        "gcpckms" => {
            "gcloud kms decrypt --location L --keyring R --key K --ciphertext-file - --plaintext-file -"
        }
        "azurekeyvault" => {
            "az keyvault key decrypt --vault-name V --name K --version \"$WRAPPED_KEY_ID\" --algorithm \
             RSA-OAEP-256 --data-type base64 --value \"$WRAPPED_BASE64\" --query result --output tsv"
        }
        "awskms" => "aws kms decrypt --ciphertext-blob \"$WRAPPED_BASE64\" --query Plaintext --output text",
        "transit" => "vault write -field=plaintext transit/decrypt/KEY ciphertext=-",
        _ => {
            return "--unwrap COMMAND, with a command that decrypts its standard input with the key of that \
                    seal"
                .to_owned();
        }
    };
    format!("--unwrap and a command like '{command}'")
}

/// The keys of the snapshot as the KMS of the sandbox opens them. `None` without `--unwrap`. Unseal keys wrap
/// nothing.
pub fn unwrap(
    kind: &str,
    wrapped: Option<&WrappedKeys>,
    options: &SnapshotOptions,
    terminal: &Console,
) -> Result<Option<(LocalKms, Rewrapped)>> {
    let Some(command) = &options.more_keys.unwrap else { return Ok(None) };
    let Some(wrapped) = wrapped else {
        bail!("--unwrap: the cluster of the snapshot is opened with unseal keys; leave --unwrap out")
    };
    terminal.line(&format!(
        "unwrapping two keys with your command; the copy gets a transit seal in place of `{kind}`"
    ));
    let kms = LocalKms::with_new_key();
    let rewrapped = wrapped.rewrap(kind, command, &kms).context("--unwrap")?;
    Ok(Some((kms, rewrapped)))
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
                "--seal: the relay does not use {unused}, so it may reach the KMS in another way than your \
                 servers do"
            ));
        }
        let relay = KmsRelay::new(seal).map_err(no_relay)?;
        relay.check().map_err(|failure| {
            if failure.is_refusal() {
                usage(format!("--seal: {failure}"))
            } else {
                CommandError::setup(format!("--seal: {failure}"))
            }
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
        let reason = |kind, file: Option<&str>| read(kind, file.map(Path::new)).err().unwrap().to_string();
        assert!(read("shamir", None).unwrap().is_none());
        assert!(reason("shamir", Some("a.hcl")).contains("leave --seal out"));
        assert!(reason("transit", None).contains("Add --seal FILE"));
        assert!(reason("gcpckms", None).contains("--unwrap and a command like 'gcloud kms decrypt"));
        assert!(reason("awskms", Some("/none/a.hcl")).starts_with("--seal: there is no such file"));
    }
}
