//! Mutants whose responses have the usual status and the wrong content.

use super::{AUDIT, GENUINE, LEASES, Mutant, PKI};
use crate::bugs::{content, legal};

pub const MUTANTS: &[Mutant] = &[
    mutant!("clean-logins", "logins", legal::clean, "Nothing.", [], []),
    mutant!("clean-removed-on-standbys", "removed-on-standbys", legal::clean, "Nothing.", [], []),
    mutant!(
        "denied-request-served",
        "logins",
        content::denied_served,
        "One in four requests that the policy denies is served.",
        [GENUINE],
        []
    ),
    mutant!(
        "login-returns-root-token",
        "logins",
        content::root_token,
        "One in four AppRole logins returns the root token.",
        [GENUINE],
        []
    ),
    mutant!(
        "login-adds-policy",
        "logins",
        content::another_policy,
        "Logins with a password get a policy that their user does not have.",
        [GENUINE],
        []
    ),
    mutant!(
        "renewal-exceeds-ttl",
        "logins",
        content::renewed_for_longer,
        "One in four renewals gives a TTL of a day instead of an hour.",
        [GENUINE],
        []
    ),
    mutant!(
        "login-token-not-stored",
        "logins",
        content::token_not_stored,
        "AppRole logins return tokens that the cluster does not have.",
        [GENUINE],
        []
    ),
    mutant!(
        "certificate-with-other-key",
        "engines",
        content::key_of_first_certificate,
        "One in four certificates comes with the private key of the first.",
        [GENUINE],
        []
    ),
    mutant!(
        "list-has-foreign-name",
        "denied",
        content::lists_both_tenants,
        "A tenant's list has the name of another tenant's secret.",
        [GENUINE],
        []
    ),
    mutant!(
        "standby-ignores-deletion",
        "removed-on-standbys",
        content::standby_ignores_deletion,
        "One standby acknowledges deletions and does not forward them.",
        [GENUINE],
        [AUDIT]
    ),
    mutant!("clean-undeleted-on-standbys", "undeleted-on-standbys", legal::clean, "Nothing.", [], []),
    mutant!(
        "standbys-ignore-undeletion",
        "undeleted-on-standbys",
        content::standby_ignores_undeletion,
        "Standbys acknowledge undeletions and do not forward them.",
        [GENUINE],
        [AUDIT]
    ),
    mutant!(
        "user-of-other-role",
        "leased",
        content::user_of_other_role,
        "One request for the credentials of a reader gets those of a writer.",
        [LEASES],
        []
    ),
    mutant!(
        "ocsp-of-other-certificate",
        "engines",
        content::ocsp_of_other_certificate,
        "One standby answers OCSP requests with the status of another certificate.",
        [PKI],
        []
    ),
    mutant!(
        "one-password-wrong",
        "leased",
        content::first_password_wrong,
        "A single database password is wrong.",
        [LEASES],
        []
    ),
];
