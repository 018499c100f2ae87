# Known problems of real servers. A violation that matches an entry is reported as known and does not decide the verdict.
# A violation that matches no entry fails the run. Each scenario uses the nearest file of this name, in its own folder or
# above.
#
#   findings:
#     - id: stale-leader                       # its name in reports
#       server: openbao                        # the product
#       versions: ["2.6.2", "2.7.2"]           # the versions it was seen on, and optionally `and earlier`
#       invariant: single-leader               # what it violates: an invariant, `actions`, or the sentence of an expectation
#       code: two-leaders-claimed              # the kind of violation, as reports show it
#       match: "n1 and n2"                     # optional with a code: part of the violation's summary
#       command: vaultquake run scenarios/…    # reproduces it
#       always: true                           # a run without it fails too, because this file is then outdated
#       scenarios: [leader-pause]              # where an `always` finding must occur
#
# An entry can name conditions, so that it does not excuse a violation with another cause:
#
#       during: [isolate, pause]               # one of these faults was active
#       phase: fault                           # the phase of the run
#       node: hit                              # the node: leader, standby, or hit by the fault
#
# It can name bounds, so that it does not excuse a larger problem. The counts here allow for clusters of seven nodes.
#
#       fields: [/issuer]                      # the only fields of a response that may be wrong
#       at_most: 6                             # the number of violations in one run
#       lasts_at_most: 90s                     # how long one of them may last
findings:
  # The file audit device never syncs.
  - id: audit-file-not-synced
    server: openbao
    versions: ["2.7.2"]
    invariant: audit-complete
    code: audit-lost-with-power
    at_most: 7
    command: vaultquake run scenarios/power/total-power-loss.yaml
    always: true
    scenarios: [total-power-loss]
  - id: vault-audit-file-not-synced
    server: vault
    versions: ["2.0.1", and earlier]
    invariant: audit-complete
    code: audit-lost-with-power
    at_most: 7
    command: vaultquake run scenarios/power/total-power-loss.yaml --server vault@2.0.1
    always: true
    scenarios: [total-power-loss]
  # Without a configured issuer, each node uses its own address as the issuer of OIDC tokens. To make the nodes agree, set
  # `issuer` in `identity/oidc/config`.
  - id: issuer-of-each-node
    server: openbao
    versions: ["2.6.1", "2.6.2", "2.7.0", "2.7.1", "2.7.2"]
    invariant: node-agreement
    code: nodes-disagree
    match: "about identity/oidc/"
    fields:
      [/issuer, /jwks_uri, /authorization_endpoint, /token_endpoint, /userinfo_endpoint, /data/issuer, /data/key_info/default/issuer]
    at_most: 4
    command: vaultquake run scenarios/consistency/nodes-agree.yaml
    always: true
    scenarios: [nodes-agree, nodes-agree-after-partition]
  # A login does not check whether the secret id has expired, so it works until the server tidies up. That happens once a
  # minute, counted from the leader's takeover. A run watches for 95 s.
  - id: secret-id-outlives-its-time
    server: openbao
    versions: ["2.6.1", "2.6.2", "2.7.0"]
    invariant: token-expiry
    code: accepted-after-expiry
    match: "-secret-id was alive on n"
    at_most: 1300
    lasts_at_most: 90s
    command: vaultquake run scenarios/expiry/secret-id.yaml --server openbao@2.7.0
    always: true
    scenarios: [secret-id]
  - id: vault-secret-id-outlives-its-time
    server: vault
    versions: ["1.21.0-beta1", "1.21.4", "2.0.1", and earlier]
    invariant: token-expiry
    code: accepted-after-expiry
    match: "-secret-id was alive on n"
    at_most: 1300
    lasts_at_most: 90s
    command: vaultquake run scenarios/expiry/secret-id.yaml --server vault=/path/to/vault
    always: true
    scenarios: [secret-id]
  # A follower answers the revocation with 500 instead of forwarding it.
  - id: lease-not-revoked-through-a-standby
    server: openbao
    versions: ["2.6.1"]
    invariant: token-expiry
    code: revocation-failed
    match: "-lease could"
    node: standby
    at_most: 6
    command: vaultquake run scenarios/expiry/revoked.yaml --server openbao@2.6.1
    always: true
    scenarios: [revoked]
  # A node that is cut off does not learn of a revocation, and accepts the token until it has caught up.
  - id: revoked-token-accepted-where-cut-off
    server: openbao
    versions: ["2.7.2"]
    invariant: token-expiry
    code: accepted-after-missed-revocation
    during: [isolate, cannot-hear, bridge, ring, partition, disconnect]
    node: hit
    at_most: 1000
    lasts_at_most: 3m
    command: vaultquake run scenarios/expiry/every-end-under-partition.yaml
    always: false
  # A node that starts again serves reads before it has caught up, and so accepts a token that was revoked meanwhile.
  - id: revoked-token-accepted-after-restart
    server: openbao
    versions: ["2.7.2"]
    invariant: token-expiry
    code: accepted-after-missed-revocation
    during: [kill]
    node: hit
    at_most: 100
    lasts_at_most: 3m
    command: vaultquake run scenarios/expiry/every-end-under-leader-kill.yaml
    always: false
  # If a leader is cut off while it rotates the key, the rotation fails (500), but the leader keeps the new version in
  # memory and encrypts with it until it steps down. The other nodes never get that version, and the next rotation gives
  # its number to another key. No node can decrypt the data that was encrypted with it.
  - id: key-version-in-memory-only
    server: openbao
    versions: ["2.6.1", "2.7.2"]
    invariant: transit-decrypts
    code: unacknowledged-key-version
    during: [isolate, cannot-hear, cannot-speak, bridge, ring, partition, disconnect]
    node: hit
    at_most: 2000
    command: vaultquake run scenarios/transit/transit-partition.yaml
    always: true
    scenarios: [transit-partition]
  # If a lease expires during its renewal, the server grants the renewal with its full time, but ends the lease anyway. The
  # job that ends the lease was queued at the expiry, and does not check whether the lease was renewed since.
  - id: renewed-as-it-ran-out
    server: openbao
    versions: ["2.7.2"]
    invariant: lease-expiry
    code: database-user-removed-after-late-renewal
    at_most: 10
    command: vaultquake run scenarios/leases/lease-partition.yaml --backend docker
    always: false
  - id: vault-renewed-as-it-ran-out
    server: vault
    versions: ["2.0.1", and earlier]
    invariant: lease-expiry
    code: database-user-removed-after-late-renewal
    at_most: 10
    command: vaultquake run scenarios/leases/lease-partition.yaml --server vault=/path/to/vault
    always: false
  # The server creates a database user before it stores the lease, and nothing removes a user without one.
  - id: user-without-a-lease
    server: openbao
    versions: ["2.7.2"]
    invariant: lease-expiry
    code: database-user-orphaned
    match: "the leader was killed as it issued them"
    at_most: 10
    command: vaultquake run scenarios/systems/voicecore-leader-kill.yaml
    always: false
  - id: vault-user-without-a-lease
    server: vault
    versions: ["2.0.1", and earlier]
    invariant: lease-expiry
    code: database-user-orphaned
    match: "the leader was killed as it issued them"
    at_most: 10
    command: vaultquake run scenarios/systems/voicecore-leader-kill.yaml --server vault=/path/to/vault
    always: false
  # A new leader revokes overdue leases side by side, and repeats a refused revocation only after 10 to 30 s.
  - id: revocations-conflict
    server: openbao
    versions: ["2.7.2"]
    invariant: lease-expiry
    code: database-user-outlived-lease
    match: "its revocation conflicted in PostgreSQL"
    at_most: 30
    command: vaultquake run scenarios/power/power-loss-in-turn.yaml
    always: false
  # Followers read these three settings only when they start.
  - id: setting-cors-ignored
    server: openbao
    versions: ["2.6.1", "2.6.2", "2.7.1", "2.7.2"]
    invariant: settings-kept
    code: setting-not-replicated
    match: "sys/config/cors did not reach n"
    node: standby
    at_most: 7
    command: vaultquake run scenarios/changes/every-setting.yaml
    always: true
    scenarios: [every-setting]
  - id: setting-audited-headers-ignored
    server: openbao
    versions: ["2.6.1", "2.6.2", "2.7.1", "2.7.2"]
    invariant: settings-kept
    code: setting-not-replicated
    match: "sys/config/auditing/request-headers/X-Settings did not reach n"
    node: standby
    at_most: 7
    command: vaultquake run scenarios/changes/every-setting.yaml
    always: true
    scenarios: [every-setting]
  - id: setting-key-rotation-ignored
    server: openbao
    versions: ["2.6.1", "2.6.2", "2.7.1", "2.7.2"]
    invariant: settings-kept
    code: setting-not-replicated
    match: "sys/rotate/config did not reach n"
    node: standby
    at_most: 7
    command: vaultquake run scenarios/changes/every-setting.yaml
    always: true
    scenarios: [every-setting]
  # Followers do not learn of a changed description of a secrets engine or an auth method.
  - id: setting-description-ignored
    server: openbao
    versions: ["2.6.1", "2.6.2"]
    invariant: settings-kept
    code: setting-not-replicated
    match: "/tuned-settings did not reach n"
    node: standby
    at_most: 14
    command: vaultquake run scenarios/changes/every-setting.yaml --server openbao@2.6.2
    always: true
    scenarios: [every-setting]
  # Followers learn of changes from the log, but a restored snapshot brings no entries. They keep the policies and keys from
  # before the restore until they restart.
  - id: old-policies-after-restore
    server: openbao
    versions: ["2.6.1", "2.6.2", "2.7.1", "2.7.2"]
    invariant: shared/a answers 403 for a tenant on each node within 10s
    code: expectation-not-met
    match: "of asking: 200"
    node: standby
    at_most: 6
    command: vaultquake run scenarios/changes/snapshot-restored.yaml
    always: true
    scenarios: [snapshot-restored]
  - id: old-keys-after-restore
    server: openbao
    versions: ["2.6.1", "2.6.2", "2.7.1", "2.7.2"]
    invariant: crypto/keys/card answers 200 on each node within 10s, with data.latest_version = 1
    match: "data.latest_version is 2"
    node: standby
    at_most: 6
    command: vaultquake run scenarios/changes/snapshot-restored.yaml
    always: true
    scenarios: [snapshot-restored]
  # The same, because a follower that missed more than the leader keeps of its log gets a snapshot.
  - id: old-policies-after-absence
    server: openbao
    versions: ["2.6.1", "2.6.2", "2.7.1", "2.7.2"]
    invariant: shared/a answers 403 for a tenant on each node within 5s
    code: expectation-not-met
    match: "of asking: 200"
    node: standby
    at_most: 1
    command: vaultquake run scenarios/changes/follower-away.yaml
    always: true
    scenarios: [follower-away]
  # Each node counts wrong passwords in its own memory, and an unlock reaches only the leader.
  - id: wrong-passwords-counted-per-node
    server: openbao
    versions: ["2.6.1", "2.6.2", "2.7.1", "2.7.2"]
    invariant: actions
    code: action-wrong-status
    match: "(write auth/people/login/ann) got 200 instead of 403"
    node: leader
    at_most: 1
    command: vaultquake run scenarios/changes/user-locked-out.yaml
    always: true
    scenarios: [user-locked-out]
  - id: unlock-ignored-by-followers
    server: openbao
    versions: ["2.6.1", "2.6.2", "2.7.1", "2.7.2"]
    invariant: actions
    code: action-wrong-status
    match: "(write auth/people/login/ann) got 403 instead of 200"
    node: standby
    at_most: 1
    command: vaultquake run scenarios/changes/user-locked-out.yaml
    always: true
    scenarios: [user-locked-out]
  # Neither vault.db nor raft.db has checksums for its entries, and nodes never compare them.
  - id: flipped-bit-unnoticed
    server: openbao
    versions: ["2.7.2"]
    invariant: damage-noticed
    code: damage-unnoticed
    match: "a flipped bit in"
    at_most: 10
    command: vaultquake run scenarios/damage/flipped-bit.yaml
    always: true
    scenarios: [flipped-bit, flipped-bit-in-log, flipped-bit-kept]
  - id: vault-flipped-bit-unnoticed
    server: vault
    versions: ["2.0.1", and earlier]
    invariant: damage-noticed
    code: damage-unnoticed
    match: "a flipped bit in"
    at_most: 10
    command: vaultquake run scenarios/damage/flipped-bit.yaml --server vault=/path/to/vault
    always: true
    scenarios: [flipped-bit, flipped-bit-in-log, flipped-bit-kept]
  - id: flipped-bit-kept
    server: openbao
    versions: ["2.7.2"]
    invariant: replicas-equal
    code: replica-keeps-damage
    match: "it has the bit that"
    at_most: 1
    command: vaultquake run scenarios/damage/flipped-bit-kept.yaml
    always: true
    scenarios: [flipped-bit-kept]
  - id: vault-flipped-bit-kept
    server: vault
    versions: ["2.0.1", and earlier]
    invariant: replicas-equal
    code: replica-keeps-damage
    match: "it has the bit that"
    at_most: 1
    command: vaultquake run scenarios/damage/flipped-bit-kept.yaml --server vault=/path/to/vault
    always: true
    scenarios: [flipped-bit-kept]
  - id: flipped-bit-unreadable
    server: openbao
    versions: ["2.7.2"]
    invariant: damage-not-served
    code: damaged-secret-unreadable
    match: "a flipped bit in vault.db"
    at_most: 2
    command: vaultquake run scenarios/damage/flipped-bit.yaml
    always: true
    scenarios: [flipped-bit]
  - id: vault-flipped-bit-unreadable
    server: vault
    versions: ["2.0.1", and earlier]
    invariant: damage-not-served
    code: damaged-secret-unreadable
    match: "a flipped bit in vault.db"
    at_most: 2
    command: vaultquake run scenarios/damage/flipped-bit.yaml --server vault=/path/to/vault
    always: true
    scenarios: [flipped-bit]
  - id: flipped-bit-in-backup
    server: openbao
    versions: ["2.7.2"]
    invariant: damage-contained
    code: damage-in-backup
    match: "a flipped bit in vault.db"
    at_most: 1
    command: vaultquake run scenarios/damage/flipped-bit.yaml
    always: true
    scenarios: [flipped-bit]
  - id: vault-flipped-bit-in-backup
    server: vault
    versions: ["2.0.1", and earlier]
    invariant: damage-contained
    code: damage-in-backup
    match: "a flipped bit in vault.db"
    at_most: 1
    command: vaultquake run scenarios/damage/flipped-bit.yaml --server vault=/path/to/vault
    always: true
    scenarios: [flipped-bit]
  - id: flipped-bit-replicated
    server: openbao
    versions: ["2.7.2"]
    invariant: damage-contained
    code: damage-replicated
    match: "a flipped bit in"
    at_most: 1
    command: vaultquake run scenarios/damage/flipped-bit.yaml
    always: true
    scenarios: [flipped-bit, flipped-bit-in-log]
  - id: vault-flipped-bit-replicated
    server: vault
    versions: ["2.0.1", and earlier]
    invariant: damage-contained
    code: damage-replicated
    match: "a flipped bit in"
    at_most: 1
    command: vaultquake run scenarios/damage/flipped-bit.yaml --server vault=/path/to/vault
    always: true
    scenarios: [flipped-bit, flipped-bit-in-log]
  # Each node keeps its own list of used codes.
  - id: one-time-code-accepted-twice
    server: openbao
    versions: ["2.6.1", "2.6.2", "2.7.1", "2.7.2"]
    invariant: actions
    code: action-wrong-status
    match: "totp/code/ann) got 200 instead of 400"
    node: standby
    at_most: 1
    command: vaultquake run scenarios/changes/one-time-code.yaml
    always: true
    scenarios: [one-time-code]
  # Followers do not notice that a mount was moved, until they restart.
  - id: new-path-unknown-to-followers
    server: openbao
    versions: ["2.6.1", "2.6.2", "2.7.1", "2.7.2"]
    invariant: new/a answers 200 on each node within 5s, with data.ttl > 0
    code: expectation-not-met
    match: "of asking: 404"
    node: standby
    at_most: 6
    command: vaultquake run scenarios/changes/mount-moved.yaml
    always: true
    scenarios: [mount-moved]
  - id: old-path-served-by-followers
    server: openbao
    versions: ["2.6.1", "2.6.2", "2.7.1", "2.7.2"]
    invariant: old/a answers 404 on each node within 5s
    code: expectation-not-met
    match: "of asking: 200"
    node: standby
    at_most: 6
    command: vaultquake run scenarios/changes/mount-moved.yaml
    always: true
    scenarios: [mount-moved]
  # By design, a lease ends with the token that requested it. But the response names the lease's full duration.
  - id: lease-ends-with-token
    server: openbao
    versions: ["2.7.2"]
    invariant: lease-expiry
    code: database-user-removed-with-token
    at_most: 200
    command: vaultquake run scenarios/leases/token-ends-lease.yaml
    always: true
    scenarios: [token-ends-lease]
  - id: vault-lease-ends-with-token
    server: vault
    versions: ["2.0.1", and earlier]
    invariant: lease-expiry
    code: database-user-removed-with-token
    at_most: 200
    command: vaultquake run scenarios/leases/token-ends-lease.yaml --server vault@2.0.1
    always: true
    scenarios: [token-ends-lease]
  # After an append to a follower has failed, the leader can send it only heartbeats (hashicorp/raft#612). The run is then
  # inconclusive, because its fault was not healed.
  - id: follower-never-catches-up
    server: openbao
    versions: ["2.7.2"]
    invariant: server-sound
    code: server-not-back
    match: "last status: it has applied"
    during: [fail-disk, fill-data]
    node: hit
    at_most: 1
    command: vaultquake run scenarios/disk/disk-errors.yaml --backend docker --repeat 20
    always: false
  - id: vault-follower-never-catches-up
    server: vault
    versions: ["1.21.4"]
    invariant: server-sound
    code: server-not-back
    match: "last status: it has applied"
    during: [fail-disk, fill-data]
    node: hit
    at_most: 1
    command: vaultquake run scenarios/disk/follower-full.yaml --backend docker --server vault@1.21.4 --repeat 20
    always: false
