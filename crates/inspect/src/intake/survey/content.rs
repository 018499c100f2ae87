//! Reads a file as far as it takes to tell snapshots, audit logs, keys and texts apart.

use crate::intake::address::names_the_server;
use crate::intake::server::is_meant_for_a_server;
use crate::intake::{Edit, Source};
use flate2::read::GzDecoder;
use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};
use vaultquake_input::{decode, read_unseal_or_recovery_keys};

/// So much of a file tells its kind.
const HEAD_BYTES: u64 = 64 * 1024;
const TEXT_BYTES_MAX: u64 = 1 << 20;
/// For what tools print, such as the state of Terraform.
const OUTPUT_BYTES_MAX: u64 = 32 << 20;
/// Documents quote configurations, but deploy none.
const QUOTING: &str = "md markdown mdx rst adoc html htm rs tsx jsx c h css svg ipynb lock sum patch diff";
const PROGRAMS: &str = "go java js ts cs";
/// Editors and package managers leave such files beside the one in use.
const LEFT_OVER: &str = "bak orig old rej swp save dpkg-dist dpkg-old rpmnew rpmsave";
const GZIP: &[u8] = &[0x1f, 0x8b];
const ZSTD: &[u8] = &[0x28, 0xb5, 0x2f, 0xfd];

pub enum Content {
    Snapshot,
    AuditLog,
    Keys,
    Text {
        source: Source,
        has_byte_order_mark: bool,
    },
    /// The text gives the cause and a way out.
    Unreadable(String),
    /// The source of a program, which no reader gets.
    Program(String),
    /// The beginning of a text beyond the limit, and that limit in MiB.
    TooLarge(String, u64),
    Other,
}

impl Content {
    pub fn source(&self) -> Option<&Source> {
        if let Self::Text { source, .. } = self { Some(source) } else { None }
    }
}

/// `is_named` tells whether the user named the file itself, and not only its folder.
pub fn read(path: &Path, is_named: bool, edits: &[Edit]) -> Content {
    if has_ending(path, QUOTING) {
        return Content::Other;
    }
    let head = match first_bytes(path, HEAD_BYTES) {
        Ok(head) => head,
        Err(error) => {
            return Content::Unreadable(format!("it cannot be read: {error}; let this user read it"));
        }
    };
    if is_snapshot(path, &head) {
        return Content::Snapshot;
    }
    if is_audit_log(path, &head) {
        return Content::AuditLog;
    }
    if !is_named && (has_ending(path, LEFT_OVER) || path.to_string_lossy().ends_with('~')) {
        return Content::Other;
    }
    let is_binary = head.windows(3).any(|bytes| bytes == [0; 3]);
    let Some(Ok(bytes)) = (!is_binary).then(|| first_bytes(path, OUTPUT_BYTES_MAX + 1)) else {
        return Content::Other;
    };
    // Servers do not mind a comment in another encoding.
    let text = decode(&bytes).unwrap_or_else(|_| String::from_utf8_lossy(&bytes).into_owned());
    if has_ending(path, "hcl tf yaml yml")
        && let Some(index) = text.lines().position(|line| line.contains('\0'))
        && (names_the_server(&text.replace('\0', "")) || is_meant_for_a_server(&text.replace('\0', "")))
    {
        return Content::Unreadable(format!(
            "line {} has a NUL character; save the file as UTF-8 text",
            index + 1
        ));
    }
    if text.contains(['\0', '\u{1}']) || crate::intake::running::Record::is_one(&text) {
        return Content::Other;
    }
    if has_ending(path, PROGRAMS) {
        return Content::Program(text);
    }
    let limit = if has_ending(path, "json yaml yml tfstate") { OUTPUT_BYTES_MAX } else { TEXT_BYTES_MAX };
    if bytes.len() as u64 > limit {
        return Content::TooLarge(text, limit >> 20);
    }
    if has_keys(path, &text) {
        return Content::Keys;
    }
    let marks: [&[u8]; 3] = [&[0xef, 0xbb, 0xbf], &[0xff, 0xfe], &[0xfe, 0xff]];
    Content::Text {
        source: Source {
            has_crlf: bytes.split(|byte| *byte == b'\n').next().is_some_and(|line| line.ends_with(b"\r")),
            ..Source::whole(path.to_owned(), &crate::intake::fix::apply(path, &text, edits))
        },
        has_byte_order_mark: marks.iter().any(|mark| bytes.starts_with(mark)),
    }
}

fn first_bytes(path: &Path, count: u64) -> std::io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    File::open(path)?.take(count).read_to_end(&mut bytes)?;
    Ok(bytes)
}

pub fn has_ending(path: &Path, endings: &str) -> bool {
    path.extension().is_some_and(|end| endings.split(' ').any(|ending| end.eq_ignore_ascii_case(ending)))
}

/// A backup that failed is taken too, so that a restore drill reports it and does not pass with an older one.
fn is_snapshot(path: &Path, head: &[u8]) -> bool {
    let mut first_name = [0; 10];
    let is_packed = head.starts_with(GZIP) && GzDecoder::new(head).read_exact(&mut first_name).is_ok();
    let has_failed = head.is_empty() || head.starts_with(GZIP) || head.starts_with(b"{\"errors\"");
    is_packed && matches!(&first_name, b"meta.json\0" | b"state.bin\0")
        || has_failed && has_ending(path, "snap snapshot")
}

fn is_audit_log(path: &Path, head: &[u8]) -> bool {
    // Without its zeros, UTF-16 is like ASCII.
    let text = String::from_utf8_lossy(head).replace('\0', "");
    let may_be = ["request", "operation", "time", "{"].iter().all(|word| text.contains(word));
    (may_be || head.starts_with(GZIP) || head.starts_with(ZSTD))
        && vaultquake_auditlog::check(&[PathBuf::from(path)]).is_ok()
}

/// Any 32 bytes in base64 could be a key, so the text or the name must say that they are one.
fn has_keys(path: &Path, text: &str) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy().to_lowercase();
    let text = text.to_lowercase().replace('_', " ");
    let is_labelled = ["unseal key", "recovery key", "keys base64"].iter().any(|label| text.contains(label));
    let is_named = name.contains("unseal") || name.contains("recovery");
    // A share of Shamir's scheme has 33 bytes, which few other keys have.
    let are_shares = |keys: &[String]| keys.iter().all(|key| key.len() == 44 && !key.ends_with('='));
    (is_labelled || is_named || name.contains("keys"))
        && !text.starts_with("#!")
        && read_unseal_or_recovery_keys(path).is_ok_and(|keys| is_labelled || is_named || are_shares(&keys))
}
