# A record without a finding, for tests.
kind: collected
name: prod
address: https://vault.example:8200
collected_at: 2026-06-01T00:00:00Z
product: vault
version: 2.0.1
storage: raft
seal: awskms
has_leader: true
listed_by: sys/storage/raft/configuration
members:
  - { id: a, votes: true, is_alive: true, version: 2.0.1 }
  - { id: b, votes: true, is_alive: true, version: 2.0.1 }
  - { id: c, votes: true, is_alive: true, version: 2.0.1 }
autopilot: { cleanup_dead_servers: true, min_quorum: 3 }
size: { leases: 100, irrevocable_leases: 0, entities: 5, mounts: 6 }
nodes:
  - node: a
    options: { performance_multiplier: "1", max_lease_ttl: 86400 }
    store: /data/raft
    has_retry_join: true
    disks: [{ path: /, used_mib: 99, free_mib: 1 }, { path: /data, used_mib: 900, free_mib: 9000 }]
audit: [{ type: file, file: stdout }, { type: socket }]
routing: { leader: 4, standby: 8, sealed: 0, failed: 0 }
certificates: [{ of: pki/cert/ca, issued: "2025-01-01T00:00:00Z", expires: "2027-06-09T00:00:00Z" }]
roles: [{ path: auth/approle/role/shop, token_ttl: 1h, has_leases: true }]
unknown: []
