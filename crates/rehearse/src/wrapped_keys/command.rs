//! Runs the operator's command that unwraps a key. It has the operator's environment and terminal, so it can
//! ask for a PIN.

use super::blob::Blob;
use base64::prelude::{BASE64_STANDARD, BASE64_STANDARD_NO_PAD, BASE64_URL_SAFE_NO_PAD, Engine};
use std::io::{self, Read, Write};
use std::process::{Command, Stdio};
use vaultquake_cluster::machine::describe;
use vaultquake_model::bail;
use vaultquake_model::error::{Context, Result};

/// A key has a few dozen bytes.
const OUTPUT_BYTES_MAX: u64 = 64 << 10;

/// Returns what the command prints. That is never shown, because it may be a key.
pub fn run(command: &str, blob: &Blob, seal: &str) -> Result<Vec<u8>> {
    // Older releases stored the text that Azure returns.
    let as_text =
        if seal == "azurekeyvault" { BASE64_URL_SAFE_NO_PAD.decode(blob.wrapped()).ok() } else { None };
    let wrapped = as_text.as_deref().unwrap_or(blob.wrapped());
    let run = || -> io::Result<_> {
        let mut child = Command::new("sh")
            .args(["-c", command])
            .env("WRAPPED_BASE64", BASE64_STANDARD.encode(wrapped))
            .env("WRAPPED_KEY_ID", &*String::from_utf8_lossy(blob.key_id))
            .env("WRAPPED_IV_HEX", hex::encode(blob.iv))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()?;
        // It fits into the pipe, and a command that uses the variable never reads it.
        if let Some(mut input) = child.stdin.take() {
            let _ = input.write_all(wrapped);
        }
        let mut output = Vec::new();
        child
            .stdout
            .take()
            .map(|printed| printed.take(OUTPUT_BYTES_MAX).read_to_end(&mut output))
            .transpose()?;
        Ok((child.wait()?, output))
    };
    let (status, output) = run().context("cannot run the command")?;
    if !status.success() {
        bail!(
            "the command ended with {}. It gets the wrapped key on its standard input and in \
             $WRAPPED_BASE64, and must decrypt it with the key of the seal `{seal}`; check your login to \
             the KMS",
            describe(status)
        );
    }
    Ok(output)
}

/// The output as it is, and decoded if it is base64.
pub fn readings(output: &[u8]) -> impl Iterator<Item = Vec<u8>> {
    let text =
        String::from_utf8_lossy(output).replace(|it: char| it.is_whitespace() || "\"=".contains(it), "");
    let decoded = BASE64_STANDARD_NO_PAD.decode(&text).or_else(|_| BASE64_URL_SAFE_NO_PAD.decode(&text));
    std::iter::once(output.to_vec()).chain(decoded)
}
