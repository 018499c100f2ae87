//! Verifies the signature of a list of hashes with `gpgv`. Almost every machine with Debian packages has it.
//! It needs no home folder and no agent, and trusts only the key that it is given.

use super::ReleaseError;
use crate::server::find_in_path::find_in_path;
use crate::server::subprocess::run;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use std::ffi::OsStr;
use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

const VERIFIED_WITHIN: Duration = Duration::from_secs(30);
const ARMOUR_BEGINS: &str = "-----BEGIN PGP PUBLIC KEY BLOCK-----";
const ARMOUR_ENDS: &str = "-----END PGP PUBLIC KEY BLOCK-----";

/// `signature` is the detached signature of `list`. `key` is a file with one or more public keys, armoured or
/// binary.
pub(super) fn check(
    list: &[u8],
    signature: &[u8],
    key: &Path,
    search_path: &OsStr,
) -> Result<(), ReleaseError> {
    let gpgv = find_in_path("gpgv", search_path).ok_or(ReleaseError::GpgvMissing)?;
    let bad_key = |reason: String| ReleaseError::Key { path: key.to_owned(), why: reason };
    let keys = fs::read(key).map_err(|error| bad_key(error.to_string()))?;
    let keys = without_armour(&keys).map_err(|reason| bad_key(reason.to_owned()))?;

    let folder = tempfile::tempdir().map_err(ReleaseError::Gpgv)?;
    let mut command = Command::new(gpgv);
    command.args(["--status-fd", "1", "--homedir"]).arg(folder.path()).env("LC_ALL", "C");
    command.arg("--keyring");
    for (name, content) in [("keys", keys.as_slice()), ("signature", signature), ("list", list)] {
        let path = folder.path().join(name);
        fs::write(&path, content).map_err(ReleaseError::Gpgv)?;
        command.arg(path);
    }
    let verified = run(&mut command, VERIFIED_WITHIN, &mut |_| {}).map_err(ReleaseError::Gpgv)?;
    // Both are needed: the exit code shows whether any signature is bad, and the line shows that there is one
    // at all.
    if verified.status.success() && status(&verified.output, "VALIDSIG").is_some() {
        return Ok(());
    }
    Err(ReleaseError::BadSignature { why: reason(&verified.output), key: key.to_owned() })
}

/// Removes the armour, because gpgv cannot read a keyring that has one.
fn without_armour(keys: &[u8]) -> Result<Vec<u8>, &'static str> {
    // The first byte of a binary key has its highest bit set, which is never so in text.
    if keys.first().is_some_and(|byte| byte & 0x80 != 0) {
        return Ok(keys.to_vec());
    }
    let text = String::from_utf8_lossy(keys);
    let mut all = Vec::new();
    for block in text.split(ARMOUR_BEGINS).skip(1) {
        let (block, _) = block.split_once(ARMOUR_ENDS).ok_or("it is cut off")?;
        // The block may begin with headers and an empty line, and may end with a checksum after a `=`.
        let lines = block.lines().map(str::trim).filter(|line| !line.contains(':') && !line.starts_with('='));
        let packets = STANDARD.decode(lines.collect::<String>()).map_err(|_| "it is damaged")?;
        all.extend(packets);
    }
    if all.is_empty() { Err("it contains no `BEGIN PGP PUBLIC KEY BLOCK`") } else { Ok(all) }
}

/// The rest of the status line that begins with this word. gpgv writes these lines for programs.
fn status<'a>(output: &'a str, word: &str) -> Option<&'a str> {
    output.lines().find_map(|line| line.strip_prefix("[GNUPG:] ")?.strip_prefix(word))
}

fn reason(output: &str) -> String {
    if let Some(id) = status(output, "NO_PUBKEY") {
        return format!("it was made with another key,{id}");
    }
    if status(output, "BADSIG").is_some() {
        return "the signature does not match the list".to_owned();
    }
    if status(output, "NODATA").is_some() {
        return "the file contains no signature".to_owned();
    }
    let last = output.lines().map(str::trim).rfind(|line| !line.is_empty() && !line.starts_with("[GNUPG:]"));
    last.unwrap_or("gpgv printed nothing").to_owned()
}
