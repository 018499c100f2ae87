//! Mutants of stored secrets, leadership, seals, expiry and audit trails.

use super::{AGREE, AUDIT, CAS, EXPIRY, GENUINE, LEADER, LOST, Mutant, ORDER, PLAIN, SEALED, SESSION};
use crate::audit;
use crate::bugs::{leases, legal, nodes, read_back, reads, removals, tokens, writes};

pub const MUTANTS: &[Mutant] = &[
    mutant!("clean-contended", "contended", legal::clean, "Nothing.", [], []),
    mutant!("clean-removed", "removed", legal::clean, "Nothing.", [], []),
    mutant!("clean-settled", "settled", legal::clean, "Nothing.", [], []),
    mutant!("clean-sealed", "sealed", legal::clean, "Nothing.", [], []),
    mutant!("clean-token", "token", legal::clean, "Nothing.", [], []),
    mutant!("clean-lease", "lease", legal::clean, "Nothing.", [], []),
    mutant!(
        "write-dropped",
        "contended",
        writes::dropped,
        "One in five writes is acknowledged but not stored.",
        [LOST, ORDER],
        [CAS, LEADER, SESSION, AUDIT]
    ),
    mutant!(
        "version-used-again",
        "contended",
        writes::version_used_again,
        "One in five writes is acknowledged with the previous version number.",
        [LOST, ORDER],
        [CAS, LEADER, SESSION, GENUINE]
    ),
    mutant!(
        "version-skipped",
        "contended",
        writes::version_skipped,
        "One in five writes is acknowledged with the next version number.",
        [LOST, ORDER, CAS],
        [LEADER, SESSION, GENUINE]
    ),
    mutant!(
        "other-secret-written",
        "contended",
        writes::other_secret,
        "Half of the writes to one secret are stored in another.",
        [LOST, ORDER],
        [CAS, LEADER, SESSION, GENUINE]
    ),
    mutant!(
        "write-stored-twice",
        "contended",
        writes::stored_twice,
        "One in four writes creates two versions and acknowledges the second.",
        [ORDER],
        [GENUINE]
    ),
    mutant!(
        "wrong-cas-accepted",
        "contended",
        writes::wrong_cas_accepted,
        "Check-and-set is ignored.",
        [CAS, ORDER],
        []
    ),
    mutant!(
        "right-cas-refused",
        "contended",
        writes::right_cas_refused,
        "One in four check-and-sets is rejected although its version is right.",
        [ORDER],
        []
    ),
    mutant!(
        "cas-refused-and-applied",
        "contended",
        writes::cas_refused_and_applied,
        "One in three check-and-sets is stored but rejected.",
        [ORDER, CAS],
        [GENUINE]
    ),
    mutant!(
        "losing-cas-acknowledged",
        "contended",
        writes::losing_cas_acknowledged,
        "A check-and-set that came too late is acknowledged.",
        [CAS, ORDER, LOST],
        [SESSION, LEADER, AUDIT]
    ),
    mutant!(
        "read-from-the-past",
        "contended",
        reads::from_the_past,
        "One in five reads of the leader is half a second old.",
        [ORDER],
        []
    ),
    mutant!(
        "standby-stands-still",
        "contended",
        reads::long_ago,
        "One standby returns data that is 1.8 s old; 1 s is promised.",
        [SESSION],
        []
    ),
    mutant!(
        "secrets-swapped",
        "contended",
        reads::swapped,
        "Reads of two secrets return each other's values.",
        [ORDER, GENUINE],
        [SESSION]
    ),
    mutant!(
        "value-corrupted",
        "contended",
        reads::one_value_corrupted,
        "One in three reads of one secret returns a value with a wrong last character.",
        [ORDER, GENUINE],
        []
    ),
    mutant!(
        "value-never-written",
        "contended",
        reads::never_written,
        "One in ten reads returns a version and a value that were never written.",
        [ORDER, GENUINE],
        [SESSION]
    ),
    mutant!(
        "version-mislabelled",
        "contended",
        reads::wrong_version,
        "One in ten reads returns the right value with the previous version number.",
        [ORDER, GENUINE],
        []
    ),
    mutant!(
        "gone-for-a-moment",
        "contended",
        reads::gone_for_a_moment,
        "One in ten reads says that the secret does not exist.",
        [ORDER, GENUINE],
        [SESSION]
    ),
    mutant!(
        "refused-value-read",
        "contended",
        reads::refused_value,
        "Reads return the values of rejected check-and-sets.",
        [ORDER, CAS, GENUINE],
        [SESSION]
    ),
    mutant!(
        "two-caches",
        "contended",
        reads::two_caches,
        "Half of the leader's reads are answered from a cache that is 0.2 s behind.",
        [ORDER],
        []
    ),
    mutant!(
        "newest-undone",
        "contended",
        read_back::newest_undone,
        "At the end the newest version of one secret is gone, as after a restore.",
        [LOST],
        []
    ),
    mutant!(
        "version-forgotten",
        "contended",
        read_back::one_forgotten,
        "At the end an older version of one secret is missing.",
        [LOST],
        []
    ),
    mutant!("secret-gone", "contended", read_back::secret_gone, "At the end one secret is gone.", [LOST], []),
    mutant!(
        "corrupted-at-rest",
        "contended",
        read_back::corrupted_at_rest,
        "At the end all versions of one secret have other values.",
        [LOST],
        []
    ),
    mutant!(
        "delete-lost",
        "removed",
        removals::delete_lost,
        "Deletions are acknowledged but not done.",
        [ORDER],
        [AUDIT, GENUINE]
    ),
    mutant!(
        "undelete-lost",
        "removed",
        removals::undelete_lost,
        "Undeletions are acknowledged but not done.",
        [ORDER],
        [AUDIT]
    ),
    mutant!(
        "destroy-lost",
        "removed",
        removals::destroy_lost,
        "Destructions are acknowledged but not done.",
        [ORDER],
        [AUDIT, LOST]
    ),
    mutant!(
        "deleted-revived",
        "removed",
        removals::revived,
        "Deleted versions can still be read.",
        [ORDER],
        []
    ),
    mutant!(
        "deleted-unasked",
        "removed",
        removals::deleted_unasked,
        "One in ten reads reports a version as deleted that was not deleted.",
        [ORDER],
        [GENUINE]
    ),
    mutant!(
        "two-leaders",
        "contended",
        nodes::two_leaders,
        "A standby claims to be the leader, and acknowledges writes beside the real one.",
        [LEADER],
        []
    ),
    mutant!(
        "only-a-claim",
        "contended",
        nodes::only_a_claim,
        "A standby keeps claiming to be the leader, and answers every write with 500.",
        [LEADER],
        []
    ),
    mutant!(
        "split-brain",
        "contended",
        nodes::split_brain,
        "A standby claims to be the leader, and stores writes itself.",
        [LEADER, LOST],
        [ORDER, CAS, SESSION, AUDIT, GENUINE]
    ),
    mutant!(
        "policy-old",
        "settled",
        nodes::old_policy,
        "One standby has an older version of the policies.",
        [AGREE],
        []
    ),
    mutant!("role-missing", "settled", nodes::role_missing, "One standby has no roles.", [AGREE], []),
    mutant!(
        "list-shorter",
        "settled",
        nodes::shorter_list,
        "One role is missing in the list of one standby.",
        [AGREE],
        []
    ),
    mutant!(
        "secret-old",
        "settled",
        nodes::old_secret,
        "One standby permanently returns another value for a secret.",
        [AGREE],
        []
    ),
    mutant!(
        "sealed-node-reads",
        "sealed",
        nodes::sealed_node_reads,
        "A sealed node still answers reads.",
        [SEALED],
        []
    ),
    mutant!(
        "sealed-node-writes",
        "sealed",
        nodes::sealed_node_writes,
        "A sealed node still acknowledges writes.",
        [SEALED],
        [ORDER]
    ),
    mutant!(
        "sealed-node-healthy",
        "sealed",
        nodes::sealed_node_healthy,
        "A sealed node passes its health check.",
        ["sealed-unhealthy"],
        []
    ),
    mutant!(
        "token-outlives",
        "token",
        tokens::outlives,
        "A token is valid three seconds longer on one standby.",
        [EXPIRY],
        []
    ),
    mutant!(
        "token-comes-back",
        "token",
        tokens::comes_back,
        "An expired token is valid again for a moment, 1.4 s after its end.",
        [EXPIRY],
        []
    ),
    mutant!(
        "token-dies-early",
        "token",
        tokens::dies_early,
        "A token expires on one standby after half of its time to live.",
        [EXPIRY],
        []
    ),
    mutant!(
        "lease-forgotten",
        "lease",
        leases::forgotten,
        "A lease lasts three seconds longer on one standby.",
        [EXPIRY],
        []
    ),
    mutant!(
        "lease-dropped",
        "lease",
        leases::dropped,
        "A lease expires on one standby after half of its time to live.",
        [EXPIRY],
        []
    ),
    mutant!(
        "applied-and-500",
        "contended",
        legal::applied_and_500,
        "One in five writes is stored but answered with 500.",
        [],
        []
    ),
    mutant!(
        "applied-and-closed",
        "contended",
        legal::applied_and_closed,
        "One in five writes is stored, and the connection is closed.",
        [],
        []
    ),
    mutant!(
        "closed-unapplied",
        "contended",
        legal::closed_unapplied,
        "For one in five writes the connection is closed and nothing is stored.",
        [],
        []
    ),
    mutant!(
        "applied-late",
        "contended",
        legal::applied_late,
        "One in five writes is answered with 500 but stored a second later.",
        [],
        []
    ),
    mutant!(
        "acknowledged-without-words",
        "contended",
        legal::acknowledged_without_words,
        "One in five writes is stored and answered with 200 and an empty object.",
        [],
        []
    ),
    mutant!(
        "delayed",
        "contended",
        legal::delayed,
        "One in four answers comes up to two seconds late.",
        [],
        []
    ),
    mutant!(
        "reordered",
        "contended",
        legal::reordered,
        "Requests arrive in another order, delayed by up to 60 ms.",
        [],
        []
    ),
    mutant!(
        "hung-up-after-each",
        "contended",
        legal::hung_up_after_each,
        "The connection is closed after each answer.",
        [],
        []
    ),
    mutant!(
        "headers-doubled",
        "contended",
        legal::headers_doubled,
        "Answers contain each header twice.",
        [],
        []
    ),
    mutant!(
        "some-refused",
        "contended",
        legal::some_refused,
        "One in four requests is answered with 412, 429, 472, 473, 502 or 503, and has no effect.",
        [],
        []
    ),
    mutant!(
        "standby-redirects",
        "contended",
        legal::standby_redirects,
        "Half of the writes through standbys are answered with 307, some after the leader has stored them.",
        [],
        []
    ),
    mutant!(
        "standby-behind",
        "contended",
        legal::standby_behind,
        "Standbys are 0.3 s behind; 1 s is promised.",
        [],
        []
    ),
    mutant!(
        "watchers-blind",
        "contended",
        legal::watchers_blind,
        "For half a second in every three, nobody can see which node leads.",
        [],
        []
    ),
    mutant!(
        "delayed-removals",
        "removed",
        legal::delayed,
        "One in four answers comes up to two seconds late.",
        [],
        []
    ),
    mutant!(
        "policy-late",
        "settled",
        nodes::old_policy_for_a_second,
        "One standby has the older version of the policies for one more second.",
        [],
        []
    ),
    mutant!(
        "slow-answers-under-seal",
        "sealed",
        legal::slow_answers,
        "Each answer is delayed by 250 ms, so data that was read before the seal arrives after it.",
        [],
        []
    ),
    mutant!(
        "token-not-heard-of",
        "token",
        tokens::not_heard_of_yet,
        "One standby does not know a new token for half a second.",
        [],
        []
    ),
    mutant!(
        "token-slow-to-tell",
        "token",
        tokens::slow_to_tell,
        "Answers about the validity of a token arrive 0.7 s late.",
        [],
        []
    ),
    mutant!("clean-audited", "audited", legal::clean, "Nothing.", [], []),
    mutant!("audit-entry-dropped", audit audit::one_dropped,
        "One in ten entries about secrets is missing from the audit files.", [AUDIT]),
    mutant!("audit-value-in-plain", audit audit::value_in_plain,
        "Some audit entries contain a value in plaintext.", [PLAIN]),
    mutant!("audit-entries-twice", audit audit::each_twice,
        "Each entry is in the audit file twice.", []),
];
