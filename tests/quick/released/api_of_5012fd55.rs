//! What the library has gained between 88a5314c and 5012fd55, which includes all that 9c157e47 and fc860c87
//! have gained. It is checked in the same way as in `api.rs`, and is never made to fit either.

// The generated code never runs, and is not written for reading.
#![allow(warnings, clippy::all)]

use sha2::{Digest, Sha256};
use vaultquake as v;

include!("api-5012fd55.generated");

#[test]
fn the_generated_code_was_not_edited() {
    let digest = Sha256::digest(include_str!("api-5012fd55.generated"));
    let digest: String = digest.iter().map(|byte| format!("{byte:02x}")).collect();
    assert_eq!(digest, "e8166c4fbe71c2a2ef12ea7f379371c39cddcb572f53593e087c71aa9fb26f1a");
}
