# AI Workflow platform, "Secrets Management". Settings that the document does not mention have the server's default
# (performance_multiplier 5, for example). Where the test differs from the document, an entry under `deviations` gives
# both values and the reason; reports print them.
kind: blueprint
name: workflow
summary: Three nodes that keep secrets, encrypt data and issue certificates for the services of a workflow platform.
source: "Workflow platform: Secrets Management"

# "replicas: 3  # High availability".
nodes: 3

# "-key-shares=5 -key-threshold=3".
seal: { kind: shamir, shares: 5, threshold: 3 }

# tls_min_version = "tls13".
tls: { enabled: true, min_version: tls13 }

# "vault audit enable file file_path=/vault/audit/audit.log".
audit:
  - { kind: file, name: audit }

# The document's clients are services, each with its own policy. It names four services; eight test more of them
# beside each other.
tenants: 8

mounts:
  # "vault secrets enable -path=secret kv-v2".
  - { path: secret, engine: kv, version: 2 }
  # "vault write -f transit/keys/workflow-data", configured as the document does.
  - { path: transit, engine: transit, key: workflow-data }
  # "vault secrets tune -max-lease-ttl=87600h pki", an internal root CA, and the role for service certificates.
  - path: pki
    engine: pki
    ca: { common_name: AI Workflow Platform Root CA, ttl: 87600h }
    role: { name: workflow-service, domain: workflow-service.production.svc.cluster.local, ttl: 24h, max_ttl: 720h }

  # "vault write database/config/workflow-db" and "database/roles/workflow-readonly", "-readwrite".
  - path: database
    engine: database
    connection: workflow-db
    default_ttl: 1h
    max_ttl: 24h
    roles:
      - { name: workflow-readonly, grants: SELECT ON ALL TABLES IN SCHEMA public }
      - { name: workflow-readwrite, grants: "SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA public" }

# workflow-service-policy.hcl, with the secrets of one service instead of those of two providers.
policies:
  - name: workflow-service-{tenant_id}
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
      path "transit/encrypt/workflow-data" {
        capabilities = ["update"]
      }
      path "transit/decrypt/workflow-data" {
        capabilities = ["update"]
      }
      path "transit/rewrap/workflow-data" {
        capabilities = ["update"]
      }
      path "transit/keys/workflow-data/rotate" {
        capabilities = ["update"]
      }
      path "pki/issue/workflow-service" {
        capabilities = ["create", "update"]
      }
      path "pki/revoke" {
        capabilities = ["update"]
      }
      path "database/creds/workflow-readonly" {
        capabilities = ["read"]
      }
      path "database/creds/workflow-readwrite" {
        capabilities = ["read"]
      }
      path "sys/leases/renew" {
        capabilities = ["update"]
      }
      path "sys/leases/revoke" {
        capabilities = ["update"]
      }
      path "secret/data/*" {
        capabilities = ["deny"]
      }

# "token_ttl=1h token_max_ttl=4h".
approle:
  mount: approle
  role: workflow-service-{tenant_id}
  policies: ["workflow-service-{tenant_id}"]
  token_ttl: 1h
  token_max_ttl: 4h

objectives:
  - { id: token.ttl, target: "= 1 h", words: "Service Tokens: 1 hour; token_ttl=1h, can be renewed" }
  - { id: tls.min, target: ">= 1.3", words: "tls_min_version = \"tls13\"" }
  - { id: db.ttl, target: "= 1 h", words: "default_ttl=\"1h\", max_ttl=\"24h\"; automatic cleanup on expiration" }
  - { id: pki.ttl, target: "= 24 h", words: "ttl=\"24h\", max_ttl=\"720h\"; renew every 6 hours (24h cert)" }
  - { id: rotation, target: "<= 2160 h", words: "Encryption Keys: 90 days; old data can still be decrypted" }
  - { id: audit.coverage, target: ">= 100 %", words: "Complete audit trail: every access logged" }
  - { id: audit.secrecy, target: "= 0", words: "Secret values are HMAC-SHA256 hashed in audit logs, not plaintext" }
  # Promised as well; reports say which of these a run measured.
  - { id: unseal.keys, target: "= 3", words: "5 unseal key shares generated; need 3 shares to unseal" }
  - { id: unseal.auto, target: "= 0", words: "Auto-Unseal with AWS KMS: no manual unsealing required" }
  # The document gives no interval. It keeps backups for 30 days, so there must be one at least that often.
  - { id: backup.interval, target: "<= 720 h", words: "Auto-Backup Script; keep only last 30 days locally" }
  - { id: resources, target: "= 0", words: "requests 256Mi and 250m, limits 512Mi and 500m a node" }
  - { id: alerts, target: ">= 100 %", words: "VaultDown 1m, VaultSealed 1m, VaultHighLeaseCount 10m, VaultAuditLogErrors 5m" }
  - { id: metrics, target: ">= 100 %", words: "vault_core_unsealed, vault_core_active, vault_runtime_alloc_bytes, vault_runtime_sys_bytes, vault_expire_num_leases, vault_audit_log_request_duration_seconds" }

