# Consciousness platform, "Task 2.1: HashiCorp Vault deployment", the production environment. Settings that the
# document does not mention have the server's default (performance_multiplier 5, TLS 1.2 or newer, leases and tokens
# of 768 hours). Where the test differs from the document, an entry under `deviations` gives both values and the
# reason.
kind: blueprint
name: consciousness
summary: Three nodes that give an application its secrets, database credentials and internal certificates.
source: "Consciousness Engine: HashiCorp Vault Deployment"

# "replicas: 3", "Integrated Storage - Raft consensus algorithm".
nodes: 3

# "auto_unseal: true  # Cloud KMS"; see the deviations. Shares and threshold are the server's default.
seal: { kind: shamir, shares: 5, threshold: 3 }

# "TLS encryption avec certificats", without a version.
tls: { enabled: true, min_version: tls12 }

# "audit_logging: enabled"; the document does not name the device.
audit:
  - { kind: file, name: audit }

# One application: the consciousness engine.
tenants: 1

mounts:
  # "kv-v2: /consciousness". The policy allows the engine only to read. Its secrets are written with "Token Auth -
  # Direct token access (admin only)".
  - { path: consciousness, engine: kv, version: 2, folders: [consciousness-engine], writer: operator }
  # "Database - Dynamic credentials"; the policy names the role. The document gives no connection, statements or TTLs,
  # so credentials may only log in, and are valid for as long as the server allows.
  - path: database
    engine: database
    connection: consciousness
    default_ttl: 768h
    max_ttl: 768h
    roles:
      - { name: consciousness-engine }
  # "pki-internal: certificates", "Internal CA pour services internes"; the policy names the role. The document gives
  # no domain names or times.
  - path: pki-internal
    engine: pki
    ca: { common_name: Consciousness Internal CA, ttl: 87600h }
    role: { name: consciousness-services, domain: consciousness-engine.consciousness.internal, ttl: 768h, max_ttl: 768h }
  # "pki-external: public certificates": the document only names it, without a CA.
  - { path: pki-external, engine: pki, empty: true }
  # "Transit - Encryption as a service (préparé)".
  - { path: transit, engine: transit, empty: true }

# "Consciousness Engine Policy", word for word.
policies:
  - name: consciousness-engine
    rules: |
      # Consciousness Engine Policy
      path "consciousness/data/consciousness-engine/*" {
        capabilities = ["read"]
      }

      path "database/creds/consciousness-engine" {
        capabilities = ["read"]
      }

      path "pki-internal/issue/consciousness-services" {
        capabilities = ["create", "update"]
      }

# "AppRole Auth - Application-based authentication", without TTLs.
approle:
  mount: approle
  role: consciousness-engine
  policies: [consciousness-engine]
  token_ttl: 768h

objectives:
  - { id: read.p99, target: "< 10 ms", words: "Request Latency - <10ms pour read operations" }
  - { id: throughput.cluster, target: ">= 1000 /s", words: "Throughput - 1000+ requests/second" }
  - { id: availability, target: ">= 99.9 %", words: "Availability - 99.9% uptime SLA" }
  - { id: auth.success, target: "> 99.5 %", words: "Authentication Success Rate - >99.5%" }
  - { id: audit.coverage, target: ">= 100 %", words: "Audit Compliance - 100% des accès loggés" }
  # Promised as well; reports say which of these a run measured. Renewals are tested with TTLs of a few seconds
  # (`expire: renewed-token`), and `token-expiry` shows whether a renewed token was ever refused.
  - { id: token.renewal, target: "= 0", words: "Token Renewal Rate - Automatique avant expiration" }
  - { id: backup.interval, target: "<= 24 h", words: "backup_schedule: \"0 2 * * *\" # Daily backups" }
  - { id: unseal.auto, target: "= 0", words: "Automatic Recovery - Restart sans intervention manuelle" }

# The document gives no number. The report shows this assumption with the projected month.
assumed_failures_per_month: 1

deviations:
  - documented: auto-unseal by the KMS of AWS, Azure or GCP
    tested: Shamir's seal, 5 shares, 3 of them unseal
    why: >-
      It needs an account there, and since OpenBao 2.7 an external plugin. A restarted node is therefore unsealed
      by Vaultquake, and the time this takes is part of the measured recovery.
  - documented: storage "Consul/Raft"
    tested: one Consul server in `storage/consul-*` and with `--storage consul`; Raft in all other scenarios
    why: The document allows both. Only HashiCorp Vault has Consul storage.
  - documented: Kubernetes auth for services, AppRole for applications, tokens for administrators
    tested: AppRole for the application, a token for the administrator
    why: The nodes run without Kubernetes; both give tokens with the same policies and TTLs.
  - documented: five secrets of the consciousness engine, by name
    tested: '`consciousness/data/consciousness-engine/vq-N`, many secrets'
    why: A mount keeps ten versions of a secret; with many, every acknowledged write can be read back.
  - documented: load balancer and ingress in front of the nodes
    tested: the route `healthy`, which picks as their readiness probes would
    why: The run measures the cluster, not what is in front of it.
  - documented: "\"Request Latency - <10ms\", without a percentile"
    tested: the 99th percentile
    why: A median would pass even if 2 % of the reads took a second.
  - documented: '"sessions" and "rotation programmée" of API keys'
    tested: not tested with this blueprint
    why: The document specifies neither their paths nor the rotation interval.
  - documented: backups, Prometheus metrics and alerts
    tested: not tested with this blueprint
    why: They need a monitoring system next to the cluster. The document names no metrics or thresholds.
