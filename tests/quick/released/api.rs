//! Every public path and signature of the library at the commits 0e6e1ea and 88a5314c, every struct and variant as a literal,
//! and a match without a wildcard on every enum but the catalogues. If one has changed, this file does not compile.
//! `generate-api` wrote the code from those commits. Never make it fit: give the changed type a twin in `src/released`.

// The generated code never runs, and is not written for reading.
#![allow(warnings, clippy::all)]

use sha2::{Digest, Sha256};
use vaultquake as v;

include!("api.generated");
include!("api-88a5314c.generated");

#[test]
fn the_generated_code_was_not_edited() {
    let sum = |code: &str| String::from_iter(Sha256::digest(code).iter().map(|byte| format!("{byte:02x}")));
    assert_eq!(
        sum(include_str!("api.generated")),
        "df34130919bef6fc765fb1effac5f96f253c06392b1ace80d7c4280aab678fc6"
    );
    assert_eq!(
        sum(include_str!("api-88a5314c.generated")),
        "dda135ec0b5aa974af89d6977ac554278d6e57f4bf1dff39a4d7b351820110bc"
    );
}
