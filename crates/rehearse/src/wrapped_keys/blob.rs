//! A wrapped value as the servers' library `go-kms-wrapping` stores it: its Protocol Buffers message
//! `BlobInfo`.

use crate::kms::open_envelope;
use std::collections::BTreeMap;
use vaultquake_cluster::snapshot::number;

const CIPHERTEXT: u64 = 1;
const IV: u64 = 2;
const KEY_INFO: u64 = 5;
/// In `KEY_INFO`.
const KEY_ID: u64 = 3;
const WRAPPED_KEY: u64 = 5;
const WIRE_TYPE_VARINT: u64 = 0;
const WIRE_TYPE_BYTES: u64 = 2;

pub struct Blob<'v> {
    ciphertext: &'v [u8],
    pub iv: &'v [u8],
    /// Which key of the KMS, or which version of it.
    pub key_id: &'v [u8],
    /// The clouds' seals encrypt with a data key, and the KMS wraps only that.
    data_key: Option<&'v [u8]>,
}

impl<'v> Blob<'v> {
    pub fn parse(value: &'v [u8]) -> Option<Self> {
        let outer = fields(value)?;
        let key = fields(outer.get(&KEY_INFO).copied().unwrap_or_default())?;
        Some(Self {
            ciphertext: outer.get(&CIPHERTEXT)?,
            iv: outer.get(&IV).copied().unwrap_or_default(),
            key_id: key.get(&KEY_ID).copied().unwrap_or_default(),
            data_key: key.get(&WRAPPED_KEY).copied(),
        })
    }

    /// What the KMS itself has encrypted.
    pub fn wrapped(&self) -> &'v [u8] {
        self.data_key.unwrap_or(self.ciphertext)
    }

    /// The value, from what the KMS has decrypted. `None` if that is not the data key.
    pub fn open(&self, unwrapped: Vec<u8>) -> Option<Vec<u8>> {
        match self.data_key {
            Some(_) => open_envelope(&unwrapped, self.iv, self.ciphertext),
            None => Some(unwrapped),
        }
    }
}

/// The message that a transit seal writes.
pub fn of_transit(ciphertext: &str) -> Vec<u8> {
    [bytes_field(CIPHERTEXT, ciphertext.as_bytes()), bytes_field(KEY_INFO, &bytes_field(KEY_ID, b"v1"))]
        .concat()
}

/// The fields of bytes in a message, by their numbers.
fn fields(mut message: &[u8]) -> Option<BTreeMap<u64, &[u8]>> {
    let mut found = BTreeMap::new();
    while !message.is_empty() {
        let tag = number(&mut message).ok()?;
        let value = number(&mut message).ok()?;
        match tag & 7 {
            WIRE_TYPE_VARINT => {}
            WIRE_TYPE_BYTES => {
                let length = usize::try_from(value).ok()?;
                found.insert(tag >> 3, message.split_off(..length)?);
            }
            _ => return None,
        }
    }
    Some(found)
}

pub fn bytes_field(number: u64, bytes: &[u8]) -> Vec<u8> {
    [varint(number << 3 | WIRE_TYPE_BYTES), varint(bytes.len() as u64), bytes.to_vec()].concat()
}

pub fn varint(mut number: u64) -> Vec<u8> {
    let mut bytes = Vec::new();
    while number >= 0x80 {
        bytes.push(number as u8 | 0x80);
        number >>= 7;
    }
    bytes.push(number as u8);
    bytes
}
