//! Mutants of the transit and PKI engines, of tenant isolation, and of revocations.

use super::{AUDIT, EXPIRY, Mutant, PKI, TENANTS, TRANSIT};
use crate::bugs::{engines, leases, legal, tenants, tokens};

pub const MUTANTS: &[Mutant] = &[
    mutant!("clean-engines", "engines", legal::clean, "Nothing.", [], []),
    mutant!("clean-denied", "denied", legal::clean, "Nothing.", [], []),
    mutant!("clean-revoked", "revoked", legal::clean, "Nothing.", [], []),
    mutant!(
        "other-plaintext",
        "engines",
        engines::other_plaintext,
        "One in five decryptions returns another text.",
        [TRANSIT],
        []
    ),
    mutant!(
        "one-undecryptable",
        "engines",
        engines::one_undecryptable,
        "At the end one standby cannot decrypt one ciphertext.",
        [TRANSIT],
        []
    ),
    mutant!(
        "ciphertext-corrupted",
        "engines",
        engines::corrupted_ciphertext,
        "One in ten returned ciphertexts is not the real one.",
        [TRANSIT],
        []
    ),
    mutant!(
        "rotation-forgotten",
        "engines",
        engines::rotation_forgotten,
        "Rotations of the key are acknowledged but not done.",
        [TRANSIT],
        [AUDIT]
    ),
    mutant!(
        "serial-repeated",
        "engines",
        engines::serial_repeated,
        "One in four certificates is the first one again.",
        [PKI],
        []
    ),
    mutant!(
        "certificate-lives-longer",
        "engines",
        engines::certificate_lives_longer,
        "One in four certificates is valid for 700 h instead of the requested 24 h.",
        [PKI],
        []
    ),
    mutant!(
        "revocation-forgotten",
        "engines",
        engines::revocation_forgotten,
        "Revocations of certificates are acknowledged but not done.",
        [PKI],
        [AUDIT]
    ),
    mutant!(
        "revoked-unasked",
        "engines",
        engines::revoked_unasked,
        "One in four certificates is revoked as soon as it is issued.",
        [PKI],
        []
    ),
    mutant!(
        "stranger-let-through",
        "denied",
        tenants::let_through,
        "One in twenty requests for another tenant's secrets is served.",
        [TENANTS],
        []
    ),
    mutant!(
        "stranger-informed",
        "denied",
        tenants::reveals_what_is_there,
        "One standby sometimes tells other tenants that a secret does not exist.",
        [TENANTS],
        []
    ),
    mutant!(
        "own-denied",
        "denied",
        tenants::own_denied,
        "One standby denies tenants access to their own secrets.",
        [TENANTS],
        []
    ),
    mutant!(
        "token-revocation-forgotten",
        "revoked",
        tokens::revocation_forgotten,
        "Revocations of tokens are answered with 204 but not done.",
        [EXPIRY],
        []
    ),
    mutant!(
        "lease-revocation-forgotten",
        "revoked",
        leases::revocation_forgotten,
        "Revocations of leases are answered with 204 but not done.",
        [EXPIRY],
        []
    ),
    mutant!(
        "engines-done-and-500",
        "engines",
        engines::done_and_500,
        "One in five encryptions, rotations, certificates and revocations is done but answered with 500.",
        [],
        []
    ),
    mutant!(
        "probes-unserved",
        "denied",
        tenants::some_unserved,
        "One in six requests of tenants is answered with 503, or not at all.",
        [],
        []
    ),
];
