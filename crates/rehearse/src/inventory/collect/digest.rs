//! Digests with a random key, so that nobody can guess a value by trying digests of likely ones.

use ring::hmac;
use ring::rand::SystemRandom;

/// The key exists only in memory.
#[derive(Clone)]
pub struct DigestKey(hmac::Key);

impl DigestKey {
    pub fn random() -> Self {
        let key = hmac::Key::generate(hmac::HMAC_SHA256, &SystemRandom::new());
        Self(key.expect("the kernel has random numbers"))
    }

    pub fn digest(&self, bytes: &[u8]) -> u64 {
        let tag = hmac::sign(&self.0, bytes);
        let first: [u8; 8] = tag.as_ref()[..8].try_into().expect("a tag has 32 bytes");
        u64::from_be_bytes(first)
    }
}
