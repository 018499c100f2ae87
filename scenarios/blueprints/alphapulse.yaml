# AlphaPulse, story 3.1: "Deploy Vault HA Cluster". Settings that the document does not mention have the server's
# default (performance_multiplier 5, for example). Where the test differs from the document, an entry under
# `deviations` gives both values and the reason; reports print them.
kind: blueprint
name: alphapulse
summary: Three nodes with Raft storage that keep the exchange API keys of a trading platform's tenants.
source: "AlphaPulse: Deploy Vault HA Cluster"

# FR-1: "3 Vault nodes in Raft cluster".
nodes: 3

# FR-2: "manual unseal (5 key shards)"; 3 of 5 is the server's own default threshold.
seal: { kind: shamir, shares: 5, threshold: 3 }

# NFR-2: "TLS 1.3 for all communication".
tls: { enabled: true, min_version: tls13 }

# "vault audit enable file file_path=/vault/logs/audit.log".
audit:
  - { kind: file, name: audit }

# FR-5 gives no number. Eight tenants are enough to test every path, policy and role beside those of others.
tenants: 8

# "Enable KV v2 secrets engine", at `secret/` as in the document's paths.
mounts:
  - { path: secret, engine: kv, version: 2 }

# FR-5: "Path-based access control per tenant".
policies:
  - name: tenant-{tenant_id}
    rules: |
      path "secret/data/tenants/{tenant_id}/*" {
        capabilities = ["create", "read", "update", "delete"]
      }
      path "secret/undelete/tenants/{tenant_id}/*" {
        capabilities = ["update"]
      }
      path "secret/destroy/tenants/{tenant_id}/*" {
        capabilities = ["update"]
      }
      path "secret/metadata/tenants/{tenant_id}/*" {
        capabilities = ["read", "list", "delete"]
      }

# FR-5: "Application authenticates via AppRole", "Token TTL: 1 hour (renewable)". AppRole tokens are renewable unless
# a role says otherwise. The document's audit example shows `tenant_id` in the token's metadata. With AppRole this
# comes from the secret id with which the token was created.
approle:
  mount: approle
  role: tenant-{tenant_id}
  policies: ["tenant-{tenant_id}"]
  token_ttl: 1h

objectives:
  - { id: read.p50, target: "< 2 ms", words: "P50 latency: <2ms (secret read)" }
  - { id: read.p99, target: "< 5 ms", words: "P99 latency: <5ms (secret read)" }
  - { id: write.p99, target: "< 50 ms", words: "P99 latency <50ms for secret write (consensus overhead)" }
  - { id: throughput.node, target: ">= 1000 /s", words: "Throughput: 1000+ requests/second per node" }
  - { id: availability, target: ">= 99.99 %", words: "Availability: 99.99% (4 nines)" }
  - { id: failover.rto, target: "= 0 s", words: "RTO: 0 seconds (HA cluster maintains availability)" }
  - { id: failover.mttr, target: "< 60 s", words: "MTTR (mean time to recovery): <1 minute (automatic failover)" }
  - { id: failover.rpo, target: "= 0", words: "RPO: 0 seconds (synchronous replication via Raft)" }
  - { id: cluster.init, target: "< 5 min", words: "Cluster initialization time: <5 minutes" }
  - { id: node.join, target: "< 30 s", words: "Node join time: <30 seconds" }
  - { id: health.latency, target: "< 100 ms", words: "Health check response time: <100ms; 200 OK on all nodes; every 30 seconds" }
  - { id: token.ttl, target: "= 1 h", words: "Token TTL: 1 hour (renewable)" }
  - { id: tls.min, target: ">= 1.3", words: "TLS 1.3 enforced (production)" }
  - { id: audit.coverage, target: ">= 100 %", words: "100% of secret access logged in audit trail" }
  - { id: audit.secrecy, target: "= 0", words: "0 secrets stored in plaintext" }
  - { id: audit.fields, target: ">= 100 %", words: "timestamp, operation, path, tenant_id, IP address in each entry" }
  # Promised as well; reports say which of these a run measured.
  - { id: quorum, target: ">= 2", words: "Quorum consensus (2/3 nodes must agree)" }
  - { id: audit.retention, target: ">= 2160 h", words: "Log retention: 90 days minimum (compliance requirement)" }
  - { id: backup.interval, target: "<= 24 h", words: "Automatic snapshot backups every 24 hours" }
  - { id: backup.encrypted, target: "= 0", words: "Backup encryption with KMS" }
  - { id: unseal.auto, target: "= 0", words: "Auto-unseal via cloud KMS eliminates manual unseal on restart; graceful degradation if KMS unavailable" }
  - { id: upgrade.rolling, target: "= 0 s", words: "Rolling upgrade (one node at a time): follower, follower, leader; zero downtime during single node failure" }
  - { id: alerts, target: ">= 100 %", words: "Alerting on seal status, leader election, high latency" }
  - { id: metrics, target: ">= 100 %", words: "Prometheus metrics: vault_core_unsealed, vault_raft_leader, vault_secret_kv_count" }

