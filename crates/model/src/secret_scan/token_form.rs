//! Recognises a token of Vault or OpenBao by its form, because a run does not know those that its logins get.

/// A batch token of OpenBao begins with the encoded number of its key.
pub(super) const PREFIXES: [&str; 5] = ["hvs.", "hvb.", "hvr.", "s.", "b.AAAA"];
/// The random part of the shortest token.
const RANDOM_BYTES: usize = 24;
/// So many bytes after a prefix decide whether it begins a token.
pub(super) const TAIL_BYTES: usize = RANDOM_BYTES + 1;
/// The byte before a token, its longest prefix, and its tail.
pub(super) const WINDOW_BYTES: usize = 1 + "b.AAAA".len() + TAIL_BYTES;

/// `before` is the byte before the prefix, and `tail` has the [`TAIL_BYTES`] after it.
pub(super) fn is_token(before: Option<u8>, prefix: &[u8], tail: &[u8]) -> bool {
    if before.is_some_and(is_base64url) {
        return false;
    }
    let (random, next) = tail.split_at(RANDOM_BYTES);
    if prefix == b"s." {
        // Names in code and addresses have this prefix too, so the length must fit exactly.
        return random.iter().all(u8::is_ascii_alphanumeric) && !is_base64url(next[0]);
    }
    random.iter().copied().all(is_base64url)
}

fn is_base64url(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || byte == b'-' || byte == b'_'
}