# "### Alerts", word for word. Metrics need a token, because the document does not open them.
alerts:
  - { name: VaultDown, expr: 'up{job="vault"} == 0', for: 1m }
  - { name: VaultSealed, expr: vault_core_unsealed == 0, for: 1m }
  - { name: VaultHighLeaseCount, expr: vault_expire_num_leases > 10000, for: 10m }
  - name: VaultAuditLogErrors
    expr: 'rate(vault_audit_log_request_errors[5m]) > 0'
    working: 'rate(vault_audit_log_request_failure[5m]) > 0'
    why: no server has a metric vault_audit_log_request_errors; it counts them in vault_audit_log_request_failure
    for: 5m

# The document gives no number. A cluster that is updated must expect to lose one node a month. The report shows this
# assumption with the projected month.
assumed_failures_per_month: 1

deviations:
  - documented: 'storage "postgresql" with ha_enabled'
    tested: >-
      one PostgreSQL without TLS in `storage/postgresql-*` and with `--storage postgresql`; Raft in all other scenarios
    why: The documented backup command (`vault operator raft snapshot save`) works only with Raft storage.
  - documented: 'seal "awskms" in production'
    tested: Shamir's seal, 5 shares, 3 of them unseal
    why: >-
      It needs an account at AWS, and since OpenBao 2.7 an external plugin. A restarted node is therefore unsealed
      by Vaultquake, and the time this takes is part of the measured recovery.
  - documented: Kubernetes auth for services, AppRole for what runs elsewhere
    tested: AppRole for all of them
    why: The nodes run without Kubernetes; both give tokens with the same policies and TTLs.
  - documented: 'role `workflow-service` with allow_subdomains=false and nothing else'
    tested: the same with allow_bare_domains=true
    why: >-
      As documented, the role does not allow the name for which the document requests a certificate ("common name … not
      allowed by this role").
  - documented: policy for two secrets by name, such as `secret/data/openai`, and encrypting, decrypting, issuing
    tested: >-
      `secret/data/tenants/{tenant_id}/*` with `metadata`, `undelete` and `destroy`; `transit/rewrap`,
      `transit/keys/workflow-data/rotate` and `pki/revoke` as well
    why: >-
      Each service gets secrets of its own. The document's client rotates the key and rewraps with the service's token,
      which its policy does not allow. No documented policy allows certificates to be revoked.
  - documented: '`pki/config/urls` with addresses of vault.example.com'
    tested: without addresses in certificates
    why: These addresses do not exist. The certificate revocation list is read from each node at its own address.
  - documented: keys rotated every 90 days, certificates renewed every 6 hours
    tested: rotated every few seconds, a certificate every second
    why: No run takes that long. The promises about old data and certificates must hold at any rotation rate.
  - documented: '`sslmode=require` to the database, whose tables the database users may read and write'
    tested: PostgreSQL on this machine without TLS and without tables, started where a scenario asks for credentials
    why: The test checks when database users are created and removed. Neither TLS nor tables affect this.
  - documented: user names as the server generates them
    tested: user names that also contain an id of the run
    why: The id distinguishes this run's database users from others.
  - documented: leases revoked by the service's own token, for which its policy has no path
    tested: the same with `sys/leases/revoke`
    why: The document's client revokes credentials that it no longer needs, which its policy does not allow.
  - documented: audit devices enabled by `vault audit enable`, file and syslog
    tested: one file device, declared in the configuration of each node
    why: OpenBao does not allow audit devices to be enabled through the API; syslog is meant for production.
  - documented: >-
      auto-unseal, snapshots to S3, limits of 512 Mi and 500m a node
    tested: not tested with this blueprint
    why: They need a KMS next to the cluster, or measure something else.
  - documented: alerts, without an interval between two scrapes
    tested: a scrape and an evaluation every second, by the scenarios in `alerts/`
    why: The default of Prometheus is one minute, which would delay every alert by up to two minutes.
