//! Decodes an unseal key from hex or Base64.

use base64::engine::DecodePaddingMode;
use base64::engine::general_purpose::{GeneralPurpose, GeneralPurposeConfig};
use base64::{Engine, alphabet};

/// The length of a root key, and of a share of one.
const KEY_BYTES: [usize; 2] = [32, 33];

const LENIENT: GeneralPurpose = GeneralPurpose::new(
    &alphabet::STANDARD,
    GeneralPurposeConfig::new().with_decode_padding_mode(DecodePaddingMode::Indifferent),
);

/// Decodes one key as a server does: from hexadecimal digits or base64.
pub(super) fn key_bytes(word: &str) -> Option<Vec<u8>> {
    let bytes = hex::decode(word).or_else(|_| LENIENT.decode(word)).ok()?;
    if KEY_BYTES.contains(&bytes.len()) { Some(bytes) } else { None }
}
