//! Mutants of database credentials.

use super::{AUDIT, LEASES, Mutant};
use crate::bugs::{leases, legal, roles};

pub const MUTANTS: &[Mutant] = &[
    mutant!("clean-leased", "leased", legal::clean, "Nothing.", [], []),
    mutant!(
        "role-outlives-lease",
        "leased",
        roles::outlives_its_lease,
        "One in three roles lives five seconds longer than its lease says.",
        [LEASES],
        []
    ),
    mutant!(
        "role-dropped-early",
        "leased",
        roles::dropped_early,
        "One in three roles is dropped 1.5 s after it was made; its lease has 4 s.",
        [LEASES],
        []
    ),
    mutant!(
        "renewal-forgotten",
        "leased",
        roles::renewal_forgotten,
        "Renewals are acknowledged, but the leases end at their old time.",
        [LEASES],
        []
    ),
    mutant!(
        "renewal-refused",
        "leased",
        roles::renewal_refused,
        "Half of the renewals of valid leases are refused.",
        [LEASES],
        []
    ),
    mutant!(
        "role-survives-revocation",
        "leased",
        leases::revocation_forgotten,
        "Revocations of leases are answered with 204 but not done.",
        [LEASES],
        [AUDIT]
    ),
    mutant!(
        "roles-survive-revocation",
        "leased",
        roles::prefix_revocation_forgotten,
        "Revocations of all leases of a role are answered with 204 but not done.",
        [LEASES],
        [AUDIT]
    ),
    mutant!(
        "password-of-another",
        "leased",
        roles::other_password,
        "Half of the issued passwords are wrong.",
        [LEASES],
        []
    ),
    mutant!(
        "user-of-nobody",
        "leased",
        roles::of_nobody,
        "One in four issued users does not exist in the database; another user exists instead.",
        [LEASES],
        []
    ),
    mutant!(
        "role-unasked",
        "leased",
        roles::made_twice,
        "One in four requests for credentials creates two roles but returns only one.",
        [LEASES],
        []
    ),
    mutant!(
        "leases-done-unconfirmed",
        "leased",
        roles::done_unconfirmed,
        "One in five requests about credentials is done but answered with 500, or not at all.",
        [],
        []
    ),
    mutant!(
        "leases-answered-late",
        "leased",
        roles::answered_late,
        "One in three answers about credentials comes up to 1.4 s late.",
        [],
        []
    ),
    mutant!(
        "leases-unserved",
        "leased",
        roles::unserved,
        "One in four requests about credentials is answered with 429, 502 or 503, or not at all, and has no \
         effect.",
        [],
        []
    ),
    mutant!("clean-static", "static", legal::clean, "Nothing.", [], []),
    mutant!(
        "static-password-wrong",
        "static",
        roles::other_static_password,
        "The password of a static role is not the one in the database.",
        ["static-password"],
        []
    ),
];
