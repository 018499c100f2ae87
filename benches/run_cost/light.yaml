# Two cores must be able to serve the rate. An overloaded server would measure handshakes and queues instead.
kind: blueprint
name: light
summary: Three nodes with TLS that need little time for a read, because they keep no versions and write no audit log.
source: the benchmark run_cost
nodes: 3
seal: { kind: shamir, shares: 1, threshold: 1 }
tls: { enabled: true, min_version: tls13 }
tenants: 1
mounts:
  - { path: secret, engine: kv, version: 1 }
policies:
  - name: tenant-{tenant_id}
    rules: |
      path "secret/tenants/*" { capabilities = ["create", "read", "update", "list"] }
approle: { mount: approle, role: "tenant-{tenant_id}", policies: ["tenant-{tenant_id}"], token_ttl: 1h }
objectives:
  - { id: read.p99, target: "< 50 ms", words: "well above the pauses of the server's garbage collector" }
assumed_failures_per_month: 1
