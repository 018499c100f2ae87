name: follower-away
summary: >-
  A follower hangs while a policy is changed, and misses more of the log than the leader keeps. When it is back, it
  refuses what the policy forbids.
blueprint: alphapulse
# The server keeps 10,000 entries by default. With fewer, the follower need not be away for long.
server: { trailing_logs: 100 }
load:
  - { workload: kv2.read, route: any, rate: 20/s }
  - { workload: kv2.write, route: leader, rate: 20/s }
steady: 5s
timeline:
  - { at: 0s, write: sys/mounts/shared, data: { type: kv }, as: operator }
  - { at: 0s, write: shared/a, data: { x: 1 }, as: operator, within: 5s }
  - at: 0s
    policy: tenant-{tenant}
    rules: |
      path "{mount}/data/tenants/{tenant}/*" { capabilities = ["create", "read", "update"] }
      path "shared/*" { capabilities = ["read"] }
    as: operator
  - { at: 5s, pause: follower, heal_after: 35s }
  # What the leader sends during the first seconds still reaches the follower when it continues.
  - at: 20s
    policy: tenant-{tenant}
    rules: |
      path "{mount}/data/tenants/{tenant}/*" { capabilities = ["create", "read", "update"] }
    as: operator
recovery: { within: 60s }
expect:
  - no-lost-writes
  - { read: shared/a, on: each, status: 403 }
tags: [changes]
