kind: blueprint
name: explored
summary: Three nodes whose own mounts leave the usual paths free.
source: vaultquake conform --explore
nodes: 3
seal: { kind: shamir, shares: 1, threshold: 1 }
tls: { enabled: true, min_version: tls13 }
audit: []
tenants: 1
mounts:
  - { path: secret, engine: kv, version: 2 }
policies:
  - name: tenant-{tenant_id}
    rules: path "secret/data/tenants/{tenant_id}/*" { capabilities = ["create", "read", "update"] }
approle: { mount: tenants, role: "tenant-{tenant_id}", policies: ["tenant-{tenant_id}"], token_ttl: 1h }
objectives: [{ id: failover.rpo, target: "= 0" }]
assumed_failures_per_month: 1
