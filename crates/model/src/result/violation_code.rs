//! The stable code of each kind of violation. Known findings name codes, so that a summary can be reworded. A
//! code is never renamed, removed or given to another kind.

use crate::{
    ACTIONS_ROW, Assertion, FindingBounds, InvariantId, KnownFinding, Span, Violation, ViolationDetails,
};

/// Stands for the rows of a scenario's own expectations, which are named by their sentences.
const EXPECTATION_ROWS: &str = "an expectation of a scenario";

macro_rules! violation_codes {
    ($($row:expr => { $(#[doc = $meaning:literal] $code:ident = $name:literal,)+ })+) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum ViolationCode {
            $($(#[doc = $meaning] $code,)+)+
        }

        impl ViolationCode {
            pub const ALL: &[Self] = &[$($(Self::$code,)+)+];

            /// As written in `result.json` and in known findings.
            pub fn name(self) -> &'static str {
                match self {
                    $($(Self::$code => $name,)+)+
                }
            }

            pub fn meaning(self) -> &'static str {
                match self {
                    $($(Self::$code => $meaning.trim_start(),)+)+
                }
            }

            /// The row of the report in which it occurs.
            pub fn row(self) -> &'static str {
                match self {
                    $($(Self::$code)|+ => $row,)+
                }
            }
        }
    };
}

violation_codes! {
    InvariantId::ServerSound.name() => {
        /// A server exited on its own.
        ServerExited = "server-exited",
        /// A running server serves no requests although its fault is over.
        ServerNotBack = "server-not-back",
        /// A server logged a panic, a fatal error, a data race or a goroutine dump.
        ServerDefect = "server-defect",
    }
    InvariantId::NoLostWrites.name() => {
        /// A node lacks an acknowledged write, and has no newer one.
        WriteMissing = "write-missing",
        /// An acknowledged write was changed, or is missing although newer ones exist.
        WriteLost = "write-lost",
        /// One version was acknowledged for two values.
        VersionReused = "version-reused",
        /// A node returned another version than the requested one.
        WrongVersionReturned = "wrong-version-returned",
        /// A key holds a value that no request sent.
        UnwrittenValueStored = "unwritten-value-stored",
        /// A key holds the value of a rejected write.
        RejectedWriteStored = "rejected-write-stored",
        /// A version can still be read after its destruction was acknowledged.
        DestroyedVersionStored = "destroyed-version-stored",
    }
    InvariantId::LostOnlyNewest.name() => {
        /// A write was lost although a later one survived.
        OlderWriteLost = "older-write-lost",
        /// A write was lost although the surviving node had returned it.
        ServedWriteLost = "served-write-lost",
    }
    InvariantId::Linearizable.name() => {
        /// No order of the operations on a key explains their responses.
        NotLinearizable = "not-linearizable",
    }
    InvariantId::Session.name() => {
        /// A client's write became an older version than its write before.
        WritesReordered = "writes-reordered",
        /// A client read older data than it had seen, for longer than promised.
        StaleRead = "stale-read",
    }
    InvariantId::CasExclusive.name() => {
        /// A check-and-set did not become the next version.
        CasSkippedVersion = "cas-skipped-version",
        /// Two check-and-sets on one version were acknowledged.
        CasTwoWinners = "cas-two-winners",
        /// The value of a rejected check-and-set was read.
        RejectedCasRead = "rejected-cas-read",
    }
    InvariantId::SingleLeader.name() => {
        /// Two nodes claimed to lead for too long.
        TwoLeadersClaimed = "two-leaders-claimed",
        /// Two nodes acted as the leader at the same time.
        TwoLeadersActive = "two-leaders-active",
        /// Two nodes acknowledged the same version of a key.
        TwoLeadersSameVersion = "two-leaders-same-version",
    }
    InvariantId::MinoritySilent.name() => {
        /// A node that was cut off from the majority acknowledged a write.
        AcknowledgedWhileCutOff = "acknowledged-while-cut-off",
    }
    InvariantId::NodeAgreement.name() => {
        /// Nodes give different responses after the cluster has settled.
        NodesDisagree = "nodes-disagree",
        /// Nodes agreed, but too late.
        NodesAgreedLate = "nodes-agreed-late",
        /// The leader was behind other nodes.
        LeaderBehind = "leader-behind",
        /// A follower did not apply what the leader had committed.
        RaftIndexBehind = "raft-index-behind",
        /// A node does not list keys that were acknowledged long before.
        KeysNotListed = "keys-not-listed",
    }
    InvariantId::Isolation.name() => {
        /// A tenant was denied its own secret.
        OwnSecretDenied = "own-secret-denied",
        /// A client was allowed to use another tenant's secret.
        ForeignSecretAllowed = "foreign-secret-allowed",
        /// A request for another tenant's secret got 404 or 405 instead of 403.
        ForeignSecretNotDenied = "foreign-secret-not-denied",
    }
    InvariantId::SealedSilent.name() => {
        /// A sealed node acknowledged a request.
        AcknowledgedWhileSealed = "acknowledged-while-sealed",
    }
    InvariantId::SealedUnhealthy.name() => {
        /// A sealed node passed its health check.
        HealthyWhileSealed = "healthy-while-sealed",
    }
    InvariantId::SnapshotEqual.name() => {
        /// A snapshot lacks a write that was acknowledged before it.
        SnapshotLacksWrite = "snapshot-lacks-write",
        /// A snapshot holds a write that was sent after it.
        SnapshotHasLaterWrite = "snapshot-has-later-write",
        /// A snapshot holds a value that was never stored there.
        SnapshotHasWrongValue = "snapshot-has-wrong-value",
    }
    InvariantId::AuditOrNothing.name() => {
        /// A node that could not audit acknowledged a request.
        AcknowledgedWithoutAudit = "acknowledged-without-audit",
    }
    InvariantId::AuditComplete.name() => {
        /// The audit files lack an acknowledged request or its response.
        AuditEntryMissing = "audit-entry-missing",
        /// Two responses have the same request id.
        RequestIdReused = "request-id-reused",
        /// The audit files lack requests that were acknowledged shortly before a power loss.
        AuditLostWithPower = "audit-lost-with-power",
    }
    InvariantId::NoPlaintext.name() => {
        /// A file of a server contains a secret.
        PlaintextFound = "plaintext-found",
    }
    InvariantId::TokenExpiry.name() => {
        /// A token, lease or secret id was rejected before its time.
        RejectedBeforeExpiry = "rejected-before-expiry",
        /// A token, lease or secret id was accepted after its time.
        AcceptedAfterExpiry = "accepted-after-expiry",
        /// A token, lease or secret id was accepted after its revocation.
        AcceptedAfterRevocation = "accepted-after-revocation",
        /// A node that was cut off or down accepted a revoked token or lease before it had caught up.
        AcceptedAfterMissedRevocation = "accepted-after-missed-revocation",
        /// A renewal was granted after the maximum TTL.
        RenewedPastMaxTtl = "renewed-past-max-ttl",
        /// A renewal was rejected before the expiry.
        RenewalRejected = "renewal-rejected",
        /// A token or lease could not be revoked.
        RevocationFailed = "revocation-failed",
        /// More uses were granted than allowed.
        TooManyUses = "too-many-uses",
        /// A use was rejected although some were left.
        TooFewUses = "too-few-uses",
    }
    InvariantId::LeaseExpiry.name() => {
        /// Credentials were issued for a user that the database never had.
        DatabaseUserNeverCreated = "database-user-never-created",
        /// A database user was removed before its lease ended.
        DatabaseUserRemovedEarly = "database-user-removed-early",
        /// A database user was removed early, because the token that had requested it expired.
        DatabaseUserRemovedWithToken = "database-user-removed-with-token",
        /// A database user was removed after a renewal that was granted as its lease ran out.
        DatabaseUserRemovedAfterLateRenewal = "database-user-removed-after-late-renewal",
        /// A database user still existed after its lease ended.
        DatabaseUserOutlivedLease = "database-user-outlived-lease",
        /// A database user has the privileges of another role, or those of an administrator.
        DatabaseUserWrongPrivileges = "database-user-wrong-privileges",
        /// The database has a user that no request can have created.
        DatabaseUserUnexplained = "database-user-unexplained",
        /// A user whose credentials no client received outlived its lease.
        DatabaseUserOrphaned = "database-user-orphaned",
        /// The renewal or revocation of a live lease was rejected.
        LeaseRequestRejected = "lease-request-rejected",
        /// The database rejected credentials before they expired.
        CredentialsRejected = "credentials-rejected",
        /// Credentials were issued for longer than their role allows.
        LeaseTooLong = "lease-too-long",
    }
    InvariantId::TransitDecrypts.name() => {
        /// A node does not know an acknowledged version of the key.
        KeyVersionLost = "key-version-lost",
        /// The leader encrypted with an older version of the key than before, or a standby kept an old one.
        OldKeyVersionUsed = "old-key-version-used",
        /// A ciphertext was decrypted to another plaintext.
        WrongPlaintext = "wrong-plaintext",
        /// An acknowledged ciphertext was not decrypted.
        CiphertextRejected = "ciphertext-rejected",
        /// A violation concerns a version of the key that no acknowledged rotation had brought.
        UnacknowledgedKeyVersion = "unacknowledged-key-version",
    }
    InvariantId::ClientsRecover.name() => {
        /// A client program was never served again after the faults.
        ClientNotRecovered = "client-not-recovered",
        /// A client that should run for the whole scenario ended.
        ClientExited = "client-exited",
        /// While one template failed, an Agent had the certificate of another issued again and again.
        ClientRepeats = "client-repeats",
    }
    InvariantId::AppKeepsCredentials.name() => {
        /// An application let a lease end without a replacement.
        AppLeaseLost = "app-lease-lost",
        /// An application let a token that it needs end without a replacement.
        AppTokenLost = "app-token-lost",
        /// An application let a certificate expire without a replacement.
        AppCertificateLost = "app-certificate-lost",
        /// The server refused every renewal of an application's valid tokens.
        AppRenewalRefused = "app-renewal-refused",
    }
    InvariantId::AppLogsInAgain.name() => {
        /// An application did not replace a token that the server rejects.
        AppLockedOut = "app-locked-out",
    }
    InvariantId::AppRecovers.name() => {
        /// An application ended.
        AppExited = "app-exited",
        /// An application failed its health check although the cluster served.
        AppUnhealthy = "app-unhealthy",
        /// A regular request of an application did not succeed again after a fault.
        AppNotServed = "app-not-served",
        /// A job ended with exit code 0, although the cluster had not served it.
        AppFalseSuccess = "app-false-success",
        /// A job did not end, although the cluster served.
        AppStuck = "app-stuck",
    }
    InvariantId::AppBacksOff.name() => {
        /// An application repeated failed requests without a pause.
        AppRetryStorm = "app-retry-storm",
    }
    InvariantId::AppNoPileUp.name() => {
        /// An application kept getting tokens or leases instead of reusing its earlier ones.
        AppPileUp = "app-pile-up",
    }
    InvariantId::AppStarts.name() => {
        /// An application that was started during a fault did not work afterwards.
        AppNotStarted = "app-not-started",
    }
    InvariantId::AppHidesCredentials.name() => {
        /// An application printed a token or its secret id.
        AppCredentialLogged = "app-credential-logged",
    }
    InvariantId::StormOver.name() => {
        /// Logins of a storm were never served.
        StormLoginsUnserved = "storm-logins-unserved",
        /// Leases of a storm were gone before their time.
        StormLeasesEndedEarly = "storm-leases-ended-early",
        /// Leases of a storm remain after their expiry or revocation.
        StormLeasesRemain = "storm-leases-remain",
        /// Leases that are not part of the storm are gone.
        OtherLeasesEnded = "other-leases-ended",
    }
    InvariantId::PkiValid.name() => {
        /// A serial number was issued twice.
        SerialReused = "serial-reused",
        /// A certificate cannot be read or verified, or does not fit its role or request.
        CertificateInvalid = "certificate-invalid",
        /// A list of revoked certificates is not signed by the authority.
        CrlSignatureInvalid = "crl-signature-invalid",
        /// A list of revoked certificates lacks an acknowledged revocation.
        CrlLacksRevocation = "crl-lacks-revocation",
        /// A certificate is listed as revoked although nobody requested that.
        CrlHasUnrequestedRevocation = "crl-has-unrequested-revocation",
        /// A node's OCSP response for a revoked certificate has another status, or a wrong signature.
        OcspLacksRevocation = "ocsp-lacks-revocation",
    }
    InvariantId::ServedThroughEveryNode.name() => {
        /// A node did not serve one kind of request while the cluster was at rest.
        NodeNotServing = "node-not-serving",
    }
    InvariantId::RetiredRefused.name() => {
        /// A node accepted replaced key shares or a revoked root token.
        RetiredKeyAccepted = "retired-key-accepted",
    }
    InvariantId::RenewalUnnoticed.name() => {
        /// A request failed while its node loaded a new certificate.
        FailedDuringRenewal = "failed-during-renewal",
    }
    InvariantId::ExpiredRefused.name() => {
        /// A new connection to a node with an expired certificate was served.
        ExpiredCertificateAccepted = "expired-certificate-accepted",
        /// Handshakes with a node were refused while its certificate was valid.
        ValidCertificateRefused = "valid-certificate-refused",
        /// A node did not serve one kind of request while another's certificate had expired.
        OtherNodeNotServing = "other-node-not-serving",
    }
    InvariantId::SettingsKept.name() => {
        /// A node had a setting and lost it.
        SettingLost = "setting-lost",
        /// A removed setting is still there.
        SettingNotRemoved = "setting-not-removed",
        /// The node that wrote a setting returns something else.
        SettingNotKept = "setting-not-kept",
        /// A setting did not reach the other nodes.
        SettingNotReplicated = "setting-not-replicated",
        /// A node returns a value that the setting never had.
        SettingNeverWritten = "setting-never-written",
    }
    InvariantId::NoLeak.name() => {
        /// A server's memory grows steadily towards a limit.
        MemoryLeak = "memory-leak",
        /// The number of a server's goroutines grows steadily.
        GoroutineLeak = "goroutine-leak",
        /// The number of a server's open files grows steadily towards its limit.
        OpenFileLeak = "open-file-leak",
        /// The store or Raft's log fills the disk, although the load adds no data.
        DiskLeak = "disk-leak",
        /// The number of leases grows steadily towards a limit, and reaches it before they expire.
        LeaseLeak = "lease-leak",
    }
    InvariantId::ReplicasEqual.name() => {
        /// Nodes have stored different values for an entry, or some lack it.
        ReplicasDiffer = "replicas-differ",
        /// The store of a node is no valid database.
        ReplicaMalformed = "replica-malformed",
        /// A store still has the damage that the fault `corrupt` did.
        ReplicaKeepsDamage = "replica-keeps-damage",
    }
    InvariantId::DamageNoticed.name() => {
        /// A node with a damaged file looks healthy.
        DamageUnnoticed = "damage-unnoticed",
        /// The restore of a damaged snapshot was accepted.
        DamagedSnapshotAccepted = "damaged-snapshot-accepted",
    }
    InvariantId::DamageNotServed.name() => {
        /// A node returned a wrong value for the damaged secret, or denied that it exists.
        WrongDataServed = "wrong-data-served",
        /// A node returned an error for the damaged secret.
        DamagedSecretUnreadable = "damaged-secret-unreadable",
    }
    InvariantId::DamageContained.name() => {
        /// A snapshot with valid checksums has the damage.
        DamageInBackup = "damage-in-backup",
        /// A node that joined got the damage from the leader.
        DamageReplicated = "damage-replicated",
    }
    InvariantId::DamageRepaired.name() => {
        /// A damaged node could not be removed from Raft, or could not join again.
        RepairFailed = "repair-failed",
        /// A node that was wiped and joined again does not have the intact secret.
        DamagedAfterRepair = "damaged-after-repair",
    }
    InvariantId::StaticPassword.name() => {
        /// The server went on handing out a password that the database rejects.
        StaticPasswordRejected = "static-password-rejected",
        /// A password was not rotated, although it was due and nothing was disturbed.
        StaticPasswordNotRotated = "static-password-not-rotated",
    }
    InvariantId::ResponsesGenuine.name() => {
        /// A read returned the value of another secret.
        ForeignValueRead = "foreign-value-read",
        /// A read returned a value that no request had sent.
        UnwrittenValueRead = "unwritten-value-read",
        /// A read returned the value of a rejected write.
        RejectedValueRead = "rejected-value-read",
        /// A read returned a version that is not that of its value, or that no write can have made.
        WrongVersionRead = "wrong-version-read",
        /// A node that had a secret returned it as missing or deleted, although nobody had deleted it.
        SecretMissing = "secret-missing",
        /// A read succeeded, but its response did not contain the secret.
        EmptyResponse = "empty-response",
        /// Two logins with the same role id got tokens of different roles.
        LoginRoleChanged = "login-role-changed",
        /// A request that a load expects to be denied was served.
        DeniedRequestServed = "denied-request-served",
        /// A login or a renewal returned a root token, or other policies than those of its role.
        LoginWrongPolicies = "login-wrong-policies",
        /// A token has no TTL or a longer one than its role, or a renewal has shortened its life.
        LoginWrongTtl = "login-wrong-ttl",
        /// The leader does not know the token of a login, or gives it more rights than the login said.
        LoginWrongToken = "login-wrong-token",
        /// A certificate came with a private key that is not its own.
        CertificateWrongKey = "certificate-wrong-key",
        /// A list, subkeys or metadata had content that does not belong to the requested path.
        ForeignMetadataRead = "foreign-metadata-read",
        /// The leader still returns a version whose deletion or destruction was acknowledged.
        DeletionIgnored = "deletion-ignored",
        /// A standby acknowledged the undeletion of a version, and the leader still says that it is deleted.
        UndeletionIgnored = "undeletion-ignored",
        /// A standby returned a version long after it was deleted or destroyed.
        DeletedVersionRead = "deleted-version-read",
    }
    InvariantId::ErrorsExplained.name() => {
        /// Requests failed, no fault explains it, and the scenario does not declare it.
        UnexplainedErrors = "unexplained-errors",
    }
    InvariantId::ClusterStable.name() => {
        /// A leader was elected, although no fault affected the leader or the majority.
        UnexplainedElection = "unexplained-election",
        /// A node was unreachable or sealed, although no fault affected it.
        UnexplainedNodeDown = "unexplained-node-down",
    }
    InvariantId::NoSlowdown.name() => {
        /// The new version needs twice the CPU time for each request, or three times the latency.
        SlowerVersion = "slower-version",
    }
    ACTIONS_ROW => {
        /// An action got another status than the scenario expects.
        ActionWrongStatus = "action-wrong-status",
        /// An action failed.
        ActionFailed = "action-failed",
    }
    EXPECTATION_ROWS => {
        /// A node did not respond as expected in time.
        ExpectationNotMet = "expectation-not-met",
        /// A node responded as expected, but no longer did at the end of the run.
        ExpectationNoLongerMet = "expectation-no-longer-met",
    }
}

impl ViolationCode {
    /// The codes that can occur in a row: an invariant, `actions`, or the sentence of an expectation.
    pub fn of_row(row: &str) -> impl Iterator<Item = Self> {
        let row = if Assertion::is_sentence(row) { EXPECTATION_ROWS } else { row };
        Self::ALL.iter().copied().filter(move |code| code.row() == row)
    }
}

impl Violation {
    pub fn new(code: ViolationCode, summary: String, evidence: Vec<String>) -> Self {
        Self { summary, code: Some(code.name().into()), evidence, ..Self::default() }
    }

    pub fn standing_for(count: u64) -> Option<Self> {
        let summary = format!("{count} more violations");
        if count > 0 { Some(Self { summary, stands_for: count as usize, ..Self::default() }) } else { None }
    }

    pub fn code(&self) -> Option<&str> {
        self.code.as_deref()
    }
}

impl KnownFinding {
    /// Whether the violation has the code and the text that the finding names. One that names neither
    /// describes nothing.
    pub fn describes(&self, violation: &Violation) -> bool {
        let has_text = |text: &String| violation.summary.contains(text);
        match self.code {
            Some(_) => self.code == violation.code && self.matches.as_ref().is_none_or(has_text),
            None => self.matches.as_ref().is_some_and(has_text),
        }
    }
}

impl FindingBounds {
    /// Whether one violation is within the bounds. One that does not say what they limit is not.
    pub fn contain(&self, details: &ViolationDetails) -> bool {
        let has_only_these_fields =
            !details.fields.is_empty() && details.fields.iter().all(|field| self.fields.contains(field));
        let is_short_enough = |limit: Span| details.duration_ms.is_some_and(|ms| ms <= limit.as_ms());
        (self.fields.is_empty() || has_only_these_fields) && self.lasts_at_most.is_none_or(is_short_enough)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Users' files name these. Add to the list; never change it.
    const RELEASED: &str = "
        server-exited server-not-back server-defect write-missing write-lost version-reused
        wrong-version-returned unwritten-value-stored rejected-write-stored older-write-lost
        not-linearizable writes-reordered stale-read cas-skipped-version cas-two-winners rejected-cas-read
        two-leaders-claimed two-leaders-active two-leaders-same-version acknowledged-while-cut-off
        nodes-disagree nodes-agreed-late leader-behind raft-index-behind keys-not-listed own-secret-denied
        foreign-secret-allowed foreign-secret-not-denied acknowledged-while-sealed snapshot-lacks-write
        snapshot-has-later-write snapshot-has-wrong-value acknowledged-without-audit audit-entry-missing
        request-id-reused audit-lost-with-power plaintext-found rejected-before-expiry accepted-after-expiry
        accepted-after-revocation accepted-after-missed-revocation renewed-past-max-ttl renewal-rejected
        revocation-failed too-many-uses too-few-uses database-user-never-created database-user-removed-early
        database-user-removed-with-token
        database-user-removed-after-late-renewal database-user-outlived-lease database-user-unexplained
        database-user-orphaned lease-request-rejected credentials-rejected key-version-lost
        old-key-version-used wrong-plaintext ciphertext-rejected unacknowledged-key-version
        client-exited client-repeats
        client-not-recovered storm-logins-unserved storm-leases-ended-early storm-leases-remain
        other-leases-ended serial-reused certificate-invalid crl-signature-invalid crl-lacks-revocation
        crl-has-unrequested-revocation node-not-serving retired-key-accepted failed-during-renewal
        expired-certificate-accepted valid-certificate-refused other-node-not-serving setting-lost
        setting-not-removed setting-not-kept setting-not-replicated action-wrong-status action-failed
        expectation-not-met expectation-no-longer-met
        unexplained-errors unexplained-election unexplained-node-down
        replicas-differ replica-malformed replica-keeps-damage damage-unnoticed damaged-snapshot-accepted
        wrong-data-served damaged-secret-unreadable damage-in-backup damage-replicated repair-failed
        damaged-after-repair destroyed-version-stored served-write-lost lease-too-long
        app-lease-lost app-token-lost app-locked-out app-exited app-unhealthy app-not-served app-retry-storm
        app-pile-up app-not-started app-certificate-lost app-renewal-refused app-false-success app-stuck
        app-credential-logged
        static-password-rejected static-password-not-rotated
        foreign-value-read unwritten-value-read rejected-value-read wrong-version-read secret-missing
        empty-response login-role-changed setting-never-written
        denied-request-served login-wrong-policies login-wrong-ttl login-wrong-token certificate-wrong-key
        foreign-metadata-read deletion-ignored deleted-version-read undeletion-ignored
        ocsp-lacks-revocation database-user-wrong-privileges
        healthy-while-sealed memory-leak goroutine-leak open-file-leak disk-leak lease-leak slower-version";

    #[test]
    fn the_codes_are_the_released_ones_and_none_is_used_twice() {
        let mut names: Vec<_> = ViolationCode::ALL.iter().map(|code| code.name()).collect();
        let mut released: Vec<_> = RELEASED.split_whitespace().collect();
        names.sort_unstable();
        released.sort_unstable();
        released.dedup();
        assert_eq!(names, released);
    }

    #[test]
    fn every_row_has_codes_and_every_code_a_row() {
        let rows = InvariantId::ALL
            .map(InvariantId::name)
            .into_iter()
            .chain([ACTIONS_ROW, "a answers 200 on each node within 5s"]);
        let counts: Vec<_> = rows.map(|row| (row, ViolationCode::of_row(row).count())).collect();
        assert!(counts.iter().all(|(_, count)| *count > 0), "{counts:?}");
        assert_eq!(counts.iter().map(|(_, count)| count).sum::<usize>(), ViolationCode::ALL.len());
    }
}