# "Alerting on seal status, leader election, high latency": the document gives no expressions and no times.
alerts:
  - name: SealStatus
    working: 'up{job="vault"} == 1 unless on (instance) vault_core_unsealed == 1'
    why: the document names `vault_core_unsealed` among its metrics; a sealed Vault soon stops reporting it
    for: 1m
  - name: LeaderElection
    working: max(max_over_time(vault_raft_storage_stats_term[1m])) > min(min_over_time(vault_raft_storage_stats_term[1m]))
    why: no server has the document's `vault_raft_leader`; each election begins a new term of Raft
    for: 0s
  - name: HighLatency
    working: max by (instance) (vault_core_handle_request{quantile="0.99"}) > 50
    why: the document promises a P99 latency below 50 ms for writes; the metric is in milliseconds
    for: 1m

# The document gives no number. Its three small instances must expect to lose one node a month, including restarts for
# updates. The report shows this assumption with the projected month.
assumed_failures_per_month: 1

deviations:
  - documented: 'seal "awskms" in production'
    tested: Shamir's seal, 5 shares, 3 of them unseal
    why: >-
      It needs an account at AWS, and since OpenBao 2.7 an external plugin. A restarted node is therefore unsealed
      by Vaultquake, and the time this takes is part of the measured recovery.
  - documented: 'seal "file" for local development'
    tested: Shamir's seal, 5 shares, 3 of them unseal
    why: No server has a seal of this name; a configuration with it does not start.
  - documented: '"tls_disable = 1" and http:// addresses in the Docker Compose setup'
    tested: TLS 1.3 only, with a certificate authority made for the run
    why: NFR-2 asks for TLS 1.3 for all communication; the stricter of the two is tested.
  - documented: mTLS between application and Vault (NFR-2)
    tested: the clients present no certificate
    why: Applications authenticate with AppRole (FR-5); the document configures no client certificates.
  - documented: "policy template `secret/tenants/{tenant_id}/*`"
    tested: "`secret/data/tenants/{tenant_id}/*`, and the same with `metadata`, `undelete` and `destroy`"
    why: >-
      KV v2 paths have `data`, `metadata`, `undelete` or `destroy` after the mount, so the documented path would grant no
      access.
  - documented: audit devices enabled by `vault audit enable`, file and syslog
    tested: one file device, declared in the configuration of each node
    why: OpenBao does not allow audit devices to be enabled through the API; syslog is meant for production.
  - documented: availability 99.99 % over a month
    tested: one run, with the outage projected to a month at the assumed number of failures
    why: No run takes a month; the report gives the share of the monthly error budget that the run used.
  - documented: audit logs kept for 90 days, rotated every 7
    tested: rotated every two seconds, without an entry lost (`audit-rotated`)
    why: No run takes that long. The server does not control how long rotated files are kept.
  - documented: auto-unseal when a node restarts, rolling upgrades, alerts (FR-2, FR-4, NFR-4)
    tested: by separate scenarios, in `seals/`, `upgrade/` and `alerts/`
    why: They need a KMS, two versions or a Prometheus next to the cluster.
  - documented: backups every 24 hours, encrypted with the KMS (FR-3)
    tested: snapshots taken under load and restored, in `backup/` and `recovery/`
    why: The server does not control how often backups are taken or how they are stored.
