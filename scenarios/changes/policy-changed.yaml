name: policy-changed
summary: A tenant's policy is changed under load. Within a second, every node allows what is new and refuses what is gone.
blueprint: alphapulse
load:
  - { workload: kv2.read, route: any, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 10/s }
steady: 5s
timeline:
  - { at: 0s, write: "sys/mounts/{prefix}shared", data: { type: kv }, as: operator }
  - { at: 0s, write: "{prefix}shared/first/a", data: { x: 1 }, as: operator, within: 5s }
  - { at: 0s, write: "{prefix}shared/second/a", data: { x: 1 }, as: operator }
  # The first path of each policy is what the tenant's load needs.
  - at: 2s
    policy: "{prefix}tenant-{tenant}"
    rules: |
      path "{mount}/data/tenants/{tenant}/*" { capabilities = ["create", "read", "update"] }
      path "{prefix}shared/first/*" { capabilities = ["read"] }
    as: operator
  - { at: 2s, read: "{prefix}shared/first/a", node: follower, status: 200, within: 1s }
  - { at: 2s, read: "{prefix}shared/second/a", node: follower, status: 403 }
  - at: 5s
    policy: "{prefix}tenant-{tenant}"
    rules: |
      path "{mount}/data/tenants/{tenant}/*" { capabilities = ["create", "read", "update"] }
      path "{prefix}shared/second/*" { capabilities = ["read"] }
    as: operator
expect:
  - no-lost-writes
  - { read: "{prefix}shared/second/a", on: each, status: 200, within: 1s }
  - { read: "{prefix}shared/first/a", on: each, status: 403, within: 1s }
tags: [changes]
